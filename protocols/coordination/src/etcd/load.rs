//! The options of the clients of etcd in `[clients]`.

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
    /// The time after which the lock is free if its holder does not renew it.
    pub expiry: Span = Span::secs(30),
    /// How long a worker holds the lock before it pays.
    pub work: SpanRange = SpanRange::millis(200, 500),
    /// Whether the database refuses payments with old fencing tokens.
    pub fenced: bool = true,
    /// `copies`: the number of keys that clients copy.
    pub keys: u32 = 3,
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
    /// They keep copies of keys, and change the keys.
    Copies,
    /// They elect a leader as the controllers of Kubernetes do. It pays while it leads.
    Kubernetes,
}
