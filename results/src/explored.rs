//! The result of `explore`.

use crate::outcome::Verdict;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::fmt;

/// How often each kind of event may occur in one order of events.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct Bounds {
    /// Clients call their operation.
    pub operations: u8,
    /// Timers expire.
    pub timeouts: u8,
    /// Nodes crash and restart.
    pub crashes: u8,
    /// Messages or requests arrive once more.
    pub duplicates: u8,
    /// Byzantine nodes send a wrong message.
    pub lies: u8,
}

impl Bounds {
    /// The numbers in the order of the fields.
    #[doc(hidden)]
    pub fn all(self) -> [u8; 5] {
        [self.operations, self.timeouts, self.crashes, self.duplicates, self.lies]
    }

    /// The reverse of [`all`](Self::all).
    #[doc(hidden)]
    pub fn of([operations, timeouts, crashes, duplicates, lies]: [u8; 5]) -> Bounds {
        Bounds { operations, timeouts, crashes, duplicates, lies }
    }

    /// Whether these bounds allow all that the others do.
    pub fn include(self, others: Bounds) -> bool {
        self.all().into_iter().zip(others.all()).all(|(own, other)| own >= other)
    }
}

/// `2 operations, 1 timeout, 0 crashes, 0 duplicates and 0 lies`.
impl fmt::Display for Bounds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words = [
            ("operation", "s"),
            ("timeout", "s"),
            ("crash", "es"),
            ("duplicate", "s"),
            ("lie", "s"),
        ];
        let counted = |(count, (word, plural))| {
            format!("{count} {word}{}", if count == 1 { "" } else { plural })
        };
        f.write_str(&crate::words::join(&Vec::from_iter(
            self.all().into_iter().zip(words).map(counted),
        )))
    }
}

/// The search within one set of bounds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Stage {
    /// The bounds.
    pub bounds: Bounds,
    /// The number of different states of the cluster that it has reached.
    pub states: u64,
    /// It has checked all orders of up to this many events.
    pub depth: u32,
    /// Whether it has checked all states.
    pub is_complete: bool,
}

/// What a search of all orders of events has covered and found.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Exploration {
    /// The format: `splitbrain.explore/1`.
    pub schema: String,
    /// The name of the scenario.
    pub scenario: String,
    /// Its title.
    pub title: String,
    /// The protocol.
    pub protocol: String,
    /// The planted bugs.
    pub bugs: Vec<String>,
    /// The verdict.
    pub verdict: Verdict,
    /// The number of nodes.
    pub nodes: u32,
    /// The requests of the clients.
    pub requests: Vec<String>,
    /// The bounds that were asked for.
    pub bounds: Bounds,
    /// What else limits the search, in sentences.
    pub assumptions: Vec<String>,
    /// Whether a step or a lie drew random numbers, of which the search tries only some.
    pub omits_draws: bool,
    /// The searches in their order. Only the last one can be incomplete.
    pub stages: Vec<Stage>,
    /// Why the search was stopped before it had a result.
    pub stopped: Option<String>,
    /// The properties that were checked in every state.
    pub checked: Vec<String>,
    /// The properties that were checked only along some orders.
    pub sampled: Vec<String>,
    /// The number of these orders.
    pub orders: u64,
    /// The promises that were not checked, each with the reason.
    pub unchecked: Vec<(String, String)>,
    /// The property that has failed, and why.
    pub violation: Option<(String, String)>,
    /// The command that replays this failure.
    pub replay: Option<String>,
}
