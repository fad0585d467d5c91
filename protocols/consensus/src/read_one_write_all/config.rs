//! The options that a scenario can set.

use super::bugs::Bug;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::Span;

common::with_defaults! {
/// The options of read-one-write-all.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// Time that a node waits for a reply before it sends the message again.
    pub retry: Span = Span::millis(100),
    /// Maximum number of writes in one retransmission.
    pub batch: u64 = 64,
    /// Maximum number of client sessions that a node keeps to detect retried requests. If there are more, the least
    /// recently used session expires.
    pub sessions: u32 = 1_000,
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug> = Vec::new(),
}
}

impl Config {
    /// The first invalid option and how to correct it, if there is one.
    pub fn complaint(&self) -> Option<String> {
        common::first_complaint(&[
            (self.retry == Span::ZERO, "retry must be longer than 0s"),
            (self.batch == 0, "batch must be at least 1"),
            (self.sessions == 0, "sessions must be at least 1"),
        ])
    }
}
