//! Raft's options in a scenario.

use super::bugs::Bug;
use super::etcd::{Connections, Lessor, Locking};
use super::start::Start;
use crate::places::Places;
use crate::quorums::Quorums;
use common::lease;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{NodeId, NodeSet, SettingWarning, Settings, Span, SpanRange};

common::with_defaults! {
/// Raft's options.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// Time without a message from the leader after which a follower starts an election. Each wait is chosen at
    /// random from this range. With `check-quorum` or lease reads, a voter that heard from a leader ignores
    /// candidates for the shortest time in this range.
    pub election_timeout: SpanRange = SpanRange::millis(150, 300),
    /// Time between two heartbeats of the leader.
    pub heartbeat: Span = Span::millis(50),
    /// If true, all that a leader sends waits for its earlier fsyncs, as in etcd 3.4. If false, it waits only for an
    /// fsync that takes longer than the shortest election timeout (Ongaro's thesis, section 10.2.1).
    pub blocking_fsync: bool = false,
    /// If true, heartbeats wait for the disk like other messages. A leader with a hanging disk then falls silent, and
    /// another server is elected. If false, its heartbeats go on: it stays the leader, and writes fail until the disk
    /// responds again.
    pub heartbeats_wait_for_disk: bool = true,
    /// How reads are served. `log`: as log entries, like writes. `read-index`: by any server, after the leader has
    /// confirmed that it still leads. `follower-read-index`: the same, but the leader sends clients to a follower.
    /// `lease`: by the leader alone while its lease lasts, otherwise as `read-index`. `local`: by any server from its
    /// own state, which is fast but not linearizable.
    pub reads: Reads = Reads::ReadIndex,
    /// If true, a server asks whether it could win an election before it raises its term (Ongaro's thesis, section
    /// 9.6).
    pub pre_vote: bool = true,
    /// If true, a leader steps down after the longest election timeout without replies from a majority. Voters then
    /// also ignore candidates while they hear from a leader (Ongaro's thesis, sections 4.2.3 and 6.2).
    pub check_quorum: bool = true,
    /// Largest clock drift that leases tolerate, in parts per million, below 1,000,000. If clocks drift more, two
    /// nodes may hold a lease at the same time. 0: leases tolerate no drift.
    pub lease_drift: u32 = 10_000,
    /// Maximum number of entries in one AppendEntries message.
    pub batch: u64 = 256,
    /// Maximum number of unacknowledged AppendEntries messages to one follower (pipelining). Heartbeats do not count.
    pub window: u32 = 4,
    /// Number of new log entries after which a server takes a snapshot. 0: never.
    pub snapshot_after: u64 = 500,
    /// Number of pieces in which a snapshot is sent.
    pub snapshot_chunk: u32 = 4,
    /// Maximum number of client sessions that a node keeps to detect retried requests. If there are more, the least
    /// recently used session expires.
    pub sessions: u32 = 1_000,
    /// If set, the leader hands its leadership to the most up-to-date follower at this interval.
    pub transfer_every: Option<Span> = None,
    /// Number of servers that vote at the start: the first N. 0: all. The other servers join only when a client
    /// requests a membership change.
    pub voters: u32 = 0,
    /// How membership changes work. `joint`: to any new set of voters in one change, by joint consensus (Raft paper,
    /// section 6). `single`: one voter at a time (Ongaro's thesis, section 4.1).
    pub changes: Changes = Changes::Joint,
    /// Which servers receive the log without a vote. `no`: none; a new voter counts before it has caught up.
    /// `joining`: new voters, until they have caught up (Ongaro's thesis, section 4.2.1). `always`: every server that
    /// has no vote.
    pub learners: Learners = Learners::Joining,
    /// Number of voters that elect a leader. 0: a majority, or the smallest safe number if `commit-quorum` is set.
    pub election_quorum: u32 = 0,
    /// Number of voters that commit an entry, or confirm a read. 0: a majority, or the smallest safe number if
    /// `election-quorum` is set. If the two quorums need not intersect, nothing is promised.
    pub commit_quorum: u32 = 0,
    /// Another `election-timeout` or `heartbeat` for a node or a site: `at.far.election-timeout = "2s..3s"`. Default:
    /// none.
    pub at: Places = Places::default(),
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug> = Vec::new(),
    /// Planted bugs in the service that runs on top of Raft, or in the clients of that service. To see those of etcd,
    /// run `splitbrain list bugs --protocol etcd`.
    pub service_bugs: Vec<String> = Vec::new(),
    /// In the options of one server: the shortest election timeout of all servers.
    #[serde(skip)]
    pub shortest_timeout: Option<Span> = None,
    /// The state from which an exercise starts. Only the protocol `raft` accepts it.
    #[serde(skip)]
    pub start: Start = Start::default(),
    /// How leases and watches work. Only the protocols with etcd's store accept these keys.
    #[serde(skip)]
    pub lessor: Lessor = Lessor::default(),
    /// How workers take the lock. Only the protocol `etcd` accepts this key.
    #[serde(skip)]
    pub locking: Locking = Locking::default(),
    /// What the clients of a killed server notice. Only coordination services accept this key.
    #[serde(skip)]
    pub connections: Connections = Connections::default(),
    /// Whether a server without a leader ends its watches. It follows from `clients.require-leader`.
    #[serde(skip)]
    pub ends_leaderless_watches: bool = false,
}
}

