//! An instance of epoll(7). Each wait looks at all of its descriptors, and stamps show what is new.

use super::Kernel;
use super::descriptor::{Object, OpenFile};
use crate::abi::*;
use sim_core::sorted::VecMap;
use std::cell::RefCell;
use std::rc::{Rc, Weak};

/// Instances can contain each other up to this depth.
const DEEPEST: usize = 4;

/// The descriptor with which an open file was added, and the id of that open file.
pub type Key = (Fd, u64);

#[derive(Clone, Default)]
pub struct Epoll(pub RefCell<VecMap<Key, Interest>>);

#[derive(Clone)]
pub struct Interest {
    pub open_file: Weak<OpenFile>,
    pub events: c_int,
    pub data: u64,
    /// The stamp at which it was added, changed or last reported.
    pub stamp: u64,
    pub was_reported: bool,
}

pub struct Ready {
    pub key: Key,
    pub events: c_int,
    /// The stamp since which it is ready.
    pub since: u64,
}

impl Epoll {
    /// Whether it is, or contains, this instance, or is nested too deeply.
    pub fn leads_to(&self, other: &Epoll, depth: usize) -> bool {
        let leads_on = |file: Rc<OpenFile>| match &file.object {
            Object::Epoll(inner) => inner.leads_to(other, depth + 1),
            _ => false,
        };
        std::ptr::eq(self, other)
            || depth >= DEEPEST
            || self
                .0
                .borrow()
                .values()
                .filter_map(|interest| interest.open_file.upgrade())
                .any(leads_on)
    }
}

impl Kernel {
    /// What a wait would report, in the order in which it became ready.
    pub fn ready_in(&self, epoll: &Epoll) -> Vec<Ready> {
        let mut ready = Vec::<Ready>::new();
        for (key, interest) in &*epoll.0.borrow() {
            let Some(open_file) = interest.open_file.upgrade() else { continue };
            let events = c_int::from(self.events(&open_file)) & interest.events;
            if events == 0 {
                continue;
            }

            // Find the last change that matters to this interest.
            let [for_reader, for_writer] = self.changes(&open_file);
            let relevant = interest.events & !(EPOLLERR | EPOLLHUP) | events;
            let stamp_if = |kinds: c_int, stamp| if relevant & kinds != 0 { stamp } else { 0 };
            let changed = stamp_if(!EPOLLOUT & 0xffff, for_reader)
                .max(stamp_if(EPOLLOUT | EPOLLERR | EPOLLHUP, for_writer));

            // An edge-triggered interest that was reported needs a new change.
            if interest.events & EPOLLET == 0 || !interest.was_reported || changed > interest.stamp
            {
                let since = changed.max(interest.stamp);
                ready.insert(
                    ready.partition_point(|earlier| earlier.since <= since),
                    Ready { key: *key, events, since },
                );
            }
        }
        ready
    }
}
