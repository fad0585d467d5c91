//! The options of lease leadership.

use super::bugs::Bug;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Chance, Span, SpanRange};

common::with_defaults! {
/// The options of lease leadership.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// The length of the lease. The leader renews it three times within this time.
    pub lease: Span = Span::secs(3),
    /// The largest clock drift ρ that the leader allows for, in parts per million. If the lease has the length L, the
    /// leader relies on it only for L(1 − ρ)/(1 + ρ).
    pub drift_ppm: u32 = 10_000,
    /// How often the other candidates ask for the lease.
    pub retry: Span = Span::millis(100),
    /// How long the leader prepares each write.
    pub work: SpanRange = SpanRange::millis(200, 500),
    /// What stops the writes of a deposed leader.
    pub fencing: Fencing = Fencing::Token,
    /// With `fencing = "stonith"`: how long the grantor waits for the old leader to be powered off. With
    /// `power-switch`, it then repeats its command.
    pub power_off: Span = Span::secs(1),
    /// If true, n2 is a power switch, and a leader change waits until it confirms that the old leader is off. Needs
    /// `fencing = "stonith"` and at least 3 nodes.
    pub power_switch: bool = false,
    /// How long the switch needs to power a node off.
    pub switch_time: SpanRange = SpanRange::exactly(Span::millis(500)),
    /// The time from the power loss until the node runs again.
    pub reboot_time: Span = Span::secs(5),
    /// The probability that the switch ignores a power-off command.
    pub switch_ignores: Chance = Chance::NEVER,
    /// The probability that the switch reports success without powering the node off.
    pub false_success: Chance = Chance::NEVER,
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug> = Vec::new(),
}
}

/// What stops the writes of a deposed leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Fencing {
    /// No fencing: a deposed leader can still write.
    None,
    /// The storage refuses writes from older epochs.
    Token,
    /// The old leader is powered off first.
    Stonith,
}

impl Config {
    pub(super) fn wants_switch(&self) -> bool {
        self.power_switch && self.fencing == Fencing::Stonith
    }

    /// A cluster with a switch also needs the grantor and a candidate.
    pub(super) fn has_switch(&self, nodes: u32) -> bool {
        self.wants_switch() && nodes >= 3
    }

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
            (self.drift_ppm > 250_000, "drift-ppm must be at most 250,000"),
            (self.shortest() < Span::millis(1), "lease, retry and work must be at least 1ms"),
        ])
    }
}
