//! The section `[explore]`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The settings of `splitbrain explore`, which tries every order of events: the requests to send, and the bounds of the
/// search.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Explore {
    /// One request for each client. `"put x 1"` can go to any node, and `"put x 1 @ n2"` goes to n2 first. Default: the
    /// requests of the list `operations`, or two that conflict.
    pub requests: Option<Vec<String>>,
    /// How many of the requests may be sent in one execution. Default: all.
    #[schemars(range(max = 15))]
    pub operations: Option<u8>,
    /// How many timers may expire in one execution. Default: `1`.
    #[schemars(range(max = 15))]
    pub timeouts: Option<u8>,
    /// How many crashes may occur in one execution. Default: one, if the protocol promises to tolerate crashes.
    #[schemars(range(max = 15))]
    pub crashes: Option<u8>,
    /// How many messages or requests may be delivered twice in one execution. Default: `0`.
    #[schemars(range(max = 15))]
    pub duplicates: Option<u8>,
    /// How many Byzantine messages, which a correct node would not send, may occur in one execution. Default: `0`.
    #[schemars(range(max = 15))]
    pub lies: Option<u8>,
    /// The nodes that may send Byzantine messages. Default: n1, if `lies` is above 0.
    pub liars: Option<Vec<String>>,
    /// In how many states the search checks the protocol's own invariants: the first ones that it reaches with each set
    /// of bounds. It also checks them at each new step of a node. `0` turns both checks off. Default: 500, and 10,000
    /// for your own protocol.
    pub samples: Option<u64>,
    /// The number of nodes in the search. Default: the smallest number that the scenario allows.
    #[schemars(range(min = 1, max = 15))]
    pub nodes: Option<u32>,
    /// Whether each link delivers its messages in the order in which they were sent. Default: true if
    /// `network.transport` is `stream`.
    pub ordered: Option<bool>,
    /// Whether every message arrives before the next timer expires, as in a synchronous network. Default: true if the
    /// protocol assumes a maximum delay.
    pub timely: Option<bool>,
    /// The nodes that can crash. Default: all.
    pub crashing: Option<Vec<String>>,
    /// Whether a node restarts after its crash. Default: yes.
    pub restarts: Option<bool>,
    /// Whether to search for dead ends, which are states from which the cluster can never make progress. Default: true
    /// for built-in protocols, and if `[expect]` names a liveness property.
    pub dead_ends: Option<bool>,
    /// Properties of which `explore` must find a violation. Unlike `expect.breaks`, this does not apply to `run`.
    /// Default: none.
    pub breaks: Option<Vec<String>>,
    /// Events that nodes must report in at least one execution, such as `"commits"`, `"concludes abort"` or `"leads @
    /// n2"`. They show that the bounds are large enough to get there. Default: none.
    pub reach: Option<Vec<String>>,
}
