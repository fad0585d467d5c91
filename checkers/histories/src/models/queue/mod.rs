//! A first-in, first-out queue. A `dequeue` of an empty queue returns nil.
//!
//! If no value is enqueued twice, no search is needed. A history is then linearizable unless a value leaves that has
//! not entered, a value leaves twice, a value overtakes another, or a dequeue finds the queue empty while it never was.

mod drain;

use super::{Finding, Finds, Task, eventual};
use crate::history::{History, NEVER, Status, Verb};
use crate::search::machine::{Effect, search};
use crate::value::{Numbering, Value};
use crate::{Error, Level};
use results::outcome::Verdict;
use rustc_hash::{FxHashMap, FxHashSet};

/// Judges a queue. A drain is replaced by dequeues first.
pub(crate) fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    check_values(task.history)?;

    if task.level == Level::Eventual {
        return Ok(eventual::queue::judge(task));
    }
    if task.history.operations.iter().all(|operation| operation.verb != Verb::Drain) {
        return without_drains(task);
    }

    // Judge a copy of the history in which dequeues stand for the drains.
    let (history, origins) = drain::expand(task.history);
    let (notes, figures) = Default::default();
    let mut found = without_drains(&Task { history: &history, notes, figures, ..*task })?;

    // Check the order within each drain separately, because its dequeues overlap.
    let check_order = |indices: &[usize]| drain::reordered(task.history, indices);
    if found.verdict != Verdict::Broken
        && let Some(reordered) = task.by_rules(Finds::OnlySome, &check_order)
    {
        return Ok(reordered);
    }

    found.conflict = to_originals(&found.conflict, &origins);
    found.order = to_originals(&found.order, &origins);
    Ok(found)
}

/// Rejects values that the model cannot interpret.
fn check_values(history: &History) -> Result<(), Error> {
    for operation in &history.operations {
        match (operation.verb, &operation.value) {
            _ if operation.status == Status::Fail => {}
            (Verb::Enqueue, Value::Nil) => {
                let expected = "a value other than nil, because nil means that the queue is empty";
                return Err(operation.expected(expected));
            }
            (Verb::Drain, Value::Nil | Value::List(_)) => {}
            (Verb::Drain, _) if operation.is_ok() => {
                return Err(operation.expected("a list of all drained values"));
            }
            _ => {}
        }
    }
    Ok(())
}

/// Translates operations of the expanded history to those of the original one, each once.
fn to_originals(indices: &[usize], origins: &[usize]) -> Vec<usize> {
    let mut seen = FxHashSet::default();
    indices.iter().map(|at| origins[*at]).filter(|origin| seen.insert(*origin)).collect()
}

fn without_drains(task: &Task<'_>) -> Result<Finding, Error> {
    let all = task.history.operations.iter();
    let mut enqueues =
        all.filter(|operation| operation.verb == Verb::Enqueue && operation.status != Status::Fail);
    let mut values = FxHashSet::default();
    if enqueues.all(|operation| values.insert((operation.key, &operation.value)))
        && let Some(found) = task.by_rules(Finds::All, &|indices| violation(task.history, indices))
    {
        return Ok(found);
    }

    let mut numbering = Numbering::default();
    search(task, Vec::new(), &mut |operation| {
        let value = i64::from(numbering.number(&operation.value));
        Ok(match operation.verb {
            Verb::Enqueue => Effect::changes(move |state| Some([state, &[value]].concat())),
            _ if !operation.is_ok() => Effect::changes(|state| Some(state.get(1..)?.into())),
            _ if operation.value.is_nil() => Effect::reads(<[i64]>::is_empty),
            _ => Effect::changes(move |state| Some(state.strip_prefix(&[value])?.into())),
        })
    })
}

/// A value that is certainly in the queue from the end of its enqueue until the call of its dequeue.
struct Stay {
    enqueue: usize,
    dequeue: Option<usize>,
    from: u32,
    until: u32,
}

impl Stay {
    fn operations(&self) -> impl Iterator<Item = usize> + use<> {
        self.dequeue.into_iter().chain([self.enqueue])
    }
}

/// Decides a queue in which no value is enqueued twice, and explains a violation.
fn violation(history: &History, indices: &[usize]) -> Option<Finding> {
    let all = &history.operations;
    let (enqueues, dequeues): (Vec<usize>, Vec<usize>) =
        indices.iter().partition(|at| all[**at].verb == Verb::Enqueue);

    // Find the dequeue of each value. This reports a value that leaves twice, or without having entered.
    let mut values: Passages<'_> =
        enqueues.iter().map(|at| (&all[*at].value, (*at, None))).collect();
    if let Some(found) = match_dequeues(history, &dequeues, &mut values) {
        return Some(found);
    }

    // Find the stays: the times for which each value is certainly in the queue. Drop a stay that lies within an earlier
    // one, because it shows nothing more.
    let stays = stays(history, &enqueues, &dequeues, &values);
    let mut longest: Vec<&Stay> = Vec::new();
    for stay in stays.iter().filter(|stay| stay.from < stay.until) {
        if longest.last().is_none_or(|last| last.until < stay.until) {
            longest.push(stay);
        }
    }

    // Look for a later value that leaves during a stay, and then for a dequeue that finds the queue empty during one.
    let mut empty = dequeues.iter().filter(|at| all[**at].is_ok() && all[**at].value.is_nil());
    let overtaken = stays.iter().find_map(|stay| overtakes(history, stay, &longest));
    let mut found =
        overtaken.or_else(|| empty.find_map(|at| never_empty(history, *at, &longest)))?;

    add_older_values(history, &stays, &mut found);
    Some(found)
}

