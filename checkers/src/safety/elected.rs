//! Which node each node takes for the leader. Three properties: all live nodes agree on the leader, the highest live
//! node leads, and no node follows a lower one.
//!
//! Nodes may disagree while a leader is replaced. So the first two properties fail only if this takes longer than the
//! protocol needs for an election. The beliefs are read from the processes themselves, with [`Elects`].
//!
//! Each of these two checkers defines a bad state of the beliefs. `stopwatch` decides when it has lasted too long.

mod stopwatch;

use crate::model::election::{Belief, Election};
use crate::properties::{HIGHEST_LEADS, LEADERS_AGREE, NO_LOWER_LEADER, TRUTHFUL_ANSWERS};
use sim_core::{
    Answer, Claim, Effect, Evidence, Fact, FaultStep, Invariant, NodeId, Nodes, Process, Span,
    Step, VecSet, Violation,
};
use stopwatch::{Beliefs, Stopwatch};

/// A process that knows which node leads.
pub trait Elects: Process {
    /// The node that it takes for the leader. This is the node itself if it leads.
    fn leader(&self) -> Option<NodeId>;

    /// How long after the last disturbance all live nodes must name the same leader.
    fn settling(&self) -> Span;

    /// How long a leader may need to notice another one.
    fn noticing(&self) -> Span {
        self.settling()
    }
}

/// Long after the last disturbance, all live nodes name the same leader, and that leader is alive.
#[derive(Clone, Debug, Default)]
pub struct LeadersAgree(Stopwatch);

impl<P: Elects> Invariant<P> for LeadersAgree {
    const PROPERTIES: &'static [&'static str] = &[LEADERS_AGREE.name];

    #[inline]
    fn check(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        if !self.0.is_overdue(nodes, step, disagree) {
            return Ok(());
        }
        let conflict = disagreement(&self.0.beliefs);
        let (first, leader) = self.0.beliefs[0];
        let second = self.0.beliefs.iter().find(|(_, other)| *other != leader);
        self.0.cite(&[first, second.map_or(first, |(node, _)| *node)]);
        Err(LEADERS_AGREE.violation(format!("{conflict}, {}", self.0.circumstances(step.at))))
    }

    fn doubt(&self, property: &str) -> Option<&'static str> {
        self.0.doubt().filter(|_| property == LEADERS_AGREE.name)
    }

    fn fault(&mut self, _: &Nodes<P>, step: &FaultStep<'_>) {
        self.0.on_fault(step);
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == LEADERS_AGREE.name).then(|| self.0.evidence())
    }
}

/// Whether the live nodes name different leaders, or none of them is the leader that they name.
fn disagree(beliefs: &Beliefs) -> bool {
    let Some((_, leader)) = beliefs.first() else { return false };
    beliefs.iter().any(|(_, other)| other != leader)
        || beliefs.iter().all(|(node, _)| Some(*node) != *leader)
}

/// Describes beliefs that `disagree`.
fn disagreement(beliefs: &Beliefs) -> String {
    let (first, leader) = beliefs[0];
    let first_belief = format!("{first} {}", belief(first, leader));
    match beliefs.iter().find(|(_, other)| *other != leader) {
        Some(&(second, other)) => format!("{first_belief}, but {second} {}", belief(second, other)),
        None if leader.is_some() => format!("{first_belief}, which is down"),
        None => first_belief,
    }
}

/// A node that leads although it is not the highest, and the highest.
fn lower_leader(beliefs: &Beliefs) -> Option<(NodeId, NodeId)> {
    let highest = beliefs.iter().map(|(node, _)| *node).max()?;
    let lower = beliefs.iter().find(|(node, leader)| *leader == Some(*node) && *node < highest)?;
    Some((lower.0, highest))
}

fn belief(node: NodeId, leader: Option<NodeId>) -> String {
    match leader {
        Some(leader) if leader == node => "leads".to_owned(),
        Some(leader) => format!("follows {leader}"),
        None => "knows no leader".to_owned(),
    }
}

/// Long after the last disturbance, no node leads while a higher node is up.
#[derive(Clone, Debug, Default)]
pub struct HighestLeads(Stopwatch);

