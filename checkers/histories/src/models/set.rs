//! A set with `add`, `remove`, and `read` of all elements.
//!
//! Without `remove`, no search is needed. The reads must form a chain in which each contains the one before. This
//! gives each operation a rank: an element is added just before the smallest read that contains it. The history is
//! linearizable exactly when no operation ends before one of a lower rank starts.

use super::{Finding, Finds, Task, eventual};
use crate::history::{History, NEVER, Verb};
use crate::search::machine::{Effect, search};
use crate::value::{Numbering, Value};
use crate::{Error, Level};
use rustc_hash::FxHashMap;

/// Judges a set. The search is needed only with `remove`, or if the rules do not decide.
pub(crate) fn judge(task: &Task<'_>) -> Result<Finding, Error> {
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

    // Try the rules for a set that only grows, which are faster than the search.
    let only_grows = all.iter().all(|operation| operation.verb != Verb::Remove);
    let check_growth = |indices: &[usize]| grows(task.history, indices);
    if only_grows && let Some(found) = task.by_rules(Finds::All, &check_growth) {
        return Ok(found);
    }

    search_states(task)
}

/// Judges a set with the general search. The state is the sorted list of the elements' numbers.
fn search_states(task: &Task<'_>) -> Result<Finding, Error> {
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

/// Checks that each read contains the one before, and only elements that were added. `reads` is sorted by size.
fn chain(history: &History, reads: &[usize], elements: &mut Elements<'_>) -> Option<Finding> {
    let items = |position: usize| history.operations[reads[position]].value.items();
    for (position, &read) in reads.iter().enumerate() {
        // Record the first and the last read of each element, and reject an unknown or repeated element.
        for value in items(position) {
            let Some(element) = elements.get_mut(value) else {
                let why = format!("{} contains {value}, which was not added", history.cite(read));
                return Some(Finding::anomaly("unexpected-element", vec![read], why));
            };
            match &mut element.reads {
                None => element.reads = Some((position, position)),
                Some((_, last)) if *last == position => {
                    let why = format!("{} contains {value} twice", history.cite(read));
                    return Some(Finding::anomaly("duplicate-element", vec![read], why));
                }
                Some((_, last)) => *last = position,
            }
        }

        // Look for an element of the read before that this one lacks. That read is no larger, so none may be missing.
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

/// The order in which the operations on a set that only grows must take effect.
struct Ranking<'r, 'h> {
    history: &'r History,
    /// The finished reads, sorted by size.
    reads: &'r [usize],
    elements: &'r Elements<'h>,
}

impl Ranking<'_, '_> {
    /// Returns the element that an operation adds, or `None` for a read.
    fn added_by(&self, index: usize) -> Option<&Element> {
        let operation = &self.history.operations[index];
        if operation.verb == Verb::Add { Some(&self.elements[&operation.value]) } else { None }
    }

    /// Returns the smallest read that contains the element of an addition. A read shows itself.
    fn shown_by(&self, index: usize) -> Option<usize> {
        match self.added_by(index) {
            Some(element) => element.reads.map(|(first, _)| self.reads[first]),
            None => Some(index),
        }
    }

    /// Ranks a read by its size, and an addition just below the read that shows it.
    fn rank(&self, index: usize) -> u32 {
        let Some(read) = self.shown_by(index) else { return NEVER };
        let size = self.history.operations[read].value.items().len() as u32;
        2 * size + u32::from(read == index)
    }

    /// Ranks the finished reads and the first addition of each element. Returns them after their ranks, sorted.
    fn sort(&self, indices: &[usize]) -> Vec<(u32, usize)> {
        let mut ranked = Vec::new();
        for &index in indices {
            let counts = match self.added_by(index) {
                Some(element) => element.called == index,
                None => self.history.operations[index].is_ok(),
            };
            if counts {
                ranked.push((self.rank(index), index));
            }
        }
        ranked.sort_unstable();
        ranked
    }
}

/// Finds an operation that ended before one of a lower rank started.
fn against_time(
    history: &History,
    indices: &[usize],
    reads: &[usize],
    elements: &Elements<'_>,
) -> Option<Finding> {
    let all = &history.operations;
    let ranking = Ranking { history, reads, elements };

    // Compare the operations of each rank with the one of the lower ranks that started last.
    let mut latest: Option<usize> = None;
    for group in ranking.sort(indices).chunk_by(|(left, _), (right, _)| left == right) {
        if let Some(late) = latest {
            for &(_, index) in group {
                // Of several additions of one element, take the one that ended first.
                let early = ranking.added_by(index).map_or(index, |element| element.ended);
                if all[early].ret() < all[late].call {
                    return Some(explain(history, early, late, ranking.shown_by(late)?));
                }
            }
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
