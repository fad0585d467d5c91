//! The calls of inotify(7).

use super::transfer::Parts;
use crate::abi::*;
use crate::kernel::descriptor::{Object, OpenFile};
use crate::kernel::inotify::{Instance, Watch};
use crate::kernel::{Kernel, Result, require};

/// `max_user_watches`, here for each instance.
const MAX_WATCHES: usize = 65_536;
const FLAGS: u32 =
    IN_ONLYDIR | IN_DONT_FOLLOW | IN_EXCL_UNLINK | IN_MASK_CREATE | IN_MASK_ADD | IN_ONESHOT;
/// Only events have these bits, but Linux accepts them.
const RESULTS: u32 = IN_UNMOUNT | IN_Q_OVERFLOW | IN_IGNORED | IN_ISDIR;

impl Kernel {
    pub(super) fn inotify_init(&mut self, flags: c_int) -> Result<Fd> {
        require(flags & !(IN_CLOEXEC | IN_NONBLOCK) == 0, EINVAL)?;
        let fd = self.open(Object::Inotify, O_RDONLY | flags)?;
        self.watchers.instances.insert(self.open_file(fd)?.id, Instance::default());
        Ok(fd)
    }

    pub(super) fn instance(&mut self, open_file: &OpenFile) -> Result<&mut Instance> {
        self.watchers.instances.get_mut(&open_file.id).ok_or(EINVAL)
    }

    pub(super) fn inotify_add_watch(&mut self, fd: Fd, path_at: Address, mask: u32) -> Result {
        let has = |flags: u32| mask & flags == flags;
        require(mask != 0 && mask & !(IN_ALL_EVENTS | FLAGS | RESULTS) == 0, EINVAL)?;
        let open_file = self.open_file(fd)?;
        require(!has(IN_MASK_ADD | IN_MASK_CREATE) && self.instance(&open_file).is_ok(), EINVAL)?;

        let found = self.find(Fd::CWD, path_at, !has(IN_DONT_FOLLOW))?;
        require(self.is_directory(&found.entry.ok_or(ENOENT)?) || !has(IN_ONLYDIR), ENOTDIR)?;
        let subject = self.identity_at(&found.path);

        // The end of a file ends each of its watches.
        let events = mask & IN_ALL_EVENTS | IN_DELETE_SELF;
        self.watchers.events |= events;
        self.watchers.shared_events |= if subject.is_shared() { events } else { 0 };

        let instance = self.instance(&open_file)?;
        if let Some(watch) = instance.watches.get_mut(&subject) {
            require(!has(IN_MASK_CREATE), EEXIST)?;
            watch.mask = if has(IN_MASK_ADD) { watch.mask | mask } else { mask };
            return Ok(watch.number.into());
        } else if instance.watches.len() >= MAX_WATCHES {
            return Err(self.refuse(format!("watched more than {MAX_WATCHES} files"), ENOSPC));
        }
        instance.last_number += 1;
        instance.watches.insert(subject, Watch { number: instance.last_number, mask });
        Ok(instance.last_number.into())
    }

    pub(super) fn inotify_rm_watch(&mut self, fd: Fd, number: c_int) -> Result {
        let open_file = self.open_file(fd)?;
        let stamp = self.wake_waiters();
        let instance = self.instance(&open_file)?;
        let (subject, _) =
            instance.watches.iter().find(|(_, watch)| watch.number == number).ok_or(EINVAL)?;
        instance.remove(*subject);
        instance.stamp = stamp;
        Ok(0)
    }

    pub(super) fn read_inotify(&mut self, open_file: &OpenFile, parts: &Parts) -> Result {
        let queue = &mut self.instance(open_file)?.queue;
        let mut bytes = Vec::new();
        if queue.is_empty() {
            return self.wait_for(open_file, 0);
        }
        while queue.front().is_some_and(|event| bytes.len() + event.len() <= parts.length()) {
            bytes.extend(queue.pop_front().unwrap_or_default());
        }
        require(!bytes.is_empty(), EINVAL)?;
        parts.fill(&bytes)
    }
}
