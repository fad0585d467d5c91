//! The anomalies that a history of transactions can show, by their names in the literature, and the isolation levels
//! that each of them rules out.

use std::cmp::Ordering;
use std::fmt;

/// An isolation level. Here, transactions read only single keys, so Adya's PL-2.99 and PL-3 differ only in their names.
///
/// A level is greater than each level that it implies. The strong forms of snapshot isolation sort directly after
/// snapshot isolation, although serializability does not imply them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Level {
    /// PL-1: writes of different transactions are not interleaved.
    ReadUncommitted,
    /// PL-2: transactions read only committed data, and information flows in one direction.
    ReadCommitted,
    /// Each transaction reads from one state, and if two transactions write the same key, one of them sees the write
    /// of the other (Berenson and others, 1995). This is the generalised form, in which the state may be an old one.
    SnapshotIsolation,
    /// PL-2.99: what a transaction has read does not change until its end.
    RepeatableRead,
    /// PL-3: as if the transactions had run one after another.
    Serializable,
    /// Serializable, in an order that respects the order within each session (Daudjee and Salem, 2004).
    StrongSessionSerializable,
    /// Serializable, in an order in which a transaction that ended comes before all that started later
    /// (Papadimitriou, 1979).
    StrictSerializable,
    /// Snapshot isolation in which a snapshot contains the earlier transactions of its session (Daudjee and Salem,
    /// 2006).
    StrongSessionSnapshotIsolation,
    /// Snapshot isolation in which a snapshot contains all transactions that had ended when its transaction started
    /// (Daudjee and Salem, 2006).
    StrongSnapshotIsolation,
}

impl Ord for Level {
    fn cmp(&self, other: &Level) -> Ordering {
        let rank = |level: Level| {
            (
                if level.has_snapshots() { Level::SnapshotIsolation } else { level } as u8,
                level.stage(),
            )
        };
        rank(*self).cmp(&rank(*other))
    }
}

impl PartialOrd for Level {
    fn partial_cmp(&self, other: &Level) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Level {
    /// The levels of which each implies those before it: all but the strong forms of snapshot isolation.
    pub const ALL: [Level; 7] = [
        Level::ReadUncommitted,
        Level::ReadCommitted,
        Level::SnapshotIsolation,
        Level::RepeatableRead,
        Level::Serializable,
        Level::StrongSessionSerializable,
        Level::StrictSerializable,
    ];

    /// The forms of snapshot isolation, from the weakest to the strongest.
    pub(super) const SNAPSHOTS: [Level; 3] = [
        Level::SnapshotIsolation,
        Level::StrongSessionSnapshotIsolation,
        Level::StrongSnapshotIsolation,
    ];

    /// Whether a transaction reads at its start, and writes at its commit.
    pub(super) fn has_snapshots(self) -> bool {
        Level::SNAPSHOTS.contains(&self)
    }

    /// The orders that it demands in addition to that of the data.
    pub(super) fn stage(self) -> Stage {
        match self {
            Level::StrictSerializable | Level::StrongSnapshotIsolation => Stage::RealTime,
            Level::StrongSessionSerializable | Level::StrongSessionSnapshotIsolation => {
                Stage::Process
            }
            _ => Stage::Data,
        }
    }
}

impl fmt::Display for Level {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Level::ReadUncommitted => "read uncommitted",
            Level::ReadCommitted => "read committed",
            Level::SnapshotIsolation => "snapshot isolation",
            Level::RepeatableRead => "repeatable read",
            Level::Serializable => "serializable",
            Level::StrongSessionSerializable => "strong session serializable",
            Level::StrictSerializable => "strict serializable",
            Level::StrongSessionSnapshotIsolation => "strong session snapshot isolation",
            Level::StrongSnapshotIsolation => "strong snapshot isolation",
        })
    }
}

/// The orders that a cycle may use: each includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Stage {
    /// The order that reads and writes show.
    Data,
    /// The order of transactions in a session.
    Process,
    /// The order of two transactions if one ended before the other started.
    RealTime,
}

impl Stage {
    pub(super) const ALL: [Stage; 3] = [Stage::Data, Stage::Process, Stage::RealTime];
}

/// The kinds of dependencies in a cycle, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Shape {
    /// Writes only: G0, dirty write.
    Writes,
    /// Writes, and reads of written values: G1c, circular information flow.
    Flow,
    /// One anti-dependency: G-single, read skew.
    Single,
    /// Several anti-dependencies, no two of them adjacent: G-nonadjacent.
    Apart,
    /// Adjacent anti-dependencies: G2-item, which includes write skew.
    Skew,
}

