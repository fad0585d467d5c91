//! Linearizability of a counter with timeouts.
//!
//! The sweep advances a set of configurations from return to return (Lowe, 2017). An addition with an unknown result
//! takes effect only just before a read that needs it. There can be very many ways to choose these additions, so two
//! sweeps take turns. One keeps only the configurations that have used the fewest, and soon finds an order if there is
//! one. The other may also use a part of an addition. Then there is only one way, and a failure proves a violation.

use super::{Counter, gcd};
use crate::history::Verb;
use crate::models::Task;
use results::outcome::Verdict;
use rustc_hash::FxHashMap;
use std::cmp::Reverse;
use std::collections::{BTreeSet, BinaryHeap};

/// Returns the verdict, and the number of configurations that it needed. The operations are additions and finished
/// reads.
pub(crate) fn decide(
    task: &Task<'_>,
    counter: Counter<'_>,
    indices: &[usize],
    widest: usize,
) -> (Verdict, usize) {
    let mut width = 4;
    while width <= widest && !task.is_stopped() {
        for divides in [false, true] {
            match Sweep::new(task, counter, indices, divides, width).run(indices) {
                Verdict::Holds if divides => {}
                Verdict::Unknown => {}
                verdict => return (verdict, width),
            }
        }
        width *= 4;
    }
    (Verdict::Unknown, width)
}

#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Configuration {
    /// The sum of `used`.
    cost: i128,
    /// Whether an addition took effect early, and no read has needed this yet.
    is_open: bool,
    value: i128,
    /// The running operations that have taken effect, sorted.
    early: Vec<usize>,
    /// For each amount, how many additions with an unknown result have taken effect.
    used: Vec<i128>,
}

struct Sweep<'s> {
    task: &'s Task<'s>,
    counter: Counter<'s>,
    width: usize,
    /// The amounts of the additions with an unknown result, the largest first, and how many of each were called.
    amounts: Vec<i128>,
    called: Vec<i128>,
    /// The amount into which these additions are divided, if they are.
    unit: Option<i128>,
    only_grows: bool,
    /// The running operations that will finish, sorted by return.
    running: Vec<usize>,
    /// Whether a configuration was dropped for lack of room.
    is_cut: bool,
}

impl<'s> Sweep<'s> {
    /// Prepares a sweep that keeps at most `width` configurations. With `divides`, it may use parts of additions.
    fn new(
        task: &'s Task<'s>,
        counter: Counter<'s>,
        indices: &[usize],
        divides: bool,
        width: usize,
    ) -> Self {
        // Collect the amounts of the additions with an unknown result.
        let unknown =
            indices.iter().filter(|at| !counter.all[**at].is_ok()).map(|at| counter.number(*at));

        // Keep each distinct amount once, the largest first. If additions may be divided, only one unit and its
        // negative remain: the greatest common divisor of all amounts.
        let unit = if divides { Some(unknown.clone().fold(0, gcd)) } else { None };
        let distinct = unknown.filter(|amount| *amount != 0).map(|amount| match unit {
            Some(unit) => unit * amount.signum(),
            None => amount,
        });
        let mut amounts = Vec::from_iter(BTreeSet::from_iter(distinct));
        amounts.sort_by_key(|amount| Reverse(amount.abs()));

        let only_grows = indices
            .iter()
            .all(|at| counter.all[*at].verb == Verb::Read || counter.number(*at) >= 0);
        let called = vec![0; amounts.len()];
        Sweep {
            task,
            counter,
            width,
            amounts,
            called,
            unit,
            only_grows,
            running: Vec::new(),
            is_cut: false,
        }
    }

    /// Follows the calls and returns in their order. The history holds if a configuration is left at the end.
    fn run(mut self, indices: &[usize]) -> Verdict {
        let Counter { all, initial, .. } = self.counter;
        let mut front =
            vec![Configuration { value: initial, used: self.called.clone(), ..Default::default() }];

        for (position, index) in self.counter.events(indices) {
            let number = self.counter.number(index);
            if !all[index].is_ok() {
                // An addition with an unknown result is available from its call on.
                let amount = self.unit.map_or(number, |unit| unit * number.signum());
                if let Some(class) = self.amounts.iter().position(|other| *other == amount) {
                    self.called[class] += number / amount;
                }
            } else if position == all[index].call {
                // Keep the running operations in the order of their ends.
                let at = self.running.partition_point(|other| all[*other].end < all[index].end);
                self.running.insert(at, index);
            } else {
                // At its return, the operation must have taken effect.
                front = self.pass(front, index);
                self.running.remove(0);
                if front.is_empty() {
                    return if self.is_cut { Verdict::Unknown } else { Verdict::Broken };
                }
            }
        }
        Verdict::Holds
    }

    /// Advances the configurations in `front` until the operation `ending` has taken effect. Returns the results, the
    /// cheapest first. A configuration is a possible value of the counter, with the operations that have led to it.
    fn pass(&mut self, front: Vec<Configuration>, ending: usize) -> Vec<Configuration> {
        let mut passed = Vec::new();
        let mut open = BinaryHeap::from_iter(front.into_iter().map(Reverse));
        let mut visited = Dominance::default();
        let mut accepted = Dominance::default();
        let mut visits = 0;

        while let Some(Reverse(mut current)) = open.pop() {
            // Stop at a limit, and remember it: an empty result then proves no violation.
            visits += 1;
            let is_full = passed.len() >= self.width || visits > 64 * self.width;
            if is_full || !self.task.spend(self.running.len()) {
                self.is_cut = true;
                break;
            }

            // Skip a configuration that cannot go on, or that is no better than one that was visited.
            let can_proceed = self.finish_reads(&mut current);
            if !can_proceed || !visited.admits(&current) {
                continue;
            }

            // Let more operations take effect, unless the ending one is already among those that have (`early`).
            let mut next = Vec::new();
            match current.early.binary_search(&ending) {
                Ok(_) => next.push(current),
                Err(_) => self.successors(&current, ending, &mut next),
            }

            // Keep each successor in which the operation has taken effect, and explore the others further.
            for mut successor in next {
                let Ok(at) = successor.early.binary_search(&ending) else {
                    open.push(Reverse(successor));
                    continue;
                };
                successor.early.remove(at);
                successor.is_open = false;
                if accepted.admits(&successor) {
                    passed.push(successor);
                }
            }
        }
        passed
    }

