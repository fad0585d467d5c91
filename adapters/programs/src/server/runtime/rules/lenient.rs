//! Reads a line of rules that is not quite JSON. Its details must never cost its verdict.

use serde_json::{Map, Value};

pub(crate) fn parse(text: &str) -> Option<Map<String, Value>> {
    let read = |text: &str| match serde_json::from_str(text) {
        Ok(Value::Object(line)) => Some(line),
        _ => None,
    };
    read(text).or_else(|| {
        let text = repaired(text);
        read(&text).or_else(|| read(&without_details(&text)?))
    })
}

/// Python writes numbers that JSON does not have, and half of a UTF-16 pair for a byte that is not UTF-8.
fn repaired(text: &str) -> String {
    let mut all = String::new();
    let mut rest = text;
    let mut is_in_text = false;
    let half = |text: &str| u16::from_str_radix(text.strip_prefix("\\u")?.get(..4)?, 16).ok();
    while let Some(first) = rest.chars().next() {
        let number = ["-Infinity", "Infinity", "NaN"]
            .into_iter()
            .find(|word| !is_in_text && rest.starts_with(word));
        let (length, replacement) = match (number, half(rest)) {
            (Some(word), _) => (word.len(), Some("null")),
            (_, Some(0xd800..0xdc00)) if matches!(half(&rest[6..]), Some(0xdc00..0xe000)) => {
                (12, None)
            }
            (_, Some(0xd800..0xe000)) => (6, Some("\u{fffd}")),
            _ if rest.starts_with("\\\\") || rest.starts_with("\\\"") => (2, None),
            _ => (first.len_utf8(), first.is_control().then_some(" ")),
        };
        is_in_text ^= first == '"';
        all += replacement.unwrap_or(&rest[..length]);
        rest = &rest[length..];
    }
    all
}

/// They may be nested too deeply, have a number that is too large, or end with the limit of a line.
fn without_details(text: &str) -> Option<String> {
    let (before, rest) = text.split_once("\"details\"")?;
    let mut bytes = rest.bytes().enumerate();
    let mut depth = 0;
    let mut is_in_text = false;
    let after = loop {
        let Some((index, byte)) = bytes.next() else { break "}}" };
        match byte {
            b'\\' => _ = bytes.next(),
            b'"' => is_in_text = !is_in_text,
            _ if is_in_text => {}
            b',' | b'}' if depth == 0 => break &rest[index..],
            b'{' | b'[' => depth += 1,
            b'}' | b']' => depth -= 1,
            _ => {}
        }
    };
    Some(format!("{before}\"details\":null{after}"))
}
