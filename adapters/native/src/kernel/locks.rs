//! The advisory locks that processes hold on files.

use super::clock::Deadline;
use super::descriptor::OpenFile;
use super::identity::Identity;
use super::thread::Wait;
use super::{Id, Kernel, Result};
use crate::abi::*;
use std::rc::Rc;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Owner {
    Process(Id),
    OpenFile(u64),
    /// An open file, through `flock`. These locks do not see the others.
    Whole(u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lock {
    pub file: Identity,
    pub owner: Owner,
    pub start: u64,
    pub end: u64,
    /// `F_RDLCK`, `F_WRLCK` or `F_UNLCK`.
    pub kind: c_int,
}

impl Lock {
    fn overlaps(&self, other: &Lock) -> bool {
        self.file == other.file && self.start < other.end && other.start < self.end
    }

    pub fn excludes(&self, other: &Lock) -> bool {
        self.overlaps(other)
            && self.owner != other.owner
            && matches!(self.owner, Owner::Whole(_)) == matches!(other.owner, Owner::Whole(_))
            && matches!((self.kind, other.kind), (F_WRLCK, F_RDLCK | F_WRLCK) | (F_RDLCK, F_WRLCK))
    }
}

impl Kernel {
    pub fn whole_file(&self, open_file: &OpenFile, owner: Owner, kind: c_int) -> Lock {
        Lock { file: self.identity_of_any(open_file), owner, start: 0, end: u64::MAX, kind }
    }

    /// The first lock that keeps this one from being set.
    pub fn rival(&self, lock: &Lock) -> Option<Lock> {
        let own =
            self.locks.iter().filter(|held| held.excludes(lock)).min_by_key(|held| held.start);
        own.copied().or_else(|| self.rival_elsewhere(lock))
    }

    /// Sets or removes a lock. It replaces what its owner has in this range.
    pub fn set_lock(&mut self, mut new: Lock, waits: bool) -> Result {
        // Wait or fail while another owner has a conflicting lock.
        if self.rival(&new).is_some() {
            self.awaits_shared_lock |= waits && new.file.is_shared();
            return if waits {
                self.wait(Wait::Change, Deadline::Never, Ok(0), Error::Restart)
            } else {
                Err(EAGAIN)
            };
        }

        // Keep the locks that do not touch the new one. Join those of the same kind with it, and cut the range out of
        // others.
        for old in std::mem::take(&mut self.locks) {
            let is_related = old.owner == new.owner && old.file == new.file;
            let touches = new.start <= old.end && old.start <= new.end;
            if !is_related || !touches {
                self.locks.push(old);
            } else if old.kind == new.kind {
                new.start = new.start.min(old.start);
                new.end = new.end.max(old.end);
            } else {
                let rest = [
                    Lock { end: new.start.min(old.end), ..old },
                    Lock { start: new.end.max(old.start), ..old },
                ];
                self.locks.extend(rest.into_iter().filter(|lock| lock.start < lock.end));
            }
        }

        if new.kind != F_UNLCK {
            self.locks.push(new);
        }

        // Wake the waiting threads, because any change can free a range.
        self.files.has_shared |= new.file.is_shared();
        self.wake_waiters();
        Ok(0)
    }

    /// A process loses its locks on a file when it closes any descriptor of it. An open file keeps them to its end.
    pub fn release_locks(&mut self, pid: Id, open_file: &Rc<OpenFile>) {
        if self.locks.is_empty() {
            return;
        }
        let own = self.whole_file(open_file, Owner::Process(pid), F_UNLCK);
        let id = open_file.id;
        let is_last = Rc::strong_count(open_file) == 1;
        self.locks.retain(|lock| match lock.owner {
            Owner::Process(_) => (lock.owner, lock.file) != (own.owner, own.file),
            Owner::OpenFile(owner) | Owner::Whole(owner) => owner != id || !is_last,
        });
        self.wake_waiters();
    }
}
