//! What the history shows directly: which transaction wrote and read what, and which ones certainly committed. It
//! also finds transactions that contradict themselves.

use crate::serializable::anomaly::{Anomaly, Name};
use crate::serializable::excerpt::Excerpt;
use crate::serializable::meter::Meter;
use crate::serializable::transaction::{Micro, Status, Transaction};
use rustc_hash::FxHashMap;
use sim_core::VecMap;

/// How many anomalies of one name are reported. More would add nothing new.
const MAX_PER_NAME: usize = 8;

/// The anomalies that were found.
#[derive(Default)]
pub(crate) struct Findings {
    /// The first few anomalies of each name.
    pub reported: Vec<Anomaly>,
    counts: VecMap<Name, usize>,
}

impl Findings {
    /// Records an anomaly. Its sentences are only created if it is reported.
    pub(crate) fn add(&mut self, name: Name, transactions: &[u32], prose: impl FnOnce() -> String) {
        let count = self.counts.entry(name).or_default();
        *count += 1;
        if *count <= MAX_PER_NAME {
            let transactions = transactions.iter().map(|txn| *txn as usize).collect();
            self.reported.push(Anomaly { name, transactions, prose: prose() });
        }
    }
}

/// The place of a micro-operation in the history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct At {
    pub txn: u32,
    pub micro: u32,
}

/// A read of a committed transaction. Reads of a register after an own write show nothing about others, and are left
/// out.
#[derive(Clone, Copy)]
pub(crate) struct Read {
    pub at: At,
    /// The state of the key before the transaction's own writes.
    pub base: Base,
    /// Whether the transaction had not yet written to the key.
    pub first: bool,
}

/// A version of a key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Base {
    /// The state before all writes to a register.
    Initial,
    /// A write to a register.
    Written(At),
    /// The length of a list.
    Length(u32),
}

/// The operations on one key.
#[derive(Default)]
pub(crate) struct Key<'h> {
    pub name: &'h str,
    pub lists: bool,
    pub registers: bool,
    pub reads: Vec<Read>,
    /// Sorted by value.
    pub writes: Vec<(i64, At)>,
}

/// A history with indices for fast look-up.
pub(crate) struct Known<'h> {
    pub transactions: &'h [Transaction],
    pub keys: Vec<Key<'h>>,
    pub committed: Vec<bool>,
    numbers: FxHashMap<&'h str, u32>,
    /// Sentences about an excerpt name the transactions of the whole history.
    excerpt: Option<&'h Excerpt<'h>>,
}

impl<'h> Known<'h> {
    /// Reads a history once, and records anomalies inside single transactions.
    pub(crate) fn of(
        transactions: &'h [Transaction],
        excerpt: Option<&'h Excerpt<'h>>,
        findings: &mut Findings,
        meter: &Meter<'_>,
    ) -> Option<Self> {
        let committed =
            transactions.iter().map(|transaction| transaction.status == Status::Ok).collect();
        let mut known = Known {
            transactions,
            keys: Vec::new(),
            committed,
            numbers: FxHashMap::default(),
            excerpt,
        };

        // Record each step under its key. Keys get numbers in the order in which they appear.
        for (transaction, txn) in transactions.iter().zip(0..) {
            meter.spend(transaction.micros.len())?;
            let mut own = FxHashMap::<u32, Own<'h>>::default();
            for (step, micro) in transaction.micros.iter().zip(0..) {
                let name = step.key();
                let fresh = known.keys.len() as u32;
                let key = *known.numbers.entry(name).or_insert(fresh);
                if key == fresh {
                    known.keys.push(Key { name, ..Key::default() });
                }
                known.take(key, At { txn, micro }, own.entry(key).or_default(), findings);
            }
        }

        // Sort the writes by value, so that the writers of a value can be looked up.
        for key in &mut known.keys {
            key.writes.sort_unstable();
            key.writes.shrink_to_fit();
            key.reads.shrink_to_fit();
        }
        Some(known)
    }

    /// Records one step on a key. `own` has the earlier steps of the same transaction on this key.
    fn take(&mut self, key: u32, at: At, own: &mut Own<'h>, findings: &mut Findings) {
        let step = self.step(at);
        let number = self.number(at.txn);
        let key = &mut self.keys[key as usize];
        match step {
            Micro::Append { .. } | Micro::List { .. } => key.lists = true,
            Micro::Write { .. } | Micro::Register { .. } => key.registers = true,
        }

        // All writes count, but only the reads of committed transactions do.
        if let Some(value) = step.written() {
            key.writes.push((value, at));
            return own.written.push(value);
        }
        if !self.committed[at.txn as usize] {
            return;
        }

        // A read must agree with the earlier reads and writes of its own transaction.
        if let Some(expected) = own.contradiction(step) {
            findings.add(Name::Internal, &[at.txn], || {
                format!("T{number} {step}, but {expected}: the transaction contradicts itself")
            });
        }
        let is_shown = own.is_shown_by(step);
        if !is_shown {
            findings.add(Name::OwnWriteMissing, &[at.txn], || {
                let last = own.written.last().copied().unwrap_or_default();
                format!(
                    "T{number} {step}, which does not show its own writes (the last was {last})"
                )
            });
        }

        // Skip a read that only repeats the previous one of this transaction.
        let own_writes = own.written.len();
        let previous = own.read.replace((step, own_writes));
        if previous == Some((step, own_writes)) {
            return;
        }

        // Keep what the read shows about other transactions: a list without its own appends, or a register that it has
        // not written yet. The write that such a read saw is looked up when all writes are known.
        let is_before_writes = own.written.is_empty();
        let base = match step {
            Micro::List { seen, .. } => {
                let own_elements = if is_shown { own_writes } else { 0 };
                Base::Length((seen.len() - own_elements) as u32)
            }
            _ if is_before_writes => Base::Initial,
            _ => return,
        };
        key.reads.push(Read { at, base, first: is_before_writes });
    }

