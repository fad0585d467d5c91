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

impl Element {
    /// Records an operation that shows the element. The element is known from the first end of such an operation.
    fn learn_from(&mut self, history: &History, index: usize) {
        let all = &history.operations;
        if self.known.is_none_or(|known| all[index].end < all[known].end) {
            self.known = Some(index);
        }
    }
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

pub(crate) fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    if let Some(operation) =
        task.history.operations.iter().find(|operation| operation.verb == Verb::Remove)
    {
        let message =
            "the level eventual supports only grow-only sets; use another --level for `remove`";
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
    let phases = Phases::of(history, indices);
    let mut elements = added_elements(history, indices);
    let wrong = follow_reads(history, &phases.reads, &mut elements);
    let lost = lost(history, &phases, &mut elements);
    let is_settled = count(history, &phases, &elements, counts);

    // Report a wrong element in a read before a lost one.
    match wrong.or(lost) {
        Some(found) => found,
        None if phases.finals.is_empty() && !is_settled => without_final_read(),
        None => Finding::default(),
    }
}

/// Collects the elements that the additions name.
fn added_elements<'h>(history: &'h History, indices: &[usize]) -> FxHashMap<&'h Value, Element> {
    let all = &history.operations;
    let mut elements = FxHashMap::<&Value, Element>::default();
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
            element.learn_from(history, added);
        }
    }
    elements
}

/// Records what the reads show about each element. Returns the earliest read with an element that it must not have.
fn follow_reads<'h>(
    history: &'h History,
    reads: &[usize],
    elements: &mut FxHashMap<&'h Value, Element>,
) -> Option<Finding> {
    let all = &history.operations;

    // Go from the last read to the first, so that an earlier wrong read replaces a later one.
    let mut wrong = None;
    for (later_reads, &read) in reads.iter().rev().enumerate() {
        for value in all[read].value.items() {
            let Some(element) = elements.get_mut(value) else {
                wrong = Some(("unexpected-element", [read, read], value, ", which was not added"));
                continue;
            };

            if element.seen_by == Some(read) {
                wrong = Some(("duplicate-element", [read, read], value, " twice"));
            } else if all[read].end < all[element.added].call {
                let conflict = [read, element.added];
                wrong = Some(("future-read", conflict, value, ", which was added only later"));
            }
            element.seen_by = Some(read);

            // Extend the element's streak if all later reads have it too.
            if element.streak == later_reads {
                element.streak += 1;
            }
            element.learn_from(history, read);
        }
    }

    let (anomaly, [read, other], value, problem) = wrong?;
    let why = format!("{} contains {value}{problem}", history.cite(read));
    Some(Finding::anomaly(anomaly, vec![read, other], why))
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
        if element.is_lost {
            counts.lost += 1;
            counts.only_read += u64::from(!element.is_acknowledged);
            continue;
        }

        // Find the last read that lacks the element: the one before its streak, the reads at the end that all have it.
        // The element is stale if that read started after the element was known.
        let mut stale_for = None;
        if let Some(&read) = phases.reads.iter().rev().nth(element.streak)
            && let Some(known) = element.known
            && all[known].end < all[read].call
        {
            let [read_called, _] = all[read].times;
            let [_, known_since] = all[known].times;
            stale_for = Some(read_called.saturating_sub(known_since));
            counts.stale += 1;
        }

        // Record a latency only if the very last read has the element.
        if element.streak > 0 {
            counts.latencies.push(stale_for.unwrap_or(0).max(0) as u64);
        } else if stale_for.is_some() {
            is_settled = false;
        } else {
            counts.unread += 1;
        }
    }
    is_settled
}
