//! Records the operations of client threads on a real system.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // a real system has real time

use histories::read::{self, Reading};
use histories::{Error, History};
use serde::Serialize;
use serde_json::Value;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

/// Collects the operations of all clients. Its clones share one history.
#[derive(Clone, Debug, Default)]
pub struct Recorder(Arc<Mutex<Log>>);

#[derive(Debug, Default)]
struct Log {
    lines: Vec<Line>,
    clients: u32,
    begun: Option<Instant>,
    last: u64,
}

#[derive(Debug, Serialize)]
struct Line {
    client: u32,
    op: String,
    key: Value,
    value: Value,
    start: u64,
    end: Option<u64>,
    status: &'static str,
}

impl Log {
    /// Nanoseconds since the first call. No two events get the same time, so a coarse clock loses no order.
    fn now(&mut self) -> u64 {
        let elapsed = self.begun.get_or_insert_with(Instant::now).elapsed();
        self.last = (self.last + 1).max(elapsed.as_nanos() as u64);
        self.last
    }
}

impl Recorder {
    /// Creates a recorder with an empty history.
    pub fn new() -> Recorder {
        Recorder::default()
    }

    /// Returns the handle for a new client. Move it into the client's thread or task.
    pub fn client(&self) -> Client {
        let mut log = self.log();
        log.clients += 1;
        Client { recorder: self.clone(), number: log.clients - 1 }
    }

    /// Returns the operations so far as JSON lines, which `splitbrain check` reads. Reports refer to these line
    /// numbers.
    pub fn json_lines(&self) -> String {
        let line =
            |line: &Line| serde_json::to_string(line).expect("numbers, texts and JSON") + "\n";
        let log = self.log();
        log.lines.iter().map(line).collect()
    }

    /// Returns the history so far. Operations that have not ended have an unknown result.
    ///
    /// # Errors
    ///
    /// If there are none, or if an operation other than `cas` ended with a mismatch.
    pub fn history(&self) -> Result<History, Error> {
        read::history(&self.json_lines(), &Reading::default())
    }

    fn log(&self) -> MutexGuard<'_, Log> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// One client, which runs one operation at a time. Record each call *before* you send the request.
#[derive(Debug)]
pub struct Client {
    recorder: Recorder,
    number: u32,
}

impl Client {
    /// Records the call of any operation, such as `enqueue` or `txn`. Pass `()` for no key or no value.
    pub fn call(&mut self, op: &str, key: impl Into<Value>, value: impl Into<Value>) -> Call<'_> {
        let client = self.number;
        let op = op.into();
        let key = key.into();
        let value = value.into();
        let mut log = self.recorder.log();
        let start = log.now();
        log.lines.push(Line { client, op, key, value, start, end: None, status: "unknown" });
        Call { recorder: &self.recorder, line: log.lines.len() - 1 }
    }

    /// Records the call of a read.
    pub fn read(&mut self, key: impl Into<Value>) -> Call<'_> {
        self.call("read", key, ())
    }

    /// Records the call of a write.
    pub fn write(&mut self, key: impl Into<Value>, value: impl Into<Value>) -> Call<'_> {
        self.call("write", key, value)
    }

    /// Records the call of a compare-and-set.
    pub fn cas(
        &mut self,
        key: impl Into<Value>,
        expected: impl Into<Value>,
        new: impl Into<Value>,
    ) -> Call<'_> {
        self.call("cas", key, [expected.into(), new.into()])
    }
}

/// An operation that has started. If it is dropped, for example by `?` or a panic, its result is unknown.
#[derive(Debug)]
#[must_use = "record how the operation ended, or its result is unknown"]
pub struct Call<'c> {
    recorder: &'c Recorder,
    line: usize,
}

impl Call<'_> {
    /// Records that the operation succeeded.
    pub fn ok(self) {
        self.end("ok", None);
    }

    /// Records that the operation succeeded and returned this value. `None` means no value. For a transaction, pass all
    /// its steps.
    pub fn returned(self, value: impl Into<Value>) {
        self.end("ok", Some(value.into()));
    }

    /// Records that a compare-and-set found a different value than it expected.
    pub fn mismatch(self) {
        self.end("mismatch", None);
    }

    /// Records that the operation certainly had no effect. After a timeout, call [`Call::unknown`] instead.
    pub fn failed(self) {
        self.end("fail", None);
    }

    /// Records that the result is unknown: the operation may take effect at any later time, or never.
    pub fn unknown(self) {
        self.end("unknown", None);
    }

    fn end(self, status: &'static str, value: Option<Value>) {
        let mut log = self.recorder.log();
        let end = Some(log.now());
        let line = &mut log.lines[self.line];
        (line.end, line.status) = (end, status);
        if let Some(value) = value {
            line.value = value;
        }
    }
}
