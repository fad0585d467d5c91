//! Lists: the longest read of a list shows the order in which its elements were appended.

use crate::serializable::anomaly::Name;
use crate::serializable::graph::{Basis, Edge, Graph, Kind};
use crate::serializable::guesses::Guesses;
use crate::serializable::known::{At, Base, Findings, Key, Known, Read};
use crate::serializable::transaction::Status;
use crate::serializable::versions::{future_read, intermediate_read, lost_updates};
use rustc_hash::{FxHashMap, FxHashSet};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The longest read of a list. In a correct history, all other reads are prefixes of it.
#[derive(Default)]
pub(crate) struct Order<'h> {
    values: &'h [i64],
    /// The append of each value. None if there was no such append.
    appends: Vec<Option<At>>,
}

/// The appends that can explain an element of a read.
enum Candidates {
    /// No transaction appended the value.
    Unknown,
    /// The value was appended, but none of its appends can be this element.
    Excluded,
    /// Only an aborted append is left.
    Aborted(At),
    /// One of these, the most likely first. `is_repeated` says whether the value has several appends that did not fail.
    Possible { options: Vec<Base>, is_repeated: bool },
}

/// Finds the order of a list, and records which transactions have therefore committed. None if the appends of its
/// elements are not all known and different, because nothing can be inferred then.
pub(crate) fn order<'h>(
    known: &mut Known<'h>,
    key: usize,
    guesses: &mut Guesses,
    findings: &mut Findings,
) -> Option<Order<'h>> {
    // Take the order from the longest read.
    let key = &known.keys[key];
    let longest =
        key.reads.iter().max_by_key(|read| (known.list(read).len(), Reverse(read.at.txn)));
    let Some(longest) = longest else { return Some(Order::default()) };
    let mut order = Order { values: known.list(longest), appends: Vec::new() };

    // Find the appends of the longest read. Skip its prefixes, and report any other read as incompatible with it.
    let mut seen = Vec::new();
    let mut is_sound = true;
    for read in &key.reads {
        if read.at != longest.at && order.values.starts_with(known.list(read)) {
            continue;
        }
        let (appends, are_distinct) = appends_in(known, key, read, guesses, findings);
        is_sound &= are_distinct;
        seen.extend(appends.iter().flatten());
        if read.at == longest.at {
            order.appends = appends;
        } else {
            incompatible(known, key, [read, longest], findings);
            aborted_read(known, read, &appends, findings);
        }
    }

    // An append that a read has seen has committed, even if its client never learned this.
    for append in seen {
        known.was_read(append);
    }
    if is_sound { Some(order) } else { None }
}

/// Records that neither of two reads is a prefix of the other. If they first differ in committed elements, the list has
/// forked.
fn incompatible(known: &Known<'_>, key: &Key<'_>, reads: [&Read; 2], findings: &mut Findings) {
    let readers = reads.map(|read| read.at.txn);
    let prose = || {
        let [first, second] = reads.map(|read| known.step(read.at));
        let [t1, t2] = readers.map(|txn| known.number(txn));
        format!("T{t1} {first} and T{t2} {second}: neither is a prefix of the other")
    };
    findings.add(Name::IncompatibleOrder, &readers, prose);

    let is_certain = |value: &i64| key.writers(*value).all(|at| known.status(at.txn) == Status::Ok);
    let mut pairs = known.list(reads[0]).iter().zip(known.list(reads[1]));
    if pairs.find(|(a, b)| a != b).is_some_and(|(a, b)| is_certain(a) && is_certain(b)) {
        findings.add(Name::ForkedList, &readers, prose);
    }
}

/// Finds the append of each element of a read. Also returns whether these are all known and different.
fn appends_in(
    known: &Known<'_>,
    key: &Key<'_>,
    read: &Read,
    guesses: &mut Guesses,
    findings: &mut Findings,
) -> (Vec<Option<At>>, bool) {
    // `met` counts the repetitions of each value so far, and `used` has the appends that explain an element.
    let mut met = FxHashMap::<i64, usize>::default();
    let mut used = FxHashSet::default();
    let mut are_distinct = true;

    let list = known.list(read);
    let mut appends = vec![None; list.len()];
    for (index, value) in list.iter().enumerate() {
        let earlier = *met.entry(*value).and_modify(|count| *count += 1).or_default();
        let (options, is_repeated) = match candidates(known, key, read, index, earlier, findings) {
            Candidates::Possible { options, is_repeated } => (options, is_repeated),
            Candidates::Aborted(append) => {
                appends[index] = Some(append);
                continue;
            }
            Candidates::Unknown => continue,
            Candidates::Excluded => {
                are_distinct = false;
                continue;
            }
        };

        // If several appends fit, guess one.
        let Some(Base::Written(append)) = guesses.choose(known, None, &options) else {
            are_distinct = false;
            continue;
        };
        appends[index] = Some(append);
        if !is_repeated {
            continue;
        }

        // Report an append that would explain two elements.
        let is_unused = used.insert(append);
        if !is_unused {
            are_distinct = false;
            findings.add(Name::DuplicateElement, &[append.txn], || {
                let reader = known.number(read.at.txn);
                let step = known.step(read.at);
                let writer = known.number(append.txn);
                format!("T{reader} {step}, which contains the {value} of T{writer} twice")
            });
        }
    }
    (appends, are_distinct)
}

