//! Multi-Paxos's entry in the catalogue of protocols.

use super::bugs::Bug;
use super::config::Config;
use super::config::Reads;
use super::{MultiPaxos, promises};
use checkers::Model;
use common::ClosedForm;
use common::Setup;
use common::plants;
use common::promise::Promise;
use common::protocol::Protocol;
use sim_core::{NodeSet, Nodes, SettingWarning, Settings, Span};
use std::ops::RangeInclusive;

impl<S: Model> Protocol for MultiPaxos<S> {
    type Safety = super::invariants::Invariants;

    #[rustfmt::skip]
    const TESTED_BY: &'static [(&'static str, &'static [&'static str])] = &[
        ("campaigns", &["ballot-uniqueness", "promise-integrity"]),
        ("commits", &["agreement", "validity", "learner-consistency", "proposal-rule"]),
        ("commits", &["prefix-execution", "state-equality", "reconfiguration-window"]),
        ("executes", &["exactly-once"]),
        ("leases", &["lease-disjointness"]),
    ];

    const CLOSED_FORMS: &'static [ClosedForm] = &[ClosedForm {
        measure: "messages-per-op",
        formula: "2(n - 1)",
        of: |n| 2 * n.saturating_sub(1),
        about: "a write under a stable leader: Accept to all others, Accepted from each (Lamport 2001, section 3)",
    }];

    fn about() -> &'static str {
        "replicated log: a stable leader gets a majority to choose each slot (Lamport, 1998 and 2001)"
    }

    fn promises(config: &Config) -> Vec<Promise> {
        promises::promises(config)
    }

    fn voters(nodes: &Nodes<Self>) -> Option<NodeSet> {
        let newest = nodes.live().map(|(_, server)| server.memberships.newest());
        newest.max_by_key(|(slot, _)| *slot).map(|(_, acceptors)| *acceptors)
    }

    fn applies(setup: &Setup<'_, Self>, property: &str) -> bool {
        match property {
            "exactly-once" => setup.calls(|op| !S::is_read(op)),
            "lease-disjointness" => setup.config.reads == Reads::Lease,
            _ => true,
        }
    }

    fn warnings(setup: &Setup<'_, Self>) -> Vec<SettingWarning> {
        setup.config.warnings(setup.settings.nodes)
    }

    plants!(Bug, unmasked);

    fn implied_by(property: &str) -> &'static [&'static str] {
        promises::implied_by(property)
    }

    fn sizes() -> RangeInclusive<u32> {
        1..=101
    }

    /// The cluster can make progress if a majority of the acceptors is up. This must hold for the acceptors of the
    /// next slot and for the newest ones, as the most advanced server knows them.
    fn can_go_on(nodes: &Nodes<Self>) -> bool {
        let up: NodeSet = nodes.live().map(|(machine, _)| nodes.identity(machine)).collect();
        let ahead = nodes.live().map(|(_, server)| server).max_by_key(|server| server.executed());
        ahead.is_some_and(|server| {
            let memberships = server.memberships();
            [memberships.of(server.executed() + 1), memberships.newest().1]
                .into_iter()
                .all(|acceptors| acceptors.has_majority_in(up))
        })
    }

    fn settle(config: &Config, settings: &Settings) -> Span {
        let delay = longest_trip(settings);
        promises::settle(config, delay, settings.costs.sync.to).in_tenths()
    }

    fn bring_up(config: &Config, settings: &Settings, slots: u64) -> Span {
        let delay = longest_trip(settings);
        promises::bring_up(config, delay, settings.costs.sync.to, slots).in_tenths()
    }

    fn shortest_timer(config: &Config) -> Span {
        config.heartbeat.min(config.election_timeout.from)
    }

    fn drift_bound(config: &Config, property: &str) -> Option<u32> {
        promises::drift_bound(config, property)
    }

    fn complaint(config: &Config) -> Option<String> {
        config.complaint()
    }
}

/// The longest time that a message takes, including the wait behind other messages at its receiver.
fn longest_trip(settings: &Settings) -> Span {
    settings.network.longest_delay() + settings.costs.message * 64
}
