//! A counter with `add` and `read`. An `add` without a value adds 1, and a read of nil is a read of 0.

mod sweep;

use super::{Finding, Finds, Task, eventual};
use crate::history::{History, NEVER, Operation, Status, Verb};
use crate::search::machine::{Effect, search};
use crate::value::Value;
use crate::{Error, Level, Model};
use checkers::shrink::shrink;
use results::outcome::Verdict;

/// The operations of a history with their numbers.
#[derive(Clone, Copy)]
pub(crate) struct Counter<'c> {
    pub all: &'c [Operation],
    pub initial: i128,
    numbers: &'c [i64],
}

impl Counter<'_> {
    pub(crate) fn number(self, index: usize) -> i128 {
        self.numbers[index].into()
    }

    /// The calls and returns of these operations, in order.
    fn events(self, indices: &[usize]) -> Vec<(u32, usize)> {
        let events =
            indices.iter().flat_map(|at| [(self.all[*at].call, *at), (self.all[*at].ret(), *at)]);
        let mut events: Vec<(u32, usize)> = events.filter(|(index, _)| *index != NEVER).collect();
        events.sort_unstable();
        events
    }
}

pub(crate) fn gcd(operation: i128, other: i128) -> i128 {
    if other == 0 { operation.abs() } else { gcd(other, operation % other) }
}

/// Judges a counter. Cheap rules come first, and the general search only if they do not decide.
pub(crate) fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    let all = &task.history.operations;
    let initial = task.initial_number()?.unwrap_or(0);
    let numbers = all.iter().map(number).collect::<Result<Vec<_>, _>>()?;
    let counter = Counter { all, initial: initial.into(), numbers: &numbers };

    // Refuse a negative addition to a counter that only grows.
    let subtracts = |operation: &&Operation| {
        operation.verb == Verb::Add && operation.value.int().is_some_and(|number| number < 0)
    };
    if task.model == Model::GCounter
        && let Some(operation) = all.iter().find(subtracts)
    {
        return Err(operation
            .expected("a number that is not negative; --model pn-counter allows negative ones"));
    }

    if task.level == Level::Eventual {
        return Ok(eventual::counter::judge(task, counter));
    }

    // Look for a read that is too low or too high. If there is none, the history may still be wrong.
    let check_bounds = |indices: &[usize]| out_of_bounds(task.history, counter, indices);
    if let Some(found) = task.by_rules(Finds::OnlySome, &check_bounds) {
        return Ok(found);
    }

    // Use a special search if additions have an unknown result, because the general one is slow with them.
    let has_timeouts = all
        .iter()
        .any(|operation| operation.verb == Verb::Add && operation.status == Status::Unknown);
    let check_timeouts = |indices: &[usize]| with_timeouts(task, counter, indices);
    if has_timeouts && let Some(found) = task.by_rules(Finds::All, &check_timeouts) {
        return Ok(found);
    }

    // Run the general search. Its state is a list with one number, the value of the counter.
    search(task, vec![initial], &mut |operation| {
        let number = number(operation)?;
        Ok(match operation.verb {
            Verb::Read => Effect::reads(move |state| state[0] == number),
            _ => Effect::changes(move |state| Some(vec![state[0].wrapping_add(number)])),
        })
    })
}

fn number(operation: &Operation) -> Result<i64, Error> {
    match operation.value {
        Value::Int(number) => Ok(number),
        _ if operation.verb == Verb::Read && !operation.is_ok() => Ok(0),
        Value::Nil => Ok((operation.verb == Verb::Add).into()),
        _ => Err(operation.expected("a whole number")),
    }
}

/// The sum of the positive additions, and that of the negative ones.
#[derive(Clone, Copy, Default)]
struct Totals {
    positive: i128,
    negative: i128,
}

impl Totals {
    fn add(&mut self, amount: i128) {
        if amount < 0 {
            self.negative += amount;
        } else {
            self.positive += amount;
        }
    }
}

/// Finds a read outside of what the additions allow: those that had finished before it, and any that overlap it.
fn out_of_bounds(history: &History, counter: Counter<'_>, indices: &[usize]) -> Option<Finding> {
    let mut called = Totals::default();
    let mut finished = Totals::default();
    let mut running_reads = rustc_hash::FxHashMap::default();
    let mut last_read = None;

    for (position, index) in counter.events(indices) {
        let operation = &counter.all[index];
        let number = counter.number(index);
        let is_call = position == operation.call;
        match operation.verb {
            // An addition may take effect from its call on, and must have taken effect at its end.
            Verb::Add if is_call => called.add(number),
            Verb::Add => finished.add(number),

            // A read starts. Remember what has finished so far, because the read must include it.
            _ if is_call => {
                running_reads.insert(index, (finished, last_read));
            }

            // A read ends. It may also include any addition that was called until now.
            _ => {
                let (finished_before, earlier_read) = running_reads.remove(&index)?;
                let lowest = counter.initial + finished_before.positive + called.negative;
                let highest = counter.initial + called.positive + finished_before.negative;
                if number < lowest || number > highest {
                    // Try to explain it from the earlier read on, which needs fewer additions.
                    return explain_bound(history, counter, indices, earlier_read, index)
                        .or_else(|| explain_bound(history, counter, indices, None, index));
                }
                last_read = Some(index);
            }
        }
    }
    None
}

