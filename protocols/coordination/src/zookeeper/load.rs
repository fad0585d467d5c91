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
    /// What the clients do.
    pub recipe: Recipe = Recipe::Lock,
    /// Whether a worker lists the queue at any replica. Otherwise, all its reads go through the log.
    pub local_reads: bool = true,
    /// The time after which a session ends if its client sends nothing. Its place in the queue is then free.
    pub expiry: Span = Span::secs(30),
    /// How long a worker holds the lock before it pays.
    pub work: SpanRange = SpanRange::millis(200, 500),
    /// Whether the database refuses payments with old fencing tokens.
    pub fenced: bool = true,
    /// The planted bugs, from the options of the protocol.
    #[serde(skip)]
    pub bugs: Bugs = Bugs::default(),
}
}

/// What the clients do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Recipe {
    /// They take a lock, and pay while they hold it.
    #[default]
    Lock,
    /// They read and change nodes at random.
    Nodes,
}
