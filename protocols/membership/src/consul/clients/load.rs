//! The options of the applications in `[clients]`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Chance, Span, SpanRange};

common::with_defaults! {
/// What the applications do.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
#[schemars(rename = "ConsulLoad")]
pub struct Load {
    /// Whether applications look up the healthy instances, and call one of them.
    pub lookups: bool = true,
    /// The share of lookups that go to the other data center.
    pub remote: Chance = Chance::NEVER,
    /// Whether applications ask the other data center if their own has no healthy instance.
    pub failover: bool = false,
    /// Whether applications take the lock, and write to the database while they hold it.
    pub locks: bool = false,
    /// How long applications hold the lock before they write.
    pub work: SpanRange = SpanRange::millis(200, 500),
    /// What applications do with the key-value store. `none`: nothing. `cas`: read a counter, and write the next number
    /// with compare-and-set. `put`: the same, but write unconditionally. `random`: all operations, including those with
    /// sessions.
    pub edits: Edits = Edits::None,
    /// Number of keys that applications edit.
    pub keys: u32 = 1,
    /// What applications follow with blocking queries: `none`, the first `key`, or the `service` that they call.
    pub watch: Watch = Watch::None,
    /// How long a server holds a blocking query if nothing changes. At most 10 minutes. With 0s, applications poll.
    pub wait: Span = Span::secs(10),
}
}

/// What applications do with the key-value store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Edits {
    /// Nothing.
    None,
    /// Applications read a counter, and write the next number with compare-and-set.
    Cas,
    /// Applications read a counter, and write the next number unconditionally.
    Put,
    /// Applications call random operations, including those with sessions.
    Random,
}

/// What applications follow with blocking queries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Watch {
    /// Nothing.
    None,
    /// The first key.
    Key,
    /// The service that they call.
    Service,
}

impl Load {
    pub(super) fn complaint(&self) -> Option<String> {
        common::first_complaint(&[
            (!(1..=1_000).contains(&self.keys), "keys must be between 1 and 1000"),
            (self.wait > Span::secs(600), "wait must be at most 10 minutes, as in Consul"),
        ])
    }

    /// How much longer than other calls a call of these applications can take.
    pub(crate) fn longest_wait(&self) -> Span {
        if self.watch == Watch::None { Span::ZERO } else { self.wait }
    }

    pub(crate) fn makes_calls(&self) -> bool {
        self.edits != Edits::None || self.watch != Watch::None
    }
}