impl<P: Elects> Invariant<P> for HighestLeads {
    const PROPERTIES: &'static [&'static str] = &[HIGHEST_LEADS.name];

    #[inline]
    fn check(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        if !self.0.is_overdue(nodes, step, |beliefs| lower_leader(beliefs).is_some()) {
            return Ok(());
        }

        // During a split, other nodes may have just restarted.
        let mut settled = self.0.beliefs.clone();
        settled.retain(|(node, leader)| !self.0.is_split() || *leader == Some(*node));
        let Some((lower, highest)) = lower_leader(&settled) else { return Ok(()) };

        let state = if self.0.has_new_rival() { "leads too" } else { "has been up for long" };
        let mut why = format!("{lower} leads, although the higher node {highest} {state}");
        if self.0.has_lasting_fault() {
            why = format!("{why}, {}", self.0.circumstances(step.at));
        }
        self.0.cite(&[lower, highest]);
        Err(HIGHEST_LEADS.violation(why))
    }

    fn doubt(&self, property: &str) -> Option<&'static str> {
        self.0.doubt().filter(|_| property == HIGHEST_LEADS.name)
    }

    fn fault(&mut self, _: &Nodes<P>, step: &FaultStep<'_>) {
        self.0.on_fault(step);
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == HIGHEST_LEADS.name).then(|| self.0.evidence())
    }
}

/// No node ever follows a node with a lower number than its own.
#[derive(Clone, Debug, Default)]
pub struct NoLowerLeader;

impl<P: Elects> Invariant<P> for NoLowerLeader {
    const PROPERTIES: &'static [&'static str] = &[NO_LOWER_LEADER.name];

    #[inline]
    fn check(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        let leader = nodes.process(step.machine).and_then(Elects::leader);
        match leader.filter(|leader| *leader < step.node) {
            Some(lower) => {
                let why = format!("{} follows {lower}, which has a lower number", step.node);
                Err(NO_LOWER_LEADER.violation(why))
            }
            None => Ok(()),
        }
    }
}

/// When a node tells a client who leads an epoch, that node has really led that epoch.
#[derive(Clone, Debug, Default)]
pub struct TruthfulAnswers {
    led: VecSet<(u64, NodeId)>,
}

/// How many leaders are remembered. An answer that names an older one is not checked.
const LEADERS: usize = 4_096;

impl TruthfulAnswers {
    fn lead(&mut self, node: NodeId, epoch: u64) {
        self.led.insert((epoch, node));
        if self.led.len() > LEADERS {
            self.led.pop_first();
        }
    }

    fn has_led(&self, node: NodeId, epoch: u64) -> bool {
        let is_forgotten = self.led.len() == LEADERS
            && self.led.first().is_some_and(|(oldest, _)| epoch <= *oldest);
        is_forgotten || self.led.contains(&(epoch, node))
    }
}

impl<P: Process<Service = Election>> Invariant<P> for TruthfulAnswers {
    const PROPERTIES: &'static [&'static str] = &[TRUTHFUL_ANSWERS.name];

    fn check(&mut self, _: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        for effect in step.effects {
            match effect {
                Effect::Claim(Claim { fact: Fact::Leads { epoch }, .. }) => {
                    self.lead(step.node, *epoch);
                }
                Effect::Reply { answer: Answer::Done(Belief::Leads { node, epoch }), .. }
                    if !self.has_led(*node, *epoch) =>
                {
                    let from = step.node;
                    let why = format!(
                        "{from} named {node} as leader of epoch {epoch}, which {node} never led"
                    );
                    return Err(TRUTHFUL_ANSWERS.violation(why));
                }
                _ => {}
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_must_name_a_node_that_has_led_the_epoch() {
        let mut checker = TruthfulAnswers::default();
        checker.lead(NodeId(2), 7);
        assert!(checker.has_led(NodeId(2), 7));
        assert!(!checker.has_led(NodeId(1), 7) && !checker.has_led(NodeId(2), 8));
    }

    #[test]
    fn old_leaders_are_forgotten_without_false_alarms() {
        let mut checker = TruthfulAnswers::default();
        (1..=LEADERS as u64 + 1).for_each(|epoch| checker.lead(NodeId(0), epoch));
        assert!(checker.has_led(NodeId(0), 1) && !checker.has_led(NodeId(1), 9));
    }
}
