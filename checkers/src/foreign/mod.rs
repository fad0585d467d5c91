//! Parsers for histories that other tools recorded. The readers for single models are deprecated: the crate
//! `histories` reads all models, accepts incomplete files, and gets all new formats.
//!
//! | module | format |
//! |---|---|
//! | [`jepsen_edn`] | Jepsen's histories in EDN |
//! | [`jepsen_log`] | Jepsen's console logs |
//! | [`list_append`] | Elle's histories of transactions in EDN |
//! | [`porcupine`] | Porcupine's key-value histories |
//! | [`syntax`], [`edn`] | the parser for EDN and JSON, and its values as a tree |
//!
//! In all formats, a *process* runs one operation at a time. An operation that ended with `:ok` took effect, and one
//! that ended with `:fail` did not. An operation that ended with `:info` or has no end may take effect at any later
//! time, or never.

pub mod edn;
pub mod jepsen_edn;
pub mod jepsen_log;
pub mod list_append;
pub mod porcupine;
pub mod syntax;

use sim_core::history::History;
use sim_core::{Ending, NodeId, RequestId, Service, Time};
use std::collections::BTreeMap;
use std::fmt;

/// Why a history could not be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// The line, from 1.
    pub line: usize,
    /// What is wrong with it.
    pub message: String,
}

impl Error {
    /// An error on this line.
    pub fn new(line: usize, message: impl Into<String>) -> Error {
        Error { line, message: message.into() }
    }
}
impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.message)
    }
}
impl std::error::Error for Error {}

/// Builds a history in which each process runs one operation at a time.
struct Recorder<S: Service> {
    history: History<S>,
    open: BTreeMap<u32, (usize, RequestId)>,
    invoked: BTreeMap<u32, u32>,
    events: u64,
}

impl<S: Service> Recorder<S> {
    fn new() -> Self {
        Recorder {
            history: History::new(),
            open: BTreeMap::new(),
            invoked: BTreeMap::new(),
            events: 0,
        }
    }

    /// The time of an event. If it has none, its number in nanoseconds.
    fn time(&mut self, given: Option<u64>) -> Time {
        self.events += 1;
        Time(given.unwrap_or(self.events))
    }

    fn invoke(&mut self, line: usize, process: u32, op: S::Op, at: Time) -> Result<(), Error> {
        if let Some((before, _)) = self.open.get(&process) {
            let message = format!(
                "process {process} starts an operation before the one of line {before} has ended"
            );
            return Err(Error::new(line, message));
        }
        let number = self.invoked.entry(process).or_default();
        *number += 1;
        let id = RequestId { client: NodeId::client(process), number: *number };
        self.open.insert(process, (line, id));
        self.history.invoke(id, op, at);
        Ok(())
    }

    fn ret(
        &mut self,
        line: usize,
        process: u32,
        ending: Ending<S::Reply>,
        at: Time,
    ) -> Result<(), Error> {
        let Some((_, id)) = self.open.remove(&process) else {
            let message = format!("process {process} ends an operation, but has not started one");
            return Err(Error::new(line, message));
        };
        self.history.ret(id, ending, at);
        Ok(())
    }
}
