//! Clocks and sleeps.

use super::has;
use crate::abi::*;
use crate::kernel::clock::{Deadline, FOR_EVER, SECOND};
use crate::kernel::thread::Wait;
use crate::kernel::timers::Base;
use crate::kernel::{Kernel, Result, require};
use crate::real::words;

/// A relative sleep takes this much longer. Linux adds 50 µs; more saves most wake-ups of Go's monitor thread.
const SLACK: u64 = 1_000_000;
/// A thread that keeps taking naps this short and writes nothing gets up to this many times the slack.
const NAP: u64 = 100_000;
const MAX_SLACKS: u64 = 5;

/// The second field of a `timespec`, or of a `timeval`.
#[derive(Clone, Copy)]
pub enum Unit {
    Nano = 1,
    Micro = 1_000,
}

impl Unit {
    pub fn nanoseconds(self, seconds: i64, rest: i64) -> Result<u64> {
        require(seconds >= 0 && (rest as u64) < SECOND / self as u64, EINVAL)?;
        let whole = (seconds as u64).saturating_mul(SECOND);
        Ok(whole.saturating_add(rest as u64 * self as u64).min(FOR_EVER))
    }

    /// Both structs have the same layout.
    pub fn decode(self, bytes: &[u8]) -> Result<u64> {
        self.nanoseconds(field!(bytes, timespec.tv_sec), field!(bytes, timespec.tv_nsec))
    }

    pub fn bytes(self, time: u64) -> [u8; size_of::<timespec>()] {
        encode!(timespec { tv_sec: time / SECOND, tv_nsec: time % SECOND / self as u64 })
    }
}

/// The timeout of `poll`. A negative one is none.
pub fn milliseconds(argument: c_int) -> Option<u64> {
    u64::try_from(argument).ok().map(|count| count * 1_000_000)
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
    pub(super) fn timeout(&self, at: Address, unit: Unit) -> Result<Option<u64>> {
        (!at.is_null())
            .then(|| unit.decode(&self.memory().read_struct::<timespec>(at)?))
            .transpose()
    }

    fn time_of(&mut self, clock: c_int) -> Result<u64> {
        match clock {
            CLOCK_REALTIME | CLOCK_REALTIME_COARSE | CLOCK_TAI => Ok(self.clock.wall()),
            CLOCK_MONOTONIC | CLOCK_MONOTONIC_RAW | CLOCK_MONOTONIC_COARSE | CLOCK_BOOTTIME => {
                Ok(self.clock.now)
            }
            _ => self.base_of(clock).map(|base| self.clock_of(base).now),
        }
    }

    pub(super) fn base_of(&self, clock: c_int) -> Result<Base> {
        // See clock_getcpuclockid(3): the inverted id, and a bit for threads.
        match (clock, !(clock >> 3), clock & 4 != 0) {
            (CLOCK_PROCESS_CPUTIME_ID, ..) | (..0, 0, false) => Ok(Base::Process(self.pid())),
            (CLOCK_THREAD_CPUTIME_ID, ..) | (..0, 0, true) => Ok(Base::Thread(self.current)),
            (..0, id, false) => {
                require(self.processes.contains_key(&id), EINVAL).map(|()| Base::Process(id))
            }
            (..0, id, true) => {
                require(self.threads.contains_key(&id), EINVAL).map(|()| Base::Thread(id))
            }
            _ => Ok(if is_wall(clock)? { Base::Wall } else { Base::Monotonic }),
        }
    }

    pub(super) fn clock_gettime(&mut self, clock: c_int, at: Address) -> Result {
        let time = self.time_of(clock)?;
        self.memory().write(at, &Unit::Nano.bytes(time)).map(|()| 0)
    }

    pub(super) fn clock_getres(&mut self, clock: c_int, at: Address) -> Result {
        self.time_of(clock)?;
        self.memory().write_if_asked(at, &Unit::Nano.bytes(1)).map(|()| 0)
    }

    pub(super) fn gettimeofday(&mut self, at: Address, zone: Address) -> Result {
        self.memory().write_if_asked(at, &Unit::Micro.bytes(self.clock.wall()))?;
        self.memory().write_if_asked(zone, &[0; 8]).map(|()| 0)
    }

    pub(super) fn time(&mut self, at: Address) -> Result {
        let seconds = self.clock.wall() / SECOND;
        self.memory().write_if_asked(at, &words(&[seconds])).map(|()| seconds as i64)
    }

    pub(super) fn sleep(
        &mut self,
        clock: c_int,
        flags: c_int,
        at: Address,
        left: Address,
    ) -> Result {
        let is_wall = is_wall(clock)?;
        let time = Unit::Nano.decode(&self.memory().read_struct::<timespec>(at)?)?;
        if has(flags, TIMER_ABSTIME) {
            return self.wait(Wait::Time, absolute(is_wall, time), Ok(0), EINTR);
        }

        let slack = SLACK * if time <= NAP { MAX_SLACKS.min(1 + self.thread().naps) } else { 1 };
        let result = self.wait(Wait::Time, self.clock.after(Some(time + slack)), Ok(0), EINTR);
        self.thread().naps += u64::from(time <= NAP && result.is_ok());
        if result == Err(EINTR) {
            let rest = self.time_left().unwrap_or(0).saturating_sub(slack).max(1);
            self.memory().write_if_asked(left, &Unit::Nano.bytes(rest))?;
        }
        result
    }
}
