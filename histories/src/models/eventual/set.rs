//! A set that only grows, such as the messages of a broadcast. The terms are those of Jepsen's checker `set-full`: an
//! element is *known* when its addition or a read of it has finished. It is *stale* if a read that starts later lacks
//! it, *lost* if a final read does, and *stable* from the start of the last read that lacks it.

use super::{Phases, without_final_read, worst};
use crate::Error;
use crate::history::{History, Verb};
use crate::models::{Finding, Task};
use crate::value::Value;
use results::outcome::Verdict;
use rustc_hash::{FxHashMap, FxHashSet};

struct Element {
    /// The addition that was called first.
    added: usize,
    /// The operation that made it known.
    known: Option<usize>,
    /// The number of reads at the end of the history that all contain it.
    streak: usize,
    /// The last read that was found to contain it.
    seen_by: Option<usize>,
    is_acknowledged: bool,
    is_lost: bool,
}

#[derive(Default)]
struct Counts {
    elements: u64,
    lost: u64,
    /// The lost elements that only a read has made known.
    only_read: u64,
    stale: u64,
    unread: u64,
    /// For each stable element, the time from known to stable.
    latencies: Vec<u64>,
}

pub fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    if let Some(operation) =
        task.history.operations.iter().find(|operation| operation.verb == Verb::Remove)
    {
        let message =
            "the level eventual is for sets that only grow; use another --level for `remove`";
        return Err(Error::new(operation.line as usize, message));
    }

    let mut counts = Counts::default();
    let found = worst(task, &mut |indices| one_set(task.history, indices, &mut counts));
    if found.verdict == Verdict::Holds && counts.elements == counts.unread {
        return Ok(Finding::nothing_to_judge());
    }

    // Report the counts, and how long the elements took to become stable.
    let Counts { elements, lost, only_read, stale, unread, mut latencies } = counts;
    task.count(&[("elements", elements), ("lost", lost), ("stale", stale), ("never-read", unread)]);
    if only_read > 0 {
        task.count(&[("lost-unacknowledged", only_read)]);
    }
    latencies.sort_unstable();
    for (name, percent) in [("p50", 50), ("p95", 95), ("p99", 99), ("max", 100)] {
        if let Some(latency) = latencies.get(latencies.len() * percent / 100).or(latencies.last()) {
            task.time(&format!("stable-latency.{name}"), *latency);
        }
    }
    Ok(found)
}

/// Judges the operations on one set.
fn one_set(history: &History, indices: &[usize], counts: &mut Counts) -> Finding {
    let all = &history.operations;
    let phases = Phases::of(history, indices);

    // Collect the elements. Each is known from the first end of an operation that shows it.
    let mut elements = FxHashMap::<&Value, Element>::default();
    let learn = |element: &mut Element, by: usize| {
        if element.known.is_none_or(|known| all[by].end < all[known].end) {
            element.known = Some(by);
        }
    };
    for &added in indices.iter().filter(|at| all[**at].verb == Verb::Add) {
        let new = Element {
            added,
            known: None,
            streak: 0,
            seen_by: None,
            is_acknowledged: false,
            is_lost: false,
        };
        let element = elements.entry(&all[added].value).or_insert(new);
        if all[added].is_ok() {
            element.is_acknowledged = true;
            learn(element, added);
        }
    }

    // Go through the reads from the last to the first, so that the earliest wrong one is reported.
    let mut wrong = None;
    for (later, &read) in phases.reads.iter().rev().enumerate() {
        for value in all[read].value.items() {
            let Some(element) = elements.get_mut(value) else {
                wrong = Some(("unexpected-element", read, value, ", which was not added", read));
                continue;
            };
            if element.seen_by.replace(read) == Some(read) {
                wrong = Some(("duplicate-element", read, value, " twice", read));
            } else if all[read].end < all[element.added].call {
                wrong = Some((
                    "future-read",
                    read,
                    value,
                    ", which was added only later",
                    element.added,
                ));
            }

            // The streak counts the last reads that all have the element.
            element.streak += usize::from(element.streak == later);
            learn(element, read);
        }
    }

    // A wrong element in a read is reported before a lost one.
    let lost = lost(history, &phases, &mut elements);
    let is_settled = count(history, &phases, &elements, counts);
    match (wrong, lost) {
        (Some((name, read, value, how, other)), _) => Finding::anomaly(
            name,
            vec![read, other],
            format!("{} contains {value}{how}", history.cite(read)),
        ),
        (None, Some(lost)) => lost,
        _ if phases.finals.is_empty() && !is_settled => without_final_read(),
        _ => Finding::default(),
    }
}

/// Marks the elements that a final read lacks, and explains the oldest one.
fn lost(
    history: &History,
    phases: &Phases,
    elements: &mut FxHashMap<&Value, Element>,
) -> Option<Finding> {
    let all = &history.operations;
    let mut oldest = None;
    for &read in &phases.finals {
        let seen: FxHashSet<&Value> = all[read].value.items().iter().collect();
        for (value, element) in elements.iter_mut().filter(|(value, _)| !seen.contains(*value)) {
            let Some(known) = element.known.filter(|known| all[*known].end < all[read].call) else {
                continue;
            };
            element.is_lost = true;
            oldest = oldest.into_iter().chain([(known, read, *value)]).min();
        }
    }

    let (known, read, value) = oldest?;
    let why = format!(
        "{} had finished, but {} lacks {value}. It is a final read: no addition follows",
        history.cite(known),
        history.cite(read)
    );
    Some(Finding::anomaly("lost-element", vec![known, read], why))
}

/// Adds the elements to the counts. Returns whether there is a last read, and it has all that was known at its start.
fn count(
    history: &History,
    phases: &Phases,
    elements: &FxHashMap<&Value, Element>,
    counts: &mut Counts,
) -> bool {
    let all = &history.operations;
    let mut is_settled = !phases.reads.is_empty() || elements.is_empty();

    for element in elements.values() {
        counts.elements += 1;
        counts.only_read += u64::from(element.is_lost && !element.is_acknowledged);

        // The element was delayed if the last read that lacks it started after it was known.
        let last_absent = phases.reads.iter().rev().nth(element.streak).map(|read| &all[*read]);
        let delay = last_absent
            .zip(element.known.map(|known| &all[known]))
            .filter(|(read, known)| known.end < read.call);

        // A streak of 0 means that no read has shown the element for good.
        match (element.streak, delay) {
            _ if element.is_lost => counts.lost += 1,
            (0, None) => counts.unread += 1,
            (0, Some(_)) => {
                counts.stale += 1;
                is_settled = false;
            }
            (_, delay) => {
                counts.stale += u64::from(delay.is_some());
                let latency =
                    delay.map_or(0, |(read, known)| read.times[0].saturating_sub(known.times[1]));
                counts.latencies.push(latency.max(0) as u64);
            }
        }
    }
    is_settled
}
