//! The options that a scenario can set.

use super::bugs::Bug;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{NodeId, NodeSet, SettingWarning, Span};

common::with_defaults! {
/// The options of the Dynamo-style store.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// The number of replicas of each key. If the ring ever has fewer nodes, `n`, `r` and `w` are lowered to that
    /// number, with a warning.
    pub n: u32 = 3,
    /// The number of responses that a read waits for.
    pub r: u32 = 2,
    /// The number of acknowledgements that a write waits for.
    pub w: u32 = 2,
    /// The number of positions of each node on the ring, at most 256.
    pub virtual_nodes: u32 = 16,
    /// Whether quorums are sloppy: the next nodes on the ring accept writes in place of unresponsive replicas, and hand
    /// them off later.
    pub sloppy: bool = false,
    /// What happens to concurrent writes.
    pub conflicts: Conflicts = Conflicts::Siblings,
    /// Which replicas a coordinator asks.
    pub fan_out: FanOut = FanOut::All,
    /// Whether reads update outdated replicas.
    pub read_repair: ReadRepair = ReadRepair::Background,
    /// Whether clients get session guarantees: a read waits until it has found everything that its client has read or
    /// written before. Needs `conflicts = "siblings"`.
    pub sessions: bool = false,
    /// Whether replicas compare their Merkle trees and exchange the keys that differ.
    pub anti_entropy: bool = true,
    /// The number of levels below the root of a Merkle tree, at most 10.
    pub merkle_depth: u32 = 4,
    /// How often a node does its background work: it hands off hints, probes unresponsive nodes, starts anti-entropy
    /// with one peer, and reports on ring changes.
    pub repair_interval: Span = Span::millis(500),
    /// The time after which an unresponsive node is suspected. A coordinator gives up a request after ten timeouts.
    pub timeout: Span = Span::millis(200),
    /// Which node coordinates a request.
    pub coordinator: Coordinator = Coordinator::Replica,
    /// A coordinator stores hints (missed writes) for a replica until that replica has been unresponsive for this long.
    /// With 0s, it stores none. Cannot be combined with `sloppy`.
    pub hint_window: Span = Span::ZERO,
    /// When replicas remove the tombstones that deletes leave. With `sessions`, it must be `"keep"`.
    pub tombstones: Tombstones = Tombstones::Keep,
    /// How long a tombstone stays: `gc_grace_seconds` in Cassandra, `delete_mode` in Riak. Default: `"10d"`.
    pub tombstone_grace: Span = Span::secs(864_000),
    /// The nodes that join or leave the ring, one after the other. A node whose first change is a join starts outside
    /// the ring. Cannot be combined with `sloppy`, `sessions` or `tombstones = "reap"`.
    pub ring_changes: Vec<RingChange> = Vec::new(),
    /// Whether a joining node gets the data of its keys before it serves reads.
    pub auto_bootstrap: bool = true,
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug> = Vec::new(),
}
}

/// What happens to concurrent writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Conflicts {
    /// All are kept as siblings, until a write that has seen them replaces them.
    Siblings,
    /// Only the write with the highest wall-clock timestamp, in milliseconds, is kept.
    LastWriteWins,
}

/// Which replicas a coordinator asks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum FanOut {
    /// All `n` replicas.
    All,
    /// Only `r` or `w` replicas: itself and others chosen at random. It asks the rest after a timeout.
    Quorum,
    /// Only `r` replicas for a read, and all `n` for a write.
    QuorumReads,
}

/// Which node coordinates a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Coordinator {
    /// A replica of the key. Other nodes forward the request.
    Replica,
    /// The node that the client asks. With siblings, writes still go to a replica.
    Any,
}

/// When replicas remove tombstones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Tombstones {
    /// Never.
    Keep,
    /// When `tombstone-grace` has passed since the delete.
    Expire,
    /// When `tombstone-grace` has passed since a request found the tombstone on all replicas.
    Reap,
}

