//! Names the operations that conflict on a key whose value is a list of numbers.
//!
//! Where every number is written by one operation only, a few rules find most conflicts, and name two or three
//! operations:
//!
//! * a number is in the list once, and only if it was written;
//! * a value that was replaced never comes back;
//! * a number that was added stays until the whole list is replaced;
//! * numbers stand in the order in which they were added, so every list has the same numbers before a given one.

use crate::linearizable::key_op::{Interval, KeyOp, intervals};
use crate::model::{Act, Model};
use rustc_hash::FxHashMap;
use sim_core::history::Operation;
use sim_core::{CompactSort, Ending};

/// A conflict: the operations by their positions among those of the key, and what a client saw.
pub(super) struct Conflict {
    pub operations: Vec<usize>,
    pub sentence: String,
}

/// Lists with more numbers are described, not printed.
const PRINTED: usize = 8;

/// The conflict that becomes visible with the return at `index`. None if the key has no lists of numbers, or if no rule
/// applies.
pub(super) fn conflict<S: Model>(
    history: &[Operation<S>],
    ops: &[KeyOp<'_, S>],
    index: u64,
) -> Option<Conflict> {
    let mut acts = Vec::new();
    for op in ops {
        acts.push(S::list(op.act)?);
    }

    let texts = Texts {
        name: &|position| S::cite(&history[ops[position].index]),
        reply: &|position| ops[position].act.reply.map(S::show_reply).unwrap_or_default(),
        is_read: &|position| S::is_read(ops[position].act.op),
        failed: &|number| {
            let is_failed_write = |operation: &&Operation<S>| {
                let act = S::list(Act { op: &operation.op, reply: None });
                matches!(operation.returned, Some((_, Ending::Fail)))
                    && operation.call < index
                    && S::key(&operation.op) == S::key(ops[0].act.op)
                    && act.is_some_and(|act| act.wrote == Some(number))
            };
            history.iter().find(is_failed_write).map(S::cite)
        },
    };
    find(&intervals(ops), acts, texts, index)
}

/// What only the service can say about the operation at a position. The rules themselves are compiled once.
struct Texts<'a> {
    name: &'a dyn Fn(usize) -> String,
    reply: &'a dyn Fn(usize) -> String,
    is_read: &'a dyn Fn(usize) -> bool,
    /// A failed operation that would have written this number.
    failed: &'a dyn Fn(u64) -> Option<String>,
}

/// Indexes the operations, and applies the rules to the one that returns at `index`.
fn find(
    ops: &[Interval],
    acts: Vec<ListAct<'_>>,
    texts: Texts<'_>,
    index: u64,
) -> Option<Conflict> {
    // Find the writer of each number. A number with several writers has none that can be named.
    let mut writers = FxHashMap::<u64, Option<usize>>::default();
    for (position, act) in acts.iter().enumerate() {
        if let Some(number) = act.wrote {
            writers.entry(number).and_modify(|writer| *writer = None).or_insert(Some(position));
        }
    }

    // Sort the finished operations (`over`) by their returns, and find the first that shows each number (`born`).
    let mut over: Vec<usize> =
        (0..ops.len()).filter(|position| ops[*position].ret <= index).collect();
    over.compact_sort_by_key(|position| ops[*position].ret);
    let mut born = FxHashMap::<u64, usize>::default();
    for position in &over {
        let act = &acts[*position];
        for number in act.saw.unwrap_or_default().iter().chain(&act.wrote) {
            born.entry(*number).or_insert(*position);
        }
    }

    // Explain the list that the operation saw, or else why it should not have been denied its write.
    let read = ops.iter().position(|op| op.ret == index)?;
    let saw = acts[read].saw.unwrap_or_default();
    let lists = Lists { texts, ops, acts, writers, over, born, read, saw };
    match lists.acts[read].saw {
        Some(_) => lists.conflict(),
        None => lists.denied(),
    }
}

/// What an operation shows about a list of numbers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ListAct<'a> {
    /// The whole list before the operation, if it is known.
    pub saw: Option<&'a [u64]>,
    /// The number that it wrote or may have written.
    pub wrote: Option<u64>,
    /// Whether the number was added to the others instead of replacing them.
    pub adds: bool,
    /// The number that it did not write, although it was asked to.
    pub denied: Option<u64>,
}

