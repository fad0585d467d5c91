//! A `drain` stands for one dequeue of each of its values, and one that finds the queue empty. All of them last as long
//! as the drain. A drain with an unknown result may have taken any number of values.

use crate::history::{History, NEVER, Operation, Verb};
use crate::models::Finding;
use crate::value::Value;
use rustc_hash::{FxHashMap, FxHashSet};

/// Replaces each drain by dequeues. Returns the new history, and for each of its operations the index in the original.
pub(crate) fn expand(history: &History) -> (History, Vec<usize>) {
    // Count the enqueues of each key, because a drain can take at most that many values.
    let mut enqueued = vec![0; history.keys.values.len()];
    for operation in &history.operations {
        if operation.verb == Verb::Enqueue {
            enqueued[operation.key as usize] += 1;
        }
    }

    let mut operations = Vec::new();
    let mut origins = Vec::new();
    for (index, operation) in history.operations.iter().enumerate() {
        let dequeue =
            |value: &Value| Operation { verb: Verb::Dequeue, value: value.clone(), ..*operation };
        match operation.verb {
            // A finished drain takes each of its values, and then finds the queue empty.
            Verb::Drain if operation.is_ok() => {
                operations.extend(operation.value.items().iter().chain([&Value::Nil]).map(dequeue))
            }

            // A drain with an unknown result may have taken all values, and a failed one has taken none.
            Verb::Drain if operation.ret() == NEVER => {
                let max = enqueued[operation.key as usize];
                operations.extend(std::iter::repeat_n(dequeue(&Value::Nil), max));
            }
            Verb::Drain => {}
            _ => operations.push(operation.clone()),
        }
        origins.resize(operations.len(), index);
    }

    renumber(&mut operations);
    (history.with_operations(operations), origins)
}

/// Numbers all calls and ends again, so that the parts of a drain no longer share their places.
fn renumber(operations: &mut [Operation]) {
    let events = operations
        .iter()
        .enumerate()
        .flat_map(|(at, operation)| [(operation.call, at, false), (operation.end, at, true)]);
    let mut events: Vec<_> = events.filter(|(index, ..)| *index != NEVER).collect();
    events.sort_unstable();

    for ((_, at, is_end), index) in events.into_iter().zip(1..) {
        if is_end {
            operations[at].end = index;
        } else {
            operations[at].call = index;
        }
    }
}

/// A drain that lists a value before one that was certainly enqueued earlier. Repeated values do not count.
pub(crate) fn reordered(history: &History, indices: &[usize]) -> Option<Finding> {
    let all = &history.operations;
    let mut enqueues = FxHashMap::default();
    let mut repeated = FxHashSet::default();
    for &at in indices.iter().filter(|at| all[**at].verb == Verb::Enqueue) {
        repeated.extend(enqueues.insert(&all[at].value, at).map(|_| &all[at].value));
    }

    for &drain in indices.iter().filter(|at| all[**at].verb == Verb::Drain && all[**at].is_ok()) {
        let values = all[drain].value.items().iter().filter(|value| !repeated.contains(value));
        let mut newest = 0;
        for &older in values.filter_map(|value| enqueues.get(value)) {
            if all[older].ret() < all[newest].call {
                let [out, first, second] = [drain, older, newest].map(|at| history.cite(at));
                let why = format!(
                    "{out} has the wrong order: {first} had finished before {second} started"
                );
                return Some(Finding::anomaly("reordered", vec![older, newest, drain], why));
            }
            newest = newest.max(older);
        }
    }
    None
}
