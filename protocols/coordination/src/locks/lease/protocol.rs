//! The promises of lease leadership.

use super::bugs::Bug;
use super::checks::grants::{Grants, RULES};
use super::checks::leaders::Leaders;
use super::checks::terms::{Terms, VALID_GRANT};
use super::{Config, Fencing, GRANTOR, Node};
use crate::properties::FENCED;
use common::promise::CRASH_RECOVERY;
use common::{Promise, Protocol, Setup};
use sim_core::fault::{FaultKind, Role, Target};
use sim_core::{Nodes, SettingWarning, Settings, Span, Time};
use std::ops::RangeInclusive;

impl Protocol for Node {
    type Safety = (Leaders, Grants, Terms);

    const ENDINGS: &'static [&'static str] = &["writes-again"];

    fn about() -> &'static str {
        "leadership by a lease, with fencing tokens or STONITH (Gray and Cheriton, 1989)"
    }

    fn promises(config: &Config) -> Vec<Promise> {
        let mut in_time = CRASH_RECOVERY.to_vec();
        in_time.retain(|kind| !matches!(kind, FaultKind::Pause | FaultKind::SlowNode));
        let exclusive =
            ("mutual-exclusion", "two nodes never believe at the same time that they lead");
        let mut others = vec![
            ("writes-again", "after all faults have healed, a leader writes to the storage"),
            RULES,
            VALID_GRANT,
        ];
        others
            .extend((config.fencing == Fencing::Token).then_some((FENCED.property, FENCED.words)));
        [Promise::all_under(&in_time, [exclusive]), Promise::all_under(CRASH_RECOVERY, others)]
            .concat()
    }

    fn applies(_: &Setup<'_, Self>, property: &str) -> bool {
        !["linearizable", "live-again", "catch-up"].contains(&property)
    }

    fn warnings(setup: &Setup<'_, Self>) -> Vec<SettingWarning> {
        let ignored = || {
            SettingWarning::ignored("power-off", "only the fencing `stonith` has a power switch")
        };
        Vec::from_iter((setup.config.fencing != Fencing::Stonith).then(ignored))
    }

    common::plants!(Bug);

    fn roles() -> Vec<(&'static str, Target)> {
        vec![("leader", Target::The(Role::Leader)), ("grantor", Target::Node(GRANTOR))]
    }
    fn sizes() -> RangeInclusive<u32> {
        2..=101
    }
    /// The grantor, and one candidate that is left.
    fn tolerating(faults: u32) -> u32 {
        faults.saturating_add(2)
    }
    fn can_go_on(nodes: &Nodes<Self>) -> bool {
        nodes.process(GRANTOR.0).is_some() && nodes.live().count() > 1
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
