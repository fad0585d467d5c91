//! Timers that send a signal, or make a descriptor ready.

use super::clock::Deadline;
use super::signals::Signal;
use super::{Id, Kernel};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TimerKey {
    /// That of `alarm` and `setitimer`.
    Alarm(Id),
    /// One of `timer_create`, with its number.
    Posix(Id, i32),
    Descriptor(u64),
}

impl TimerKey {
    pub fn process(self) -> Option<Id> {
        match self {
            TimerKey::Alarm(pid) | TimerKey::Posix(pid, _) => Some(pid),
            TimerKey::Descriptor(_) => None,
        }
    }
}

#[derive(Clone)]
pub struct Timer {
    /// Whether its absolute times are those of the wall clock.
    pub is_wall: bool,
    pub deadline: Deadline,
    /// 0: it expires only once.
    pub interval: u64,
    /// The signal, and its thread if it has one.
    pub signal: Option<(Signal, Option<Id>)>,
    /// The expirations that were not read yet, and the stamp of the last one.
    pub expirations: u64,
    pub stamp: u64,
}

impl Timer {
    pub fn new(is_wall: bool, signal: Option<(Signal, Option<Id>)>) -> Timer {
        Timer { is_wall, deadline: Deadline::Never, interval: 0, signal, expirations: 0, stamp: 0 }
    }
}

impl Kernel {
    /// Lets the timers expire that are due. Returns when the next one is due.
    pub(super) fn fire_timers(&mut self) -> u64 {
        let clock = self.clock;
        while let Some((&key, _)) = self.timers.iter().find(|(_, it)| clock.until(it.deadline) == 0)
        {
            let stamp = self.wake_waiters();
            let timer = self.timers.get_mut(&key).expect("just found");
            let late = clock.now - clock.due(timer.deadline);
            let count = 1 + late.checked_div(timer.interval).unwrap_or(0);
            (timer.expirations, timer.stamp) = (timer.expirations.saturating_add(count), stamp);
            timer.deadline =
                clock.after(late.checked_rem(timer.interval).map(|past| timer.interval - past));
            if let Some(((signal, thread), pid)) = timer.signal.zip(key.process()) {
                self.send_signal(pid, thread, signal);
            }
        }
        // The timers of a stopped process need no turn: they catch up when it continues.
        let awaited = self.timers.iter().filter(|(key, _)| !self.is_stopped(key.process()));
        awaited.map(|(_, timer)| clock.due(timer.deadline)).min().unwrap_or(u64::MAX)
    }
}
