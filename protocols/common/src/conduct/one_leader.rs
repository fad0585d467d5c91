//! Checks that at most one node leads, even during an election.
//!
//! A crash cannot lead to two leaders. A restart can, until the others have noticed the node.

use super::Check;
use checkers::properties::ONE_LEADER;
use checkers::safety::Elects;
use sim_core::{Cause, Evidence, Invariant, NodeId, Nodes, Step, Time, Violation};

/// At most one node leads, except for [a short time](Elects::noticing) after a restart.
///
/// Two leaders during a cut violate it. The protocol's promises decide whether that counts.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct OneLeader {
    restarted: Option<Time>,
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
    fn step(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Option<String> {
        if matches!(step.cause, Cause::Boot) && step.number > nodes.len() as u64 {
            self.restarted = Some(step.at);
        }
        let node = nodes.process(step.machine).filter(|node| node.leader() == Some(step.node))?;
        if self.restarted.is_some_and(|at| step.at <= at + node.noticing()) {
            return None;
        }
        self.steps += 1;
        let (other, _) = nodes
            .live()
            .find(|(at, it)| *at != step.machine && it.leader() == Some(NodeId(*at)))?;
        Some(format!(
            "{} and {} lead at the same time, although no node has just restarted",
            step.node,
            NodeId(other)
        ))
    }

    fn evidence(&self) -> Evidence {
        Evidence::new(self.steps, "checked steps of a leader")
    }
}
