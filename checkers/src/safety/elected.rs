//! Which node each node takes for the leader. Three properties: all live nodes agree on the leader, the highest live
//! node leads, and no node follows a lower one.
//!
//! Nodes may disagree while a leader is replaced. So the first two properties are checked only when the last fault,
//! healing or restart was longer ago than the protocol needs for an election. This also checks that elections end.
//! The beliefs are read from the processes themselves, with [`Elects`].

use crate::model::election::{Belief, Election};
use crate::properties::{HIGHEST_LEADS, LEADERS_AGREE, NO_LOWER_LEADER, TRUTHFUL_ANSWERS};
use sim_core::fault::{Disturbs, FaultId, FaultKind};
use sim_core::observe::FaultPhase;
use sim_core::{
    Answer, Cause, Claim, Effect, Evidence, Fact, FaultStep, Invariant, Machine, NodeId, Nodes,
    Process, Span, Step, Time, VecSet, Violation,
};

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

/// The time of the last disturbance: a fault that started or healed, or a node that restarted.
#[derive(Clone, Debug, Default)]
struct Calm {
    disturbed: Time,
    steps: u64,
    /// The faults that have not healed, and that can keep live nodes from hearing each other in time.
    lasting: Vec<(FaultId, FaultKind, Time)>,
    rivals: Option<Rivals>,
}

/// Two machines that have led at the same time during lasting faults.
#[derive(Clone, Copy, Debug)]
struct Rivals {
    pair: [Machine; 2],
    /// How long both have led. An election on one side interrupts this time, but does not end the split.
    together: Span,
    /// The time of the last step, if both led after it.
    seen: Option<Time>,
    restarts: u32,
}

fn keeps_apart(kind: FaultKind) -> bool {
    !kind.is_crash() && !matches!(kind.disturbs(), Disturbs::Disk | Disturbs::SyncedData)
}

impl Calm {
    fn on_fault(&mut self, step: &FaultStep<'_>) {
        match step.phase {
            FaultPhase::Idle => return,
            FaultPhase::Heals => self.lasting.retain(|(id, ..)| *id != step.id),
            FaultPhase::Strikes if step.kind.lasts() && keeps_apart(step.kind) => {
                self.lasting.push((step.id, step.kind, step.at));
            }
            FaultPhase::Strikes => {}
        }
        self.disturbed = step.at;
    }

    /// The end of the sentence of a violation.
    fn circumstances(&self, now: Time) -> String {
        match self.lasting.last() {
            Some((id, kind, since)) => {
                format!("while fault {id} ({kind}) has lasted for {}", (now - *since).short())
            }
            None => "long after the last fault or restart".to_owned(),
        }
    }

    fn watch_rivals<P: Elects>(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) {
        if self.lasting.is_empty() {
            self.rivals = None;
            return;
        }
        let leads = |at| nodes.process(at).and_then(P::leader) == Some(nodes.identity(at));
        if let Some(rivals) = &mut self.rivals {
            if matches!(step.cause, Cause::Boot) && rivals.pair.contains(&step.machine) {
                rivals.seen = None;
                rivals.restarts += 1;
                // Each restart may cause a short overlap. But it does not end a split by a cut.
                if self.lasting.iter().all(|(_, kind, _)| kind.disturbs() != Disturbs::Links) {
                    rivals.together = Span::ZERO;
                }
            }
            let before = rivals.seen.take().unwrap_or(step.at);
            if rivals.pair.into_iter().all(leads) {
                rivals.together += step.at.since(before);
                rivals.seen = Some(step.at);
                return;
            }
        }
        let mut leaders = nodes.live().map(|(at, _)| at).filter(|at| leads(*at));
        if let (Some(one), Some(other)) = (leaders.next(), leaders.next()) {
            self.rivals = Some(Rivals {
                pair: [one, other],
                together: Span::ZERO,
                seen: Some(step.at),
                restarts: 0,
            });
        }
    }

