//! An exact order of events, as `explore` finds it. [`World::follow`](crate::World::follow) runs it.

use crate::{NodeId, Span, Time};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A run that follows a fixed list of events, instead of simulated time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Order {
    /// The only operation of each client.
    pub requests: Vec<String>,
    /// The Byzantine nodes.
    #[serde(rename = "liars")]
    pub byzantine_nodes: Vec<NodeId>,
    /// The events.
    pub turns: Vec<Turn>,
}

impl Order {
    /// Its last turn, if a normal run continues after it.
    pub fn continuation(&self) -> Option<&Turn> {
        self.turns.last().filter(|turn| matches!(turn.event, Happening::Continue { .. }))
    }

    /// The true time of its last turn, in a cluster of this size.
    pub fn end(&self, nodes: u32) -> Time {
        time_after(self.turns.len(), nodes)
    }

    /// The number of events after all nodes have started. A crash with a restart at once is one event.
    pub fn events(&self, nodes: u32) -> u32 {
        let counts = |pair: &&[Turn]| match (&pair[0].event, &pair[1].event) {
            (Happening::Crash { .. }, Happening::Boot) => pair[0].node != pair[1].node,
            (_, event) => !matches!(event, Happening::Continue { .. }),
        };
        self.turns.windows(2).skip(nodes as usize - 1).filter(counts).count() as u32
    }
}

/// The true time after this many turns. The first turns start the nodes, and each other takes a millisecond.
pub(crate) fn time_after(turns: usize, nodes: u32) -> Time {
    Time::ZERO + Span::millis((turns as u64).saturating_sub(nodes.into()))
}

/// One event at a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Turn {
    /// The node.
    pub node: NodeId,
    /// The event.
    pub event: Happening,
    /// What the node's clock shows.
    pub clock: Time,
    /// The position in the node's stream of random numbers.
    pub draws: u64,
    /// Whether the node's pending fsyncs complete.
    pub syncs: bool,
    /// The clients that accept a response from this event, as a bit mask.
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
    /// The messages in flight are lost, all clocks show the time of this turn, and a normal run continues.
    /// Its links can be `ordered`.
    Continue { ordered: bool },
}

/// How a Byzantine sender changes a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Forgery {
    /// The kind of Byzantine message.
    pub name: String,
    /// The position in the node's stream of random numbers.
    pub draws: u64,
    /// Which of the resulting messages arrives.
    pub part: usize,
}
