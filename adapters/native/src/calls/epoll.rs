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

    /// Adds, changes or removes the interest of an instance in a descriptor; see epoll_ctl(2).
    pub(super) fn epoll_ctl(
        &mut self,
        fd: Fd,
        operation: c_int,
        target_fd: Fd,
        event_at: Address,
    ) -> Result {
        // A removal does not look at its event, so the address may be null.
        let event = match operation {
            EPOLL_CTL_DEL => vec![0; EVENT],
            _ => self.memory().read_struct::<epoll_event>(event_at)?,
        };
        let events = field!(event, epoll_event.events) as c_int;
        let data = field!(event, epoll_event.u64);

        // Refuse to watch a file, which is always ready, and to nest instances in a cycle.
        let instance = self.open_file(fd)?;
        let target = self.open_file(target_fd)?;
        require(target.file().is_none(), EPERM)?;
        let Object::Epoll(epoll) = &instance.object else { return Err(EINVAL) };
        require(instance.id != target.id, EINVAL)?;
        if operation == EPOLL_CTL_ADD
            && let Object::Epoll(inner) = &target.object
        {
            require(!inner.leads_to(epoll, 0), ELOOP)?;
        }

        // Apply the operation.
        let key = (target_fd, target.id);
        let mut interests = epoll.0.borrow_mut();
        let is_watched = interests.contains_key(&key);
        match (operation, is_watched) {
            (EPOLL_CTL_ADD, true) => return Err(EEXIST),
            (EPOLL_CTL_MOD | EPOLL_CTL_DEL, false) => return Err(ENOENT),
            (EPOLL_CTL_DEL, true) => interests.remove(&key),
            (EPOLL_CTL_ADD | EPOLL_CTL_MOD, _) => {
                // Errors and hang-ups are always reported. The new stamp makes an edge-triggered interest fire again.
                let interest = Interest {
                    open_file: Rc::downgrade(&target),
                    events: events | EPOLLERR | EPOLLHUP,
                    data,
                    stamp: self.wake_waiters(),
                    was_reported: false,
                };
                interests.insert(key, interest)
            }
            _ => return Err(EINVAL),
        };
        Ok(0)
    }

    /// Reports at most `max` ready descriptors, or waits for the first; see epoll_wait(2).
    pub(super) fn epoll_wait(
        &mut self,
        fd: Fd,
        at: Address,
        max: c_int,
        timeout: Option<u64>,
        mask: Buffer,
    ) -> Result {
        self.use_mask(mask)?;
        require(max > 0 && max <= c_int::MAX / EVENT as c_int, EINVAL)?;
        let open_file = self.open_file(fd)?;
        let Object::Epoll(epoll) = &open_file.object else { return Err(EINVAL) };

        // Write an event for each ready descriptor.
        let mut ready = self.ready_in(epoll);
        ready.truncate(max as usize);
        let mut interests = epoll.0.borrow_mut();
        let record = |found: &Ready| {
            encode!(epoll_event { events: found.events, u64: interests[&found.key].data })
        };
        self.memory().write(at, &Vec::from_iter(ready.iter().flat_map(record)))?;

        // Note what was reported: an edge-triggered interest waits for the next change, and a one-shot interest is
        // disabled.
        for Ready { key, .. } in &ready {
            let stamp = self.stamp();
            let Some(interest) = interests.get_mut(key) else { continue };
            interest.stamp = stamp;
            interest.was_reported = true;
            if interest.events & EPOLLONESHOT != 0 {
                interest.events = 0;
            }
        }

        // Drop the interests in files that have been closed.
        interests.retain(|_, interest| interest.open_file.strong_count() > 0);
        self.found_or_wait(ready.len(), timeout)
    }
}
