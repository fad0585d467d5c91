//! Checks that participants in doubt and clients get correct answers, and that a participant in doubt acts
//! only on such an answer.

use super::super::message::{Message, Record, Tx};
use super::super::show::outcome;
use super::super::{COORDINATOR, TwoPhaseCommit};
use super::{Nodes, Past, Step, premises};
use crate::two_phase_commit::promises::{NEVER_ALONE, PRESUMPTION, RUNS_ONCE, TOLD_THE_TRUTH};
use checkers::model::bank::{BankReply, Step as Work};
use sim_core::context::{Kinds, Target};
use sim_core::{
    Answer, Cause, Effect, Fact, Invariant, NodeId, RequestId, VecSet, Violation, because,
};
use std::collections::BTreeMap;

/// All participants that are in doubt about a transaction get the same answer, from the coordinator or from
/// another participant. A presumed outcome counts like a decision. Answers to participants that already know
/// the outcome are not checked, because a duplicate of an old vote is answered as well as possible.
#[derive(Clone, Debug, Default)]
pub struct Presumption {
    answered: Past<Option<(bool, NodeId)>>,
    doubts: VecSet<(NodeId, Tx)>,
}

impl Presumption {
    fn answer(&mut self, tx: Tx, commits: bool, by: NodeId) -> Result<(), Violation> {
        let (first, other) = *self.answered.of(tx).get_or_insert((commits, by));
        if first == commits {
            return Ok(());
        }
        let now = outcome(commits);
        let before = outcome(first);
        because(move |past| {
            let reports = past.sent(|message: &Message| {
                *message == Message::Decision { tx, commits: first }
                    || *message == Message::PeerAnswer { tx, commits: Some(first) }
            });
            reports.by(other).first(format!("tells a participant to {before} transaction {tx:?}"));
            past.now(format!("tells a participant in doubt to {now} it"));
        });
        let why = format!(
            "{by} reported the outcome \"{now}\" for transaction {tx:?}, but {other} had reported \
             \"{before}\""
        );
        Err(PRESUMPTION.violation(why))
    }
}

impl Invariant<TwoPhaseCommit> for Presumption {
    const PROPERTIES: &'static [&'static str] = &[PRESUMPTION.name];

    fn check(&mut self, _: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        // Follow which participants are in doubt.
        for fact in step.facts() {
            match *fact {
                Fact::Votes { transaction, yes: true } => {
                    self.doubts.insert((step.node, Tx(transaction)));
                }
                Fact::Concludes { transaction, .. } => {
                    self.doubts.remove(&(step.node, Tx(transaction)));
                }
                _ => {}
            }
        }

        // Check each outcome that is sent to one of them.
        for effect in step.effects {
            let Effect::Send { to: Target::One(to), message } = effect else { continue };
            match *message {
                Message::Decision { tx, commits }
                | Message::PeerAnswer { tx, commits: Some(commits) }
                    if self.doubts.contains(&(*to, tx)) =>
                {
                    self.answer(tx, commits, step.node)?;
                }
                _ => {}
            }
        }
        Ok(())
    }
}

/// A client gets a success answer if and only if its transaction committed, and every participant that was in doubt
/// then does what the client was told. Transactions that change data run at most once for each request.
#[derive(Clone, Debug, Default)]
pub struct ToldTheTruth {
    /// The request of each transaction, and whether the transaction changes anything.
    works: Past<Option<(RequestId, bool)>>,
    requests: BTreeMap<RequestId, Fate>,
    /// Number of times that the coordinator has started.
    life: u32,
}

/// What happened to a request.
#[derive(Clone, Debug, Default)]
struct Fate {
    /// The transaction that has changed data for it.
    done: Option<Tx>,
    /// Whether a transaction has committed for it.
    committed: bool,
    /// The last transaction that only read data for it.
    reads: Option<Tx>,
    /// The transaction whose commit is in the log, and the coordinator's start that wrote it. If the
    /// coordinator crashed before it reported the commit, the answer to the client shows it.
    written: Option<(Tx, u32)>,
    /// Whether the client received a failure answer, which says that nothing was done.
    denied: bool,
    /// Whether the client received a success answer.
    confirmed: bool,
}