    /// The running operations that have not taken effect.
    fn waiting(&self, now: &Configuration, verb: Verb) -> Vec<usize> {
        let waits =
            |at: &usize| self.counter.all[*at].verb == verb && now.early.binary_search(at).is_err();
        self.running.iter().copied().filter(waits).collect()
    }

    /// A read of the current value is never needed later. False if a running read has become impossible.
    fn finish_reads(&self, now: &mut Configuration) -> bool {
        for read in self.waiting(now, Verb::Read) {
            if self.counter.number(read) == now.value {
                *now = now.after(read, now.value);
            } else if self.only_grows && self.counter.number(read) < now.value {
                return false;
            }
        }
        true
    }

    /// The configurations in which one more running operation has taken effect.
    fn successors(&mut self, now: &Configuration, ending: usize, next: &mut Vec<Configuration>) {
        let mut reads = self.waiting(now, Verb::Read);

        let mut amounts = BTreeSet::new();
        for add in self.waiting(now, Verb::Add) {
            let amount = self.counter.number(add);
            let is_useful = if add == ending { !now.is_open } else { !reads.is_empty() };
            // Of equal additions, the one that returns first can always come first.
            if amounts.insert(amount) && is_useful {
                next.push(Configuration { is_open: true, ..now.after(add, now.value + amount) });
            }
        }

        // A read needs additions with an unknown result for its gap. If the counter only grows, the lowest read comes
        // first.
        if self.only_grows {
            reads.sort_by_key(|read| self.counter.number(*read));
            reads.truncate(1);
        }
        for read in reads {
            let value = self.counter.number(read);
            let mut budget = 16 * self.width;
            self.fill(now.after(read, value), now, value - now.value, 0, &mut budget, next);
        }
    }

    /// Adds to `ways` each choice of unused additions that sums up to `gap`. A class has the additions of one amount.
    /// This call chooses how many to take from `class`, and recurses for the later classes.
    fn fill(
        &mut self,
        chosen: Configuration,
        before: &Configuration,
        gap: i128,
        class: usize,
        budget: &mut usize,
        ways: &mut Vec<Configuration>,
    ) {
        if gap == 0 {
            return ways.push(chosen);
        }
        let Some(&amount) = self.amounts.get(class) else { return };

        // Take nothing from this class if its opposite amount was just chosen, because they would cancel each other.
        let is_cancelled = class > 0
            && self.amounts[class - 1] == -amount
            && chosen.used[class - 1] > before.used[class - 1];
        let available = if is_cancelled { 0 } else { self.called[class] - chosen.used[class] };

        // Work out how many additions of this class leave a rest that the later classes can make up. Signs are turned
        // so that this amount counts as positive.
        let (min_later, max_later) = self.reach_after(class, &chosen);
        let wanted = gap * amount.signum();
        let size = amount.abs();
        let fewest = (-(max_later - wanted).div_euclid(size)).max(1); // Rounds up.
        let max = (wanted - min_later).div_euclid(size).min(available);

        // Try the count that comes closest to the gap first, then smaller ones, then none, and then larger ones.
        let closest = wanted.div_euclid(size).min(max);
        let smaller = (fewest..=closest).rev();
        let larger = (closest + 1).max(fewest)..=max;
        for count in smaller.chain([0]).chain(larger) {
            if *budget == 0 || !self.task.spend(self.amounts.len()) {
                self.is_cut = true;
                return;
            }
            *budget -= 1;

            let mut more = Configuration { cost: chosen.cost + count, ..chosen.clone() };
            more.used[class] += count;
            self.fill(more, before, gap - count * amount, class + 1, budget, ways);
        }
    }

    /// Returns the least and the most that the unused additions of the classes after this one can add, counted in the
    /// direction of its amount.
    fn reach_after(&self, class: usize, chosen: &Configuration) -> (i128, i128) {
        let amount = self.amounts[class];
        let mut min = 0;
        let mut max = 0;
        for later in class + 1..self.amounts.len() {
            if self.amounts[later] == -amount {
                continue;
            }
            let unused = self.called[later] - chosen.used[later];
            let total = self.amounts[later] * unused * amount.signum();
            min += total.min(0);
            max += total.max(0);
        }
        (min, max)
    }
}

impl Configuration {
    fn after(&self, operation: usize, value: i128) -> Configuration {
        let mut next = Configuration { value, is_open: false, ..self.clone() };
        next.early.insert(self.early.partition_point(|other| *other < operation), operation);
        next
    }
}

/// A configuration is useless if an equal one has used no more additions of any amount.
#[derive(Default)]
struct Dominance(FxHashMap<(i128, Vec<usize>), Vec<Vec<i128>>>);

impl Dominance {
    fn admits(&mut self, new: &Configuration) -> bool {
        let others = self.0.entry((new.value, new.early.clone())).or_default();
        let used = Vec::from_iter(new.used.iter().copied().chain([new.is_open.into()]));
        let is_new = !others
            .iter()
            .any(|other| other.iter().zip(&used).all(|(theirs, ours)| theirs <= ours));
        others.extend(is_new.then_some(used));
        is_new
    }
}
