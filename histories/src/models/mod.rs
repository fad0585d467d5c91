//! One file for each data type. Where rules decide a history in `n log n`, they come before the search.

mod bank;
mod counter;
pub mod etcd;
mod mutex;
mod queue;
mod register;
mod set;
mod transactions;

use crate::history::{History, NEVER, Notes};
use crate::{Error, Level, Model, Options};
use results::outcome::Verdict;
use std::cell::RefCell;

/// A history, and how to judge it.
pub struct Task<'a> {
    pub history: &'a History,
    pub options: &'a Options,
    pub model: Model,
    pub level: Level,
    /// Whether a search may continue, given the number of operations that it has ordered.
    pub go_on: &'a dyn Fn(u64) -> bool,
    pub notes: RefCell<Notes>,
}

/// A verdict and its reason. The default is that the history holds. Operations are indices into the history.
#[derive(Default)]
pub struct Finding {
    pub verdict: Verdict,
    pub why: String,
    pub anomalies: Vec<String>,
    pub conflict: Vec<usize>,
    pub order: Vec<usize>,
}

impl Finding {
    pub fn broken(mut conflict: Vec<usize>, why: String) -> Finding {
        conflict.sort_unstable();
        conflict.dedup();
        Finding { verdict: Verdict::Broken, why, conflict, ..Finding::default() }
    }

    /// A violation that has a name.
    fn anomaly(name: &str, conflict: Vec<usize>, why: String) -> Finding {
        Finding {
            anomalies: vec![name.into()],
            ..Finding::broken(conflict, format!("{name}: {why}"))
        }
    }

    pub fn nothing_to_judge() -> Finding {
        let why = "no operation returned a result that could be wrong, such as a finished read";
        Finding { verdict: Verdict::NotJudged, why: why.into(), ..Finding::default() }
    }
}

/// Rules of linearizability for the operations on one key. They return a violation.
type Rules<'a> = &'a dyn Fn(&[usize]) -> Option<Finding>;

impl Task<'_> {
    /// Whether a linearizable history has the level of the task. For sequential consistency, real time must show the
    /// order of each client's operations, which a coarse clock does not.
    pub fn real_time_suffices(&self) -> bool {
        let mut ended = vec![0; self.history.clients.values.len()];
        self.level != Level::Sequential
            || self.history.operations.iter().all(|one| {
                let before = ended[one.client as usize];
                if one.ret() != NEVER {
                    ended[one.client as usize] = one.end;
                }
                before < one.call
            })
    }

    /// The verdict of rules, if it holds for the level of the task. Complete rules find every violation.
    fn by_rules(&self, are_complete: bool, rules: Rules<'_>) -> Option<Finding> {
        match self.history.by_key().iter().find_map(|indices| rules(indices)) {
            Some(found) => self.level.is_real_time().then_some(found),
            None => (are_complete && self.real_time_suffices()).then(Finding::default),
        }
    }

    /// The initial value, for a model of numbers.
    fn initial_number(&self) -> Result<Option<i64>, Error> {
        let initial = &self.options.initial;
        match initial.int() {
            None if !initial.is_nil() => {
                Err(Error::new(0, format!("--initial is {initial}; expected a whole number")))
            }
            number => Ok(number),
        }
    }
}

pub fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    let mut found = match task.model {
        Model::Register | Model::CasRegister | Model::Kv => register::judge(task),
        Model::Counter => counter::judge(task),
        Model::Bank => bank::judge(task),
        Model::RwRegister => transactions::judge(task),
        model if !task.options.initial.is_nil() => Err(Error::new(
            0,
            format!("the model {} starts empty; leave out --initial", model.name()),
        )),
        Model::ListAppend => transactions::judge(task),
        Model::Set => set::judge(task),
        Model::Queue => queue::judge(task),
        Model::Mutex => mutex::judge(task),
        Model::Etcd => etcd::judge(task),
    }?;
    if found.verdict == Verdict::Broken && found.why.is_empty() {
        found.why = "no order of the operations explains their results".into();
    }
    Ok(found)
}
