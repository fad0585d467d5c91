//! epoll(7). There is no list of ready descriptors: each wait looks at all of them, and stamps show what is new.

use crate::kernel::descriptor::{Description, Object};
use crate::kernel::{Kernel, Result, require};
use libc::*;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::{Rc, Weak};

/// The size of an `epoll_event`.
const EVENT: usize = 12;
/// Instances can contain each other up to this depth.
const DEEPEST: usize = 4;

/// The descriptor with which a description was added, and the id of that description.
type Key = (c_int, u64);

#[derive(Default)]
pub struct Epoll(RefCell<BTreeMap<Key, Interest>>);

struct Interest {
    description: Weak<Description>,
    events: c_int,
    data: u64,
    /// The stamp at which it was added, changed or last reported.
    stamp: u64,
    was_reported: bool,
}

pub struct Ready {
    key: Key,
    events: c_int,
    /// The stamp since which it is ready.
    pub since: u64,
}

impl Epoll {
    /// Whether it is, or contains, this instance, or is nested too deeply.
    fn leads_to(&self, other: &Epoll, depth: usize) -> bool {
        let leads_on = |it: Rc<Description>| matches!(&it.object, Object::Epoll(it) if it.leads_to(other, depth + 1));
        std::ptr::eq(self, other)
            || depth >= DEEPEST
            || self.0.borrow().values().filter_map(|it| it.description.upgrade()).any(leads_on)
    }
}

impl Kernel {
    pub(super) fn epoll_create(&mut self, flags: c_int) -> Result {
        require(flags & !EPOLL_CLOEXEC == 0, EINVAL)?;
        self.open(Object::Epoll(Epoll::default()), O_RDWR | flags)
    }

    pub(super) fn epoll_ctl(
        &mut self,
        fd: u64,
        operation: c_int,
        target_fd: u64,
        event_at: u64,
    ) -> Result {
        let (events, [data]) = match operation {
            EPOLL_CTL_DEL => (0, [0]),
            _ => (self.memory().int(event_at)? as c_int, self.memory().words(event_at + 4)?),
        };
        let (own, target) = (self.description(fd)?, self.description(target_fd)?);
        require(target.file().is_none(), EPERM)?;
        let Object::Epoll(epoll) = &own.object else { return Err(EINVAL) };
        require(own.id != target.id, EINVAL)?;
        if let (Object::Epoll(inner), EPOLL_CTL_ADD) = (&target.object, operation) {
            require(!inner.leads_to(epoll, 0), ELOOP)?;
        }
        let (key, mut interests) = ((target_fd as c_int, target.id), epoll.0.borrow_mut());
        match (operation, interests.contains_key(&key)) {
            (EPOLL_CTL_ADD, true) => return Err(EEXIST),
            (EPOLL_CTL_MOD | EPOLL_CTL_DEL, false) => return Err(ENOENT),
            (EPOLL_CTL_DEL, true) => interests.remove(&key),
            (EPOLL_CTL_ADD | EPOLL_CTL_MOD, _) => {
                let (description, events) = (Rc::downgrade(&target), events | EPOLLERR | EPOLLHUP);
                interests.insert(
                    key,
                    Interest { description, events, data, stamp: self.stir(), was_reported: false },
                )
            }
            _ => return Err(EINVAL),
        };
        Ok(0)
    }

    /// What a wait would report, in the order in which it became ready.
    pub fn ready_in(&self, epoll: &Epoll) -> Vec<Ready> {
        let mut ready = Vec::<Ready>::new();
        for (key, interest) in &*epoll.0.borrow() {
            let Some(description) = interest.description.upgrade() else { continue };
            let events = c_int::from(self.events(&description)) & interest.events;
            if events == 0 {
                continue;
            }
            let [for_reader, for_writer] = self.changes(&description);
            let counts = |kinds: c_int, stamp| {
                if (interest.events & !(EPOLLERR | EPOLLHUP) | events) & kinds != 0 {
                    stamp
                } else {
                    0
                }
            };
            let changed = counts(!EPOLLOUT & 0xffff, for_reader)
                .max(counts(EPOLLOUT | EPOLLERR | EPOLLHUP, for_writer));
            if interest.events & EPOLLET == 0 || !interest.was_reported || changed > interest.stamp
            {
                let since = changed.max(interest.stamp);
                ready.insert(
                    ready.partition_point(|it| it.since <= since),
                    Ready { key: *key, events, since },
                );
            }
        }
        ready
    }

    pub(super) fn epoll_wait(
        &mut self,
        fd: u64,
        (at, most): (u64, c_int),
        timeout: Option<u64>,
        mask: [u64; 2],
    ) -> Result {
        self.use_mask(mask)?;
        require(most > 0 && most <= c_int::MAX / EVENT as c_int, EINVAL)?;
        let description = self.description(fd)?;
        let Object::Epoll(epoll) = &description.object else { return Err(EINVAL) };
        let mut ready = self.ready_in(epoll);
        ready.truncate(most as usize);
        let mut interests = epoll.0.borrow_mut();
        let record = |it: &Ready| {
            it.events.to_le_bytes().into_iter().chain(interests[&it.key].data.to_le_bytes())
        };
        self.memory().write(at, &Vec::from_iter(ready.iter().flat_map(record)))?;
        for Ready { key, .. } in &ready {
            let stamp = self.stamp();
            interests.entry(*key).and_modify(|interest| {
                (interest.stamp, interest.was_reported) = (stamp, true);
                interest.events =
                    if interest.events & EPOLLONESHOT != 0 { 0 } else { interest.events };
            });
        }
        interests.retain(|_, interest| interest.description.strong_count() > 0);
        self.found_or_wait(ready.len(), timeout)
    }
}
