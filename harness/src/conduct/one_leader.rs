//! Checks that at most one node leads, even during an election.
//!
//! A crash cannot lead to two leaders. A restart can, until the others have noticed the node.

use super::Check;
use checkers::properties::ONE_LEADER;
use checkers::safety::Elects;
use sim_core::{Cause, Evidence, Invariant, Machine, NodeId, Nodes, Step, Time, Violation};

/// At most one node leads, except for [a short time](Elects::noticing) after a restart of one of two leaders.
///
/// Two leaders during a cut violate it. The protocol's promises decide whether that counts.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct OneLeader {
    /// The restarted nodes, and until when the others need not have noticed each of them.
    unnoticed: Vec<(Machine, Time)>,
    steps: u64,
}

impl<P: Elects> Invariant<P> for OneLeader {
    const PROPERTIES: &'static [&'static str] = &[ONE_LEADER.name];

    fn check(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        self.step(nodes, step).map_or(Ok(()), |why| Err(ONE_LEADER.violation(why)))
    }
    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == ONE_LEADER.name).then(|| Check::<P>::evidence(self))
    }
}

impl OneLeader {
    /// Gives the other nodes until `deadline` to notice that a machine has restarted.
    fn note_restart(
        &mut self,
        restarted: Machine,
        deadline: Time,
        leads: impl Fn(Machine) -> bool,
    ) {
        self.unnoticed.retain(|(machine, _)| *machine != restarted);

        // Extend the time of nodes that restarted just before, because this restart can delay their election.
        for (machine, until) in &mut self.unnoticed {
            if !leads(*machine) {
                *until = deadline;
            }
        }
        self.unnoticed.push((restarted, deadline));
    }

    /// Returns whether the other nodes have had time to notice the last restart of a machine.
    fn is_noticed(&self, machine: Machine) -> bool {
        self.unnoticed.iter().all(|(other, _)| *other != machine)
    }
}

impl<P: Elects> Check<P> for OneLeader {
    /// Reports two nodes that lead at the same time, unless one of them has just restarted.
    fn step(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Option<String> {
        let node = nodes.process(step.machine)?;
        let leads = |machine| {
            nodes.process(machine).is_some_and(|process| process.leader() == Some(NodeId(machine)))
        };

        // Track recent restarts, because a restarted node may lead beside another until the others have noticed it.
        // The first steps of a run start the nodes, and are no restarts.
        self.unnoticed.retain(|(_, until)| step.at <= *until);
        let is_restart = matches!(step.cause, Cause::Boot) && step.number > nodes.len() as u64;
        if is_restart {
            self.note_restart(step.machine, step.at + node.noticing(), leads);
        }

        // Check only the steps of a leader that has not just restarted.
        if node.leader() != Some(step.node) || !self.is_noticed(step.machine) {
            return None;
        }
        self.steps += 1;

        // Look for a second leader of this kind.
        let is_rival = |other| other != step.machine && leads(other) && self.is_noticed(other);
        let (other, _) = nodes.live().find(|(machine, _)| is_rival(*machine))?;
        Some(format!(
            "{} and {} lead at the same time, although neither has just restarted",
            step.node,
            NodeId(other)
        ))
    }

    fn evidence(&self) -> Evidence {
        Evidence::new(self.steps, "checked steps of a leader")
    }
}
