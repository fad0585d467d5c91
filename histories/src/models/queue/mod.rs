//! A first-in, first-out queue. A `dequeue` of an empty queue returns nil.
//!
//! If no value is enqueued twice, no search is needed. A history is then linearizable unless a value leaves that has
//! not entered, a value leaves twice, a value overtakes another, or a dequeue finds the queue empty while it never was.

mod drain;

use super::{Finding, Task, eventual};
use crate::history::{History, NEVER, Status, Verb};
use crate::search::machine::{Effect, search};
use crate::value::{Numbering, Value};
use crate::{Error, Level};
use results::outcome::Verdict;
use rustc_hash::{FxHashMap, FxHashSet};

pub fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    for one in task.history.operations.iter().filter(|one| one.status != Status::Fail) {
        match (one.verb, &one.value) {
            (Verb::Enqueue, Value::Nil) => {
                return Err(one.expected("another one, because nil means that the queue is empty"));
            }
            (Verb::Drain, Value::Nil | Value::List(_)) => {}
            (Verb::Drain, _) if one.is_ok() => {
                return Err(one.expected("a list of all values that it received"));
            }
            _ => {}
        }
    }
    if task.level == Level::Eventual {
        return Ok(eventual::queue::judge(task));
    }
    if task.history.operations.iter().all(|one| one.verb != Verb::Drain) {
        return without_drains(task);
    }
    let (history, origins) = drain::expand(task.history);
    let (notes, figures) = Default::default();
    let mut found = without_drains(&Task { history: &history, notes, figures, ..*task })?;
    if found.verdict != Verdict::Broken
        && let Some(found) =
            task.by_rules(false, &|indices| drain::reordered(task.history, indices))
    {
        return Ok(found);
    }
    for indices in [&mut found.conflict, &mut found.order] {
        let mut met = FxHashSet::default();
        *indices =
            indices.iter().map(|at| origins[*at]).filter(|origin| met.insert(*origin)).collect();
    }
    Ok(found)
}

fn without_drains(task: &Task<'_>) -> Result<Finding, Error> {
    let all = task.history.operations.iter();
    let mut enqueues = all.filter(|one| one.verb == Verb::Enqueue && one.status != Status::Fail);
    let mut values = FxHashSet::default();
    if enqueues.all(|one| values.insert((one.key, &one.value)))
        && let Some(found) = task.by_rules(true, &|indices| violation(task.history, indices))
    {
        return Ok(found);
    }
    let mut numbering = Numbering::default();
    search(task, Vec::new(), &mut |one| {
        let value = i64::from(numbering.number(&one.value));
        Ok(match one.verb {
            Verb::Enqueue => Effect::changes(move |state| Some([state, &[value]].concat())),
            _ if !one.is_ok() => Effect::changes(|state| Some(state.get(1..)?.into())),
            _ if one.value.is_nil() => Effect::reads(<[i64]>::is_empty),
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

fn violation(history: &History, indices: &[usize]) -> Option<Finding> {
    let all = &history.operations;
    let (enqueues, dequeues): (Vec<usize>, Vec<usize>) =
        indices.iter().partition(|at| all[**at].verb == Verb::Enqueue);
    let mut values: FxHashMap<_, _> =
        enqueues.iter().map(|at| (&all[*at].value, (*at, None))).collect();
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
    let entered =
        |at: usize| all[at].ret().min(values[&all[at].value].1.map_or(NEVER, |out| all[out].end));
    let mut entered: Vec<(u32, usize)> = enqueues.iter().map(|at| (entered(*at), *at)).collect();
    entered.sort_unstable();
    // Dequeues with an unknown result take the values that no client received, the oldest first.
    let mut unknown = dequeues.iter().copied().filter(|at| !all[*at].is_ok());
    let stays = entered.into_iter().filter(|(from, _)| *from != NEVER).map(|(from, enqueue)| {
        let dequeue = values[&all[enqueue].value].1.or_else(|| unknown.next());
        Stay { enqueue, dequeue, from, until: dequeue.map_or(NEVER, |at| all[at].call) }
    });
    let stays: Vec<Stay> = stays.collect();
    // A stay that ends before an earlier one shows nothing more than that one.
    let mut longest: Vec<&Stay> = Vec::new();
    for stay in stays.iter().filter(|stay| stay.from < stay.until) {
        if longest.last().is_none_or(|last| last.until < stay.until) {
            longest.push(stay);
        }
    }
    let mut empty = dequeues.iter().filter(|at| all[**at].is_ok() && all[**at].value.is_nil());
    let overtaken = stays.iter().find_map(|stay| overtakes(history, stay, &longest));
    let mut found =
        overtaken.or_else(|| empty.find_map(|at| never_empty(history, *at, &longest)))?;
    // A value that no client received stays only because the dequeues with an unknown result took older ones.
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
    Some(found)
}

/// Of the values that are certainly in the queue at this position, the one that stays longest.
fn present<'s>(longest: &[&'s Stay], place: u32) -> Option<&'s Stay> {
    let entered = &longest[..longest.partition_point(|stay| stay.from < place)];
    entered.last().copied().filter(|stay| stay.until > place)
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
    let one = &history.operations[dequeue];
    let mut place = one.call;
    let mut conflict = vec![dequeue];
    while place < one.end {
        let stay = present(longest, place)?;
        conflict.extend(stay.operations());
        place = stay.until;
    }
    let why =
        format!("{} found the queue empty, but it had a value all the time", history.cite(dequeue));
    Some(Finding::anomaly("missing-element", conflict, why))
}
