//! Recognises the format of a history by its content, and reads it.
//!
//! | module | its job |
//! |---|---|
//! | `decode` | compression and text encodings |
//! | `records` | finds the maps of EDN and JSON among other lines |
//! | `jepsen`, `pairing` | the events of Jepsen, Maelstrom, Elle and Porcupine, and which of them form an operation |
//! | `console` | the columns of Jepsen's console logs |
//! | `own` | the JSON lines of splitbrain |
//! | `fields` | which unknown fields are misspelt ones |
//! | `builder` | operations that are in memory already |
//! | `etcd` | the reports of etcd's robustness tests |
//! | `test` | the settings and the verdict that a test stored beside its history |
//! | `times` | the forms of times, and the order that they give |

mod builder;
mod console;
mod decode;
mod etcd;
mod fields;
mod jepsen;
mod own;
mod pairing;
mod records;
mod test;
mod times;

pub use decode::{MAX_BYTES, decode, decode_cancellable};
pub use own::SCHEMA;
pub use test::{Test, recorded_verdict};
pub use times::UNITS;
#[doc(hidden)]
pub use {
    crate::history::Status,
    builder::{Builder, Call},
};

use crate::history::{History, Verb};
use crate::syntax::{Node, Parser};
use crate::value::Value;
use crate::{Error, Watch};
use console::columns;
use rustc_hash::FxHashMap;
use times::Clock;

/// How a history is read.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Reading {
    /// The unit of times that are plain numbers, in nanoseconds: one of [`UNITS`].
    pub time_unit: Option<i64>,
    /// The names of operations to leave out.
    pub ignore: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Format {
    JepsenEdn,
    JepsenJson,
    JepsenText,
    Own,
    Etcd,
}

/// Reads a history in any known format.
///
/// # Errors
///
/// If the text is no history, or has a damaged event before its last one.
pub fn history(text: &str, reading: &Reading) -> Result<History, Error> {
    history_cancellable(text, reading, &|_| None)
}

/// Like [`history`], but `watch` can end the reading. It gets the number of operations so far. The verdict on such a
/// part of a history is undecided.
///
/// # Errors
///
/// As for [`history`].
pub fn history_cancellable(
    text: &str,
    reading: &Reading,
    watch: Watch<'_>,
) -> Result<History, Error> {
    let text = text.trim_start_matches('\u{feff}');
    let format = recognise(text)?.ok_or_else(|| without_operations(text))?;
    let mut clock = Clock::new(reading.time_unit);
    let mut sorts = false;

    // Most files need one pass. Others turn out to have another unit of time, or events out of order.
    loop {
        let mut reader = Reader::new(reading, clock, watch);
        let read = match format {
            Format::Own => own::read(text, &mut reader),
            Format::Etcd => etcd::read(text, 0, &mut reader),
            _ => jepsen::read(text, format, sorts, &mut reader),
        };
        match (read, reader.clock.with_next_unit()) {
            (Ok(()), _) => return Ok(reader.finish(format)),
            _ if reader.history.stopped.is_some() => return Ok(reader.finish(format)),
            (Err(_), Some(next)) => clock = next,
            (Err(_), None) if reader.has_indices && !sorts => sorts = true,
            (Err(error), None) => return Err(error),
        }
    }
}

/// Whether a text is certainly no history: it is empty, or only has the other lines of a log.
#[doc(hidden)]
pub fn lacks_operations(text: &str) -> bool {
    matches!(recognise(text), Ok(None))
}

/// Whether a text starts like a history.
#[doc(hidden)]
pub fn is_history(start: &str) -> bool {
    matches!(recognise(start), Ok(Some(_)))
}

/// Reads the `operations.json` of all clients of an etcd robustness test, given their names and texts.
/// The `watch` is as for [`history_cancellable`].
///
/// # Errors
///
/// If a file is damaged. The error comes with its name.
pub fn etcd_report_while<'f>(
    files: &'f [(String, String)],
    reading: &Reading,
    watch: Watch<'_>,
) -> Result<History, (&'f str, Error)> {
    let mut reader = Reader::new(reading, Clock::new(None), watch);
    for (file, (name, text)) in (0..).zip(files) {
        reader.history.files.push(name.clone());
        match etcd::read(text, file, &mut reader) {
            _ if reader.history.stopped.is_some() => break,
            read => read.map_err(|error| (name.as_str(), error))?,
        }
    }
    Ok(reader.finish(Format::Etcd))
}

/// Whether an error says that a `cas` found another value: `mismatch`, alone or at the start of a list.
fn is_mismatch(error: Node<'_, '_>) -> bool {
    error.items().next().unwrap_or(error).raw() == "mismatch"
}

