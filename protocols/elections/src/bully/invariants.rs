//! Checks that nodes agree on a leader and follow the algorithm.

use super::original::Status;
use super::{Bully, Message, Standing, Timer, Variant};
use crate::bully::protocol::{
    BOUNDED_WAIT, BULLIES, ONE_ELECTION_AT_A_TIME, SAME_COORDINATOR, SAME_TASK,
};
use checkers::safety::{Elects, HighestLeads, LeadersAgree, NoLowerLeader, TruthfulAnswers};
use sim_core::context::{Kinds, Target};
use sim_core::{
    Cause, Effect, Invariant, Machine, NodeId, Nodes, Span, Step, VecMap, VecSet, Violation,
    because,
};
use std::fmt::Display;

/// All checks of Bully.
pub(crate) type Invariants = (
    LeadersAgree,
    HighestLeads,
    NoLowerLeader,
    TruthfulAnswers,
    Bullies,
    OneElectionAtATime,
    BoundedWait,
    SameCoordinator,
    SameTask,
);

impl Elects for Bully {
    fn leader(&self) -> Option<NodeId> {
        self.leads_or_follows()
    }

    fn noticing(&self) -> Span {
        self.config.answer * 2 + self.config.heartbeat * 2
    }

    fn settling(&self) -> Span {
        self.config().settling()
    }
}

/// A node answers every election message from a lower node, so that the lower node does not win.
#[derive(Clone, Debug, Default)]
pub struct Bullies;

impl Invariant<Bully> for Bullies {
    const PROPERTIES: &'static [&'static str] = &[BULLIES.name];

    fn check(&mut self, _: &Nodes<Bully>, step: &Step<'_, Bully>) -> Result<(), Violation> {
        let Cause::Message { from, message: Message::Election } = step.cause else {
            return Ok(());
        };
        let answers = |effect: &Effect<Bully>| match effect {
            Effect::Send { to: Target::One(to), message: Message::Ok } => *to == from,
            _ => false,
        };
        match step.effects.iter().any(answers) {
            true => Ok(()),
            false => {
                because(move |past| {
                    let elections =
                        past.sent(|message: &Message| matches!(message, Message::Election));
                    elections
                        .by(from)
                        .with(past.node())
                        .last(format!("sends ELECTION to {}", past.node()));
                    past.now("gets it, and sends no OK");
                });
                let why = format!(
                    "{} did not answer the election message of the lower node {from}",
                    step.node
                );
                Err(BULLIES.violation(why))
            }
        }
    }
}

/// A node that runs an election does not start a second one because of a message.
#[derive(Clone, Debug, Default)]
pub struct OneElectionAtATime {
    /// Nodes that were running an election after their last step.
    holding: VecSet<Machine>,
}

impl Invariant<Bully> for OneElectionAtATime {
    const PROPERTIES: &'static [&'static str] = &[ONE_ELECTION_AT_A_TIME.name];

    /// Records which nodes run an election, and checks that no message makes such a node start another.
    fn check(&mut self, nodes: &Nodes<Bully>, step: &Step<'_, Bully>) -> Result<(), Violation> {
        if let Cause::Boot = step.cause {
            self.holding.remove(&step.machine);
        }

        // Update the set. Both calls also show whether the node ran an election before this step.
        let standing = nodes.process(step.machine).map(Bully::standing);
        let ran_election = match standing {
            Some(Standing::Asks | Standing::Waits) => !self.holding.insert(step.machine),
            _ => self.holding.remove(&step.machine),
        };

        // Look only at messages, because a timeout may make such a node send ELECTION again.
        let Cause::Message { from, .. } = &step.cause else { return Ok(()) };
        let is_election =
            |effect: &_| matches!(effect, &Effect::Send { message: Message::Election, .. });
        if ran_election && step.kinds.any_of(Kinds::SENDS) && step.effects.iter().any(is_election) {
            let from = *from;
            because(move |past| {
                let elections = past.sent(|message: &Message| matches!(message, Message::Election));
                elections.by(past.node()).earlier().last("starts an election");
                past.now(format!(
                    "starts another one at a message of {from}, before the first has ended"
                ));
            });
            let why = format!(
                "{} started an election because of a message from {from}, but already had one \
                 running",
                step.node
            );
            return Err(ONE_ELECTION_AT_A_TIME.violation(why));
        }
        Ok(())
    }
}

/// A node that got an answer waits for the new leader for at most T', because the node that answered may
/// crash.
#[derive(Clone, Debug, Default)]
pub struct BoundedWait {
    /// Nodes that were waiting for an answer after their last step.
    asking: VecSet<Machine>,
}

