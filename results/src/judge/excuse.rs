//! Why a promise may fail in a run without a bug.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Why a promise does not count in a run. It counts anyway if it also fails in a control run without this cause.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Excuse {
    UncoveredFault,
    TooMuchDrift,
    TooManyByzantine,
    SlowNetwork,
    LossyNetwork,
    EndlessFault,
    TooFewNodes,
    NoRequests,
}

impl Excuse {
    pub const ALL: &[Excuse] = &[
        Excuse::UncoveredFault,
        Excuse::TooMuchDrift,
        Excuse::TooManyByzantine,
        Excuse::SlowNetwork,
        Excuse::LossyNetwork,
        Excuse::EndlessFault,
        Excuse::TooFewNodes,
        Excuse::NoRequests,
    ];

    /// When it applies, as the manual says it.
    pub fn condition(self) -> &'static str {
        match self {
            Excuse::UncoveredFault => {
                "a fault that the promise does not cover came before the violation"
            }
            Excuse::TooMuchDrift => {
                "a clock drifted more than the promise allows, before the violation"
            }
            Excuse::TooManyByzantine => "more nodes were Byzantine than the protocol tolerates",
            Excuse::SlowNetwork => "the network is slower than the protocol allows",
            Excuse::LossyNetwork => {
                "recovery fails while the network loses at least 30% of all messages; for `leader-again`, any share"
            }
            Excuse::EndlessFault => "recovery fails during a fault that never heals",
            Excuse::TooFewNodes => "recovery fails while too few nodes are up",
            Excuse::NoRequests => {
                "recovery shows only with further requests, and no client sends any"
            }
        }
    }

    /// How the control run differs.
    pub fn control(self) -> &'static str {
        match self {
            Excuse::UncoveredFault => "without uncovered faults",
            Excuse::TooMuchDrift => "with less drift",
            Excuse::TooManyByzantine => "with fewer Byzantine nodes",
            Excuse::SlowNetwork => "in the default network",
            Excuse::LossyNetwork => "without endless loss",
            Excuse::EndlessFault => "without endless faults",
            Excuse::TooFewNodes => "with all nodes up at the end",
            Excuse::NoRequests => "with a client that keeps asking",
        }
    }
}
