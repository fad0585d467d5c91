//! Builds a history from operations that are in memory already.

use super::times::Clock;
use super::{Format, Name, Reader, Reading};
use crate::history::{History, NEVER, Operation, Status};
use crate::value::Value;

/// An operation without its name and its end. The fields are those of the format `splitbrain.history/1`.
#[derive(Default)]
#[non_exhaustive]
pub struct Call {
    /// The client that called it.
    pub client: Value,
    /// Nil if it has no key.
    pub key: Value,
    /// What was written or returned.
    pub value: Value,
    /// The time of the call, in nanoseconds.
    pub start: i64,
    /// Whether it is one of the final reads.
    pub is_final: bool,
}

/// Collects the operations of a simulated run. Verdicts cite the first one as line 1, the second as line 2, and so on.
pub struct Builder(Reader<'static>);

impl Default for Builder {
    fn default() -> Builder {
        static READING: Reading = Reading { time_unit: None, ignore: Vec::new() };
        Builder(Reader::new(&READING, Clock::new(None), &|_| None))
    }
}

impl Builder {
    /// Adds an operation, such as a `read`, with its status and the time of its end.
    pub fn push(&mut self, name: &'static str, call: Call, end: (Status, Option<i64>)) {
        let name = self.0.name(name);
        let line = self.0.history.operations.len() as u32 + 1;
        self.0.push(name, call, end, line);
    }

    /// The history, in the order of its times.
    pub fn finish(self) -> History {
        History { is_simulated: true, ..self.0.finish(Format::Own) }
    }
}

impl Reader<'_> {
    pub(super) fn push(
        &mut self,
        name: Name,
        call: Call,
        (status, end): (Status, Option<i64>),
        line: u32,
    ) {
        let history = &mut self.history;
        history.operations.push(Operation {
            verb: name.verb,
            status,
            name: name.number,
            client: history.clients.number(&call.client),
            key: history.keys.number(&call.key),
            value: call.value,
            end: if end.is_some() { 0 } else { NEVER },
            times: [call.start, end.unwrap_or(call.start)],
            line,
            end_line: line,
            is_final: call.is_final,
            ..Operation::default()
        });
        history.pack(history.operations.len() - 1);
    }
}
