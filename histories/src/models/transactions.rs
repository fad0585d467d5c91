//! Transactions on lists and registers, with the steps `[append key value]`, `[w key value]` and `[r key result]`.
//!
//! The graph of dependencies decides lists. Reads of registers often do not show the order of the writes. If the graph
//! then has no anomaly, a search looks for a serial order.

use super::{Finding, Task};
use crate::history::{NEVER, Operation, Status, Verb};
use crate::search::machine::{Effect, search};
use crate::value::{Numbering, Value};
use crate::{Error, Level, Model};
use checkers::serializable::{self, Micro, Name, Transaction};
use results::outcome::Verdict;
use sim_core::Time;

pub fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    let transactions = transactions(task)?;
    let steps =
        || transactions.iter().flat_map(|one| one.micros.iter().map(|step| (one.status, step)));
    if !steps().any(|(status, step)| status == serializable::Status::Ok && step.written().is_none())
    {
        return Ok(Finding::nothing_to_judge());
    }
    let initial = task.initial_number()?;
    if initial.is_some() && steps().any(|(_, step)| step.written() == initial) {
        return serial_order(task);
    }
    let judged = serializable::judge(&transactions, isolation(task.level));
    if let Some(worst) = judged.forbidden().next() {
        let mut anomalies: Vec<String> =
            judged.forbidden().map(|one| one.name.to_string()).collect();
        anomalies.dedup();
        return Ok(Finding {
            anomalies,
            ..Finding::broken(worst.transactions.clone(), judged.why())
        });
    }
    match (judged.verdict, judged.anomalies.iter().find(|one| one.name == Name::Ambiguous)) {
        (Verdict::Holds, _) => Ok(Finding::default()),
        // Without a cycle of reads, the writes can be ordered like their transactions.
        (_, None) if task.level == Level::ReadCommitted => Ok(Finding::default()),
        _ if task.model == Model::RwRegister => serial_order(task),
        (verdict, ambiguous) => {
            let why =
                ambiguous.map_or_else(|| judged.why(), |one| format!("the key {}", one.prose));
            Ok(Finding { verdict, why, ..Finding::default() })
        }
    }
}

fn isolation(level: Level) -> serializable::Level {
    match level {
        Level::Linearizable | Level::StrictSerializable => serializable::Level::StrictSerializable,
        Level::Sequential => serializable::Level::StrongSessionSerializable,
        Level::Serializable => serializable::Level::Serializable,
        Level::SnapshotIsolation => serializable::Level::SnapshotIsolation,
        Level::ReadCommitted => serializable::Level::ReadCommitted,
    }
}

fn transactions(task: &Task<'_>) -> Result<Vec<Transaction>, Error> {
    let history = task.history;
    let first = history.operations.iter().map(|one| one.times[0]).min().unwrap_or(0);
    let numbers = history.clients.values.iter().map(|client| u32::try_from(client.int()?).ok());
    let numbers: Option<Vec<u32>> = numbers.collect();
    let transaction = |(one, index): (&Operation, u64)| {
        // A session has its order even where a coarse clock lets its transactions overlap.
        let (call, ret) = match task.level {
            Level::Sequential => (2 * index, 2 * index + 1),
            _ => (one.call.into(), one.end.into()),
        };
        let [invoked, returned] = match history.has_times {
            true => one.times.map(|time| Time(time.abs_diff(first))),
            false => [Time::ZERO; 2],
        };
        let Value::List(steps) = &one.value else { return Err(one.expected("a list of steps")) };
        let micros = steps.iter().map(|step| micro(task, one, step)).collect::<Option<_>>();
        let expected = match task.model {
            Model::ListAppend => {
                "steps such as [append key 1] and [r key [1 2]], with whole numbers"
            }
            _ => "steps such as [w key 1] and [r key 1], with whole numbers",
        };
        Ok(Transaction {
            process: numbers.as_ref().map_or(one.client, |numbers| numbers[one.client as usize]),
            micros: micros.ok_or_else(|| one.expected(expected))?,
            status: match one.status {
                Status::Ok => serializable::Status::Ok,
                Status::Unknown => serializable::Status::Unknown,
                Status::Fail | Status::Mismatch => serializable::Status::Fail,
            },
            invoked,
            returned: (history.has_times && one.end != NEVER).then_some(returned),
            call,
            ret: if one.ret() == NEVER { u64::MAX } else { ret },
        })
    };
    history.operations.iter().zip(0..).map(transaction).collect()
}

fn micro(task: &Task<'_>, one: &Operation, step: &Value) -> Option<Micro> {
    let [name, key, value] = step.items() else { return None };
    let key = match task.history.keys.value(one.key) {
        Value::Nil => key.name(),
        outer => format!("{}/{}", outer.name(), key.name()),
    };
    Some(match (Verb::named(name.text()), task.model, value) {
        (Verb::Append, Model::ListAppend, _) => Micro::Append { key, value: value.int()? },
        (Verb::Read, Model::ListAppend, Value::Nil | Value::List(_)) => {
            Micro::List { key, seen: value.items().iter().map(Value::int).collect::<Option<_>>()? }
        }
        (Verb::Write, Model::RwRegister, _) => Micro::Write { key, value: value.int()? },
        (Verb::Read, Model::RwRegister, Value::Nil | Value::Int(_)) => {
            Micro::Register { key, seen: value.int().filter(|_| *value != task.options.initial) }
        }
        _ => return None,
    })
}

/// Searches a serial order of transactions on registers. The state has the number of each register's value.
fn serial_order(task: &Task<'_>) -> Result<Finding, Error> {
    let (mut keys, mut values) = (Numbering::default(), Numbering::default());
    values.number(&task.options.initial);
    let found = search(task, Vec::new(), &mut |one| {
        let steps = one.value.items().iter().map(Value::items).filter_map(|step| {
            let writes = Verb::named(step[0].text()) == Verb::Write;
            let value = if step[2].is_nil() { 0 } else { values.number(&step[2]).into() };
            (writes || one.is_ok()).then(|| (writes, keys.number(&step[1]) as usize, value))
        });
        let steps: Vec<_> = steps.collect();
        Ok(match steps.iter().any(|(writes, ..)| *writes) {
            true => Effect::changes(move |state| execute(&steps, state)),
            false => Effect::reads(move |state| execute(&steps, state).is_some()),
        })
    })?;
    let is_weak = matches!(task.level, Level::SnapshotIsolation | Level::ReadCommitted);
    if is_weak && found.verdict == Verdict::Broken {
        let why = "the history is not serializable, and its reads do not show enough of the order of \
                   the writes to decide this level; appends to lists would show it";
        return Ok(Finding { verdict: Verdict::Unknown, why: why.into(), ..Finding::default() });
    }
    Ok(found)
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
