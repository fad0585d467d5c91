//! The section `[explore]`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The requests and the bounds of the command `explore`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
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
    /// How often a node crashes. Default: one, if the protocol promises to tolerate crashes.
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
    /// The number of nodes. Default: the smallest of the scenario.
    #[schemars(range(min = 1, max = 15))]
    pub nodes: Option<u32>,
    /// Whether each link delivers in order. Default: if `network.transport` is `stream`.
    pub ordered: Option<bool>,
    /// Whether every message arrives before the next timeout. Default: if the protocol assumes a maximum delay.
    pub timely: Option<bool>,
    /// The nodes that can crash. Default: all.
    pub crashing: Option<Vec<String>>,
    /// Whether a node restarts after its crash. Default: yes.
    pub restarts: Option<bool>,
    /// Whether to search for states in which the cluster is stuck. Default: for shipped protocols, and if `[expect]`
    /// names a liveness property.
    pub dead_ends: Option<bool>,
    /// Properties that must fail in the search, but not in `run`. Default: none.
    pub breaks: Option<Vec<String>>,
    /// Facts that must be possible, such as `"commits"`, `"concludes abort"` or `"leads @ n2"`. Default: none.
    pub reach: Option<Vec<String>>,
}
