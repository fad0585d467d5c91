//! The promises of lease leadership, and their checks.

use super::bugs::Bug;
use super::{Config, Fencing, GRANTOR, Node};
use crate::properties::FENCED;
use crate::resources::LOCK;
use checkers::model::ClientCheck;
use checkers::model::parley::Parley;
use checkers::safety::Locks;
use common::promise::CRASH_RECOVERY;
use common::{Promise, Protocol};
use sim_core::context::Kinds;
use sim_core::fault::{FaultKind, Role, Target};
use sim_core::observe::FaultPhase;
use sim_core::{Fact, FaultStep, Invariant, Nodes, Settings, Span, Step, Time, Violation};
use std::ops::RangeInclusive;

/// The checks of a lock whose holders are nodes.
#[derive(Default)]
pub struct Leaders {
    locks: Locks,
    reported: usize,
    last_write: Time,
}

impl Invariant<Node> for Leaders {
    const PROPERTIES: &'static [&'static str] = &["mutual-exclusion", "fenced"];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    fn check(&mut self, _: &Nodes<Node>, step: &Step<'_, Node>) -> Result<(), Violation> {
        for fact in step.facts() {
            self.locks.claim(step.node, step.at, step.number, fact);
            if let Fact::Writes { .. } = fact {
                self.last_write = step.at;
            }
        }
        let new = ClientCheck::<Parley>::found(&self.locks).into_iter().nth(self.reported);
        self.reported += usize::from(new.is_some());
        new.map_or(Ok(()), |found| Err(found.violation))
    }

    /// A node that has crashed believes nothing.
    fn fault(&mut self, _: &Nodes<Node>, step: &FaultStep<'_>) {
        if step.kind.is_crash() && step.phase == FaultPhase::Strikes {
            let leaves = Fact::Leaves { lock: LOCK, token: 0 };
            step.hit.iter().for_each(|node| self.locks.claim(*node, step.at, step.number, &leaves));
        }
    }
}

impl Protocol for Node {
    type Safety = (Leaders,);

    const ENDINGS: &'static [&'static str] = &["writes-again"];

    fn about() -> &'static str {
        "leadership by a lease, with fencing tokens or STONITH (Gray and Cheriton, 1989)"
    }

    fn promises(config: &Config) -> Vec<Promise> {
        let mut in_time = CRASH_RECOVERY.to_vec();
        in_time.retain(|kind| !matches!(kind, FaultKind::Pause | FaultKind::SlowNode));
        let exclusive =
            ("mutual-exclusion", "two nodes never believe at the same time that they lead");
        let mut others =
            vec![("writes-again", "after all faults have healed, a leader writes to the storage")];
        others
            .extend((config.fencing == Fencing::Token).then_some((FENCED.property, FENCED.words)));
        [Promise::all_under(&in_time, [exclusive]), Promise::all_under(CRASH_RECOVERY, others)]
            .concat()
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
        (leaders,): &(Leaders,),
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
