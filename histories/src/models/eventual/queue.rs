//! A queue that delivers each value at least once, in any order, as Jepsen's checker `total-queue` demands. A value is
//! *lost* if its enqueue had finished before the last drain started, and no operation can have received it.

use super::worst;
use crate::history::Verb;
use crate::models::{Finding, Task};
use crate::value::Value;
use rustc_hash::FxHashMap;

#[derive(Default)]
struct Counts {
    elements: u64,
    lost: u64,
    duplicated: u64,
    /// The missing values that operations with an unknown result can have taken.
    possibly_lost: u64,
}

pub fn judge(task: &Task<'_>) -> Finding {
    let mut counts = Counts::default();
    let found = worst(task, &mut |indices| one_queue(task, indices, &mut counts));
    task.count(&[
        ("elements", counts.elements),
        ("lost", counts.lost),
        ("duplicated", counts.duplicated),
    ]);
    if counts.possibly_lost > 0 {
        task.count(&[("possibly-lost", counts.possibly_lost)]);
    }
    found
}

fn one_queue(task: &Task<'_>, indices: &[usize], counts: &mut Counts) -> Finding {
    let history = task.history;
    let all = &task.history.operations;
    let forbids_duplicates =
        task.options.forbids_duplicates || task.options.test.forbids_duplicates;
    let mut duplicate = None;
    let (enqueues, takers): (Vec<usize>, Vec<usize>) =
        indices.iter().partition(|at| all[**at].verb == Verb::Enqueue);
    // For each value: its enqueues, how often it was received, and the last operation that did.
    let mut values = FxHashMap::<&Value, (Vec<usize>, usize, usize)>::default();
    enqueues.iter().for_each(|at| values.entry(&all[*at].value).or_default().0.push(*at));
    counts.elements += enqueues.len() as u64;
    for &taker in takers.iter().filter(|at| all[**at].is_ok() && !all[**at].value.is_nil()) {
        let one = &all[taker];
        for value in if one.verb == Verb::Drain {
            one.value.items()
        } else {
            std::slice::from_ref(&one.value)
        } {
            let Some((enqueues, received, last)) =
                values.get_mut(value).filter(|(at, ..)| all[at[0]].call < one.end)
            else {
                let why = format!(
                    "{} returned {value}, which had not been enqueued",
                    history.cite(taker)
                );
                return Finding::anomaly("unexpected-element", vec![taker], why);
            };
            *received += 1;
            counts.duplicated += u64::from(*received > enqueues.len());
            let earlier = std::mem::replace(last, taker);
            if forbids_duplicates && *received > enqueues.len() {
                duplicate.get_or_insert((earlier, taker));
            }
        }
    }
    let missing = |before: u32| {
        let missing = values.values().flat_map(|(enqueues, received, _)| {
            enqueues.iter().filter(move |at| all[**at].ret() < before).skip(*received)
        });
        let mut missing: Vec<usize> = missing.copied().collect();
        missing.sort_unstable();
        missing
    };
    let unknown = takers.iter().filter(|at| !all[**at].is_ok());
    let unseen = unknown.fold(0, |sum: usize, at| {
        sum.saturating_add(if all[*at].verb == Verb::Drain { usize::MAX } else { 1 })
    });
    let drain = takers.iter().rfind(|at| all[**at].verb == Verb::Drain && all[**at].is_ok());
    let unreceived = missing(u32::MAX);
    match (drain.map(|drain| (*drain, missing(all[*drain].call))), duplicate) {
        (Some((drain, lost)), _) if lost.len() > unseen => {
            counts.lost += (lost.len() - unseen) as u64;
            let enqueue = history.cite(lost[0]);
            let last = history.cite(drain);
            let why = match unseen {
                0 => format!(
                    "{enqueue} had finished before {last} started, but no operation received its value"
                ),
                _ => format!(
                    "{} values had been enqueued before {last} started, and no operation returned them. Dequeues \
                     with an unknown result can have taken only {unseen}",
                    lost.len()
                ),
            };
            let unknown = takers.iter().filter(|at| !all[**at].is_ok());
            Finding::anomaly(
                "lost-element",
                lost[..=unseen].iter().chain(unknown).chain([&drain]).copied().collect(),
                why,
            )
        }
        (_, Some((first, second))) => {
            let why = format!(
                "{} returned the same value as {}",
                history.cite(second),
                history.cite(first)
            );
            Finding::anomaly("duplicate-element", vec![first, second], why)
        }
        _ if unreceived.len() > unseen => Finding::undecided(
            "some values were not received, and no `drain` after them shows whether they are lost",
        ),
        _ => {
            counts.possibly_lost += unreceived.len() as u64;
            let what = "a value was never received, but an operation with an unknown result can have taken it";
            unreceived.iter().for_each(|at| task.notes.borrow_mut().add(what, all[*at].line));
            Finding::default()
        }
    }
}
