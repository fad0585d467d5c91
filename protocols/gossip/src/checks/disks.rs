//! A damaged disk excuses a violation only if a node has restarted from it.

use crate::bits::Bits;
use crate::node::{Gossip, Replica};
use sim_core::fault::FaultKind;
use sim_core::observe::FaultPhase;
use sim_core::{Cause, FaultStep, Invariant, Nodes, Step, Violation};

#[derive(Default)]
pub struct DamagedDisks {
    damaged: Bits,
    was_read: bool,
}

impl<R: Replica> Invariant<Gossip<R>> for DamagedDisks {
    const PROPERTIES: &'static [&'static str] = &[];

    #[inline]
    fn check(&mut self, _: &Nodes<Gossip<R>>, step: &Step<'_, Gossip<R>>) -> Result<(), Violation> {
        self.was_read |=
            R::DURABLE && matches!(step.cause, Cause::Boot) && self.damaged.has(step.node.0);
        Ok(())
    }

    fn fault(&mut self, nodes: &Nodes<Gossip<R>>, step: &FaultStep<'_>) {
        if step.kind.hurts_disks() && step.phase == FaultPhase::Strikes {
            for node in step.hit.iter().filter(|node| node.0 < nodes.len() as u32) {
                self.damaged.set(node.0, true);
            }
        }
    }

    fn excuses(&self, _: &str, kind: FaultKind) -> bool {
        self.was_read || !kind.hurts_disks()
    }
}
