//! PBFT in the words of its paper, for counterexamples. `show.rs` has the short notation of scripts.

use super::Pbft;
use super::message::{
    Digest, Entry, Message, NewView, Record, Seq, Status, Timer, View, ViewChange, Vote,
};
use super::normal::Votes;
use sim_core::trace::Variable;
use sim_core::words::join;
use sim_core::{Phrases, Service};
use std::fmt::{Display, Formatter, Result};

/// A state shows this many sequence numbers, the highest ones, and a message lists this many.
const NUMBERS: usize = 3;

pub(super) const fn phrases<S: Service>() -> Phrases<Pbft<S>> {
    Phrases { message, timer, record, variables }
}

/// The batch of a digest: `c1#2`, or `c1#2 (+3)` with three more requests. A word for those would give the same
/// violation another fingerprint, and the shrinker could not remove them.
impl Display for Digest {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        if self.true_bits != self.hash as u16 {
            f.write_str("a false digest of ")?;
        }
        match (self.name, self.further) {
            (None, _) => f.write_str("the null request"),
            (Some(name), 0) => write!(f, "{name}"),
            (Some(name), further) => write!(f, "{name} (+{further})"),
        }
    }
}

/// `c1#2 as number 3 in view 0`.
impl Display for Vote {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "{} as number {} in view {}", self.digest, self.seq, self.view)
    }
}

fn message<S: Service>(message: &Message<S>) -> String {
    match message {
        Message::Request(sealed) => sealed.request.id.to_string(),
        Message::PrePrepare(proposal) => {
            let vote = Vote {
                view: proposal.view,
                seq: proposal.seq,
                digest: Digest::of(&proposal.batch),
            };
            if vote.digest == proposal.digest {
                return vote.to_string();
            }
            format!("{vote}, but with the digest of {}", proposal.digest)
        }
        Message::Prepare(vote) | Message::Commit(vote) | Message::Committed(vote) => {
            vote.to_string()
        }

        Message::ViewChange(change) => view_change(&change.content),
        Message::ViewChangeAck(ack) | Message::AckQuery(ack) => {
            format!("of {} for view {}", ack.replica, ack.view)
        }
        Message::NewView(new) => format!("view {}, {}", new.view, choice(new)),

        Message::Checkpoint { seq, .. } | Message::FetchState(seq) => format!("after number {seq}"),
        Message::State(snapshot) => format!("after number {}", snapshot.seq),
        Message::Status(Status { view, executed, .. }) => {
            format!("view {view}, executed up to number {executed}")
        }
        Message::FetchBatch(digest) => digest.to_string(),
        Message::Batch(batch) => Digest::of(batch).to_string(),
    }
}

#[inline(never)]
fn view_change(change: &ViewChange) -> String {
    let mut words = format!("view {}, {}", change.view, reported(change));
    if change.stable > 0 {
        words += &format!(", stable checkpoint {}", change.stable);
    }
    words
}

/// The sets P and Q of a VIEW-CHANGE message. A prepared batch is also pre-prepared, unless the message is wrong.
#[inline(never)]
pub(super) fn reported(change: &ViewChange) -> String {
    let list = |entries: &[&Entry]| {
        let votes = entries.iter().map(|entry| Vote {
            view: entry.view,
            seq: entry.seq,
            digest: entry.digest,
        });
        last_few(Vec::from_iter(votes.map(|vote| vote.to_string())))
    };
    let prepared = Vec::from_iter(&change.prepared);
    let is_prepared = |entry: &&Entry| {
        prepared.iter().any(|other| (other.seq, other.digest) == (entry.seq, entry.digest))
    };
    let others = Vec::from_iter(change.pre_prepared.iter().filter(|entry| !is_prepared(entry)));

    let mut words = format!("prepared {}", list(&prepared));
    if !others.is_empty() || change.pre_prepared.len() < prepared.len() {
        words += &format!(", pre-prepared {}", list(&others));
    }
    words
}

/// The batches with which a view starts.
#[inline(never)]
pub(super) fn choice(new: &NewView) -> String {
    let batches = new.chosen.iter().map(|(seq, digest)| format!("{digest} as number {seq}"));
    let authors =
        Vec::from_iter(new.changes.iter().map(|change| change.content.replica.to_string()));
    format!("from the view-changes of {}, it keeps {}", join(&authors), last_few(batches.collect()))
}

fn last_few(mut all: Vec<String>) -> String {
    if all.is_empty() {
        return "nothing".to_owned();
    }
    let earlier = all.len().saturating_sub(NUMBERS);
    if earlier > 0 {
        all.splice(
            ..earlier,
            [format!("{earlier} earlier batch{}", if earlier == 1 { "" } else { "es" })],
        );
    }
    join(&all)
}

/// The replicas whose votes count for a batch. A vote that is for something else says what it is for.
#[inline(never)]
pub(super) fn voters(votes: &Votes, vote: Vote, counts: &dyn Fn((View, Digest)) -> bool) -> String {
    let mut all = Vec::new();
    for (node, &(view, digest)) in votes.iter().filter(|(_, cast)| counts(**cast)) {
        all.push(match (view == vote.view, digest == vote.digest) {
            (true, true) => node.to_string(),
            (true, false) => format!("{node} (for {digest})"),
            (false, _) => format!("{node} (in view {view})"),
        });
    }
    if all.is_empty() { "no replica".to_owned() } else { join(&all) }
}

fn timer(timer: Timer) -> &'static str {
    match timer {
        Timer::Request => "times out on a request",
        Timer::ViewChange => "times out waiting for the new view",
        Timer::Status => "checks periodically for missing messages",
    }
}

fn record<S: Service>(record: &Record<S>) -> String {
    match record {
        Record::PrePrepared { vote, .. } | Record::Vouched(vote) => {
            format!("the pre-prepare for number {}", vote.seq)
        }
        Record::Prepared(vote) => format!("the record that number {} is prepared", vote.seq),
        Record::Executed(seq) => format!("the record that number {seq} is executed"),
        Record::ViewChange(change) => format!("the view-change to view {}", change.content.view),
        Record::NewView(new) => format!("the start of view {}", new.view),
        Record::Checkpoint(snapshot) => format!("checkpoint {}", snapshot.seq),
        Record::Stable(seq) => format!("the record that checkpoint {seq} is stable"),
    }
}

fn variables<S: Service>(replica: &Pbft<S>) -> Vec<Variable> {
    let mut all = vec![Variable::persistent(&"view", &replica.view)];
    if replica.low() > 0 {
        all.push(Variable::persistent(&"stable checkpoint", &replica.low()));
    }
    for (seq, slot) in replica.log.iter().skip(replica.log.len().saturating_sub(NUMBERS)) {
        all.extend(slot.accepted.map(|digest| number(*seq, digest, slot.prepared)));
    }
    if replica.executed > 0 {
        all.push(Variable::volatile(
            &"executed",
            &format_args!("up to number {}", replica.executed),
        ));
    }
    all
}

#[inline(never)]
fn number(seq: Seq, digest: Digest, is_prepared: bool) -> Variable {
    let stage = if is_prepared { "prepared" } else { "pre-prepared" };
    Variable::persistent(&format_args!("number {seq}"), &format_args!("{digest} {stage}"))
}