/// Whether the reply says that nothing was done.
fn denies(reply: &BankReply) -> bool {
    matches!(reply, BankReply::Aborted | BankReply::Declined)
}

impl ToldTheTruth {
    fn commit(&mut self, tx: Tx) -> Result<(), Violation> {
        let Some((id, changes)) = *self.works.of(tx) else { return Ok(()) };
        let fate = self.requests.entry(id).or_default();
        fate.committed = true;

        if !changes {
            // Reading again changes nothing.
            return Ok(());
        }

        if fate.denied {
            because(move |past| {
                past.answered(id).first(format!("answers that request {id} has failed"));
                past.now(format!("commits transaction {tx:?} for that request"));
            });
            let why = format!(
                "transaction {tx:?} committed for request {id}, whose client had already received \
                 a failure answer"
            );
            return Err(TOLD_THE_TRUTH.violation(why));
        }

        match fate.done.replace(tx) {
            Some(other) if other != tx => {
                because(move |past| {
                    premises::decision(past, other, true);
                    past.now(format!("commits transaction {tx:?} for the same request, {id}"));
                });
                let why = format!(
                    "transaction {tx:?} executed request {id}, which transaction {other:?} had \
                     already executed"
                );
                Err(RUNS_ONCE.violation(why))
            }
            _ => Ok(()),
        }
    }

    /// A participant ends its part of a transaction. Its outcome must fit what the client was told.
    fn conclude(&self, node: NodeId, tx: Tx, commits: bool) -> Result<(), Violation> {
        let work = self.works.0.get(&tx).copied().flatten();
        let Some((id, true)) = work else { return Ok(()) };
        let Some(fate) = self.requests.get(&id) else { return Ok(()) };
        let (told, did) = match commits {
            false if fate.confirmed && fate.done == Some(tx) => ("success", "aborted"),
            true if fate.denied && fate.done.is_none() => ("failure", "committed"),
            _ => return Ok(()),
        };
        because(move |past| {
            past.answered(id).first(format!("reports {told} for request {id}"));
            past.now(format!("decides to {} its transaction {tx:?}", outcome(commits)));
        });
        let why = format!(
            "the client of request {id} had received a {told} answer, but {node} {did} transaction {tx:?}, \
             which was to execute the request"
        );
        Err(TOLD_THE_TRUTH.violation(why))
    }

    /// A read-only transaction has no record of its own. A checkpoint with its answer is the first record of
    /// it.
    fn keep(&mut self, record: &Record) {
        let Record::Coordinator(checkpoint) = record else { return };
        for (id, _) in checkpoint.sessions.answers().filter(|(_, reply)| !denies(reply)) {
            let fate = self.requests.entry(id).or_default();
            if let (Some(tx), None, false) = (fate.reads, fate.written, fate.committed) {
                fate.written = Some((tx, self.life));
            }
        }
    }

    /// Checks the answer that a client receives against what has happened to its request.
    fn reply(&mut self, id: RequestId, reply: &BankReply) -> Result<(), Violation> {
        let is_failure = denies(reply);

        // Count a COMMIT record from before a restart: the coordinator may have crashed before it reported the commit.
        if !is_failure
            && let Some((tx, written_in)) = self.requests.get(&id).and_then(|fate| fate.written)
            && written_in < self.life
        {
            self.commit(tx)?;
        }

        let fate = self.requests.entry(id).or_default();
        fate.denied |= is_failure;
        fate.confirmed |= !is_failure;

        // A failure must not follow an execution, and a success needs a commit.
        if is_failure && let Some(tx) = fate.done {
            because(move |past| {
                premises::decision(past, tx, true);
                past.now(format!("answers that its request {id} has failed"));
            });
            return Err(TOLD_THE_TRUTH.violation(format!(
                "the client of request {id} received a failure answer, but transaction {tx:?} \
                 had executed the request"
            )));
        }
        if !is_failure && !fate.committed {
            because(move |past| {
                past.requested(id).last(format!("gets request {id}"));
                past.now("answers with a success before any commit is on its disk");
            });
            return Err(TOLD_THE_TRUTH.violation(format!(
                "the client of request {id} received a success answer, but no transaction had \
                 committed for the request"
            )));
        }
        Ok(())
    }
}

