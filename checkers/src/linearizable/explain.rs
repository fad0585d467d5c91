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
    let cuts = broken.iter().filter_map(|seen| Some((first_unexplained(initial, seen)?, *seen)));
    let (place, seen) = cuts.min_by_key(|(place, _)| *place)?;
    let last = seen.iter().find(|one| one.ret == place)?;
    let at = history[last.index].returned.as_ref()?.0;
    let name = |index: usize| history[index].id;
    let (fewest, sentence) = conflict(initial, history, seen, place);
    Some(Explanation {
        key: S::key(&history[last.index].op),
        operations: fewest.iter().map(|one| name(one.index)).collect(),
        prefix: order(initial, &until(seen, place.saturating_sub(1)))
            .into_iter()
            .map(name)
            .collect(),
        at,
        sentence,
    })
}

/// The fewest operations that show the violation at the return at `place`, and a sentence about them.
pub(super) fn conflict<'a, S: Model>(
    initial: &S,
    history: &[Operation<S>],
    seen: &[KeyOp<'a, S>],
    place: u64,
) -> (Vec<KeyOp<'a, S>>, String) {
    if let Some(Conflict { operations, sentence }) = lists::conflict(history, seen, place) {
        return (operations.into_iter().map(|position| seen[position]).collect(), sentence);
    }
    let fewest = shrink(initial, until(seen, place));
    let sentence = Describer { initial, history, fewest: &fewest }.sentence(place);
    (fewest, sentence)
}

/// Like [`conflict`], with a sentence that is also true if a value has several writers.
pub(super) fn plain_conflict<'a, S: Model>(
    initial: &S,
    history: &[Operation<S>],
    seen: &[KeyOp<'a, S>],
    place: u64,
) -> (Vec<KeyOp<'a, S>>, String) {
    let fewest = shrink(initial, until(seen, place));
    let sentence = Describer { initial, history, fewest: &fewest }.of_all(place);
    (fewest, sentence)
}

