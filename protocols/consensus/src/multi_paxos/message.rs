//! Messages, records on disk, and timers.

use super::log::{Command, Slot, Value, Vote};
use super::snapshot::Snapshot;
use common::ballot::Ballot;
use common::piece::Piece;
use serde::Serialize;
use sim_core::{Purpose, Service};
use std::ops::Range;
use std::sync::Arc;

/// A message between servers. Each server is a proposer, an acceptor and a learner.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub enum Message<S: Service> {
    /// Phase 1a, for every slot from `first` on: asks an acceptor to stop voting in lower ballots, and to report its
    /// last votes (section 2.2).
    Prepare {
        /// The ballot.
        ballot: Ballot,
        /// The first slot whose value the proposer does not know.
        first: Slot,
    },
    /// Phase 1b.
    Promise {
        /// The ballot.
        ballot: Ballot,
        /// The first slot in the request.
        first: Slot,
        /// All votes from there on.
        votes: Arc<[(Slot, Vote<S>)]>,
        /// Votes up to this slot are dropped, because the slots are chosen, executed and compacted.
        base: Slot,
        /// The last slot that the acceptor has executed.
        executed: Slot,
    },
    /// A refusal. It names the higher ballot that the acceptor has promised, so that the proposer can give up its own
    /// (section 2.3).
    Nack {
        /// The refused ballot.
        ballot: Ballot,
        /// The ballot that the acceptor has promised.
        promised: Ballot,
    },
    /// Phase 2a, for one slot.
    Accept {
        /// The ballot.
        ballot: Ballot,
        /// The slot.
        slot: Slot,
        /// The proposed value.
        value: Value<S>,
        /// The leader knows the chosen values up to this slot.
        chosen: Slot,
    },
    /// Phase 2b.
    Accepted {
        /// The ballot.
        ballot: Ballot,
        /// The slot.
        slot: Slot,
    },
    /// The leader's heartbeat.
    Heartbeat {
        /// The ballot that it leads.
        ballot: Ballot,
        /// The number of the heartbeat. An answer shows that no other proposer had overtaken the leader at this
        /// acceptor when the round started.
        round: u64,
        /// The leader knows the chosen values up to this slot.
        chosen: Slot,
    },
    /// The answer to a heartbeat.
    Alive {
        /// The ballot of the heartbeat.
        ballot: Ballot,
        /// The round of the heartbeat.
        round: u64,
        /// The highest slot in which the sender has voted.
        voted: Slot,
    },
    /// A server that is behind asks for the chosen values from a slot on.
    CatchUp {
        /// The first slot.
        from: Slot,
    },
    /// The answer to CatchUp.
    Learn {
        /// The slot of the first value.
        first: Slot,
        /// The chosen values of this slot and the following ones.
        values: Arc<[Value<S>]>,
    },
    /// One piece of a snapshot, for a server that asks for compacted slots.
    Install {
        /// The last slot that the snapshot covers.
        slot: Slot,
        /// Number of the piece, from 0.
        offset: u32,
        /// Number of pieces in total.
        pieces: u32,
        /// The content of the piece.
        data: Arc<Piece<S>>,
        /// The part of the snapshot that cannot be divided into pieces.
        frame: super::snapshot::Frame,
    },
    /// Asks for the next piece of a snapshot.
    Next {
        /// The last slot that the snapshot covers.
        slot: Slot,
        /// Number of the piece.
        offset: u32,
    },
    /// A reader asks for the last slot in which an acceptor has voted.
    Query {
        /// The reader's number for the read.
        ticket: u64,
    },
    /// The answer to Query.
    Voted {
        /// The reader's number for the read.
        ticket: u64,
        /// The highest slot that the acceptor has voted in or executed.
        slot: Slot,
    },
    /// Phase 2a, for several consecutive slots. It means the same as one Accept for each.
    #[non_exhaustive]
    AcceptBatch {
        /// The ballot.
        ballot: Ballot,
        /// The slot of the first value.
        first: Slot,
        /// The proposed values of this slot and the following ones.
        values: Arc<[Value<S>]>,
        /// The leader knows the chosen values up to this slot.
        chosen: Slot,
    },
    /// Phase 2b, for several consecutive slots.
    #[non_exhaustive]
    AcceptedBatch {
        /// The ballot.
        ballot: Ballot,
        /// The first slot.
        first: Slot,
        /// The last slot.
        last: Slot,
    },
}

