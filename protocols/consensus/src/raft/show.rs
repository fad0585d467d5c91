//! How messages, records and states are printed: in one line each, in whiteboard notation, without hashes. An entry is
//! `3@2(put x 1)`: index 3, term 2.

use super::log::{Entry, Index, Payload, Term};
use super::members::Membership;
use super::message::{AppendEntries, AppendResult, Candidacy, Message, Record};
use super::snapshot::{Snapshot, SnapshotId};
use super::{Raft, Role};
use sim_core::drive::replay::stable_hash;
use sim_core::trace::{Label, LogEntry};
use sim_core::words::newest;
use sim_core::{NodeId, Service};
use std::fmt::{Debug, Formatter, Result};

/// An entry with its index.
struct At<'a, S: Service>(Index, &'a Entry<S>);

impl<S: Service> Debug for At<'_, S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "{}@{:?}", self.0, self.1)
    }
}

impl<S: Service> Debug for Entry<S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match &self.payload {
            Payload::Nothing => write!(f, "{}", self.term),
            Payload::Request(request) => write!(f, "{}({})", self.term, S::show_op(&request.op)),
            Payload::Members(change) => write!(f, "{}(voters {})", self.term, change.members),
        }
    }
}

impl Debug for Candidacy {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let Candidacy { term, last_term, last_index, transfer } = self;
        let asked = if *transfer { ", as the leader asked" } else { "" };
        write!(f, "term {term}, last {last_index}@{last_term}{asked}")
    }
}

impl<S: Service> Debug for AppendEntries<S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let AppendEntries { term, round, prev_index, prev_term, entries, commit } = self;
        write!(f, "term {term}, after {prev_index}@{prev_term} ")?;
        let entries = (prev_index + 1..).zip(entries.iter());
        f.debug_list().entries(entries.map(|(index, entry)| At(index, entry))).finish()?;
        write!(f, ", commit {commit}, round {round}")
    }
}

impl Debug for SnapshotId {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "snapshot ..{}@{}", self.index, self.term)
    }
}

impl<S: Service> Debug for Snapshot<S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let Snapshot { index, term, state, sessions, .. } = self;
        let sessions = sessions.len();
        write!(f, "snapshot ..{index}@{term} {}, {sessions} sessions", state.show_contents())
    }
}

impl<S: Service> Debug for Message<S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "{}: ", Self::KINDS[self.kind()])?;
        let vote = |granted: &bool| if *granted { "granted" } else { "refused" };

        match self {
            // Elections show the candidate's log, or the answer.
            Message::PreVote(ask) | Message::RequestVote(ask) => write!(f, "{ask:?}"),
            Message::PreVoteReply { term, granted } | Message::Vote { term, granted } => {
                write!(f, "term {term}, {}", vote(granted))
            }

            // The messages of replication end with their round of heartbeats.
            Message::AppendEntries(append) => write!(f, "{append:?}"),
            Message::Appended { term, round, outcome } => {
                write!(f, "term {term}, ")?;
                show_outcome(*outcome, f)?;
                write!(f, ", round {round}")
            }

            Message::InstallSnapshot { term, round, snapshot, offset, data, done } => {
                let last = if *done { " (the last)" } else { "" };
                write!(f, "term {term}, {snapshot:?}, piece {offset}{last} {data:?}, round {round}")
            }
            Message::Installed { term, round, last_index, wanted } => {
                write!(f, "term {term}, ..{last_index}")?;
                match wanted {
                    Some(piece) => write!(f, ", piece {piece} is wanted, round {round}"),
                    None => write!(f, " is complete, round {round}"),
                }
            }

            Message::TimeoutNow { term } => write!(f, "term {term}"),
            // A ticket is drawn at random and means nothing to a reader.
            Message::ReadIndex { term, .. } => write!(f, "term {term}"),
            Message::ReadIndexReply { term, index, .. } => write!(f, "term {term}, at {index}"),
            Message::OwnSync { term, index } => write!(f, "term {term}, up to {index}"),
        }
    }
}

fn show_outcome(outcome: AppendResult, f: &mut Formatter<'_>) -> Result {
    match outcome {
        AppendResult::OldTerm => write!(f, "old term"),
        AppendResult::Matched(index) => write!(f, "matched up to {index}"),
        AppendResult::Conflict { prev, term: 0, first } => {
            write!(f, "nothing at {prev}, try {first}")
        }
        AppendResult::Conflict { prev, term, first } => {
            write!(f, "{prev} has term {term} here, which starts at {first}")
        }
    }
}

impl<S: Service> Debug for Record<S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Record::Hard { term, voted_for: Some(vote) } => write!(f, "term {term} vote {vote}"),
            Record::Hard { term, voted_for: None } => write!(f, "term {term} no vote"),
            Record::Entry { index, entry } => write!(f, "{:?}", At(*index, entry)),
            Record::Snapshot(snapshot) => write!(f, "{snapshot:?}"),
        }
    }
}

/// Changes whenever [`state_summary`] changes. The chain stands for the whole log, and the applied index for the
/// service.
pub(super) fn revision<S: Service>(raft: &Raft<S>) -> u64 {
    let log = &raft.log;
    let logged = (log.base(), log.last_index(), log.chain_at(log.last_index()));
    let leads = raft.role == Role::Leader;
    let matched = raft.progress.iter().filter(|_| leads).map(|server| server.match_index);
    let matched = matched.fold(0, |all, index| stable_hash(&(all, index)));
    let own = (raft.term, raft.voted_for, raft.role, raft.commit_index, raft.last_applied);
    stable_hash(&(own, asked(raft), logged, matched, raft.membership()))
}

