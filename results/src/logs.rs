//! What matters in the log lines of real servers.

mod stack_trace;

#[doc(hidden)]
pub use crate::stored_text::exit_in;
use serde_json::Value;
pub use stack_trace::{StackReader, StackTrace};
use std::borrow::Cow;

/// The fields of a JSON line that have its message, and those that only say when and where it was written.
const MESSAGE: [&str; 4] = ["msg", "message", "@message", "event"];
const HEADER: [&str; 12] = [
    "t",
    "ts",
    "time",
    "timestamp",
    "@timestamp",
    "caller",
    "ctx",
    "svc",
    "pid",
    "hostname",
    "v",
    "stacktrace",
];

/// The starts of words that mark an error, and another event that can explain a failure.
const ERRORS: [&str; 9] =
    ["panic", "fatal", "error", "exception", "assert", "corrupt", "crash", "abort", "unrecover"];
const EVENTS: [&str; 12] = [
    "alert", "warn", "fail", "lost", "truncat", "expir", "elect", "promot", "recover", "restart",
    "rollback", "rolled",
];
/// Warnings that the simulated machine causes in each run.
const EXPECTED: [&str; 8] = [
    "maximum open files",
    "max file descriptors",
    "maxclients",
    "address family not supported",
    "ipv6",
    "errno: 97",
    "overcommit",
    "somaxconn",
];

/// How much a line says about a failure. The most comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
#[allow(missing_docs)]
pub enum Weight {
    Error,
    Event,
    Plain,
    Expected,
}

/// How much this line says about a failure.
pub fn weight(line: &str) -> Weight {
    let line = line.to_lowercase();
    let words = || line.split(|letter: char| !letter.is_alphanumeric());
    let has =
        |starts: &[&str]| words().any(|word| starts.iter().any(|start| word.starts_with(start)));
    let is_error = |word: &str| {
        ["err", "ftl"].contains(&word) || word.ends_with("error") || word.ends_with("exception")
    };
    match () {
        () if EXPECTED.iter().any(|part| line.contains(part)) => Weight::Expected,
        () if has(&ERRORS) || words().any(is_error) => Weight::Error,
        () if has(&EVENTS) => Weight::Event,
        () => Weight::Plain,
    }
}

/// Whether a line has this value, and not only in a time, an address or a version. It can be a part of a key.
pub fn has_value(line: &str, value: &str) -> bool {
    let mut words = line.split(|c: char| !c.is_alphanumeric() && !".:-_".contains(c));
    words.any(|word| {
        let is_key = value.len() >= 4 && word.starts_with(char::is_alphabetic);
        word.trim_matches(['.', ':']) == value
            || is_key
                && (word.split(':').any(|part| part == value)
                    || word.split([':', '-', '_', '.']).any(|part| part == value))
    })
}

/// Of a JSON line: its message, and then its other fields. Any other line stays as it is.
pub fn message(line: &str) -> Cow<'_, str> {
    let Some(Value::Object(mut fields)) =
        line.starts_with('{').then(|| serde_json::from_str(line).ok()).flatten()
    else {
        return line.into();
    };
    let Some(Value::String(mut text)) = MESSAGE.iter().find_map(|key| fields.remove(*key)) else {
        return line.into();
    };
    for (key, value) in fields.iter().filter(|(key, _)| !HEADER.contains(&key.as_str())) {
        text +=
            &format!(" {key}={}", value.as_str().map_or_else(|| value.to_string(), str::to_owned));
    }
    text.replace(char::is_control, " ").into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_start_of_a_word_counts() {
        let lines = [
            "[ERROR] no space",
            "KeyError: 7",
            "elected n1",
            "selecting a default",
            "Warning: no IPv6",
        ];
        assert_eq!(
            lines.map(weight),
            [Weight::Error, Weight::Error, Weight::Event, Weight::Plain, Weight::Expected]
        );
    }

    #[test]
    fn the_message_of_a_json_line_comes_first() {
        assert_eq!(
            message(r#"{"t":{"$date":"x"},"index":7,"msg":"Roll\nback"}"#),
            "Roll back index=7"
        );
        assert_eq!(message("{ no JSON"), "{ no JSON");
    }
}
