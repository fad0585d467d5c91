//! Sequential consistency: one order explains all results, and keeps the order of each client's operations. Without
//! the second demand, the same search decides serializability.
//!
//! Unlike linearizability, it can hold for each key and still fail for all keys together. So the keys are searched one
//! by one, which finds most violations, and then together. The search is depth-first, and remembers configurations.

use crate::Level;
use crate::models::{Finding, Task};
use checkers::model::{Act, Model};
use results::outcome::Verdict;
use rustc_hash::{FxHashMap, FxHashSet};
use sim_core::Ending;
use sim_core::history::Operation;

/// How many configurations the search of one key, and all attempts to shrink a conflict, may visit.
const BUDGET: u64 = 300_000;

/// An operation, as far as the search needs it.
#[derive(Clone, Copy)]
struct Item {
    index: usize,
    client: usize,
    key: usize,
    /// Whether it leaves every state unchanged.
    is_inert: bool,
    /// Whether its result is unknown. It may then also take effect after later operations of its client.
    is_open: bool,
    is_required: bool,
}

/// The state after the operation with this index, if its result is possible. States are numbers, and 0 is the first.
type Step<'a> = &'a mut dyn FnMut(u32, usize) -> Option<u32>;

/// Judges a history at a level that does not demand the order of real time.
pub(crate) fn judge<S: Model>(
    task: &Task<'_>,
    initial: &S,
    operations: &[Operation<S>],
) -> Finding {
    // Keep the states in a table and give the search only their numbers, so that it is compiled once for all models.
    let mut states = vec![initial.clone()];
    let mut numbers = FxHashMap::from_iter([(initial.clone(), 0u32)]);

    decide(task, items_to_order(task, operations), &mut |state, index| {
        let act = act_of(&operations[index])?;
        let mut next = states[state as usize].clone();
        let answer = next.apply(act.op);
        if act.reply.is_some_and(|reply| *reply != answer) {
            return None;
        }

        let number = numbers.entry(next).or_insert_with_key(|next| {
            states.push(next.clone());
            states.len() as u32 - 1
        });
        Some(*number)
    })
}

/// Returns an operation with its reply, if that is known. A failed operation takes no part, and gives `None`.
fn act_of<S: Model>(operation: &Operation<S>) -> Option<Act<'_, S>> {
    let reply = match &operation.returned {
        Some((_, Ending::Fail)) => return None,
        Some((_, Ending::Ok(reply))) => Some(reply),
        _ => None,
    };
    Some(Act { op: &operation.op, reply })
}

/// Lists the operations that the search must order. Leaves out those that change nothing and have no result.
fn items_to_order<S: Model>(task: &Task<'_>, operations: &[Operation<S>]) -> Vec<Item> {
    let mut items = Vec::new();
    for (index, operation) in task.history.operations.iter().enumerate() {
        let Some(act) = act_of(&operations[index]) else { continue };
        let is_open = act.reply.is_none();
        let is_inert = S::inert(act);
        if is_inert && is_open {
            continue;
        }

        // For serializability, treat each transaction as its own client, so that any order is allowed.
        let client =
            if task.level == Level::Sequential { operation.client as usize } else { index };
        let key = operation.key as usize;
        items.push(Item { index, client, key, is_inert, is_open, is_required: !is_open });
    }
    items
}

/// Searches each key with a small budget, and then all keys together.
fn decide(task: &Task<'_>, all: Vec<Item>, step: Step<'_>) -> Finding {
    let mut parts = Vec::new();
    if let keys @ 2.. = task.history.keys.values.len() {
        parts.resize(keys, (Vec::new(), BUDGET));
        all.iter().for_each(|item| parts[item.key].0.push(Item { key: 0, ..*item }));
    }
    parts.push((all, u64::MAX));

    let mut verdict = Verdict::Holds;
    for (items, mut budget) in parts {
        let mut search = Search::new(&items);
        verdict = search.run(task, step, &mut budget);
        if verdict == Verdict::Broken {
            let order = search.longest_order();
            let conflict =
                if task.options.no_explain { Vec::new() } else { shrink(task, items, step) };
            let why = match task.level {
                Level::Sequential => {
                    "no order that keeps the order of each client explains these results"
                }
                _ => "no serial order of the transactions explains these results",
            };
            return Finding { order, ..Finding::broken(conflict, why.into()) };
        }
    }
    Finding { verdict, ..Finding::default() }
}

/// The operations that still conflict if the order may leave out any of the others.
fn shrink(task: &Task<'_>, mut items: Vec<Item>, step: Step<'_>) -> Vec<usize> {
    let mut size = items.len();
    let mut left = 10 * BUDGET;

    while size > 1 {
        size = size.div_ceil(2);
        for from in (0..items.len()).step_by(size).rev() {
            let chunk = from..items.len().min(from + size);
            if left == 0 || !items[chunk.clone()].iter().any(|item| item.is_required) {
                continue;
            }
            let mut attempt = items.clone();
            attempt[chunk].iter_mut().for_each(|item| item.is_required = false);
            let mut budget = BUDGET;
            if Search::new(&attempt).run(task, step, &mut budget) == Verdict::Broken {
                items = attempt;
            }
            left = left.saturating_sub(BUDGET - budget + items.len() as u64);
        }
    }
    items.iter().filter(|item| item.is_required).map(|item| item.index).collect()
}

