//! Raft in the words of its paper, for counterexamples. `show.rs` has the short notation of scripts.

use super::Raft;
use super::log::{Index, Payload, Term};
use super::members::Membership;
use super::message::{AppendEntries, AppendResult, Candidacy, Message, Record, Timer};
use sim_core::trace::Variable;
use sim_core::{NodeId, NodeSet, Phrases, Service};

/// A state shows the entries of this many terms.
const TERMS: usize = 3;

pub(super) const fn phrases<S: Service>() -> Phrases<Raft<S>> {
    Phrases { message, timer, record, variables }
}

fn message<S: Service>(message: &Message<S>) -> String {
    match *message {
        Message::PreVote(Candidacy { term, last_term, last_index, .. })
        | Message::RequestVote(Candidacy { term, last_term, last_index, .. }) => {
            format!("term {term}, {}", log_end((last_term, last_index)))
        }
        Message::PreVoteReply { term, granted } | Message::Vote { term, granted } => {
            format!("{} in term {term}", if granted { "yes" } else { "no" })
        }

        Message::AppendEntries(AppendEntries {
            term,
            prev_index,
            prev_term,
            ref entries,
            commit,
            ..
        }) => append_entries(term, prev_term, prev_index, entries.len() as u64, commit),
        Message::Appended { term, outcome, .. } => append_reply(term, outcome),
        Message::OwnSync { index, .. } => format!("entry {index}"),

        Message::InstallSnapshot { term, snapshot, offset, .. } => format!(
            "term {term}, piece {} of the snapshot up to entry {} of term {}",
            offset + 1,
            snapshot.index,
            snapshot.term
        ),
        Message::Installed { wanted: Some(piece), .. } => format!("needs piece {}", piece + 1),
        Message::Installed { last_index, .. } => format!("has entry {last_index}"),

        Message::TimeoutNow { term } | Message::ReadIndex { term, .. } => format!("term {term}"),
        Message::ReadIndexReply { index, .. } => format!("entry {index}"),
    }
}

#[inline(never)]
fn append_entries(term: Term, prev_term: Term, prev: Index, count: u64, commit: Index) -> String {
    let mut words = format!("term {term}, ");
    words += &if count == 0 { "heartbeat".to_owned() } else { entries(prev + 1, prev + count) };
    if count > 0 && prev > 0 {
        words += &format!(" after entry {prev} of term {prev_term}");
    }
    if commit > 0 {
        words += &format!(", commit index {commit}");
    }
    words
}

#[inline(never)]
fn append_reply(term: Term, outcome: AppendResult) -> String {
    match outcome {
        AppendResult::OldTerm => format!("no, the term is {term}"),
        AppendResult::Matched(0) => format!("yes in term {term}"),
        AppendResult::Matched(index) => format!("has entry {index} in term {term}"),
        AppendResult::Conflict { prev, .. } => format!("no, lacks entry {prev}"),
    }
}

fn timer(timer: Timer) -> &'static str {
    match timer {
        Timer::Election | Timer::TransferLate => "times out",
        Timer::Heartbeat | Timer::Rebalance => "",
    }
}

fn record<S: Service>(record: &Record<S>) -> String {
    match record {
        Record::Hard { term, voted_for: Some(vote) } => {
            format!("the vote for {vote} in term {term}")
        }
        Record::Hard { term, voted_for: None } => format!("term {term} without a vote"),
        Record::Entry { index, entry } => format!("entry {index} of term {}", entry.term),
        Record::Snapshot(snapshot) => format!("the snapshot up to entry {}", snapshot.index),
    }
}

/// The persistent state of Fig. 2, the commit index, and the voters if they are not all servers.
fn variables<S: Service>(raft: &Raft<S>) -> Vec<Variable> {
    // Collect the last entries after the snapshot, term by term.
    let snapshot = raft.snapshot_index();
    let mut runs = Vec::new();
    let mut last = raft.log.last_index();
    while last > snapshot
        && runs.len() < TERMS
        && let Some(term) = raft.log.term_at(last)
    {
        let first = raft.log.term_begins(last).clamp(snapshot + 1, last);
        runs.insert(0, format!("{} of term {term}", entries(first, last)));
        last = first - 1;
    }
    if last > snapshot {
        runs.insert(0, "…".to_owned());
    }

    let mut all = persistent_state(raft.term, raft.voted_for, &runs);
    if let Some(snapshot) = &raft.snapshot {
        let end = format_args!("up to entry {} of term {}", snapshot.index, snapshot.term);
        all.push(Variable::persistent(&"snapshot", &end));
    }
    if raft.commit_index > 0 {
        all.push(Variable::volatile(&"commit index", &raft.commit_index));
    }
    if raft.membership() != Membership::of(NodeSet::first(raft.progress.len() as u32)) {
        all.push(Variable::volatile(&"voters", &voters(raft.membership())));
    }
    all
}

#[inline(never)]
fn persistent_state(term: Term, vote: Option<NodeId>, runs: &[String]) -> Vec<Variable> {
    let vote = vote.map_or("none".to_owned(), |vote| vote.to_string());
    let log = if runs.is_empty() { "empty".to_owned() } else { runs.join(", ") };
    vec![
        Variable::persistent(&"term", &term),
        Variable::persistent(&"vote", &vote),
        Variable::persistent(&"log", &log),
    ]
}

/// `entry 3`, or `entries 3 to 5`.
#[inline(never)]
pub(super) fn entries(first: Index, last: Index) -> String {
    if first == last { format!("entry {first}") } else { format!("entries {first} to {last}") }
}

/// How up to date a log is.
#[inline(never)]
pub(super) fn log_end((term, index): (Term, Index)) -> String {
    if index == 0 {
        return "log is empty".to_owned();
    }
    format!("log ends with entry {index} of term {term}")
}

#[inline(never)]
fn voters(members: Membership) -> String {
    if members.is_joint() {
        return format!("old {}, new {}", members.outgoing, members.voters);
    }
    members.voters.in_words()
}

/// What an entry holds.
pub(super) fn payload<S: Service>(payload: &Payload<S>) -> String {
    match payload {
        Payload::Nothing => "a no-op".to_owned(),
        Payload::Request(request) => request.id.to_string(),
        Payload::Members(change) if change.members.is_joint() => {
            format!("the joint configuration ({})", voters(change.members))
        }
        Payload::Members(change) => format!("the configuration {}", voters(change.members)),
    }
}

/// Why a server with this term, vote and log refuses a candidate. If none of them is the reason, it is a leader.
#[inline(never)]
pub(super) fn why_refused(
    from: NodeId,
    ask: &Candidacy,
    term: Term,
    vote: Option<NodeId>,
    position: (Term, Index),
) -> String {
    match vote {
        _ if term > ask.term => format!("its own term {term} is higher"),
        _ if position > (ask.last_term, ask.last_index) => {
            format!("its own {}, which is more up to date", log_end(position))
        }
        Some(other) if other != from && term == ask.term => {
            format!("it has voted for {other} in term {term}")
        }
        _ => "it still expects a leader to be alive".to_owned(),
    }
}
