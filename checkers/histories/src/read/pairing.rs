//! Joins the call and the end of each operation. A process runs one operation at a time. In a history without any
//! call, each operation starts directly before its end.

use super::{Name, Reader};
use crate::Error;
use crate::history::{Fault, History, NEVER, Operation, Status, Verb};
use crate::value::{Numbering, Value};
use std::mem::take;

const ONLY_ENDS: &str = "the history has completions but no invocations, so it is checked as if \
                         each operation started after the previous one had ended";
const NO_CALL: &str = "ignored an `info` event that has no `invoke`";

/// A call, the end of an operation, or a fault.
#[derive(Default)]
pub(crate) struct Event<'t> {
    pub line: u32,
    pub process: Value,
    /// None for a call.
    pub status: Option<Status>,
    /// The name of the operation. It may be empty.
    pub f: &'t str,
    pub key: Value,
    pub value: Value,
    pub time: Option<i64>,
    pub index: Option<i64>,
    pub is_final: bool,
}

impl Event<'_> {
    pub(crate) fn is_fault(&self) -> bool {
        matches!(self.process.text(), "nemesis" | ":nemesis")
    }
}

/// Whether a history has calls.
#[derive(Default)]
enum Calls {
    /// So far it has only `info` events, which decide nothing.
    #[default]
    Open,
    Some,
    /// It has none so far. If one follows, the first end lacks its call, which is this error.
    None(Error),
}

#[derive(Default)]
pub(crate) struct Pairing<'t> {
    calls: Calls,
    /// The `info` events that wait while `calls` is open.
    waiting: Vec<(Event<'t>, Name, usize)>,
    /// For each client: its unfinished operation.
    open: Vec<Option<usize>>,
    index: u32,
    last_index: Option<i64>,
    last_time: Option<i64>,
    /// The first line with a time before that of its predecessor.
    backwards: Option<u32>,
    /// Whether any call shows that values are `[key value]`, and whether any shows that they are not.
    has_tuples: bool,
    has_plain: bool,
}

impl<'t> Pairing<'t> {
    /// Adds the next event of the file to the history.
    pub(super) fn take(&mut self, event: Event<'t>, reader: &mut Reader<'t>) -> Result<(), Error> {
        self.index += 1;
        if event.is_fault() {
            self.fault(&event, &mut reader.history);
            return Ok(());
        }

        self.check_sequence(&event)?;
        reader.history.has_times &= event.time.is_some();

        // From the first call on, demand a call for each end.
        let name = reader.name(if event.f.is_empty() { guess(&event.value) } else { event.f });
        let is_call = event.status.is_none();
        let has_calls = matches!(self.calls, Calls::Some);
        if is_call && !has_calls {
            self.expect_calls(&mut reader.history)?;
        }

        // Note an ignored operation only once: at its call, if the history has calls.
        if name.is_ignored {
            if is_call || !has_calls {
                reader.note_ignored(name, event.line);
            }
            return Ok(());
        }

        // Give a new client an index for its open operation.
        let history = &mut reader.history;
        let client = history.clients.number(&event.process) as usize;
        if client == self.open.len() {
            self.open.push(None);
        }

        if is_call {
            return self.call(event, name, client, history);
        }
        match self.calls {
            Calls::Some => self.end(event, name, client, history),
            Calls::None(_) => self.call_and_end(event, name, client, history),
            Calls::Open => self.early_end(event, name, client, history),
        }
    }

    /// Checks that the indices rise. Remembers the first time that goes backwards, which is dealt with at the end.
    fn check_sequence(&mut self, event: &Event<'_>) -> Result<(), Error> {
        if let Some(index) = event.index {
            let previous = self.last_index.replace(index);
            if previous >= Some(index) {
                let message =
                    format!("the index {index} occurs twice; a file must contain only one test");
                return Err(Error::new(event.line as usize, message));
            }
        }

        if event.time < self.last_time {
            self.backwards.get_or_insert(event.line);
        }
        self.last_time = event.time;
        Ok(())
    }

    /// Takes an end while it is not known whether the history has calls. One with a result shows that it has none.
    fn early_end(
        &mut self,
        event: Event<'t>,
        name: Name,
        client: usize,
        history: &mut History,
    ) -> Result<(), Error> {
        if event.status == Some(Status::Unknown) {
            self.waiting.push((event, name, client));
            return Ok(());
        }

        self.calls = Calls::None(without_call(&event, name, history));
        history.notes.add(ONLY_ENDS, 0);
        for (event, name, client) in take(&mut self.waiting) {
            self.call_and_end(event, name, client, history)?;
        }
        self.call_and_end(event, name, client, history)
    }

    /// From here on, each end needs its call.
    fn expect_calls(&mut self, history: &mut History) -> Result<(), Error> {
        self.waiting.drain(..).for_each(|(event, ..)| history.notes.add(NO_CALL, event.line));
        match std::mem::replace(&mut self.calls, Calls::Some) {
            Calls::None(error) => Err(error),
            _ => Ok(()),
        }
    }

