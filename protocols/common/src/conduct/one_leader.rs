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

impl<P: Elects> Check<P> for OneLeader {
    /// Reports two nodes that lead at the same time, unless one of them has just restarted.
    fn step(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Option<String> {
        let node = nodes.process(step.machine)?;
        let leads =
            |at| nodes.process(at).is_some_and(|process| process.leader() == Some(NodeId(at)));

        // A restarted node may rightly lead beside another until the others have noticed it.
        self.unnoticed.retain(|(_, until)| step.at <= *until);
        if matches!(step.cause, Cause::Boot) && step.number > nodes.len() as u64 {
            // This restart can delay the election of a node that restarted just before.
            let later = step.at + node.noticing();
            self.unnoticed.retain(|(at, _)| *at != step.machine);
            for (_, until) in self.unnoticed.iter_mut().filter(|(at, _)| !leads(*at)) {
                *until = later;
            }
            self.unnoticed.push((step.machine, later));
        }

        // Among the other nodes, at most one may lead.
        let is_noticed = |at| self.unnoticed.iter().all(|(other, _)| *other != at);
        if node.leader() != Some(step.node) || !is_noticed(step.machine) {
            return None;
        }
        self.steps += 1;
        let (other, _) =
            nodes.live().find(|(at, _)| *at != step.machine && leads(*at) && is_noticed(*at))?;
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
