//! Messages, records on disk, and timers.

use super::{Key, Value};
use common::ballot::Ballot;
use serde::Serialize;
use std::sync::Arc;

pub use crate::single_decree::{Record, Timer, Vote};

/// A message between nodes. Most messages concern one decision.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub enum Message {
    /// Phase 1a: a proposer asks for a promise for its ballot.
    Prepare {
        /// The decision.
        key: Key,
        /// The ballot number.
        ballot: Ballot,
    },
    /// Phase 1b: the acceptor will not vote in lower ballots, and reports its last vote, if it has one.
    Promise {
        /// The decision.
        key: Key,
        /// The ballot number.
        ballot: Ballot,
        /// The acceptor's last vote.
        vote: Option<Vote>,
    },
    /// A refusal. It names the higher ballot that the acceptor has promised, so that the proposer need not wait in
    /// vain (section 2.3).
    Nack {
        /// The decision.
        key: Key,
        /// The refused ballot.
        ballot: Ballot,
        /// The ballot that the acceptor has promised.
        promised: Ballot,
    },
    /// Phase 2a.
    Accept {
        /// The decision.
        key: Key,
        /// The ballot number.
        ballot: Ballot,
        /// The proposed value.
        value: Value,
    },
    /// Phase 2b, sent to learners.
    Accepted {
        /// The decision.
        key: Key,
        /// The ballot number.
        ballot: Ballot,
        /// The value of the vote.
        value: Value,
    },
    /// Reports decisions.
    Learn {
        /// Decisions, each with its value.
        decided: Arc<[(Key, Value)]>,
    },
    /// A learner asks for decisions that it does not know.
    Lacks {
        /// It needs all decisions after this key.
        beyond: Key,
        /// It also needs these earlier ones.
        missing: Arc<[Key]>,
    },
}

impl Message {
    common::message_kinds! {
        Message::Prepare { .. } => "prepare",
        Message::Promise { .. } => "promise",
        Message::Nack { .. } => "nack",
        Message::Accept { .. } => "accept",
        Message::Accepted { .. } => "accepted",
        Message::Learn { .. } => "learn",
        Message::Lacks { .. } => "lacks",
    }

    /// The size in bytes: a header of 40 bytes and the content.
    #[inline]
    pub(super) fn size(&self) -> u32 {
        let carried = match self {
            Message::Prepare { .. } | Message::Nack { .. } => 0,
            Message::Promise { vote, .. } => vote.map_or(0, |_| 24),
            Message::Accept { .. } | Message::Accepted { .. } => 8,
            Message::Learn { decided } => decided.len() * 12,
            Message::Lacks { missing, .. } => missing.len() * 4,
        };
        40 + carried as u32
    }
}
