//! The clocks of a process, and the calls that wait for them.

use super::descriptors::Target;
use super::errno::Errno;
use super::memory::Memory;
use super::{Host, Outcome, WAIT};
use crate::Clocks;

/// Each reading advances the clocks by this many nanoseconds, so that a loop that watches a clock ends.
const STEP: u64 = 100;
/// A timeout of more than a year means that the process waits without a limit.
const FOREVER: u64 = 1 << 55;
/// After this many calls of `sched_yield` in one turn, the process sleeps for [`YIELD_SLEEP`] or until a line arrives.
const MAX_YIELDS: u32 = 16;
const YIELD_SLEEP: u64 = 1_000_000;

const WALL_CLOCK: u64 = 0;
/// The monotonic clock also stands for the two clocks of CPU time.
const LAST_CLOCK: u64 = 3;

const MAX_SUBSCRIPTIONS: u64 = 4096;
const SUBSCRIPTION_SIZE: u64 = 48;
const EVENT_SIZE: u64 = 32;
/// The kinds of subscriptions and events.
const CLOCK: u64 = 0;
const READABLE: u64 = 1;
const WRITABLE: u64 = 2;

#[derive(Default)]
pub(super) struct Time {
    /// The monotonic clock. Readings can move it ahead of the machine's clock.
    now: u64,
    /// The wall clock minus the monotonic clock.
    wall_offset: i128,
    /// When the current call started to wait.
    waits_since: Option<u64>,
    wake: Option<u64>,
    yields: u32,
    has_new_line: bool,
}

impl Time {
    pub(crate) fn begin(&mut self, clocks: Clocks, has_new_line: bool) {
        self.now = self.now.max(clocks.now);
        self.wall_offset = i128::from(clocks.wall) - i128::from(clocks.now);
        (self.wake, self.yields, self.has_new_line) = (None, 0, has_new_line);
    }

    pub(crate) fn wake(&self) -> Option<u64> {
        self.wake
    }

    pub(crate) fn resolution(&self, memory: &mut Memory<'_>, clock: u64, at: u64) -> Outcome {
        self.value(clock)?;
        Ok(memory.put_u64s(at, &[1])?)
    }

    pub(crate) fn read(&mut self, memory: &mut Memory<'_>, clock: u64, at: u64) -> Outcome {
        self.now = self.now.saturating_add(STEP);
        // Go stops if a clock shows 0.
        Ok(memory.put_u64s(at, &[self.value(clock)?.max(1)])?)
    }

    fn value(&self, clock: u64) -> Result<u64, Errno> {
        match clock {
            WALL_CLOCK => {
                Ok(u64::try_from(i128::from(self.now) + self.wall_offset).unwrap_or(u64::MAX))
            }
            1..=LAST_CLOCK => Ok(self.now),
            _ => Err(Errno::Invalid),
        }
    }

    /// The nanoseconds until a timeout of the current call expires.
    fn until_timeout(&self, timeout: u64) -> u64 {
        timeout.saturating_sub(self.now - self.waits_since.unwrap_or(self.now))
    }

    fn wait(&mut self, nanoseconds: u64) -> Outcome {
        self.waits_since.get_or_insert(self.now);
        self.wake = self.now.checked_add(nanoseconds).filter(|_| nanoseconds < FOREVER);
        WAIT
    }
}

enum Readiness {
    /// With the number of bytes that can be read.
    Ready(u64),
    /// With the nanoseconds until it is ready even without input.
    Pending(u64),
}

impl Host {
    /// The call `poll_oneoff`: reports the subscriptions that are ready, or waits if there are none.
    pub(super) fn poll(
        &mut self,
        memory: &mut Memory<'_>,
        subscriptions_at: u64,
        events_at: u64,
        count: u64,
        count_at: u64,
    ) -> Outcome {
        // Check both lists before the call has any effect.
        if !(1..=MAX_SUBSCRIPTIONS).contains(&count) {
            return Err(Errno::Invalid.into());
        }
        memory.get(subscriptions_at, count * SUBSCRIPTION_SIZE)?;
        memory.get(events_at, count * EVENT_SIZE)?;
        self.work.add(count * (SUBSCRIPTION_SIZE + EVENT_SIZE))?;

        // Make an event of each subscription that is ready or invalid. A subscription has its user data at byte 0, its
        // kind at 8, and its details at 16. An event has the user data, the kind above the error, a size, and flags.
        let mut events = Vec::new();
        let mut soonest = u64::MAX;
        for at in (0..count).map(|index| subscriptions_at + index * SUBSCRIPTION_SIZE) {
            let user_data = memory.number(at, 8)?;
            let kind = memory.number(at + 8, 1)?;
            match self.readiness(memory, kind, at + 16) {
                Ok(Readiness::Pending(nanoseconds)) => soonest = soonest.min(nanoseconds),
                Ok(Readiness::Ready(bytes)) => events.push([user_data, kind << 16, bytes, 0]),
                Err(errno) => events.push([user_data, kind << 16 | errno as u64, 0, 0]),
            }
        }

        // Without an event, wait until the first timeout.
        if events.is_empty() {
            return self.time.wait(soonest);
        }

        self.time.waits_since = None;
        memory.put_u64s(events_at, events.as_flattened())?;
        Ok(memory.put_u32(count_at, events.len() as u64)?)
    }

    fn readiness(&self, memory: &Memory<'_>, kind: u64, at: u64) -> Result<Readiness, Errno> {
        let subject = memory.number(at, 4)?;
        match kind {
            CLOCK => {
                let now = self.time.value(subject)?;
                let time = memory.number(at + 8, 8)?;
                let is_absolute = memory.number(at + 24, 2)? & 1 != 0;
                let left = match is_absolute {
                    true => time.saturating_sub(now),
                    false => self.time.until_timeout(time),
                };
                Ok(if left == 0 { Readiness::Ready(0) } else { Readiness::Pending(left) })
            }

            READABLE | WRITABLE => Ok(match &self.descriptors.get(subject)?.target {
                Target::Stdin if kind == READABLE => match self.streams.unread() {
                    0 => Readiness::Pending(u64::MAX),
                    count => Readiness::Ready(count as u64),
                },
                Target::Stdout | Target::Stderr if kind == READABLE => Readiness::Pending(u64::MAX),
                Target::File { id, position } if kind == READABLE => {
                    Readiness::Ready(self.disk.size(*id).saturating_sub(*position))
                }
                _ => Readiness::Ready(0),
            }),
            _ => Err(Errno::Invalid),
        }
    }

    /// Lets time pass if the process yields in a loop.
    pub(super) fn sched_yield(&mut self) -> Outcome {
        // After `signal.Notify`, Go yields forever and never looks at its input again. If it slept, it would only seem
        // to be slow. Without sleep, it ends as an endless loop.
        let ignores_input =
            self.streams.unread() > 0 && self.descriptors.get(0).is_ok_and(|stdin| !stdin.blocks());

        let time = &mut self.time;
        time.yields = time.yields.saturating_add(1);
        let left = time.until_timeout(YIELD_SLEEP);
        let sleeps = match time.waits_since {
            Some(_) => left > 0 && !time.has_new_line,
            None => time.yields >= MAX_YIELDS && !ignores_input,
        };

        if sleeps {
            return time.wait(left);
        }
        time.waits_since = None;
        Ok(())
    }
}
