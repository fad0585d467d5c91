//! Zab's options in a scenario.

use super::bugs::Bug;
use super::zookeeper::SessionTracker;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{NodeSet, Span};

common::with_defaults! {
/// Zab's options. Where ZooKeeper has the same option, it has the same name.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// The unit of the timeouts (`tickTime`). A leader pings each follower and observer twice per tick.
    pub tick: Span = Span::millis(100),
    /// Number of ticks that a new leader may take to synchronise a quorum with its history (`initLimit`).
    pub init_limit: u32 = 10,
    /// Number of ticks without a message after which a leader drops a follower, or a follower leaves its leader
    /// (`syncLimit`).
    pub sync_limit: u32 = 3,
    /// In an election, how long a server waits for a better candidate after a quorum agrees with its vote
    /// (`finalizeWait`).
    pub finalize_wait: Span = Span::millis(20),
    /// If true, pings wait until everything that the server wrote before is on disk. A leader with a hanging disk then
    /// falls silent, and another server is elected. If false, as in ZooKeeper, it stays the leader, and writes fail.
    pub pings_wait_for_disk: bool = true,
    /// How reads are served. `sync`: by any server, after the leader has confirmed that it still leads by committing
    /// a new transaction. `log`: as transactions, like writes. `local`: by any server from its own state, as in
    /// ZooKeeper without `sync`: fast, but not linearizable. `leader-sync`: as with ZooKeeper's `sync`, which asks
    /// only the leader, so a deposed leader returns stale values.
    pub reads: Reads = Reads::Sync,
    /// If true, followers and observers forward writes to the leader and reply to the client themselves, as in
    /// ZooKeeper. If false, they name the leader, and the client asks it.
    pub forward: bool = false,
    /// Number of observers: the last N nodes. They receive all transactions but have no vote.
    pub observers: u32 = 0,
    /// Maximum number of proposals that are not committed yet; a leader with more refuses requests
    /// (`globalOutstandingLimit`).
    pub outstanding: u32 = 1_000,
    /// Maximum number of transactions in an epoch. A leader that has reached it steps down, so that a new epoch
    /// starts. In ZooKeeper this is the largest 32-bit number.
    pub epoch_length: u32 = u32::MAX,
    /// Number of transactions after which a server takes a snapshot (`snapCount`). 0: never.
    pub snapshot_after: u64 = 500,
    /// Maximum number of client sessions that a node keeps to detect retried requests. If there are more, the least
    /// recently used session expires.
    pub sessions: u32 = 1_000,
    /// Delay before a client that was refused or disconnected tries the next server. The client waits 100 ms plus a
    /// random part of this time, and this whole time again after it has tried all servers. 0s: it waits 20 to 50 ms.
    pub reconnect_delay: Span = Span::ZERO,
    /// If true, a follower or observer leaves a silent leader after exactly `sync-limit` ticks, as with a socket
    /// timeout, and a leader checks its quorum once per tick. If false, both check twice per tick.
    pub socket_timeouts: bool = false,
    /// In an election, the time after which a server without a quorum sends its vote again. It doubles each time
    /// (`minNotificationInterval`). 0s: after a tick.
    pub notification_interval: Span = Span::ZERO,
    /// If true, the machine of a killed process (a crash with `disk = "kept"`) resets its connections and refuses new
    /// ones, so that others notice at once. If false, a killed process is as silent as a dead machine.
    pub resets: bool = false,
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug> = Vec::new(),
    /// Planted bugs in the service that runs on top of Zab, or in its clients. You can also write them in `bugs`.
    pub service_bugs: Vec<String> = Vec::new(),
    /// How sessions work. Only the protocols with ZooKeeper's tree accept these keys.
    #[serde(skip)]
    pub session_tracker: SessionTracker = SessionTracker::default(),
}
}

/// How reads are served.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Serialize,
    Deserialize,
    JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Reads {
    /// By any server, after a transaction that the leader proposed later than the read has been committed.
    #[default]
    Sync,
    /// As transactions, like writes.
    Log,
    /// By any server from its own state: fast, but not linearizable.
    Local,
    /// By any server, after the leader has committed what it had proposed, as with ZooKeeper's `sync`. No quorum
    /// confirms the leader, so this is not linearizable.
    LeaderSync,
}

impl Config {
    /// Why a cluster cannot run with these options, if it cannot.
    pub fn complaint(&self) -> Option<String> {
        common::first_complaint(&[
            (self.tick < Span::micros(2), "tick must be at least 2us"),
            (self.finalize_wait == Span::ZERO, "finalize-wait must be longer than 0s"),
            (self.init_limit == 0, "init-limit must be at least 1"),
            (self.sync_limit == 0, "sync-limit must be at least 1"),
            (self.outstanding == 0, "outstanding must be at least 1"),
            (self.epoch_length == 0, "epoch-length must be at least 1"),
            (self.sessions == 0, "sessions must be at least 1"),
        ])
    }

    /// The servers with a vote, in a cluster of `servers`. At least one server votes.
    pub fn voters(&self, servers: u32) -> NodeSet {
        NodeSet::first(servers.saturating_sub(self.observers).max(1))
    }

    /// The time between two pings of a leader.
    pub(super) fn ping(&self) -> Span {
        Span(self.tick.0 / 2)
    }

    /// The time after which a silent leader or learner is given up.
    pub(super) fn patience(&self) -> Span {
        self.tick * u64::from(self.sync_limit)
    }

    /// The time in which a new leader must be established.
    pub(super) fn start_up(&self) -> Span {
        self.tick * u64::from(self.init_limit)
    }
}
