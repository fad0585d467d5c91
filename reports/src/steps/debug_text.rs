//! Rust's debug text in plain words. Most types of messages, timers and records have no other text.

use crate::words::{cut, width};
use std::borrow::Cow;

/// `Vote { last_term: 4, granted: false }` becomes `vote (last term 4, not granted)`. Quoted text and JSON stay as they
/// are, and so does text without the name of a type.
pub(crate) fn plain(text: &str) -> Cow<'_, str> {
    in_words(text, InnerNames::Kept)
}

/// Whether the structures inside a value keep the names of their types.
#[derive(Clone, Copy, PartialEq, Eq)]
enum InnerNames {
    Kept,
    Dropped,
}

fn in_words(text: &str, inner_names: InnerNames) -> Cow<'_, str> {
    if !text.contains(char::is_uppercase) || text.contains("{\"") {
        return text.into();
    }

    let mut out = String::new();
    let mut rest = text;
    // What stands for the closing bracket of each open one, and whether it encloses fields.
    let mut open: Vec<(&str, bool)> = Vec::new();

    // Each round writes one token, and continues with the text behind it.
    while let Some(first) = rest.chars().next() {
        let end_of_word = rest.find(|c: char| !c.is_alphanumeric() && c != '_');
        let (word, after) = rest.split_at(end_of_word.unwrap_or(rest.len()));
        let in_fields = open.last().is_some_and(|(_, has_fields)| *has_fields);

        rest = match first {
            // Quoted text stays as it is.
            '"' => {
                let (quoted, after) = rest.split_at(end_of_quote(rest));
                out += quoted;
                after
            }

            // A request is known by its id: `c2#7`, and `c2#7 put (key 1, value 3)` with its operation.
            _ if word == "RequestId" && request_id(rest).is_some() => {
                let (id, after) = request_id(rest).unwrap_or_default();
                out += &id;
                after
            }
            _ if word == "Request" && request(after).is_some() => {
                let (id, operation) = request(after).unwrap_or_default();
                out += &format!("{id} ");
                open.push(("", true));
                operation
            }

            // `Vote { ` becomes `vote (`.
            _ if is_type(word) && after.starts_with(" { ") => {
                // Leave out the name of the type if it only repeats that of its field or its variant.
                let name = spaced(word) + " ";
                let is_repeated = out
                    .strip_suffix(&name)
                    .is_some_and(|rest| rest.is_empty() || rest.ends_with([' ', '(']));
                let is_operation = open.last() == Some(&("", true));
                let is_dropped =
                    inner_names == InnerNames::Dropped && !open.is_empty() && !is_operation;
                out += &format!("{}(", if is_repeated || is_dropped { "" } else { &name });
                open.push((")", true));
                &after[3..]
            }

            // A tuple loses its brackets, and `Some` also its name.
            _ if is_type(word) && after.starts_with('(') => {
                if word != "Some" {
                    out += &(spaced(word) + " ");
                }
                open.push(("", false));
                &after[1..]
            }

            _ if is_type(word) => {
                out += &spaced(word);
                after
            }

            // A field loses its colon. A flag loses its value: `granted`, or `not granted`.
            _ if in_fields && !word.is_empty() && after.starts_with(": ") => {
                let name = spaced(word);
                if let Some(after) = after.strip_prefix(": true") {
                    out += &name;
                    after
                } else if let Some(after) = after.strip_prefix(": false") {
                    out += &format!("not {}", name.strip_prefix("is ").unwrap_or(&name));
                    after
                } else {
                    out += &format!("{name} ");
                    &after[2..]
                }
            }

            // Any other word is copied.
            _ if !word.is_empty() => {
                out += word;
                after
            }

            // A closing bracket is replaced by what its opening one has left on the stack.
            ' ' if in_fields && rest.starts_with(" }") => &rest[1..],
            ')' | '}' => {
                out += open.pop().map_or(&rest[..1], |(closing, _)| closing);
                &rest[1..]
            }

            // Any other character is copied. An opening bracket keeps its closing one.
            _ => {
                match first {
                    '(' => open.push((")", false)),
                    '{' => open.push(("}", false)),
                    _ => {}
                }
                out.push(first);
                &rest[first.len_utf8()..]
            }
        };
    }
    out.into()
}

/// Reads the `Debug` text of a `RequestId`. Returns its short form, and the text behind it.
fn request_id(text: &str) -> Option<(String, &str)> {
    let (fields, rest) = text.strip_prefix("RequestId { client: ")?.split_once(" }")?;
    let (client, number) = fields.split_once(", number: ")?;
    Some((format!("{client}#{number}"), rest))
}

/// Reads the fields of a `Request`. Returns its id, and the text from its operation on.
fn request(fields: &str) -> Option<(String, &str)> {
    let (id, rest) = request_id(fields.strip_prefix(" { id: ")?)?;
    let (_, operation) = rest.strip_prefix(", oldest: ")?.split_once(", op: ")?;
    Some((id, operation))
}

/// [`plain`] in at most this many columns.
pub(crate) fn plain_within(text: &str, max: usize) -> String {
    abridged(max, &|names| in_words(text, names).into_owned())
}

/// [`content`] in at most this many columns.
pub(crate) fn content_within(kind: &str, text: &str, max: usize) -> String {
    abridged(max, &|names| content_with(kind, text, names))
}

