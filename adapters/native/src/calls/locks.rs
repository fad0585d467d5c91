//! Advisory locks on files: flock(2), and those of fcntl(2).

use crate::kernel::clock::Deadline;
use crate::kernel::descriptor::Description;
use crate::kernel::thread::Wait;
use crate::kernel::{Id, Kernel, RESTART, Result, require};
use crate::real::words;
use libc::*;
use std::rc::Rc;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Owner {
    Process(Id),
    Description(u64),
    /// A description, through `flock`. These locks do not see the others.
    Whole(u64),
}

#[derive(Clone, Copy)]
pub struct Lock {
    /// The device and the inode.
    file: (u64, u64),
    owner: Owner,
    start: u64,
    end: u64,
    /// `F_RDLCK`, `F_WRLCK` or `F_UNLCK`.
    kind: c_int,
}

impl Lock {
    fn overlaps(&self, other: &Lock) -> bool {
        self.file == other.file && self.start < other.end && other.start < self.end
    }

    fn excludes(&self, other: &Lock) -> bool {
        self.overlaps(other)
            && self.owner != other.owner
            && matches!(self.owner, Owner::Whole(_)) == matches!(other.owner, Owner::Whole(_))
            && matches!((self.kind, other.kind), (F_WRLCK, F_RDLCK | F_WRLCK) | (F_RDLCK, F_WRLCK))
    }
}

impl Kernel {
    fn whole_file(&mut self, description: &Description, owner: Owner, kind: c_int) -> Lock {
        let status = self.status_of(description);
        Lock { file: (status.device, status.inode), owner, start: 0, end: u64::MAX, kind }
    }

    /// Replaces what the owner has in this range.
    fn set_lock(&mut self, mut new: Lock, waits: bool) -> Result {
        if self.locks.iter().any(|lock| lock.excludes(&new)) {
            return if waits {
                self.wait(Wait::Change, Deadline::Never, Ok(0), RESTART)
            } else {
                Err(EAGAIN)
            };
        }
        for old in std::mem::take(&mut self.locks) {
            if (old.owner, old.file) != (new.owner, new.file)
                || old.end < new.start
                || new.end < old.start
            {
                self.locks.push(old);
            } else if old.kind == new.kind {
                (new.start, new.end) = (new.start.min(old.start), new.end.max(old.end));
            } else {
                let rest = [
                    Lock { end: new.start.min(old.end), ..old },
                    Lock { start: new.end.max(old.start), ..old },
                ];
                self.locks.extend(rest.into_iter().filter(|lock| lock.start < lock.end));
            }
        }
        self.locks.extend((new.kind != F_UNLCK).then_some(new));
        self.stir();
        Ok(0)
    }

    pub(super) fn flock(&mut self, fd: u64, operation: c_int) -> Result {
        let kind = match operation & !LOCK_NB {
            LOCK_SH => F_RDLCK,
            LOCK_EX => F_WRLCK,
            LOCK_UN => F_UNLCK,
            _ => return Err(EINVAL),
        };
        let description = self.description(fd)?;
        let lock = self.whole_file(&description, Owner::Whole(description.id), kind);
        // A change of the kind is not atomic.
        if self.locks.iter().any(|old| old.owner == lock.owner && old.kind != kind) {
            self.set_lock(Lock { kind: F_UNLCK, ..lock }, false)?;
        }
        self.set_lock(lock, operation & LOCK_NB == 0)
    }

    pub(super) fn lock_range(
        &mut self,
        description: &Description,
        command: c_int,
        at: u64,
    ) -> Result {
        let [head, start, length, pid] = self.memory().words(at)?;
        let (kind, start, length) = (c_int::from(head as i16), start as i64, length as i64);
        let base = match c_int::from((head >> 16) as i16) {
            SEEK_SET => 0,
            SEEK_CUR => description.file().map_or(0, |file| file.position.get()),
            SEEK_END => self.status_of(description).size,
            _ => return Err(EINVAL),
        };
        let start = start.checked_add(base as i64).ok_or(EOVERFLOW)?;
        let other_end = start.checked_add(length).ok_or(EOVERFLOW)?;
        require(start.min(other_end) >= 0 && (F_RDLCK..=F_UNLCK).contains(&kind), EINVAL)?;
        let owner = match command {
            F_GETLK | F_SETLK | F_SETLKW => Owner::Process(self.pid()),
            _ => require(pid as Id == 0, EINVAL).map(|()| Owner::Description(description.id))?,
        };
        let end = if length == 0 { u64::MAX } else { start.max(other_end) as u64 };
        let lock = Lock {
            start: start.min(other_end) as u64,
            end,
            ..self.whole_file(description, owner, kind)
        };
        match (command, kind) {
            (F_GETLK, F_UNLCK) => Err(EINVAL),
            (F_GETLK | F_OFD_GETLK, _) => self.report_rival(&lock, at),
            (_, F_RDLCK) if !description.can_read() => Err(EBADF),
            (_, F_WRLCK) if !description.can_write() => Err(EBADF),
            _ => self.set_lock(lock, [F_SETLKW, F_OFD_SETLKW].contains(&command)),
        }
    }

    fn report_rival(&self, lock: &Lock, at: u64) -> Result {
        let bytes = match self
            .locks
            .iter()
            .filter(|other| other.excludes(lock))
            .min_by_key(|it| it.start)
        {
            None => (F_UNLCK as i16).to_le_bytes().to_vec(),
            Some(Lock { owner, start, end, kind, .. }) => {
                let pid = if let Owner::Process(pid) = owner { *pid } else { -1 };
                words(&[
                    *kind as u64,
                    *start,
                    if *end == u64::MAX { 0 } else { end - start },
                    (pid as u32).into(),
                ])
            }
        };
        self.memory().write(at, &bytes).map(|()| 0)
    }

    /// A process loses its locks on a file when it closes any descriptor of it. A description keeps them to its end.
    pub fn release_locks(&mut self, pid: Id, description: &Rc<Description>) {
        if self.locks.is_empty() {
            return;
        }
        let own = self.whole_file(description, Owner::Process(pid), F_UNLCK);
        let (id, is_last) = (description.id, Rc::strong_count(description) == 1);
        self.locks.retain(|lock| match lock.owner {
            Owner::Process(_) => (lock.owner, lock.file) != (own.owner, own.file),
            Owner::Description(owner) | Owner::Whole(owner) => owner != id || !is_last,
        });
        self.stir();
    }
}
