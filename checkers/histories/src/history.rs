//! A recorded history: operations with their results, their order and their lines.

use crate::packed::Packed;
use crate::read::Test;
use crate::value::{Numbering, Value};
use crate::{Error, Note};
use std::borrow::Cow;

/// The operations of all clients in one test. [`crate::read`] creates it.
#[derive(Clone, Debug, Default)]
pub struct History {
    pub(crate) format: &'static str,
    /// Sorted by call.
    pub(crate) operations: Vec<Operation>,
    pub(crate) faults: Vec<Fault>,
    pub(crate) clients: Numbering,
    /// The key of an operation without one is nil.
    pub(crate) keys: Numbering,
    /// The names of operations, as the file has them.
    pub(crate) names: Numbering,
    /// The names of its files, if it has several.
    pub(crate) files: Vec<String>,
    pub(crate) has_times: bool,
    /// Whether its calls show that values have the form `[version value]`.
    pub(crate) has_versions: bool,
    /// The number of operations with a poll that succeeded, but whose result is not in the file.
    pub(crate) unstored: usize,
    /// What the file itself says about its test, if it is a log.
    pub(crate) test: Test,
    pub(crate) notes: Notes,
    pub(crate) packed: Packed,
    /// Whether it is that of a simulated run, which has a property of its own for the transfers of a bank.
    pub(crate) is_simulated: bool,
    /// Why only a part of it was read.
    pub(crate) stopped: Option<String>,
}

/// One call and its result.
#[derive(Clone, Debug, Default)]
pub(crate) struct Operation {
    pub verb: Verb,
    pub status: Status,
    pub name: u32,
    pub client: u32,
    pub key: u32,
    /// The argument of an operation that has one, and otherwise the result.
    pub value: Value,
    /// Where the steps of a transaction are packed, plus one. [`History::value`] returns them.
    pub packed: Option<std::num::NonZeroU32>,
    /// Whether the test marked it as a part of its final reads.
    pub is_final: bool,
    /// The positions of its call and its end among all events, from 1. Without an end: [`NEVER`].
    pub call: u32,
    pub end: u32,
    /// The times of its call and its end, in nanoseconds.
    pub times: [i64; 2],
    pub file: u32,
    pub line: u32,
    pub end_line: u32,
}

/// An event of the nemesis.
#[derive(Clone, Debug)]
pub(crate) struct Fault {
    pub line: u32,
    pub index: u32,
    pub time: i64,
    pub text: String,
}

/// The position of an event that did not occur.
pub(crate) const NEVER: u32 = u32::MAX;

/// How an operation ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Status {
    /// It took effect.
    Ok,
    /// It had no effect, and shows nothing.
    Fail,
    /// A compare-and-set found another value.
    Mismatch,
    /// It may take effect at any time after its call, or never.
    #[default]
    Unknown,
}

/// What an operation does.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum Verb {
    Read,
    Write,
    Delete,
    Cas,
    Append,
    Add,
    Remove,
    Enqueue,
    Dequeue,
    Acquire,
    Release,
    Transfer,
    Txn,
    Etcd,
    Drain,
    Generate,
    Echo,
    Send,
    Poll,
    Assign,
    Subscribe,
    /// The client of a log restarts, or only prints its state.
    Crash,
    #[default]
    Other,
}

impl Verb {
    pub(crate) fn named(name: &str) -> Verb {
        match name {
            "read" | "get" | "r" | "final-read" => Verb::Read,
            "write" | "put" | "set" | "w" => Verb::Write,
            "delete" => Verb::Delete,
            "cas" | "compare-and-set" => Verb::Cas,
            "append" => Verb::Append,
            "add" | "broadcast" | "inc" | "incr" | "increment" => Verb::Add,
            "remove" => Verb::Remove,
            "enqueue" => Verb::Enqueue,
            "dequeue" => Verb::Dequeue,
            "acquire" | "lock" => Verb::Acquire,
            "release" | "unlock" => Verb::Release,
            "transfer" => Verb::Transfer,
            "txn" => Verb::Txn,
            "drain" => Verb::Drain,
            "generate" => Verb::Generate,
            "echo" => Verb::Echo,
            "send" => Verb::Send,
            "poll" => Verb::Poll,
            "assign" => Verb::Assign,
            "subscribe" => Verb::Subscribe,
            "crash" | "debug-topic-partitions" => Verb::Crash,
            _ => Verb::Other,
        }
    }

    /// Whether the value of the operation contains its result.
    pub(crate) fn returns(self) -> bool {
        use Verb::*;
        matches!(self, Read | Dequeue | Drain | Generate | Echo | Send | Poll | Txn | Etcd)
    }
}

impl Operation {
    pub(crate) fn is_ok(&self) -> bool {
        self.status == Status::Ok
    }

    /// The position before which it took effect, if it did.
    pub(crate) fn ret(&self) -> u32 {
        if self.status == Status::Unknown { NEVER } else { self.end }
    }

    /// Whether its result can contradict other operations.
    pub(crate) fn observes(&self) -> bool {
        let tests = matches!(self.verb, Verb::Cas | Verb::Acquire | Verb::Release);
        matches!(self.status, Status::Ok | Status::Mismatch) && (tests || self.verb.returns())
    }

