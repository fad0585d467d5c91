//! The options of the clients of ZooKeeper in `[clients]`.

use super::bugs::Bugs;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Span, SpanRange};

common::with_defaults! {
/// The options of the clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Load {
    /// The workload: what the clients do.
    pub recipe: Recipe = Recipe::Lock,
    /// If true, a worker lists the lock's queue at any replica, which may be stale. If false, all its reads go through
    /// the log.
    pub local_reads: bool = true,
    /// The time after which a session expires if its client sends nothing. The client then loses its place in the
    /// lock's queue.
    pub expiry: Span = Span::secs(30),
    /// How long a worker holds the lock before it makes a payment, which is the write that the lock protects.
    pub work: SpanRange = SpanRange::millis(200, 500),
    /// Whether the database refuses payments with outdated fencing tokens.
    pub fenced: bool = true,
    /// The planted bugs, from the options of the protocol.
    #[serde(skip)]
    pub bugs: Bugs = Bugs::default(),
}
}

/// The workload: what the clients do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Recipe {
    /// Clients take a lock, and make a payment while they hold it.
    #[default]
    Lock,
    /// Clients read and change nodes of the tree at random.
    Nodes,
}
