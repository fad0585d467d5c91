//! Finds the maps of a file in EDN or JSON: one after another or in a list, with lines of a log between them.

use crate::Error;
use crate::history::Notes;
use crate::syntax::{Node, Parser};

pub(crate) const NO_EVENT: &str = "ignored a line that is not an operation";

/// Says that the file ends in the middle of the event on this line.
pub(crate) fn cut_off(line: usize) -> String {
    format!("the last event is truncated, so it was not checked; complete or remove line {line}")
}

/// Whether a text starts with a map, or with a tagged one such as `#jepsen.history.Op{`.
pub(crate) fn starts_map(text: &str) -> bool {
    let is_tag = |c: char| c.is_ascii_alphanumeric() || "./-_".contains(c);
    match text.strip_prefix('#') {
        Some(tag) if tag.starts_with(is_tag) => {
            tag.trim_start_matches(is_tag).trim_start_matches(' ').starts_with('{')
        }
        _ => text.starts_with('{'),
    }
}

/// Whether the map at the start of a text is JSON.
pub(crate) fn is_json(map: &str) -> bool {
    map[1..].trim_ascii_start().starts_with('"')
}

/// Calls `take` with each map. Returns what was ignored.
pub(crate) fn each<'t>(
    text: &'t str,
    take: &mut dyn FnMut(Node<'_, 't>) -> Result<(), Error>,
) -> Result<Notes, Error> {
    let mut parser = Parser::new(text);
    let mut notes = Notes::default();

    loop {
        let (rest, line) = parser.rest();
        if starts_map(rest) {
            parser.expect_json(is_json(rest));
            match parser.value() {
                Ok(Some(map)) => take(map)?,
                Ok(None) => {}

                // Refuse a damaged map, unless it is only the end of a file that was cut off. A writer that
                // has ended its last line was not interrupted.
                Err(error) => {
                    let (unread, _) = parser.rest();
                    let has_ended_line = text.trim_end_matches([' ', '\t']).ends_with(['\n', '\r']);
                    let is_cut_off = unread.is_empty() && is_last(text, rest) && !has_ended_line;
                    if !is_cut_off {
                        return Err(damaged(rest, line, error));
                    }
                    notes.add_untested(cut_off(line));
                }
            }
        } else if let Some(after) = rest.strip_prefix(['[', '(', ']', ')', '\u{feff}']) {
            // Skip the brackets of a list around the maps.
            parser.restart(after, line);
        } else if rest.is_empty() {
            return Ok(notes);
        } else {
            // Skip any other line, unless this would lose an event.
            let (other, after) = rest.split_once('\n').unwrap_or((rest, ""));
            let is_comment = other.starts_with(['#', '/']);
            if !is_comment && has_event(other) {
                let message = "this line has only a part of an event; expected `{` at its start";
                return Err(Error::new(line, message));
            }
            notes.add(NO_EVENT, line as u32);
            parser.restart(after, line + 1);
        }
    }
}

/// A missing quote shows only many lines later. The error belongs to the line where the map starts.
fn damaged(map: &str, line: usize, error: Error) -> Error {
    let kind = if is_json(map) { "JSON object" } else { "EDN map" };
    match error.line == line {
        true => Error::new(line, format!("{}; expected a complete {kind}", error.message)),
        false => Error::new(line, format!("expected a complete {kind} from here on ({error})")),
    }
}

/// Whether a line contains an event. A verdict without this event could be wrong.
fn has_event(line: &str) -> bool {
    let names = [[":type ", ":process "], ["\"type\"", "\"process\""], ["\"op\"", "\"start\""]];
    names.iter().any(|names| names.iter().all(|name| line.contains(name)))
}

/// Whether no other map follows the unfinished one at the start of `rest`. Maps inside it are indented further.
fn is_last(text: &str, rest: &str) -> bool {
    let column = text[..text.len() - rest.len()].rsplit('\n').next().map_or(0, str::len);
    !rest.lines().skip(1).any(|line| {
        let start = line.trim_start();
        starts_map(start) && (line.len() - start.len() <= column || has_event(start))
    })
}
