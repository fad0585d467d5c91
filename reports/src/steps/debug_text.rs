//! Rust's debug text in plain words. Most types of messages, timers and records have no other text.

use std::borrow::Cow;

/// `Vote { last_term: 4, granted: false }` becomes `vote (last term 4, not granted)`. Quoted text and JSON stay as they
/// are, and so does text without the name of a type.
pub(crate) fn plain(text: &str) -> Cow<'_, str> {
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

            // `Vote { ` becomes `vote (`.
            _ if is_type(word) && after.starts_with(" { ") => {
                // Leave out the name of the type if it only repeats the name of its field.
                let name = spaced(word) + " ";
                let is_repeated =
                    out.strip_suffix(&name).is_some_and(|rest| rest.ends_with([' ', '(']));
                out += &format!("{}(", if in_fields && is_repeated { "" } else { &name });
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
                    out += &format!("not {name}");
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

/// The content of a message, without its kind.
pub(crate) fn content(kind: &str, text: &str) -> String {
    // The bytes that a program has sent are no Rust value, unlike a variant `Data`.
    let is_bytes = kind == "data" && !text.starts_with("Data");
    let text = if is_bytes { text.into() } else { plain(text) };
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
        && letters.all(|c| c.is_ascii_alphabetic())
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
            ("SYN (3 bytes) é)}\"", "SYN (3 bytes) é)}\""),
            (r#"{"type":"Echo"}"#, r#"{"type":"Echo"}"#),
        ] {
            assert_eq!(plain(debug), words);
        }
    }

    #[test]
    fn the_kind_of_a_message_stands_once() {
        assert_eq!(message("election", "election"), "election");
        assert_eq!(message("pre-vote", "PreVote { term: 4 }"), "pre-vote term 4");
        assert_eq!(message("vote", "vote: term 3"), "vote term 3");
        assert_eq!(message("prepare", "prepared 3"), "prepare prepared 3");
    }
}
