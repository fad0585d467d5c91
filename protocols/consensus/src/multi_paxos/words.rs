//! Multi-Paxos in the words of its paper, for counterexamples. `show.rs` has the short notation of scripts.

use super::MultiPaxos;
use super::log::{Command, Slot, Value, Vote};
use super::message::{Message, Record, Timer};
use sim_core::trace::{LogEntry, Variable};
use sim_core::{Phrases, Service};
use std::ops::Range;

/// A batch names each of its values if it has at most this many.
const NAMED_VALUES: usize = 3;

/// A state shows the votes in this many slots, the highest ones.
const SLOTS: u64 = 3;

pub(super) const fn phrases<S: Service>() -> Phrases<MultiPaxos<S>> {
    Phrases { message, timer, record, variables }
}

fn message<S: Service>(message: &Message<S>) -> String {
    match message {
        Message::Prepare { ballot, .. } => format!("ballot {ballot}"),
        Message::Promise { ballot, votes, base, .. } => {
            let mut words = format!("ballot {ballot}");
            if *base > 0 {
                words += &format!(", has discarded slots up to {base}");
            }
            match &votes[..] {
                [] => {}
                [(slot, vote)] => words += &format!(", {} for slot {slot}", accepted(vote)),
                [(first, _), .., (last, _)] => {
                    words += &format!(", votes in slots {first} to {last}")
                }
            }
            words
        }
        Message::Nack { ballot, promised } => {
            format!("refuses ballot {ballot}, has promised {promised}")
        }

        Message::Accept { ballot, .. } | Message::AcceptBatch { ballot, .. } => {
            let (first, values) = message.proposals();
            format!("{} in ballot {ballot}", slots(first, values))
        }
        Message::Accepted { ballot, .. } | Message::AcceptedBatch { ballot, .. } => {
            format!("{} in ballot {ballot}", range(&message.voted_slots()))
        }
        Message::Heartbeat { ballot, chosen: 0, .. } | Message::Alive { ballot, .. } => {
            format!("ballot {ballot}")
        }
        Message::Heartbeat { ballot, chosen, .. } => {
            format!("ballot {ballot}, chosen up to slot {chosen}")
        }

        Message::CatchUp { from } => format!("from slot {from}"),
        Message::Learn { first, values } if values.len() == 1 => {
            format!("{} for slot {first}", value(&values[0]))
        }
        Message::Learn { first, values } => format!("{} slots from {first}", values.len()),
        Message::Install { slot, offset, .. } | Message::Next { slot, offset } => {
            format!("piece {} of the snapshot up to slot {slot}", offset + 1)
        }

        Message::Query { .. } => String::new(),
        Message::Voted { slot, .. } => format!("up to slot {slot}"),
    }
}

fn timer(timer: Timer) -> &'static str {
    match timer {
        Timer::Election => "times out",
        Timer::Heartbeat | Timer::Replacement => "",
    }
}

fn record<S: Service>(record: &Record<S>) -> String {
    match record {
        Record::Promised(ballot) => format!("the promise for ballot {ballot}"),
        Record::Voted { slot, vote } => {
            format!("the vote for slot {slot} in ballot {}", vote.ballot)
        }
        Record::Snapshot(snapshot) => format!("the snapshot up to slot {}", snapshot.slot),
    }
}

/// What the acceptor must remember, and how far the replica is.
fn variables<S: Service>(server: &MultiPaxos<S>) -> Vec<Variable> {
    let mut all = vec![Variable::persistent(&"promised ballot", &server.promised)];

    let snapshot = server.snapshot.as_ref().map_or(0, |snapshot| snapshot.slot);
    let first = server.log.last_voted().saturating_sub(SLOTS).max(snapshot) + 1;
    for (slot, vote) in server.log.votes(first) {
        all.push(Variable::persistent(&format_args!("slot {slot}"), &accepted(vote)));
    }

    if server.executed > 0 {
        all.push(Variable::volatile(&"executed", &format_args!("up to slot {}", server.executed)));
    }
    let acceptors = server.memberships.of(server.executed + 1);
    if acceptors.len() != server.peers.len() {
        all.push(Variable::volatile(&"acceptors", &acceptors.in_words()));
    }
    all
}

fn accepted<S: Service>(vote: &Vote<S>) -> String {
    format!("accepted {} in {}", value(&vote.value), vote.ballot)
}

/// The values of the slots from `first` on. A long batch names only its first value.
pub(super) fn slots<S: Service>(first: Slot, values: &[Value<S>]) -> String {
    let mut words = String::new();
    for (slot, proposed) in (first..).zip(values) {
        if slot > first && values.len() > NAMED_VALUES {
            let rest = slot..first + values.len() as u64;
            return format!("{words} and values for {}", range(&rest));
        }
        let separator = if slot == first { "" } else { " and " };
        words += &format!("{separator}{} for slot {slot}", value(proposed));
    }
    words
}

/// `slot 4`, or `slots 4 to 6`.
pub(super) fn range(slots: &Range<Slot>) -> String {
    let (first, last) = (slots.start, slots.end - 1);
    if first == last { format!("slot {first}") } else { format!("slots {first} to {last}") }
}

/// The command of a slot.
pub(super) fn value<S: Service>(value: &Value<S>) -> String {
    match &value.command {
        Command::Noop => "a no-op".to_owned(),
        Command::Request(request) => {
            let op = S::describe_op(&request.op).unwrap_or_else(|| S::show_op(&request.op));
            format!("\"{op}\"")
        }
        Command::Acceptors(acceptors) => format!("the acceptors {}", acceptors.in_words()),
    }
}

/// The last slots of a server: the chosen value, or else the one that it has accepted.
pub(super) fn log_end<S: Service>(server: &MultiPaxos<S>) -> Vec<LogEntry> {
    let log = &server.log;
    let before: Slot = log.base().max(log.last_slot().saturating_sub(LogEntry::KEPT as u64));

    let mut entries = Vec::new();
    for slot in before + 1..=log.last_slot() {
        let chosen = log.chosen(slot);
        if let Some(value) = chosen.or(log.vote(slot).map(|vote| &vote.value)) {
            entries.push(LogEntry::new(slot, &value.command, chosen.is_some()));
        }
    }
    entries
}