/// A node joins or leaves the ring.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RingChange {
    /// When the change starts. If the previous change has not ended by then, this one waits for it.
    pub at: Span,
    /// The node that joins, such as "n4".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub join: Option<String>,
    /// The node that leaves.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leave: Option<String>,
}

impl RingChange {
    /// None unless it names exactly one node.
    fn node(&self) -> Option<NodeId> {
        let name = self.join.as_ref().xor(self.leave.as_ref())?;
        let number = name.strip_prefix('n')?.parse::<u32>().ok()?;
        (1..=super::MAX_NODES).contains(&number).then(|| NodeId(number - 1))
    }
}

/// Whether reads update outdated replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ReadRepair {
    /// Never.
    Off,
    /// After the reply to the client.
    Background,
    /// Before the reply, which waits until `w` nodes have the returned value.
    Blocking,
}

impl Config {
    /// The first invalid option and how to correct it, if there is one.
    pub(crate) fn validate(&self) -> Option<String> {
        // Each row has an option, its value, its maximum, and another way to make it valid.
        let numbers = [
            ("n", self.n, super::MAX_NODES, ""),
            ("r", self.r, self.n, ", or raise n"),
            ("w", self.w, self.n, ", or raise n"),
            ("virtual-nodes", self.virtual_nodes, 256, ""),
            ("merkle-depth", self.merkle_depth, 10, ""),
        ];
        for (name, value, max, reason) in numbers {
            if !(1..=max).contains(&value) {
                return Some(format!("{name} is {value}; write a number from 1 to {max}{reason}"));
            }
        }

        for (name, time) in [("repair-interval", self.repair_interval), ("timeout", self.timeout)] {
            if !(Span::millis(1)..=Span::secs(3_600)).contains(&time) {
                return Some(format!("{name} is {time}; write a time from 1ms to 1h"));
            }
        }

        self.combination_complaint()
    }

    /// Returns the first options that contradict each other, and how to correct them.
    fn combination_complaint(&self) -> Option<String> {
        let changes = &self.ring_changes;
        let moves = !changes.is_empty();

        common::first_complaint(&[
            // Sessions.
            (
                self.sessions && self.conflicts != Conflicts::Siblings,
                "sessions need version vectors; write conflicts = \"siblings\"",
            ),
            (
                self.sessions && (moves || self.tombstones != Tombstones::Keep),
                "if tombstones are removed, a session could wait for a version that is gone; write sessions = false",
            ),
            // Sloppy quorums.
            (
                self.sloppy && self.has_hints(),
                "sloppy quorums cannot be combined with hints at the coordinator, which hint-window or `like` turns \
                 on; write hint-window = \"0s\" or sloppy = false",
            ),
            (moves && self.sloppy, "ring-changes need strict quorums; write sloppy = false"),
            // Changes of the ring.
            (
                moves && self.tombstones == Tombstones::Reap,
                "reaping tombstones needs a ring that does not change; write tombstones = \"keep\" or \"expire\"",
            ),
            (
                changes.iter().any(|change| change.node().is_none()),
                "a ring change needs either join or leave, with one node; write { at = \"1s\", join = \"n4\" }",
            ),
            (
                !changes.is_sorted_by_key(|change| change.at),
                "ring-changes are out of order; write the earliest first",
            ),
            (
                self.repeats_ring_change(),
                "a node joins or leaves twice in a row; remove one of these ring-changes",
            ),
        ])
    }

    /// Whether a node joins the ring twice in a row, or leaves it twice in a row.
    fn repeats_ring_change(&self) -> bool {
        let changes = &self.ring_changes;
        changes.iter().enumerate().any(|(at, change)| {
            let last = changes[..at].iter().rfind(|earlier| earlier.node() == change.node());
            last.is_some_and(|last| last.join.is_some() == change.join.is_some())
        })
    }

    /// Whether coordinators keep hints.
    pub(crate) fn has_hints(&self) -> bool {
        self.hint_window > Span::ZERO
    }

    /// Whether `writes-on-quorum` is checked: where hints or ring changes could take the place of a replica.
    pub(crate) fn checks_quorums(&self) -> bool {
        self.has_hints() || !self.ring_changes.is_empty()
    }

