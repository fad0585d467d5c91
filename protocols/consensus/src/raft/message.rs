//! Messages, records on disk, and timers.

use super::log::{Entry, Index, Payload, Term};
use super::snapshot::{Snapshot, SnapshotId};
use common::piece::Piece;
use serde::Serialize;
use sim_core::{NodeId, Purpose, Service};
use std::sync::Arc;

/// A message between servers. Each message contains its sender's term (Fig. 2, Rules for Servers).
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub enum Message<S: Service> {
    /// Asks whether the receiver would vote for the sender. It changes nothing at the receiver (thesis, section 9.6).
    PreVote(Candidacy),
    /// The answer to a PreVote.
    PreVoteReply {
        /// The requested term if granted, otherwise the receiver's own term.
        term: Term,
        /// Whether the receiver would vote for the sender.
        granted: bool,
    },
    /// RequestVote (Fig. 2).
    RequestVote(Candidacy),
    /// The answer to RequestVote.
    Vote {
        /// The voter's term.
        term: Term,
        /// Whether the candidate gets the vote.
        granted: bool,
    },
    /// AppendEntries (Fig. 2); a heartbeat when it has no entries.
    AppendEntries(AppendEntries<S>),
    /// The answer to AppendEntries.
    Appended {
        /// The follower's term.
        term: Term,
        /// The round of the AppendEntries message.
        round: u64,
        /// The result.
        outcome: AppendResult,
    },
    /// One piece of a snapshot (Fig. 13).
    InstallSnapshot {
        /// The leader's term.
        term: Term,
        /// The leader's newest round.
        round: u64,
        /// The snapshot to which this piece belongs.
        snapshot: SnapshotId,
        /// Number of the piece, from 0: the paper's offset.
        offset: u32,
        /// The content of the piece.
        data: Arc<Piece<S>>,
        /// Whether this is the last piece.
        done: bool,
    },
    /// The answer to InstallSnapshot.
    Installed {
        /// The follower's term.
        term: Term,
        /// The round of the message that this answers.
        round: u64,
        /// The last index of the snapshot.
        last_index: Index,
        /// The next piece that the follower needs; none if it has everything that the snapshot covers.
        wanted: Option<u32>,
    },
    /// Asks the receiver to start an election at once (thesis, section 3.10).
    TimeoutNow {
        /// The leader's term.
        term: Term,
    },
    /// A follower asks its leader at which index it may serve a read (thesis, section 6.4).
    ReadIndex {
        /// The follower's term.
        term: Term,
        /// The follower's number for the read.
        ticket: u64,
    },
    /// The answer to ReadIndex, sent after the leader has confirmed that it leads.
    ReadIndexReply {
        /// The leader's term.
        term: Term,
        /// The follower's number for the read.
        ticket: u64,
        /// The index that the follower must have applied before it serves the read.
        index: Index,
    },
    /// A message of a leader to itself: its own disk has the log up to this index.
    OwnSync {
        /// The term in which it led.
        term: Term,
        /// The last index on disk.
        index: Index,
    },
}

/// The arguments of RequestVote and PreVote.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize)]
pub struct Candidacy {
    /// The term for which the candidate asks for votes.
    pub term: Term,
    /// The term of the candidate's last entry.
    pub last_term: Term,
    /// The index of the candidate's last entry.
    pub last_index: Index,
    /// Whether the leader asked for this election. If so, voters answer although they hear from the leader.
    pub transfer: bool,
}

/// The arguments of AppendEntries.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub struct AppendEntries<S: Service> {
    /// The leader's term.
    pub term: Term,
    /// The leader's newest round. An answer proves that the server still led after the start of this round.
    pub round: u64,
    /// The index before the first entry.
    pub prev_index: Index,
    /// The term of the entry at `prev_index`.
    pub prev_term: Term,
    /// The entries to append.
    pub entries: Arc<[Entry<S>]>,
    /// The leader's commit index.
    pub commit: Index,
}