    /// The operations on the key of a step.
    pub(crate) fn key_of(&self, step: &Micro) -> &Key<'h> {
        &self.keys[self.numbers[step.key()] as usize]
    }

    pub(crate) fn status(&self, txn: u32) -> Status {
        self.transactions[txn as usize].status
    }

    pub(crate) fn is_committed(&self, write: At) -> bool {
        self.committed[write.txn as usize]
    }

    /// A transaction has read this write. Its transaction has therefore committed, unless it aborted.
    pub(crate) fn was_read(&mut self, write: At) {
        self.committed[write.txn as usize] |= self.status(write.txn) == Status::Unknown;
    }

    /// The writes of a transaction to the key of one of its steps, in order.
    pub(crate) fn own_writes(&self, at: At) -> impl Iterator<Item = At> + use<'h> {
        let name = self.step(at).key();
        let micros = self.transactions[at.txn as usize].micros.iter().zip(0..);
        let writes = micros.filter(move |(step, _)| step.written().is_some() && step.key() == name);
        writes.map(move |(_, micro)| At { txn: at.txn, micro })
    }

    /// The last write of the same transaction to the same key.
    pub(crate) fn last_write(&self, write: At) -> At {
        self.own_writes(write).last().unwrap_or(write)
    }

    pub(crate) fn step(&self, at: At) -> &'h Micro {
        &self.transactions[at.txn as usize].micros[at.micro as usize]
    }

    /// The value of a write.
    pub(crate) fn value(&self, write: At) -> i64 {
        self.step(write).written().unwrap_or_default()
    }

    /// The list that a read returned.
    pub(crate) fn list(&self, read: &Read) -> &'h [i64] {
        if let Micro::List { seen, .. } = self.step(read.at) { seen } else { &[] }
    }

    /// The number by which sentences name a transaction.
    pub(crate) fn number(&self, txn: u32) -> usize {
        1 + self.excerpt.map_or(txn as usize, |excerpt| excerpt.origins[txn as usize])
    }

    /// A transaction as the whole history has it.
    pub(crate) fn original(&self, txn: u32) -> &'h Transaction {
        &self.excerpt.map_or(self.transactions, |excerpt| excerpt.whole)[self.number(txn) - 1]
    }
}

impl Key<'_> {
    /// All writes of a value, in the order of the history.
    pub(crate) fn writers(&self, value: i64) -> impl Iterator<Item = At> + Clone {
        let from = self.writes.partition_point(|(other, _)| *other < value);
        self.writes[from..].iter().take_while(move |(other, _)| *other == value).map(|(_, at)| *at)
    }

    /// The writes of committed transactions, in the order of the history.
    pub(crate) fn committed_writes(&self, known: &Known<'_>) -> Vec<At> {
        let writes = self.writes.iter().map(|(_, at)| *at);
        let mut writes: Vec<At> = writes.filter(|at| known.is_committed(*at)).collect();
        writes.sort_unstable();
        writes
    }
}

/// What a transaction has done with one key so far.
#[derive(Default)]
struct Own<'h> {
    written: Vec<i64>,
    /// Its last read, and how many of its own writes came before that.
    read: Option<(&'h Micro, usize)>,
}

impl Own<'_> {
    /// Whether a read shows the earlier writes of its own transaction.
    fn is_shown_by(&self, step: &Micro) -> bool {
        match step {
            Micro::List { seen, .. } => seen.ends_with(&self.written),
            Micro::Register { seen, .. } => {
                self.written.last().is_none_or(|last| *seen == Some(*last))
            }
            _ => true,
        }
    }

    /// Why a read contradicts the earlier steps of its own transaction. None if it does not.
    fn contradiction(&self, step: &Micro) -> Option<String> {
        let since = &self.written[self.read.map_or(0, |(_, before)| before)..];
        match (step, self.read) {
            (Micro::List { seen, .. }, Some((before @ Micro::List { seen: last, .. }, _))) => {
                let whole = seen.len() == last.len() + since.len()
                    && seen.starts_with(last)
                    && seen.ends_with(since);
                (!whole).then(|| after(&format!("had {}", past(before)), since))
            }
            (Micro::List { seen, .. }, _) => {
                (!seen.ends_with(since)).then(|| after("had read nothing before", since))
            }
            (Micro::Register { seen, .. }, before) => {
                let expected = match (since.last(), before) {
                    (Some(value), _) => Some(*value),
                    (None, Some((Micro::Register { seen, .. }, _))) => *seen,
                    (None, _) => return None,
                };
                (expected != *seen).then(|| match since.last() {
                    Some(value) => format!("had just written {value}"),
                    None => "had read another value before, and had written nothing since".into(),
                })
            }
            _ => None,
        }
    }
}

fn after(start: &str, since: &[i64]) -> String {
    match since {
        [] => format!("{start}, and had appended nothing since"),
        values => {
            let values: Vec<_> = values.iter().map(i64::to_string).collect();
            format!("{start}, and had then appended {}", values.join(", "))
        }
    }
}

/// A step of a transaction in the past tense. For reads it is the same as in the present tense.
pub(crate) fn past(step: &Micro) -> String {
    match step {
        Micro::Append { key, value } => format!("appended {value} to {key}"),
        Micro::Write { key, value } => format!("wrote {key} = {value}"),
        read => read.to_string(),
    }
}
