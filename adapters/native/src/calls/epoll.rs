//! The calls of epoll(7).

use crate::kernel::descriptor::Object;
use crate::kernel::epoll::{Epoll, Interest, Ready};
use crate::kernel::{Kernel, Result, require};
use libc::*;
use std::rc::Rc;

/// The size of an `epoll_event`.
const EVENT: usize = 12;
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
