//! The options that a scenario can set.

use super::bugs::Bug;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{SettingWarning, Span};

common::with_defaults! {
/// The options of the Dynamo-style store.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// The number of replicas of each key. In a smaller cluster, n, r and w are lowered to the number of nodes.
    pub n: u32 = 3,
    /// The number of answers that a read waits for.
    pub r: u32 = 2,
    /// The number of acknowledgements that a write waits for.
    pub w: u32 = 2,
    /// The number of positions of each node on the ring.
    pub virtual_nodes: u32 = 16,
    /// Whether the next nodes on the ring substitute for silent replicas, and hand the writes off later.
    pub sloppy: bool = false,
    /// What happens to concurrent writes.
    pub conflicts: Conflicts = Conflicts::Siblings,
    /// Which replicas a coordinator asks.
    pub fan_out: FanOut = FanOut::All,
    /// Whether reads update outdated replicas.
    pub read_repair: ReadRepair = ReadRepair::Background,
    /// Whether a read waits until it has found everything that its client has read or written before.
    pub sessions: bool = false,
    /// Whether replicas compare their Merkle trees and exchange the keys that differ.
    pub anti_entropy: bool = true,
    /// The number of levels below the root of a Merkle tree.
    pub merkle_depth: u32 = 4,
    /// How often a node hands off its hints, probes silent nodes and starts anti-entropy with one peer.
    pub repair_interval: Span = Span::millis(500),
    /// The time after which a silent node is suspected. A coordinator gives up after ten timeouts.
    pub timeout: Span = Span::millis(200),
    /// Planted bugs, which test the checkers. `splitbrain list bugs` shows all.
    pub bugs: Vec<Bug> = Vec::new(),
}
}

/// What happens to concurrent writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Conflicts {
    /// All stay, until a write that has seen them replaces them.
    Siblings,
    /// Only the one with the highest wall-clock time, in milliseconds, stays.
    LastWriteWins,
}

/// Which replicas a coordinator asks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum FanOut {
    /// All n.
    All,
    /// Only r or w: itself and random others. It asks the rest after a timeout.
    Quorum,
}

/// Whether reads update outdated replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ReadRepair {
    /// Never.
    Off,
    /// After the reply to the client.
    Background,
    /// The reply waits until w nodes have what it returns.
    Blocking,
}

impl Config {
    /// The first invalid option and how to correct it, if there is one.
    pub fn complaint(&self) -> Option<String> {
        for (name, value, most, reason) in [
            ("n", self.n, super::MOST_NODES, ""),
            ("r", self.r, self.n, ", or raise n"),
            ("w", self.w, self.n, ", or raise n"),
            ("virtual-nodes", self.virtual_nodes, 256, ""),
            ("merkle-depth", self.merkle_depth, 10, ""),
        ] {
            if !(1..=most).contains(&value) {
                return Some(format!("{name} is {value}; write a number from 1 to {most}{reason}"));
            }
        }
        for (name, time) in [("repair-interval", self.repair_interval), ("timeout", self.timeout)] {
            if !(Span::millis(1)..=Span::secs(3_600)).contains(&time) {
                return Some(format!("{name} is {time}; write a time from 1ms to 1h"));
            }
        }
        (self.sessions && self.conflicts != Conflicts::Siblings)
            .then(|| "sessions need version vectors; write conflicts = \"siblings\"".into())
    }

    /// The options that a cluster of this size lowers, and those that have no effect.
    pub fn warnings(&self, nodes: u32) -> Vec<SettingWarning> {
        let small =
            format!("the cluster has only {nodes} node{}", if nodes == 1 { "" } else { "s" });
        let lowered = [("n", self.n), ("r", self.r), ("w", self.w)]
            .into_iter()
            .filter(|(_, value)| *value > nodes);
        let mut all: Vec<_> =
            lowered.map(|(key, _)| SettingWarning::changed(key, nodes, &small)).collect();
        let Config { n, r, w, .. } = self.within(nodes);
        let (everywhere, alone) =
            ("every node is a replica of every key", "each key has only one replica");
        for (key, is_ignored, why) in [
            ("sloppy", n == nodes, everywhere),
            ("virtual-nodes", n == nodes, everywhere),
            ("fan-out", r.min(w) == n, "both quorums need all replicas"),
            ("read-repair", n == 1, alone),
            ("anti-entropy", n == 1, alone),
            ("merkle-depth", n == 1 || !self.anti_entropy, "there is no anti-entropy"),
            ("timeout", nodes == 1, &small),
        ] {
            if is_ignored {
                all.push(SettingWarning::ignored(key, why));
            }
        }
        all
    }

    /// The options for a cluster of this size. Quorums that overlap still do so.
    pub fn within(&self, nodes: u32) -> Config {
        Config { n: self.n.min(nodes), r: self.r.min(nodes), w: self.w.min(nodes), ..self.clone() }
    }
}
