//! JSON whose whole numbers stay exact. Programs make ids of 128 bits, which `serde_json` would round.

use serde::Serialize;
use serde_json::Value;
use std::fmt;

/// Starts the string that stands for a large number inside a [`Value`].
const LARGE: &str = r#""\u0000large number "#;

/// The most characters of a message or a value that reports show.
const SHOWN: usize = 300;

/// The text of a JSON value. It is empty for an operation without a result.
#[derive(Clone, Default, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Json(pub String);

impl Json {
    pub(crate) fn value(&self) -> Value {
        parse(&self.0)
    }
}

/// Traces show answers in this form.
impl fmt::Debug for Json {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&shown(&self.0))
    }
}

/// Parses a text, and keeps its large whole numbers exact. Returns null if the text is no JSON.
pub(crate) fn parse(text: &str) -> Value {
    let mut exact = String::new();
    let mut copied = 0;
    let mut at = 0;
    let bytes = text.as_bytes();

    // Put each whole number that is too large into a marked string. Skip strings, because they can contain digits.
    while at < bytes.len() {
        let start = at;
        at += 1;
        if bytes[start] == b'"' {
            at = skip_string(bytes, at);
        } else if matches!(bytes[start], b'-' | b'0'..=b'9') {
            at += bytes[at..].iter().take_while(|byte| b"0123456789+-.eE".contains(byte)).count();
            let number = &text[start..at];
            if is_too_large(number) {
                exact += &format!("{}{LARGE}{number}\"", &text[copied..start]);
                copied = at;
            }
        }
    }

    serde_json::from_str(&(exact + &text[copied..])).unwrap_or_default()
}

/// Returns the position after the closing quote of the string whose content starts at `at`.
fn skip_string(bytes: &[u8], mut at: usize) -> usize {
    while at < bytes.len() && bytes[at] != b'"' {
        at += if bytes[at] == b'\\' { 2 } else { 1 };
    }
    at + 1
}

/// Whether this is a whole number that does not fit into an `i64`.
fn is_too_large(number: &str) -> bool {
    number.len() > 18 && !number.contains(['.', 'e', 'E']) && number.parse::<i64>().is_err()
}

/// The text of a value that [`parse`] has returned.
pub(crate) fn text(value: &Value) -> String {
    let text = value.to_string();
    let mut parts = text.split(LARGE);
    let start = parts.next().unwrap_or_default().to_owned();
    parts.fold(start, |text, part| text + &part.replacen('"', "", 1))
}

/// A value whose lists and inner objects have at most this many items, and whose texts are short.
pub(crate) fn abridged(value: &Value, max: usize) -> Value {
    abridge(value, max, true)
}

fn abridge(value: &Value, max: usize, is_outer: bool) -> Value {
    let inner = |value| abridge(value, max, false);
    let more = |all: usize| Value::from(format!("{} more", all - max));
    match value {
        Value::Array(items) if items.len() > max + 1 => {
            let start = &items[..max / 2];
            let end = &items[items.len() - max / 2..];
            start
                .iter()
                .map(inner)
                .chain([more(items.len())])
                .chain(end.iter().map(inner))
                .collect()
        }
        Value::Array(items) => items.iter().map(inner).collect(),
        Value::Object(fields) => {
            let is_long = !is_outer && fields.len() > max + 1;
            let first = fields.iter().take(if is_long { max } else { usize::MAX });
            let rest = is_long.then(|| ("…".to_owned(), more(fields.len())));
            Value::Object(
                first.map(|(name, value)| (name.clone(), inner(value))).chain(rest).collect(),
            )
        }
        Value::String(text) if text.chars().count() > 10 * max + 40 => {
            String::from_iter(text.chars().take(10 * max + 40).chain(['…'])).into()
        }
        _ => value.clone(),
    }
}

/// A text of a program, for reports. Long JSON loses the middle of its long parts, so that all its fields stay.
pub(crate) fn shown(text: &str) -> String {
    let value = (text.len() > SHOWN).then(|| parse(text)).filter(|value| !value.is_null());
    let mut shorter = value
        .iter()
        .flat_map(|value| [12, 4, 2].into_iter().map(|max| self::text(&abridged(value, max))));
    let fitting = shorter.find(|text| text.chars().count() <= SHOWN);
    printable(fitting.as_deref().unwrap_or(text), SHOWN)
}

/// A text as [`shown`] gives it, for use inside a sentence. Fingerprints leave out what stands in backticks.
pub(crate) fn quoted(text: &str) -> String {
    format!("`{}`", shown(text).replace('`', "'"))
}

/// At most this many characters, and none that controls a terminal.
pub(crate) fn printable(text: &str, max: usize) -> String {
    let mut all = text.chars().map(|c| if c.is_control() { ' ' } else { c });
    let mut start: String = all.by_ref().take(max).collect();
    start.extend(all.next().map(|_| '…'));
    start
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_numbers_keep_all_digits() {
        let line =
            r#"["é\" 36893488147419103233",36893488147419103233,-36893488147419103234,1.5,7]"#;
        assert_eq!(text(&parse(line)), line);
        assert_ne!(parse("36893488147419103233"), parse("36893488147419103234"));
        assert!(
            (0..line.len()).filter_map(|end| line.get(..end)).all(|start| parse(start).is_null())
        );
    }
}