    /// Takes an end of a history without calls, and adds a call directly before it.
    fn call_and_end(
        &mut self,
        event: Event<'_>,
        name: Name,
        client: usize,
        history: &mut History,
    ) -> Result<(), Error> {
        // Refuse an end that lacks something that only its call would show.
        let missing = match name.verb {
            Verb::Echo => "what was sent; expected an `invoke` before it",
            verb if event.f.is_empty() && verb != Verb::Txn => "the operation; expected an `f`",
            _ => "",
        };
        if !missing.is_empty() {
            let message = format!("without a call, this event does not show {missing}");
            return Err(Error::new(event.line as usize, message));
        }

        // Learn from updates whether values have the form `[key value]`. A read's result could be a list of two.
        let is_update = matches!(name.verb, Verb::Write | Verb::Append | Verb::Add | Verb::Enqueue);
        self.has_tuples |= is_update && event.value.items().len() == 2;

        let process = event.process.clone();
        let key = event.key.clone();
        let value = event.value.clone();
        self.call(Event { process, key, value, ..event }, name, client, history)?;
        self.index += 1;
        self.end(event, name, client, history)?;
        self.index += 1;
        Ok(())
    }

    fn fault(&self, event: &Event<'_>, history: &mut History) {
        let text = format!("{:.60} {}", event.f.trim_start_matches(':'), event.value);
        let time = event.time.or(self.last_time).unwrap_or(0);
        history.faults.push(Fault { line: event.line, index: self.index, time, text });
        history.notes.add("ignored a nemesis event", event.line);
    }

    /// Starts an operation.
    fn call(
        &mut self,
        event: Event<'_>,
        name: Name,
        client: usize,
        history: &mut History,
    ) -> Result<(), Error> {
        // Make this the client's open operation. If it still had one, the result of that one stays unknown.
        let unfinished = self.open[client].replace(history.operations.len());
        if let Some(before) = unfinished {
            let before = history.operations[before].line;
            if event.process.is_nil() {
                let message = format!(
                    "this call overlaps the call on line {before}; expected a `process` in both"
                );
                return Err(Error::new(event.line as usize, message));
            }
            let note = "an operation never completed before its process started the next one";
            history.notes.add(note, before);
        }

        let verb = if is_transaction(&event.value) { Verb::Txn } else { name.verb };
        self.note_shape(verb, &event, history);

        history.operations.push(Operation {
            verb,
            name: name.number,
            client: client as u32,
            key: history.keys.number(&event.key),
            value: event.value,
            call: self.index,
            end: NEVER,
            times: [event.time.unwrap_or(0); 2],
            line: event.line,
            end_line: event.line,
            is_final: event.is_final,
            ..Operation::default()
        });
        Ok(())
    }

    /// Records what the value of a call shows: whether values are plain or `[key value]`, and whether they have
    /// versions.
    fn note_shape(&mut self, verb: Verb, event: &Event<'_>, history: &mut History) {
        let is_unread_pair = |value: &Value| matches!(value.items(), [Value::Nil, Value::Nil]);
        match (verb, event.value.items()) {
            // A read of a versioned register is called with `[nil nil]`, alone or after its key.
            (Verb::Read, _) if is_unread_pair(&event.value) => {
                (history.has_versions, self.has_plain) = (true, true)
            }
            _ if !event.key.is_nil() => self.has_plain = true,
            (Verb::Read, [_, pair]) if is_unread_pair(pair) => {
                (history.has_versions, self.has_tuples) = (true, true)
            }

            // A cas is a pair anyway. It has a key only in the form `[key [expected new]]`.
            (Verb::Cas | Verb::Txn, [Value::List(_), _]) => self.has_plain = true,
            (Verb::Cas, [_, Value::List(_)]) => self.has_tuples = true,
            (Verb::Cas, _) => self.has_plain = true,

            // These operations have no pair of their own, so its first part is a key.
            (Verb::Read | Verb::Dequeue | Verb::Drain | Verb::Generate, [_, Value::Nil]) => {
                self.has_tuples = true
            }
            (Verb::Txn | Verb::Acquire | Verb::Release, [_, _]) => self.has_tuples = true,

            // Any other pair may be either.
            (Verb::Other, _) | (_, [_, _]) => {}
            _ => self.has_plain |= !event.value.is_nil(),
        }
    }

    /// Ends the open operation of a client.
    fn end(
        &mut self,
        event: Event<'_>,
        name: Name,
        client: usize,
        history: &mut History,
    ) -> Result<(), Error> {
        // Find the call: the client's open operation, if it has the same name. An end without one is an error, unless
        // it has no result.
        let has_same_name =
            |at: &usize| event.f.is_empty() || history.operations[*at].name == name.number;
        let Some(index) = self.open[client].filter(has_same_name) else {
            if event.status == Some(Status::Unknown) {
                history.notes.add(NO_CALL, event.line);
                return Ok(());
            }
            return Err(without_call(&event, name, history));
        };
        self.open[client] = None;

        // Record the result. Only a compare-and-set can be a mismatch.
        let operation = &mut history.operations[index];
        operation.status = match event.status.unwrap_or_default() {
            Status::Mismatch if operation.verb != Verb::Cas => Status::Fail,
            status => status,
        };
        operation.end = self.index;
        operation.end_line = event.line;
        operation.times[1] = event.time.unwrap_or(0);
        operation.is_final |= event.is_final;
        let contradicts_call = complete(operation, event.value);
        if contradicts_call {
            history.notes.add(
                "an `ok` has a different value than its `invoke`; used the value of the `ok`",
                event.line,
            );
        }

        // Count the successful polls whose results are missing in this file.
        let is_bare_poll = |step: &Value| matches!(step.items(), [name] if name.text() == "poll");
        let may_poll = matches!(operation.verb, Verb::Poll | Verb::Txn);
        if may_poll && operation.is_ok() && operation.value.items().iter().any(is_bare_poll) {
            history.unstored += 1;
        }

        history.pack(index);
        Ok(())
    }