/// Explains a read that the additions since an earlier read, or since the start, cannot give.
fn explain_bound(
    history: &History,
    counter: Counter<'_>,
    indices: &[usize],
    since: Option<usize>,
    read: usize,
) -> Option<Finding> {
    let all = counter.all;

    // Count from the earlier read, or from the start of the history.
    let (start_value, start_call, start_end) = match since {
        Some(earlier) => (counter.number(earlier), all[earlier].call, all[earlier].end),
        None => (counter.initial, 0, 0),
    };

    // Try the lower bound, then the upper one. The sign turns the comparisons around for the upper one.
    for (sign, side) in [(1, "least"), (-1, "most")] {
        // Add up the additions that certainly lie between the start and the read. One that only may lie there counts
        // if it widens the bound.
        let mut bound = start_value;
        let mut conflict = Vec::new();
        for &index in indices {
            let add = &all[index];
            let may_be_between =
                add.verb == Verb::Add && add.ret() > start_call && add.call < all[read].end;
            let is_certain = add.call > start_end && add.ret() < all[read].call;
            let widens_bound = counter.number(index) * sign < 0;
            if may_be_between && (is_certain || widens_bound) {
                bound += counter.number(index);
                conflict.push(index);
            }
        }

        let is_beyond_bound = (counter.number(read) - bound) * sign < 0;
        if !is_beyond_bound {
            continue;
        }

        let basis = match since {
            Some(earlier) => format!("{} and the additions since then", history.cite(earlier)),
            None => "all additions until then".into(),
        };
        let why = format!("{} is impossible: {basis} give at {side} {bound}", history.cite(read));
        conflict.extend(since);
        conflict.push(read);
        return Some(Finding::anomaly("out-of-bounds", conflict, why));
    }
    None
}

/// Judges a key with the search in [`sweep`], and returns `None` if it holds. The general search would try all subsets
/// of the additions with an unknown result.
fn with_timeouts(task: &Task<'_>, counter: Counter<'_>, indices: &[usize]) -> Option<Finding> {
    let all = counter.all;
    let (adds, mut reads): (Vec<usize>, Vec<usize>) =
        indices.iter().partition(|at| all[**at].verb == Verb::Add);
    reads.retain(|at| all[*at].is_ok());

    let decide =
        |reads: &[usize], widest| sweep::decide(task, counter, &[&adds, reads].concat(), widest);
    let width = match decide(&reads, usize::MAX) {
        (Verdict::Broken, width) => width,
        (Verdict::Unknown, _) => return Some(Finding::undecided("")),
        _ => return None,
    };

    if task.options.no_explain || !task.level.is_real_time() {
        return Some(Finding::broken(Vec::new(), String::new()));
    }

    // Find a few reads that still conflict.
    let reads = shrink(reads, &mut |fewer| {
        if task.is_stopped() {
            return None;
        }
        let (verdict, _) = decide(fewer, width);
        Some(verdict == Verdict::Broken)
    });
    explain_reads(task.history, &adds, &reads)
}

/// Explains reads that conflict. The conflict also has the finished additions between them.
fn explain_reads(history: &History, adds: &[usize], reads: &[usize]) -> Option<Finding> {
    let all = &history.operations;
    let first = *reads.first()?;
    let last = *reads.iter().max_by_key(|at| all[**at].end)?;
    let from = if reads.len() > 1 { all[first].call } else { 0 };
    let between = adds
        .iter()
        .copied()
        .filter(|at| all[*at].is_ok() && all[*at].end > from && all[*at].call < all[last].end);

    let cited = match reads.len() {
        1 => history.cite(last),
        2 => format!("both {} and {}", history.cite(first), history.cite(reads[1])),
        _ => format!("{} together with the other reads of the conflict", history.cite(last)),
    };
    let why = format!(
        "no order explains {cited}, whichever additions with an unknown result took effect"
    );
    Some(Finding::broken(between.chain(reads.iter().copied()).collect(), why))
}
