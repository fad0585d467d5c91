//! How messages are printed: in one line each, in whiteboard notation. `7@2.n1` is a vote for
//! value 7 in round 2 of n1. `3: 7` is the decision of value 7 for key 3.

use super::message::Message;
use crate::single_decree::node::{Node, Phase};
use crate::single_decree::show_vote;
use common::ballot::Ballot;
use sim_core::trace::{Label, Tone};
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

/// What a node does for its newest decision, in a few words.
pub(super) fn label(node: &Node<Ballot>) -> Label {
    if let Some(proposal) = node.proposals.values().next_back() {
        let ballot = proposal.duel.ballot;
        match proposal.phase {
            Phase::Preparing => return Label::plain(format_args!("prepares {ballot}")),
            Phase::Proposing(value) => {
                return Label::plain(format_args!("proposes {value} in {ballot}"));
            }
            Phase::Waiting | Phase::Open => {}
        }
    }

    let newest = node.acceptors.last_key_value();
    let key = node.learner.highest().max(newest.map_or(0, |(key, _)| *key));
    if let Some(value) = node.learner.decided(key) {
        return Label::new(Tone::Done, format_args!("learnt {value}"));
    }

    let acceptor = newest.map(|(_, acceptor)| *acceptor).unwrap_or_default();
    match acceptor.vote {
        Some(vote) if vote.ballot == acceptor.promised => {
            Label::plain(format_args!("voted {} in {}", vote.value, vote.ballot))
        }
        _ if acceptor.promised == Ballot::default() => Label::default(),
        _ => Label::plain(format_args!("promised {}", acceptor.promised)),
    }
}
