//! The faults that have started and not healed.

use sim_core::fault::{Disturbs, FaultId, FaultKind};
use sim_core::observe::FaultPhase;
use sim_core::{FaultStep, NodeId};

#[derive(Clone, Debug, Default)]
pub(crate) struct Faults(Vec<(FaultId, FaultKind, Vec<NodeId>)>);

impl Faults {
    pub(crate) fn observe(&mut self, step: &FaultStep<'_>) {
        match step.phase {
            FaultPhase::Starts if step.kind.lasts() => {
                self.0.push((step.id, step.kind, step.hit.to_vec()))
            }
            FaultPhase::Starts if step.kind == FaultKind::Restart => {
                let crashes = self.0.iter_mut().filter(|(_, kind, _)| kind.is_crash());
                crashes.for_each(|(.., hit)| {
                    hit.retain(|node| !node.is_client() || !step.hit.contains(node))
                });
            }
            FaultPhase::Heals => self.0.retain(|(id, ..)| *id != step.id),
            _ => {}
        }
    }

    /// Whether a client is paused or down.
    pub(crate) fn is_paused(&self, client: NodeId) -> bool {
        let stops = |kind: FaultKind| kind == FaultKind::Pause || kind.is_crash();
        self.0.iter().any(|(_, kind, hit)| stops(*kind) && hit.contains(&client))
    }

    /// Whether a fault can disturb processes that are up and not paused, or their messages.
    pub(crate) fn disturb_others(&self) -> bool {
        self.0.iter().any(|(_, kind, _)| {
            *kind != FaultKind::Pause && !kind.is_crash() && kind.disturbs() != Disturbs::Clock
        })
    }

    pub(crate) fn hit(&self, process: NodeId) -> bool {
        self.0.iter().any(|(.., hit)| hit.contains(&process))
    }
}