struct Lists<'a> {
    texts: Texts<'a>,
    ops: &'a [Interval],
    acts: Vec<ListAct<'a>>,
    /// Who wrote each number. None if there are several.
    writers: FxHashMap<u64, Option<usize>>,
    /// The operations that have returned, in this order.
    over: Vec<usize>,
    /// The first operation that returned and shows that a number was in the list.
    born: FxHashMap<u64, usize>,
    /// The operation that no order explains, and the list that it saw.
    read: usize,
    saw: &'a [u64],
}

/// Whether an operation wrote or saw another list than the one that starts with `first`, or than the empty list.
fn shows_another_list(act: &ListAct<'_>, first: Option<&u64>) -> bool {
    let saw = act.saw.unwrap_or_default();
    let Some(first) = first else { return act.wrote.is_some() || !saw.is_empty() };
    let replaces = !act.adds && act.wrote.is_some_and(|number| number != *first);
    let saw_another = !saw.is_empty() && !saw.contains(first);
    replaces || saw_another
}

impl Lists<'_> {
    /// Applies the rules in turn. The first that finds a conflict describes it.
    fn conflict(&self) -> Option<Conflict> {
        None.or_else(|| self.twice())
            .or_else(|| self.unwritten())
            .or_else(|| self.replaced())
            .or_else(|| self.shorter())
            .or_else(|| self.missing())
            .or_else(|| self.late())
            .or_else(|| self.turned())
            .or_else(|| self.different())
            .or_else(|| self.forked())
    }

    /// Another client saw a number that this operation says it did not write.
    fn denied(&self) -> Option<Conflict> {
        let number = self.acts[self.read].denied?;
        let reader = *self.born.get(&number).filter(|_| !self.writers.contains_key(&number))?;
        let reply = (self.texts.reply)(self.read);
        let sentence = format!(
            "{} returned {reply}, but {} {}: no other operation writes {number}",
            self.name(self.read),
            self.name(reader),
            self.list(reader)
        );
        Some(self.found(&[reader], sentence))
    }

    /// The only operation that wrote a number.
    fn writer(&self, number: u64) -> Option<usize> {
        self.writers.get(&number).copied().flatten()
    }

    /// A number is in the list twice.
    fn twice(&self) -> Option<Conflict> {
        let again = |(index, number): (usize, &u64)| self.saw[..index].contains(number);
        let (_, number) = self.saw.iter().enumerate().find(|element| again(*element))?;
        let writer = self.writer(*number)?;
        let sentence = format!(
            "{} returned {number} twice, but it was written once, by {}",
            self.name(self.read),
            self.name(writer)
        );
        Some(self.found(&[writer], sentence))
    }

    /// Finds a number in the read that was never written, or only later.
    fn unwritten(&self) -> Option<Conflict> {
        let who = self.name(self.read);
        let text = self.list(self.read);
        for number in self.saw {
            let Some(writer) = self.writers.get(number) else {
                return Some(self.never_written(*number, &who, &text));
            };

            // Report a number whose only writer started after the read had returned.
            if let Some(writer) = *writer
                && self.ops[writer].call > self.ops[self.read].ret
            {
                let by = self.name(writer);
                let sentence = format!("{who} {text} before {by} had started");
                return Some(self.found(&[writer], sentence));
            }
        }
        None
    }

    /// Describes a number that no operation with an effect wrote. Names the operation that tried, if there is one.
    fn never_written(&self, number: u64, who: &str, text: &str) -> Conflict {
        if let Some(denied) = self.acts.iter().position(|act| act.denied == Some(number)) {
            let by = self.name(denied);
            let sentence = format!("{who} {text}, but {by} had not changed anything");
            return self.found(&[denied], sentence);
        }

        let sentence = match (self.texts.failed)(number) {
            Some(failed) => format!("{who} {text}, but {failed} had failed"),
            None => format!("{who} {text}, but no client ever wrote {number}"),
        };
        self.found(&[], sentence)
    }

    /// Finds an operation which shows that the list had been replaced before the read started.
    fn replaced(&self) -> Option<Conflict> {
        // Find the operation that first shows this list. Its first number identifies it, if that has only one writer.
        // The empty list is the initial value, and exists from the start.
        let first = self.saw.first();
        let mut origin = None;
        if let Some(first) = first {
            self.writer(*first)?;
            origin = Some(*self.born.get(first)?);
        }
        let since = origin.map_or(0, |origin| self.ops[origin].ret);

        // Look for an operation between that one and the read that wrote or saw another list.
        let by = self.over.iter().copied().find(|position| {
            let Interval { call, ret } = self.ops[*position];
            let is_between = call > since && ret < self.ops[self.read].call;
            is_between && shows_another_list(&self.acts[*position], first)
        })?;

        let sentence = self.describe_replaced(origin, by);
        let others: Vec<usize> = origin.into_iter().chain([by]).collect();
        Some(self.found(&others, sentence))
    }

    /// Writes the sentence for an outdated list. The operation `born` shows it first, and `by` shows it to be replaced.
    fn describe_replaced(&self, born: Option<usize>, by: usize) -> String {
        let who = self.name(self.read);
        let text = self.text(self.saw);
        let other = self.name(by);
        let verb = self.verb(self.read);

        // If the list has a number that was written after the replacement, the old list has come back.
        let started_later = |number: &u64| {
            self.writer(*number).is_some_and(|writer| self.ops[writer].call > self.ops[by].ret)
        };
        if self.saw.iter().any(started_later) {
            let first = self.saw.first().copied().unwrap_or_default();
            return format!(
                "{who} {}: {first} was there again, although it was written once and had been \
                 replaced, as {other} shows",
                self.list(self.read)
            );
        }

        // Otherwise the read is stale, which a write or an earlier read shows.
        if self.acts[by].wrote.is_some() {
            let how = if self.acts[by].adds { "changed" } else { "replaced" };
            return format!(
                "{who} {verb} the old value {text}: {other} had {how} it before the read started"
            );
        }
        let known = match born {
            None => format!("{text} is the initial value"),
            Some(born) => format!("{} had finished before that", self.name(born)),
        };
        let answer = self.text(self.acts[by].saw.unwrap_or_default());
        format!("{who} {verb} the old value {text} after {other} had returned {answer}: {known}")
    }

    /// Another client had already seen more numbers.
    fn shorter(&self) -> Option<Conflict> {
        let is_longer = |position: &usize| {
            let list = self.acts[*position].saw.unwrap_or_default();
            self.ops[*position].ret < self.ops[self.read].call
                && list.len() > self.saw.len()
                && list.starts_with(self.saw)
        };
        self.writer(*self.saw.first()?)?;
        let longer = self.over.iter().copied().find(is_longer)?;

        let text = self.text(self.saw);
        let other = self.name(longer);
        let sentence = format!(
            "{} {} the old value {text} after {other} had returned {}",
            self.name(self.read),
            self.verb(self.read),
            self.text(self.acts[longer].saw.unwrap_or_default())
        );
        Some(self.found(&[longer], sentence))
    }

    /// Finds a number that had been added to this list before the read started, and is missing.
    fn missing(&self) -> Option<Conflict> {
        // Find the operation that first shows this list. Its first number identifies it, if that has only one writer.
        let first = self.saw.first()?;
        self.writer(*first)?;
        let origin = *self.born.get(first)?;

        for &append in &self.over {
            // Consider only the appends that had finished before the read started, and that it lacks.
            let ListAct { wrote: Some(number), adds: true, .. } = self.acts[append] else {
                continue;
            };
            let has_finished = self.ops[append].ret < self.ops[self.read].call;
            if !has_finished || self.saw.contains(&number) {
                continue;
            }

            // The number was added to this list if the append started later, or if another operation saw both.
            let is_later = self.ops[append].call > self.ops[origin].ret;
            let proof = if is_later { Some(origin) } else { self.reader_of_both(*first, number) };
            let Some(proof) = proof else { continue };

            let who = self.name(self.read);
            let text = self.list(self.read);
            let by = self.name(append);
            let sentence =
                format!("{who} {text} without {number}: {by} had finished before the read started");
            return Some(self.found(&[proof, append], sentence));
        }
        None
    }

    /// Finds the first finished operation that saw both numbers in one list.
    fn reader_of_both(&self, first: u64, second: u64) -> Option<usize> {
        self.over.iter().copied().find(|position| {
            let list = self.acts[*position].saw.unwrap_or_default();
            list.contains(&first) && list.contains(&second)
        })
    }

    /// A number is in the list now, but another client had not seen it although it had been added before.
    fn late(&self) -> Option<Conflict> {
        let (first, rest) = self.saw.split_first()?;
        for number in rest {
            let Some(writer) = self.writer(*number) else { continue };
            let lacks = |position: &&usize| {
                let list = self.acts[**position].saw.unwrap_or_default();
                self.ops[**position].call > self.ops[writer].ret
                    && list.contains(first)
                    && !list.contains(number)
            };
            if let Some(other) = self.over.iter().find(lacks) {
                let sentence = format!(
                    "{} returned {number} after {first}, but {} {} without {number}, although {} had \
                     finished before that",
                    self.name(self.read),
                    self.name(*other),
                    self.list(*other),
                    self.name(writer)
                );
                return Some(self.found(&[writer, *other], sentence));
            }
        }
        None
    }

    /// Two numbers stand in the wrong order.
    fn turned(&self) -> Option<Conflict> {
        for pair in self.saw.windows(2) {
            let (Some(earlier), Some(later)) = (self.writer(pair[0]), self.born.get(&pair[1]))
            else {
                continue;
            };
            if *later != self.read && self.ops[earlier].call > self.ops[*later].ret {
                let how = match self.acts[*later].saw {
                    Some(list) if list.contains(&pair[1]) => format!("returned {}", pair[1]),
                    _ => "finished".to_owned(),
                };
                let sentence = format!(
                    "{} returned {} before {}, but {} had {how} before {} started",
                    self.name(self.read),
                    pair[0],
                    pair[1],
                    self.name(*later),
                    self.name(earlier)
                );
                return Some(self.found(&[*later, earlier], sentence));
            }
        }
        None
    }

    /// Two lists have different numbers before the same one.
    fn different(&self) -> Option<Conflict> {
        for other in self.over.iter().copied().filter(|other| *other != self.read) {
            let list = self.acts[other].saw.unwrap_or_default();
            for (index, number) in list.iter().enumerate() {
                let Some(here) = self.saw.iter().position(|own| own == number) else { continue };
                if list[..index] == self.saw[..here] {
                    continue;
                }
                let Some(writer) = self.writer(*number) else { continue };

                let sentence = format!(
                    "{} returned {number} after {}, and {} returned it after {}, but it was written \
                     once, by {}",
                    self.name(self.read),
                    self.before(&self.saw[..here]),
                    self.name(other),
                    self.before(&list[..index]),
                    self.name(writer)
                );
                return Some(self.found(&[other, writer], sentence));
            }
        }
        None
    }

    /// Two lists start with the same numbers and go on with different ones.
    fn forked(&self) -> Option<Conflict> {
        let first = self.saw.first()?;
        self.writer(*first)?;
        for other in self.over.iter().copied().filter(|other| *other != self.read) {
            let list = self.acts[other].saw.unwrap_or_default();
            let common = list.iter().zip(self.saw).take_while(|(a, b)| a == b).count();
            if let (1.., Some(here), Some(there)) = (common, self.saw.get(common), list.get(common))
            {
                let last = self.saw[common - 1];
                let sentence = format!(
                    "{} returned {here} after {last}, but {} had returned {there} after {last}",
                    self.name(self.read),
                    self.name(other)
                );
                return Some(self.found(&[other], sentence));
            }
        }
        None
    }

    fn found(&self, others: &[usize], sentence: String) -> Conflict {
        let mut operations: Vec<usize> = others.iter().copied().chain([self.read]).collect();
        operations.compact_sort_by(Ord::cmp);
        operations.dedup();
        Conflict { operations, sentence }
    }

    fn name(&self, position: usize) -> String {
        (self.texts.name)(position)
    }

    /// `returned 3 4`, or `succeeded on 3` for an operation that only compares the list.
    fn list(&self, position: usize) -> String {
        format!(
            "{} {}",
            self.verb(position),
            self.text(self.acts[position].saw.unwrap_or_default())
        )
    }

    fn verb(&self, position: usize) -> &'static str {
        if (self.texts.is_read)(position) { "returned" } else { "succeeded on" }
    }

    fn text(&self, list: &[u64]) -> String {
        match list.len() {
            0 => "nil".to_owned(),
            1..=PRINTED => list.iter().map(u64::to_string).collect::<Vec<_>>().join(" "),
            many => format!("a list of {many} numbers"),
        }
    }

    /// The number before another one, if there is any.
    fn before(&self, list: &[u64]) -> String {
        match list.last() {
            None => "no other number".to_owned(),
            Some(last) => last.to_string(),
        }
    }
}