/// The result of an AppendEntries message, or of a snapshot piece with an old term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum AppendResult {
    /// The message had an old term. The answer contains the follower's term. The sender may have won an election in
    /// that term since; the answer then does not show that it still leads *that* term.
    OldTerm,
    /// The follower's log equals the leader's up to this index, durably.
    Matched(Index),
    /// The follower's log has a different entry, or none, before the new entries.
    Conflict {
        /// The index of that entry.
        prev: Index,
        /// The term of the follower's entry there; 0 if it has none.
        term: Term,
        /// The first index of that term, or the index after the follower's last entry. The leader can go back to this
        /// index at once.
        first: Index,
    },
}

/// Size of an entry on the network in bytes. It is the same on every platform, whatever the size in memory.
const ENTRY_SIZE: usize = 64;

/// The timers of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Timer {
    /// The election timeout: no message from a leader arrived in time.
    Election,
    /// The leader's next heartbeat is due.
    Heartbeat,
    /// The rebalancing policy may transfer the leadership.
    Rebalance,
    /// A leadership transfer has taken too long.
    TransferLate,
}

/// A record of the journal. A server keeps nothing else on disk.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub enum Record<S: Service> {
    /// The current term and the vote in it.
    Hard {
        /// `currentTerm`.
        term: Term,
        /// `votedFor`.
        voted_for: Option<NodeId>,
    },
    /// An entry. It replaces the entry at its index and all later ones.
    Entry {
        /// Its index.
        index: Index,
        /// The entry.
        entry: Entry<S>,
    },
    /// A snapshot. It replaces the log up to its last index.
    Snapshot(Arc<Snapshot<S>>),
}

impl<S: Service> Message<S> {
    /// What it is for, in the costs of a small run.
    pub(super) fn purpose(&self) -> Purpose {
        let Message::AppendEntries(append) = self else { return Purpose::Inherited };
        let mut requests = Vec::new();
        for entry in append.entries.iter() {
            let request = match &entry.payload {
                Payload::Nothing => None,
                Payload::Request(request) => Some(request),
                Payload::Members(change) => change.request.as_ref(),
            };
            requests.extend(request.map(|request| request.id));
        }
        Purpose::Requests(requests)
    }

    common::message_kinds! {
        Message::PreVote(_) => "pre-vote",
        Message::PreVoteReply { .. } => "pre-vote-reply",
        Message::RequestVote(_) => "request-vote",
        Message::Vote { .. } => "vote",
        Message::AppendEntries(_) => "append-entries",
        Message::Appended { .. } => "append-reply",
        Message::InstallSnapshot { .. } => "install-snapshot",
        Message::Installed { .. } => "install-reply",
        Message::TimeoutNow { .. } => "timeout-now",
        Message::ReadIndex { .. } => "read-index",
        Message::ReadIndexReply { .. } => "read-index-reply",
        Message::OwnSync { .. } => "own-sync",
    }

    /// The size in bytes: a header of 40 bytes and the content.
    #[inline]
    pub(super) fn size(&self) -> u32 {
        let carried = match self {
            Message::AppendEntries(append) => append.entries.len() * ENTRY_SIZE,
            Message::InstallSnapshot { data, .. } => data.size(),
            _ => 0,
        };
        40 + carried as u32
    }

    /// The sender's term; for a PreVote, the term that it asks for.
    pub(super) fn term(&self) -> Term {
        match self {
            Message::PreVote(ask) | Message::RequestVote(ask) => ask.term,
            Message::AppendEntries(append) => append.term,
            Message::PreVoteReply { term, .. }
            | Message::Vote { term, .. }
            | Message::Appended { term, .. }
            | Message::InstallSnapshot { term, .. }
            | Message::Installed { term, .. }
            | Message::TimeoutNow { term }
            | Message::ReadIndex { term, .. }
            | Message::ReadIndexReply { term, .. }
            | Message::OwnSync { term, .. } => *term,
        }
    }
}
