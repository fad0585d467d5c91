//! A transaction commits only if every participant has voted for it. If all have, and the votes arrive in
//! time, it commits.

use super::super::message::{Message, Tx, Vote};
use super::super::{COORDINATOR, TwoPhaseCommit};
use super::{Nodes, Past, Step, premises};
use crate::two_phase_commit::promises::{COMMIT_NEEDS_EVERY_YES, YES_OF_ALL_COMMITS};
use sim_core::context::Target;
use sim_core::{Cause, Effect, Fact, Invariant, NodeSet, VecSet, Violation, because};

/// The participants of a transaction and their votes.
#[derive(Clone, Debug, Default)]
struct Voting {
    works: NodeSet,
    /// Participants that have voted yes or read-only.
    consents: NodeSet,
    /// Participants whose vote reached the coordinator since its last start, before the decision.
    heard: NodeSet,
    concluded: bool,
}

/// AC3 and AC4.
#[derive(Clone, Debug, Default)]
pub struct Votes {
    past: Past<Voting>,
    /// Transactions that were undecided after the last step.
    undecided: VecSet<Tx>,
}

impl Votes {
    fn conclude(&mut self, tx: Tx, commits: bool) -> Result<(), Violation> {
        let voting = self.past.of(tx);
        if std::mem::replace(&mut voting.concluded, true) {
            return Ok(());
        }

        let silent = voting.works.iter().find(|node| !voting.consents.contains(*node));
        match (commits, silent) {
            (true, Some(node)) => {
                because(move |past| {
                    let work = past.sent(|message: &Message| match *message {
                        Message::Work { tx: its, .. } => its == tx,
                        _ => false,
                    });
                    work.with(node)
                        .first(format!("makes {node} a participant of transaction {tx:?}"));
                    premises::consents(past, tx);
                    past.now(format!("commits it without the vote of {node}"));
                });
                let why = format!(
                    "transaction {tx:?} committed, but its participant {node} had not voted yes"
                );
                Err(COMMIT_NEEDS_EVERY_YES.violation(why))
            }
            (false, _) if voting.works == voting.heard && !voting.works.is_empty() => {
                because(move |past| {
                    premises::consents(past, tx);
                    past.now("has all these votes, and aborts it");
                });
                let why = format!(
                    "transaction {tx:?} aborted, although all participants had voted yes in time"
                );
                Err(YES_OF_ALL_COMMITS.violation(why))
            }
            _ => Ok(()),
        }
    }
}

impl Invariant<TwoPhaseCommit> for Votes {
    const PROPERTIES: &'static [&'static str] =
        &[COMMIT_NEEDS_EVERY_YES.name, YES_OF_ALL_COMMITS.name];

    /// Follows the work and the votes of each transaction, and compares the coordinator's decision with them.
    fn check(&mut self, nodes: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        let node = step.node;

        // Record the votes that reach the coordinator before it decides.
        match step.cause {
            // A restart deletes the votes that the coordinator had only in memory.
            Cause::Boot if node == COORDINATOR => {
                for voting in self.past.0.values_mut() {
                    voting.heard = NodeSet::default();
                }
            }
            Cause::Message { from, message: Message::Vote { tx, vote } }
                if node == COORDINATOR
                    && self.undecided.contains(tx)
                    && matches!(vote, Vote::Yes | Vote::ReadOnly) =>
            {
                self.past.of(*tx).heard.insert(from);
            }
            _ => {}
        }

        // Record each node that gets work as a participant, and each read-only vote as its consent.
        for effect in step.effects {
            let Effect::Send { to: Target::One(to), message } = effect else { continue };
            match message {
                Message::Work { tx, .. } => {
                    self.undecided.insert(*tx);
                    self.past.of(*tx).works.insert(*to);
                }
                Message::Vote { tx, vote: Vote::ReadOnly } => {
                    self.past.of(*tx).consents.insert(node);
                }
                _ => {}
            }
        }

        // Stop counting votes for the transactions that the coordinator has decided.
        if let Some(TwoPhaseCommit::Coordinator(coordinator)) = nodes.process(step.machine) {
            self.undecided.retain(|tx| coordinator.is_undecided(*tx));
        }

        // Record the yes votes, and check each decision.
        let mut found = Ok(());
        for fact in step.facts() {
            match *fact {
                Fact::Votes { transaction, yes: true } => {
                    self.past.of(Tx(transaction)).consents.insert(node);
                }
                Fact::Concludes { transaction, commits } if node == COORDINATOR => {
                    found = found.and(self.conclude(Tx(transaction), commits));
                }
                _ => {}
            }
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::NodeId;

    fn voting(consents: &[u32], heard: &[u32]) -> Votes {
        let set = |nodes: &[u32]| nodes.iter().copied().map(NodeId).collect();
        let mut votes = Votes::default();
        *votes.past.of(Tx(1)) = Voting {
            works: set(&[1, 2]),
            consents: set(consents),
            heard: set(heard),
            concluded: false,
        };
        votes
    }

    #[test]
    fn a_missing_vote_prevents_a_commit_and_all_votes_require_it() {
        let property = |consents: &[u32], heard: &[u32], commits| {
            voting(consents, heard).conclude(Tx(1), commits).map_err(|found| found.property)
        };
        assert_eq!(property(&[1, 2], &[1, 2], true), Ok(()));
        assert_eq!(property(&[1], &[1], true), Err("commit-needs-every-yes"));
        assert_eq!(property(&[1, 2], &[1], false), Ok(()));
        assert_eq!(property(&[1, 2], &[1, 2], false), Err("yes-of-all-commits"));
    }
}
