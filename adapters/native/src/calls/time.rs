//! Clocks and sleeps.

use super::has;
use crate::kernel::clock::{Deadline, FOR_EVER, SECOND};
use crate::kernel::thread::Wait;
use crate::kernel::{Kernel, Result, require};
use crate::real::words;
use libc::*;

/// A relative sleep takes this much longer. Linux adds 50 µs; more saves most wake-ups of Go's monitor thread.
const SLACK: u64 = 1_000_000;
/// A thread that keeps taking naps this short and writes nothing gets up to this many times the slack.
const NAP: u64 = 100_000;
const MOST_SLACKS: u64 = 5;

/// The second field of a `timespec`, or of a `timeval`.
#[derive(Clone, Copy)]
pub enum Unit {
    Nano = 1,
    Micro = 1_000,
}

impl Unit {
    pub fn read(self, [seconds, rest]: [u64; 2]) -> Result<u64> {
        require(seconds as i64 >= 0 && rest < SECOND / self as u64, EINVAL)?;
        Ok(seconds.saturating_mul(SECOND).saturating_add(rest * self as u64).min(FOR_EVER))
    }

    pub fn fields(self, time: u64) -> [u64; 2] {
        [time / SECOND, time % SECOND / self as u64]
    }

    pub fn bytes(self, time: u64) -> Vec<u8> {
        words(&self.fields(time))
    }
}

/// The timeout of `poll`. A negative one is none.
pub fn milliseconds(argument: u64) -> Option<u64> {
    u64::try_from(argument as c_int).ok().map(|count| count * 1_000_000)
}

/// Whether a clock for sleeps and timers is the wall clock.
pub fn is_wall(clock: c_int) -> Result<bool> {
    match clock {
        CLOCK_REALTIME | CLOCK_TAI => Ok(true),
        CLOCK_MONOTONIC | CLOCK_BOOTTIME => Ok(false),
        CLOCK_MONOTONIC_RAW | CLOCK_REALTIME_COARSE | CLOCK_MONOTONIC_COARSE => Err(EOPNOTSUPP),
        _ => Err(EINVAL),
    }
}

pub fn absolute(is_wall: bool, time: u64) -> Deadline {
    if is_wall { Deadline::Wall(time) } else { Deadline::Monotonic(time) }
}

impl Kernel {
    /// None for a null pointer.
    pub(super) fn timeout(&self, at: u64, unit: Unit) -> Result<Option<u64>> {
        (at != 0).then(|| unit.read(self.memory().words(at)?)).transpose()
    }

    fn time_of(&mut self, clock: c_int) -> Result<u64> {
        match clock {
            CLOCK_REALTIME | CLOCK_REALTIME_COARSE | CLOCK_TAI => Ok(self.clock.wall()),
            CLOCK_MONOTONIC | CLOCK_MONOTONIC_RAW | CLOCK_MONOTONIC_COARSE | CLOCK_BOOTTIME => {
                Ok(self.clock.now)
            }
            CLOCK_PROCESS_CPUTIME_ID => Ok(self.process().work),
            CLOCK_THREAD_CPUTIME_ID => Ok(self.thread().work),
            // See clock_getcpuclockid(3): the inverted id, and a bit for threads.
            ..0 if clock & 4 != 0 => {
                let id = Some(!(clock >> 3)).filter(|id| *id != 0).unwrap_or(self.current);
                self.threads.get(&id).map(|thread| thread.work).ok_or(EINVAL)
            }
            ..0 => self.process_named(!(clock >> 3)).map(|process| process.work).or(Err(EINVAL)),
            _ => Err(EINVAL),
        }
    }

    pub(super) fn clock_gettime(&mut self, clock: c_int, at: u64) -> Result {
        let time = self.time_of(clock)?;
        self.memory().write(at, &Unit::Nano.bytes(time)).map(|()| 0)
    }

    pub(super) fn clock_getres(&mut self, clock: c_int, at: u64) -> Result {
        self.time_of(clock)?;
        self.memory().write_if_asked(at, &Unit::Nano.bytes(1)).map(|()| 0)
    }

    pub(super) fn gettimeofday(&mut self, at: u64, zone: u64) -> Result {
        self.memory().write_if_asked(at, &Unit::Micro.bytes(self.clock.wall()))?;
        self.memory().write_if_asked(zone, &[0; 8]).map(|()| 0)
    }

    pub(super) fn time(&mut self, at: u64) -> Result {
        let seconds = self.clock.wall() / SECOND;
        self.memory().write_if_asked(at, &words(&[seconds])).map(|()| seconds as i64)
    }

    pub(super) fn sleep(&mut self, clock: c_int, flags: u64, at: u64, left: u64) -> Result {
        let (is_wall, time) = (is_wall(clock)?, Unit::Nano.read(self.memory().words(at)?)?);
        if has(flags, TIMER_ABSTIME) {
            return self.wait(Wait::Time, absolute(is_wall, time), Ok(0), EINTR);
        }
        let slack = SLACK * if time <= NAP { MOST_SLACKS.min(1 + self.thread().naps) } else { 1 };
        let result = self.wait(Wait::Time, self.clock.after(Some(time + slack)), Ok(0), EINTR);
        self.thread().naps += u64::from(time <= NAP && result.is_ok());
        if result == Err(EINTR) {
            let rest = self.time_left().unwrap_or(0).saturating_sub(slack).max(1);
            self.memory().write_if_asked(left, &Unit::Nano.bytes(rest))?;
        }
        result
    }
}
