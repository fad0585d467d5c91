//! Transactions on lists and registers, with the steps `[append key value]`, `[w key value]` and `[r key result]`.
//!
//! [`serializable`] decides them. It is slow if most values are written many times, and then a search of the states is
//! faster.

use super::{Finding, Task};
use crate::history::{NEVER, Operation, Status, Verb};
use crate::search::machine::{Effect, search};
use crate::value::{Numbering, Value};
use crate::{Error, Level, Model};
use checkers::serializable::{self, Demand, Micro, Transaction};
use results::outcome::Verdict;
use rustc_hash::{FxHashMap, FxHashSet};
use sim_core::Time;

/// After this many guesses about repeated values, the search of the states takes over.
const GUESSES: usize = 500;

/// Judges the transactions at the demanded level of isolation.
pub fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    let Some(transactions) = transactions(task)? else { return Ok(Finding::undecided("")) };
    let reads =
        |transaction: &Transaction| transaction.micros.iter().any(|step| step.written().is_none());
    if !transactions
        .iter()
        .any(|transaction| transaction.status == serializable::Status::Ok && reads(transaction))
    {
        return Ok(Finding::nothing_to_judge());
    }

    let go_on = || (task.go_on)(0);
    let mut demand = Demand::new(isolation(task.level));
    (demand.initial, demand.go_on) = (task.initial_number()?, &go_on);
    (demand.explains, demand.lists_allowed) = (!task.options.no_explain, false);
    let limited = |guesses| {
        let mut demand = demand;
        demand.guesses = guesses;
        serializable::judge_with(&transactions, &demand)
    };

    // With registers, the checker may have to guess. If that takes too long, search a serial order instead. Such an
    // order satisfies the weaker levels too, but its absence does not violate them.
    let mut judged = limited(if task.model == Model::RwRegister { GUESSES } else { usize::MAX });
    if judged.verdict == Verdict::Unknown && task.model == Model::RwRegister && !task.is_stopped() {
        let serial = serial_order(task, &transactions, demand.initial)?;
        if serial.verdict != Verdict::Broken || demand.level >= serializable::Level::Serializable {
            return Ok(serial);
        }
        judged = limited(usize::MAX);
    }

    let mut anomalies: Vec<String> =
        judged.forbidden().map(|anomaly| anomaly.name.to_string()).collect();
    anomalies.dedup();
    let verdict = judged.verdict;
    let why = judged.why();
    Ok(Finding { verdict, why, anomalies, conflict: judged.conflict, order: Vec::new() })
}

fn isolation(level: Level) -> serializable::Level {
    match level {
        Level::Linearizable | Level::StrictSerializable => serializable::Level::StrictSerializable,
        Level::Sequential => serializable::Level::StrongSessionSerializable,
        Level::Serializable => serializable::Level::Serializable,
        Level::SnapshotIsolation => serializable::Level::SnapshotIsolation,
        Level::StrongSnapshotIsolation => serializable::Level::StrongSnapshotIsolation,
        Level::StrongSessionSnapshotIsolation => {
            serializable::Level::StrongSessionSnapshotIsolation
        }
        Level::ReadCommitted => serializable::Level::ReadCommitted,
        Level::ReadUncommitted | Level::Eventual => serializable::Level::ReadUncommitted,
    }
}

/// Translates the operations into transactions for the checker. Returns `None` if a limit was reached.
fn transactions(task: &Task<'_>) -> Result<Option<Vec<Transaction>>, Error> {
    let history = task.history;

    // Times count from the first call. Clients keep their own numbers if all of them have one.
    let starts = history.operations.iter().map(|operation| operation.times[0]);
    let first = starts.min().filter(|_| !task.options.keeps_times).unwrap_or(0);
    let numbers = history.clients.values.iter().map(|client| u32::try_from(client.int()?).ok());
    let numbers: Option<Vec<u32>> = numbers.collect();
    let mut transactions = Vec::with_capacity(history.operations.len());
    let mut keys = Keys::default();

    // A session has its order even where a coarse clock lets its transactions overlap.
    let is_by_index = task.level == Level::Sequential || !task.real_time_suffices();
    for (operation, index) in history.operations.iter().zip(0u64..) {
        if !task.spend(4) {
            return Ok(None);
        }

        let (call, ret) = match is_by_index {
            true => (2 * index, 2 * index + 1),
            false => (operation.call.into(), operation.end.into()),
        };
        let [invoked, returned] = match history.has_times {
            true => operation.times.map(|time| Time(time.abs_diff(first))),
            false => [Time::ZERO; 2],
        };
        transactions.push(Transaction {
            process: numbers
                .as_ref()
                .map_or(operation.client, |numbers| numbers[operation.client as usize]),
            micros: micros(task, operation, &mut keys)?,
            status: match operation.status {
                Status::Ok => serializable::Status::Ok,
                Status::Unknown => serializable::Status::Unknown,
                Status::Fail | Status::Mismatch => serializable::Status::Fail,
            },
            invoked,
            returned: (history.has_times && operation.end != NEVER).then_some(returned),
            call,
            ret: if operation.ret() == NEVER { u64::MAX } else { ret },
        });
    }
    Ok(Some(transactions))
}

