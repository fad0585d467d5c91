//! The facts that several checks cite for their counterexamples.

use super::super::message::{Message, Tx, Vote};
use super::super::show::outcome;
use sim_core::{Fact, NodeId, Past};

/// Cites a participant's yes vote, from which on it is in doubt.
pub(super) fn doubt(past: &Past, participant: NodeId, tx: Tx) {
    let votes = past.claimed(|fact| *fact == Fact::Votes { transaction: tx.0, yes: true });
    votes.by(participant).first(format!("votes yes on transaction {tx:?}, and is in doubt"));
}

/// Cites the participants that have voted yes or read-only.
pub(super) fn consents(past: &Past, tx: Tx) {
    for (vote, words) in [(Vote::Yes, "yes"), (Vote::ReadOnly, "read-only")] {
        let votes = past.sent(|message: &Message| *message == Message::Vote { tx, vote });
        votes.each_node(format!("votes {words} on transaction {tx:?}"));
    }
}

/// Cites the first node that has decided this outcome.
pub(super) fn decision(past: &Past, tx: Tx, commits: bool) {
    let decisions = past.claimed(|fact| *fact == Fact::Concludes { transaction: tx.0, commits });
    decisions.first(format!("decides to {} transaction {tx:?}", outcome(commits)));
}