/// Returns the format of the first line that is an event or an operation, or `None` if there is no such line.
fn recognise(text: &str) -> Result<Option<Format>, Error> {
    /// A damaged map can reach to the end of the file, so only a few are tried.
    const DAMAGED: usize = 20;
    let mut parser = Parser::new(text);
    let mut errors = Vec::new();
    let mut rest = text;
    let mut may_be_edn = false;
    let mut has_ends = false;

    for (number, line) in (1..).zip(text.split_inclusive('\n')) {
        // Skip the indentation and the bracket of a list. A map may span lines, so keep the text after this line too.
        let start = line.trim_start_matches([' ', '\t', '[', '(']);
        let from_start = &rest[line.len() - start.len()..];
        rest = &rest[line.len()..];

        // Let the first map that is an event or an operation decide.
        if records::starts_map(start) && errors.len() < DAMAGED {
            let is_json = records::is_json(from_start);
            parser.restart(from_start, number);
            parser.expect_json(is_json);
            let map = match parser.value() {
                Ok(Some(map)) => map,
                Ok(None) => continue,
                Err(error) => {
                    errors.push(error);
                    continue;
                }
            };
            match format_of(map, is_json) {
                // Take an event without a process only as a hint: the settings at the start of a log can have such.
                Some(Format::JepsenEdn) if map.get("process").is_none() => may_be_edn = true,
                Some(format) => return Ok(Some(format)),
                None => {}
            }
        } else if let Some([process, kind, ..]) = columns(line) {
            // In columns, a call decides at once. The end of a client's operation is only a hint.
            if kind == ":invoke" {
                return Ok(Some(Format::JepsenText));
            }
            has_ends |= matches!(kind, ":ok" | ":fail") && !process.starts_with(':');
        }
    }

    // No line was certain, so the hints decide.
    if has_ends {
        return Ok(Some(Format::JepsenText));
    }
    if test::is_log(text) {
        return Ok(None);
    }
    if may_be_edn {
        return Ok(Some(Format::JepsenEdn));
    }
    match errors.into_iter().next() {
        Some(error) => Err(error),
        None => Ok(None),
    }
}

fn without_operations(text: &str) -> Error {
    let what = if text.trim().is_empty() { "the file is empty" } else { "no operation was found" };
    let expected = "expected events such as {:process 0, :type :invoke, :f :read}, or lines such as \
                    {\"client\":0,\"op\":\"write\",\"value\":1,\"start\":10,\"end\":20}";
    Error::new(1, format!("{what}; {expected}"))
}

fn format_of(map: Node<'_, '_>, is_json: bool) -> Option<Format> {
    let has = |name| map.get(name).is_some();
    if has("Input") && has("Call") {
        Some(Format::Etcd)
    } else if has("op") && (has("client") || has("start")) {
        Some(Format::Own)
    } else if has("type") && (has("process") || has("f") || has("value")) {
        Some(if is_json { Format::JepsenJson } else { Format::JepsenEdn })
    } else {
        None
    }
}

/// What the readers of all formats fill.
struct Reader<'t> {
    history: History,
    reading: &'t Reading,
    watch: Watch<'t>,
    /// The number of records since the watch was last asked.
    unwatched: u32,
    clock: Clock,
    names: FxHashMap<&'t str, Name>,
    /// For each unknown field, the known ones that it resembles.
    similar_fields: FxHashMap<&'t str, Vec<&'static fields::Field>>,
    has_indices: bool,
    /// Whether the times give the order of the events, instead of the file.
    orders_by_time: bool,
}

/// The name of an operation, and its meaning.
#[derive(Clone, Copy)]
struct Name {
    number: u32,
    verb: Verb,
    is_ignored: bool,
}

impl<'t> Reader<'t> {
    fn new(reading: &'t Reading, clock: Clock, watch: Watch<'t>) -> Self {
        let history = History { has_times: true, ..History::default() };
        let names = FxHashMap::default();
        Reader {
            history,
            reading,
            watch,
            unwatched: 0,
            clock,
            names,
            similar_fields: FxHashMap::default(),
            has_indices: false,
            orders_by_time: true,
        }
    }

    /// Is called for each record. The error only ends the loops of the readers.
    #[inline]
    fn check_cancelled(&mut self) -> Result<(), Error> {
        self.unwatched = (self.unwatched + 1) % 256;
        if self.unwatched == 0 {
            self.history.stopped = (self.watch)(self.history.operations.len() as u64);
        }
        self.history.stopped.as_ref().map_or(Ok(()), |reason| Err(Error::new(0, reason)))
    }

    #[inline]
    fn name(&mut self, name: &'t str) -> Name {
        *self.names.entry(name).or_insert_with(|| {
            let plain = |name: &str| name.trim().trim_start_matches(':').to_lowercase();
            let name = plain(name);
            Name {
                number: self.history.names.number(&Value::from(name.as_str())),
                verb: Verb::named(&name),
                is_ignored: self.reading.ignore.iter().any(|ignored| plain(ignored) == name),
            }
        })
    }

    fn note_ignored(&mut self, name: Name, line: u32) {
        let name = self.history.names.value(name.number).name();
        self.history.notes.add(&format!("ignored the operation `{name}`"), line);
    }

    fn finish(mut self, format: Format) -> History {
        if self.orders_by_time && self.history.stopped.is_none() {
            times::order(&mut self.history);
        }
        self.history.format = match format {
            Format::JepsenEdn => "jepsen-edn",
            Format::JepsenJson => "jepsen-json",
            Format::JepsenText => "jepsen-text",
            Format::Own => "splitbrain",
            Format::Etcd => "etcd-robustness",
        };
        self.history
    }
}
