//! Explains why no order exists, with as few operations as possible.
//!
//! If a part of a history up to some time is not linearizable, neither is the whole history. An operation can also be
//! *relaxed*, which means that its end is taken as unknown. A linearizable history stays linearizable when an
//! operation is relaxed. So the history is first cut at the earliest return that cannot be explained. Then every
//! operation is relaxed that is not needed for the violation. The remaining operations explain it.

use crate::linearizable::decide;
use crate::linearizable::dfs::Dfs;
use crate::linearizable::key_op::{Interval, KeyOp, intervals, relax, until};
use crate::linearizable::lists::{self, Conflict};
use crate::linearizable::necessary;
use crate::linearizable::space::Space;
use crate::linearizable::timeline::Timeline;
use crate::linearizable::zones::{self, Zones};
use crate::model::{Access, Model};
use sim_core::history::Operation;
use sim_core::outcome::Verdict;
use sim_core::{Ending, RequestId, Time};

/// Why a history is not linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    /// The key on which it shows.
    pub key: u64,
    /// A smallest set of operations that no order explains, whatever the others did. Sorted by call.
    pub operations: Vec<RequestId>,
    /// The operations before the first return that cannot be explained, in an order that explains as many of them as
    /// could be ordered. Empty if there are more than 20 000.
    pub prefix: Vec<RequestId>,
    /// The time of that return.
    pub at: Time,
    /// The violation in one sentence.
    pub sentence: String,
}

/// How many configurations one attempt may visit.
const ATTEMPT: u64 = 20_000;
/// Histories with more operations are too long for many attempts.
const LONG: usize = 20_000;
/// The limit for the total work of shrinking: visited configurations times operations in the history.
const EFFORT: u64 = 5_000_000;

