//! Checks a history of any length for as long as the caller wants, and reports the progress.

use crate::linearizable::dfs::Dfs;
use crate::linearizable::key_op::{self, KeyOp, until};
use crate::linearizable::space::Space;
use crate::linearizable::sweep::Sweep;
use crate::linearizable::{explain, lists, verdict, without_search};
use crate::model::{Access, Model};
use rustc_hash::FxHashSet;
use sim_core::history::Operation;
use sim_core::outcome::Verdict;

/// The result of [`check`]. Operations are indices into the history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Watched {
    /// Whether the history is linearizable.
    pub verdict: Verdict,
    /// For how many finished operations an order was found.
    pub ordered: u64,
    /// The operations that conflict.
    pub conflict: Vec<usize>,
    /// The longest order that was found on their key, before the conflict.
    pub order: Vec<usize>,
    /// The violation in one sentence.
    pub sentence: String,
}

/// The operations on one key, and what is known about them.
struct Key<'a, S: Model> {
    ops: Vec<KeyOp<'a, S>>,
    verdict: Verdict,
    /// The position of the first return that a search could not pass. None if there was no search.
    front: Option<u64>,
    ordered: u64,
}

/// The maximum number of configurations that a search visits before the caller is asked again.
const TURN: u64 = 2_048;
/// The depth-first search rarely turns back further than this number of operations. A small cache is faster.
const WINDOW: u64 = 4_096;
/// Keys with more operations are too long for the repeated searches that shrink a conflict.
const LONG: usize = 5_000;
/// The search for an order before a conflict visits this many configurations for each call and return.
const ORDER_EFFORT: u64 = 8;

/// Checks a history that started in the state `initial`. `is_cancelled` gets the number of operations that are ordered
/// so far. When it returns false, the current search ends without a verdict.
pub fn check<S: Model>(
    initial: &S,
    history: &[Operation<S>],
    explains: bool,
    is_cancelled: &dyn Fn(u64) -> bool,
) -> Watched {
    let undecided = |ops| Key { ops, verdict: Verdict::Unknown, front: None, ordered: 0 };
    let mut keys: Vec<Key<'_, S>> = key_op::by_key(history).into_iter().map(undecided).collect();
    let mut watched = Watched::default();

    // Decide the keys in rounds with growing budgets, so that a hard key does not hide a violation on an easy one.
    for budget in [1 << 14, 1 << 20, u64::MAX / 2] {
        for key in keys.iter_mut().filter(|key| key.verdict == Verdict::Unknown) {
            let on_other_keys = watched.ordered - key.ordered;
            key.decide(initial, budget, &|ordered| is_cancelled(on_other_keys + ordered));
            watched.ordered = on_other_keys + key.ordered;
            if key.verdict == Verdict::Broken && !explains {
                break;
            }
        }
        watched.verdict = keys.iter().map(|key| key.verdict).max().unwrap_or_default();
        if watched.verdict != Verdict::Unknown {
            break;
        }
    }

    if !explains {
        return watched;
    }

    // Explain the violation that shows first, and find an order for the operations before it.
    let broken = keys.iter().filter(|key| key.verdict == Verdict::Broken);
    let violations = broken.filter_map(|key| Some((key.cut(initial)?, key)));
    if let Some((index, key)) = violations.min_by_key(|(index, _)| *index) {
        let (conflict, sentence) = key.conflict(initial, history, index);
        watched.conflict = conflict.iter().map(|op| op.index).collect();
        watched.sentence = sentence;

        let before = until(&key.ops, index.saturating_sub(1));
        let space = Space::new(initial, &before);
        watched.order =
            explain::order_within(space, ORDER_EFFORT, &|| is_cancelled(watched.ordered));
    }
    watched
}

impl<'a, S: Model> Key<'a, S> {
    /// Decides the key with the cheapest technique that can, within the budget.
    fn decide(&mut self, initial: &S, budget: u64, is_cancelled: &dyn Fn(u64) -> bool) {
        match without_search(initial, &self.ops) {
            Some(verdict) => self.verdict = verdict,
            None if !is_cancelled(self.ordered) => self.search(initial, budget, is_cancelled),
            None => {}
        }
        if self.verdict == Verdict::Holds {
            self.ordered = self.ops.iter().filter(|op| op.required()).count() as u64;
        }
    }

