//! The promises of lease leadership.

use super::bugs::Bug;
use super::checks::grants::{Grants, RULES};
use super::checks::leaders::Leaders;
use super::checks::power::{POWERED_OFF, Power};
use super::checks::terms::{Terms, VALID_GRANT};
use super::{Config, Fencing, GRANTOR, Node, SWITCH, SwitchOptions};
use crate::properties::FENCED;
use common::promise::CRASH_RECOVERY;
use common::{Promise, Protocol, Setup};
use sim_core::fault::{FaultKind, Role, Target};
use sim_core::{Added, Chance, Nodes, SettingWarning, Settings, Span, Time};
use std::ops::RangeInclusive;

const EXCLUSIVE: (&str, &str) =
    ("mutual-exclusion", "two nodes never believe at the same time that they lead");

impl Protocol for Node {
    type Safety = (Leaders, Grants, Terms, Power);

    const ENDINGS: &'static [&'static str] = &["writes-again"];

    fn about() -> &'static str {
        "leadership by a lease, with fencing tokens or STONITH (Gray and Cheriton, 1989)"
    }

    fn promises(config: &Config) -> Vec<Promise> {
        let mut in_time = CRASH_RECOVERY.to_vec();
        in_time.retain(|kind| !matches!(kind, FaultKind::Pause | FaultKind::SlowNode));
        let mut others = vec![
            ("writes-again", "after all faults have healed, a leader writes to the storage"),
            RULES,
            VALID_GRANT,
        ];
        others
            .extend((config.fencing == Fencing::Token).then_some((FENCED.property, FENCED.words)));
        [Promise::all_under(&in_time, [EXCLUSIVE]), Promise::all_under(CRASH_RECOVERY, others)]
            .concat()
    }

    /// A switch that really cuts the power also stops a leader that is too slow to notice the end of its lease.
    fn promises_with(config: &Config, added: &Added) -> Vec<Promise> {
        let mut all = Self::promises(config);
        let Some(switch) = SwitchOptions::wanted(config, added) else { return all };
        if switch.switch_ignores != Chance::NEVER {
            all.retain(|promise| promise.property != "writes-again");
        }
        if switch.false_success == Chance::NEVER {
            all.retain(|promise| promise.property != EXCLUSIVE.0);
            all.splice(..0, Promise::all_under(CRASH_RECOVERY, [EXCLUSIVE, POWERED_OFF]));
        }
        all
    }

    fn applies(setup: &Setup<'_, Self>, property: &str) -> bool {
        match property {
            "linearizable" | "live-again" | "catch-up" => false,
            _ if property == POWERED_OFF.0 => has_switch(setup),
            _ => true,
        }
    }

    fn warnings(setup: &Setup<'_, Self>) -> Vec<SettingWarning> {
        let is_stonith = setup.config.fencing == Fencing::Stonith;
        let is_wanted = SwitchOptions::wanted(setup.config, setup.added).is_some();
        let details = "switch-time reboot-time switch-ignores false-success";
        SettingWarning::all_ignored(&[
            (
                !is_stonith,
                "power-off power-switch",
                "only the fencing `stonith` has a power switch",
            ),
            (is_wanted && !has_switch(setup), "power-switch", "the switch needs at least 3 nodes"),
            (!has_switch(setup), details, "the cluster has no `power-switch`"),
        ])
    }

    common::plants!(Bug);

    fn roles() -> Vec<(&'static str, Target)> {
        vec![
            ("leader", Target::The(Role::Leader)),
            ("a-follower", Target::A(Role::Follower)),
            ("followers", Target::Every(Role::Follower)),
            ("grantor", Target::Node(GRANTOR)),
        ]
    }
    fn sizes() -> RangeInclusive<u32> {
        2..=101
    }
    /// The grantor, and one candidate that is left.
    fn tolerating(faults: u32) -> u32 {
        faults.saturating_add(2)
    }
    fn can_go_on(nodes: &Nodes<Self>) -> bool {
        let Some(Node::Grantor(grantor)) = nodes.process(GRANTOR.0) else { return false };
        let has_candidate = nodes.live().any(|(_, node)| matches!(node, Node::Candidate(_)));
        has_candidate && (!grantor.has_switch || nodes.process(SWITCH.0).is_some())
    }
    fn unfinished(
        (leaders, ..): &Self::Safety,
        _: &Nodes<Self>,
        healed: Time,
    ) -> Vec<(&'static str, String)> {
        Vec::from_iter(
            (leaders.last_write <= healed).then(|| ("writes-again", "no leader wrote".to_owned())),
        )
    }
    /// A late request can get a lease that no node uses, so there is time for several.
    fn settle(config: &Config, settings: &Settings) -> Span {
        let trips = settings.network.longest_delay() * 3 + settings.costs.sync.to * 2;
        ((config.lease + config.power_off + config.retry + config.work.to + trips) * 4).in_tenths()
    }
    /// Each of these leases can end with a power cut.
    fn settle_with(config: &Config, added: &Added, settings: &Settings) -> Span {
        let cut = SwitchOptions::of(config, added, settings.nodes).map_or(Span::ZERO, |switch| {
            switch.switch_time.to + switch.reboot_time + settings.network.longest_delay() * 2
        });
        (Self::settle(config, settings) + cut * 4).in_tenths()
    }
    fn shortest_timer(config: &Config) -> Span {
        config.shortest()
    }
    fn drift_bound(config: &Config, property: &str) -> Option<u32> {
        (property == "mutual-exclusion").then_some(config.drift_ppm)
    }
    fn complaint(config: &Config) -> Option<String> {
        config.complaint()
    }

    fn own_measures() -> Vec<sim_core::measure::OwnMeasure> {
        common::lock_measures()
    }
}

fn has_switch(setup: &Setup<'_, Node>) -> bool {
    SwitchOptions::of(setup.config, setup.added, setup.settings.nodes).is_some()
}
