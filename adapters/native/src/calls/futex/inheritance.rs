//! Mutexes with priority inheritance. All threads have the same priority here, so only their protocol remains: the
//! futex holds the id of its owner, and the kernel locks it when it is contended.

use crate::abi::*;
use crate::kernel::clock::Deadline;
use crate::kernel::thread::{State, Thread, Wait};
use crate::kernel::{Id, Kernel, Result, require};

impl Kernel {
    /// Returns whether the current thread has got the lock.
    pub(super) fn try_lock(&mut self, address: Address) -> Result<bool> {
        let value = self.memory().int(address)?;
        let owner = (value & FUTEX_TID_MASK) as Id;
        require(owner != self.current, EDEADLK)?;
        require(owner == 0 || self.threads.contains_key(&owner), ESRCH)?;

        // With the bit for waiters, the owner unlocks through the kernel. Each waiter sets it again when it wakes up.
        let new_bits = if owner == 0 { self.current as u32 } else { FUTEX_WAITERS };
        self.memory().write(address, &(value | new_bits).to_le_bytes())?;
        Ok(owner == 0)
    }

    pub(super) fn lock_with_inheritance(&mut self, address: Address, deadline: Deadline) -> Result {
        if self.try_lock(address)? {
            return Ok(0);
        }
        self.wait(Wait::Change, deadline, Err(ETIMEDOUT), Error::Restart)
    }

    /// After the end of a thread. musl marks its locks as abandoned, but leaves the waking to the kernel.
    pub(super) fn retry_locks_with_inheritance(&mut self) {
        let waits_for_lock = |thread: &Thread| {
            thread.state == State::Waits(Wait::Change)
                && thread.registers.orig_rax == SYS_futex as u64
        };
        if self.threads.values().any(waits_for_lock) {
            self.wake_waiters();
        }
    }

    pub(super) fn unlock_with_inheritance(&mut self, address: Address) -> Result {
        let owner = self.memory().int(address)? & FUTEX_TID_MASK;
        require(owner as Id == self.current, EPERM)?;
        self.memory().write(address, &[0; 4])?;
        self.wake_waiters();
        Ok(0)
    }
}
