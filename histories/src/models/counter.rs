//! A counter with `add` and `read`. An `add` without a value adds 1, and a read of nil is a read of 0.

use super::{Finding, Task};
use crate::Error;
use crate::history::{History, NEVER, Operation, Verb};
use crate::search::machine::{Effect, search};
use crate::value::Value;

pub fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    let initial = task.initial_number()?.unwrap_or(0);
    let numbers = task.history.operations.iter().map(number).collect::<Result<Vec<_>, _>>()?;
    let rules = |indices: &[usize]| out_of_bounds(task.history, indices, &numbers, initial);
    if let Some(found) = task.by_rules(false, &rules) {
        return Ok(found);
    }
    search(task, vec![initial], &mut |one| {
        let number = number(one)?;
        Ok(match one.verb {
            Verb::Read => Effect::reads(move |state| state[0] == number),
            _ => Effect::changes(move |state| Some(vec![state[0].wrapping_add(number)])),
        })
    })
}

fn number(one: &Operation) -> Result<i64, Error> {
    match one.value {
        Value::Int(number) => Ok(number),
        Value::Nil => Ok((one.verb == Verb::Add).into()),
        _ => Err(one.expected("a whole number")),
    }
}

/// A read outside of what the additions allow: those that had finished before it, and any of those that overlap it.
fn out_of_bounds(
    history: &History,
    indices: &[usize],
    numbers: &[i64],
    initial: i64,
) -> Option<Finding> {
    let all = &history.operations;
    let events = indices.iter().flat_map(|at| [(all[*at].call, *at), (all[*at].ret(), *at)]);
    let mut events: Vec<(u32, usize)> = events.filter(|(place, _)| *place != NEVER).collect();
    events.sort_unstable();
    // The sums of the positive and of the negative additions.
    let (mut called, mut finished) = ([0i128; 2], [0i128; 2]);
    let mut at_call = rustc_hash::FxHashMap::default();
    let mut last_add = None;
    for (place, index) in events {
        let (one, number) = (&all[index], i128::from(numbers[index]));
        match (one.verb, place == one.call) {
            (Verb::Add, true) => called[usize::from(number < 0)] += number,
            (Verb::Add, false) => {
                finished[usize::from(number < 0)] += number;
                last_add = Some(index);
            }
            (_, true) => _ = at_call.insert(index, (finished, last_add)),
            (_, false) => {
                let (before, add) = at_call.remove(&index)?;
                let least = i128::from(initial) + before[0] + called[1];
                let most = i128::from(initial) + called[0] + before[1];
                if !(least..=most).contains(&number) {
                    let bound = if number < least {
                        format!("least {least}")
                    } else {
                        format!("most {most}")
                    };
                    let read = history.cite(index);
                    let why =
                        format!("{read} is impossible: all additions until then give at {bound}");
                    let conflict = add.into_iter().chain([index]).collect();
                    return Some(Finding::anomaly("out-of-bounds", conflict, why));
                }
            }
        }
    }
    None
}
