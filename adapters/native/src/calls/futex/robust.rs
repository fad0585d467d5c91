//! Robust mutexes: when a thread ends, the next owner of its locks learns of it. See set_robust_list(2).

use super::ALL_BITS;
use crate::abi::*;
use crate::kernel::{Id, Kernel, Result, require};

/// The first entry, the offset from an entry to its futex, and the entry that is being changed.
type Head = [u64; 3];

/// Linux follows a list only this far, because it may be a circle.
const MAX_ENTRIES: usize = 2_048;

impl Kernel {
    pub fn set_robust_list(&mut self, at: Address, length: u64) -> Result {
        require(length == size_of::<Head>() as u64, EINVAL)?;
        self.thread().robust_list = at;
        Ok(0)
    }

    pub fn get_robust_list(&mut self, id: Id, head_at: Address, length_at: Address) -> Result {
        let id = if id == 0 { self.current } else { id };
        let head = self.threads.get(&id).ok_or(ESRCH)?.robust_list;
        self.memory().write(length_at, &size_of::<Head>().to_le_bytes())?;
        self.memory().write(head_at, &head.0.to_le_bytes()).map(|()| 0)
    }

    /// The futexes in the list of a thread.
    fn robust_futexes(&self, id: Id) -> Vec<Address> {
        let thread = &self.threads[&id];
        let memory = crate::real::Memory(thread.real);
        let head = thread.robust_list;
        let Ok([first, offset, pending]) = memory.words(head) else { return Vec::new() };
        // The lowest bit marks priority inheritance.
        let next = |entry: &u64| memory.words(Address(entry & !1)).ok().map(|[next]| next);
        let entries = std::iter::successors(Some(first), next).take_while(|entry| *entry != head.0);
        let entries = entries.take(MAX_ENTRIES).chain((pending != 0).then_some(pending));
        entries.map(|entry| Address((entry & !1).wrapping_add(offset))).collect()
    }

    pub fn release_robust_futexes(&mut self, id: Id) {
        let current = std::mem::replace(&mut self.current, id);
        for at in self.robust_futexes(id) {
            let Ok(value) = self.memory().int(at) else { continue };
            let owner = value & FUTEX_TID_MASK;
            if owner == id as u32 {
                self.memory()
                    .write_some(at, &(value & FUTEX_WAITERS | FUTEX_OWNER_DIED).to_le_bytes());
            }
            // The first waiter may end together with this thread, so all wake up.
            if [0, id as u32].contains(&owner) {
                self.wake(at, false, ALL_BITS, usize::MAX);
            }
        }
        self.current = current;
        self.retry_locks_with_inheritance();
    }
}