/// Operations that take effect in this order: those of a client, or one with an unknown result.
#[derive(Default)]
struct Thread {
    items: Vec<Item>,
    /// It can start when this thread has reached this position.
    after: (usize, u32),
}

/// A configuration: the position in each thread, and then the state of each key.
type Configuration = Box<[u32]>;

/// How a configuration was reached.
#[derive(Clone, Copy, Default)]
struct Visit {
    parent: usize,
    executed: Option<usize>,
    /// The number of required operations so far.
    ordered: usize,
}

struct Search {
    threads: Vec<Thread>,
    keys: usize,
    required: usize,
    visits: Vec<Visit>,
    best: usize,
}

impl Search {
    fn new(items: &[Item]) -> Search {
        let mut threads = Vec::<Thread>::new();
        let mut of_client = FxHashMap::default();
        for item in items.iter().filter(|item| item.is_required || !item.is_inert) {
            let own = *of_client.entry(item.client).or_insert_with(|| {
                threads.push(Thread::default());
                threads.len() - 1
            });
            let after = (own, threads[own].items.len() as u32);
            match item.is_open {
                true => threads.push(Thread { items: vec![*item], after }),
                false => threads[own].items.push(*item),
            }
        }
        let keys = items.iter().map(|item| item.key + 1).max().unwrap_or(0);
        let required = items.iter().filter(|item| item.is_required).count();
        Search { threads, keys, required, visits: vec![Visit::default()], best: 0 }
    }

    /// Searches depth-first for an order with all required operations. The budget counts new configurations.
    fn run(&mut self, task: &Task<'_>, step: Step<'_>, budget: &mut u64) -> Verdict {
        // Start with all zeros. A configuration has the position in each thread (a list of operations that must keep
        // their order), and then the state of each key.
        let start: Configuration = vec![0; self.threads.len() + self.keys].into();
        let mut seen = FxHashSet::default();

        // Check the caller's limits more often for large configurations, because they fill the memory sooner.
        let check_every = (4_096 / (start.len() + 1)).max(1);

        // Each level of the path has the untried moves, their configuration, and the number of its visit.
        let mut path = vec![(self.moves(&start, step), start, 0)];
        while self.visits[self.best].ordered < self.required {
            // Take the next move, or go back if none is left.
            let Some((moves, from, parent)) = path.last_mut() else { return Verdict::Broken };
            let Some((thread, new_state)) = moves.pop() else {
                path.pop();
                continue;
            };

            // Advance the thread. A move without a new state skips its operation.
            let item = self.threads[thread].items[from[thread] as usize];
            let mut next = from.clone();
            next[thread] += 1;
            let mut executed = None;
            if let Some(state) = new_state {
                next[self.threads.len() + item.key] = state;
                executed = Some(item.index);
            }

            let is_new = seen.insert(next.clone());
            if !is_new {
                continue;
            }
            let visit = seen.len();

            // Give up if the budget is spent, or if the caller says so.
            let max_ordered = self.visits[self.best].ordered;
            if *budget == 0 {
                return Verdict::Unknown;
            }
            let is_check_due = (visit - 1) % check_every == 0;
            if is_check_due && (task.is_cancelled)(max_ordered as u64) {
                return Verdict::Unknown;
            }
            *budget -= 1;

            // Record the visit. The one with the most required operations explains a failure.
            let ordered = self.visits[*parent].ordered + usize::from(item.is_required);
            self.visits.push(Visit { parent: *parent, executed, ordered });
            if ordered > max_ordered {
                self.best = visit;
            }
            path.push((self.moves(&next, step), next, visit));
        }
        Verdict::Holds
    }

    /// The threads that can advance, each with the next state of its key, or none if it skips its operation. The last
    /// move is tried first: it is the finished operation that was called first.
    fn moves(&self, at: &[u32], step: Step<'_>) -> Vec<(usize, Option<u32>)> {
        let mut moves = Vec::new();
        for (number, thread) in self.threads.iter().enumerate() {
            let Some(item) = thread.items.get(at[number] as usize) else { continue };
            if at[thread.after.0] < thread.after.1 {
                continue;
            }
            let state = at[self.threads.len() + item.key];
            let rank = (item.is_open, item.index);
            match step(state, item.index) {
                // An operation that changes nothing is never needed later.
                Some(next) if item.is_inert => return vec![(number, Some(next))],
                Some(next) if item.is_required || next != state => {
                    moves.push((rank, number, Some(next)))
                }
                _ => {}
            }
            if !item.is_required && !item.is_open {
                moves.push((rank, number, None));
            }
        }
        moves.sort_unstable_by_key(|(rank, _, state)| (*rank, state.is_none()));
        moves.into_iter().rev().map(|(_, thread, state)| (thread, state)).collect()
    }

    fn longest_order(&self) -> Vec<usize> {
        let mut order = Vec::new();
        let mut at = self.best;
        while at != 0 {
            order.extend(self.visits[at].executed);
            at = self.visits[at].parent;
        }
        order.reverse();
        order
    }
}
