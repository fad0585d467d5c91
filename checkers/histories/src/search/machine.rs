//! A service whose operations are functions on a list of numbers. All models but the register use it, so that the
//! searches are compiled only once for them.

use crate::Error;
use crate::history::{Operation, Status};
use crate::models::{Finding, Task};
use checkers::client::Silent;
use checkers::model::Model;
use rustc_hash::FxHashMap;
use serde::Serialize;
use sim_core::Service;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::rc::Rc;

type Function<T> = Rc<dyn Fn(&[i64]) -> T>;

/// What an operation with its recorded result does to a state.
#[derive(Clone)]
pub(crate) enum Effect {
    /// Whether the result is possible in a state.
    Reads(Function<bool>),
    /// The next state, if the result is possible.
    Changes(Function<Option<Vec<i64>>>),
}

impl Effect {
    pub(crate) fn reads(test: impl Fn(&[i64]) -> bool + 'static) -> Effect {
        Effect::Reads(Rc::new(test))
    }

    pub(crate) fn changes(next: impl Fn(&[i64]) -> Option<Vec<i64>> + 'static) -> Effect {
        Effect::Changes(Rc::new(next))
    }

    pub(crate) fn none() -> Effect {
        Effect::reads(|_| true)
    }
}

/// Searches an order in which each key starts in the state `initial`. `effect` gets no failed operations.
pub(crate) fn search(
    task: &Task<'_>,
    initial: Vec<i64>,
    effect: &mut dyn FnMut(&Operation) -> Result<Effect, Error>,
) -> Result<Finding, Error> {
    let all = &task.history.operations;

    // Translate the operations for the search.
    let mut classes = FxHashMap::default();
    let mut operations = Vec::with_capacity(all.len());
    for (index, operation) in all.iter().enumerate() {
        if !task.spend(4) {
            return Ok(Finding::undecided(""));
        }

        // Give equal operations the same class, the index of the first one, because effects cannot be compared.
        let content = (operation.verb, operation.status, task.history.value(operation));
        let class = *classes.entry(content).or_insert(index);
        let effect =
            if operation.status == Status::Fail { Effect::none() } else { effect(operation)? };

        // The reply of a step says whether its effect was possible, so each step must get `true`.
        let step = Step { class, key: operation.key, effect };
        operations.push(super::typed(operation, step, Some(true)));
    }

    let mut found = super::order(task, &Machine(initial), &operations);
    if task.level.is_real_time() {
        blame_last_result(task, &mut found);
    }
    Ok(found)
}

/// Explains a conflict with its operation that ended last. Prefers one that has observed something.
fn blame_last_result(task: &Task<'_>, found: &mut Finding) {
    let all = &task.history.operations;
    let last = found.conflict.iter().max_by_key(|at| (all[**at].observes(), all[**at].end));
    let Some(&last) = last else { return };

    found.why = format!("no order explains {}", task.history.cite(last));
    if found.conflict.len() > 1 {
        found.why += " together with the other operations of the conflict";
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
struct Machine(Vec<i64>);

#[derive(Clone, Serialize)]
struct Step {
    /// Operations of the same class have the same effect.
    class: usize,
    key: u32,
    #[serde(skip)]
    effect: Effect,
}

impl PartialEq for Step {
    fn eq(&self, other: &Step) -> bool {
        (self.class, self.key) == (other.class, other.key)
    }
}
impl Eq for Step {}
impl Hash for Step {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.class.hash(state);
    }
}
impl fmt::Debug for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "operation {}", self.class)
    }
}

impl Service for Machine {
    type Op = Step;
    /// Whether the recorded result was possible. If not, the state is unchanged.
    type Reply = bool;
    type Client = Silent<Machine>;

    fn apply(&mut self, step: &Step) -> bool {
        match &step.effect {
            Effect::Reads(test) => test(&self.0),
            Effect::Changes(next) => next(&self.0).map(|next| self.0 = next).is_some(),
        }
    }

    fn key(step: &Step) -> u64 {
        step.key.into()
    }

    fn is_read(step: &Step) -> bool {
        matches!(step.effect, Effect::Reads(_))
    }
}

impl Model for Machine {}
