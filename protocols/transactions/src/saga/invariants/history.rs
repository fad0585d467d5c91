//! The history of each saga, for the whole run. It is built from what services report when their transactions
//! are on disk. The client's request determines the steps that the saga should have.

use crate::saga::{Saga, Sagas, Steps, number, steps};
use sim_core::fact::Number;
use sim_core::{Cause, Fact, NodeId, Nodes, Step, Time};
use std::collections::BTreeMap;

/// What a node has done for a saga. Steps are numbered from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Act {
    Coordinates,
    Does(u16),
    Undoes(u16),
    Declines(u16),
}

/// The history of one saga.
#[derive(Clone, Debug)]
pub(crate) struct SagaHistory {
    /// The number of the saga.
    pub saga: u64,
    /// Number of steps.
    pub steps: u32,
    /// The pivot: once this step is done, the saga cannot be undone.
    pub point: u32,
    /// Start time.
    pub begun: Time,
    /// Each act with its node, and the number of its local transaction there.
    acts: Vec<(Act, NodeId, u64)>,
    /// Whether it completed, and when it ended, as reported by a node that coordinated it.
    pub ended: Option<(bool, Time)>,
    design: crate::saga::design::Design,
}

impl SagaHistory {
    pub(super) fn new(saga: u64, steps: &Steps, begun: Time) -> SagaHistory {
        SagaHistory {
            saga,
            steps: steps.len() as u32,
            point: steps::point_of_no_return(steps),
            begun,
            acts: Vec::with_capacity(steps.len() + 1),
            ended: None,
            design: Default::default(),
        }
    }

    /// Whether a scenario lists the steps, and all are compensatable.
    pub(super) fn can_undo_all(&self) -> bool {
        let mut plan = self.design.0.iter();
        plan.any(|plan| plan.steps.iter().all(|step| step.kind == steps::Kind::Compensatable))
    }

    /// Whether a step was done, even if it was undone later.
    pub(crate) fn was_done(&self, step: u32) -> bool {
        self.has(Act::Does(step as u16))
    }
    /// Whether a step was undone.
    pub(crate) fn was_undone(&self, step: u32) -> bool {
        self.has(Act::Undoes(step as u16))
    }
    /// Whether a step was declined.
    pub(crate) fn was_declined(&self, step: u32) -> bool {
        self.has(Act::Declines(step as u16))
    }
    /// Whether a step is done and was not undone.
    pub(crate) fn is_effective(&self, step: u32) -> bool {
        self.was_done(step) && !self.was_undone(step)
    }
    /// Whether a step has left something that an aborted saga must undo.
    pub(super) fn needs_undoing(&self, step: u32) -> bool {
        self.is_effective(step) && !self.design.only_reads(step)
    }
    /// Whether a step was undone, or was done and has left nothing to undo.
    pub(super) fn is_cleared(&self, step: u32) -> bool {
        self.was_undone(step) || self.was_done(step) && self.design.only_reads(step)
    }
    /// The steps that must be done before this one starts: the previous one, and those that run beside that.
    pub(super) fn needed_by(&self, step: u32) -> impl Iterator<Item = u32> + use<> {
        let previous = Some(*self.design.group(step).start() - 1).filter(|previous| *previous > 0);
        previous.map(|previous| self.design.group(previous)).into_iter().flatten()
    }
    /// All steps.
    pub(crate) fn each(&self) -> std::ops::RangeInclusive<u32> {
        1..=self.steps
    }
    /// The saga's number as reports show it.
    pub(crate) fn name(&self) -> Number {
        Number(self.saga)
    }

    /// A step, with the name that its scenario gives it.
    pub(crate) fn step(&self, step: u32) -> String {
        format!(
            "step {step}{}",
            self.design.step(step).map(|own| format!(" ({})", own.name)).unwrap_or_default()
        )
    }

    fn has(&self, act: Act) -> bool {
        self.acts.iter().any(|known| known.0 == act)
    }

    fn is_coordinated_by(&self, node: NodeId) -> bool {
        self.acts.contains(&(Act::Coordinates, node, 0))
    }

    /// The act and the local transaction of a fact about one of the steps.
    fn act_of(&self, fact: &Fact) -> Option<(Act, u64)> {
        let (step, act, local) = match *fact {
            Fact::Does { step, local, .. } => (step, Act::Does(step as u16), local),
            Fact::Undoes { step, local, .. } => (step, Act::Undoes(step as u16), local),
            Fact::Declines { step, local, .. } => (step, Act::Declines(step as u16), local),
            _ => return None,
        };
        (step <= self.steps).then_some((act, local))
    }

    /// Whether a fact is already known.
    fn knows(&self, node: NodeId, fact: &Fact) -> bool {
        match *fact {
            // A service reports only the end of its own part, not the end of the saga.
            Fact::Concludes { commits, .. } => {
                !self.is_coordinated_by(node) || self.ended.is_some_and(|(how, _)| how == commits)
            }
            _ => {
                self.act_of(fact).is_none_or(|(act, local)| self.acts.contains(&(act, node, local)))
            }
        }
    }

