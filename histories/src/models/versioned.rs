//! The register of Jepsen's etcd test. Each value has the form `[version value]`, and each write raises the version by
//! one, from 0. A version of nil is not known.

use super::{Finding, Task};
use crate::Error;
use crate::history::{Status, Verb};
use crate::search::machine::{Effect, search};
use crate::value::{Numbering, Value};

pub fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    let mut values = Numbering::default();
    values.number(&Value::Nil);
    search(task, vec![0, 0], &mut |one| {
        let mut number = |value| i64::from(values.number(value));
        let (version, value) = match one.value.items() {
            _ if one.verb == Verb::Read && !one.is_ok() => return Ok(Effect::none()),
            [] if one.verb == Verb::Read && one.value.is_nil() => (None, &Value::Nil),
            [version @ (Value::Nil | Value::Int(_)), value] => (version.int(), value),
            _ => return Err(one.expected("[version value]")),
        };
        let fits = move |actual: i64| version.is_none_or(|version| version == actual);
        let (expected, new) = match (one.verb, value.items()) {
            (Verb::Read, _) => {
                let value = number(value);
                return Ok(Effect::reads(move |state| fits(state[0]) && state[1] == value));
            }
            (Verb::Write, _) => (None, number(value)),
            (_, [old, _]) if one.status == Status::Mismatch => {
                let old = number(old);
                return Ok(Effect::reads(move |state| state[1] != old));
            }
            (_, [old, new]) => (Some(number(old)), number(new)),
            _ => return Err(one.expected("[version [expected new]] for a cas")),
        };
        Ok(Effect::changes(move |state| {
            (fits(state[0] + 1) && expected.is_none_or(|old| old == state[1]))
                .then(|| vec![state[0] + 1, new])
        }))
    })
}
