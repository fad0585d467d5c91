//! One file for each data type. Where rules decide a history in `n log n`, they come before the search.

mod bank;
mod counter;
mod echo;
pub(crate) mod etcd;
mod eventual;
mod kafka;
mod mutex;
mod queue;
mod register;
mod set;
mod transactions;
mod unique_ids;
mod versioned;

use crate::history::{History, NEVER, Notes, Operation};
use crate::{Error, Figure, Level, Model, Options, Watch};
use results::measure::Unit;
use results::outcome::Verdict;
use results::words::count;
use std::cell::{Cell, RefCell};

/// A history, and how to judge it.
pub(crate) struct Task<'a> {
    pub history: &'a History,
    pub options: &'a Options,
    pub model: Model,
    pub level: Level,
    /// Whether a search may continue, given the number of operations that it has ordered.
    pub is_cancelled: &'a dyn Fn(u64) -> bool,
    pub progress: &'a Progress,
    pub notes: RefCell<Notes>,
    pub figures: RefCell<Vec<Figure>>,
}

/// How far a check has come, and whether it must end.
#[derive(Default)]
pub(crate) struct Progress {
    work: Cell<usize>,
    ordered: Cell<u64>,
    is_stopped: Cell<bool>,
    reason: RefCell<Option<String>>,
}

impl Progress {
    /// Whether the check may continue.
    pub(crate) fn ask(&self, watch: Watch<'_>, ordered: u64) -> bool {
        self.ordered.set(self.ordered.get().max(ordered));
        if !self.is_stopped.get() {
            self.reason.replace(watch(ordered));
            self.is_stopped.set(self.reason.borrow().is_some());
        }
        !self.is_stopped.get()
    }

    /// Why the check ended early, and what was known then.
    pub(crate) fn stopped(&self) -> Option<String> {
        let reason = self.reason.take()?;
        Some(match self.ordered.get() {
            0 => format!("{reason}; up to that point, no violation was found"),
            ordered => format!(
                "{reason}; up to that point, an order was found for {} operations",
                count(ordered)
            ),
        })
    }
}

/// A verdict and its reason. The default is that the history holds. Operations are indices into the history.
#[derive(Default)]
pub(crate) struct Finding {
    pub verdict: Verdict,
    pub why: String,
    pub anomalies: Vec<String>,
    pub conflict: Vec<usize>,
    pub order: Vec<usize>,
}

impl Finding {
    pub(crate) fn broken(mut conflict: Vec<usize>, why: String) -> Finding {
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

    /// Without a reason, a limit was reached.
    pub(crate) fn undecided(why: &str) -> Finding {
        Finding { verdict: Verdict::Unknown, why: why.into(), ..Finding::default() }
    }

    /// The reason says what was not tested, and what to write.
    pub(crate) fn not_judged(why: &str) -> Finding {
        Finding { verdict: Verdict::NotJudged, why: why.into(), ..Finding::default() }
    }

    pub(crate) fn nothing_to_judge() -> Finding {
        Finding::not_judged("no result could have been wrong; record reads that complete")
    }
}

/// Rules of linearizability for the operations on one key. They return a violation.
type Rules<'a> = &'a dyn Fn(&[usize]) -> Option<Finding>;

/// Whether rules find all violations, so that a history holds if they find none.
#[derive(PartialEq)]
enum Finds {
    All,
    OnlySome,
}

impl Task<'_> {
    /// Whether real time implies the order that the level demands. For the levels with sessions, it must show the order
    /// of each client's operations, which a coarse clock does not.
    pub(crate) fn real_time_suffices(&self) -> bool {
        let mut ended = vec![0; self.history.clients.values.len()];
        !matches!(self.level, Level::Sequential | Level::StrongSessionSnapshotIsolation)
            || self.history.operations.iter().all(|operation| {
                let before = ended[operation.client as usize];
                if operation.ret() != NEVER {
                    ended[operation.client as usize] = operation.end;
                }
                before < operation.call
            })
    }

    /// Applies rules to each key. Returns their verdict, if it holds for the level of the task.
    fn by_rules(&self, finds: Finds, rules: Rules<'_>) -> Option<Finding> {
        let judge = |indices: &Vec<usize>| {
            if self.spend(indices.len()) { rules(indices) } else { Some(Finding::undecided("")) }
        };
        match self.history.by_key().iter().find_map(judge) {
            Some(found) => (self.level.is_real_time() || self.is_stopped()).then_some(found),
            None => (finds == Finds::All && self.real_time_suffices()).then(Finding::default),
        }
    }

    /// Counts work outside of a search, in operations. False if the check must end.
    pub(crate) fn spend(&self, work: usize) -> bool {
        const TURN: usize = 4_096;
        let Progress { work: done, is_stopped, .. } = self.progress;
        if done.replace(done.get() + work + 1) / TURN < done.get() / TURN && (self.is_cancelled)(0)
        {
            is_stopped.set(true);
        }
        !is_stopped.get()
    }

    pub(crate) fn is_stopped(&self) -> bool {
        self.progress.is_stopped.get()
    }

    fn count(&self, counts: &[(&str, u64)]) {
        let figure = |(name, value): &(&str, u64)| Figure::new(name, *value, Unit::Count);
        self.figures.borrow_mut().extend(counts.iter().map(figure));
    }

    /// Reports a time, if the history has times.
    fn time(&self, name: &str, nanoseconds: u64) {
        self.figures
            .borrow_mut()
            .extend(self.history.has_times.then(|| Figure::new(name, nanoseconds, Unit::Time)));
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

/// Judges a history with the checker of its model.
pub(crate) fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    // Look for a result that could be wrong. In a versioned register, even a write returns one: its version.
    let is_versioned = task.model == Model::VersionedRegister;
    let has_result =
        |operation: &Operation| operation.observes() || (is_versioned && operation.is_ok());
    if !task.history.operations.iter().any(has_result) {
        return Ok(Finding::nothing_to_judge());
    }

    let mut found = match task.model {
        Model::Register | Model::CasRegister | Model::Kv => register::judge(task),
        Model::Counter | Model::GCounter | Model::PnCounter => counter::judge(task),
        Model::Bank => bank::judge(task),
        Model::RwRegister => transactions::judge(task),

        // Refuse an initial value for the remaining models, which always start empty.
        model if !task.options.initial.is_nil() => Err(Error::new(
            0,
            format!("the data type {} always starts empty; leave out --initial", model.name()),
        )),
        Model::ListAppend => transactions::judge(task),
        Model::Set | Model::GSet | Model::Broadcast => set::judge(task),
        Model::Queue => queue::judge(task),
        Model::Mutex => mutex::judge(task),
        Model::Etcd => etcd::judge(task),
        Model::VersionedRegister => versioned::judge(task),
        Model::UniqueIds => Ok(unique_ids::judge(task)),
        Model::Kafka => kafka::judge(task),
        Model::Echo => echo::judge(task),
    }?;

    // Give a general reason if the checker has not explained its violation.
    if found.verdict == Verdict::Broken && found.why.is_empty() {
        found.why = "no order of the operations explains their results".into();
    }
    Ok(found)
}
