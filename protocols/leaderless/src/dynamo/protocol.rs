//! The Dynamo-style store as a `Protocol`: which options give which promises, and its time limits.

use super::bugs::Bug;
use super::config::{Config, Conflicts, FanOut, ReadRepair};
use super::invariants::{
    Durability, FRESH, MONOTONIC, OWN_WRITES, Reads, Repairs, Rounds, Routing, Storage, Upkeep,
    Values,
};
use super::quorum::ATTEMPTS;
use super::{Dynamo, MOST_NODES};
use crate::checks::DamagedDisks;
use crate::store::can_read;
use common::promise::CRASH_RECOVERY;
use common::{ClosedForm, Promise, Protocol, Setup};
use sim_core::fault::Target;
use sim_core::{Nodes, SettingWarning, Settings, Span, Time};
use std::ops::RangeInclusive;

impl Protocol for Dynamo {
    type Safety = (
        Durability,
        Reads<FRESH>,
        Reads<OWN_WRITES>,
        Reads<MONOTONIC>,
        Values,
        Storage,
        Routing,
        Rounds,
        Upkeep,
        DamagedDisks,
        Repairs,
    );

    const ENDINGS: &'static [&'static str] = &["replicas-converge", "hints-delivered"];

    const CLOSED_FORMS: &'static [ClosedForm] = &[ClosedForm {
        measure: "messages-per-op",
        formula: "2(n - 1)",
        of: |n| 2 * n.saturating_sub(1),
        about: "a get or put without repairs, if every node is a replica (section 4.5)",
    }];

    fn about() -> &'static str {
        "store without a leader: quorums, siblings, hints and anti-entropy (DeCandia et al., 2007)"
    }

    fn promises(config: &Config) -> Vec<Promise> {
        let siblings = config.conflicts == Conflicts::Siblings;
        let overlap = siblings && !config.sloppy && config.r + config.w > config.n;
        let writes_back = overlap && config.read_repair == ReadRepair::Blocking;
        let promises = [
            (
                siblings,
                "no-lost-write",
                "an acknowledged write stays until a write that has seen it replaces it",
            ),
            (true, "true-siblings", "no version is stored beside one that its writer had read"),
            (
                overlap,
                "fresh-reads",
                "a read reflects all writes that were acknowledged before it started",
            ),
            (
                overlap || config.sessions,
                "read-your-writes",
                "a read reflects the acknowledged writes of its own client",
            ),
            (
                writes_back || config.sessions,
                "monotonic-reads",
                "a read reflects everything that its client has read before",
            ),
            (
                config.anti_entropy,
                "replicas-converge",
                "after all faults have healed, all replicas of a key get each other's versions",
            ),
            (
                true,
                "hints-delivered",
                "after all faults have healed, each replica gets what substitutes accepted for it",
            ),
            (true, "valid-values", "versions and replies have the values that clients wrote"),
            (true, "versions-stored", "a node keeps each version that reaches it, or a newer one"),
            (
                true,
                "requests-routed",
                "requests go to replicas that answer, and silent nodes are probed",
            ),
            (
                true,
                "quorum-rounds",
                "a coordinator asks enough nodes, waits for its quorum, and retries",
            ),
            (
                config.read_repair != ReadRepair::Off,
                "reads-repair",
                "a read repairs the outdated replicas that answered it",
            ),
            (
                true,
                "background-work",
                "handoffs, anti-entropy and compaction run in their intervals",
            ),
            (true, "live-again", "after all faults have healed, new requests succeed in time"),
        ];
        let given = promises.into_iter().filter(|(is_given, ..)| *is_given);
        Promise::all_under(CRASH_RECOVERY, given.map(|(_, property, words)| (property, words)))
    }

    fn applies(setup: &Setup<'_, Self>, property: &str) -> bool {
        let config = setup.config.within(setup.settings.nodes);
        let asks_others = |quorum| config.n > 1 && (quorum > 1 || config.fan_out == FanOut::All);
        let reads = || setup.clients.is_some_and(can_read);
        match property {
            "catch-up" => false,
            "true-siblings" => config.conflicts == Conflicts::Siblings,
            "fresh-reads" | "read-your-writes" | "monotonic-reads" => reads(),
            "hints-delivered" => config.sloppy && config.n < setup.settings.nodes,
            "replicas-converge" => config.n > 1,
            "quorum-rounds" => asks_others(config.r.max(config.w)),
            "reads-repair" => {
                config.read_repair != ReadRepair::Off && asks_others(config.r) && reads()
            }
            _ => true,
        }
    }

    fn warnings(setup: &Setup<'_, Self>) -> Vec<SettingWarning> {
        setup.config.warnings(setup.settings.nodes)
    }

    common::plants!(Bug, unmasked);

    fn roles() -> Vec<(&'static str, Target)> {
        Vec::new()
    }

    fn sizes() -> RangeInclusive<u32> {
        1..=MOST_NODES
    }

    /// Every key needs its quorums. A session can need a version that only one node has.
    fn can_go_on(nodes: &Nodes<Self>) -> bool {
        let Some((_, Dynamo { config, .. })) = nodes.live().next() else { return false };
        let down = nodes.len().saturating_sub(nodes.live().count());
        let candidates = if config.sloppy { nodes.len() } else { config.n as usize };
        down == 0 || !config.sessions && down + config.r.max(config.w) as usize <= candidates
    }

    fn unfinished(
        (.., repairs): &Self::Safety,
        nodes: &Nodes<Self>,
        before: Time,
    ) -> Vec<(&'static str, String)> {
        repairs.unfinished(nodes, before)
    }

    /// Old rounds end, and each node has ten turns with each peer, because one lost message ends an exchange.
    fn settle(config: &Config, settings: &Settings) -> Span {
        let hop = settings.network.longest_delay() + settings.costs.sync.to;
        let turns = if config.anti_entropy { 10 * u64::from(settings.nodes) } else { 10 };
        config.timeout * ATTEMPTS
            + config.repair_interval * turns
            + hop * u64::from(config.merkle_depth + 10)
            + Span::secs(2)
    }

    fn shortest_timer(config: &Config) -> Span {
        config.timeout.min(config.repair_interval)
    }

    fn complaint(config: &Config) -> Option<String> {
        config.complaint()
    }

    fn own_measures() -> Vec<sim_core::measure::OwnMeasure> {
        crate::measures::dynamo()
    }
}
