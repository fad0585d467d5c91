//! The snapshot algorithm as a `Protocol`: its promises and time limits.

use super::ChandyLamport;
use super::bugs::Bug;
use super::config::{Application, Config};
use super::invariants::{Channels, ConsistentCut, Money, NoPhantom, Wire};
use common::promise::CRASH_RECOVERY;
use common::{ClosedForm, Promise, Protocol, Setup};
use sim_core::fault::{FaultKind, Target};
use sim_core::{Nodes, SettingWarning, Settings, Span, Time};
use std::ops::RangeInclusive;

const WITH_FIFO: [(&str, &str); 5] = [
    ("consistent-cut", "a snapshot that has the receipt of a message also has its sending"),
    ("channel-states", "a recorded channel has exactly the messages that cross the cut"),
    ("snapshot-total", "a snapshot has all the money, at the nodes or in the channels"),
    ("no-phantom-deadlock", "a node that a snapshot shows in a deadlock waits forever"),
    ("deadlock-detected", "a snapshot shows every deadlock that existed at its start"),
];

const ALWAYS: [(&str, &str); 3] = [
    ("snapshot-ends", "after all faults have healed, every snapshot ends in time"),
    ("reliable-channels", "a channel acknowledges each message and delivers it once"),
    ("application-runs", "the application keeps running, and its state follows from its messages"),
];

impl Protocol for ChandyLamport {
    type Safety = (ConsistentCut, Money, NoPhantom, Channels, Wire);

    const ENDINGS: &'static [&'static str] = &["snapshot-ends"];

    const CLOSED_FORMS: &'static [ClosedForm] = &[ClosedForm {
        measure: "markers-per-snapshot",
        formula: "n(n - 1)",
        of: |n| n * n.saturating_sub(1),
        about: "one marker on each directed channel",
    }];

    fn about() -> &'static str {
        "consistent snapshots that count money and detect deadlocks (Chandy and Lamport, 1985)"
    }

    fn promises(config: &Config) -> Vec<Promise> {
        let mut under = CRASH_RECOVERY.to_vec();
        under.retain(|kind| !kind.is_crash() && *kind != FaultKind::Restart);
        Promise::all_under(&under, WITH_FIFO.into_iter().filter(|_| config.fifo).chain(ALWAYS))
    }

    fn applies(setup: &Setup<'_, Self>, property: &str) -> bool {
        let application = setup.config.application;
        match property {
            "catch-up" | "live-again" => false,
            "snapshot-total" => application == Application::Money,
            "no-phantom-deadlock" => application != Application::Money,
            "deadlock-detected" => application == Application::Locks,
            _ => true,
        }
    }

    fn warnings(setup: &Setup<'_, Self>) -> Vec<SettingWarning> {
        let nodes = setup.settings.nodes;
        let lowered = || {
            SettingWarning::changed(
                "initiators",
                nodes,
                &format!("the cluster has only {nodes} nodes"),
            )
        };
        Vec::from_iter((setup.config.initiators > nodes).then(lowered))
    }

    common::plants!(Bug);

    fn roles() -> Vec<(&'static str, Target)> {
        Vec::new()
    }

    fn sizes() -> RangeInclusive<u32> {
        2..=32
    }

    /// A snapshot needs every node.
    fn tolerating(faults: u32) -> u32 {
        if faults == 0 { 2 } else { u32::MAX }
    }

    fn can_go_on(nodes: &Nodes<Self>) -> bool {
        nodes.live().count() == nodes.len()
    }

    fn unfinished(
        (.., wire): &Self::Safety,
        _: &Nodes<Self>,
        before: Time,
    ) -> Vec<(&'static str, String)> {
        Vec::from_iter(wire.unfinished(before).map(|what| ("snapshot-ends", what)))
    }

    /// Two waves of markers and the parts, each with many retries.
    fn settle(config: &Config, settings: &Settings) -> Span {
        (config.retry + settings.network.longest_delay()) * 40 + Span::secs(2)
    }

    fn shortest_timer(config: &Config) -> Span {
        config.think.from.min(config.retry).min(config.interval)
    }

    fn complaint(config: &Config) -> Option<String> {
        config.complaint()
    }

    fn own_measures() -> Vec<sim_core::measure::OwnMeasure> {
        crate::measures::snapshots()
    }
}