/// Shortens a value so that its fields survive. The names of inner types go first, then the older items of lists, and
/// only then the end of the text.
fn abridged(max: usize, words: &dyn Fn(InnerNames) -> String) -> String {
    let whole = words(InnerNames::Kept);
    if width(&whole) <= max {
        return cut(&whole, max);
    }

    let mut text = words(InnerNames::Dropped);
    let mut from = 0;
    while width(&text) > max
        && let Some(start) = text[from..].find('[')
    {
        from += start + 1;
        if let Some(last_item) = last_item(&text[from..]) {
            text.replace_range(from..from + last_item, "…");
        }
    }
    cut(&text, max)
}

/// The offset of the comma before the last item of a list. `items` starts behind the opening bracket.
fn last_item(items: &str) -> Option<usize> {
    let mut comma = None;
    let mut depth = 0;
    for (offset, letter) in items.char_indices() {
        match letter {
            '(' | '[' | '{' => depth += 1,
            ']' if depth == 0 => return comma,
            ')' | ']' | '}' => depth -= 1,
            ',' if depth == 0 => comma = Some(offset),
            _ => {}
        }
    }
    None
}

/// The content of a message, without its kind.
pub(crate) fn content(kind: &str, text: &str) -> String {
    content_with(kind, text, InnerNames::Kept)
}

fn content_with(kind: &str, text: &str, inner_names: InnerNames) -> String {
    // The bytes that a program has sent are no Rust value, unlike a variant `Data`.
    let is_bytes = kind == "data" && !text.starts_with("Data");
    let text = if is_bytes { text.into() } else { in_words(text, inner_names) };
    let rest = text.strip_prefix(kind).or_else(|| text.strip_prefix(&kind.replace('-', " ")));
    let Some(rest) = rest.filter(|rest| rest.is_empty() || rest.starts_with([' ', ':'])) else {
        return text.into_owned();
    };
    let rest = rest.trim_start_matches([' ', ':']);
    let fields = rest.strip_prefix('(').and_then(|rest| rest.strip_suffix(')'));
    fields.filter(|fields| !fields.contains(") ")).unwrap_or(rest).to_owned()
}

/// The kind of a message, once, and its content.
pub(crate) fn message(kind: &str, text: &str) -> String {
    format!("{kind} {}", content(kind, text)).trim_end().to_owned()
}

fn is_type(word: &str) -> bool {
    let mut letters = word.chars();
    letters.next().is_some_and(|c| c.is_ascii_uppercase())
        && letters.next().is_some_and(|c| c.is_ascii_lowercase())
        && letters.all(|c| c.is_ascii_alphanumeric())
}

/// `ViewChange` and `view_change` become `view change`.
fn spaced(name: &str) -> String {
    let mut out = String::new();
    for letter in name.chars() {
        out.extend((letter.is_ascii_uppercase() && !out.is_empty()).then_some(' '));
        out.push(if letter == '_' { ' ' } else { letter.to_ascii_lowercase() });
    }
    out
}

/// The length of the quoted text at the start.
fn end_of_quote(text: &str) -> usize {
    let mut is_escaped = true;
    let end = text.find(|c| {
        let ends = c == '"' && !is_escaped;
        is_escaped = c == '\\' && !is_escaped;
        ends
    });
    end.map_or(text.len(), |end| end + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn debug_text_becomes_words() {
        for (debug, words) in [
            ("Vote { last_term: 4, granted: false }", "vote (last term 4, not granted)"),
            ("Reply(Ack { to: Some(n1), seen: {1: 2} })", "reply ack (to n1, seen {1: 2})"),
            (r#"Put { key: "A \"Big\" { Key" }"#, r#"put (key "A \"Big\" { Key")"#),
            ("Keep { copy: Copy { epoch: 2 } }", "keep (copy (epoch 2))"),
            ("ViewChange", "view change"),
            ("AppendEntries(AppendEntries { term: 2 })", "append entries (term 2)"),
            ("Phase1b { id: RequestId { client: c2, number: 7 } }", "phase1b (id c2#7)"),
            (
                "[Request { id: RequestId { client: c1, number: 4 }, oldest: 4, op: Get { key: 1 } }, 5]",
                "[c1#4 get (key 1), 5]",
            ),
            ("SYN (3 bytes) é)}\"", "SYN (3 bytes) é)}\""),
            (r#"{"type":"Echo"}"#, r#"{"type":"Echo"}"#),
        ] {
            assert_eq!(plain(debug), words);
        }
    }

    #[test]
    fn values_outlast_the_names_of_types_and_the_older_items_of_lists() {
        let store = "Store { key: 1, new: TaggedValue { counter: 3, value: Some(7) } }";
        assert_eq!(
            content_within("store", store, 60),
            "key 1, new tagged value (counter 3, value 7)"
        );
        assert_eq!(content_within("store", store, 35), "key 1, new (counter 3, value 7)");

        let log = "StartView { log: [(1, [5, 6]), (1, [7, 8]), (2, [9, 10])], commit: 2 }";
        assert_eq!(content_within("start-view", log, 35), "log […, (2, [9, 10])], commit 2");
    }

    #[test]
    fn the_kind_of_a_message_stands_once() {
        assert_eq!(message("election", "election"), "election");
        assert_eq!(message("pre-vote", "PreVote { term: 4 }"), "pre-vote term 4");
        assert_eq!(message("vote", "vote: term 3"), "vote term 3");
        assert_eq!(message("prepare", "prepared 3"), "prepare prepared 3");
    }
}
