//! How messages are printed: in one line each, in whiteboard notation. `7@2.n1` is a vote for
//! value 7 in round 2 of n1. `3: 7` is the decision of value 7 for key 3.

use super::message::Message;
use crate::single_decree::node::{Phase, Proposal};
use crate::single_decree::show_vote;
use common::ballot::Ballot;
use std::fmt::{Debug, Formatter, Result};

impl Debug for Message {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "{}: ", Self::KINDS[self.kind()])?;
        match self {
            Message::Prepare { key, ballot } => write!(f, "{key}: {ballot}"),
            Message::Promise { key, ballot, vote } => {
                write!(f, "{key}: {ballot}, {}", show_vote(*vote))
            }
            Message::Nack { key, ballot, promised } => {
                write!(f, "{key}: {ballot}, promised {promised}")
            }
            Message::Accept { key, ballot, value } | Message::Accepted { key, ballot, value } => {
                write!(f, "{key}: {value}@{ballot}")
            }
            Message::Learn { decided } => f.debug_map().entries(decided.iter().copied()).finish(),
            Message::Lacks { beyond, missing } => write!(f, "{missing:?} and beyond {beyond}"),
        }
    }
}

/// The promises on which a proposal rests.
pub(super) fn proposal(proposal: &Proposal<Ballot>) -> Option<String> {
    let Phase::Proposing(value) = proposal.phase else { return None };
    let mut promises = Vec::new();
    for (node, vote) in &proposal.promises {
        promises.push(format!("{node} ({})", show_vote(*vote)));
    }
    Some(format!("proposes value {value} after promises from {}", sim_core::words::join(&promises)))
}
