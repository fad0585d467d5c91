//! A set with `add`, `remove`, and `read` of all elements.
//!
//! Without `remove`, no search is needed. The reads must form a chain in which each contains the one before. This
//! gives each operation a rank: an element is added just before the smallest read that contains it. The history is
//! linearizable exactly when no operation ends before one of a lower rank starts.

use super::{Finding, Task, eventual};
use crate::history::{History, NEVER, Verb};
use crate::search::machine::{Effect, search};
use crate::value::{Numbering, Value};
use crate::{Error, Level};
use rustc_hash::FxHashMap;

/// Judges a set. The search is needed only with `remove`, or if the rules do not decide.
pub fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    let all = &task.history.operations;
    let mut reads =
        all.iter().filter(|operation| operation.verb == Verb::Read && operation.is_ok());
    if let Some(read) =
        reads.find(|operation| !matches!(operation.value, Value::List(_) | Value::Nil))
    {
        return Err(read.expected("a list of all elements"));
    }

    if task.level == Level::Eventual {
        return eventual::set::judge(task);
    }
    if all.iter().all(|operation| operation.verb != Verb::Remove)
        && let Some(found) = task.by_rules(true, &|indices| grows(task.history, indices))
    {
        return Ok(found);
    }

    // The state is the sorted list of the elements' numbers.
    let mut numbering = Numbering::default();
    search(task, Vec::new(), &mut |operation| {
        let mut number = |value| i64::from(numbering.number(value));
        if operation.verb == Verb::Read {
            let mut seen: Vec<i64> = operation.value.items().iter().map(number).collect();
            seen.sort_unstable();
            return Ok(Effect::reads(move |state| state == seen));
        }

        let element = number(&operation.value);
        let adds = operation.verb == Verb::Add;
        Ok(Effect::changes(move |state| {
            let mut next = state.to_vec();
            match state.binary_search(&element) {
                Err(at) if adds => next.insert(at, element),
                Ok(at) if !adds => _ = next.remove(at),
                _ => {}
            }
            Some(next)
        }))
    })
}

/// What the operations show about one element.
struct Element {
    /// Of its additions, the first that was called and the first that ended.
    called: usize,
    ended: usize,
    /// The first and the latest read that contain it, as positions among the reads by size.
    reads: Option<(usize, usize)>,
}

type Elements<'h> = FxHashMap<&'h Value, Element>;

fn grows(history: &History, indices: &[usize]) -> Option<Finding> {
    let all = &history.operations;
    let mut elements = Elements::default();
    let mut reads = Vec::new();

    for &index in indices {
        let operation = &all[index];
        if operation.verb == Verb::Add {
            let new = Element { called: index, ended: index, reads: None };
            let element = elements.entry(&operation.value).or_insert(new);
            if operation.ret() < all[element.ended].ret() {
                element.ended = index;
            }
        } else if operation.is_ok() {
            reads.push((operation.value.items().len() as u32, index));
        }
    }

    // Sort the reads by their size.
    reads.sort_unstable();
    let reads: Vec<usize> = reads.into_iter().map(|(_, index)| index).collect();
    chain(history, &reads, &mut elements)
        .or_else(|| against_time(history, indices, &reads, &elements))
}

/// Checks that each read contains the one before, and only elements that were added.
fn chain(history: &History, reads: &[usize], elements: &mut Elements<'_>) -> Option<Finding> {
    let items = |position: usize| history.operations[reads[position]].value.items();
    for (position, &read) in reads.iter().enumerate() {
        // Record the first and the last read of each element.
        for value in items(position) {
            let (name, how) = match elements.get_mut(value).map(|element| &mut element.reads) {
                None => ("unexpected-element", ", which was not added"),
                Some(Some((_, last))) if *last == position => ("duplicate-element", " twice"),
                Some(reads) => {
                    reads.get_or_insert((position, position)).1 = position;
                    continue;
                }
            };
            let why = format!("{} contains {value}{how}", history.cite(read));
            return Some(Finding::anomaly(name, vec![read], why));
        }

        // The read before this one is no larger, so this one must have all its elements.
        let before = position.saturating_sub(1);
        let is_gone =
            |value: &&Value| elements[*value].reads.is_some_and(|(_, last)| last < position);
        if let Some(gone) = items(before).iter().find(is_gone) {
            let smaller = history.cite(reads[before]);
            let larger = history.cite(read);
            let why = format!(
                "{smaller} contains {gone}; {larger} lacks it, but has an element that the first lacks"
            );
            return Some(Finding::anomaly("incompatible-reads", vec![reads[before], read], why));
        }
    }
    None
}

/// Finds an operation that ended before one of a lower rank started.
fn against_time(
    history: &History,
    indices: &[usize],
    reads: &[usize],
    elements: &Elements<'_>,
) -> Option<Finding> {
    let all = &history.operations;

    // An addition is shown by the smallest read that contains its element, and ranks just below that read.
    let element =
        |index: usize| (all[index].verb == Verb::Add).then(|| &elements[&all[index].value]);
    let shown_by = |index: usize| match element(index) {
        Some(element) => element.reads.map(|(first, _)| reads[first]),
        None => Some(index),
    };
    let rank = |index: usize| {
        let rank =
            |read: usize| 2 * all[read].value.items().len() as u32 + u32::from(read == index);
        shown_by(index).map_or(NEVER, rank)
    };

    // Rank the finished reads, and the first addition of each element.
    let counts =
        |at: &&usize| element(**at).map_or(all[**at].is_ok(), |element| element.called == **at);
    let mut ranked: Vec<(u32, usize)> =
        indices.iter().filter(counts).map(|at| (rank(*at), *at)).collect();
    ranked.sort_unstable();

    // Of the lower ranks, the operation that started last.
    let mut latest: Option<usize> = None;
    for group in ranked.chunk_by(|left, right| left.0 == right.0) {
        let mut ends =
            group.iter().map(|(_, at)| element(*at).map_or(*at, |element| element.ended));
        if let Some(late) = latest
            && let Some(early) = ends.find(|at| all[*at].ret() < all[late].call)
        {
            return Some(explain(history, early, late, shown_by(late)?));
        }
        latest = latest.max(group.last().map(|(_, at)| *at));
    }
    None
}

/// `early` ended before `late` started, but `read` shows the opposite order.
fn explain(history: &History, early: usize, late: usize, read: usize) -> Finding {
    let all = &history.operations;
    let is_missed = all[early].verb == Verb::Add && all[early].ret() < all[read].call;
    let late = if is_missed { read } else { late };
    let [first, second, reader] = [early, late, read].map(|at| history.cite(at));
    let (name, why) = match (all[early].verb, all[late].verb) {
        (Verb::Add, Verb::Read) => ("missing-element", "the read lacks the element".into()),
        (Verb::Read, Verb::Read) => ("stale-read", "the second read has fewer elements".into()),
        (Verb::Read, _) => ("future-read", "the read contains the element".into()),
        _ => ("reordered", format!("{reader} contains only the second element")),
    };
    let conflict = if name == "reordered" { vec![early, late, read] } else { vec![early, late] };
    Finding::anomaly(
        name,
        conflict,
        format!("{first} had finished before {second} started, but {why}"),
    )
}
