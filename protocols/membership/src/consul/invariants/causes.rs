//! Only servers have a disk, and only their clocks measure leases, sessions and lock-delays.

use super::Places;
use crate::consul::Agent;
use crate::consul::config::DRIFT;
use crate::properties::*;
use crate::swim::LIST_PROMISES;
use sim_core::Property;
use sim_core::fault::FaultKind;
use sim_core::{Cause, FaultStep, Invariant, NodeId, Nodes, Span, Step, Time, Violation};

/// The properties that do not depend on the catalog, in addition to those of the member lists.
const WITHOUT_CATALOG: [Property; 8] = [
    SWIM_RULES,
    TRUTHFUL_CHECKS,
    CHECKS_REPORTED,
    REQUESTS_ROUTED,
    SEPARATE_CATALOGS,
    APPLICATION_RULES,
    LOCK_RECIPE,
    FENCED,
];

/// Decides what the faults of disks and clocks excuse.
#[derive(Default)]
pub(crate) struct Causes {
    places: Option<Places>,
    has_bad_clock: bool,
    has_bad_disk: bool,
    /// A worker measures `holder-timeout` on its own clock.
    has_drifting_client: bool,
}

impl Causes {
    fn look_at(&mut self, node: NodeId, nodes: &Nodes<Agent>, at: Time, hurts_disk: bool) {
        if self.places.is_some_and(|places| places.is_server(node)) {
            let second = nodes.clock(node.0, at + Span::secs(1)) - nodes.clock(node.0, at);
            self.has_bad_clock |= second.0.abs_diff(Span::secs(1).0) > Span::micros(DRIFT.into()).0;
            self.has_bad_disk |= hurts_disk;
        }
    }
}

impl Invariant<Agent> for Causes {
    const PROPERTIES: &'static [&'static str] = &[];

    fn check(&mut self, nodes: &Nodes<Agent>, step: &Step<'_, Agent>) -> Result<(), Violation> {
        if let (Cause::Boot, Some(agent)) = (&step.cause, nodes.process(step.machine)) {
            self.places = Some(Places::new(&agent.config, nodes.len()));
            self.look_at(step.node, nodes, step.at, false);
        }
        Ok(())
    }

    fn fault(&mut self, nodes: &Nodes<Agent>, step: &FaultStep<'_>) {
        self.has_drifting_client |=
            step.kind == FaultKind::ClockDrift && step.hit.iter().any(|node| node.is_client());
        step.hit
            .iter()
            .for_each(|node| self.look_at(*node, nodes, step.at, step.kind.loses_synced_data()));
    }

    fn excuses(&self, property: &str, kind: FaultKind) -> bool {
        let needs_catalog =
            LIST_PROMISES.iter().chain(&WITHOUT_CATALOG).all(|promise| promise.name != property);
        match kind {
            FaultKind::ClockDrift => {
                self.has_bad_clock || self.has_drifting_client && property == MUTUAL_EXCLUSION.name
            }
            _ if kind.loses_synced_data() => self.has_bad_disk && needs_catalog,
            _ => true,
        }
    }
}
