//! The section `[explore]`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The requests and the bounds of the command `explore`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct Explore {
    /// The operation of each client. `"put x 1"` can go to any node, and `"put x 1 @ n2"` first goes to n2. Default:
    /// those of the list `operations`, or two that conflict.
    pub requests: Option<Vec<String>>,
    /// How many of the requests are called. Default: all.
    #[schemars(range(max = 15))]
    pub operations: Option<u8>,
    /// How many timers expire. Default: `1`.
    #[schemars(range(max = 15))]
    pub timeouts: Option<u8>,
    /// How often a node crashes and restarts. Default: one, if the protocol promises to tolerate crashes.
    #[schemars(range(max = 15))]
    pub crashes: Option<u8>,
    /// How many messages or requests arrive once more. Default: `0`.
    #[schemars(range(max = 15))]
    pub duplicates: Option<u8>,
    /// How many wrong messages the Byzantine nodes send. Default: `0`.
    #[schemars(range(max = 15))]
    pub lies: Option<u8>,
    /// The Byzantine nodes. Default: n1, if `lies` is above 0.
    pub liars: Option<Vec<String>>,
    /// The protocol's own invariants see each new step of a node, and this many of the first states within each set of
    /// bounds. `0` turns both off. Default: 500, and 10 000 for your own protocol.
    pub samples: Option<u64>,
}
