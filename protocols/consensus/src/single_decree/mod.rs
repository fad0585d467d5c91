//! What the single-decree protocols have in common: [`paxos`](crate::paxos) and [`fast_paxos`](crate::fast_paxos).
//!
//! Both decide one value for each key, independently of all other keys. They differ in phase 2, which is in their own
//! folders. This folder contains everything else.
//!
//! [`paxos`](crate::paxos) explains the algorithm. Here, read `node.rs` for the state, `synod.rs` for phase 1, then
//! `duel.rs` and `learner.rs`. `rules.rs` checks the properties.
//!
//! | in "Paxos Made Simple" | here |
//! |---|---|
//! | the three roles, and what an acceptor must remember (2.5) | `node` |
//! | phase 1 (2.2) | `synod` |
//! | learning a chosen value (2.3) | [`learner`] |
//! | competing proposers (2.3, 2.4) | `duel` |
//! | P1, P2 and their consequences (2.2), checked at every step | [`rules`] |
//! | the fault model (2.1), and what follows under it | [`promises`] |

pub(crate) mod duel;
pub mod learner;
pub(crate) mod node;
pub(crate) mod pace;
mod premises;
pub mod promises;
pub mod rules;
pub(crate) mod synod;

use common::ballot::Ballot;
use serde::Serialize;
use std::fmt::{Debug, Formatter, Result};

/// The number of a decision, from 1.
pub type Key = u32;
/// The value of a decision.
pub type Value = u64;

/// An acceptor's vote for a value in a ballot. `R` is the type of ballot numbers.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize)]
pub struct Vote<R = Ballot> {
    /// The ballot.
    pub ballot: R,
    /// The value.
    pub value: Value,
}

/// `7@2.n1`: a vote for value 7 in round 2 of n1.
impl<R: Debug> Debug for Vote<R> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "{}@{:?}", self.value, self.ballot)
    }
}

/// Prints an acceptor's last vote, or that there is none.
pub(crate) fn show_vote<R: Debug>(vote: Option<Vote<R>>) -> String {
    vote.map_or("no vote".into(), |vote| format!("voted {vote:?}"))
}

/// A record of the journal. A node keeps nothing else on disk.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize)]
pub enum Record<R = Ballot> {
    /// The highest ballot that was promised.
    Promised(Key, R),
    /// The last vote. It is a promise as well.
    Voted(Key, Vote<R>),
    /// A decision. It need not be synced, because the node can learn it again.
    Decided(Key, Value),
}

impl<R: Debug> Debug for Record<R> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Record::Promised(key, ballot) => write!(f, "{key}: promised {ballot:?}"),
            Record::Voted(key, vote) => write!(f, "{key}: voted {vote:?}"),
            Record::Decided(key, value) => write!(f, "{key}: decided {value}"),
        }
    }
}

/// The timers of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Timer {
    /// A proposer has waited long enough for answers, or after it was overtaken.
    Retry(Key),
    /// The node looks for missing decisions.
    CatchUp,
}
