//! Timers that send a signal, or make a descriptor ready.

use super::clock::{Clock, Deadline};
use super::signals::Signal;
use super::{Id, Kernel};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TimerKey {
    /// One of `alarm` and `setitimer`, such as `ITIMER_REAL`.
    Interval(Id, i32),
    /// One of `timer_create`, with its number.
    Posix(Id, i32),
    Descriptor(u64),
}

impl TimerKey {
    pub fn process(self) -> Option<Id> {
        match self {
            TimerKey::Interval(pid, _) | TimerKey::Posix(pid, _) => Some(pid),
            TimerKey::Descriptor(_) => None,
        }
    }
}

/// The time that a timer counts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Base {
    Monotonic,
    Wall,
    /// The CPU time of this process or thread.
    Process(Id),
    Thread(Id),
}

#[derive(Clone)]
pub struct Timer {
    pub base: Base,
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
    pub fn new(base: Base, signal: Option<(Signal, Option<Id>)>) -> Timer {
        Timer { base, deadline: Deadline::Never, interval: 0, signal, expirations: 0, stamp: 0 }
    }
}

impl Kernel {
    pub fn clock_of(&self, base: Base) -> Clock {
        let now = match base {
            Base::Monotonic | Base::Wall => self.clock.now,
            Base::Process(pid) => self.processes.get(&pid).map_or(0, |process| process.work),
            Base::Thread(id) => self.threads.get(&id).map_or(0, |thread| thread.work),
        };
        Clock { now, ..self.clock }
    }

    /// Lets the timers expire that are due. Returns when the next one is due.
    pub(super) fn fire_timers(&mut self) -> u64 {
        while let Some((&key, timer)) = self
            .timers
            .iter()
            .find(|(_, timer)| self.clock_of(timer.base).until(timer.deadline) == 0)
        {
            let clock = self.clock_of(timer.base);
            let stamp = self.wake_waiters();
            let timer = self.timers.get_mut(&key).expect("just found");
            let late = clock.now - clock.due(timer.deadline);
            let count = 1 + late.checked_div(timer.interval).unwrap_or(0);
            timer.expirations = timer.expirations.saturating_add(count);
            timer.stamp = stamp;
            timer.deadline =
                clock.after(late.checked_rem(timer.interval).map(|past| timer.interval - past));
            if let Some(((signal, thread), pid)) = timer.signal.zip(key.process()) {
                self.send_signal(pid, thread, signal);
            }
        }

        // The timers of a stopped process need no turn: they catch up when it continues.
        let awaited = self.timers.iter().filter(|(key, timer)| {
            matches!(timer.base, Base::Monotonic | Base::Wall) && !self.is_stopped(key.process())
        });
        awaited.map(|(_, timer)| self.clock.due(timer.deadline)).min().unwrap_or(u64::MAX)
    }
}