/// How reads are served (Ongaro's thesis, section 6.4).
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
    /// As entries of the log, like writes.
    Log,
    /// By any server, after the leader has confirmed that it still leads.
    #[default]
    ReadIndex,
    /// As `read-index`, but the leader sends clients to a follower and handles only the writes.
    FollowerReadIndex,
    /// By the leader alone while its lease lasts, otherwise as `read-index`.
    Lease,
    /// By any server from its own state, which is fast but not linearizable.
    Local,
}

/// How membership changes work.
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
pub enum Changes {
    /// To any new set of voters in one change, by joint consensus (Raft paper, section 6).
    #[default]
    Joint,
    /// One voter at a time (Ongaro's thesis, section 4.1).
    Single,
}

/// Which servers receive the log without a vote.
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
pub enum Learners {
    /// None; a new voter counts before it has caught up.
    No,
    /// New voters, until they have caught up (Ongaro's thesis, section 4.2.1).
    #[default]
    Joining,
    /// Every server that has no vote.
    Always,
}

impl Config {
    /// The options that a run changes or ignores.
    pub(super) fn warnings(
        &self,
        settings: &Settings,
        changes_members: bool,
    ) -> Vec<SettingWarning> {
        let nodes = settings.nodes;
        let mut all = SettingWarning::all_ignored(&[
            (self.reads != Reads::Lease, "lease-drift", "`reads` is not `lease`"),
            (self.snapshot_after == 0, "snapshot-chunk", "`snapshot-after` is 0"),
            (!changes_members, "changes", "no client changes the members"),
            (
                !changes_members && self.voters == 0,
                "learners",
                "all servers vote, and no client changes the members",
            ),
        ]);
        all.extend(SettingWarning::lowered("voters", self.voters, nodes, nodes));
        all.append(&mut self.quorums().warnings(nodes));
        all.append(&mut self.at.warnings(settings));
        if changes_members && self.changes != self.safe_changes() {
            let why = "single changes are safe only with majorities";
            all.push(SettingWarning::changed("changes", "joint", why));
        }
        all
    }

    /// Why a cluster cannot run with these options, if it cannot. Unwise values are allowed: a scenario may show what a
    /// heartbeat longer than the election timeout causes.
    pub fn complaint(&self) -> Option<String> {
        common::first_complaint(&[
            (self.election_timeout.from == Span::ZERO, "election-timeout must be longer than 0s"),
            (
                self.election_timeout.from > self.election_timeout.to,
                "election-timeout must not end before it starts: write the shorter time first",
            ),
            (self.heartbeat == Span::ZERO, "heartbeat must be longer than 0s"),
            (self.batch == 0, "batch must be at least 1"),
            (self.window == 0, "window must be at least 1"),
            (self.snapshot_chunk == 0, "snapshot-chunk must be at least 1"),
            (self.sessions == 0, "sessions must be at least 1"),
            (self.lease_drift >= 1_000_000, "lease-drift must be below 1000000 parts per million"),
            (
                self.transfer_every == Some(Span::ZERO),
                "transfer-every must be longer than 0s; leave it out for no transfers",
            ),
        ])
        .or_else(|| self.at.complaint())
    }

    #[inline]
    pub(crate) fn quorums(&self) -> Quorums {
        Quorums { election: self.election_quorum, commit: self.commit_quorum, shares_terms: true }
    }

    fn safe_changes(&self) -> Changes {
        if self.quorums().are_given() { Changes::Joint } else { self.changes }
    }

    /// The options with which one server runs.
    pub(super) fn of_server(&self, server: NodeId) -> Config {
        let own = self.at.of(server);
        Config {
            election_timeout: own.election_timeout.unwrap_or(self.election_timeout),
            heartbeat: own.heartbeat.unwrap_or(self.heartbeat),
            shortest_timeout: Some(self.at.widest(self.election_timeout).from),
            changes: self.safe_changes(),
            ..self.clone()
        }
    }

    /// These options with the extreme times of all servers, which bound how long the cluster may need.
    pub(super) fn slowest(&self) -> Config {
        let election_timeout = self.at.widest(self.election_timeout);
        Config {
            election_timeout,
            heartbeat: self.at.heartbeats(self.heartbeat).to,
            ..self.clone()
        }
    }

    pub(super) fn shortest_timer(&self) -> Span {
        self.at.heartbeats(self.heartbeat).from.min(self.at.widest(self.election_timeout).from)
    }

    /// The servers that vote at the start, in a cluster of `servers`.
    pub fn first_voters(&self, servers: u32) -> NodeSet {
        NodeSet::first(if self.voters == 0 { servers } else { self.voters.min(servers) })
    }

    /// Maximum number of uncommitted entries; a leader with more refuses requests. Without this limit, retries of
    /// clients could make the log grow faster than followers receive it. It would then never be committed, because each
    /// new leader has to send all of it. (etcd limits this tail in bytes, by `MaxUncommittedEntriesSize`.)
    pub(super) fn longest_tail(&self) -> u64 {
        self.batch.saturating_mul(8 * u64::from(self.window)).max(16)
    }

    /// Whether voters ignore candidates while they hear from a leader.
    pub(super) fn voters_stand_by_leader(&self) -> bool {
        self.check_quorum || self.reads == Reads::Lease
    }

    /// The length of a lease. It follows from the time for which voters ignore candidates: the shortest election
    /// timeout of any of them.
    pub(super) fn lease(&self) -> Span {
        lease::length(self.shortest_timeout.unwrap_or(self.election_timeout.from), self.lease_drift)
    }
}