/// What a server does, in a few words.
pub(super) fn label<S: Service>(raft: &Raft<S>) -> Label {
    let is_voter = raft.membership().everybody().contains(raft.id);
    label_of(raft.role, is_voter, raft.leader, raft.voted_for)
}

#[inline(never)]
fn label_of(role: Role, is_voter: bool, leader: Option<NodeId>, vote: Option<NodeId>) -> Label {
    match (role, leader, vote) {
        (Role::PreCandidate, ..) => Label::plain(format_args!("asks for support")),
        (Role::Candidate, ..) => Label::plain(format_args!("asks for votes")),
        (Role::Leader, ..) => Label::default(),
        _ if !is_voter => Label::plain(format_args!("has no vote")),
        (_, Some(leader), Some(vote)) if vote != leader => {
            Label::plain(format_args!("follows {leader}, voted {vote}"))
        }
        (_, Some(leader), _) => Label::plain(format_args!("follows {leader}")),
        (_, None, Some(vote)) => Label::plain(format_args!("voted for {vote}")),
        (_, None, None) => Label::plain(format_args!("knows no leader")),
    }
}

/// The number of votes that a candidate has, and the number of voters.
fn asked<S: Service>(raft: &Raft<S>) -> Option<(usize, usize)> {
    let asks = matches!(raft.role, Role::PreCandidate | Role::Candidate);
    asks.then(|| (raft.votes.len(), raft.membership().voters.len()))
}

pub(super) fn term_and_vote(term: Term, vote: Option<NodeId>) -> String {
    format!("term {term}, {}", vote.map_or("no vote".into(), |vote| format!("vote {vote}")))
}

/// The last entries of a server's log, with their terms.
pub(super) fn log_end<S: Service>(raft: &Raft<S>) -> Vec<LogEntry> {
    let log = &raft.log;
    let before = log.base().max(log.last_index().saturating_sub(LogEntry::KEPT as u64));

    let mut entries = Vec::new();
    for (index, entry) in log.after(before) {
        entries.push(LogEntry::new(index, &entry.term, index <= raft.commit_index));
    }
    entries
}

/// The state of a server in one line.
pub(super) fn state_summary<S: Service>(raft: &Raft<S>) -> String {
    match raft.service.show_status() {
        Some(status) => format!("{}, {status}", without_service(raft)),
        None => format!("{}, {}", without_service(raft), raft.service.show_contents()),
    }
}

/// The summary of the server with the rows of its service. None if the service has no rows.
pub(super) fn status<S: Service>(raft: &Raft<S>) -> Option<sim_core::Status> {
    let mut status = raft.service.show_status()?;
    let comma = if status.words.is_empty() { "" } else { ", " };
    status.words = format!("{}{comma}{}", without_service(raft), status.words);
    Some(status)
}

fn without_service<S: Service>(raft: &Raft<S>) -> String {
    let log = &raft.log;
    let is_whole = log.last_index() <= raft.shown_whole;
    let length_to_cut = if is_whole { 0 } else { log.last_index() - log.base() };
    let entries = newest(length_to_cut, |skipped| {
        log.after(log.base() + skipped).map(|(index, entry)| At(index, entry))
    });

    let summary = Summary {
        role: raft.role,
        votes: asked(raft),
        term: raft.term,
        voted_for: raft.voted_for,
        base: (log.base(), log.term_at(log.base()).unwrap_or(0)),
        entries,
        is_whole,
        commit: raft.commit_index,
        applied: raft.last_applied,
        matched: raft.progress.iter().map(|server| server.match_index).collect(),
        members: raft.membership(),
    };
    summary.text()
}

/// The state of a server without the type of its service, so that its text is compiled once.
struct Summary {
    role: Role,
    votes: Option<(usize, usize)>,
    term: Term,
    voted_for: Option<NodeId>,
    base: (Index, Term),
    entries: String,
    is_whole: bool,
    commit: Index,
    applied: Index,
    matched: Vec<Index>,
    members: Membership,
}

impl Summary {
    #[inline(never)]
    fn text(self) -> String {
        let Summary { base, entries, commit, applied, matched, members, .. } = self;
        let role = match self.role {
            Role::Follower => "follows",
            Role::PreCandidate => "asks for pre-votes",
            Role::Candidate => "asks for votes",
            Role::Leader => "leads",
        };
        let votes = self.votes.map_or_else(String::new, |(has, all)| format!(" ({has} of {all})"));
        let term = term_and_vote(self.term, self.voted_for);

        let base = if base.0 > 0 { format!("..{}@{} ", base.0, base.1) } else { String::new() };
        // A trace abridges each list that has commas.
        let entries = if self.is_whole { entries.replace(", ", " ") } else { entries };
        let mut text = format!(
            "{role}{votes} in {term}, log {base}{entries}, commit {commit}, applied {applied}"
        );

        if self.role == Role::Leader {
            text += &format!(", matched {matched:?}");
        }
        if members.voters.len() != matched.len() || members.is_joint() {
            text += &format!(", voters {members}");
        }
        text
    }
}