    /// The rivals, if both lead now.
    fn split(&self) -> Option<Rivals> {
        self.rivals.filter(|rivals| rivals.seen.is_some())
    }

    /// Whether the election is over: the last disturbance was long enough ago, or two leaders have not noticed each
    /// other in time. So other faults cannot hide a split.
    fn lasts<P: Elects>(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> bool {
        if let Cause::Boot = step.cause {
            self.disturbed = step.at;
        }
        let quiet = step.at.since(self.disturbed);
        self.watch_rivals(nodes, step);
        let lasts = nodes.process(step.machine).is_some_and(|process| {
            quiet > process.settling()
                || self.split().is_some_and(|rivals| rivals.together > process.noticing())
        });
        self.steps += u64::from(lasts);
        lasts
    }

    fn evidence(&self) -> Evidence {
        Evidence::new(self.steps, "steps long after the last fault")
    }
}

/// Long after the last disturbance, all live nodes name the same leader, and that leader is alive.
#[derive(Clone, Debug, Default)]
pub struct LeadersAgree(Calm);

impl<P: Elects> Invariant<P> for LeadersAgree {
    const PROPERTIES: &'static [&'static str] = &[LEADERS_AGREE.name];

    #[inline]
    fn check(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        if !self.0.lasts(nodes, step) {
            return Ok(());
        }
        let named = |(machine, process): (Machine, &P)| (nodes.identity(machine), process.leader());
        let mut beliefs = nodes.live().map(named);
        let Some((first, leader)) = beliefs.next() else { return Ok(()) };
        let why = match beliefs.find(|(_, other)| *other != leader) {
            Some((second, other)) => {
                let (one, two) = (belief(first, leader), belief(second, other));
                format!("{one}, but {two}, {}", self.0.circumstances(step.at))
            }
            None if leader.is_none_or(|leader| nodes.process(leader.0).is_none()) => {
                let down = if leader.is_some() { ", which is down" } else { "" };
                format!("{}{down}, {}", belief(first, leader), self.0.circumstances(step.at))
            }
            None => return Ok(()),
        };
        Err(LEADERS_AGREE.violation(why))
    }

    fn fault(&mut self, _: &Nodes<P>, step: &FaultStep<'_>) {
        self.0.on_fault(step);
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        (property == LEADERS_AGREE.name).then(|| self.0.evidence())
    }
}

fn belief(node: NodeId, leader: Option<NodeId>) -> String {
    match leader {
        Some(leader) if leader == node => format!("{node} leads"),
        Some(leader) => format!("{node} follows {leader}"),
        None => format!("{node} knows no leader"),
    }
}

/// Long after the last disturbance, no node leads while a higher node is up.
#[derive(Clone, Debug, Default)]
pub struct HighestLeads(Calm);

impl<P: Elects> Invariant<P> for HighestLeads {
    const PROPERTIES: &'static [&'static str] = &[HIGHEST_LEADS.name];

    #[inline]
    fn check(&mut self, nodes: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        if !self.0.lasts(nodes, step) {
            return Ok(());
        }
        // During a split, other nodes may have just restarted.
        let settled =
            nodes.live().filter(|(at, _)| self.0.split().is_none_or(|it| it.pair.contains(at)));
        let Some(highest) = settled.map(|(machine, _)| nodes.identity(machine)).max() else {
            return Ok(());
        };
        let leads = |(machine, process): (Machine, &P)| {
            let node = nodes.identity(machine);
            (process.leader() == Some(node) && node < highest).then_some(node)
        };
        match nodes.live().find_map(leads) {
            Some(lower) => {
                let has_restarted = self.0.split().is_some_and(|rivals| rivals.restarts > 0);
                let state = if has_restarted { "leads too" } else { "has been up for long" };
                let mut why = format!("{lower} leads, although the higher node {highest} {state}");
                if !self.0.lasting.is_empty() {
                    why = format!("{why}, {}", self.0.circumstances(step.at));
                }
                Err(HIGHEST_LEADS.violation(why))
            }
            None => Ok(()),
        }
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