/// Size in bytes of a value on the network, also together with its vote. It is the same on every platform, whatever
/// the size in memory.
const VALUE_SIZE: usize = 56;
const VOTE_SIZE: usize = VALUE_SIZE + 24;

/// The timers of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub enum Timer {
    /// A ballot is due: no message from a leader arrived in time, or an overtaken proposer has waited long enough.
    Election,
    /// The leader's next heartbeat is due.
    Heartbeat,
    /// The policy may replace an acceptor.
    Replacement,
}

/// A record of the journal. A server keeps nothing else on disk.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub enum Record<S: Service> {
    /// The highest ballot that was promised.
    Promised(Ballot),
    /// A vote. It replaces the vote for the same slot.
    Voted {
        /// The slot.
        slot: Slot,
        /// The vote.
        vote: Vote<S>,
    },
    /// A snapshot. It replaces the slots up to its last one.
    Snapshot(Arc<Snapshot<S>>),
}

impl<S: Service> Message<S> {
    /// Phase 2a for the slots from `first` on: an Accept, or a batch if there are several values.
    pub(super) fn accept(ballot: Ballot, first: Slot, values: &[Value<S>], chosen: Slot) -> Self {
        match values {
            [value] => Message::Accept { ballot, slot: first, value: value.clone(), chosen },
            _ => Message::AcceptBatch { ballot, first, values: values.into(), chosen },
        }
    }

    /// Phase 2b for these slots.
    pub(super) fn accepted(ballot: Ballot, first: Slot, last: Slot) -> Self {
        if first == last {
            Message::Accepted { ballot, slot: first }
        } else {
            Message::AcceptedBatch { ballot, first, last }
        }
    }

    /// The first slot and the values that this message proposes. It has no values unless it belongs to phase 2a.
    pub(super) fn proposals(&self) -> (Slot, &[Value<S>]) {
        match self {
            Message::Accept { slot, value, .. } => (*slot, std::slice::from_ref(value)),
            Message::AcceptBatch { first, values, .. } => (*first, values),
            _ => (0, &[]),
        }
    }

    /// The slots for which this message votes. It has none unless it belongs to phase 2b.
    pub(super) fn voted_slots(&self) -> Range<Slot> {
        match *self {
            Message::Accepted { slot, .. } => slot..slot + 1,
            Message::AcceptedBatch { first, last, .. } => first..last + 1,
            _ => 0..0,
        }
    }

    /// What it is for, in the costs of a small run.
    pub(super) fn purpose(&self) -> Purpose {
        match self {
            Message::Prepare { .. } | Message::Promise { .. } => Purpose::Election,
            Message::Accept { .. } | Message::AcceptBatch { .. } => {
                let mut requests = Vec::new();
                for value in self.proposals().1 {
                    if let Command::Request(request) = &value.command {
                        requests.push(request.id);
                    }
                }
                if requests.is_empty() { Purpose::Inherited } else { Purpose::Requests(requests) }
            }
            _ => Purpose::Inherited,
        }
    }

    common::message_kinds! {
        Message::Prepare { .. } => "prepare",
        Message::Promise { .. } => "promise",
        Message::Nack { .. } => "nack",
        Message::Accept { .. } | Message::AcceptBatch { .. } => "accept",
        Message::Accepted { .. } | Message::AcceptedBatch { .. } => "accepted",
        Message::Heartbeat { .. } => "heartbeat",
        Message::Alive { .. } => "alive",
        Message::CatchUp { .. } => "catch-up",
        Message::Learn { .. } => "learn",
        Message::Install { .. } => "install",
        Message::Next { .. } => "next",
        Message::Query { .. } => "query",
        Message::Voted { .. } => "voted",
    }

    /// The size in bytes: a header of 40 bytes and the content.
    #[inline]
    pub(super) fn size(&self) -> u32 {
        let carried = match self {
            Message::Promise { votes, .. } => votes.len() * VOTE_SIZE,
            Message::Accept { .. } => VALUE_SIZE,
            Message::AcceptBatch { values, .. } | Message::Learn { values, .. } => {
                values.len() * VALUE_SIZE
            }
            Message::Install { data, .. } => data.size(),
            _ => 0,
        };
        40 + carried as u32
    }
}