/// Explains the violation that shows first. None if there is none.
pub(super) fn first<S: Model>(
    initial: &S,
    history: &[Operation<S>],
    broken: &[&[KeyOp<'_, S>]],
) -> Option<Explanation> {
    let cuts = broken.iter().filter_map(|ops| Some((first_unexplained(initial, ops)?, *ops)));
    let (position, ops) = cuts.min_by_key(|(position, _)| *position)?;
    let last = ops.iter().find(|op| op.ret == position)?;

    let at = history[last.index].returned.as_ref()?.0;
    let name = |index: usize| history[index].id;
    let (fewest, sentence) = conflict(initial, history, ops, position);
    Some(Explanation {
        key: S::key(&history[last.index].op),
        operations: fewest.iter().map(|op| name(op.index)).collect(),
        prefix: order(initial, &until(ops, position.saturating_sub(1)))
            .into_iter()
            .map(name)
            .collect(),
        at,
        sentence,
    })
}

/// The fewest operations that show the violation at the return at `index`, and a sentence about them.
pub(super) fn conflict<'a, S: Model>(
    initial: &S,
    history: &[Operation<S>],
    ops: &[KeyOp<'a, S>],
    index: u64,
) -> (Vec<KeyOp<'a, S>>, String) {
    if let Some(Conflict { operations, sentence }) = lists::conflict(history, ops, index) {
        return (operations.into_iter().map(|position| ops[position]).collect(), sentence);
    }
    let fewest = shrink(initial, until(ops, index));
    let sentence = Describer { initial, history, fewest: &fewest }.sentence(index);
    (fewest, sentence)
}

/// Like [`conflict`], with a sentence that is also true if a value has several writers.
pub(super) fn plain_conflict<'a, S: Model>(
    initial: &S,
    history: &[Operation<S>],
    ops: &[KeyOp<'a, S>],
    index: u64,
) -> (Vec<KeyOp<'a, S>>, String) {
    let fewest = shrink(initial, until(ops, index));
    let sentence = Describer { initial, history, fewest: &fewest }.of_all(index);
    (fewest, sentence)
}

pub(super) fn is_broken<S: Model>(initial: &S, ops: &[KeyOp<'_, S>]) -> bool {
    decide(initial, ops, ATTEMPT.into()).0 == Verdict::Broken
}

/// The position of the earliest return that no order explains, as far as a few attempts can find it.
pub(super) fn first_unexplained<S: Model>(initial: &S, ops: &[KeyOp<'_, S>]) -> Option<u64> {
    bisect(&intervals(ops), blamed(initial, ops), &|ret| is_broken(initial, &until(ops, ret)))
}

/// Finds the earliest return up to which the operations are not linearizable. `blamed` has the positions of operations
/// that are known to suffice for a violation.
fn bisect(
    ops: &[Interval],
    blamed: Option<Vec<usize>>,
    is_broken_until: &dyn Fn(u64) -> bool,
) -> Option<u64> {
    // Sort the returns. An operation with an unknown end has `u64::MAX` as its return.
    let mut returns: Vec<u64> =
        ops.iter().map(|op| op.ret).filter(|ret| *ret != u64::MAX).collect();
    returns.sort_unstable();

    let mut low = 0;
    let mut high = returns.len().checked_sub(1)?;
    if let Some(blamed) = blamed {
        // Search only up to the last return of a blamed operation. In a long history, take this return without a
        // search.
        let ends = blamed.iter().map(|position| ops[*position].ret).filter(|ret| *ret != u64::MAX);
        let last = ends.max().unwrap_or(u64::MAX);
        high = high.min(returns.partition_point(|ret| *ret < last));
        if ops.len() > LONG {
            low = high;
        }
    }

    // Bisect the returns.
    while low < high {
        let middle = (low + high) / 2;
        if is_broken_until(returns[middle]) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    Some(returns[low])
}

/// Keeps only the required operations that are needed for the violation.
fn shrink<'a, S: Model>(initial: &S, mut ops: Vec<KeyOp<'a, S>>) -> Vec<KeyOp<'a, S>> {
    if let Some(blamed) = blamed(initial, &ops) {
        // These operations suffice for a violation, whatever else was written.
        ops = blamed.into_iter().map(|position| ops[position]).collect();
    }

    // Relax chunks of operations (treat their ends as unknown), and keep each attempt that is still a violation. The
    // chunks halve in size.
    let mut effort = 0;
    let mut size = ops.len().div_ceil(2);
    while size > 0 {
        let mut from = 0;
        while from < ops.len() {
            let chunk = from..(from + size).min(ops.len());
            from = chunk.end;
            let has_required = ops[chunk.clone()].iter().any(|op| op.required());
            if effort > EFFORT || !has_required {
                continue;
            }

            let attempt = relax(&ops, &|position| chunk.contains(&position));
            let (verdict, spent) = decide(initial, &attempt, ATTEMPT.into());
            effort += (1 + spent) * attempt.len() as u64;
            if verdict == Verdict::Broken {
                // Relaxed operations that limit nothing are missing from the attempt, so positions have moved.
                from -= ops.len() - attempt.len();
                ops = attempt;
            }
        }
        size = if size == 1 { 0 } else { size.div_ceil(2) };
    }

    ops.retain(|op| op.required());
    ops
}

/// The operations that cause the violation, if one of the fast techniques can name them.
fn blamed<S: Model>(initial: &S, ops: &[KeyOp<'_, S>]) -> Option<Vec<usize>> {
    necessary::violation(initial, ops).or_else(|| match zones::judge(initial, ops) {
        Zones::Broken(operations) => Some(operations),
        _ => None,
    })
}

/// An order that explains as many operations as were found. Empty if there are more than 20 000.
pub(super) fn order<S: Model>(initial: &S, ops: &[KeyOp<'_, S>]) -> Vec<usize> {
    if ops.len() > LONG {
        return Vec::new();
    }
    order_within(Space::new(initial, ops), 1, &|| false)
}

/// The longest order that is found with `effort` configurations for each call and return, or until `is_cancelled`.
pub(super) fn order_within(
    (mut space, timeline): (Space<'_>, Timeline),
    effort: u64,
    is_cancelled: &dyn Fn() -> bool,
) -> Vec<usize> {
    let mut dfs = Dfs::new(&timeline, &mut space);
    dfs.remember = true;
    let budget = ATTEMPT + effort * timeline.points.len() as u64;
    while dfs.run(&mut space, budget.min(dfs.spent + ATTEMPT)).is_none() {
        if dfs.spent >= budget || is_cancelled() {
            break;
        }
    }
    dfs.order()
}

/// Writes a sentence about the operation that returns at `index`, and the others in `fewest` that contradict it. `text`
/// gives the name and the reply of an operation.
fn general_sentence(
    fewest: &[Interval],
    index: u64,
    text: &dyn Fn(usize) -> (String, String),
) -> String {
    // The sentence is about the operation that returns at `index`, or about the last one if it is not among them.
    let last = fewest.iter().position(|op| op.ret == index).or(fewest.len().checked_sub(1));
    let Some(last) = last else { return "no order of the operations explains the replies".into() };
    let (who, reply) = text(last);

    // Name the other operations if they are few.
    let others = (0..fewest.len()).filter(|position| *position != last).map(text);
    let others: Vec<_> = others.map(|(name, reply)| format!("{name} = {reply}")).collect();
    match others.as_slice() {
        [] => format!("{who} returned {reply}, which the operations before it cannot lead to"),
        [other] if fewest.iter().any(|op| op.ret < fewest[last].call) => format!(
            "{who} returned {reply}, which no order can explain: {other} had finished before"
        ),
        [..] if others.len() <= 6 => {
            let others = others.join("; ");
            format!(
                "{who} returned {reply}, which no order can explain together with \
                     these results: {others}"
            )
        }
        [..] => format!(
            "{who} returned {reply}, which no order of this and {} other operations \
                 can explain",
            others.len()
        ),
    }
}

/// Describes the violation that the remaining operations show.
struct Describer<'e, 'a, S: Model> {
    initial: &'e S,
    history: &'e [Operation<S>],
    fewest: &'e [KeyOp<'a, S>],
}

impl<S: Model> Describer<'_, '_, S> {
    fn sentence(&self, index: u64) -> String {
        let reads = self.fewest.iter().filter_map(|op| Some((op, self.value_read(op)?)));
        let mut sentences = reads.filter_map(|(read, value)| self.of_read(read, value));
        sentences.next().unwrap_or_else(|| self.of_all(index))
    }

    /// A sentence for a read of a register, if its mistake is a common one.
    fn of_read(&self, read: &KeyOp<'_, S>, value: &S::Reply) -> Option<String> {
        let who = self.name(read);
        let text = S::show_reply(value);
        if S::has_siblings(value) {
            return Some(format!(
                "{who} returned the siblings {text}, but a single copy has only one value"
            ));
        }

        // Give up unless this is a register and the value has only one source, because the sentences below name it.
        let is_register = self.fewest.iter().all(|op| S::access(op.act.op) != Access::Other);
        let is_initial = self.initial.clone().apply(read.act.op) == *value;
        let write = self.fewest.iter().find(|op| self.value_written(op).as_ref() == Some(value));
        let is_written_later = write.is_some_and(|write| read.ret < write.call);
        let other_sources = usize::from(is_initial) + usize::from(is_written_later);
        let sources = self.count_writers(read, value) + other_sources;
        if !is_register || sources > 1 {
            return None;
        }

        // Without a write, the value is either the initial one and outdated, or was never written.
        let Some(write) = write else {
            let is_earlier_write =
                |op: &&KeyOp<'_, S>| op.ret < read.call && self.value_written(op).is_some();
            return match self.fewest.iter().find(is_earlier_write) {
                Some(earlier) if is_initial => Some(self.overwritten(&who, &text, earlier)),
                None if is_initial => self.went_back(read, &text, value),
                _ => self.unwritten(&who, &text, value),
            };
        };

        // The read came too early for the write.
        if is_written_later {
            let writer = self.name(write);
            return Some(format!("{who} returned {text} before {writer} had started"));
        }

        // The read came too late: another write or another read shows that the value had been replaced.
        let between = self.fewest.iter().find(|op| {
            write.ret < op.call
                && op.ret < read.call
                && self.value_written(op).is_some_and(|written| written != *value)
        });
        if let Some(between) = between {
            return Some(self.overwritten(&who, &text, between));
        }
        self.went_back(read, &text, value)
    }

    /// How many operations of the whole history may have written this value before the read returned.
    #[inline(always)]
    fn count_writers(&self, read: &KeyOp<'_, S>, value: &S::Reply) -> usize {
        let may_write = |operation: &&Operation<S>| {
            S::key(&operation.op) == S::key(read.act.op)
                && operation.call < read.ret
                && !matches!(operation.returned, Some((_, Ending::Fail)))
                && matches!(S::access(&operation.op), Access::Write(own) | Access::MayWrite(own) if own == *value)
        };
        self.history.iter().filter(may_write).count()
    }

    fn overwritten(&self, who: &str, text: &str, by: &KeyOp<'_, S>) -> String {
        let by = self.name(by);
        format!("{who} returned the old value {text}: {by} had replaced it before the read started")
    }

    /// Two reads: the first returned a newer value, and the second returned an older one.
    fn went_back(&self, read: &KeyOp<'_, S>, text: &str, value: &S::Reply) -> Option<String> {
        let newer = self.fewest.iter().find(|op| {
            op.ret < read.call && self.value_read(op).is_some_and(|other| other != value)
        })?;

        // The value is known to be older if it was read or written before the newer read, or if it is the initial one.
        let older = self.fewest.iter().find(|op| {
            op.ret < newer.call
                && (self.value_read(op) == Some(value)
                    || self.value_written(op).as_ref() == Some(value))
        });
        let known = match older {
            Some(older) => format!("{} had finished before that", self.name(older)),
            None if self.initial.clone().apply(read.act.op) == *value => {
                format!("{text} is the initial value")
            }
            None => return None,
        };

        let who = self.name(read);
        let other = self.name(newer);
        let answer = S::show_reply(self.value_read(newer)?);
        Some(format!(
            "{who} returned the old value {text} after {other} had returned {answer}: {known}"
        ))
    }

    /// A sentence that fits every violation.
    fn of_all(&self, index: u64) -> String {
        let text = |position: usize| {
            (self.name(&self.fewest[position]), self.reply(&self.fewest[position]))
        };
        general_sentence(&intervals(self.fewest), index, &text)
    }

    /// A sentence for a value that was read but never written. None unless all operations say what they write.
    fn unwritten(&self, who: &str, text: &str, value: &S::Reply) -> Option<String> {
        if self.fewest.len() > 1 {
            return None;
        }
        let read = self.fewest.first()?;

        // All writes of the value must have failed. Name the last one that the read could have seen.
        let mut failed = None;
        for operation in self.history {
            match S::access(&operation.op) {
                Access::Other => return None,
                Access::Write(other) | Access::MayWrite(other) if other == *value => {
                    let Some((_, Ending::Fail)) = operation.returned else { return None };
                    if operation.call < read.ret && S::key(&operation.op) == S::key(read.act.op) {
                        failed = Some(S::cite(operation));
                    }
                }
                _ => {}
            }
        }

        Some(match failed {
            None => format!("{who} returned {text}, but no client ever wrote {text}"),
            Some(failed) => format!("{who} returned {text}, but {failed} had failed"),
        })
    }

    /// The value that an operation returned, if it is a read.
    fn value_read<'s>(&self, op: &KeyOp<'s, S>) -> Option<&'s S::Reply> {
        op.act.reply.filter(|_| S::access(op.act.op) == Access::Read)
    }

    /// The value that an operation certainly wrote.
    fn value_written(&self, op: &KeyOp<'_, S>) -> Option<S::Reply> {
        match S::access(op.act.op) {
            Access::Write(value) => Some(value),
            Access::MayWrite(value) if !S::inert(op.act) => Some(value),
            _ => None,
        }
    }

    fn name(&self, op: &KeyOp<'_, S>) -> String {
        S::cite(&self.history[op.index])
    }

    fn reply(&self, op: &KeyOp<'_, S>) -> String {
        op.act.reply.map(S::show_reply).unwrap_or_else(|| "?".into())
    }
}
