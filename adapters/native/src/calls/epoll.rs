//! The calls of epoll(7).

use crate::abi::*;
use crate::kernel::descriptor::Object;
use crate::kernel::epoll::{Epoll, Interest, Ready};
use crate::kernel::{Kernel, Result, require};
use std::rc::Rc;

const EVENT: usize = size_of::<epoll_event>();
impl Kernel {
    pub(super) fn epoll_create(&mut self, flags: c_int) -> Result<Fd> {
        require(flags & !EPOLL_CLOEXEC == 0, EINVAL)?;
        self.open(Object::Epoll(Epoll::default()), O_RDWR | flags)
    }

    pub(super) fn epoll_ctl(
        &mut self,
        fd: Fd,
        operation: c_int,
        target_fd: Fd,
        event_at: Address,
    ) -> Result {
        let event = match operation {
            EPOLL_CTL_DEL => vec![0; EVENT],
            _ => self.memory().read_struct::<epoll_event>(event_at)?,
        };
        let events = field!(event, epoll_event.events) as c_int;
        let data = field!(event, epoll_event.u64);
        let own = self.open_file(fd)?;
        let target = self.open_file(target_fd)?;
        require(target.file().is_none(), EPERM)?;
        let Object::Epoll(epoll) = &own.object else { return Err(EINVAL) };
        require(own.id != target.id, EINVAL)?;
        if let (Object::Epoll(inner), EPOLL_CTL_ADD) = (&target.object, operation) {
            require(!inner.leads_to(epoll, 0), ELOOP)?;
        }
        let key = (target_fd, target.id);
        let mut interests = epoll.0.borrow_mut();
        match (operation, interests.contains_key(&key)) {
            (EPOLL_CTL_ADD, true) => return Err(EEXIST),
            (EPOLL_CTL_MOD | EPOLL_CTL_DEL, false) => return Err(ENOENT),
            (EPOLL_CTL_DEL, true) => interests.remove(&key),
            (EPOLL_CTL_ADD | EPOLL_CTL_MOD, _) => {
                let open_file = Rc::downgrade(&target);
                let events = events | EPOLLERR | EPOLLHUP;
                interests.insert(
                    key,
                    Interest {
                        open_file,
                        events,
                        data,
                        stamp: self.wake_waiters(),
                        was_reported: false,
                    },
                )
            }
            _ => return Err(EINVAL),
        };
        Ok(0)
    }

    pub(super) fn epoll_wait(
        &mut self,
        fd: Fd,
        at: Address,
        most: c_int,
        timeout: Option<u64>,
        mask: Buffer,
    ) -> Result {
        self.use_mask(mask)?;
        require(most > 0 && most <= c_int::MAX / EVENT as c_int, EINVAL)?;
        let open_file = self.open_file(fd)?;
        let Object::Epoll(epoll) = &open_file.object else { return Err(EINVAL) };
        let mut ready = self.ready_in(epoll);
        ready.truncate(most as usize);
        let mut interests = epoll.0.borrow_mut();
        let record =
            |it: &Ready| encode!(epoll_event { events: it.events, u64: interests[&it.key].data });
        self.memory().write(at, &Vec::from_iter(ready.iter().flat_map(record)))?;
        for Ready { key, .. } in &ready {
            let stamp = self.stamp();
            interests.entry(*key).and_modify(|interest| {
                (interest.stamp, interest.was_reported) = (stamp, true);
                interest.events =
                    if interest.events & EPOLLONESHOT != 0 { 0 } else { interest.events };
            });
        }
        interests.retain(|_, interest| interest.open_file.strong_count() > 0);
        self.found_or_wait(ready.len(), timeout)
    }
}
