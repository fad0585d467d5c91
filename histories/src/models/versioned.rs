//! The register of Jepsen's etcd test. Each value has the form `[version value]`, and each write raises the version by
//! one, from 0. A version of nil is not known.

use super::{Finding, Task};
use crate::Error;
use crate::history::{Status, Verb};
use crate::search::machine::{Effect, search};
use crate::value::{Numbering, Value};

/// Judges the history with the general search. The state is the version and the number of the value.
pub fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    let mut values = Numbering::default();
    values.number(&Value::Nil);

    search(task, vec![0, 0], &mut |operation| {
        let mut number = |value| i64::from(values.number(value));

        let (version, value) = match operation.value.items() {
            _ if operation.verb == Verb::Read && !operation.is_ok() => return Ok(Effect::none()),
            [] if operation.verb == Verb::Read && operation.value.is_nil() => (None, &Value::Nil),
            [version @ (Value::Nil | Value::Int(_)), value] => (version.int(), value),
            _ => return Err(operation.expected("[version value]")),
        };
        let fits = move |actual: i64| version.is_none_or(|version| version == actual);

        // A read and a mismatch only test the state. A write and a cas that succeeded go on below.
        let (expected, new) = match (operation.verb, value.items()) {
            (Verb::Read, _) => {
                let value = number(value);
                return Ok(Effect::reads(move |state| fits(state[0]) && state[1] == value));
            }
            (Verb::Write, _) => (None, number(value)),
            (_, [old, _]) if operation.status == Status::Mismatch => {
                let old = number(old);
                return Ok(Effect::reads(move |state| state[1] != old));
            }
            (_, [old, new]) => (Some(number(old)), number(new)),
            _ => return Err(operation.expected("[version [expected new]] for a cas")),
        };

        Ok(Effect::changes(move |state| {
            (fits(state[0] + 1) && expected.is_none_or(|old| old == state[1]))
                .then(|| vec![state[0] + 1, new])
        }))
    })
}