impl Invariant<TwoPhaseCommit> for ToldTheTruth {
    const PROPERTIES: &'static [&'static str] = &[TOLD_THE_TRUTH.name, RUNS_ONCE.name];

    /// Follows each request from its work to its commit and its answer.
    fn check(&mut self, _: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        // Participants only report how transactions have ended.
        if step.node != COORDINATOR {
            for fact in step.facts() {
                if let Fact::Concludes { transaction, commits } = *fact {
                    self.conclude(step.node, Tx(transaction), commits)?;
                }
            }
            return Ok(());
        }

        // Count the coordinator's starts, to recognise records from before a crash.
        if let Cause::Boot = step.cause {
            self.life += 1;
        }

        // Follow all effects even after a violation, and return the first one.
        let mut found = Ok(());
        for effect in step.effects {
            match effect {
                // Remember each COMMIT record, also in a checkpoint, because it may survive a crash.
                Effect::Append {
                    record: Record::Decision { tx, commits: true, answer, .. },
                    ..
                } => {
                    let fate = self.requests.entry(answer.id).or_default();
                    fate.written = Some((*tx, self.life));
                }
                Effect::Rewrite { records, .. } => {
                    for record in records {
                        self.keep(record);
                    }
                }

                // Learn from the work which request a transaction serves, and whether it changes data.
                Effect::Send { message: Message::Work { tx, request, steps, .. }, .. } => {
                    let (_, changes_data) = self.works.of(*tx).get_or_insert((*request, false));
                    *changes_data |= steps.iter().any(Work::writes);
                    let reads = if *changes_data { None } else { Some(*tx) };
                    self.requests.entry(*request).or_default().reads = reads;
                }

                // Check that commits and answers agree, whichever comes first.
                Effect::Claim(claim) => {
                    if let Fact::Concludes { transaction, commits: true } = claim.fact {
                        found = found.and(self.commit(Tx(transaction)));
                    }
                }
                Effect::Reply { id, answer: Answer::Done(reply) } => {
                    found = found.and(self.reply(*id, reply));
                }
                _ => {}
            }
        }
        found
    }
}

/// A participant in doubt ends a transaction only with the outcome that it received from the coordinator or
/// another participant.
#[derive(Clone, Debug, Default)]
pub struct NeverAlone {
    received: Past<VecSet<(NodeId, bool)>>,
}

impl NeverAlone {
    fn receive(&mut self, node: NodeId, tx: Tx, commits: bool) {
        self.received.of(tx).insert((node, commits));
    }

    fn conclude(&mut self, node: NodeId, tx: Tx, commits: bool) -> Result<(), Violation> {
        let has_received = |received: &VecSet<(NodeId, bool)>| received.contains(&(node, commits));
        if self.received.has_forgotten(tx) || self.received.0.get(&tx).is_some_and(has_received) {
            return Ok(());
        }
        because(move |past| {
            premises::doubt(past, node, tx);
            past.now(format!("decides to {} it without an answer that says so", outcome(commits)));
        });
        let why = format!("{node} decided on its own to {} transaction {tx:?}", outcome(commits));
        Err(NEVER_ALONE.violation(why))
    }
}

