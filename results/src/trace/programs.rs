//! What a trace knows about unmodified programs: what a violation is about, and what the programs sent.

use crate::id::{NodeId, RequestId};
use crate::time::Time;
use std::collections::BTreeMap;

/// What the programs of a run have said and done, in their own words.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Programs {
    /// By violated property.
    pub subjects: BTreeMap<String, Subject>,
    /// In the order of sending. Only a run with a subject has them.
    pub messages: Vec<Message>,
    /// The lines that were typed into terminals.
    pub typed: Vec<Quote>,
    /// The node that the client of each operation has asked.
    pub asked: BTreeMap<RequestId, NodeId>,
    /// The threads that have long been blocked at the end of the run, in words.
    pub blocked: Vec<(NodeId, String)>,
    /// The reads from a connection that have returned only a part of what had arrived, in words.
    pub short_reads: Vec<Quote>,
    /// Whether the logs do not say when a leader steps down, so that the times of these events are only estimates.
    pub guesses_step_downs: bool,
}

/// A line of a node, and when it was written.
pub type Quote = (Time, NodeId, String);

/// The transaction, saga, slot, key or election that a violation is about.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Subject {
    /// For a heading, such as "transaction order4".
    pub title: String,
    /// What the programs call it. Empty for an election.
    pub name: String,
    /// The names of all subjects of its kind in the run, with its own.
    pub all_names: Vec<String>,
    /// The values that were decided, written or read for it.
    pub values: Vec<String>,
    /// The lines from which its facts were read.
    pub facts: Vec<Quote>,
    /// The lines about the leaders, if it is no election itself.
    pub leaders: Vec<Quote>,
    /// The operations whose results contradict each other.
    pub operations: Vec<Call>,
    /// Whether something has failed to happen until the end of the run.
    pub is_overdue: bool,
}

/// An operation of a client, with the key and the values that the programs have seen.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs)]
pub struct Call {
    pub id: RequestId,
    pub start: Time,
    pub request: String,
    /// When it ended, and its result.
    pub end: Option<(Time, String)>,
}

impl Call {
    /// An operation that has not ended.
    pub fn new(id: RequestId, start: Time, request: String) -> Call {
        Call { id, start, request, end: None }
    }
}

/// The bytes that a program has sent at one moment, or a `connect` that has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs)]
pub struct Message {
    pub at: Time,
    pub from: NodeId,
    pub to: NodeId,
    /// What is readable of the bytes. None for a `connect`.
    pub text: Option<String>,
    pub fate: Fate,
}

impl Message {
    /// A message that has not arrived yet.
    pub fn new(at: Time, [from, to]: [NodeId; 2], text: Option<String>) -> Message {
        Message { at, from, to, text, fate: Fate::Missing }
    }
}

/// What has become of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fate {
    /// It has reached the machine of its receiver at this time.
    Arrived(Time),
    /// It was lost, or was still on its way at the end of the run.
    Missing,
    /// No program has listened at its port.
    Refused,
}
