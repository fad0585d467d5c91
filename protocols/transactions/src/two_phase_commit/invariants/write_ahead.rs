//! Write-ahead logging: the records that a message depends on are on disk before it is sent. The coordinator
//! also remembers an outcome while a participant may ask for it and the presumed outcome would be wrong.

use super::super::config::Variant;
use super::super::message::{Message, Record, Tx, Vote};
use super::super::{COORDINATOR, Coordinator, TwoPhaseCommit};
use super::{Nodes, Past, Step, TRANSACTIONS, premises};
use crate::two_phase_commit::promises::{FORGOTTEN_WHEN_ALL_KNOW, WRITE_AHEAD};
use sim_core::context::Kinds;
use sim_core::{Claim, Effect, Fact, Invariant, NodeId, VecMap, Violation, because};
use std::collections::BTreeSet;

/// PREPARED is on disk before a yes vote, COMMIT before the decision is sent, the outcome before ACK, and
/// INITIATION before PREPARE.
#[derive(Clone, Debug, Default)]
pub struct WriteAhead {
    /// Commits (`true`) and initiations (`false`) that are or were on the coordinator's disk. A checkpoint
    /// may have removed them.
    logged: BTreeSet<(Tx, bool)>,
    /// Transactions that the coordinator has ended. All participants that it still sends anything about them
    /// know the outcome.
    ended: BTreeSet<Tx>,
}

/// Whether a participant is in doubt about a transaction, according to the last record about it.
fn is_in_doubt<'l>(log: impl DoubleEndedIterator<Item = &'l Record>, tx: Tx) -> bool {
    let last = log.rev().find_map(|record| match record {
        Record::Prepared { tx: other, .. } if *other == tx => Some(true),
        Record::Outcome { tx: other, .. } if *other == tx => Some(false),
        Record::Participant(checkpoint) => {
            Some(checkpoint.in_doubt.iter().any(|(other, ..)| *other == tx))
        }
        _ => None,
    });
    last.unwrap_or(false)
}

/// Whether a participant's log shows that it prepared a transaction or that the transaction has ended.
fn mentions<'l>(mut log: impl DoubleEndedIterator<Item = &'l Record>, tx: Tx) -> bool {
    log.rfind(|record| match record {
        Record::Prepared { tx: other, .. } | Record::Outcome { tx: other, .. } => *other == tx,
        Record::Participant(checkpoint) => {
            tx < checkpoint.floor
                || checkpoint.in_doubt.iter().any(|(other, ..)| *other == tx)
                || checkpoint.outcomes.iter().any(|(other, _)| *other == tx)
        }
        _ => false,
    })
    .is_some()
}

/// Whether a coordinator's log contains the commit of a transaction or, if `commits` is false, its
/// participants.
fn has<'l>(mut log: impl DoubleEndedIterator<Item = &'l Record>, tx: Tx, commits: bool) -> bool {
    log.rfind(|record| match record {
        Record::Initiation { tx: other, .. } => *other == tx && !commits,
        Record::Decision { tx: other, commits: true, .. } => *other == tx && commits,
        Record::Coordinator(checkpoint) => checkpoint
            .open
            .iter()
            .any(|(other, decided, _)| *other == tx && decided.unwrap_or(false) == commits),
        _ => false,
    })
    .is_some()
}

/// Whether a coordinator's log has the participants of a transaction but no decision.
fn is_undecided<'l>(log: impl DoubleEndedIterator<Item = &'l Record>, tx: Tx) -> bool {
    let last = log.rev().find_map(|record| match record {
        Record::Initiation { tx: other, .. } if *other == tx => Some(true),
        Record::Decision { tx: other, .. } | Record::End { tx: other } if *other == tx => {
            Some(false)
        }
        Record::Coordinator(checkpoint) => {
            let mut open = checkpoint.open.iter();
            Some(open.any(|(other, commits, _)| *other == tx && commits.is_none()))
        }
        _ => None,
    });
    last.unwrap_or(false)
}

