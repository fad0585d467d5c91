//! The events of Jepsen, as maps in EDN or JSON, or as the columns of `history.txt` and of console logs. Maelstrom,
//! Elle, Knossos and the tests of Porcupine use them, too.

use super::console::columns;
use super::fields::{self, Field, is_numeric, is_single};
use super::pairing::{Event, Pairing};
use super::records::{self, NO_EVENT};
use super::{Format, Reader, Test};
use crate::Error;
use crate::history::Status;
use crate::syntax::{Node, Parser};
use crate::value::{Value, is_nil};

const FIELDS: &[Field] = &[
    Field { name: "type", synonyms: &[], fits: is_single },
    Field { name: "process", synonyms: &[], fits: is_single },
    Field { name: "f", synonyms: &["fn", "function", "op", "operation"], fits: is_single },
    Field { name: "key", synonyms: &[], fits: is_single },
    Field { name: "value", synonyms: &["val"], fits: |_| true },
    Field { name: "time", synonyms: &[], fits: is_numeric },
    Field { name: "index", synonyms: &[], fits: is_numeric },
    Field { name: "error", synonyms: &["err"], fits: super::is_mismatch },
    Field { name: "final?", synonyms: &["isfinal"], fits: is_single },
    Field { name: "seek-to-beginning?", synonyms: &[], fits: is_single },
];

/// Reads all events. With `sorts`, they are first collected and sorted by their indices.
pub(super) fn read<'t>(
    text: &'t str,
    format: Format,
    sorts: bool,
    reader: &mut Reader<'t>,
) -> Result<(), Error> {
    let mut pairing = Pairing::default();

    if format == Format::JepsenText {
        reader.history.test = Test::of_log(text);
        lines(text, &mut pairing, reader)?;
        return pairing.finish(reader);
    }

    // The other formats are maps. Their events are paired at once, unless they must be sorted first.
    let mut events = Vec::new();
    let notes = records::each(text, &mut |map| {
        match event(map, reader)? {
            Some(event) if sorts => events.push(event),
            Some(event) => pairing.take(event, reader)?,
            None => reader.history.notes.add(NO_EVENT, map.line() as u32),
        }
        Ok(())
    })?;
    reader.history.notes.merge(notes);

    for at in by_index(&events, reader) {
        pairing.take(std::mem::take(&mut events[at]), reader)?;
    }
    pairing.finish(reader)
}

/// The positions of the events in the order of their indices. An event without one stays behind its predecessor.
fn by_index(events: &[Event<'_>], reader: &mut Reader<'_>) -> impl Iterator<Item = usize> + use<> {
    let mut order: Vec<(i64, usize)> = Vec::new();
    for (at, event) in events.iter().enumerate() {
        let before = order.last().map_or(i64::MIN, |(index, _)| *index);
        let index = event.index.unwrap_or(before);
        if index < before {
            reader
                .history
                .notes
                .add("an event was out of order, and was sorted by its index", event.line);
        }
        order.push((index, at));
    }
    order.sort_unstable();
    order.into_iter().map(|(_, at)| at)
}

/// Reads an event from a map. Returns `None` if the map is no event, but for example a line of a log in JSON.
fn event<'t>(map: Node<'_, 't>, reader: &mut Reader<'t>) -> Result<Option<Event<'t>>, Error> {
    reader.check_cancelled()?;

    // The fields may come in any order, so some are interpreted only afterwards.
    let mut event = Event { line: map.line() as u32, ..Event::default() };
    let mut kind = "";
    let mut time = None;
    let mut index = None;
    let mut is_mismatch = false;
    let mut misspelt = Ok(());
    for (name, value) in map.pairs() {
        match name.raw() {
            _ if is_nil(value) => {}
            "type" => kind = value.raw(),
            "process" => event.process = Value::of(value),
            "f" => event.f = value.raw(),
            "key" => event.key = Value::of(value),
            "value" => event.value = Value::of(value),
            "time" => time = Some(value),
            "index" => index = Some(value),
            "splitbrain-levels" => reader.history.test = Test::of_export(&Value::of(value)),
            "error" => is_mismatch = super::is_mismatch(value),
            "final?" | "final" | "seek-to-beginning?" => {
                event.is_final |= fields::flag(name.raw(), value)?
            }
            _ if misspelt.is_ok() => misspelt = reader.refuse_misspelt(map, name, value, FIELDS),
            _ => {}
        }
    }

    // Interpret the type. An invalid one is an error only if the map looks like an event: it has `f`, a value, or
    // both a type and a numbered process. The fields of the nemesis mean nothing to the check.
    let status = status(kind, map.line());
    let has_process = event.process.int().is_some() && !kind.is_empty();
    if status.is_err() && !has_process && event.f.is_empty() && event.value.is_nil() {
        return Ok(None);
    }
    if !event.is_fault() {
        misspelt?;
    }
    event.status = match status? {
        Some(Status::Fail) if is_mismatch => Some(Status::Mismatch),
        status => status,
    };

    event.time = time.map(|time| reader.clock.read(time)).transpose()?;
    if let Some(index) = index {
        let number = Value::of(index).int().or_else(|| index.raw().parse().ok());
        event.index =
            Some(number.ok_or_else(|| Error::new(map.line(), "the index must be a whole number"))?);
        reader.has_indices = true;
    }

    // Treat a report of the members or of the leader as a write.
    if matches!(event.f, "members" | "lead") {
        as_write(&mut event);
    }
    Ok(Some(event))
}

