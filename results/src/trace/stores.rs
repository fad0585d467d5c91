//! The disks and the logs of nodes, as the engine has seen them.

use crate::id::NodeId;
use crate::time::Time;

/// A node's disk from a moment on.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct DiskState {
    /// The node.
    pub node: NodeId,
    /// When the disk changed.
    pub at: Time,
    /// The index of the step that changed it. For the end of a sync, this is the last step before it.
    pub index: usize,
    /// Whether the change is the end of a sync.
    pub is_sync: bool,
    /// The number of records that a restart would find.
    pub records: usize,
    /// The last few of these records in each file.
    pub newest: Vec<String>,
    /// How many of the node's last writes a crash could still lose.
    pub unsynced: usize,
}

/// An entry of a replicated log.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LogEntry {
    /// Its position in the log.
    pub index: u64,
    /// What distinguishes it from another entry at this position, such as its term.
    pub label: String,
    /// Whether its node knows that it is committed.
    pub is_committed: bool,
}

impl LogEntry {
    /// A trace keeps this many entries of the end of a log.
    pub const KEPT: usize = 10;

    /// An entry with these fields.
    pub fn new(index: u64, label: &dyn std::fmt::Debug, is_committed: bool) -> LogEntry {
        LogEntry { index, label: format!("{label:?}"), is_committed }
    }
}
