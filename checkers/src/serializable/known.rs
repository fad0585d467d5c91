//! What the history shows directly: which transaction wrote and read what, and which ones certainly committed. It
//! also finds transactions that contradict themselves.

use crate::serializable::anomaly::{Anomaly, Name};
use crate::serializable::transaction::{Micro, Status, Transaction};
use rustc_hash::FxHashMap;
use sim_core::VecMap;
use std::collections::BTreeMap;

/// How many anomalies of one name are reported. More would add nothing new.
const MOST_PER_NAME: usize = 8;

/// The anomalies that were found.
#[derive(Default)]
pub struct Findings {
    /// The first few anomalies of each name.
    pub reported: Vec<Anomaly>,
    counts: VecMap<Name, usize>,
}

impl Findings {
    /// Records an anomaly. Its sentences are only created if it is reported.
    pub fn add(&mut self, name: Name, transactions: &[u32], prose: impl FnOnce() -> String) {
        let count = self.counts.entry(name).or_default();
        *count += 1;
        if *count <= MOST_PER_NAME {
            let transactions = transactions.iter().map(|one| *one as usize).collect();
            self.reported.push(Anomaly { name, transactions, prose: prose() });
        }
    }
}

/// A read of a committed transaction.
#[derive(Clone, Copy)]
pub struct Read {
    pub txn: u32,
    pub micro: u32,
    /// The state of the key before the transaction's own writes.
    pub base: Base,
    /// Whether the transaction had not yet written to the key.
    pub first: bool,
}

/// A version of a key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Base {
    /// The length of a list.
    Length(usize),
    /// The value of a register, or none for the initial state.
    Value(Option<i64>),
}

/// The operations on one key.
#[derive(Default)]
pub struct Key<'h> {
    pub name: &'h str,
    pub lists: bool,
    pub registers: bool,
    pub reads: Vec<Read>,
    /// Transaction and value, in the order of the history.
    pub writes: Vec<(u32, i64)>,
    /// Whether writes to the key cannot be distinguished, so that nothing can be inferred.
    pub ambiguous: bool,
}

/// A history with indices for fast look-up.
pub struct Known<'h> {
    pub transactions: &'h [Transaction],
    pub keys: Vec<Key<'h>>,
    pub committed: Vec<bool>,
    writers: FxHashMap<(u32, i64), u32>,
    /// Values that were written to a key more than once, and how often.
    repeated: FxHashMap<(u32, i64), usize>,
}

impl<'h> Known<'h> {
    /// Reads a history once, and records anomalies inside single transactions.
    pub fn of(transactions: &'h [Transaction], findings: &mut Findings) -> Self {
        let mut numbers = BTreeMap::<&'h str, u32>::new();
        let mut known = Known {
            transactions,
            keys: Vec::new(),
            committed: transactions.iter().map(|one| one.status == Status::Ok).collect(),
            writers: FxHashMap::default(),
            repeated: FxHashMap::default(),
        };
        for (txn, transaction) in transactions.iter().enumerate() {
            let mut own = BTreeMap::<u32, Own<'h>>::new();
            for (micro, step) in transaction.micros.iter().enumerate() {
                let name = step.key();
                let fresh = known.keys.len() as u32;
                let key = *numbers.entry(name).or_insert(fresh);
                if key == fresh {
                    known.keys.push(Key { name, ..Key::default() });
                }
                let own = own.entry(key).or_default();
                known.take(key, (txn as u32, micro as u32), step, own, findings);
            }
        }
        for key in &mut known.keys {
            key.ambiguous |= key.lists && key.registers;
            if key.ambiguous {
                findings.add(Name::Ambiguous, &[], || {
                    let name = key.name;
                    format!(
                        "{name} cannot be checked: a value was written to it twice, or \
                        it is both a list and a register"
                    )
                });
            }
        }
        known
    }

