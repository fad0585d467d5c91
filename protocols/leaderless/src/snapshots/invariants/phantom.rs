//! A reported deadlock is real.

use super::{Nodes, Step};
use crate::checks::appended;
use crate::snapshots::ChandyLamport;
use crate::snapshots::properties::NO_PHANTOM_DEADLOCK;
use harness::Measured;
use sim_core::outcome::Outcome;
use sim_core::{Invariant, NodeSet, Time, Violation};

/// Needs no wait-for graph: it watches whether a reported node ever runs again.
#[derive(Default)]
pub(crate) struct NoPhantom {
    reported: NodeSet,
}

impl Invariant<ChandyLamport> for NoPhantom {
    const PROPERTIES: &'static [&'static str] = &[NO_PHANTOM_DEADLOCK.name];

    fn check(&mut self, nodes: &Nodes, step: &Step<'_>) -> Result<(), Violation> {
        self.reported = appended(step).fold(self.reported, |all, new| all.or(new.deadlocked));
        let is_free =
            nodes.process(step.machine).is_some_and(|node| node.state.waits_for.is_none());
        if is_free && self.reported.contains(step.node) {
            let why = format!("a snapshot showed {} in a deadlock, but it runs again", step.node);
            return Err(NO_PHANTOM_DEADLOCK.violation(why));
        }
        Ok(())
    }

    fn add_measures(&self, _: &Nodes, _: Time, outcome: &mut Outcome) {
        outcome.count("deadlocked-nodes", self.reported.len() as u64);
    }
}