/// In an exported run, `members n1 n3` writes `[1 3]` to the key `members`, which clients can read. `lead` is alike.
fn as_write(event: &mut Event<'_>) {
    let number = |node: &Value| node.text().strip_prefix('n')?.parse().ok().map(Value::Int);
    let nodes: Vec<Value> = event.value.items().iter().filter_map(number).collect();
    let nodes = match nodes.as_slice() {
        [] => return,
        [node] => node.clone(),
        _ => Value::List(nodes.into()),
    };
    (event.f, event.value) = ("write", Value::List([event.f.into(), nodes].into()));
}

/// How an event ends its operation. None for a call.
fn status(kind: &str, line: usize) -> Result<Option<Status>, Error> {
    match kind.strip_prefix(':').unwrap_or(kind) {
        "invoke" => Ok(None),
        "ok" => Ok(Some(Status::Ok)),
        "fail" => Ok(Some(Status::Fail)),
        "info" => Ok(Some(Status::Unknown)),
        other => {
            let what =
                if other.is_empty() { "missing".into() } else { Value::from(other).to_string() };
            Err(Error::new(line, format!("the type is {what}; expected invoke, ok, fail or info")))
        }
    }
}

fn lines<'t>(
    text: &'t str,
    pairing: &mut Pairing<'t>,
    reader: &mut Reader<'t>,
) -> Result<(), Error> {
    let mut parser = Parser::new("");
    for (line, words) in (1..).zip(text.split_inclusive('\n')) {
        reader.check_cancelled()?;
        let is_whole = words.ends_with('\n');
        match columns(words).map(|columns| row(columns, line, &mut parser)) {
            Some(Ok(event)) => {
                if !is_whole {
                    reader
                        .history
                        .notes
                        .add("the last line has no line break, and may be truncated", line);
                }
                pairing.take(event, reader)?;
            }
            Some(Err(error)) if is_whole => return Err(error),
            Some(Err(_)) => reader.history.notes.add_untested(records::cut_off(line as usize)),
            None if words.trim().is_empty() => {}
            None => reader.history.notes.add(NO_EVENT, line),
        }
    }
    Ok(())
}

/// Reads an event from the columns of a line.
fn row<'t>(
    [process, kind, f, rest]: [&'t str; 4],
    line: u32,
    parser: &mut Parser<'t>,
) -> Result<Event<'t>, Error> {
    let mut status = status(kind, line as usize)?;
    parser.restart(rest, line as usize);

    let value = match status {
        // A call and a success need a value.
        None | Some(Status::Ok) => {
            // `n` and `ni` are the start of a `nil` that was cut off.
            let is_cut_off = "ni".starts_with(rest.trim_ascii_start());
            let value = parser.value()?;
            let message =
                "the value is missing; expected a process, a type, an operation and a value";
            match value {
                Some(value) if !is_cut_off => Value::of(value),
                _ => return Err(Error::new(line as usize, message)),
            }
        }

        // Errors and the reports of the nemesis are free text.
        _ if process.starts_with(':') => Value::from(rest.trim()),

        // After a failure, the value is optional, and the error may follow it.
        _ => {
            let value = parser.value().ok().flatten().map(Value::of).unwrap_or_default();
            let is_mismatch = value.text() == "mismatch"
                || parser.value().ok().flatten().is_some_and(super::is_mismatch);
            if status == Some(Status::Fail) && is_mismatch {
                status = Some(Status::Mismatch);
            }
            value
        }
    };

    // The process is a number, or a keyword such as `:nemesis`.
    let process = match process.parse() {
        Ok(number) => Value::Int(number),
        Err(_) => Value::from(process.trim_start_matches(':')),
    };
    Ok(Event { line, process, status, f, value, ..Event::default() })
}
