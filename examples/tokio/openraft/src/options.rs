//! The options of a scenario, and the mistakes that can be planted in the storage.

use openraft::{Config, SnapshotPolicy};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The section `[openraft]` of a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub struct Options {
    /// Answer reads after `ensure_linearizable`, without an entry in the log.
    pub read_index: bool,
    /// Build a snapshot after this many entries.
    pub snapshot_after: u64,
    /// Keep this many entries in the log although a snapshot includes them.
    pub keep: u64,
    /// The maximum number of entries in one message.
    pub batch: u64,
    /// The planted bug `vote-not-synced`.
    pub vote_not_synced: bool,
    /// The planted bug `log-not-synced`.
    pub log_not_synced: bool,
    /// Purge the log as soon as openraft asks, also if the snapshot is not on the disk yet.
    pub purge_at_once: bool,
}

impl Default for Options {
    /// Snapshots are far more frequent than with openraft's defaults, so that short runs have some.
    fn default() -> Options {
        Options {
            read_index: false,
            snapshot_after: 100,
            keep: 20,
            batch: 300,
            vote_not_synced: false,
            log_not_synced: false,
            purge_at_once: false,
        }
    }
}

impl Options {
    pub(crate) fn for_raft(&self) -> Config {
        Config {
            snapshot_policy: SnapshotPolicy::LogsSinceLast(self.snapshot_after),
            max_in_snapshot_log_to_keep: self.keep,
            max_payload_entries: self.batch,
            ..Config::default()
        }
    }
}