impl WriteAhead {
    /// Whether the coordinator's log contains the record, or contained it before a checkpoint.
    fn is_logged<'l>(
        &mut self,
        log: impl DoubleEndedIterator<Item = &'l Record>,
        tx: Tx,
        commits: bool,
    ) -> bool {
        let is_logged = self.logged.contains(&(tx, commits)) || has(log, tx, commits);
        if is_logged {
            self.logged.insert((tx, commits));
        }
        is_logged
    }

    /// Checks that the log has the record on which a message depends. The error says what is missing.
    fn rests_on<'l>(
        &mut self,
        log: impl DoubleEndedIterator<Item = &'l Record> + Clone,
        message: &Message,
        variant: Variant,
    ) -> Result<(), String> {
        let presumes_commit = variant == Variant::PresumedCommit;
        match *message {
            // A participant's vote and acknowledgement must survive its crash.
            Message::Vote { tx, vote: Vote::Yes } if !mentions(log.clone(), tx) => Err(format!(
                "voted yes on transaction {tx:?} before its PREPARED record was on disk"
            )),
            Message::Ack { tx } if is_in_doubt(log.clone(), tx) => {
                Err(format!("acknowledged transaction {tx:?} before its outcome was on disk"))
            }

            // A commit needs its record. Under presumed commit, it is enough that the log does not show it undecided.
            Message::Decision { tx, commits: commits @ true } => {
                let is_early = if presumes_commit {
                    !self.ended.contains(&tx) && is_undecided(log, tx)
                } else {
                    !self.is_logged(log, tx, commits)
                };
                if is_early {
                    return Err(format!(
                        "sent the commit of transaction {tx:?} before its COMMIT record was on disk"
                    ));
                }
                Ok(())
            }

            // That presumption is safe only if the log knows every transaction on which participants vote.
            Message::Prepare { tx, ref peers, .. } if presumes_commit && !peers.is_empty() => {
                let commits = false; // Look for the list of participants, not for a COMMIT record.
                if self.is_logged(log, tx, commits) {
                    return Ok(());
                }
                Err(format!(
                    "asked for votes on transaction {tx:?} before the list of its participants was \
                     on disk"
                ))
            }
            _ => Ok(()),
        }
    }
}

/// Whether a message depends on log records.
fn rests(message: &Message) -> bool {
    matches!(
        message,
        Message::Vote { vote: Vote::Yes, .. }
            | Message::Ack { .. }
            | Message::Decision { commits: true, .. }
            | Message::Prepare { .. }
    )
}

impl Invariant<TwoPhaseCommit> for WriteAhead {
    const PROPERTIES: &'static [&'static str] = &[WRITE_AHEAD.name];

    /// Checks each message that a step sends against the sender's disk.
    fn check(&mut self, nodes: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        let log = nodes.durable(step.machine);
        let coordinator = match nodes.process(step.machine) {
            Some(TwoPhaseCommit::Coordinator(node)) => Some(node),
            _ => None,
        };

        let mut found = Ok(());
        for effect in step.effects {
            match effect {
                // Skip a PREPARE that a slow disk has delayed until after the decision, because it does no harm.
                Effect::Send { message: Message::Prepare { tx, .. }, .. }
                    if !coordinator.is_some_and(|node| node.is_undecided(*tx)) => {}

                // Check each message that depends on a record, and keep the first error.
                Effect::Send { message, .. } if rests(message) => {
                    let variant = coordinator.map_or(Variant::default(), Coordinator::variant);
                    found = found.and(self.rests_on(log.clone(), message, variant));
                }

                // Remember the ended transactions, whose records a checkpoint may drop.
                Effect::Claim(Claim { fact: Fact::Ends { transaction }, .. })
                    if step.node == COORDINATOR =>
                {
                    self.ended.insert(Tx(*transaction));
                }
                _ => {}
            }
        }

        // Forget the oldest transactions, so that the memory stays limited.
        if self.logged.len() > 2 * TRANSACTIONS {
            self.logged.pop_first();
        }
        if self.ended.len() > TRANSACTIONS {
            self.ended.pop_first();
        }

        found.map_err(|why| WRITE_AHEAD.violation(format!("{} {why}", step.node)))
    }
}

/// The coordinator forgets an outcome that differs from the presumed one only after all participants that
/// were in doubt know it.
#[derive(Clone, Debug, Default)]
pub struct ForgottenWhenAllKnow {
    past: Past<Ends>,
}

