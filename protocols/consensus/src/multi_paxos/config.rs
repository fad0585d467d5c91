//! Multi-Paxos's options in a scenario.

use super::bugs::Bug;
use crate::places::Places;
use crate::quorums::Quorums;
use common::lease;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{NodeId, SettingWarning, Settings, Span, SpanRange};

common::with_defaults! {
/// Multi-Paxos's options.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// Time without a message from the leader after which a server starts a ballot of its own. Each wait is chosen at
    /// random from this range. With lease reads, an acceptor that heard from a leader ignores other proposers for the
    /// shortest time in this range.
    pub election_timeout: SpanRange = SpanRange::millis(150, 300),
    /// Time between two heartbeats of the leader.
    pub heartbeat: Span = Span::millis(50),
    /// Longest random wait before a proposer that lost to a higher ballot tries again. This limit doubles after each
    /// further failure, up to the longest election timeout.
    pub back_off: Span = Span::millis(50),
    /// How reads are served. `log`: in slots of their own, like writes. `quorum`: by any server, after it has
    /// executed everything that a majority has voted for. `lease`: by the leader alone while its lease lasts,
    /// otherwise as `quorum`. `local`: by any server from its own state, which is fast but not linearizable.
    pub reads: Reads = Reads::Quorum,
    /// Largest clock drift that leases tolerate, in parts per million, below 1,000,000. If clocks drift more, two
    /// nodes may hold a lease at the same time. 0: leases tolerate no drift.
    pub lease_drift: u32 = 10_000,
    /// How many slots a leader may propose beyond the last executed one (alpha in "Paxos Made Simple"). A change of
    /// acceptors takes effect this many slots later.
    pub window: u64 = 32,
    /// Maximum number of slots in one message, which either proposes their values or brings them to a server that is
    /// behind. With 1, each proposal is sent at once, in a message of its own.
    pub batch: u64 = 256,
    /// Number of executed slots after which a server takes a snapshot. 0: never.
    pub snapshot_after: u64 = 500,
    /// Number of pieces in which a snapshot is sent.
    pub snapshot_chunk: u32 = 4,
    /// Maximum number of client sessions that a node keeps to detect retried requests. If there are more, the least
    /// recently used session expires.
    pub sessions: u32 = 1_000,
    /// Number of servers that are acceptors at the start: the first N. 0: all. The other servers learn decisions and
    /// may lead.
    pub acceptors: u32 = 0,
    /// If set, another server replaces one of the acceptors at this interval, which tests membership changes.
    pub replace_every: Option<Span> = None,
    /// Number of acceptors that promise in phase 1, or answer a quorum read. 0: a majority, or the smallest safe number
    /// if `commit-quorum` is set.
    pub election_quorum: u32 = 0,
    /// Number of acceptors that choose a value in phase 2. 0: a majority, or the smallest safe number if `election-
    /// quorum` is set. If the two quorums need not intersect, nothing is promised.
    pub commit_quorum: u32 = 0,
    /// Another `election-timeout` or `heartbeat` for a node or a site: `at.far.election-timeout = "2s..3s"`. Default:
    /// none.
    pub at: Places = Places::default(),
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug> = Vec::new(),
    /// In the options of one server: the shortest election timeout of all servers.
    #[serde(skip)]
    pub shortest_timeout: Option<Span> = None,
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
    /// In slots of their own, like writes.
    Log,
    /// By any server, after it has executed everything that a majority has voted for.
    #[default]
    Quorum,
    /// By the leader alone while its lease lasts, otherwise as `quorum`.
    Lease,
    /// By any server from its own state, which is fast but not linearizable.
    Local,
}

impl Config {
    /// The options that a run changes or ignores.
    pub(super) fn warnings(&self, settings: &Settings) -> Vec<SettingWarning> {
        let nodes = settings.nodes;
        let mut all = SettingWarning::all_ignored(&[
            (self.reads != Reads::Lease, "lease-drift", "`reads` is not `lease`"),
            (self.snapshot_after == 0, "snapshot-chunk", "`snapshot-after` is 0"),
            (self.first_acceptors(nodes) == nodes, "replace-every", "all servers are acceptors"),
        ]);
        all.extend(SettingWarning::lowered("acceptors", self.acceptors, nodes, nodes));
        all.append(&mut self.quorums().warnings(self.first_acceptors(nodes)));
        all.append(&mut self.at.warnings(settings));
        if self.back_off > self.election_timeout.to {
            all.push(SettingWarning::changed(
                "back-off",
                self.election_timeout.to,
                "this is the longest election timeout",
            ));
        }
        all
    }

    /// Why a cluster cannot run with these options, if it cannot. Unwise values are allowed.
    pub fn complaint(&self) -> Option<String> {
        common::first_complaint(&[
            (self.election_timeout.from == Span::ZERO, "election-timeout must be longer than 0s"),
            (
                self.election_timeout.from > self.election_timeout.to,
                "election-timeout must not end before it starts: write the shorter time first",
            ),
            (self.heartbeat == Span::ZERO, "heartbeat must be longer than 0s"),
            (self.back_off == Span::ZERO, "back-off must be longer than 0s"),
            (self.window == 0, "window must be at least 1"),
            (self.batch == 0, "batch must be at least 1"),
            (self.snapshot_chunk == 0, "snapshot-chunk must be at least 1"),
            (self.sessions == 0, "sessions must be at least 1"),
            (self.lease_drift >= 1_000_000, "lease-drift must be below 1000000 parts per million"),
            (
                self.replace_every == Some(Span::ZERO),
                "replace-every must be longer than 0s; leave it out for no replacements",
            ),
        ])
        .or_else(|| self.at.complaint())
    }

    #[inline]
    pub(crate) fn quorums(&self) -> Quorums {
        Quorums { election: self.election_quorum, commit: self.commit_quorum, shares_terms: false }
    }

    /// The options with which one server runs.
    pub(super) fn of_server(&self, server: NodeId) -> Config {
        let own = self.at.of(server);
        Config {
            election_timeout: own.election_timeout.unwrap_or(self.election_timeout),
            heartbeat: own.heartbeat.unwrap_or(self.heartbeat),
            shortest_timeout: Some(self.at.widest(self.election_timeout).from),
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

    /// The length of a lease. It follows from the time for which acceptors ignore other proposers: the shortest
    /// election timeout of any of them.
    pub(super) fn lease(&self) -> Span {
        lease::length(self.shortest_timeout.unwrap_or(self.election_timeout.from), self.lease_drift)
    }

    /// Number of acceptors for the first slots, in a cluster of `servers`.
    pub fn first_acceptors(&self, servers: u32) -> u32 {
        if self.acceptors == 0 { servers } else { self.acceptors.min(servers) }
    }
}
