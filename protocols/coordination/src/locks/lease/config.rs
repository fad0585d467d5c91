//! The options of lease leadership.

use super::bugs::Bug;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Span, SpanRange};

/// The options of lease leadership.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// The length of the lease. The leader renews it three times in this time.
    pub lease: Span,
    /// The largest clock drift that the leader allows for, in parts per million.
    pub drift_ppm: u32,
    /// How often the other candidates ask for the lease.
    pub retry: Span,
    /// How long the leader prepares each write.
    pub work: SpanRange,
    /// What stops the writes of a deposed leader.
    pub fencing: Fencing,
    /// With `stonith`: how long the grantor waits for the power switch.
    pub power_off: Span,
    /// Planted bugs, which test the checkers. `splitbrain list bugs` shows all.
    pub bugs: Vec<Bug>,
}

/// What stops the writes of a deposed leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Fencing {
    /// Nothing.
    None,
    /// The storage refuses writes of older epochs.
    Token,
    /// The old leader is powered off first.
    Stonith,
}

impl Default for Config {
    fn default() -> Self {
        Config {
            lease: Span::secs(3),
            drift_ppm: 10_000,
            retry: Span::millis(100),
            work: SpanRange::millis(200, 500),
            fencing: Fencing::Token,
            power_off: Span::secs(1),
            bugs: Vec::new(),
        }
    }
}

impl Config {
    pub(super) fn has(&self, bug: Bug) -> bool {
        self.bugs.contains(&bug)
    }

    /// L(1 - ρ)/(1 + ρ): this time passes on the slowest clock while the lease passes on the fastest.
    pub(super) fn reliable(&self) -> Span {
        let drift = if self.has(Bug::NoDriftMargin) { 0 } else { u128::from(self.drift_ppm) };
        Span((u128::from(self.lease.0) * (1_000_000 - drift) / (1_000_000 + drift)) as u64)
    }

    pub(super) fn shortest(&self) -> Span {
        self.lease.min(self.retry).min(self.work.from)
    }

    pub(super) fn complaint(&self) -> Option<String> {
        common::first_complaint(&[
            (self.drift_ppm > 250_000, "drift-ppm must be at most 250 000"),
            (self.shortest() < Span::millis(1), "lease, retry and work must be at least 1ms"),
        ])
    }
}
