//! Faults of disks that no node used while they lasted.

use crate::fault::FaultKind::{self, FullDisk, LyingSync, SlowDisk};
use crate::observe::{FaultPhase, FaultStep};
use crate::outcome::{NoEffect, Outcome};
use crate::process::NodeId;

#[derive(Clone, Debug, Default)]
pub(super) struct UnusedDisks {
    /// The faults that have had no effect so far, with their nodes.
    active: Vec<(NoEffect, Vec<NodeId>)>,
    healed: Vec<NoEffect>,
}

impl UnusedDisks {
    pub(crate) fn fault(&mut self, step: &FaultStep<'_>) {
        match (step.phase, step.kind) {
            (FaultPhase::Starts, kind @ (FullDisk | LyingSync | SlowDisk)) => {
                let why = "its nodes did not use their disks".to_owned();
                self.active.push((NoEffect { id: step.id, kind, why }, step.hit.to_vec()));
            }
            (FaultPhase::Heals, _) => {
                self.healed.extend(
                    self.active
                        .extract_if(.., |(fault, _)| fault.id == step.id)
                        .map(|(fault, _)| fault),
                );
            }
            _ => {}
        }
    }

    #[inline]
    pub(crate) fn has_any(&self) -> bool {
        !self.active.is_empty()
    }

    pub(crate) fn count(&self, kind: FaultKind) -> u64 {
        let all = self.healed.iter().chain(self.active.iter().map(|(fault, _)| fault));
        all.filter(|fault| fault.kind == kind).count() as u64
    }

    pub(crate) fn uses(&mut self, node: NodeId) {
        self.active.retain(|(_, nodes)| !nodes.contains(&node));
    }

    pub(crate) fn finish(self, outcome: &mut Outcome) {
        for fault in self.healed.into_iter().chain(self.active.into_iter().map(|(fault, _)| fault))
        {
            outcome.faults.no_effect.push(fault);
        }
    }
}