/// The name of an anomaly.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Name {
    /// A key is used as a list and as a register, or too many writes to a key have the same value. The reads do not
    /// show which writes they saw.
    Ambiguous,
    /// A transaction read a value that was never written.
    GarbageRead,
    /// A list contained a value twice that was appended once.
    DuplicateElement,
    /// A transaction appended several values to a list, and a read saw a later one of them without an earlier one.
    LostElement,
    /// Two reads of a list contradict each other: neither is a prefix of the other. Or the appends of one transaction
    /// were seen in a different order.
    IncompatibleOrder,
    /// An incompatible order of committed appends. Reads of uncommitted data cannot explain it.
    ForkedList,
    /// G1a: a transaction read a value of an aborted transaction.
    AbortedRead,
    /// A committed transaction updated a value of an aborted one.
    DirtyUpdate,
    /// G1b: a transaction read a value that its writer replaced later in the same transaction.
    IntermediateRead,
    /// A transaction did not see its own writes, or its reads of a key changed in between.
    Internal,
    /// An internal anomaly that no level allows: a transaction did not see its own write.
    OwnWriteMissing,
    /// An internal anomaly that no level allows: a transaction saw its own write before it made it.
    FutureRead,
    /// Two transactions read the same version of a key, and both replaced it.
    LostUpdate,
    /// A cycle: each transaction must come before the next, and the last before the first.
    Cycle(Stage, Shape),
}

impl Name {
    /// Whether a history with this anomaly cannot have this level.
    ///
    /// This follows Adya (1999, chapters 3 and 4) and Cerone and Gotsman ("Analysing Snapshot Isolation", 2016), who
    /// show that snapshot isolation forbids cycles without adjacent anti-dependencies. For anomalies that Adya's
    /// model does not cover, it follows Kingsbury and Alvaro (2020).
    pub fn rules_out(self, level: Level) -> bool {
        match self {
            Name::Ambiguous => false,
            Name::GarbageRead | Name::DuplicateElement | Name::LostElement => true,
            Name::ForkedList | Name::OwnWriteMissing | Name::FutureRead => true,
            Name::IncompatibleOrder
            | Name::AbortedRead
            | Name::DirtyUpdate
            | Name::IntermediateRead => level >= Level::ReadCommitted,
            Name::Internal | Name::LostUpdate => level >= Level::SnapshotIsolation,
            Name::Cycle(stage, shape) => {
                let weakest = match shape {
                    Shape::Writes => Level::ReadUncommitted,
                    Shape::Flow => Level::ReadCommitted,
                    Shape::Single | Shape::Apart => Level::SnapshotIsolation,
                    Shape::Skew => Level::RepeatableRead,
                };
                stage <= level.stage() && level >= weakest
            }
        }
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = match self {
            Name::Ambiguous => "ambiguous-writes",
            Name::GarbageRead => "garbage-read",
            Name::DuplicateElement => "duplicate-elements",
            Name::LostElement => "lost-element",
            Name::IncompatibleOrder => "incompatible-order",
            Name::ForkedList => "forked-list",
            Name::OwnWriteMissing => "own-write-missing",
            Name::FutureRead => "future-read",
            Name::AbortedRead => "G1a",
            Name::DirtyUpdate => "dirty-update",
            Name::IntermediateRead => "G1b",
            Name::Internal => "internal",
            Name::LostUpdate => "lost-update",
            Name::Cycle(_, Shape::Writes) => "G0",
            Name::Cycle(_, Shape::Flow) => "G1c",
            Name::Cycle(_, Shape::Single) => "G-single",
            Name::Cycle(_, Shape::Apart) => "G-nonadjacent",
            Name::Cycle(_, Shape::Skew) => "G2-item",
        };

        let order = match self {
            Name::Cycle(Stage::Process, _) => "-process",
            Name::Cycle(Stage::RealTime, _) => "-realtime",
            _ => "",
        };
        write!(f, "{name}{order}")
    }
}

/// One anomaly in a history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Anomaly {
    /// Its name.
    pub name: Name,
    /// The transactions that show it, as indices into the history. Those of a cycle are in the order of the cycle.
    pub transactions: Vec<usize>,
    /// What happened, in sentences. T1 is the first transaction of the history.
    pub prose: String,
}