/// The end of a transaction.
#[derive(Clone, Debug, Default)]
struct Ends {
    outcome: Option<bool>,
    /// Participants that were in doubt, and whether each of them knows the outcome.
    doubts: VecMap<NodeId, bool>,
}

impl ForgottenWhenAllKnow {
    /// Checks that the coordinator may forget a transaction. A participant in doubt would get the presumed outcome.
    fn check_end(&mut self, tx: Tx, node: NodeId, variant: Variant) -> Result<(), Violation> {
        let ends = self.past.of(tx);
        let presumed = variant == Variant::PresumedCommit;
        if let Some(outcome) = ends.outcome
            && outcome != presumed
            && let Some((participant, _)) = ends.doubts.iter().find(|(_, knows)| !**knows)
        {
            let participant = *participant;
            because(move |past| {
                premises::doubt(past, participant, tx);
                premises::decision(past, tx, outcome);
                past.now(format!("forgets it before {participant} has the outcome on its disk"));
            });
            let decision = super::super::show::outcome(outcome);
            let why = format!(
                "{node} forgot the {decision} of transaction {tx:?} while {participant} was still in \
                 doubt"
            );
            return Err(FORGOTTEN_WHEN_ALL_KNOW.violation(why));
        }
        Ok(())
    }
}

impl Invariant<TwoPhaseCommit> for ForgottenWhenAllKnow {
    const PROPERTIES: &'static [&'static str] = &[FORGOTTEN_WHEN_ALL_KNOW.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    /// Records which participants know each outcome, and checks this when the coordinator forgets a transaction.
    fn check(&mut self, nodes: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        for fact in step.facts() {
            match *fact {
                // Record the decision, and for each participant that voted yes whether it knows the outcome.
                Fact::Votes { transaction, yes: true } => {
                    self.past.of(Tx(transaction)).doubts.entry(step.node).or_insert(false);
                }
                Fact::Concludes { transaction, commits } if step.node == COORDINATOR => {
                    self.past.of(Tx(transaction)).outcome = Some(commits);
                }
                Fact::Concludes { transaction, .. } => {
                    self.past.of(Tx(transaction)).doubts.insert(step.node, true);
                }

                Fact::Ends { transaction } => {
                    if let Some(TwoPhaseCommit::Coordinator(node)) = nodes.process(step.machine) {
                        self.check_end(Tx(transaction), step.node, node.variant())?;
                    }
                }
                _ => {}
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_yes_vote_needs_its_record_and_an_acknowledgement_the_outcome() {
        let prepared = Record::Prepared { tx: Tx(1), peers: Vec::new(), writes: Vec::new() };
        let outcome = Record::Outcome { tx: Tx(1), commits: true };
        let yes = Message::Vote { tx: Tx(1), vote: Vote::Yes };
        let ack = Message::Ack { tx: Tx(1) };
        let rests = |log: &[Record], message| {
            let mut checker = WriteAhead::default();
            checker.rests_on(log.iter(), message, Variant::PresumedAbort).is_ok()
        };
        assert!(!rests(&[], &yes) && rests(std::slice::from_ref(&prepared), &yes));
        assert!(!rests(std::slice::from_ref(&prepared), &ack));
        assert!(rests(&[prepared, outcome], &ack) && rests(&[], &ack));
    }

    #[test]
    fn a_decision_needs_its_record_and_presumed_commit_the_initiation() {
        let mut checker = WriteAhead::default();
        let commit = Message::Decision { tx: Tx(1), commits: true };
        let floor = Tx(1);
        let peers = vec![NodeId(1)];
        let prepare = Message::Prepare { tx: Tx(1), floor, life: 1, peers };
        let log = [Record::Initiation { tx: Tx(1), sites: Vec::new() }];
        let mut rests = |log: &[Record], message, variant| {
            checker.rests_on(log.iter(), message, variant).is_ok()
        };
        assert!(!rests(&log, &commit, Variant::PresumedCommit));
        assert!(!rests(&log, &commit, Variant::PresumedAbort));
        assert!(!rests(&[], &prepare, Variant::PresumedCommit));
        assert!(rests(&[], &prepare, Variant::PresumedAbort));
        assert!(rests(&log, &prepare, Variant::PresumedCommit));
        assert!(rests(&[], &prepare, Variant::PresumedCommit), "the log contained it before");
    }
}