/// Finds the appends that can explain the element at `index`, whose value the read has shown `earlier` times. Records
/// an anomaly if there is none.
fn candidates(
    known: &Known<'_>,
    key: &Key<'_>,
    read: &Read,
    index: usize,
    earlier: usize,
    findings: &mut Findings,
) -> Candidates {
    let list = known.list(read);
    let value = list[index];
    let reading = || format!("T{} {}", known.number(read.at.txn), known.step(read.at));

    // The value must have been appended at least as often as the read shows it.
    let mut writers: Vec<At> = key.writers(value).collect();
    if writers.is_empty() {
        findings.add(Name::GarbageRead, &[read.at.txn], || {
            format!("{}, but no transaction ever appended {value}", reading())
        });
        return Candidates::Unknown;
    }
    if earlier >= writers.len() {
        findings.add(Name::DuplicateElement, &[read.at.txn], || match writers.len() {
            1 => format!("{}, which contains {value} twice", reading()),
            times => format!(
                "{}, which contains {value} more often than it was appended ({times} times)",
                reading()
            ),
        });
        return Candidates::Excluded;
    }

    // Sort the aborted appends last, and use one only if no other is left.
    writers.sort_by_key(|at| (known.status(at.txn) == Status::Fail, known.status(at.txn)));
    let possible = writers.iter().take_while(|at| known.status(at.txn) != Status::Fail);
    let mut options: Vec<Base> = possible.map(|at| Base::Written(*at)).collect();
    if earlier >= options.len() {
        return Candidates::Aborted(writers[earlier]);
    }

    // Among several appends, keep those whose transaction has its other appends beside this element.
    let is_repeated = options.len() > 1;
    if is_repeated {
        options
            .retain(|option| matches!(option, Base::Written(at) if fits(known, *at, list, index)));
    }
    if options.is_empty() {
        findings.add(Name::LostElement, &[read.at.txn], || {
            format!(
                "{}, but each transaction that appended {value} has other appends, which are not beside it",
                reading()
            )
        });
        return Candidates::Excluded;
    }

    // Each further occurrence of the value starts with another append.
    let first = earlier % options.len();
    options.rotate_left(first);
    Candidates::Possible { options, is_repeated }
}

/// Whether an append can be at this index of a list. No level lets anything come between the appends of a transaction.
fn fits(known: &Known<'_>, append: At, list: &[i64], index: usize) -> bool {
    let before = known.own_writes(append).take_while(|own| *own < append).count();
    let Some(start) = index.checked_sub(before) else { return false };
    known.own_writes(append).zip(&list[start..]).all(|(own, value)| known.value(own) == *value)
}

/// Infers dependencies from the order of a list. By now it is known which transactions have committed. Returns the
/// first append of each transaction that no read shows. The order of these is open.
pub(crate) fn infer(
    known: &Known<'_>,
    key: &Key<'_>,
    order: &Order<'_>,
    graph: &mut Graph,
    findings: &mut Findings,
) -> Vec<At> {
    let aborted = dirty_update(known, key, order, findings);
    let missing = missing(known, key, order, findings);

    // Link the committed appends into a chain: each came before the next. Note the first append of each transaction.
    let mut chain: Vec<(usize, At)> = Vec::new();
    let mut first_indices = FxHashMap::default();
    for (index, append) in order.appends.iter().enumerate() {
        let Some(append) = *append else { continue };
        if !known.is_committed(append) {
            continue;
        }
        if let Some((_, previous)) = chain.last() {
            graph.link(*previous, append, Kind::WriteWrite, Basis::Shown);
        }
        chain.push((index, append));
        first_indices.entry(append.txn).or_insert((index, append));
    }

    // `sources` collects what came before all appends that no read shows: the end of the chain, and the reads of it.
    let unseen = |step: At, kind| (step.txn, Edge::from(step, kind, Basis::Unseen));
    let mut sources = Vec::from_iter(chain.last().map(|(_, last)| unseen(*last, Kind::WriteWrite)));
    for read in key.reads.iter().filter(|read| order.values.starts_with(known.list(read))) {
        let Base::Length(length) = read.base else { continue };
        let length = length as usize;

        // A read must show no aborted append, and no append of its own among those of other transactions.
        if aborted.is_some_and(|index| index < length) {
            aborted_read(known, read, &order.appends, findings);
        }
        if let Some((index, own)) = first_indices.get(&read.at.txn)
            && *index < length
        {
            future_read(known, read, *own, findings);
        }
        let own_appends = &order.appends[length..known.list(read).len()];
        check_own_appends(known, read, own_appends, findings);

        // The read came after the last append that it shows, and before the next one.
        let next = chain.partition_point(|(index, _)| *index < length);
        if let Some((_, last)) = chain[..next].last() {
            graph.link(*last, read.at, Kind::WriteRead, Basis::Shown);
            intermediate_read(known, read, *last, findings);
        }
        match chain.get(next) {
            Some((_, append)) => graph.link(read.at, *append, Kind::ReadWrite, Basis::Shown),
            None => sources.push(unseen(read.at, Kind::ReadWrite)),
        }
    }

    graph.fan(&sources, &missing);
    lost_updates(known, key, findings);
    missing
}

