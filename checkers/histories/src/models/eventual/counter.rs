//! A counter whose reads may be stale. Each read is the sum of some of the additions that were called before its end. A
//! final read includes all that have finished.

use super::{Phases, without_final_read, worst};
use crate::history::Verb;
use crate::models::counter::{Counter, gcd};
use crate::models::{Finding, Task};

pub(crate) fn judge(task: &Task<'_>, counter: Counter<'_>) -> Finding {
    let mut stale = 0;
    let mut latency = 0;
    let found = worst(task, &mut |indices| {
        let phases = Phases::of(task.history, indices);
        let adds =
            Vec::from_iter(indices.iter().copied().filter(|at| counter.all[*at].verb == Verb::Add));
        let found = impossible_read(task, counter, &adds, &phases.reads);
        found
            .or_else(|| converges(task, counter, &adds, &phases, &mut stale, &mut latency))
            .unwrap_or_default()
    });
    task.count(&[("stale-after-last-add", stale)]);
    task.time("stable-latency", latency);
    found
}

/// The first read that is no sum of the additions that had been called before its end.
fn impossible_read(
    task: &Task<'_>,
    counter: Counter<'_>,
    adds: &[usize],
    reads: &[usize],
) -> Option<Finding> {
    let all = counter.all;
    let mut reads = reads.to_vec();
    reads.sort_unstable_by_key(|read| all[*read].end);

    let mut sums = Sums::new(counter.initial, adds.iter().map(|add| counter.number(*add)));
    let mut called = 0;
    for read in reads {
        while adds.get(called).is_some_and(|add| all[*add].call < all[read].end) {
            sums.add(task, counter.number(adds[called]))?;
            called += 1;
        }

        if !sums.contains(counter.number(read)) {
            let why = format!(
                "{} is no sum of additions that had started until then",
                task.history.cite(read)
            );
            return Some(Finding::anomaly("out-of-bounds", vec![read], why));
        }
    }
    None
}

/// Checks that the final reads include all finished additions, and returns `None` if they do. Also counts the stale
/// reads after the last addition, and raises `latency` to how long they went on.
fn converges(
    task: &Task<'_>,
    counter: Counter<'_>,
    adds: &[usize],
    phases: &Phases,
    stale: &mut u64,
    latency: &mut u64,
) -> Option<Finding> {
    let all = counter.all;

    // Compute the possible final values: the sum of all finished additions, plus any with an unknown result.
    let (certain, unknown): (Vec<usize>, Vec<usize>) =
        adds.iter().partition(|add| all[**add].is_ok());
    let sum = counter.initial + certain.iter().map(|add| counter.number(*add)).sum::<i128>();
    let mut final_values = Sums::new(sum, unknown.iter().map(|add| counter.number(*add)));
    for &add in &unknown {
        final_values.add(task, counter.number(add))?;
    }

    // Count the stale reads: those of any other value that start after the last addition has ended.
    let (quiet_index, quiet_time) = phases.quiet;
    let is_stale = |read: &&usize| {
        all[**read].call > quiet_index && !final_values.contains(counter.number(**read))
    };
    for &read in phases.reads.iter().filter(is_stale) {
        let [call_time, _] = all[read].times;
        *stale += 1;
        *latency = (*latency).max(call_time.abs_diff(quiet_time));
    }

    if phases.finals.is_empty() && !adds.is_empty() {
        return Some(without_final_read());
    }

    // Report a stale read only if it is a final one.
    let &read = phases.finals.iter().find(is_stale)?;
    let cited = task.history.cite(read);
    let mut why = format!("{cited} is a final read, but the finished additions give {sum}");
    if !unknown.is_empty() {
        let count = unknown.len();
        why += &format!(
            ", and no choice of the {count} with an unknown result makes up the difference"
        );
    }
    let nonzero_adds = adds.iter().copied().filter(|add| counter.number(*add) != 0);
    Some(Finding::anomaly("not-converged", nonzero_adds.chain([read]).collect(), why))
}

/// The sums of all subsets of some numbers, as sorted ranges of multiples of their greatest common divisor.
struct Sums {
    start: i128,
    unit: i128,
    ranges: Vec<(i128, i128)>,
}

impl Sums {
    fn new(start: i128, numbers: impl Iterator<Item = i128>) -> Sums {
        Sums { start, unit: numbers.fold(0, gcd).max(1), ranges: vec![(0, 0)] }
    }

    /// None if a limit was reached.
    fn add(&mut self, task: &Task<'_>, number: i128) -> Option<()> {
        let length = self.ranges.len();
        let shift = number / self.unit;
        task.spend(length).then_some(())?;
        self.ranges.extend_from_within(..);
        self.ranges[length..]
            .iter_mut()
            .for_each(|range| *range = (range.0 + shift, range.1 + shift));
        self.ranges.sort();
        self.ranges.dedup_by(|next, range| {
            let touches = next.0 <= range.1 + 1;
            if touches {
                range.1 = range.1.max(next.1);
            }
            touches
        });
        Some(())
    }

    fn contains(&self, sum: i128) -> bool {
        let units = (sum - self.start) / self.unit;
        let rest = (sum - self.start) % self.unit;
        let range = self.ranges.get(self.ranges.partition_point(|range| range.1 < units));
        rest == 0 && range.is_some_and(|range| range.0 <= units)
    }
}
