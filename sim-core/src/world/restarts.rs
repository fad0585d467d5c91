//! Finds the crashes after which a protocol could never make progress again.
//!
//! Some protocols cannot use a node that has just restarted. In Viewstamped Replication, for example, such a node must
//! first recover its log from a majority, so a crash of the majority stops the cluster for ever. A run with such a
//! crash tests little. The world can therefore try each crash on a copy of the nodes, and skip it.

use super::World;
use crate::fault::{DiskLoss, Fault, FaultId, Lasts};
use crate::nodes::Nodes;
use crate::process::{NodeId, Process};

/// Which crashes a world may skip, and how it decides that.
#[derive(Clone, Debug)]
pub(super) struct CrashGuard<P: Process> {
    /// Faults with a lower number always occur.
    first_fault: u32,
    can_make_progress: fn(&Nodes<P>) -> bool,
    skipped: Vec<FaultId>,
    /// [`World::is_fatal`]. As a pointer, it is compiled only for the protocols that use it.
    is_fatal: fn(&World<P>, u32, &[NodeId]) -> bool,
}

impl<P: Process> World<P> {
    /// Skips each crash, from the fault with this number on, if `can_make_progress` would be false even after all
    /// nodes have restarted that ever will. Call it before [`World::start`].
    #[doc(hidden)]
    pub fn skip_fatal_crashes(&mut self, first_fault: u32, can: fn(&Nodes<P>) -> bool) {
        let skipped = Vec::new();
        self.crash_guard = Some(CrashGuard {
            first_fault,
            can_make_progress: can,
            skipped,
            is_fatal: World::is_fatal,
        });
    }

    /// The crashes that were skipped for this reason.
    #[doc(hidden)]
    pub fn skipped_crashes(&self) -> &[FaultId] {
        self.crash_guard.as_ref().map_or(&[], |guard| &guard.skipped)
    }

    /// Decides whether to skip the crash with this index in the plan, which is about to hit these nodes.
    pub(super) fn skips_crash(&mut self, index: u32, targets: &[NodeId]) -> bool {
        let is_fatal =
            self.crash_guard.as_ref().is_some_and(|guard| (guard.is_fatal)(self, index, targets));
        if is_fatal && let Some(guard) = &mut self.crash_guard {
            guard.skipped.push(self.env.faults.get(index).id);
        }
        is_fatal
    }

    fn is_fatal(&self, index: u32, targets: &[NodeId]) -> bool {
        let planned = self.env.faults.get(index);
        let Some(guard) = &self.crash_guard else { return false };
        if planned.id.fault < guard.first_fault {
            return false;
        }

        // Copy the nodes as they will be after this crash and after all restarts.
        let is_wiped = matches!(planned.fault, Fault::Crash { disk: DiskLoss::Wiped, .. });
        let mut nodes = self.only_nodes(&[]);
        for machine in 0..nodes.list.len() as u32 {
            let node = self.nodes.identity(machine);
            let is_hit = targets.contains(&node);
            nodes.list[machine as usize].process = match self.nodes.process(machine) {
                Some(process) if !is_hit => Some(super::copy(process)),
                _ if is_hit && planned.lasts == Lasts::Forever => None,
                _ if self.env.faults.stays_down(node) => None,
                _ => Some(self.nodes.boot_copy(machine, is_hit && is_wiped, self.env.now)),
            };
        }

        !(guard.can_make_progress)(&nodes)
    }
}
