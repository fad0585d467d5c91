//! The options of the database.

use super::bugs::Bug;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{Span, SpanRange};

common::with_defaults! {
/// The options of the database.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// If true, transactions take no locks. Instead, each one checks before it commits that the rows it read are
    /// unchanged.
    pub optimistic: bool = false,
    /// How the database prevents or resolves deadlocks.
    pub deadlocks: Deadlocks = Deadlocks::Detection,
    /// The smallest unit that can be locked.
    pub granularity: Granularity = Granularity::Row,
    /// If true, a scan locks its whole table, and other statements take intention locks (`IS` or `IX`) on the levels
    /// above their row.
    pub intention_locks: bool = true,
    /// The time that a statement takes.
    pub statement: SpanRange = SpanRange::millis(2, 6),
    /// The time that it takes to get a free lock.
    pub lock_cost: Span = Span::micros(100),
    /// With `deadlocks = "detection"`: the time between two searches for deadlocks.
    pub detect_every: Span = Span::millis(20),
    /// With `deadlocks = "timeout"`: how long a transaction waits for a lock.
    pub lock_timeout: Span = Span::millis(100),
    /// The longest wait before a transaction retries after its first abort. It doubles with each further abort, up to
    /// 64 times this value.
    pub back_off: Span = Span::millis(10),
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug> = Vec::new(),
}
}

/// How the database prevents or resolves deadlocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Deadlocks {
    /// Each transaction takes all its locks first, in one fixed order.
    Ordering,
    /// A transaction aborts instead of waiting for an older one.
    WaitDie,
    /// A transaction aborts a younger one instead of waiting for it.
    WoundWait,
    /// A detector finds cycles of waiting transactions, and aborts the youngest of each.
    Detection,
    /// A transaction aborts when it has waited too long.
    Timeout,
    /// Deadlocks are neither prevented nor resolved.
    Ignore,
}

/// The smallest unit that can be locked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Granularity {
    /// The whole database.
    Database,
    /// A table of 32 rows.
    Table,
    /// A page of 8 rows.
    Page,
    /// A row.
    Row,
}

impl Config {
    pub(super) fn has(&self, bug: Bug) -> bool {
        self.bugs.contains(&bug)
    }

    pub(super) fn shortest(&self) -> Span {
        self.statement.from.min(self.detect_every).min(self.lock_timeout).min(self.back_off)
    }
}