pub(super) fn is_broken<S: Model>(initial: &S, seen: &[KeyOp<'_, S>]) -> bool {
    decide(initial, seen, ATTEMPT.into()).0 == Verdict::Broken
}

/// The position of the earliest return that no order explains, as far as a few attempts can find it.
pub(super) fn first_unexplained<S: Model>(initial: &S, seen: &[KeyOp<'_, S>]) -> Option<u64> {
    bisect(&intervals(seen), blamed(initial, seen), &|ret| is_broken(initial, &until(seen, ret)))
}

fn bisect(
    seen: &[Interval],
    blamed: Option<Vec<usize>>,
    is_broken_until: &dyn Fn(u64) -> bool,
) -> Option<u64> {
    let mut returns: Vec<u64> =
        seen.iter().map(|one| one.ret).filter(|ret| *ret != u64::MAX).collect();
    returns.sort_unstable();
    let mut low = 0;
    let mut high = returns.len().checked_sub(1)?;
    if let Some(blamed) = blamed {
        // The known culprits suffice for a violation, so it has occurred by the time when the last of them has
        // returned.
        let last = blamed.iter().map(|position| seen[*position].ret).filter(|ret| *ret != u64::MAX);
        let last = last.max().unwrap_or(u64::MAX);
        high = high.min(returns.partition_point(|ret| *ret < last));
        if seen.len() > LONG {
            low = high;
        }
    }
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
fn shrink<'a, S: Model>(initial: &S, mut seen: Vec<KeyOp<'a, S>>) -> Vec<KeyOp<'a, S>> {
    if let Some(blamed) = blamed(initial, &seen) {
        // These operations suffice for a violation, whatever else was written.
        seen = blamed.into_iter().map(|position| seen[position]).collect();
    }
    let mut effort = 0;
    let mut size = seen.len().div_ceil(2);
    while size > 0 {
        let mut from = 0;
        while from < seen.len() {
            let chunk = from..(from + size).min(seen.len());
            from = chunk.end;
            if effort > EFFORT || !seen[chunk.clone()].iter().any(|one| one.required()) {
                continue;
            }
            let attempt = relax(&seen, &|position| chunk.contains(&position));
            let (verdict, spent) = decide(initial, &attempt, ATTEMPT.into());
            effort += (1 + spent) * attempt.len() as u64;
            if verdict == Verdict::Broken {
                // Relaxed operations that limit nothing are missing from the attempt, so positions have moved.
                from -= seen.len() - attempt.len();
                seen = attempt;
            }
        }
        size = if size == 1 { 0 } else { size.div_ceil(2) };
    }
    seen.retain(|one| one.required());
    seen
}

/// The operations that cause the violation, if one of the fast techniques can name them.
fn blamed<S: Model>(initial: &S, seen: &[KeyOp<'_, S>]) -> Option<Vec<usize>> {
    necessary::violation(initial, seen).or_else(|| match zones::judge(initial, seen) {
        Zones::Broken(operations) => Some(operations),
        _ => None,
    })
}

/// An order that explains as many operations as were found. Empty if there are more than 20 000.
pub(super) fn order<S: Model>(initial: &S, seen: &[KeyOp<'_, S>]) -> Vec<usize> {
    if seen.len() > LONG {
        return Vec::new();
    }
    order_within(Space::new(initial, seen), 1, &|| true)
}

/// The longest order that is found with `effort` configurations for each call and return, while `go_on` allows it.
pub(super) fn order_within(
    (mut space, timeline): (Space<'_>, Timeline),
    effort: u64,
    go_on: &dyn Fn() -> bool,
) -> Vec<usize> {
    let mut dfs = Dfs::new(&timeline, &mut space);
    dfs.remember = true;
    let budget = ATTEMPT + effort * timeline.points.len() as u64;
    while dfs.run(&mut space, budget.min(dfs.spent + ATTEMPT)).is_none() {
        if dfs.spent >= budget || !go_on() {
            break;
        }
    }
    dfs.order()
}

/// `text` gives the name and the reply of an operation.
fn general_sentence(
    fewest: &[Interval],
    place: u64,
    text: &dyn Fn(usize) -> (String, String),
) -> String {
    let last = fewest.iter().position(|one| one.ret == place).or(fewest.len().checked_sub(1));
    let Some(last) = last else { return "no order of the operations explains the replies".into() };
    let (who, reply) = text(last);
    let others = (0..fewest.len()).filter(|one| *one != last).map(text);
    let others: Vec<_> = others.map(|(name, reply)| format!("{name} = {reply}")).collect();
    match others.as_slice() {
        [] => format!("{who} returned {reply}, which the operations before it cannot lead to"),
        [other] if fewest.iter().any(|one| one.ret < fewest[last].call) => format!(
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
    fn sentence(&self, place: u64) -> String {
        let reads = self.fewest.iter().filter_map(|one| Some((one, self.value_read(one)?)));
        let mut sentences = reads.filter_map(|(read, value)| self.of_read(read, value));
        sentences.next().unwrap_or_else(|| self.of_all(place))
    }

    /// A sentence for a read of a register, if its mistake is a common one.
    fn of_read(&self, read: &KeyOp<'_, S>, value: &S::Reply) -> Option<String> {
        let only = self.fewest.iter().all(|one| S::access(one.act.op) != Access::Other);
        let who = self.name(read);
        let text = S::show_reply(value);
        if S::has_siblings(value) {
            return Some(format!(
                "{who} returned the siblings {text}, but a single copy has only one value"
            ));
        }
        let initial = self.initial.clone().apply(read.act.op) == *value;
        let write = self.fewest.iter().find(|one| self.value_written(one).as_ref() == Some(value));
        // With several sources of the value, it is not known which of them the read saw.
        let writes_it = |one: &&Operation<S>| {
            S::key(&one.op) == S::key(read.act.op)
                && one.call < read.ret
                && !matches!(one.returned, Some((_, Ending::Fail)))
                && matches!(S::access(&one.op), Access::Write(own) | Access::MayWrite(own) if own == *value)
        };
        let is_later = write.is_some_and(|write| read.ret < write.call);
        let sources = self.history.iter().filter(writes_it).count()
            + usize::from(initial)
            + usize::from(is_later);
        if !only || sources > 1 {
            return None;
        }
        let Some(write) = write else {
            let later = self
                .fewest
                .iter()
                .find(|one| one.ret < read.call && self.value_written(one).is_some());
            return match later {
                Some(later) if initial => Some(self.overwritten(&who, &text, later)),
                None if initial => self.went_back(read, &text, value),
                _ => self.unwritten(&who, &text, value),
            };
        };
        if read.ret < write.call {
            let writer = self.name(write);
            return Some(format!("{who} returned {text} before {writer} had started"));
        }
        let between = self.fewest.iter().find(|one| {
            write.ret < one.call
                && one.ret < read.call
                && self.value_written(one).is_some_and(|other| other != *value)
        });
        if let Some(between) = between {
            return Some(self.overwritten(&who, &text, between));
        }
        self.went_back(read, &text, value)
    }

    fn overwritten(&self, who: &str, text: &str, by: &KeyOp<'_, S>) -> String {
        let by = self.name(by);
        format!("{who} returned the old value {text}: {by} had replaced it before the read started")
    }

    /// Two reads: the first returned a newer value, and the second returned an older one.
    fn went_back(&self, read: &KeyOp<'_, S>, text: &str, value: &S::Reply) -> Option<String> {
        let newer = self.fewest.iter().find(|one| {
            one.ret < read.call && self.value_read(one).is_some_and(|other| other != value)
        })?;
        let older = self.fewest.iter().find(|one| {
            one.ret < newer.call
                && (self.value_read(one) == Some(value)
                    || self.value_written(one).as_ref() == Some(value))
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
    fn of_all(&self, place: u64) -> String {
        let text = |one: usize| (self.name(&self.fewest[one]), self.reply(&self.fewest[one]));
        general_sentence(&intervals(self.fewest), place, &text)
    }

    /// A sentence for a value that was read but never written. None unless all operations say what they write.
    fn unwritten(&self, who: &str, text: &str, value: &S::Reply) -> Option<String> {
        if self.fewest.len() > 1 {
            return None;
        }
        let read = self.fewest.first()?;
        let mut failed = None;
        for one in self.history {
            match S::access(&one.op) {
                Access::Other => return None,
                Access::Write(other) | Access::MayWrite(other) if other == *value => {
                    let Some((_, Ending::Fail)) = one.returned else { return None };
                    if one.call < read.ret && S::key(&one.op) == S::key(read.act.op) {
                        failed = Some(S::cite(one));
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

    /// The value that it returned.
    fn value_read<'s>(&self, one: &KeyOp<'s, S>) -> Option<&'s S::Reply> {
        one.act.reply.filter(|_| S::access(one.act.op) == Access::Read)
    }

    /// The value that it certainly wrote.
    fn value_written(&self, one: &KeyOp<'_, S>) -> Option<S::Reply> {
        match S::access(one.act.op) {
            Access::Write(value) => Some(value),
            Access::MayWrite(value) if !S::inert(one.act) => Some(value),
            _ => None,
        }
    }

    fn name(&self, one: &KeyOp<'_, S>) -> String {
        S::cite(&self.history[one.index])
    }

    fn reply(&self, one: &KeyOp<'_, S>) -> String {
        one.act.reply.map(S::show_reply).unwrap_or_else(|| "?".into())
    }
}
