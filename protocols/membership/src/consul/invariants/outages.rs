//! Which nodes and clients are down or paused.

use sim_core::fault::{FaultId, FaultKind};
use sim_core::observe::FaultPhase;
use sim_core::{FaultStep, NodeId, Time, VecMap};

#[derive(Default)]
pub struct Outages {
    open: Vec<(FaultId, NodeId, Time)>,
    ended: VecMap<NodeId, Time>,
}

impl Outages {
    pub fn see(&mut self, step: &FaultStep<'_>) {
        let starts = step.phase == FaultPhase::Strikes;
        self.open.retain(|(id, one, _)| {
            let restarts = starts && step.kind == FaultKind::Restart && step.hit.contains(one);
            let ends = restarts || step.phase == FaultPhase::Heals && *id == step.id;
            self.ended.extend(ends.then_some((*one, step.at)));
            !ends
        });
        if starts && (step.kind == FaultKind::Pause || step.kind.is_crash()) {
            self.open.extend(step.hit.iter().map(|one| (step.id, *one, step.at)));
        }
    }

    /// Since when it is down or paused.
    pub fn since(&self, one: NodeId) -> Option<Time> {
        self.open.iter().find(|(_, other, _)| *other == one).map(|(.., since)| *since)
    }

    /// Whether it is down or paused, or continues only at this instant.
    pub fn hinder(&self, one: NodeId, now: Time) -> bool {
        self.since(one).is_some() || self.ended.get(&one) == Some(&now)
    }
}
