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
pub(crate) fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    let Some(transactions) = transactions(task)? else { return Ok(Finding::undecided("")) };
    if !transactions.iter().any(has_finished_read) {
        return Ok(Finding::nothing_to_judge());
    }

    let is_cancelled = || (task.is_cancelled)(0);
    let mut demand = Demand::new(isolation(task.level));
    demand.initial = task.initial_number()?;
    demand.is_cancelled = &is_cancelled;
    demand.explains = !task.options.no_explain;
    demand.lists_allowed = false;

    // Run the checker. With registers, it may have to guess which write a read has seen, so limit its guesses.
    let has_registers = task.model == Model::RwRegister;
    demand.guesses = if has_registers { GUESSES } else { usize::MAX };
    let mut judged = serializable::judge_with(&transactions, &demand);

    // If the guesses ran out, search a serial order instead. Such an order satisfies the weaker levels too. But its
    // absence does not violate them, so they then need the checker again, without a limit.
    if has_registers && judged.verdict == Verdict::Unknown && !task.is_stopped() {
        let serial = serial_order(task, &transactions, demand.initial)?;
        if serial.verdict != Verdict::Broken || demand.level >= serializable::Level::Serializable {
            return Ok(serial);
        }
        demand.guesses = usize::MAX;
        judged = serializable::judge_with(&transactions, &demand);
    }

    let mut anomalies: Vec<String> =
        judged.forbidden().map(|anomaly| anomaly.name.to_string()).collect();
    anomalies.dedup();
    let verdict = judged.verdict;
    let why = judged.why();
    Ok(Finding { verdict, why, anomalies, conflict: judged.conflict, order: Vec::new() })
}

/// Whether a transaction has succeeded, and has read something.
fn has_finished_read(transaction: &Transaction) -> bool {
    transaction.status == serializable::Status::Ok
        && transaction.micros.iter().any(|step| step.written().is_none())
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

    // Count the times from the first call, unless they are to be kept.
    let starts = history.operations.iter().map(|operation| operation.times[0]);
    let time_zero = if task.options.keeps_times { 0 } else { starts.min().unwrap_or(0) };

    // Keep the clients' own numbers if all of them have one.
    let own_numbers: Option<Vec<u32>> =
        history.clients.values.iter().map(|client| u32::try_from(client.int()?).ok()).collect();

    // Order the transactions by their index where only the order of each client counts, or where a coarse clock lets
    // the transactions of a client overlap.
    let is_by_index = task.level == Level::Sequential || !task.real_time_suffices();

    let mut transactions = Vec::with_capacity(history.operations.len());
    let mut keys = Keys::default();
    for (operation, index) in history.operations.iter().zip(0u64..) {
        if !task.spend(4) {
            return Ok(None);
        }

        let process = match &own_numbers {
            Some(numbers) => numbers[operation.client as usize],
            None => operation.client,
        };
        let (call, ret) = if is_by_index {
            (2 * index, 2 * index + 1)
        } else {
            (operation.call.into(), operation.end.into())
        };
        let [invoked, returned] = if history.has_times {
            operation.times.map(|time| Time(time.abs_diff(time_zero)))
        } else {
            [Time::ZERO; 2]
        };
        let has_end_time = history.has_times && operation.end != NEVER;

        transactions.push(Transaction {
            process,
            micros: micros(task, operation, &mut keys)?,
            status: match operation.status {
                Status::Ok => serializable::Status::Ok,
                Status::Unknown => serializable::Status::Unknown,
                Status::Fail | Status::Mismatch => serializable::Status::Fail,
            },
            invoked,
            returned: has_end_time.then_some(returned),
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
    // Number the initial value first, because the registers of the search start with the number 0.
    let mut keys = Numbering::default();
    let mut values = Numbering::default();
    let mut number_of =
        |value: Option<i64>| i64::from(values.number(&value.map_or(Value::Nil, Value::Int)));
    number_of(initial);

    // For a strong form of snapshot isolation, demand that the serial order keeps real time or the sessions too.
    let level = match task.level {
        Level::StrongSnapshotIsolation => Level::StrictSerializable,
        Level::StrongSessionSnapshotIsolation => Level::Sequential,
        level => level,
    };
    let task = &Task { level, notes: Default::default(), figures: Default::default(), ..*task };

    let all = &task.history.operations;
    search(task, Vec::new(), &mut |operation| {
        // Translate the steps of this operation's transaction. Leave out reads whose results are unknown.
        let index = all.partition_point(|other| other.call < operation.call);
        let mut steps = Vec::new();
        for step in &transactions[index].micros {
            let is_write = step.written().is_some();
            if !is_write && !operation.is_ok() {
                continue;
            }
            let value = match step {
                Micro::Register { seen, .. } => *seen,
                _ => step.written(),
            };
            let key = keys.number(&step.key().into()) as usize;
            steps.push((is_write, key, number_of(value)));
        }

        if steps.iter().any(|(is_write, ..)| *is_write) {
            Ok(Effect::changes(move |state| execute(&steps, state)))
        } else {
            Ok(Effect::reads(move |state| execute(&steps, state).is_some()))
        }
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
