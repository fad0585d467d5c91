//! Tries every order of events of a small cluster, breadth first. `docs/guides/explore.md` describes the model.
//!
//! Each state of a node and each input has a number. A handler runs once for each pair of them, and is looked up from
//! then on. A state of the cluster is a few numbers, so threads can expand it although nodes are not `Send`.
//!
//! This crate has no checker. A state contains all that the checkers of facts and histories have seen. For each new
//! such value, the caller gets an order of events that leads to it, and runs that in the normal world.
//!
//! | module | contents |
//! |---|---|
//! | `scope` | assumptions about time and crashes, and further questions |
//! | `calls` | calls of handlers, and their random numbers |
//! | `node` | the state of a node with its timers and its disk |
//! | `seen` | what the checkers have seen |
//! | `tables` | the numbers of all these, and the moves between them |
//! | `cluster` | the state of the cluster, and its successors |
//! | `search` | the search, and the order of the bounds |

mod calls;
mod cluster;
mod node;
mod scope;
mod search;
mod seen;
mod tables;

pub use scope::{Scope, Sought};
pub use search::{Ended, Search, Watch, stages};

use sim_core::{Fact, NodeId};

/// The maximum number of nodes, of requests, and for each bound.
pub const MAX: u8 = 15;

/// The cluster that is explored.
#[derive(Clone, Debug, Default)]
pub struct Model {
    /// The number of nodes.
    pub nodes: u32,
    /// The operation of each client, and the nodes that it may ask first.
    pub requests: Vec<(String, Vec<NodeId>)>,
    /// How many nodes must give a client the same reply.
    pub matching: u32,
    /// The Byzantine nodes.
    pub byzantine_nodes: Vec<NodeId>,
    /// The names of their lies.
    pub lies: Vec<&'static str>,
    /// Whether links are connections: ordered, without duplicates, and emptied by a crash.
    pub has_streams: bool,
    /// Whether a crash can keep only a part of the writes that were not synced.
    pub tears: bool,
    /// The [kinds of fact](Fact::EVENTS) that are checked in every state.
    pub facts: Vec<&'static str>,
    /// How many of the first states of each stage are judged. Unless this is 0, so is each new call of a handler.
    pub samples: u64,
    /// Whether each new combination of the processes and the history is judged.
    pub judges_combinations: bool,
    /// How often a step that draws random numbers is tried.
    pub draws: u64,
    /// The reductions that are turned off, to test them.
    pub without: Vec<Reduction>,
}

/// A way to search fewer states with the same result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Reduction {
    /// Skips events that change nothing.
    IdleEvents,
    /// Forgets timers and disks when no timeout or crash is left.
    UnusedParts,
    /// Skips a crash during a sync if it equals one before or after the step.
    EqualCrashes,
    /// Continues only one of the states that differ in their messages, disks, bounds and the ends of their timers.
    EqualContinuations,
}

impl Model {
    fn uses(&self, reduction: Reduction) -> bool {
        !self.without.contains(&reduction)
    }

    fn tracks(&self, node: NodeId, fact: &Fact) -> bool {
        !self.byzantine_nodes.contains(&node) && self.facts.contains(&Fact::EVENTS[fact.event()])
    }
}
