//! Transactions as clients saw them: their steps, the results of their reads, and how they ended.

use sim_core::history::History;
use sim_core::{Ending, Service, Time};
use std::fmt;

/// One micro-operation of a transaction.
///
/// A key holds either a list or a register. Values written to the same key should be unique, because only then does a
/// read show which write it saw.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Micro {
    /// Appends a value to a list.
    Append {
        /// The key of the list.
        key: String,
        /// The value.
        value: i64,
    },
    /// Reads a list. Lists are empty at first.
    List {
        /// The key of the list.
        key: String,
        /// What was read. Ignored unless the transaction committed.
        seen: Vec<i64>,
    },
    /// Overwrites a register.
    Write {
        /// The key of the register.
        key: String,
        /// The value.
        value: i64,
    },
    /// Reads a register.
    Register {
        /// The key of the register.
        key: String,
        /// What was read, or none if the register was never written. Ignored unless the transaction committed.
        seen: Option<i64>,
    },
}

impl Micro {
    /// Its key.
    pub fn key(&self) -> &str {
        match self {
            Micro::Append { key, .. }
            | Micro::List { key, .. }
            | Micro::Write { key, .. }
            | Micro::Register { key, .. } => key,
        }
    }

    /// The value that it writes, if it writes one.
    pub fn written(&self) -> Option<i64> {
        match self {
            Micro::Append { value, .. } | Micro::Write { value, .. } => Some(*value),
            Micro::List { .. } | Micro::Register { .. } => None,
        }
    }
}

impl fmt::Display for Micro {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Micro::Append { key, value } => write!(f, "append {value} to {key}"),
            Micro::List { key, seen } => write!(f, "read {key} = {}", Elided(seen)),
            Micro::Write { key, value } => write!(f, "write {key} = {value}"),
            Micro::Register { key, seen: Some(value) } => write!(f, "read {key} = {value}"),
            Micro::Register { key, seen: None } => write!(f, "read {key} = nothing"),
        }
    }
}

/// A list that shows only its end if it is long.
pub(super) struct Elided<'l>(pub &'l [i64]);

impl fmt::Display for Elided<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const SHOWN: usize = 8;
        let hidden = self.0.len().saturating_sub(SHOWN);
        f.write_str(if hidden > 0 { "[…" } else { "[" })?;
        for (index, value) in self.0[hidden..].iter().enumerate() {
            let between = if index > 0 || hidden > 0 { " " } else { "" };
            write!(f, "{between}{value}")?;
        }
        f.write_str("]")
    }
}

/// How a transaction ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Status {
    /// It committed, and its reads are known.
    Ok,
    /// It aborted, so no other transaction may ever see its writes.
    Fail,
    /// It may have committed, or may still commit. It has committed if a read saw one of its writes.
    Unknown,
}

/// One transaction of a history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transaction {
    /// The process that ran it. A process runs one transaction at a time, and its transactions form a session.
    pub process: u32,
    /// Its steps, in order.
    pub micros: Vec<Micro>,
    /// How it ended.
    pub status: Status,
    /// When it was called.
    pub invoked: Time,
    /// When it ended. None while it is open.
    pub returned: Option<Time>,
    /// The position of its call among all calls and returns.
    pub call: u64,
    /// The position of its return, or [`u64::MAX`] unless it ended with [`Status::Ok`] or [`Status::Fail`].
    pub ret: u64,
}

/// Converts a history of operations into transactions. `micros` returns the steps of an operation, given its request
/// and, if it succeeded, its reply.
pub fn from_history<S: Service>(
    history: &History<S>,
    micros: impl Fn(&S::Op, Option<&S::Reply>) -> Vec<Micro>,
) -> Vec<Transaction> {
    let transactions = history.operations.iter().map(|operation| {
        let (status, reply) = match &operation.returned {
            Some((_, Ending::Ok(reply))) => (Status::Ok, Some(reply)),
            Some((_, Ending::Fail)) => (Status::Fail, None),
            Some((_, Ending::Unknown)) | None => (Status::Unknown, None),
        };
        Transaction {
            process: operation.id.client.index() as u32,
            micros: micros(&operation.op, reply),
            status,
            invoked: operation.invoked,
            returned: operation.returned.as_ref().map(|(at, _)| *at),
            call: operation.call,
            ret: operation.ret,
        }
    });
    transactions.collect()
}
