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
    /// Time that a node waits for a decision before it starts a ballot of its own, and then for answers.
    pub retry: Span,
    /// Longest first wait of a proposer that was overtaken. It doubles with each failure, up to 16 times this value
    /// for every 7 nodes.
    pub pause: Span,
    /// Time after which a node asks another one for decisions that it missed, and after which an acceptor asks what
    /// became of its vote. Each wait is drawn at random from this range.
    pub catch_up: SpanRange,
    /// Maximum number of decisions in one message to a node that is behind.
    pub batch: usize,
    /// Planted bugs, which test the checkers. `splitbrain list bugs` shows all.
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
