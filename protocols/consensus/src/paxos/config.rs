//! Paxos's options in a scenario.

use super::bugs::Bug;
use super::start::GivenAcceptor;
use crate::quorums::Quorums;
use crate::single_decree::pace::Pace;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Span, SpanRange};
use std::collections::BTreeMap;

/// Paxos's options.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// Time that a proposer waits for replies before it asks again.
    pub retry: Span,
    /// What a proposer does after it loses to a higher ballot. `random`: it waits for a random time, which grows with
    /// each failure. `none`: it tries again at once; two such proposers may never decide.
    pub back_off: BackOff,
    /// With `back-off = "random"`, the longest wait after a proposer first loses to a higher ballot. The limit
    /// doubles with each further loss, up to 16 times this value for every 7 nodes of the cluster.
    pub pause: Span,
    /// Who receives the votes of the acceptors. `all`: every node. `distinguished`: only the proposer of the ballot,
    /// which reports the decision to the others.
    pub learning: Learning,
    /// Time between two attempts of a node to catch up: it asks another node for decisions that it missed, and asks
    /// about its own votes whose outcome it does not know. Each wait is chosen at random from this range.
    pub catch_up: SpanRange,
    /// Maximum number of decisions in one message to a node that is behind.
    pub batch: usize,
    /// Number of acceptors that promise in phase 1. 0: a majority, or the smallest safe number if `commit-quorum` is
    /// set.
    pub election_quorum: u32,
    /// Number of acceptors that choose a value in phase 2. 0: a majority, or the smallest safe number if `election-
    /// quorum` is set. If the two quorums need not intersect, nothing is promised.
    pub commit_quorum: u32,
    /// What each acceptor has on its disk for decision 1: `n1 = { promised = 5, accepted = 3, value = 7 }`.
    pub start: BTreeMap<String, GivenAcceptor>,
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug>,
}

/// What a proposer does after it loses to a higher ballot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum BackOff {
    /// It waits for a random time, which grows with each failure.
    #[default]
    Random,
    /// It tries again at once. Two such proposers may never decide.
    None,
}

/// Who receives the votes of the acceptors ("Paxos Made Simple", section 2.3).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Learning {
    /// Every node.
    #[default]
    All,
    /// Only the proposer of the ballot, which reports the decision to the others.
    Distinguished,
}

impl Default for Config {
    fn default() -> Self {
        let Pace { retry, pause, catch_up, batch } = Pace::default();
        let back_off = BackOff::Random;
        let learning = Learning::All;
        Config {
            retry,
            back_off,
            pause,
            learning,
            catch_up,
            batch,
            election_quorum: 0,
            commit_quorum: 0,
            start: BTreeMap::new(),
            bugs: Vec::new(),
        }
    }
}

impl Config {
    /// Why a cluster cannot run with these options, if it cannot. Unwise values are allowed.
    pub fn complaint(&self) -> Option<String> {
        self.pace().complaint()
    }

    #[inline]
    pub(crate) fn quorums(&self) -> Quorums {
        Quorums { election: self.election_quorum, commit: self.commit_quorum, shares_terms: false }
    }

    pub(super) fn pace(&self) -> Pace {
        let Config { retry, pause, catch_up, batch, .. } = *self;
        Pace { retry, pause, catch_up, batch }
    }
}
