//! The sends and polls of an operation. Jepsen writes steps such as `[send key [offset message]]` and
//! `[poll {key [[offset message]]}]`. An operation with a key has only the last part of one step as its value.

use crate::Error;
use crate::history::{History, Operation, Verb};
use crate::value::{Numbering, Value};

/// A message in a log.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Record {
    pub key: u32,
    pub offset: i64,
    pub message: u32,
}

#[derive(PartialEq)]
pub(crate) enum Step {
    /// The offset is known only if the send has finished.
    Send {
        key: u32,
        offset: Option<i64>,
        message: u32,
    },
    Poll(Vec<Record>),
    /// A poll that succeeded, but whose result is not in the file.
    Unstored,
}

impl Step {
    pub(crate) fn is_poll(&self) -> bool {
        matches!(self, Step::Poll(_) | Step::Unstored)
    }

    /// The messages whose offsets it shows.
    pub(crate) fn records(&self) -> impl Iterator<Item = Record> {
        let (sent, polled) = match *self {
            Step::Send { key, offset, message } => {
                (offset.map(|offset| Record { key, offset, message }), &[][..])
            }
            Step::Poll(ref records) => (None, records.as_slice()),
            Step::Unstored => (None, &[][..]),
        };
        sent.into_iter().chain(polled.iter().copied())
    }
}

/// Reads the sends and polls of an operation. Other operations have none.
pub(crate) fn steps(
    history: &History,
    operation: &Operation,
    names: &mut Numbering,
) -> Result<Vec<Step>, Error> {
    let key = history.keys.value(operation.key);
    let value = history.value(operation);
    let expected = |form| operation.expected_of(&value, form);

    match operation.verb {
        // An operation with a key is a single step.
        Verb::Send if !key.is_nil() => {
            let step = send(operation, key, &value, names);
            Ok(vec![step.ok_or_else(|| expected("[offset message]"))?])
        }
        Verb::Poll if !key.is_nil() => {
            let logs = [(key.clone(), value.clone().into_owned())];
            let step = poll(operation, &logs, names);
            Ok(vec![step.ok_or_else(|| expected("a list of [offset message]"))?])
        }

        // Otherwise the value is a list of steps. Only an operation that did not succeed may lack the list.
        Verb::Send | Verb::Poll | Verb::Txn => {
            let form =
                "steps such as [send key [offset message]] and [poll {key [[offset message]]}]";
            let steps: Option<Vec<Step>> =
                value.items().iter().map(|item| step(operation, item, names)).collect();
            if operation.is_ok() && !matches!(*value, Value::List(_)) {
                return Err(expected(form));
            }
            steps.ok_or_else(|| expected(form))
        }
        _ => Ok(Vec::new()),
    }
}

fn step(operation: &Operation, step: &Value, names: &mut Numbering) -> Option<Step> {
    let (name, rest) = step.items().split_first()?;
    match (Verb::named(name.text()), rest) {
        (Verb::Send, [key, value]) => send(operation, key, value, names),
        (Verb::Poll, []) if operation.is_ok() => Some(Step::Unstored),
        (Verb::Poll, [] | [Value::Nil]) => Some(Step::Poll(Vec::new())),
        (Verb::Poll, [Value::Map(logs)]) => poll(operation, logs, names),
        _ => None,
    }
}

/// The names of an object in JSON are texts, even if the sends have numbers as keys.
pub(crate) fn log(key: &Value, names: &mut Numbering) -> u32 {
    names.number(&key.text().parse().map_or_else(|_| key.clone(), Value::Int))
}

fn send(operation: &Operation, key: &Value, value: &Value, names: &mut Numbering) -> Option<Step> {
    let (offset, message) = match value.items() {
        _ if !operation.is_ok() => (None, value),
        [offset @ (Value::Nil | Value::Int(_)), message] => (offset.int(), message),
        _ => return None,
    };
    Some(Step::Send { key: log(key, names), offset, message: names.number(message) })
}

fn poll(operation: &Operation, logs: &[(Value, Value)], names: &mut Numbering) -> Option<Step> {
    let mut records = Vec::new();
    for (key, pairs) in logs.iter().filter(|_| operation.is_ok()) {
        if !matches!(pairs, Value::Nil | Value::List(_)) {
            return None;
        }
        let key = log(key, names);
        for pair in pairs.items() {
            let [Value::Int(offset), message] = pair.items() else { return None };
            records.push(Record { key, offset: *offset, message: names.number(message) });
        }
    }
    Some(Step::Poll(records))
}
