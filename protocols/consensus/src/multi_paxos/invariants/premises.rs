//! The facts that several checks cite for their counterexamples.

use super::super::log::Slot;
use super::super::message::Message;
use common::ballot::Ballot;
use sim_core::premises::Steps;
use sim_core::{Past, Service};

/// The steps that report a vote for a slot: to the leader of its ballot, or in a later promise.
pub(super) fn votes<S: Service>(past: &Past, ballot: Ballot, slot: Slot) -> Steps<'_> {
    past.sent(|message: &Message<S>| match message {
        Message::Accepted { ballot: its, .. } | Message::AcceptedBatch { ballot: its, .. } => {
            *its == ballot && message.voted_slots().contains(&slot)
        }
        Message::Promise { votes, .. } => {
            votes.iter().any(|(its, vote)| (*its, vote.ballot) == (slot, ballot))
        }
        _ => false,
    })
}

/// Cites the votes for a slot in a ballot.
pub(super) fn voters<S: Service>(past: &Past, ballot: Ballot, slot: Slot) {
    votes::<S>(past, ballot, slot).each_node(format!("votes for slot {slot} in ballot {ballot}"));
}

/// Cites the first proposal for a slot in a ballot.
pub(super) fn proposal<S: Service>(past: &Past, ballot: Ballot, slot: Slot) {
    let proposals = past.sent(|message: &Message<S>| match message {
        Message::Accept { ballot: its, .. } | Message::AcceptBatch { ballot: its, .. } => {
            let (first, values) = message.proposals();
            *its == ballot && (first..first + values.len() as Slot).contains(&slot)
        }
        _ => false,
    });
    proposals.earlier().first(format!("proposes a value for slot {slot} in ballot {ballot}"));
}

/// Cites the promises for a ballot.
pub(super) fn promises<S: Service>(past: &Past, ballot: Ballot) {
    let promises = past.sent(|message: &Message<S>| match *message {
        Message::Promise { ballot: its, .. } => its == ballot,
        _ => false,
    });
    promises.each_node(format!("promises ballot {ballot}"));
}