/// The steps of a transaction.
fn micros(task: &Task<'_>, operation: &Operation, keys: &mut Keys) -> Result<Vec<Micro>, Error> {
    let value = task.history.value(operation);
    let Value::List(steps) = &*value else {
        return Err(operation.expected_of(&value, "a list of steps"));
    };
    let expected = match task.model {
        Model::ListAppend => "steps such as [append key 1] and [r key [1 2]], with whole numbers",
        _ => "steps such as [w key 1] and [r key 1], with whole numbers",
    };
    let mut micros = Vec::with_capacity(steps.len());
    for step in steps {
        micros.push(
            micro(task, operation, step, keys)
                .ok_or_else(|| operation.expected_of(&value, expected))?,
        );
    }
    Ok(micros)
}

fn micro(task: &Task<'_>, operation: &Operation, step: &Value, keys: &mut Keys) -> Option<Micro> {
    let [name, key, value] = step.items() else { return None };
    let key = keys.name(task.history.keys.value(operation.key), key);
    Some(match (Verb::named(name.text()), task.model, value) {
        (Verb::Append, Model::ListAppend, _) => Micro::Append { key, value: value.int()? },
        (Verb::Read, Model::ListAppend, Value::Nil | Value::List(_)) => {
            let mut seen = Vec::with_capacity(value.items().len());
            for item in value.items() {
                seen.push(item.int()?);
            }
            Micro::List { key, seen }
        }
        (Verb::Write, Model::RwRegister, _) => Micro::Write { key, value: value.int()? },
        (Verb::Read, Model::RwRegister, Value::Nil | Value::Int(_)) => {
            Micro::Register { key, seen: value.int() }
        }
        _ => return None,
    })
}

/// Gives different keys different names, even if they look alike, such as 1 and "1".
#[derive(Default)]
struct Keys {
    names: FxHashMap<(Value, Value), String>,
    taken: FxHashSet<String>,
}

impl Keys {
    fn name(&mut self, outer: &Value, key: &Value) -> String {
        let new = || {
            let start = if outer.is_nil() { String::new() } else { format!("{}/", outer.name()) };
            let names = [key.name(), key.to_string(), format!("{key}#{}", self.taken.len())];
            let mut names = names.into_iter().map(|name| format!("{start}{name}"));
            names.find(|name| self.taken.insert(name.clone())).unwrap_or_default()
        };
        self.names.entry((outer.clone(), key.clone())).or_insert_with(new).clone()
    }
}

/// Searches a serial order of transactions on registers. The state has the number of each register's value.
fn serial_order(
    task: &Task<'_>,
    transactions: &[Transaction],
    initial: Option<i64>,
) -> Result<Finding, Error> {
    // The initial value gets the number 0.
    let mut keys = Numbering::default();
    let mut values = Numbering::default();
    let mut number =
        |value: Option<i64>| i64::from(values.number(&value.map_or(Value::Nil, Value::Int)));
    number(initial);
    let all = &task.history.operations;

    // A serial order proves a strong form of snapshot isolation only if it keeps the same order.
    let level = match task.level {
        Level::StrongSnapshotIsolation => Level::StrictSerializable,
        Level::StrongSessionSnapshotIsolation => Level::Sequential,
        level => level,
    };
    let task = &Task { level, notes: Default::default(), figures: Default::default(), ..*task };

    // Each step says whether it writes, and has the numbers of its key and value. Reads count only if their results are
    // known.
    search(task, Vec::new(), &mut |operation| {
        let micros =
            transactions[all.partition_point(|other| other.call < operation.call)].micros.iter();
        let steps =
            micros.filter(|step| step.written().is_some() || operation.is_ok()).map(|step| {
                let value =
                    if let Micro::Register { seen, .. } = step { *seen } else { step.written() };
                (step.written().is_some(), keys.number(&step.key().into()) as usize, number(value))
            });
        let steps: Vec<_> = steps.collect();
        Ok(match steps.iter().any(|(writes, ..)| *writes) {
            true => Effect::changes(move |state| execute(&steps, state)),
            false => Effect::reads(move |state| execute(&steps, state).is_some()),
        })
    })
}

/// The state after steps of the form (writes, key, value). None if a read finds another value.
fn execute(steps: &[(bool, usize, i64)], state: &[i64]) -> Option<Vec<i64>> {
    let mut state = state.to_vec();
    for &(writes, key, value) in steps {
        if writes {
            state.resize(state.len().max(key + 1), 0);
            state[key] = value;
        } else if state.get(key).copied().unwrap_or(0) != value {
            return None;
        }
    }
    Some(state)
}
