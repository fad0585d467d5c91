//! Zab's entry in the catalogue of protocols.

use super::bugs::Bug;
use super::config::Config;
use super::config::Reads;
use super::{Zab, promises};
use checkers::Model;
use common::ClosedForm;
use common::Setup;
use common::planted::{plants, unknown_bug};
use common::promise::Promise;
use common::protocol::Protocol;
use sim_core::{Added, NodeSet, Nodes, SettingWarning, Settings, Span};
use std::ops::RangeInclusive;

impl<S: Model> Protocol for Zab<S> {
    type Safety = super::invariants::Invariants;

    #[rustfmt::skip]
    const TESTED_BY: &'static [(&'static str, &'static [&'static str])] = &[
        ("leads", &["single-leader", "epoch-monotonicity", "synchronisation"]),
        ("commits", &["integrity", "primary-order", "durability", "total-order", "primary-integrity"]),
        ("commits", &["replay-determinism"]),
        ("executes", &["exactly-once"]),
        ("reads", &["read-confirmation"]),
    ];

    const CLOSED_FORMS: &'static [ClosedForm] = &[
        ClosedForm {
            measure: "messages-per-op",
            formula: "3(n - 1)",
            of: |n| 3 * n.saturating_sub(1),
            about: "a write: PROPOSAL to all others, ACK from each, and COMMIT to all (\"Zab\", section IV, phase 3)",
        },
        ClosedForm {
            measure: "syncs-per-op",
            formula: "n",
            of: |n| n,
            about: "a write: every server logs it before it acknowledges it (\"Zab\", section IV, phase 3)",
        },
    ];

    fn about() -> &'static str {
        "the atomic broadcast of ZooKeeper (Junqueira, Reed and Serafini, 2011)"
    }

    fn promises(config: &Config) -> Vec<Promise> {
        promises::promises(config)
    }

    fn applies(setup: &Setup<'_, Self>, property: &str) -> bool {
        match property {
            "exactly-once" => setup.calls(|op| !S::is_read(op)),
            "read-confirmation" => setup.config.reads == Reads::Sync && setup.calls(S::is_read),
            _ => true,
        }
    }

    fn warnings(setup: &Setup<'_, Self>) -> Vec<SettingWarning> {
        let most = setup.settings.nodes.saturating_sub(1);
        let lowered = || SettingWarning::changed("observers", most, "at least one node must vote");
        Vec::from_iter((setup.config.observers > most).then(lowered))
    }

    fn derive(config: &Config, added: Added) -> Added {
        super::added::derive(config, added)
    }

    plants!(Bug, unmasked);

    fn service_bugs(config: &mut Config) -> Option<&mut Vec<String>> {
        Some(&mut config.service_bugs)
    }

    fn implied_by(property: &str) -> &'static [&'static str] {
        promises::implied_by(property)
    }

    fn sizes() -> RangeInclusive<u32> {
        1..=101
    }

    /// The cluster can make progress if a majority of the voters is up.
    fn can_go_on(nodes: &Nodes<Self>) -> bool {
        let up: NodeSet = nodes.live().map(|(machine, _)| nodes.identity(machine)).collect();
        nodes.live().next().is_some_and(|(_, zab)| zab.voters().has_majority_in(up))
    }

    fn settle(config: &Config, settings: &Settings) -> Span {
        let delay = longest_trip(settings);
        promises::settle(config, delay, settings.costs.sync.to).in_tenths()
    }

    /// The leader sends everything that a follower lacks at once.
    fn bring_up(_: &Config, settings: &Settings, slots: u64) -> Span {
        (settings.costs.message * 2 * slots).in_tenths()
    }

    fn shortest_timer(config: &Config) -> Span {
        config.ping().min(config.finalize_wait)
    }

    fn complaint(config: &Config) -> Option<String> {
        unknown_bug::<S>(&config.service_bugs).or_else(|| config.complaint())
    }
}

/// The longest time that a message takes, including the wait behind other messages at its receiver.
fn longest_trip(settings: &Settings) -> Span {
    settings.network.longest_delay() + settings.costs.message * 64
}