impl Invariant<TwoPhaseCommit> for NeverAlone {
    const PROPERTIES: &'static [&'static str] = &[NEVER_ALONE.name];

    fn check(&mut self, _: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        if step.node == COORDINATOR {
            return Ok(());
        }

        if let Cause::Message {
            message:
                Message::Decision { tx, commits } | Message::PeerAnswer { tx, commits: Some(commits) },
            ..
        } = step.cause
        {
            self.receive(step.node, *tx, *commits);
        }

        if !step.kinds.any_of(Kinds::CLAIMS) {
            return Ok(());
        }
        for fact in step.facts() {
            if let Fact::Concludes { transaction, commits } = *fact {
                self.conclude(step.node, Tx(transaction), commits)?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::super::super::message::CoordinatorCheckpoint;
    use super::super::TRANSACTIONS;
    use super::*;

    fn id(number: u32) -> RequestId {
        RequestId { client: NodeId::client(0), number }
    }

    #[test]
    fn a_presumed_outcome_is_compared_with_the_decision() {
        let mut checker = Presumption::default();
        assert_eq!(checker.answer(Tx(1), true, NodeId(0)), Ok(()));
        assert_eq!(checker.answer(Tx(1), true, NodeId(2)), Ok(()));
        let why = checker.answer(Tx(1), false, NodeId(0)).unwrap_err().why;
        assert_eq!(
            why,
            "n1 reported the outcome \"abort\" for transaction 1, but n1 had reported \"commit\""
        );
    }

    #[test]
    fn clients_get_answers_that_are_correct_and_final() {
        let mut checker = ToldTheTruth::default();
        *checker.works.of(Tx(1)) = Some((id(1), true));
        *checker.works.of(Tx(2)) = Some((id(2), true));
        *checker.works.of(Tx(3)) = Some((id(1), true));
        assert!(
            checker.reply(id(1), &BankReply::Done).is_err(),
            "the transaction has not committed yet"
        );
        assert_eq!(checker.commit(Tx(1)), Ok(()));
        assert_eq!(checker.reply(id(1), &BankReply::Done), Ok(()));
        assert_eq!(checker.reply(id(2), &BankReply::Aborted), Ok(()));
        assert_eq!(checker.commit(Tx(2)).unwrap_err().property, "told-the-truth");
        assert_eq!(checker.commit(Tx(3)).unwrap_err().property, "runs-once");
    }

    /// A read-only transaction leaves no record. The coordinator may crash before it reports the transaction,
    /// but keep the checkpoint with its answer.
    #[test]
    fn an_answer_from_a_checkpoint_is_correct() {
        let mut checker = ToldTheTruth::default();
        *checker.works.of(Tx(1)) = Some((id(1), false));
        checker.requests.entry(id(1)).or_default().reads = Some(Tx(1));
        let mut sessions = common::session::Sessions::default();
        sessions.record(id(1), 1, BankReply::Done, 1, 10);
        let checkpoint = CoordinatorCheckpoint { life: 1, open: Vec::new(), sessions };
        let record = Record::Coordinator(Box::new(checkpoint));
        checker.keep(&record);
        assert!(
            checker.clone().reply(id(1), &BankReply::Done).is_err(),
            "the coordinator has not crashed"
        );
        checker.life += 1;
        checker.keep(&record);
        assert_eq!(checker.reply(id(1), &BankReply::Done), Ok(()));
        assert!(
            checker.reply(id(2), &BankReply::Done).is_err(),
            "the checkpoint has no answer to this request"
        );
    }

    #[test]
    fn a_participant_decides_only_what_it_received() {
        let mut checker = NeverAlone::default();
        checker.receive(NodeId(1), Tx(1), true);
        assert_eq!(checker.conclude(NodeId(1), Tx(1), true), Ok(()));
        assert!(checker.conclude(NodeId(1), Tx(1), false).is_err());
        assert!(checker.conclude(NodeId(2), Tx(1), true).is_err());
    }

    /// The check forgets the oldest transactions, not those of the nodes with the lowest numbers.
    #[test]
    fn recent_outcomes_are_remembered_for_every_node() {
        let mut checker = NeverAlone::default();
        let both = [NodeId(1), NodeId(2)];
        let last = 2 * TRANSACTIONS as u64 + 10;
        for number in 0..=last {
            both.iter().for_each(|node| checker.receive(*node, Tx(number), true));
            for node in both {
                assert_eq!(checker.conclude(node, Tx(number), true), Ok(()), "{node}, {number}");
            }
        }
        assert!(checker.conclude(NodeId(1), Tx(last), false).is_err());
        assert_eq!(checker.conclude(NodeId(1), Tx(0), false), Ok(()), "forgotten, and not checked");
    }
}