    fn take(
        &mut self,
        key: u32,
        (txn, micro): (u32, u32),
        step: &'h Micro,
        own: &mut Own<'h>,
        findings: &mut Findings,
    ) {
        let at = &mut self.keys[key as usize];
        match step {
            Micro::Append { .. } | Micro::List { .. } => at.lists = true,
            Micro::Write { .. } | Micro::Register { .. } => at.registers = true,
        }
        if let Some(value) = step.written() {
            if self.writers.insert((key, value), txn).is_some() {
                at.ambiguous = true;
                *self.repeated.entry((key, value)).or_insert(1) += 1;
            }
            at.writes.push((txn, value));
            own.written.push(value);
        }
        if self.transactions[txn as usize].status != Status::Ok {
            return;
        }
        let base = match step {
            Micro::List { seen, .. } => {
                let mine = if seen.ends_with(&own.written) { own.written.len() } else { 0 };
                Base::Length(seen.len() - mine)
            }
            Micro::Register { seen, .. } => Base::Value(*seen),
            _ => return,
        };
        if let Some(expected) = own.contradiction(step) {
            findings.add(Name::Internal, &[txn], || {
                format!(
                    "T{} {}, but {expected}: the transaction contradicts itself",
                    txn + 1,
                    past(step)
                )
            });
        } else if matches!(base, Base::Value(_)) && !own.written.is_empty() {
            return;
        }
        if own.read.replace((step, own.written.len())).is_none() || own.base != Some(base) {
            at.reads.push(Read { txn, micro, base, first: own.written.is_empty() });
        }
        own.base = Some(base);
    }

    /// The transaction that wrote a value to a key.
    pub fn writer(&self, key: u32, value: i64) -> Option<u32> {
        self.writers.get(&(key, value)).copied()
    }

    /// The transaction that wrote the value, if it committed.
    pub fn committed_writer(&self, key: u32, value: i64) -> Option<u32> {
        self.writer(key, value).filter(|writer| self.committed[*writer as usize])
    }

    /// How often a value was written to a key. Only for values that were written at least once.
    pub fn times(&self, key: u32, value: i64) -> usize {
        self.repeated.get(&(key, value)).copied().unwrap_or(1)
    }

    /// A transaction has read this value. The transaction that wrote it has therefore committed, unless it aborted.
    /// If the value was written twice, it is not known which write was seen.
    pub fn was_read(&mut self, key: u32, value: i64) {
        if self.times(key, value) > 1 {
            return;
        }
        if let Some(writer) = self.writer(key, value) {
            let status = self.transactions[writer as usize].status;
            self.committed[writer as usize] |= status == Status::Unknown;
        }
    }

    /// The values that a transaction wrote to a key, in order.
    pub fn written(&self, txn: u32, key: u32) -> impl Iterator<Item = i64> + '_ {
        let name = self.keys[key as usize].name;
        let micros = self.transactions[txn as usize].micros.iter();
        micros.filter(move |micro| micro.key() == name).filter_map(Micro::written)
    }

    /// The micro-operation of a read.
    pub fn step(&self, read: &Read) -> &'h Micro {
        &self.transactions[read.txn as usize].micros[read.micro as usize]
    }

    /// The list that a read returned.
    pub fn list(&self, read: &Read) -> &'h [i64] {
        match self.step(read) {
            Micro::List { seen, .. } => seen,
            _ => &[],
        }
    }
}

/// What a transaction has done with one key so far.
#[derive(Default)]
struct Own<'h> {
    written: Vec<i64>,
    /// Its last read, and how many of its own writes came before that.
    read: Option<(&'h Micro, usize)>,
    base: Option<Base>,
}

impl Own<'_> {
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
pub fn past(step: &Micro) -> String {
    match step {
        Micro::Append { key, value } => format!("appended {value} to {key}"),
        Micro::Write { key, value } => format!("wrote {key} = {value}"),
        read => read.to_string(),
    }
}