impl Invariant<Bully> for BoundedWait {
    const PROPERTIES: &'static [&'static str] = &[BOUNDED_WAIT.name];

    fn check(&mut self, nodes: &Nodes<Bully>, step: &Step<'_, Bully>) -> Result<(), Violation> {
        let asked = match nodes.process(step.machine).map(Bully::standing) {
            Some(Standing::Asks) => !self.asking.insert(step.machine),
            _ => self.asking.remove(&step.machine),
        };

        let Cause::Message { from, message: Message::Ok } = step.cause else { return Ok(()) };
        let limits = |effect: &Effect<Bully>| {
            matches!(effect, Effect::SetTimer { timer: Timer::Coordinator, .. })
        };

        if !asked || self.asking.contains(&step.machine) || step.effects.iter().any(limits) {
            return Ok(());
        }
        because(move |past| {
            let answers = past.sent(|message: &Message| matches!(message, Message::Ok));
            answers
                .by(from)
                .with(past.node())
                .last(format!("answers the election of {}", past.node()));
            past.now("waits for the new leader, and sets no timer");
        });
        let why = format!(
            "{} got an answer from {from}, and now waits for a new leader without a time limit",
            step.node
        );
        Err(BOUNDED_WAIT.violation(why))
    }
}

/// The value of the node that made the step, and that of the first live node with a different value. `value`
/// returns `None` for nodes that do not work with others. Only for the original variant.
fn differ<T: PartialEq + Copy>(
    nodes: &Nodes<Bully>,
    step: &Step<'_, Bully>,
    value: impl Fn(&Bully) -> Option<T>,
) -> Option<((NodeId, T), (NodeId, T))> {
    let mine = nodes.process(step.machine)?;
    if mine.config().variant == Variant::Textbook {
        return None;
    }
    let mine = value(mine)?;
    let of = |(machine, process)| Some((nodes.identity(machine), value(process)?));
    let other = nodes.live().filter_map(of).find(|(_, other)| *other != mine)?;
    Some(((step.node, mine), other))
}

/// The value of each node, and the number of the step since which it has had it.
#[derive(Clone, Debug)]
struct Since<T>(VecMap<NodeId, (Option<T>, u64)>);

impl<T> Default for Since<T> {
    fn default() -> Self {
        Since(VecMap::new())
    }
}

impl<T: PartialEq + Copy + Display + 'static> Since<T> {
    fn observe(&mut self, step: &Step<'_, Bully>, value: Option<T>) {
        let known = self.0.entry(step.node).or_insert((value, step.number));
        if known.0 != value {
            *known = (value, step.number);
        }
    }

    #[cold]
    fn cite(&self, nodes: [NodeId; 2], what: &'static str) {
        let both = nodes.map(|node| self.0.get(&node).copied());
        because(move |past| {
            for (value, step) in both.into_iter().flatten() {
                if let Some(value) = value {
                    past.step(step, format!("takes {what} {value}"));
                }
            }
        });
    }
}

/// Assertion 1: all nodes whose status is Reorganisation or Normal agree on the coordinator, at every step.
#[derive(Clone, Debug, Default)]
pub struct SameCoordinator(Since<NodeId>);

impl Invariant<Bully> for SameCoordinator {
    const PROPERTIES: &'static [&'static str] = &[SAME_COORDINATOR.name];

    fn check(&mut self, nodes: &Nodes<Bully>, step: &Step<'_, Bully>) -> Result<(), Violation> {
        let coordinator = |node: &Bully| {
            let state = node.reorganisation();
            state.coordinator.filter(|_| state.status != Status::Election)
        };
        self.0.observe(step, nodes.process(step.machine).and_then(coordinator));
        let Some(((node, own), (other, different))) = differ(nodes, step, coordinator) else {
            return Ok(());
        };
        self.0.cite([node, other], "the coordinator");
        let why = format!(
            "{node} has the coordinator {own}, but {other} has {different} at the same time"
        );
        Err(SAME_COORDINATOR.violation(why))
    }
}

/// Assertion 2: nodes in the status Normal that follow one coordinator also agree on the task.
#[derive(Clone, Debug, Default)]
pub struct SameTask(Since<u64>);

impl Invariant<Bully> for SameTask {
    const PROPERTIES: &'static [&'static str] = &[SAME_TASK.name];

    fn check(&mut self, nodes: &Nodes<Bully>, step: &Step<'_, Bully>) -> Result<(), Violation> {
        let Some(mine) = nodes.process(step.machine) else { return Ok(()) };
        let coordinator = mine.reorganisation().coordinator;
        let task = |node: &Bully| {
            let state = node.reorganisation();
            let is_normal = state.status == Status::Normal && state.coordinator == coordinator;
            state.task.filter(|_| is_normal)
        };
        self.0.observe(step, task(mine));
        let Some(((node, own), (other, different))) = differ(nodes, step, task) else {
            return Ok(());
        };
        self.0.cite([node, other], "task");
        let why =
            format!("{node} has task {own}, but {other} has task {different} at the same time");
        Err(SAME_TASK.violation(why))
    }
}
