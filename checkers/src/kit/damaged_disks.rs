//! Decides whether a damaged disk can have caused a violation.

use sim_core::fault::FaultKind;
use sim_core::observe::FaultPhase;
use sim_core::{Cause, FaultStep, Invariant, NodeId, Nodes, Process, Step, Violation};
use std::collections::BTreeSet;

/// Lets a damaged disk [excuse](Invariant::excuses) a violation only if a node has restarted from it.
///
/// Normally, any fault that a promise does not cover turns a violation into "not promised". But a node reads its disk
/// only when it starts, so damage without a restart changes nothing. Add this to the invariants of a protocol, as in
/// `type Safety = (OneToken, DamagedDisks)`, and such a violation still fails the run. It checks no property itself.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct DamagedDisks {
    /// A `NodeSet` is too small for large clusters.
    damaged: BTreeSet<NodeId>,
    was_read: bool,
}

impl<P: Process> Invariant<P> for DamagedDisks {
    const PROPERTIES: &'static [&'static str] = &[];

    #[inline]
    fn check(&mut self, _: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        self.was_read |= matches!(step.cause, Cause::Boot) && self.damaged.contains(&step.node);
        Ok(())
    }

    fn fault(&mut self, _: &Nodes<P>, step: &FaultStep<'_>) {
        if step.kind.loses_synced_data() && step.phase == FaultPhase::Starts {
            self.damaged.extend(step.hit);
        }
    }

    fn excuses(&self, _: &str, kind: FaultKind) -> bool {
        self.was_read || !kind.loses_synced_data()
    }
}
