//! A counter with `add` and `read`. An `add` without a value adds 1, and a read of nil is a read of 0.

mod sweep;

use super::{Finding, Task, eventual};
use crate::history::{History, NEVER, Operation, Status, Verb};
use crate::search::machine::{Effect, search};
use crate::value::Value;
use crate::{Error, Level, Model};
use checkers::shrink::shrink;
use results::outcome::Verdict;

/// The operations of a history with their numbers.
#[derive(Clone, Copy)]
pub struct Counter<'c> {
    pub all: &'c [Operation],
    pub initial: i128,
    numbers: &'c [i64],
}

impl Counter<'_> {
    pub fn number(self, index: usize) -> i128 {
        self.numbers[index].into()
    }

    /// The calls and returns of these operations, in order.
    fn events(self, indices: &[usize]) -> Vec<(u32, usize)> {
        let events =
            indices.iter().flat_map(|at| [(self.all[*at].call, *at), (self.all[*at].ret(), *at)]);
        let mut events: Vec<(u32, usize)> = events.filter(|(place, _)| *place != NEVER).collect();
        events.sort_unstable();
        events
    }
}

pub fn gcd(operation: i128, other: i128) -> i128 {
    if other == 0 { operation.abs() } else { gcd(other, operation % other) }
}

/// Judges a counter. Cheap rules come first, and the general search only if they do not decide.
pub fn judge(task: &Task<'_>) -> Result<Finding, Error> {
    let all = &task.history.operations;
    let initial = task.initial_number()?.unwrap_or(0);
    let numbers = all.iter().map(number).collect::<Result<Vec<_>, _>>()?;
    let counter = Counter { all, initial: initial.into(), numbers: &numbers };

    // A counter that only grows accepts no negative addition.
    let shrinks = |operation: &&Operation| {
        operation.verb == Verb::Add && operation.value.int().is_some_and(|number| number < 0)
    };
    if let Some(operation) = all.iter().find(shrinks).filter(|_| task.model == Model::GCounter) {
        return Err(operation.expected("no negative number; --model pn-counter allows it"));
    }

    if task.level == Level::Eventual {
        return Ok(eventual::counter::judge(task, counter));
    }

    // A read outside of its bounds is a violation, but reads within them prove nothing.
    if let Some(found) =
        task.by_rules(false, &|indices| out_of_bounds(task.history, counter, indices))
    {
        return Ok(found);
    }

    // Additions with an unknown result have a search of their own.
    if all
        .iter()
        .any(|operation| operation.verb == Verb::Add && operation.status == Status::Unknown)
        && let Some(found) = task.by_rules(true, &|indices| with_timeouts(task, counter, indices))
    {
        return Ok(found);
    }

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

/// A read outside of what the additions allow: those that had finished before it, and any of those that overlap it.
fn out_of_bounds(history: &History, counter: Counter<'_>, indices: &[usize]) -> Option<Finding> {
    let all = counter.all;

    // The sums of the positive and of the negative additions.
    let mut called = [0i128; 2];
    let mut finished = [0i128; 2];
    let mut at_call = rustc_hash::FxHashMap::default();
    let mut last_read = None;

    for (place, index) in counter.events(indices) {
        let operation = &all[index];
        let number = counter.number(index);
        match (operation.verb, place == operation.call) {
            // An addition may take effect from its call on, and must have taken effect at its end.
            (Verb::Add, true) => called[usize::from(number < 0)] += number,
            (Verb::Add, false) => finished[usize::from(number < 0)] += number,

            // A read includes all that had finished before its call, and perhaps what was called before its end.
            (_, true) => _ = at_call.insert(index, (finished, last_read)),
            (_, false) => {
                let (finished_before, earlier) = at_call.remove(&index)?;
                let bounds = counter.initial + finished_before[0] + called[1]
                    ..=counter.initial + called[0] + finished_before[1];
                if !bounds.contains(&number) {
                    let explain = |since| impossible(history, counter, indices, since, index);
                    return explain(earlier).or_else(|| explain(None));
                }
                last_read = Some(index);
            }
        }
    }
    None
}

/// Explains a read that the additions since an earlier read, or since the start, cannot give.
fn impossible(
    history: &History,
    counter: Counter<'_>,
    indices: &[usize],
    since: Option<usize>,
    read: usize,
) -> Option<Finding> {
    let all = counter.all;

    // Count from the earlier read, or from the start of the history.
    let (start, from, to) = match since {
        Some(earlier) => (counter.number(earlier), all[earlier].call, all[earlier].end),
        None => (counter.initial, 0, 0),
    };
    let is_between = |at: &usize| {
        all[*at].verb == Verb::Add && all[*at].ret() > from && all[*at].call < all[read].end
    };
    let is_certain = |at: usize| all[at].call > to && all[at].ret() < all[read].call;

    // Try the lower bound, then the upper one. An uncertain addition counts only if it widens the bound.
    [(1, "least"), (-1, "most")].into_iter().find_map(|(sign, side)| {
        let counts = |at: &usize| is_certain(*at) || counter.number(*at) * sign < 0;
        let adds: Vec<usize> = indices.iter().copied().filter(is_between).filter(counts).collect();
        let bound = start + adds.iter().map(|at| counter.number(*at)).sum::<i128>();

        let basis = since.map_or("all additions until then".into(), |at| {
            format!("{} and the additions since then", history.cite(at))
        });
        let why = format!("{} is impossible: {basis} give at {side} {bound}", history.cite(read));
        let conflict = adds.into_iter().chain(since).chain([read]).collect();
        ((counter.number(read) - bound) * sign < 0)
            .then(|| Finding::anomaly("out-of-bounds", conflict, why))
    })
}

/// Judges a key with the sweep, and explains a violation. The general search would try all subsets of the additions
/// with an unknown result.
fn with_timeouts(task: &Task<'_>, counter: Counter<'_>, indices: &[usize]) -> Option<Finding> {
    let all = counter.all;
    let (adds, mut reads): (Vec<usize>, Vec<usize>) =
        indices.iter().partition(|at| all[**at].verb == Verb::Add);
    reads.retain(|at| all[*at].is_ok());

    let decide =
        |reads: &[usize], widest| sweep::decide(task, counter, &[&adds, reads].concat(), widest);
    let width = match decide(&reads, usize::MAX) {
        (Verdict::Broken, width) => width,
        (verdict, _) => return (verdict == Verdict::Unknown).then(|| Finding::undecided("")),
    };

    if task.options.no_explain || !task.level.is_real_time() {
        return Some(Finding::broken(Vec::new(), String::new()));
    }

    // Find a few reads that still conflict.
    let reads = shrink(reads, &mut |fewer| {
        (!task.is_stopped()).then(|| decide(fewer, width).0 == Verdict::Broken)
    });

    // The conflict also has the finished additions between these reads.
    let first = *reads.first()?;
    let last = *reads.iter().max_by_key(|at| all[**at].end)?;
    let from = if reads.len() > 1 { all[first].call } else { 0 };
    let between = adds
        .iter()
        .copied()
        .filter(|at| all[*at].is_ok() && all[*at].end > from && all[*at].call < all[last].end);

    let why = match reads.len() {
        1 => task.history.cite(last),
        2 => format!("both {} and {}", task.history.cite(first), task.history.cite(reads[1])),
        _ => format!("{} together with the other reads of the conflict", task.history.cite(last)),
    };
    let why =
        format!("no order explains {why}, whichever additions with an unknown result took effect");
    Some(Finding::broken(between.chain(reads.iter().copied()).collect(), why))
}
