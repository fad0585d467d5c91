//! An exact order of events, as `explore` finds it. [`World::follow`](crate::World::follow) runs it.

use crate::{NodeId, Time};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A run in which a list decides what happens next, and not the time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Order {
    /// The only operation of each client.
    pub requests: Vec<String>,
    /// The Byzantine nodes.
    pub liars: Vec<NodeId>,
    /// The events.
    pub turns: Vec<Turn>,
}

/// One event at a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Turn {
    /// The node.
    pub node: NodeId,
    /// The event.
    pub event: Happening,
    /// What its clock shows.
    pub clock: Time,
    /// The position of its random numbers.
    pub draws: u64,
    /// Whether its syncs end.
    pub syncs: bool,
    /// The clients that accept their answer from this turn: one bit for each.
    pub returns: u32,
}

/// An event. Messages and timers are named by their hashes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[allow(missing_docs)] // the variants describe their fields
pub enum Happening {
    /// The node starts.
    Boot,
    /// A message arrives. If it `stays`, it can arrive again.
    Message { from: NodeId, hash: u64, stays: bool, lie: Option<Forgery> },
    /// The request of a client arrives, for the first time or again.
    Request { client: u32 },
    /// A timer expires.
    Timer { hash: u64 },
    /// The node crashes. Its disk keeps this many of the writes that were not synced.
    Crash { keeps: usize },
}

/// How a Byzantine sender changes a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Forgery {
    /// The name of the lie.
    pub name: String,
    /// The position of its random numbers.
    pub draws: u64,
    /// Which of the resulting messages arrives.
    pub part: usize,
}
