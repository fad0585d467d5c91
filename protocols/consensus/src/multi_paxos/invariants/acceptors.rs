//! Acceptors: they keep their promises and votes, and report all of their votes.

use super::super::MultiPaxos;
use super::super::log::{Slot, Vote};
use super::super::message::Message;
use super::{Nodes, Step, premises};
use crate::multi_paxos::promises::PROMISE_INTEGRITY;
use checkers::safety::Ring;
use common::ballot::Ballot;
use sim_core::{Cause, Effect, Invariant, Service, Violation, because};

/// An acceptor is bound by what it has sent, even after a restart. It promises no lower ballot and votes in none.
/// Each promise reports its highest vote for every slot, except for slots that it reports as compacted.
#[derive(Clone, Debug, Default)]
pub struct PromiseIntegrity(Vec<Sent>);

/// What an acceptor has sent so far.
#[derive(Clone, Debug, Default)]
struct Sent {
    promised: Ballot,
    votes: Ring<Ballot, SLOTS>,
}

/// Number of slots that are remembered for each acceptor.
const SLOTS: usize = 1 << 12;

/// Cites the message that has bound the acceptor to a ballot, and what it `does` in the violating step.
#[cold]
fn cite_promise<S: Service>(promised: Ballot, does: String) {
    because(move |past| {
        let binds = past.sent(|message: &Message<S>| match *message {
            Message::Promise { ballot, .. }
            | Message::Accepted { ballot, .. }
            | Message::AcceptedBatch { ballot, .. }
            | Message::Alive { ballot, .. }
            | Message::Nack { promised: ballot, .. } => ballot == promised,
            _ => false,
        });
        binds.by(past.node()).first(format!("binds itself to ballot {promised}"));
        past.now(does);
    });
}

impl Sent {
    /// Records a message of the acceptor. Returns how it contradicts an earlier one, if it does.
    fn record<S: Service>(&mut self, message: &Message<S>) -> Option<String> {
        // Find the ballot to which this answer binds the acceptor. It may never go below that ballot again.
        let (action, ballot) = match message {
            Message::Promise { ballot, .. } => ("promised", *ballot),
            Message::Accepted { ballot, .. } | Message::AcceptedBatch { ballot, .. } => {
                ("voted in", *ballot)
            }
            Message::Alive { ballot, .. } => ("followed", *ballot),
            Message::Nack { promised, .. } => {
                self.promised = self.promised.max(*promised);
                return None;
            }
            _ => return None,
        };
        if ballot < self.promised {
            cite_promise::<S>(self.promised, format!("answers for the lower ballot {ballot}"));
            return Some(format!(
                "{action} ballot {ballot}, but had already promised {}",
                self.promised
            ));
        }
        self.promised = ballot;

        match message {
            // Remember the votes, because later promises must report them.
            Message::Accepted { .. } | Message::AcceptedBatch { .. } => {
                for slot in message.voted_slots() {
                    if let Some(vote) = self.votes.at(slot) {
                        *vote = ballot;
                    }
                }
                None
            }

            // Check the votes that a promise reports, in the slots that were asked for and are not compacted.
            Message::Promise { first, votes, base, .. } => {
                self.find_unreported_vote(ballot, (*first).max(base + 1), votes)
            }
            _ => None,
        }
    }

    /// Describes the first vote, from slot `first` on, that the acceptor has cast but leaves out of its promise.
    fn find_unreported_vote<S: Service>(
        &self,
        ballot: Ballot,
        first: Slot,
        report: &[(Slot, Vote<S>)],
    ) -> Option<String> {
        for (slot, vote) in self.votes.from(first) {
            let position = report.binary_search_by_key(&slot, |(slot, _)| *slot).ok();
            let reported = position.map(|position| report[position].1.ballot);
            if vote.is_none() || reported >= Some(*vote) {
                continue;
            }

            let vote = *vote;
            because(move |past| {
                let votes = premises::votes::<S>(past, vote, slot).by(past.node());
                votes.first(format!("votes for slot {slot} in ballot {vote}"));
                past.now(format!("promises ballot {ballot}, and does not report that vote"));
            });
            let reported = reported.map_or("none".to_string(), |vote| vote.to_string());
            return Some(format!(
                "promised {ballot} and reported {reported} as its highest vote for slot {slot}, \
                 but had voted in {vote}"
            ));
        }
        None
    }
}

impl<S: Service> Invariant<MultiPaxos<S>> for PromiseIntegrity {
    const PROPERTIES: &'static [&'static str] = &[PROMISE_INTEGRITY.name];

    #[inline]
    fn check(&mut self, nodes: &Nodes<S>, step: &Step<'_, S>) -> Result<(), Violation> {
        if self.0.len() < nodes.len() {
            self.0.resize(nodes.len(), Sent::default());
        }
        let sent = &mut self.0[step.machine as usize];

        // The promise must survive a restart.
        let mut wrong = None;
        if let (Cause::Boot, Some(server)) = (&step.cause, nodes.process(step.machine))
            && server.promised() < sent.promised
        {
            let now = server.promised();
            let then = sent.promised;
            cite_promise::<S>(then, "restarts without that promise".to_owned());
            wrong =
                Some(format!("restarted with a promise of {now}, but had already promised {then}"));
        }

        for effect in step.effects {
            if let Effect::Send { message, .. } = effect {
                let found = sent.record(message);
                wrong = wrong.or(found);
            }
        }

        let Some(wrong) = wrong else { return Ok(()) };
        let why = format!("{} {wrong}", step.node);
        Err(PROMISE_INTEGRITY.violation(why))
    }
}
