//! Paxos in the words of its paper, for counterexamples. `show.rs` has the short notation of scripts.

use super::Paxos;
use super::message::{Message, Record, Timer, Vote};
use crate::single_decree::node::Proposal;
use common::ballot::Ballot;
use sim_core::Phrases;
use sim_core::trace::Variable;
use sim_core::words::join;

/// A state shows this many decisions, those with the highest numbers.
const DECISIONS: usize = 3;

pub(super) const PHRASES: Phrases<Paxos> = Phrases { message, timer, record, variables };

fn message(message: &Message) -> String {
    match message {
        Message::Prepare { ballot, .. } => format!("ballot {ballot}"),
        Message::Promise { ballot, vote: None, .. } => format!("ballot {ballot}"),
        Message::Promise { ballot, vote, .. } => format!("ballot {ballot}, {}", last_vote(*vote)),
        Message::Nack { ballot, promised, .. } => {
            format!("refuses ballot {ballot}, has promised {promised}")
        }
        Message::Accept { ballot, value, .. } | Message::Accepted { ballot, value, .. } => {
            format!("value {value} in ballot {ballot}")
        }
        Message::Learn { decided } => numbers(decided.iter().map(|(key, _)| *key)),
        Message::Lacks { beyond, missing } if missing.is_empty() => {
            format!("all after decision {beyond}")
        }
        Message::Lacks { beyond, missing } => {
            format!("{}, and all after {beyond}", numbers(missing.iter().copied()))
        }
    }
}

fn numbers(keys: impl Iterator<Item = u32>) -> String {
    let keys = Vec::from_iter(keys.map(|key| key.to_string()));
    format!("decision{} {}", if keys.len() == 1 { "" } else { "s" }, join(&keys))
}

fn timer(timer: Timer) -> &'static str {
    match timer {
        Timer::Retry(_) => "times out",
        Timer::CatchUp => "looks for missing decisions",
    }
}

fn record(record: &Record) -> String {
    match record {
        Record::Promised(_, ballot) => format!("the promise for ballot {ballot}"),
        Record::Voted(_, Vote { ballot, value }) => {
            format!("the vote for value {value} in ballot {ballot}")
        }
        Record::Decided(key, _) => format!("the result of decision {key}"),
    }
}

/// What the acceptor must remember (section 2.5).
fn variables(paxos: &Paxos) -> Vec<Variable> {
    let mut all = Vec::new();
    for (key, acceptor) in paxos.node.acceptors.iter().rev().take(DECISIONS).rev() {
        let state =
            format_args!("promised ballot {}, {}", acceptor.promised, last_vote(acceptor.vote));
        all.push(Variable::persistent(&format_args!("decision {key}"), &state));
    }
    all
}

fn last_vote(vote: Option<Vote>) -> String {
    match vote {
        Some(Vote { ballot, value }) => format!("accepted value {value} in {ballot}"),
        None => "accepted nothing".to_owned(),
    }
}

/// The promises on which a proposal rests, with the votes that they report.
pub(super) fn promises(proposal: &Proposal<Ballot>) -> String {
    let mut nodes = Vec::new();
    let mut votes = Vec::new();
    for (node, vote) in &proposal.promises {
        nodes.push(node.to_string());
        if vote.is_some() {
            votes.push(format!("{node} has {}", last_vote(*vote)));
        }
    }
    let votes =
        if votes.is_empty() { "none has accepted a value".to_owned() } else { votes.join(", ") };
    format!("counts promises from {} ({votes})", join(&nodes))
}
