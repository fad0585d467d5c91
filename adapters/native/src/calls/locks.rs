//! Advisory locks on files: flock(2), and those of fcntl(2).

use crate::abi::*;
use crate::kernel::descriptor::OpenFile;
use crate::kernel::locks::{Lock, Owner};
use crate::kernel::{Kernel, Result, require};

impl Kernel {
    pub(super) fn flock(&mut self, fd: Fd, operation: c_int) -> Result {
        let kind = match operation & !LOCK_NB {
            LOCK_SH => F_RDLCK,
            LOCK_EX => F_WRLCK,
            LOCK_UN => F_UNLCK,
            _ => return Err(EINVAL),
        };
        let open_file = self.open_file(fd)?;
        let lock = self.whole_file(&open_file, Owner::Whole(open_file.id), kind);
        // A change of the kind is not atomic.
        if self.locks.iter().any(|old| old.owner == lock.owner && old.kind != kind) {
            self.set_lock(Lock { kind: F_UNLCK, ..lock }, false)?;
        }
        self.set_lock(lock, operation & LOCK_NB == 0)
    }

    /// Sets, removes or tests the lock that the `struct flock` at `at` describes.
    pub(super) fn lock_range(
        &mut self,
        open_file: &OpenFile,
        command: c_int,
        at: Address,
    ) -> Result {
        let request = self.memory().read_struct::<flock>(at)?;
        let kind = c_int::from(field!(request, flock.l_type));
        let start = field!(request, flock.l_start);
        let length = field!(request, flock.l_len);
        let pid = field!(request, flock.l_pid);

        // Find the range. A negative length counts backwards, and a length of 0 means all bytes from the start on.
        let base = match c_int::from(field!(request, flock.l_whence)) {
            SEEK_SET => 0,
            SEEK_CUR => open_file.file().map_or(0, |file| file.position.get()),
            SEEK_END => self.status_of(open_file).size,
            _ => return Err(EINVAL),
        };
        let start = start.checked_add(base as i64).ok_or(EOVERFLOW)?;
        let other_end = start.checked_add(length).ok_or(EOVERFLOW)?;
        let first = start.min(other_end);
        require(first >= 0, EINVAL)?;
        require((F_RDLCK..=F_UNLCK).contains(&kind), EINVAL)?;
        let end = if length == 0 { u64::MAX } else { start.max(other_end) as u64 };

        // A traditional lock belongs to the process, and an `F_OFD_` lock to the open file.
        let owner = match command {
            F_GETLK | F_SETLK | F_SETLKW => Owner::Process(self.pid()),
            _ if pid != 0 => return Err(EINVAL),
            _ => Owner::OpenFile(open_file.id),
        };
        let lock = Lock { start: first as u64, end, ..self.whole_file(open_file, owner, kind) };

        // Test or set the lock. A read lock needs a descriptor for reading, and a write lock one for writing.
        let waits = [F_SETLKW, F_OFD_SETLKW].contains(&command);
        match (command, kind) {
            (F_GETLK, F_UNLCK) => Err(EINVAL),
            (F_GETLK | F_OFD_GETLK, _) => self.report_rival(&lock, at),
            (_, F_RDLCK) if !open_file.can_read() => Err(EBADF),
            (_, F_WRLCK) if !open_file.can_write() => Err(EBADF),
            _ => self.set_lock(lock, waits),
        }
    }

    fn report_rival(&self, lock: &Lock, at: Address) -> Result {
        let bytes = match self.rival(lock) {
            None => (F_UNLCK as i16).to_le_bytes().to_vec(),
            Some(Lock { owner, start, end, kind, .. }) => {
                let pid = if let Owner::Process(pid) = owner { pid } else { -1 };
                let length = if end == u64::MAX { 0 } else { end - start };
                encode!(flock { l_type: kind, l_start: start, l_len: length, l_pid: pid }).to_vec()
            }
        };
        self.memory().write(at, &bytes).map(|()| 0)
    }
}
