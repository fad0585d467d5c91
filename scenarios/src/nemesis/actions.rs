//! The actions of real servers as random faults.

use super::between;
use super::draft::{Draft, Setup, fault_of};
use crate::format::{FaultKinds, FaultLine, What};
use sim_core::fault::FaultKind::{self, Command, Crash, Cut, Kill};
use sim_core::fault::{Fault, Lasts, Target};
use sim_core::{Rng, Span};

/// The faults that interrupt an action.
const INTERRUPTIONS: [FaultKind; 3] = [Kill, Crash, Cut];

impl Setup<'_> {
    /// Returns the actions that a seed can draw, each with its nodes.
    pub(super) fn random_actions(&self) -> Vec<(String, Vec<Target>)> {
        // Draw none if the nemesis excludes commands, or has a list of kinds without them.
        let (has_list, is_listed) = match &self.nemesis.kinds {
            FaultKinds::These(kinds) => (true, kinds.contains(&Command)),
            _ => (false, false),
        };
        if self.nemesis.except.contains(&Command) || (has_list && !is_listed) {
            return Vec::new();
        }

        // If a written fault removes a node, no random action may remove another.
        let services = self.cluster.services();
        let removes = |line: &FaultLine| match &line.what {
            What::Fixed(Fault::Command { run, .. }) => services.removals.contains(run),
            _ => false,
        };
        let has_removal = self.scenario.is_some_and(|scenario| scenario.faults.iter().any(removes));

        let mut all = Vec::new();
        for name in &services.actions {
            if has_removal && services.removals.contains(name) {
                continue;
            }

            // Use the nodes that the action names for random use. Use other actions only if `kinds` names commands.
            let mut targets = self.targets();
            let random_use = services.random_actions.iter().find(|(action, _)| action == name);
            if let Some((_, nodes)) = random_use {
                targets
                    .retain(|target| matches!(target, Target::Node(node) if nodes.contains(node)));
            } else if !is_listed {
                continue;
            }
            if !targets.is_empty() {
                all.push((name.clone(), targets));
            }
        }
        all
    }
}

impl Draft<'_> {
    /// Runs one to four actions at random times and nodes. A fault interrupts about half of them.
    pub(super) fn run_actions(&mut self, rng: &mut Rng) {
        let removals = self.cluster.services().removals;
        let mut actions = self.random_actions();

        for _ in 0..between(1, 4, rng) {
            let Some((run, nodes)) = actions.get(rng.index(actions.len())).cloned() else { return };

            // Draw at most one removal of a node, because most systems allow one change of their members at a time.
            if removals.contains(&run) {
                actions.retain(|(name, _)| !removals.contains(name));
            }

            // Run the action at one of its nodes, between 15 and 75 % of the duration.
            let at = self.time(15, 75, rng);
            let node = nodes[rng.index(nodes.len())].clone();
            let mut command = fault_of(Command, vec![node.clone()]);
            if let Fault::Command { run: name, .. } = &mut command {
                *name = run;
            }
            self.add(at, None, command, Lasts::UntilHealed);

            // Interrupt half of the actions with a fault soon after their start, at their node or at the leader.
            let kinds = self.allowed_of(&INTERRUPTIONS);
            if !kinds.is_empty() && rng.below(2) == 0 {
                let longest = Span::millis([10, 100, 1_000][rng.index(3)]);
                let victim = if rng.below(2) == 0 { node } else { self.leader() };
                let fault = fault_of(kinds[rng.index(kinds.len())], vec![victim]);
                let lasts = Lasts::For(self.nemesis.lasts.draw(rng));
                self.add(at + rng.within(Span::ZERO, longest), None, fault, lasts);
            }
        }
    }
}