/// Completes a conflict that blames a value that no client received. Such a value stays only because the dequeues with
/// an unknown result took older ones.
fn add_older_values(history: &History, stays: &[Stay], found: &mut Finding) {
    let all = &history.operations;
    let unreceived = || stays.iter().filter(|stay| stay.dequeue.is_none_or(|at| !all[at].is_ok()));
    if let Some(blamed) = unreceived().rfind(|stay| found.conflict.contains(&stay.enqueue)) {
        let older = unreceived().filter(|stay| stay.from < blamed.from && stay.dequeue.is_some());
        let others: Vec<usize> = older.flat_map(Stay::operations).collect();
        if !others.is_empty() {
            found.why += ". The dequeues with an unknown result are needed for still older values";
            found.conflict.extend(others);
            found.conflict.sort_unstable();
            found.conflict.dedup();
        }
    }
}

/// For each value: its enqueue, and the dequeue that returned it.
type Passages<'h> = FxHashMap<&'h Value, (usize, Option<usize>)>;

/// Records the dequeue of each value. Explains a value that leaves without having entered, or leaves twice.
fn match_dequeues(
    history: &History,
    dequeues: &[usize],
    values: &mut Passages<'_>,
) -> Option<Finding> {
    let all = &history.operations;
    for &index in dequeues.iter().filter(|at| all[**at].is_ok() && !all[**at].value.is_nil()) {
        let (name, other, why) = match values.get_mut(&all[index].value) {
            None => ("unexpected-element", index, "was not enqueued"),
            Some((_, Some(first))) => {
                ("duplicate-element", *first, "another dequeue returned, too")
            }
            Some((enqueue, _)) if all[index].end < all[*enqueue].call => {
                ("future-read", *enqueue, "was enqueued only later")
            }
            Some((_, dequeue)) => {
                *dequeue = Some(index);
                continue;
            }
        };

        let why = format!("{} returned a value that {why}", history.cite(index));
        return Some(Finding::anomaly(name, vec![other, index], why));
    }
    None
}

/// The times during which the values are certainly in the queue, in the order of their starts.
fn stays(
    history: &History,
    enqueues: &[usize],
    dequeues: &[usize],
    values: &Passages<'_>,
) -> Vec<Stay> {
    let all = &history.operations;
    let dequeue_of = |enqueue: usize| values[&all[enqueue].value].1;

    // A value has entered when its enqueue or its dequeue has ended.
    let entry = |at: usize| all[at].ret().min(dequeue_of(at).map_or(NEVER, |out| all[out].end));
    let mut entered: Vec<(u32, usize)> = enqueues.iter().map(|at| (entry(*at), *at)).collect();
    entered.sort_unstable();

    // Dequeues with an unknown result take the values that no client received, the oldest first.
    let mut unknown = dequeues.iter().copied().filter(|at| !all[*at].is_ok());
    let stays = entered.into_iter().filter(|(from, _)| *from != NEVER).map(|(from, enqueue)| {
        let dequeue = dequeue_of(enqueue).or_else(|| unknown.next());
        Stay { enqueue, dequeue, from, until: dequeue.map_or(NEVER, |at| all[at].call) }
    });
    stays.collect()
}

/// Of the values that are certainly in the queue at this position, the one that stays longest.
fn present<'s>(longest: &[&'s Stay], index: u32) -> Option<&'s Stay> {
    let entered = &longest[..longest.partition_point(|stay| stay.from < index)];
    entered.last().copied().filter(|stay| stay.until > index)
}

fn overtakes(history: &History, stay: &Stay, longest: &[&Stay]) -> Option<Finding> {
    let all = &history.operations;
    let dequeue = stay.dequeue?;
    let older = present(longest, all[stay.enqueue].call)
        .filter(|older| older.until > all[dequeue].ret())?;
    let [out, first, second] = [dequeue, older.enqueue, stay.enqueue].map(|at| history.cite(at));
    let why =
        format!("{out} skipped an older value: {first} had taken effect before {second} started");
    let name = if older.dequeue.is_some() { "reordered" } else { "missing-element" };
    Some(Finding::anomaly(name, older.operations().chain(stay.operations()).collect(), why))
}

fn never_empty(history: &History, dequeue: usize, longest: &[&Stay]) -> Option<Finding> {
    let operation = &history.operations[dequeue];
    let mut index = operation.call;
    let mut conflict = vec![dequeue];
    while index < operation.end {
        let stay = present(longest, index)?;
        conflict.extend(stay.operations());
        index = stay.until;
    }
    let why =
        format!("{} found the queue empty, but it had a value all the time", history.cite(dequeue));
    Some(Finding::anomaly("missing-element", conflict, why))
}