    pub(super) fn take(&mut self, node: NodeId, fact: &Fact, at: Time) {
        if let Fact::Concludes { commits, .. } = *fact {
            self.ended.get_or_insert((commits, at));
        } else if let Some((act, local)) = self.act_of(fact)
            && !self.has(act)
        {
            self.acts.push((act, node, local));
        }
    }
}

/// The histories of all sagas of a run.
#[derive(Clone, Debug)]
pub(crate) struct SagaHistories<S: Sagas> {
    asked: BTreeMap<u64, S::Op>,
    by: BTreeMap<u64, SagaHistory>,
    open: u64,
}

impl<S: Sagas> Default for SagaHistories<S> {
    fn default() -> Self {
        SagaHistories { asked: BTreeMap::new(), by: BTreeMap::new(), open: 0 }
    }
}

impl<S: Sagas> SagaHistories<S> {
    /// Stores the request of a client.
    pub(crate) fn hear(&mut self, step: &Step<'_, Saga<S>>) {
        if let Cause::Request(request) = step.cause {
            self.asked.entry(number(request.id)).or_insert_with(|| request.op.clone());
        }
    }

    /// Handles a fact that a node reports. If it is new, `judge` checks it against the history so far. Then
    /// the fact is added to the history. Returns whether it was new.
    pub(crate) fn observe(
        &mut self,
        nodes: &Nodes<Saga<S>>,
        step: &Step<'_, Saga<S>>,
        fact: &Fact,
        judge: impl FnOnce(&SagaHistory),
    ) -> bool {
        let Some(saga) = saga_of(fact) else { return false };

        // Start the history at the saga's beginning, or at a step: a service that sends too early lets a step be done
        // before the beginning is on disk.
        let may_be_first = matches!(fact, Fact::Begins { .. } | Fact::Does { .. });
        if may_be_first && !self.by.contains_key(&saga) {
            self.begin(nodes, step, saga);
        }

        // Of a beginning, record only which node coordinates the saga.
        let Some(history) = self.by.get_mut(&saga) else { return false };
        if let Fact::Begins { .. } = fact {
            if !history.is_coordinated_by(step.node) {
                history.acts.push((Act::Coordinates, step.node, 0));
            }
            return false;
        }

        // Ignore a fact that a node repeats after its restart.
        if history.knows(step.node, fact) {
            return false;
        }

        judge(history);
        let was_open = history.ended.is_none();
        history.take(step.node, fact, step.at);
        if was_open && history.ended.is_some() {
            self.open -= 1;
        }
        true
    }

    fn begin(&mut self, nodes: &Nodes<Saga<S>>, step: &Step<'_, Saga<S>>, saga: u64) {
        let (Some(op), Some(process)) = (self.asked.get(&saga), nodes.process(step.machine)) else {
            return;
        };
        let steps = S::steps(op, process.layout().services);
        self.by.insert(
            saga,
            SagaHistory {
                design: process.design.clone(),
                ..SagaHistory::new(saga, &steps, step.at)
            },
        );
        self.open += 1;
    }

    /// The client's request with this number.
    pub(crate) fn asked(&self, saga: u64) -> Option<&S::Op> {
        self.asked.get(&saga)
    }

    /// The history of a saga that has started.
    pub(crate) fn get(&self, saga: u64) -> Option<&SagaHistory> {
        self.by.get(&saga)
    }

    /// Whether the request with this number is a question and not a saga.
    pub(crate) fn is_no_saga(&self, number: u64) -> bool {
        self.asked.get(&number).is_some_and(|op| S::steps(op, 1).is_empty())
    }

    /// Whether no saga is open.
    pub(crate) fn is_at_rest(&self) -> bool {
        self.open == 0
    }

    /// A saga that started before this time and has not ended.
    pub(crate) fn unended(&self, before: Time) -> Option<&SagaHistory> {
        self.by.values().find(|history| history.ended.is_none() && history.begun < before)
    }

    /// Such a saga that has done some steps but not all, and has not undone them.
    pub(crate) fn half_done(&self, before: Time) -> Option<&SagaHistory> {
        self.by.values().find(|history| {
            history.ended.is_none()
                && history.begun < before
                && history.each().any(|step| history.needs_undoing(step))
                && !history.each().all(|step| history.is_effective(step))
        })
    }
}

/// The saga that a fact is about.
fn saga_of(fact: &Fact) -> Option<u64> {
    match *fact {
        Fact::Begins { transaction }
        | Fact::Does { transaction, .. }
        | Fact::Undoes { transaction, .. }
        | Fact::Declines { transaction, .. }
        | Fact::Concludes { transaction, .. } => Some(transaction),
        _ => None,
    }
}
