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
    /// If true, transactions take no locks, and check at their end that the rows they read are unchanged.
    pub optimistic: bool = false,
    /// What the database does about deadlocks.
    pub deadlocks: Deadlocks = Deadlocks::Detection,
    /// The smallest thing that has a lock.
    pub granularity: Granularity = Granularity::Row,
    /// If true, a scan locks its whole table, and other statements announce their locks on the levels above their row,
    /// with `IS` or `IX`.
    pub intention_locks: bool = true,
    /// The time that a statement takes.
    pub statement: SpanRange = SpanRange::millis(2, 6),
    /// The time that it takes to get a free lock.
    pub lock_cost: Span = Span::micros(100),
    /// With `detection`: the time between two searches for deadlocks.
    pub detect_every: Span = Span::millis(20),
    /// With `timeout`: how long a transaction waits for a lock.
    pub lock_timeout: Span = Span::millis(100),
    /// The longest pause after the first abort. It doubles with each further one, up to 64 times as long.
    pub back_off: Span = Span::millis(10),
    /// Planted bugs, which test the checkers. `splitbrain list bugs` shows all.
    pub bugs: Vec<Bug> = Vec::new(),
}
}

/// What the database does about deadlocks.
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
    /// Nothing.
    Ignore,
}

/// The smallest thing that has a lock.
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
