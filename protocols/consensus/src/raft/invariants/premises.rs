//! The facts that several checks cite for their counterexamples.

use super::super::log::{Index, Term};
use super::super::message::{AppendResult, Message, Record};
use sim_core::{Fact, NodeId, Past, Service};

/// The term of a message that acknowledges entries, and the last of them.
#[inline]
pub(super) fn acknowledged<S: Service>(message: &Message<S>) -> Option<(Term, Index)> {
    match message {
        Message::Appended { term, outcome: AppendResult::Matched(index), .. }
        | Message::OwnSync { term, index } => Some((*term, *index)),
        _ => None,
    }
}

/// Cites the servers that have acknowledged an entry in a term.
pub(super) fn holders<S: Service>(past: &Past, term: Term, index: Index) {
    let acknowledgements = past.sent(|message| covers::<S>(message, term, index));
    acknowledgements.each_node(format!("acknowledges entry {index} in term {term}"));
}

/// Cites how an entry was committed: by a server that has noticed it, or else by the acknowledgements alone.
pub(super) fn commit<S: Service>(past: &Past, term: Term, index: Index) {
    holders::<S>(past, term, index);

    let commits = past.claimed(|fact| matches!(*fact, Fact::Decides { slot, .. } if slot == index));
    let commits = commits.earlier();
    if commits.is_empty() {
        let acknowledgements = past.sent(|message| covers::<S>(message, term, index));
        acknowledgements.once_per_node().last("is one of a quorum, which commits the entry");
    }
    commits.first(format!("commits entry {index}"));
}

fn covers<S: Service>(message: &Message<S>, term: Term, index: Index) -> bool {
    acknowledged(message).is_some_and(|(its, last)| its == term && last >= index)
}

/// Cites the votes for a candidate.
pub(super) fn votes<S: Service>(past: &Past, term: Term, candidate: NodeId) {
    let is_vote = |message: &Message<S>| matches!(*message, Message::Vote { term: its, granted: true } if its == term);
    past.sent(is_vote).with(candidate).each_node(format!("votes for {candidate} in term {term}"));
}

/// Cites the election of the server that takes the violating step.
pub(super) fn election(past: &Past, term: Term) {
    let elections = past.claimed(|fact| *fact == Fact::Leads { epoch: term });
    elections.by(past.node()).last(format!("becomes the leader of term {term}"));
}

/// Cites the last time that a server has written an entry. `what` says what matters about it.
pub(super) fn entry<S: Service>(past: &Past, server: NodeId, index: Index, what: &str) {
    let is_entry =
        |record: &Record<S>| matches!(*record, Record::Entry { index: its, .. } if its == index);
    past.written(is_entry).by(server).last(format!("appends entry {index}{what}"));
}

/// Cites the step in which the server of the violating step has entered a term.
pub(super) fn term<S: Service>(past: &Past, term: Term) {
    let is_new =
        |record: &Record<S>| matches!(*record, Record::Hard { term: its, .. } if its == term);
    past.written(is_new).by(past.node()).first(format!("enters term {term}"));
}

/// Cites the last message that the server of the violating step has had from a leader.
pub(super) fn contact<S: Service>(past: &Past) {
    let is_of_leader = |message: &Message<S>| {
        matches!(message, Message::AppendEntries(_) | Message::InstallSnapshot { .. })
    };
    past.received(is_of_leader).by(past.node()).last("hears from the leader");
}
