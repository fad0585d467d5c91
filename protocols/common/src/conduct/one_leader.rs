//! Checks that at most one node leads, even during an election.
//!
//! A crash cannot lead to two leaders. A restart can, until the others have noticed the node.

use super::Check;
use crate::promise::SYNCHRONOUS;
use checkers::properties::ONE_LEADER;
use checkers::safety::Elects;
use sim_core::fault::FaultId;
use sim_core::observe::FaultPhase;
use sim_core::{Cause, Evidence, FaultStep, Invariant, NodeId, Nodes, Step, Time, Violation};

/// At most one node leads, except for [a short time](Elects::noticing) after a restart, a cut or a similar fault.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct OneLeader {
    disturbed: Option<Time>,
    /// The faults beyond the model that have not healed.
    lasting: Vec<FaultId>,
    steps: u64,
}

impl<P: Elects> Invariant<P> for OneLeader {
    const PROPERTIES: &'static [&'static str] = &[ONE_LEADER.name];

    fn check(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        self.step(nodes, step).map_or(Ok(()), |why| Err(ONE_LEADER.violation(why)))
    }
    fn fault(&mut self, _: &Nodes<P>, step: &FaultStep<'_>) {
        if step.phase != FaultPhase::Idle && !SYNCHRONOUS.contains(&step.kind) {
            self.disturbed = Some(step.at);
            self.lasting.retain(|id| *id != step.id);
            self.lasting.extend((step.phase == FaultPhase::Strikes).then_some(step.id));
        }
    }
    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == ONE_LEADER.name).then(|| Check::<P>::evidence(self))
    }
}

/// Here only a restart excuses two leaders. The protocol's promises decide whether a violation under a cut counts.
impl<P: Elects> Check<P> for OneLeader {
    fn step(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Option<String> {
        if matches!(step.cause, Cause::Boot) && step.number > nodes.len() as u64 {
            self.disturbed = Some(step.at);
        }
        let node = nodes.process(step.machine).filter(|node| node.leader() == Some(step.node))?;
        if !self.lasting.is_empty()
            || self.disturbed.is_some_and(|at| step.at <= at + node.noticing())
        {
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