/// G1a: the first element of a read that an aborted transaction appended.
fn aborted_read(known: &Known<'_>, read: &Read, appends: &[Option<At>], findings: &mut Findings) {
    let Some(append) = appends.iter().flatten().find(|at| known.status(at.txn) == Status::Fail)
    else {
        return;
    };
    findings.add(Name::AbortedRead, &[append.txn, read.at.txn], || {
        let reader = known.number(read.at.txn);
        let step = known.step(read.at);
        let writer = known.number(append.txn);
        let value = known.value(*append);
        format!("T{reader} {step}, but T{writer}, which appended {value}, was aborted")
    });
}

/// Checks the appends at the end of a read, which must be the reader's own. With repeated values, they can look like
/// its own, and be those of another transaction.
fn check_own_appends(known: &Known<'_>, read: &Read, end: &[Option<At>], findings: &mut Findings) {
    if end.iter().any(|append| append.is_some_and(|at| at.txn != read.at.txn)) {
        findings.add(Name::OwnWriteMissing, &[read.at.txn], || {
            let reader = known.number(read.at.txn);
            let step = known.step(read.at);
            format!("T{reader} {step}, which does not end with its own appends")
        });
    }
}

/// Finds a committed append after an aborted one. Returns the index of the first aborted one.
fn dirty_update(
    known: &Known<'_>,
    key: &Key<'_>,
    order: &Order<'_>,
    findings: &mut Findings,
) -> Option<usize> {
    let index =
        order.appends.iter().position(|append| append.is_some_and(|at| !known.is_committed(at)))?;
    let aborted = order.appends[index]?;
    if let Some(on_top) =
        order.appends[index..].iter().flatten().find(|at| known.is_committed(**at))
    {
        findings.add(Name::DirtyUpdate, &[aborted.txn, on_top.txn], || {
            let [(first, value), (second, after)] =
                [aborted, *on_top].map(|at| (known.number(at.txn), known.value(at)));
            format!(
                "T{first} appended {value} to {} and was aborted, but T{second}, which \
                committed, appended {after} after it",
                key.name
            )
        });
    }
    Some(index)
}

/// Finds the committed transactions with appends that no read shows, and returns the first such append of each. Records
/// an anomaly if a later append of the transaction was seen, or if its appends were seen in another order.
fn missing(
    known: &Known<'_>,
    key: &Key<'_>,
    order: &Order<'_>,
    findings: &mut Findings,
) -> Vec<At> {
    let mut indices = FxHashMap::<At, usize>::default();
    for (index, append) in order.appends.iter().enumerate() {
        if let Some(append) = append {
            indices.insert(*append, index);
        }
    }

    // Go through the committed appends. Those that no read shows are missing.
    let mut missing = BTreeMap::<u32, At>::new();
    let mut previous = None::<(At, usize)>;
    for append in key.committed_writes(known) {
        let Some(&index) = indices.get(&append) else {
            missing.entry(append.txn).or_insert(append);
            continue;
        };

        let value = known.value(append);
        let describe_appends = |earlier: i64| {
            format!(
                "T{} appended {earlier} and then {value} to {}",
                known.number(append.txn),
                key.name
            )
        };

        // A later append of a transaction cannot be seen without an earlier one.
        if let Some(lost) = missing.get(&append.txn).map(|lost| known.value(*lost)) {
            findings.add(Name::LostElement, &[append.txn], || {
                format!("{}, and {value} was seen without {lost}", describe_appends(lost))
            });
        }

        // The appends of a transaction must be seen in the order in which it made them.
        let last_seen = previous.replace((append, index));
        if let Some((earlier, earlier_index)) = last_seen
            && earlier.txn == append.txn
            && earlier_index > index
        {
            let earlier = known.value(earlier);
            let prose =
                || format!("{}, but {value} was seen before {earlier}", describe_appends(earlier));
            findings.add(Name::IncompatibleOrder, &[append.txn], prose);
            if known.status(append.txn) == Status::Ok {
                findings.add(Name::ForkedList, &[append.txn], prose);
            }
        }
    }
    missing.into_values().collect()
}