    /// Runs both searches in turns, until one has a verdict, the budget is used up, or the caller stops them.
    fn search(&mut self, initial: &S, budget: u64, is_cancelled: &dyn Fn(u64) -> bool) {
        let (mut space, timeline) = Space::new(initial, &self.ops);
        let mut dfs = Dfs::new(&timeline, &mut space);
        let mut sweep = Sweep::new(&timeline);
        let budget = budget + 64 * self.ops.len() as u64;

        // Count the turns without progress. After `patience` of them, a shortcut that takes linear time is worth a try.
        let mut stalled = 0;
        let patience = 4 + self.ops.len() as u64 / (16 * TURN);

        loop {
            // Give the depth-first search a turn. The turns start short and grow.
            let turn = dfs.spent.clamp(64, TURN);
            let before = dfs.max_ordered;
            let mut found = dfs.run(&mut space, dfs.spent + turn);

            // Give the sweep a turn only if the depth-first search is slow, because it would otherwise repeat its work.
            // If not, clear the cache of the depth-first search after each `WINDOW` of operations.
            let is_slow = (dfs.max_ordered - before) * 16 < turn;
            if found.is_none() && is_slow {
                found = sweep.run(&mut space, sweep.spent + turn);
            } else if before / WINDOW < dfs.max_ordered / WINDOW {
                dfs.forget();
            }
            self.front = Some(dfs.front.max(sweep.front()));

            // If the search stalls on a long key, check whether the operations just before the front (the first return
            // that no search has passed) already prove a violation.
            stalled = if dfs.max_ordered == before { stalled + 1 } else { 0 };
            if stalled == patience && self.is_long() && self.broken_window(initial).is_some() {
                found = Some(false);
            }

            self.ordered = self.ordered.max(dfs.max_ordered);
            self.verdict = found.map_or(Verdict::Unknown, verdict);
            let is_spent = dfs.spent + sweep.spent >= budget;
            if found.is_some() || is_spent || is_cancelled(self.ordered) {
                return;
            }
        }
    }

    /// A write shortly before the front, the state after it, and the operations from there to the front, if these alone
    /// have no order. The write replaces the whole value, so what ended before it does not matter.
    fn broken_window(&self, initial: &S) -> Option<(KeyOp<'a, S>, S, Vec<KeyOp<'a, S>>)> {
        let ops = until(&self.ops, self.front?);
        let writes =
            |op: &&KeyOp<'a, S>| op.required() && matches!(S::access(op.act.op), Access::Write(_));
        [1, 16, 256].into_iter().find_map(|distance| {
            let write = *ops.iter().rev().skip(distance).find(writes)?;
            let later = ops.iter().filter(|op| op.ret > write.call && op.index != write.index);
            let later =
                later.filter_map(|op| if op.call > write.ret { Some(*op) } else { op.relaxed() });
            let later = later.collect::<Vec<_>>();
            let mut state = initial.clone();
            state.apply(write.act.op);
            explain::is_broken(&state, &later).then_some((write, state, later))
        })
    }

    fn is_long(&self) -> bool {
        self.front.is_some() && self.ops.len() > LONG
    }

    /// The position of the first return that no order explains.
    fn cut(&self, initial: &S) -> Option<u64> {
        let shows =
            |front: &u64| self.is_long() || explain::is_broken(initial, &until(&self.ops, *front));
        self.front.filter(shows).or_else(|| explain::first_unexplained(initial, &self.ops))
    }

    /// The operations that show the violation at `index`, and a sentence about them.
    fn conflict(&self, initial: &S, history: &[Operation<S>], index: u64) -> Blamed<'a, S> {
        // With unique values, the sentence can say which write a read saw.
        let ops = &self.ops;
        let is_unique = self.writes_unique_values(initial, index);
        if is_unique && (!self.is_long() || lists::conflict(history, ops, index).is_some()) {
            return explain::conflict(initial, history, ops, index);
        }

        if let Some(stale) = stale_read(history, ops, index) {
            return stale;
        }
        if !self.is_long() {
            return explain::plain_conflict(initial, history, ops, index);
        }

        // A long key cannot be shrunk as a whole. Shrink only the window before the front, if that shows the violation.
        let Some((write, state, later)) = self.broken_window(initial) else {
            return open(history, ops, index);
        };
        let (mut fewest, sentence) = explain::plain_conflict(&state, history, &later, index);
        fewest.insert(0, write);
        (fewest, format!("after {}, {sentence}", S::cite(&history[write.index])))
    }

    /// Whether each value has one writer until `index`. Only then can a sentence say which write a read saw.
    fn writes_unique_values(&self, initial: &S, index: u64) -> bool {
        let read = self.ops.iter().find(|op| S::access(op.act.op) == Access::Read);
        let mut values = FxHashSet::from_iter(read.map(|read| initial.clone().apply(read.act.op)));
        let mut numbers = FxHashSet::default();
        self.ops.iter().take_while(|op| op.call < index).all(|op| {
            match (S::list(op.act).and_then(|list| list.wrote), S::access(op.act.op)) {
                (Some(number), _) if !numbers.insert(number) => false,
                (_, Access::Write(value) | Access::MayWrite(value)) => values.insert(value),
                _ => true,
            }
        })
    }
}

