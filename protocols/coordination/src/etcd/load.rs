//! The options of the clients of etcd in `[clients]`.

use super::bugs::Bugs;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Span, SpanRange};

/// The options of the clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Load {
    /// What the clients do.
    pub recipe: Recipe,
    /// The time after which the lock is free if its holder does not renew it.
    pub expiry: Span,
    /// How long a worker holds the lock before it pays.
    pub work: SpanRange,
    /// Whether the database refuses payments with old fencing tokens.
    pub fenced: bool,
    /// The number of keys that clients copy.
    pub keys: u32,
    /// The planted bugs, from the options of the protocol.
    #[serde(skip)]
    pub bugs: Bugs,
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
}

impl Default for Load {
    fn default() -> Self {
        Load {
            recipe: Recipe::Lock,
            expiry: Span::secs(30),
            work: SpanRange::millis(200, 500),
            fenced: true,
            keys: 3,
            bugs: Bugs::default(),
        }
    }
}
