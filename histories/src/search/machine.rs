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
pub enum Effect {
    /// Whether the result is possible in a state.
    Reads(Function<bool>),
    /// The next state, if the result is possible.
    Changes(Function<Option<Vec<i64>>>),
}

impl Effect {
    pub fn reads(test: impl Fn(&[i64]) -> bool + 'static) -> Effect {
        Effect::Reads(Rc::new(test))
    }

    pub fn changes(next: impl Fn(&[i64]) -> Option<Vec<i64>> + 'static) -> Effect {
        Effect::Changes(Rc::new(next))
    }

    pub fn none() -> Effect {
        Effect::reads(|_| true)
    }
}

/// Searches an order in which each key starts in the state `initial`. `effect` gets no failed operations.
pub fn search(
    task: &Task<'_>,
    initial: Vec<i64>,
    effect: &mut dyn FnMut(&Operation) -> Result<Effect, Error>,
) -> Result<Finding, Error> {
    let all = &task.history.operations;

    // Operations with the same verb, status and value form a class.
    let mut classes = FxHashMap::default();
    let mut operations = Vec::with_capacity(all.len());
    for (index, operation) in all.iter().enumerate() {
        if !task.spend(4) {
            return Ok(Finding::undecided(""));
        }
        let class = *classes
            .entry((operation.verb, operation.status, task.history.value(operation)))
            .or_insert(index);
        let effect =
            if operation.status == Status::Fail { Effect::none() } else { effect(operation)? };
        operations.push(super::typed(
            operation,
            Step { class, key: operation.key, effect },
            Some(true),
        ));
    }

    let mut found = super::order(task, &Machine(initial), &operations);
    if let Some(last) = found.conflict.iter().max_by_key(|at| (all[**at].observes(), all[**at].end))
        && task.level.is_real_time()
    {
        let last = task.history.cite(*last);
        let others = found.conflict.len() > 1;
        let others =
            if others { " together with the other operations of the conflict" } else { "" };
        found.why = format!("no order explains {last}{others}");
    }
    Ok(found)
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
