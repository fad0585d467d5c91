//! Fast Paxos's options in a scenario.

use super::bugs::Bug;
use crate::single_decree::pace::Pace;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Span, SpanRange};

/// Fast Paxos's options.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// Kind of the first round, which the first node coordinates. `fast`: proposals go directly to the acceptors.
    /// `classic`: proposals go to the coordinator.
    pub first: First,
    /// Time that a node waits for a decision before it starts a ballot of its own, and then for the replies.
    pub retry: Span,
    /// Longest random back-off after a proposer first loses to a higher ballot. The limit doubles with each further
    /// loss, up to 16 times this value for every 7 nodes of the cluster.
    pub pause: Span,
    /// Time between two attempts of a node to catch up: it asks another node for decisions that it missed, and asks
    /// about its own votes whose outcome it does not know. Each wait is chosen at random from this range.
    pub catch_up: SpanRange,
    /// Maximum number of decisions in one message to a node that is behind.
    pub batch: usize,
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug>,
}

/// Kind of the first round.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum First {
    /// Proposals go directly to the acceptors.
    #[default]
    Fast,
    /// Proposals go to the coordinator, which proposes them.
    Classic,
}

impl Default for Config {
    fn default() -> Self {
        let Pace { retry, pause, catch_up, batch } = Pace::default();
        Config { first: First::Fast, retry, pause, catch_up, batch, bugs: Vec::new() }
    }
}

impl Config {
    pub(super) fn pace(&self) -> Pace {
        let Config { retry, pause, catch_up, batch, .. } = *self;
        Pace { retry, pause, catch_up, batch }
    }
}