    /// The first members of the ring, and then the time and the result of each change that this cluster can make.
    pub(crate) fn rings(&self, nodes: u32) -> Vec<(Span, NodeSet)> {
        let all = NodeSet::first(nodes);
        let changes =
            || self.ring_changes.iter().filter_map(|change| Some((change, change.node()?)));
        let joins_first = |node| {
            changes()
                .find(|(_, named)| *named == node)
                .is_some_and(|(change, _)| change.join.is_some())
        };

        let mut members: NodeSet = all.iter().filter(|node| !joins_first(*node)).collect();
        if members.is_empty() {
            return vec![(Span::ZERO, all)];
        }

        let mut rings = vec![(Span::ZERO, members)];
        for (change, node) in changes() {
            let next = match change.join {
                Some(_) => members.or(NodeSet::of(node)).and(all),
                None => members.without(NodeSet::of(node)),
            };
            if next != members && !next.is_empty() {
                members = next;
                rings.push((change.at, members));
            }
        }
        rings
    }

    fn smallest_ring(&self, nodes: u32) -> u32 {
        self.rings(nodes).iter().map(|(_, members)| members.len() as u32).min().unwrap_or(nodes)
    }

    /// Whether a node joins without the data of its keys.
    pub(crate) fn joins_empty(&self) -> bool {
        !self.auto_bootstrap && self.ring_changes.iter().any(|change| change.join.is_some())
    }

    /// Returns warnings about the options that a cluster of this size lowers, and those that have no effect.
    pub(crate) fn warnings(&self, nodes: u32) -> Vec<SettingWarning> {
        // N, R and W cannot be larger than the smallest ring.
        let min = self.smallest_ring(nodes);
        let group = if min == nodes { "cluster" } else { "smallest ring" };
        let small = format!("the {group} has only {min} node{}", if min == 1 { "" } else { "s" });
        let mut all = Vec::new();
        for (key, value) in [("n", self.n), ("r", self.r), ("w", self.w)] {
            if value > min {
                all.push(SettingWarning::changed(key, min, &small));
            }
        }

        // `rings` leaves out the changes that this cluster cannot make.
        let asked = self.ring_changes.len();
        let possible = self.rings(nodes).len() - 1;
        if possible < asked {
            let why = "a change must name a node of the cluster, and at least one node must stay on the ring";
            all.push(SettingWarning::changed(
                "ring-changes",
                format!("{possible} of {asked}"),
                why,
            ));
        }

        // Each row has an option, whether it has no effect, and the reason.
        let has_join = self.ring_changes.iter().any(|change| change.join.is_some());
        let Config { n, r, w, .. } = self.within(nodes);
        let everywhere = "every node is a replica of every key";
        let alone = "each key has only one replica";
        let options = [
            ("sloppy", n == nodes, everywhere),
            ("virtual-nodes", n == nodes, everywhere),
            ("fan-out", r.min(w) == n, "both quorums need all replicas"),
            ("read-repair", n == 1, alone),
            ("anti-entropy", n == 1, alone),
            ("merkle-depth", n == 1 || !self.anti_entropy, "there is no anti-entropy"),
            ("timeout", nodes == 1, &small),
            ("coordinator", n == nodes, everywhere),
            ("hint-window", nodes == 1, &small),
            ("tombstone-grace", self.tombstones == Tombstones::Keep, "tombstones stay forever"),
            ("auto-bootstrap", !has_join, "no node joins the ring"),
        ];
        for (key, is_ignored, why) in options {
            if is_ignored {
                all.push(SettingWarning::ignored(key, why));
            }
        }
        all
    }

    /// The options for a cluster of this size. Quorums that overlap still do so.
    pub(crate) fn within(&self, nodes: u32) -> Config {
        let nodes = self.smallest_ring(nodes);
        Config { n: self.n.min(nodes), r: self.r.min(nodes), w: self.w.min(nodes), ..self.clone() }
    }
}