    /// Checks the times and splits the keys from the values, when all events have been read.
    pub(super) fn finish(self, reader: &mut Reader<'_>) -> Result<(), Error> {
        let history = &mut reader.history;
        self.waiting.iter().for_each(|(event, ..)| history.notes.add(NO_CALL, event.line));

        // Without indices, the file may consist of the logs of several clients, one after another.
        let backwards = self.backwards.filter(|_| history.has_times && !reader.has_indices);
        reader.orders_by_time = backwards.is_some();
        if let Some(line) = backwards {
            if let Some(operation) =
                history.operations.iter().find(|operation| operation.times[1] < operation.times[0])
            {
                let message = "this completion is earlier than its call; expected a monotonic clock, or an `index`";
                return Err(Error::new(operation.end_line as usize, message));
            }
            history.notes.add("the events were out of order, and were sorted by time", line);
        }

        if self.has_tuples && !self.has_plain {
            if matches!(self.calls, Calls::None(_)) {
                history.notes.add("all values are pairs, and were read as [key value]", 0);
            }
            split_keys(history)?;
        }
        Ok(())
    }
}

fn without_call(event: &Event<'_>, name: Name, history: &History) -> Error {
    let process = &event.process;
    let name = history.names.value(name.number);
    let message = format!(
        "process {process} completes {name} without a call; expected an `invoke` before it"
    );
    Error::new(event.line as usize, message)
}

/// Gives an operation the value of its end, as Knossos does. Returns whether that contradicts its call.
fn complete(operation: &mut Operation, value: Value) -> bool {
    let is_alike = std::mem::discriminant(&operation.value) == std::mem::discriminant(&value)
        && operation.value.items().len() == value.items().len();
    let takes = match operation.verb {
        Verb::Echo if operation.is_ok() => {
            operation.value = Value::List([take(&mut operation.value), value].into());
            return false;
        }
        verb if verb.returns() => operation.is_ok(),
        // Some clients return the new state of a counter or a list.
        Verb::Add => false,
        _ if operation.value.is_nil() => operation.is_ok() || !matches!(value, Value::Text(_)),
        Verb::Write | Verb::Cas => {
            operation.is_ok() && is_alike && !matches!(value.text(), "ok" | "OK")
        }
        _ => false,
    };
    let contradicts = takes && !operation.verb.returns() && !fills(&operation.value, &value);
    if takes {
        operation.value = value;
    }
    contradicts
}

/// Whether two values differ only where the first has nil.
fn fills(call: &Value, end: &Value) -> bool {
    match (call, end) {
        (Value::List(call), Value::List(end)) => {
            call.len() == end.len() && call.iter().zip(end).all(|(call, end)| fills(call, end))
        }
        _ => call.is_nil() || call == end,
    }
}

/// Takes the keys out of values of the form `[key value]`, which `jepsen.independent` writes.
fn split_keys(history: &mut History) -> Result<(), Error> {
    history.keys = Numbering::default();
    for index in 0..history.operations.len() {
        let operation = &mut history.operations[index];
        if let Some(after) = operation.packed.take() {
            operation.value = history.packed.get(after.get() - 1);
        }
        let is_needed = operation.is_ok() && operation.verb != Verb::Other;
        let (key, value) = match &mut operation.value {
            Value::List(pair) if pair.len() == 2 => (take(&mut pair[0]), take(&mut pair[1])),
            _ if is_needed => {
                return Err(operation.expected("[key value], as in the other operations"));
            }
            _ => (Value::Nil, Value::Nil),
        };
        (operation.key, operation.value) = (history.keys.number(&key), value);
        history.pack(index);
    }
    Ok(())
}

fn is_transaction(value: &Value) -> bool {
    let first = value.items().first().map(Value::items);
    matches!(first, Some([name, _, _]) if !matches!(Verb::named(name.text()), Verb::Other | Verb::Send))
}

/// The name of an operation that has none, from the value of its call.
fn guess(value: &Value) -> &'static str {
    match value {
        Value::List(steps) if steps.iter().all(|step| step.items().len() == 3) => "txn",
        Value::Nil => "read",
        Value::Map(_) if !value.get("amount").is_nil() => "transfer",
        Value::List(pair) if matches!(**pair, [Value::Int(_), Value::Int(_)]) => "cas",
        Value::List(_) | Value::Map(_) => "unnamed",
        _ => "write",
    }
}
