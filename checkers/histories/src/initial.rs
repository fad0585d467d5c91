//! Many tests start a register or a counter at another value than the default. This module finds that value.

use crate::history::{History, Operation, Verb};
use crate::value::Value;
use crate::{Model, Options};
use rustc_hash::{FxHashMap, FxHashSet};

/// The values that the history may have started with, the most likely first.
pub(crate) fn candidates(history: &History, model: Model, options: &Options) -> Vec<Value> {
    let mut values = match model {
        Model::Register | Model::CasRegister | Model::Kv | Model::RwRegister => {
            of_registers(history)
        }
        Model::Counter | Model::GCounter | Model::PnCounter => Vec::from_iter(of_counter(history)),
        _ => Vec::new(),
    };
    values.dedup();
    values.retain(|value| {
        *value != options.initial && !matches!(value, Value::List(_) | Value::Map(_))
    });
    values.retain(|value| model != Model::RwRegister || value.int().is_some());
    values
}

/// The first value that was read before any write of it, even a failed one. Then 0, if it was read and nil never was.
fn of_registers(history: &History) -> Vec<Value> {
    // Find the first call that writes each value, and the first read of each key that returns a value.
    let mut written = FxHashMap::<(u32, Value, Value), u32>::default();
    let mut first_reads = Vec::new();
    let mut read_keys = FxHashSet::default();
    let mut has_nil = false;
    let mut has_zero = false;

    for operation in &history.operations {
        for (verb, key, value) in accesses(history, operation) {
            if verb != Verb::Read {
                written.entry((operation.key, key, value)).or_insert(operation.call);
            } else if operation.is_ok() {
                has_nil |= value.is_nil();
                has_zero |= value == Value::Int(0);
                if !value.is_nil() && read_keys.insert((operation.key, key.clone())) {
                    first_reads.push(((operation.key, key, value), operation.end));
                }
            }
        }
    }

    let mut unwritten = first_reads
        .into_iter()
        .filter(|(read, end)| written.get(read).is_none_or(|call| call > end));
    let first = unwritten.next().map(|((_, _, value), _)| value);
    first.into_iter().chain((has_zero && !has_nil).then_some(Value::Int(0))).collect()
}

/// The reads and writes of an operation, each with the key inside a transaction and the value.
fn accesses(history: &History, operation: &Operation) -> Vec<(Verb, Value, Value)> {
    let value = history.value(operation);
    let step = |step: &Value| match step.items() {
        [name, key, value] => Some((Verb::named(name.text()), key.clone(), value.clone())),
        _ => None,
    };
    match (operation.verb, value.items()) {
        (Verb::Txn, steps) => steps.iter().filter_map(step).collect(),
        (Verb::Cas, [old, new]) => {
            vec![(Verb::Read, Value::Nil, old.clone()), (Verb::Write, Value::Nil, new.clone())]
        }
        (verb, _) => vec![(verb, Value::Nil, value.into_owned())],
    }
}

/// The first read, without the additions that had finished before it.
fn of_counter(history: &History) -> Option<Value> {
    let all = &history.operations;
    let read = all
        .iter()
        .filter(|operation| operation.verb == Verb::Read && operation.is_ok())
        .min_by_key(|operation| operation.end)?;
    let mut adds = all.iter().filter(|operation| {
        operation.verb == Verb::Add
            && operation.key == read.key
            && operation.is_ok()
            && operation.end < read.call
    });
    let start = adds
        .try_fold(read.value.int()?, |rest, add| rest.checked_sub(add.value.int().unwrap_or(1)))?;
    // A first read that is too small has more likely missed an addition.
    (start > 0).then_some(Value::Int(start))
}

/// A value as an argument of a shell command.
pub(crate) fn argument(value: &Value) -> String {
    let is_plain =
        |text: &str| text.chars().all(|c| c.is_ascii_alphanumeric() || "-._".contains(c));
    let word = match value {
        Value::Text(text) if is_plain(text) && text.parse().as_ref() == Ok(value) => {
            text.to_string()
        }
        Value::Text(text) => format!("{text:?}"),
        other => other.to_string(),
    };
    shlex::try_quote(&word).unwrap_or_default().into_owned()
}
