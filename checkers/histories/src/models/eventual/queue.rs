//! A queue that delivers each value at least once, in any order, as Jepsen's checker `total-queue` demands. A value is
//! *lost* if its enqueue had finished before the last drain started, and no operation can have received it.

use super::worst;
use crate::history::{History, Verb};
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

pub(crate) fn judge(task: &Task<'_>) -> Finding {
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

/// For each value: its enqueues, how often it was received, and the last operation that did.
type Deliveries<'h> = FxHashMap<&'h Value, (Vec<usize>, usize, usize)>;

/// Judges the operations on one queue.
fn one_queue(task: &Task<'_>, indices: &[usize], counts: &mut Counts) -> Finding {
    let history = task.history;
    let all = &history.operations;
    let (enqueues, takers): (Vec<usize>, Vec<usize>) =
        indices.iter().partition(|at| all[**at].verb == Verb::Enqueue);

    // Match each value that a taker (a dequeue or a drain) has received with its enqueues.
    let mut values = Deliveries::default();
    for &enqueue in &enqueues {
        let (enqueues_of_value, ..) = values.entry(&all[enqueue].value).or_default();
        enqueues_of_value.push(enqueue);
    }
    counts.elements += enqueues.len() as u64;
    let duplicate = match receive(task, &takers, &mut values, counts) {
        Ok(duplicate) => duplicate,
        Err((taker, value)) => {
            let why =
                format!("{} returned {value}, which had not been enqueued", history.cite(taker));
            return Finding::anomaly("unexpected-element", vec![taker], why);
        }
    };

    // Count how many values may have left unseen. A dequeue with an unknown result may have taken one, and such a
    // drain any number.
    let mut unseen: usize = 0;
    for &taker in takers.iter().filter(|at| !all[**at].is_ok()) {
        let max = if all[taker].verb == Verb::Drain { usize::MAX } else { 1 };
        unseen = unseen.saturating_add(max);
    }

    // Report a loss if more values than that are missing after the last drain.
    let drain = takers.iter().rfind(|at| all[**at].verb == Verb::Drain && all[**at].is_ok());
    if let Some(&drain) = drain {
        let lost = missing(history, &values, all[drain].call);
        if lost.len() > unseen {
            counts.lost += (lost.len() - unseen) as u64;
            return explain_loss(history, &lost, unseen, drain, &takers);
        }
    }

    if let Some((first, second)) = duplicate {
        let why =
            format!("{} returned the same value as {}", history.cite(second), history.cite(first));
        return Finding::anomaly("duplicate-element", vec![first, second], why);
    }

    // Give no verdict if other values were never received, because they may still be in the queue.
    let unreceived = missing(history, &values, u32::MAX);
    if unreceived.len() > unseen {
        return Finding::undecided(
            "some values were never dequeued, and no later `drain` shows whether they are lost",
        );
    }

    counts.possibly_lost += unreceived.len() as u64;
    let note =
        "a value was never received, but an operation with an unknown result may have taken it";
    for &enqueue in &unreceived {
        task.notes.borrow_mut().add(note, all[enqueue].line);
    }
    Finding::default()
}

/// Counts how often each value was received. Returns the first two operations that received a forbidden duplicate.
/// The error is an operation with a value that had not been enqueued.
fn receive<'h>(
    task: &Task<'h>,
    takers: &[usize],
    values: &mut Deliveries<'h>,
    counts: &mut Counts,
) -> Result<Option<(usize, usize)>, (usize, &'h Value)> {
    let all = &task.history.operations;
    let forbids_duplicates =
        task.options.forbids_duplicates || task.options.test.forbids_duplicates;
    let mut duplicate = None;

    for &taker in takers.iter().filter(|at| all[**at].is_ok() && !all[**at].value.is_nil()) {
        let operation = &all[taker];
        let taken = match operation.verb {
            Verb::Drain => operation.value.items(),
            _ => std::slice::from_ref(&operation.value),
        };

        for value in taken {
            // Reject a value that was never enqueued, or only after this operation had ended.
            let Some((enqueues, received, last_taker)) = values.get_mut(value) else {
                return Err((taker, value));
            };
            if all[enqueues[0]].call >= operation.end {
                return Err((taker, value));
            }

            // Count a duplicate if the value was received more often than it was enqueued.
            *received += 1;
            let is_duplicate = *received > enqueues.len();
            counts.duplicated += u64::from(is_duplicate);
            let earlier = std::mem::replace(last_taker, taker);
            if forbids_duplicates && is_duplicate {
                duplicate.get_or_insert((earlier, taker));
            }
        }
    }
    Ok(duplicate)
}

/// The enqueues that had finished before this index, and whose values no operation received.
fn missing(history: &History, values: &Deliveries<'_>, before: u32) -> Vec<usize> {
    let all = &history.operations;
    let missing = values.values().flat_map(|(enqueues, received, _)| {
        enqueues.iter().filter(move |at| all[**at].ret() < before).skip(*received)
    });
    let mut missing: Vec<usize> = missing.copied().collect();
    missing.sort_unstable();
    missing
}

/// Explains that more values are missing after a drain than the `unseen` that can have been taken without a result.
fn explain_loss(
    history: &History,
    lost: &[usize],
    unseen: usize,
    drain: usize,
    takers: &[usize],
) -> Finding {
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

    let unknown = takers.iter().filter(|at| !history.operations[**at].is_ok());
    let conflict = lost[..=unseen].iter().chain(unknown).chain([&drain]).copied().collect();
    Finding::anomaly("lost-element", conflict, why)
}
