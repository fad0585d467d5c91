//! A crash that a node causes: it cuts the power of another node.

use super::Cluster;
use super::schedule::Active;
use crate::fault::{DiskLoss, Fault, FaultId, Lasts, PlannedFault, Target};
use crate::process::NodeId;
use crate::random::Rng;
use crate::time::Span;

impl dyn Cluster + '_ {
    /// Crashes a node that is up, and restarts it after this time or when all faults heal. This is a part of the
    /// protocol, so it also works after all faults have healed.
    pub(crate) fn cut_power(&mut self, node: NodeId, off: Span) {
        if self.view().nodes.role(node.0).is_none() {
            return;
        }

        let env = self.env();
        env.faults.started += 1;
        let at = env.now;
        let number = env.faults.started;

        // The faults of a scenario have numbers from 1, so 0 is free for this crash.
        let id = FaultId { fault: 0, nth: number as u32 };
        let fault = Fault::Crash { nodes: vec![Target::Node(node)], disk: DiskLoss::Synced };
        let mut rng = Rng::named(env.faults.key, number);
        let words = self.inject(id, number, &fault, &vec![vec![node]], &[node], &mut rng);

        // Add the crash to the plan, so that it heals like any other fault.
        let hit = vec![(node, self.view().nodes.incarnation(node))];
        let faults = &mut self.env().faults;
        let index = faults.plan.faults.len() as u32;
        let lasts = Lasts::For(off);
        faults.plan.faults.push(PlannedFault { id, at, on: None, fault, lasts, name: None });
        faults.active.push(Active { number, index, hit, words, is_permanent: false });
        self.schedule_heal(at + off, number);
    }
}
