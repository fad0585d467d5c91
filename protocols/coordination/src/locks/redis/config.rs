//! The options of Redis, and the nodes on which they run.

use super::bugs::Bug;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{NodeId, SettingWarning, Span};

/// How a replica becomes the primary.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Mode {
    /// A majority of the nodes promotes a replica at once, and the old primary stops when it hears of this.
    Simple,
    /// Sentinels promote a replica, with the steps and timers of Redis Sentinel.
    Sentinel,
}

common::with_defaults! {
/// The options of the servers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// The time after which a silent primary counts as down (`down-after-milliseconds`).
    pub down_after: Span = Span::secs(1),
    /// Whether the owner can take its own lock again. In Redis, a second `SET NX` fails, so a client that retries it
    /// has to wait for its own key.
    pub owner_retakes: bool = true,
    /// If true, the machine of a killed process (a crash with `disk = "kept"`) resets its connections and refuses new
    /// ones, so that others notice at once. If false, a killed process is as silent as a dead machine.
    pub resets: bool = false,
    /// How a replica becomes the primary. The options for sentinels, replicas and `WAIT` work only with `"sentinel"`.
    pub failover: Mode = Mode::Simple,
    /// How many nodes run a server, counted from n1, which starts as the primary. Default: the nodes without a
    /// sentinel, or all nodes if each has one.
    pub servers: Option<u32> = None,
    /// How many nodes run a sentinel, counted from the last node. Default: all nodes.
    pub sentinels: Option<u32> = None,
    /// The number of sentinels that must consider the primary down before a failover starts. Default: a majority.
    pub quorum: Option<u32> = None,
    /// The time limit of each step of a failover. A sentinel tries again after twice this time.
    pub failover_timeout: Span = Span::secs(180),
    /// A primary refuses commands while fewer than this many replicas are in contact with it (see
    /// `min-replicas-max-lag`).
    pub min_replicas_to_write: u32 = 0,
    /// How long after its last acknowledgement a replica still counts for `min-replicas-to-write`, in whole seconds.
    pub min_replicas_max_lag: Span = Span::secs(10),
    /// How long a primary waits before it starts a full resynchronisation of a replica.
    pub repl_diskless_sync_delay: Span = Span::secs(5),
    /// A worker sends `WAIT` after it takes or extends the lock, and relies on the lock only if this many replicas
    /// acknowledge it.
    pub wait_replicas: u32 = 0,
    /// The timeout of `WAIT`. When it expires, a worker releases a lock that it has just taken, or retries an
    /// extension. The report warns unless this is shorter than `clients.timeout`.
    pub wait_timeout: Span = Span::millis(400),
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug> = Vec::new(),
    /// Whether holders may go on after their lock has expired. It follows from the options of the clients.
    #[serde(skip)]
    pub holders_continue: bool = false,
}
}

impl Config {
    /// Why the servers cannot run with these options, if they cannot.
    pub(super) fn complaint(&self) -> Option<String> {
        let Config { down_after, owner_retakes, resets, .. } = *self;
        let bugs = self.bugs.clone();
        let unchanged = Config { down_after, owner_retakes, resets, bugs, ..Config::default() };
        let needs_sentinels = "the options for sentinels, replicas and WAIT need the model of Redis \
                               Sentinel; add like = \"redis-8\" or failover = \"sentinel\"";
        if self.failover == Mode::Simple && *self != unchanged {
            return Some(needs_sentinels.to_owned());
        }

        let counts =
            [("servers", self.servers), ("sentinels", self.sentinels), ("quorum", self.quorum)];
        if let Some((key, _)) = counts.iter().find(|(_, count)| *count == Some(0)) {
            return Some(format!("{key} must be at least 1"));
        }

        let times = [
            ("failover-timeout", self.failover_timeout, Span::millis(1)),
            ("wait-timeout", self.wait_timeout, Span::millis(1)),
            ("min-replicas-max-lag", self.min_replicas_max_lag, Span::secs(1)),
            ("down-after", self.down_after, Span::millis(1)),
        ];
        let (key, _, min) = times.iter().find(|(_, time, min)| time < min)?;
        Some(format!("{key} must be at least {min}"))
    }
}

/// The numbers of a deployment on a cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Layout {
    pub nodes: u32,
    pub servers: u32,
    pub sentinels: u32,
    pub quorum: u32,
    pub min_replicas: u32,
    pub wait_replicas: u32,
}

impl Layout {
    pub(crate) fn has_server(&self, node: NodeId) -> bool {
        node.0 < self.servers
    }

    pub(crate) fn sentinel_nodes(&self) -> impl Iterator<Item = NodeId> + use<> {
        (self.nodes - self.sentinels..self.nodes).map(NodeId)
    }
}

impl Config {
    /// Each node runs a server, a sentinel or both. The numbers are changed until they fit.
    pub(super) fn layout(&self, nodes: u32) -> Layout {
        let sentinels = self.sentinels.unwrap_or(nodes).min(nodes);
        let others = nodes - sentinels;
        let servers = self.servers.unwrap_or(if others == 0 { nodes } else { others });
        let servers = servers.clamp(others.max(1), nodes);
        Layout {
            nodes,
            servers,
            sentinels,
            quorum: self.quorum.unwrap_or(sentinels / 2 + 1).min(sentinels),
            min_replicas: self.min_replicas_to_write.min(servers - 1),
            wait_replicas: self.wait_replicas.min(servers - 1),
        }
    }

    /// Names the options that have no effect, and the counts that do not fit on this many nodes.
    pub(super) fn warnings(&self, nodes: u32) -> Vec<SettingWarning> {
        let used = self.layout(nodes);

        // Each row has an option, its written value, the value in use, and the reason for a difference.
        let replicas = "the cluster has only that many replicas; raise `nodes` or `servers`";
        let counts = [
            (
                "sentinels",
                self.sentinels,
                used.sentinels,
                "a node runs at most one sentinel; raise `nodes`",
            ),
            (
                "servers",
                self.servers,
                used.servers,
                "each node runs a server, a sentinel, or one of each",
            ),
            ("quorum", self.quorum, used.quorum, "the cluster has only that many sentinels"),
            (
                "min-replicas-to-write",
                Some(self.min_replicas_to_write),
                used.min_replicas,
                replicas,
            ),
            ("wait-replicas", Some(self.wait_replicas), used.wait_replicas, replicas),
        ];

        // Some options belong to a mechanism that is off.
        let mut all = SettingWarning::all_ignored(&[
            (used.wait_replicas == 0, "wait-timeout", "`wait-replicas` is 0"),
            (used.min_replicas == 0, "min-replicas-max-lag", "`min-replicas-to-write` is 0"),
            (
                used.servers == 1,
                "down-after quorum failover-timeout repl-diskless-sync-delay",
                "a single server has no failover",
            ),
        ]);

        for (key, written, used, why) in counts {
            if written.is_some_and(|written| written != used) {
                all.push(SettingWarning::changed(key, used, why));
            }
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_node_runs_a_server_or_a_sentinel() {
        for (nodes, servers, sentinels, expected) in [
            (3, None, None, (3, 3, 2)),
            (6, None, Some(3), (3, 3, 2)),
            (5, Some(2), None, (2, 5, 3)),
            (6, Some(2), Some(3), (3, 3, 2)),
            (1, Some(2), Some(3), (1, 1, 1)),
        ] {
            let used = Config { servers, sentinels, ..Config::default() }.layout(nodes);
            assert_eq!((used.servers, used.sentinels, used.quorum), expected);
        }
    }
}