    /// The error for a value of the wrong form.
    pub(crate) fn expected(&self, what: &str) -> Error {
        self.expected_of(&self.value, what)
    }

    /// The error for a packed value of the wrong form.
    pub(crate) fn expected_of(&self, value: &Value, what: &str) -> Error {
        let line = if self.verb.returns() && self.is_ok() { self.end_line } else { self.line };
        Error::new(line as usize, format!("the value is {value}; expected {what}"))
    }
}

impl History {
    /// The number of its operations.
    pub fn operations(&self) -> usize {
        self.operations.len()
    }

    /// A history that a limit or the user ended before it was read. Its verdict is undecided, for this reason.
    pub fn unread(reason: String) -> History {
        History { format: "unread", stopped: Some(reason), ..History::default() }
    }

    /// Adds a note about the whole history to its report.
    #[doc(hidden)]
    pub fn note(&mut self, what: &str) {
        self.notes.add(what, 0);
    }

    /// The same clients and keys with other operations, none of them packed.
    pub(crate) fn with_operations(&self, operations: Vec<Operation>) -> History {
        let clients = self.clients.clone();
        let keys = self.keys.clone();
        let names = self.names.clone();
        History {
            operations,
            clients,
            keys,
            names,
            has_times: self.has_times,
            ..History::default()
        }
    }

    pub(crate) fn value<'h>(&self, operation: &'h Operation) -> Cow<'h, Value> {
        operation.packed.map_or(Cow::Borrowed(&operation.value), |after| {
            Cow::Owned(self.packed.get(after.get() - 1))
        })
    }

    /// Packs the value of an operation, if it is a transaction.
    pub(crate) fn pack(&mut self, index: usize) {
        let operation = &mut self.operations[index];
        if operation.verb == Verb::Txn {
            operation.packed =
                (1 + self.packed.push(&std::mem::take(&mut operation.value))).try_into().ok();
        }
    }

    /// The operation and its result in words.
    pub(crate) fn describe(&self, operation: &Operation) -> String {
        let name = self.names.value(operation.name).name();
        let key = self.keys.value(operation.key);
        let key = if key.is_nil() { String::new() } else { format!(" on key {}", key.name()) };
        let value = self.value(operation);

        let only_returns =
            matches!(operation.verb, Verb::Read | Verb::Dequeue | Verb::Drain | Verb::Generate);
        let text = match operation.verb {
            Verb::Etcd => crate::models::etcd::describe(operation),
            _ if only_returns && operation.is_ok() => format!("{name}{key} → {value}"),
            _ if only_returns || value.is_nil() => format!("{name}{key}"),
            _ => format!("{name} {value}{key}"),
        };

        text + match operation.status {
            Status::Ok => "",
            Status::Fail => " (failed)",
            Status::Mismatch => " (found another value)",
            Status::Unknown => " (result unknown)",
        }
    }

    /// How a sentence refers to the operation with this index.
    pub(crate) fn cite(&self, index: usize) -> String {
        let operation = &self.operations[index];
        let file = self.files.get(operation.file as usize).map(|file| format!(" of {file}"));
        format!(
            "`{}` on line {}{}",
            self.describe(operation),
            operation.line,
            file.unwrap_or_default()
        )
    }

    /// The indices of the operations on each key, without the failed ones.
    pub(crate) fn by_key(&self) -> Vec<Vec<usize>> {
        self.by_key_with(|_| false)
    }

    /// The indices of the operations on each key, with those failed ones that pass a test.
    pub(crate) fn by_key_with(&self, keeps: fn(&Operation) -> bool) -> Vec<Vec<usize>> {
        let mut keys = vec![Vec::new(); self.keys.values.len()];
        for (index, operation) in self.operations.iter().enumerate() {
            if operation.status != Status::Fail || keeps(operation) {
                keys[operation.key as usize].push(index);
            }
        }
        keys
    }
}

/// Counts what was ignored or assumed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Notes {
    pub listed: Vec<Note>,
    /// A part of the input that was not tested, and what to write. With one, a history does not hold.
    pub untested: Option<String>,
}

impl Notes {
    pub(crate) fn merge(&mut self, others: Notes) {
        self.untested = self.untested.take().or(others.untested);
        for other in others.listed {
            match self.listed.iter_mut().find(|note| note.what == other.what) {
                Some(note) => {
                    note.count += other.count;
                    note.first_line = note.first_line.min(other.first_line);
                }
                None => self.listed.push(other),
            }
        }
    }

    pub(crate) fn add_untested(&mut self, why: String) {
        self.untested.get_or_insert(why);
    }

    pub(crate) fn add(&mut self, what: &str, line: u32) {
        const KINDS: usize = 30;
        let is_full =
            self.listed.len() >= KINDS && self.listed.iter().all(|note| note.what != what);
        let what = if is_full { "further notes are not listed" } else { what };
        match self.listed.iter_mut().find(|note| note.what == what) {
            Some(note) => note.count += 1,
            None => self.listed.push(Note { what: what.into(), count: 1, first_line: line }),
        }
    }
}