/// Operations, and a sentence about them.
type Blamed<'a, S> = (Vec<KeyOp<'a, S>>, String);

/// Blames the read that returns at `index`, if another value had followed the last write of its value. Shrinking would
/// keep all earlier writes of this value, too.
fn stale_read<'a, S: Model>(
    history: &[Operation<S>],
    ops: &[KeyOp<'a, S>],
    index: u64,
) -> Option<Blamed<'a, S>> {
    let read = ops.iter().find(|op| op.ret == index)?;
    let value = read.act.reply?;
    if S::access(read.act.op) != Access::Read {
        return None;
    }

    // Collect the writes of the value, and the last operation that shows another value and ended before the read.
    let mut writes = Vec::<&KeyOp<'a, S>>::new();
    let mut newer = None;
    for op in ops.iter().take_while(|op| op.call < index) {
        let differs = match S::access(op.act.op) {
            Access::Other => return None,
            Access::Read => op.act.reply != Some(value),
            _ if S::inert(op.act) => false,
            Access::Write(written) | Access::MayWrite(written) => {
                let is_same = written == *value;
                if is_same {
                    writes.push(op);
                }
                !is_same
            }
        };
        if differs && op.ret < read.call {
            newer = Some(op);
        }
    }

    // The read is stale if that operation started after all writes of the value had ended.
    let last = writes.into_iter().max_by_key(|op| op.ret)?;
    let newer = newer?;
    if newer.call <= last.ret {
        return None;
    }

    let [reader, writer, other] = [read, last, newer].map(|op| S::cite(&history[op.index]));
    let sentence = format!(
        "{reader} returned the old value {}: its last writer was {writer}, and {other} shows \
         another value between the two",
        S::show_reply(value)
    );
    Some((vec![*last, *newer, *read], sentence))
}

/// The operation that returns at `index`, and the finished operations that overlap it.
fn open<'a, S: Model>(history: &[Operation<S>], ops: &[KeyOp<'a, S>], index: u64) -> Blamed<'a, S> {
    let Some(last) = ops.iter().find(|op| op.ret == index) else { return Blamed::default() };
    let overlaps = |op: &&KeyOp<'a, S>| op.required() && op.call < index && op.ret > last.call;
    let sentence = format!(
        "no order of the earlier operations explains {}; the history is too long to shrink, so \
         the operations that overlap it are listed",
        S::cite(&history[last.index])
    );
    (ops.iter().filter(overlaps).copied().collect(), sentence)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::cas_register::{CasOp, CasRegister};
    use sim_core::history::History;
    use sim_core::{Ending, NodeId, RequestId, Rng, Service, Time};

    /// Four clients use a correct register, and some results get lost.
    fn linearizable(rng: &mut Rng) -> History<CasRegister> {
        let mut history = History::new();
        let mut register = CasRegister(None);
        let mut clients = [None; 4];
        for number in 0..120 {
            let client = rng.index(4);
            let value = rng.below(3) as i64;
            clients[client] = match clients[client] {
                None => {
                    let id = RequestId { client: NodeId::client(client as u32), number };
                    let op = [CasOp::Read, CasOp::Write(value), CasOp::Cas(1, value)][rng.index(3)];
                    history.invoke(id, op, Time::ZERO);
                    Some((id, op, None))
                }
                Some((id, op, None)) => Some((id, op, Some(register.apply(&op)))),
                Some((id, _, Some(reply))) => {
                    let ending =
                        if rng.below(12) == 0 { Ending::Unknown } else { Ending::Ok(reply) };
                    history.ret(id, ending, Time::ZERO);
                    None
                }
            };
        }
        history
    }

    #[test]
    fn no_window_and_no_read_of_a_linearizable_history_is_blamed() {
        for seed in 0..200 {
            let history = linearizable(&mut Rng::named(0, seed)).operations;
            let ops = key_op::by_key(&history).remove(0);
            for index in ops.iter().filter(|one| one.required()).map(|one| one.ret) {
                let key = Key {
                    ops: ops.clone(),
                    verdict: Verdict::Unknown,
                    front: Some(index),
                    ordered: 0,
                };
                assert!(key.broken_window(&CasRegister(None)).is_none(), "seed {seed}");
                assert!(stale_read(&history, &ops, index).is_none(), "seed {seed}");
            }
        }
    }
}
