//! The names of consistency levels that `--level` and stored tests may use: ours, Adya's and Elle's.

use crate::Level::{self, *};

/// A consistency level that was asked for by name. If no checker has it, it lies between two levels that have one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NamedLevel {
    /// The name, in its usual spelling.
    pub name: &'static str,
    /// The strictest level that it implies. A history that violates this level violates the named one too.
    pub implies: Level,
    /// The weakest level that implies it.
    pub implied_by: Level,
}

/// The names besides [`Level::ALL`], with `implies` and `implied_by`.
const OTHER_NAMES: &[(&str, Level, Level)] = &[
    ("PL-SS strong-serializable", StrictSerializable, StrictSerializable),
    ("strong-session-serializable", Sequential, Sequential),
    ("session-serializable", Serializable, Sequential),
    ("PL-3 conflict-serializable view-serializable 1SR", Serializable, Serializable),
    // Repeatable read differs from serializability only in reads by predicate, which these histories do not have.
    ("PL-2.99 repeatable-read", Serializable, Serializable),
    ("PL-SI", SnapshotIsolation, SnapshotIsolation),
    ("PL-3U update-serializable", ReadCommitted, Serializable),
    ("PL-2+ consistent-view PL-FCV forward-consistent-view", ReadCommitted, SnapshotIsolation),
    ("PL-2L monotonic-view PL-MSR monotonic-snapshot-read", ReadCommitted, SnapshotIsolation),
    ("PL-CS cursor-stability monotonic-atomic-view read-atomic", ReadCommitted, SnapshotIsolation),
    ("parallel-snapshot-isolation prefix causal-cerone ROLA", ReadCommitted, SnapshotIsolation),
    ("strong-PL-2 strong-read-committed", ReadCommitted, StrongSnapshotIsolation),
    (
        "strong-session-PL-2 strong-session-read-committed",
        ReadCommitted,
        StrongSessionSnapshotIsolation,
    ),
    ("PL-2", ReadCommitted, ReadCommitted),
    ("strong-PL-1 strong-read-uncommitted", ReadUncommitted, StrongSnapshotIsolation),
    (
        "strong-session-PL-1 strong-session-read-uncommitted",
        ReadUncommitted,
        StrongSessionSnapshotIsolation,
    ),
    ("PL-1", ReadUncommitted, ReadUncommitted),
];

impl NamedLevel {
    /// All names, those of [`Level::ALL`] first.
    pub fn all() -> impl Iterator<Item = NamedLevel> {
        let own = Level::ALL.iter().map(|&(name, level)| (name, level, level));
        own.chain(OTHER_NAMES.iter().copied()).flat_map(|(names, implies, implied_by)| {
            names.split(' ').map(move |name| NamedLevel { name, implies, implied_by })
        })
    }

    /// The level with this name, in any letter case.
    pub fn find(name: &str) -> Option<NamedLevel> {
        NamedLevel::all().find(|level| level.name.eq_ignore_ascii_case(name))
    }
}
