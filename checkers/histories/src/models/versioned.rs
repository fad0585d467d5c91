//! The register of Jepsen's etcd test. Each value has the form `[version value]`, and each write raises the version by
//! one, from 0. A version of nil is not known.

use super::{Finding, Task};
use crate::Error;
use crate::history::{Operation, Status, Verb};
use crate::search::machine::{Effect, search};
use crate::value::{Numbering, Value};

/// The indices in the state of the version, and of the number of the value.
const VERSION: usize = 0;
const VALUE: usize = 1;

/// Judges the history with the general search. The register starts as nil, at version 0.
pub(crate) fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    let mut values = Numbering::default();
    values.number(&Value::Nil);
    search(task, vec![0, 0], &mut |operation| effect(operation, &mut values))
}

/// Translates an operation for the search: what it demands of the state, and how it changes it.
fn effect(operation: &Operation, values: &mut Numbering) -> Result<Effect, Error> {
    let is_read = operation.verb == Verb::Read;
    if is_read && !operation.is_ok() {
        return Ok(Effect::none());
    }

    let (version, value) = match operation.value.items() {
        [] if is_read && operation.value.is_nil() => (None, &Value::Nil),
        [version @ (Value::Nil | Value::Int(_)), value] => (version.int(), value),
        _ => return Err(operation.expected("[version value]")),
    };
    let version_fits = move |actual: i64| version.is_none_or(|version| version == actual);
    let mut number = |value| i64::from(values.number(value));

    // A read only tests the state.
    if is_read {
        let seen = number(value);
        return Ok(Effect::reads(move |state| {
            version_fits(state[VERSION]) && state[VALUE] == seen
        }));
    }

    // Find the new value, and the old one that a compare-and-set expects. After a mismatch, it has changed nothing.
    let (expected, new) = match value.items() {
        _ if operation.verb == Verb::Write => (None, number(value)),
        [old, _] if operation.status == Status::Mismatch => {
            let old = number(old);
            return Ok(Effect::reads(move |state| state[VALUE] != old));
        }
        [old, new] => (Some(number(old)), number(new)),
        _ => return Err(operation.expected("[version [expected new]] for a cas")),
    };

    Ok(Effect::changes(move |state| {
        let next_version = state[VERSION] + 1;
        let value_fits = expected.is_none_or(|old| old == state[VALUE]);
        if version_fits(next_version) && value_fits { Some(vec![next_version, new]) } else { None }
    }))
}
