//! A lock with `acquire` and `release`. As in Knossos, any client may release it, but only while it is held.

use super::{Finding, Finds, Task};
use crate::Error;
use crate::history::{History, Verb};
use crate::search::machine::{Effect, search};

pub(crate) fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    // The first `acquire` of a mutex is always right.
    let all = &task.history.operations;
    let could_be_wrong = |indices: &Vec<usize>| {
        let mut succeeded = indices.iter().map(|at| &all[*at]).filter(|one| one.is_ok());
        succeeded.next().is_some_and(|first| first.verb == Verb::Release)
            || succeeded.next().is_some()
    };
    if !task.history.by_key().iter().any(could_be_wrong) {
        return Ok(Finding::not_judged("a single `acquire` cannot be wrong; record at least two"));
    }

    let rules = |indices: &[usize]| {
        twice(task.history, indices, Verb::Acquire)
            .or_else(|| twice(task.history, indices, Verb::Release))
    };
    if let Some(found) = task.by_rules(Finds::OnlySome, &rules) {
        return Ok(found);
    }
    search(task, vec![0], &mut |operation| {
        let held = i64::from(operation.verb == Verb::Acquire);
        Ok(Effect::changes(move |state| (state[0] != held).then(|| vec![held])))
    })
}

/// Two operations with this verb, between which none with the other verb can have taken effect.
fn twice(history: &History, indices: &[usize], verb: Verb) -> Option<Finding> {
    let all = &history.operations;
    let (mut same, others): (Vec<usize>, Vec<usize>) =
        indices.iter().partition(|at| all[**at].verb == verb);
    same.retain(|at| all[*at].is_ok());

    let mut others = others.iter().map(|at| &all[*at]).peekable();
    let pair = same.windows(2).find(|pair| {
        let first = &all[pair[0]];
        let second = &all[pair[1]];
        while others.next_if(|other| other.ret() < first.call).is_some() {}
        others.peek().is_none_or(|other| other.call > first.end.max(second.end))
    })?;

    let (name, opposite) = match verb {
        Verb::Acquire => ("acquired-twice", "release"),
        _ => ("released-twice", "acquire"),
    };
    let first = history.cite(pair[0]);
    let second = history.cite(pair[1]);
    let why = format!("{first} and {second} both succeeded, and no {opposite} can be between them");
    Some(Finding::anomaly(name, pair.into(), why))
}
