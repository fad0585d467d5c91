//! The part of a run that a trace records in detail.
//!
//! Texts and states cost about 15 times as much as the simulation. Most outputs show them only for a few steps.

use crate::time::Time;

/// The steps that meet all these limits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Period {
    /// The earliest time.
    pub from: Time,
    /// The latest time.
    pub until: Time,
    /// The lowest number of a step.
    pub first_step: u64,
    /// The maximum number of steps.
    pub max_steps: usize,
}

impl Period {
    /// The whole run.
    pub const ALL: Period = Period::between(Time::ZERO, Time::NEVER);
    /// No step.
    pub const NONE: Period = Period { max_steps: 0, ..Period::ALL };

    /// All steps from one time to another.
    pub const fn between(from: Time, until: Time) -> Period {
        Period { from, until, first_step: 0, max_steps: usize::MAX }
    }

    #[inline]
    pub(super) fn has(&self, at: Time, number: u64) -> bool {
        self.from <= at && at <= self.until && self.first_step <= number
    }
}

impl Default for Period {
    fn default() -> Period {
        Period::ALL
    }
}
