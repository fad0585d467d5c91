//! What sockets need from their kernel.

use crate::Packet;
use sim_core::{NodeId, Time};
use std::task::{Poll, Waker};

pub trait Outbox {
    fn send(&mut self, to: NodeId, packet: Packet);
}

impl<T: From<(NodeId, Packet)>> Outbox for Vec<T> {
    fn send(&mut self, to: NodeId, packet: Packet) {
        self.push((to, packet).into());
    }
}

pub struct Wire<'a> {
    pub now: Time,
    pub output: &'a mut dyn Outbox,
    /// The tasks that can continue.
    pub woken: &'a mut Vec<Waker>,
    /// For a kernel without tasks: the number of the current event, and whether it has made a socket ready.
    pub stamp: u64,
    pub has_woken: bool,
}

impl<'a> Wire<'a> {
    #[inline]
    pub fn new(now: Time, output: &'a mut dyn Outbox, woken: &'a mut Vec<Waker>) -> Wire<'a> {
        Wire { now, output, woken, stamp: 0, has_woken: false }
    }
}

/// The tasks that wait for one thing.
#[derive(Clone, Default)]
pub struct Waiters {
    tasks: Vec<Waker>,
    /// The stamp of the last event that woke them. Edge-triggered `epoll` needs it.
    pub stamp: u64,
    /// Whether an event has occurred since an operation had to wait. tokio reports this as readiness.
    pub is_ready: bool,
}

impl Waiters {
    pub fn wait<T>(&mut self, waker: &Waker) -> Poll<T> {
        self.is_ready = false;
        self.watch(waker);
        Poll::Pending
    }

    /// Wakes this task at the next event.
    pub fn watch(&mut self, waker: &Waker) {
        if !self.tasks.iter().any(|known| known.will_wake(waker)) {
            self.tasks.push(waker.clone());
        }
    }

    #[inline]
    pub fn wake(&mut self, wire: &mut Wire<'_>) {
        (self.stamp, self.is_ready, wire.has_woken) = (wire.stamp, true, true);
        if !self.tasks.is_empty() {
            wire.woken.append(&mut self.tasks);
        }
    }
}
