//! Reads one value or one section, and turns the parser's errors into messages for people.

use super::problem::{Diagnostics, Draft, clip};
pub(super) use crate::near::plain;
use crate::near::{corrections, question};
use serde::Deserialize;
use sim_core::stored_text;
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue, Error, ValueDeserializer};

/// A value of a file, with its place.
pub(super) type Value<'t> = Spanned<DeValue<'t>>;

/// The keys of the top level. People often write them below a section by mistake.
pub(super) const TOP: [&str; 27] = [
    "format",
    "title",
    "claim",
    "protocol",
    "protocols",
    "like",
    "nodes",
    "duration",
    "settle",
    "seeds",
    "seed",
    "network",
    "costs",
    "clocks",
    "clients",
    "faults",
    "messages",
    "operations",
    "nemesis",
    "swarm",
    "expect",
    "known-failures",
    "explore",
    "regression",
    "variants",
    "sweep",
    "$schema",
];

/// The maximum number of keys with one name among which an error is searched.
const MAX_ALIKE: usize = 20;

/// Reads a value as a type, with the errors of serde.
pub(super) fn parse<'t, T: Deserialize<'t>>(value: Value<'t>) -> Result<T, Error> {
    T::deserialize(ValueDeserializer::from(value))
}

/// Reads a value, or reports what is wrong with it.
pub(super) fn read<'t, T: Deserialize<'t>>(value: Value<'t>, found: &mut Diagnostics) -> Option<T> {
    let span = value.span();
    parse(value).map_err(|error| found.say(explain(&error, span, &[]))).ok()
}

/// Reads a section in which every key is optional. If that fails, each key is read alone, so that every wrong key is
/// reported and not only the first. An error without a place belongs to the key that causes the same error alone; a
/// key that only lacks the others is not wrong. `beside` are keys of the same section that another function reads.
pub(super) fn section<'t, T>(
    name: &str,
    value: Value<'t>,
    beside: &[&str],
    read: impl Fn(Value<'t>) -> Result<T, Error>,
    found: &mut Diagnostics,
) -> Option<T> {
    let span = value.span();
    let Some(table) = value.get_ref().as_table() else {
        let wrong = Draft::at(span, format!("`{name}` is a section"));
        found.say(wrong.help(format!("write [{name}] on a line of its own and its keys below it")));
        return None;
    };

    let error = match read(value.clone()) {
        Ok(read) => return Some(read),
        Err(error) => error,
    };

    // Look for the error in an inner table: its key is the one without which the error goes away.
    let has_same_error = |rest| read(rest).is_err_and(|other| other.message() == error.message());
    if let Some(span) = inner_span(&value, &error, &has_same_error) {
        found.say(explain(&error, span, beside));
        return None;
    }

    // Read each key alone. The error of an empty section shows which message only means that other keys are missing.
    let errors_before = found.len();
    let when_empty = read(nothing()).err();
    for (key, value) in table {
        if found.full() {
            return None;
        }

        let only_key = DeTable::from_iter([(key.clone(), value.clone())]);
        let Err(key_error) = read(Spanned::new(span.clone(), DeValue::Table(only_key))) else {
            continue;
        };

        let lacks_other_keys =
            when_empty.as_ref().is_some_and(|empty| empty.message() == key_error.message());
        let is_to_blame = key_error.span().is_some() || key_error.message() == error.message();
        if is_to_blame && !lacks_other_keys {
            found.say(explain(&key_error, value.span(), beside));
        }
    }

    // If no key is wrong alone, the error is in their combination.
    if found.len() == errors_before {
        found.say(explain(&error, span, beside));
    }
    None
}

/// Finds the value of an error such as "in `after`, …". Several inner tables can have that key, and even the same
/// mistake. So it removes one key after another, until the error is gone.
fn inner_span<'t>(
    section: &Value<'t>,
    error: &Error,
    stays: &dyn Fn(Value<'t>) -> bool,
) -> Option<Range<usize>> {
    let (path, _) = error.message().strip_prefix("in `")?.split_once('`')?;
    let key = path.rsplit('.').next().filter(|_| error.span().is_none())?;
    let mut rest = section.clone();
    (0..MAX_ALIKE)
        .map_while(|_| Some((remove(&mut rest, key)?, rest.clone())))
        .find_map(|(span, rest)| (!stays(rest)).then_some(span))
}

/// Removes the first key with this name, at any depth. Returns the index of its value.
fn remove(value: &mut Value<'_>, key: &str) -> Option<Range<usize>> {
    match value.get_mut() {
        DeValue::Table(table) => match table.remove(key) {
            Some(value) => Some(value.span()),
            None => table.iter_mut().find_map(|(_, inner)| remove(inner, key)),
        },
        DeValue::Array(items) => items.iter_mut().find_map(|item| remove(item, key)),
        _ => None,
    }
}

/// An empty table, for a section that the file does not have.
pub(super) fn nothing<'t>() -> Value<'t> {
    Spanned::new(0..0, DeValue::Table(DeTable::new()))
}

/// Turns a parser's error into a message for people. An error without a place gets `span`.
pub(super) fn explain(error: &Error, span: Range<usize>, beside: &[&str]) -> Draft {
    let message = error.message().trim();
    let span = error.span().unwrap_or(span);

    if let Some((key, mut known)) = split_unknown(message, "unknown field `") {
        known.extend(beside);
        return unknown(span, "key", key, known);
    }
    if let Some((value, known)) = split_unknown(message, "unknown variant `") {
        return unknown(span, "value", value, known);
    }

    // Suggest other quotes for a value of the wrong type, which often has only too many or too few.
    let invalid =
        message.strip_prefix("invalid type: ").or(message.strip_prefix("invalid value: "));
    if let Some((got, wanted)) = invalid.and_then(|rest| rest.split_once(", expected ")) {
        let draft = Draft::at(span, format!("expected {}, found {got}", friendly(wanted)));
        return match requoted(got, friendly(wanted)) {
            Some(right) => draft.fix(right, ""),
            None => draft,
        };
    }

    // Recognize a list where a table is needed. The parser reads it as the table's values, and misses some.
    if message.starts_with("invalid length") && message.contains("expected struct") {
        return Draft::at(span, "this key takes one value, not a list").help("remove the brackets");
    }
    if let Some(missing) = message.strip_prefix("missing field ") {
        return Draft::at(span, format!("{missing} is missing"));
    }
    explain_own(message, span)
}

/// Splits the parser's message about an unknown word into that word and the known ones, which stand between backticks.
fn split_unknown<'m>(message: &'m str, prefix: &str) -> Option<(&'m str, Vec<&'m str>)> {
    let (word, rest) = message.strip_prefix(prefix)?.split_once("`, ")?;
    Some((word, rest.split('`').skip(1).step_by(2).collect()))
}

/// Explains an error of one of this project's types. Such a message has its help after a semicolon.
fn explain_own(message: &str, span: Range<usize>) -> Draft {
    let Some((what, help)) = stored_text::error_and_help(message) else {
        return Draft::at(span, message.lines().collect::<Vec<_>>().join(": "));
    };

    // The help for a percentage above 100 would add a second sign.
    if help.contains("%%") {
        return Draft::at(span, "a probability is at most 100%").fix("100%", "for all messages");
    }

    let draft = Draft::at(span, what);
    match stored_text::suggested_values(help) {
        Some(values) => values.into_iter().fold(draft, |draft, value| draft.fix(value, "")),
        None => draft.help(help),
    }
}

/// A number in quotes without them, or a number as text, if that is what the key needs.
fn requoted(got: &str, wanted: &str) -> Option<String> {
    if let Some(text) = got.strip_prefix("string \"").and_then(|text| text.strip_suffix('"')) {
        let number = wanted.contains("number") && text.parse::<f64>().is_ok_and(f64::is_finite);
        return number.then(|| text.to_owned());
    }
    let (_, value) = got.split_once('`')?;
    (wanted == "text in quotes").then(|| format!("\"{}\"", value.trim_end_matches('`')))
}

/// An unknown key or value, with a suggestion.
pub(super) fn unknown<'a>(
    span: Range<usize>,
    what: &str,
    bad: &str,
    known: impl IntoIterator<Item = &'a str>,
) -> Draft {
    let known: Vec<&str> = known.into_iter().collect();
    let draft = Draft::at(span, format!("unknown {what} `{}`", clip(bad, 60)));
    if what == "key" && TOP.contains(&bad) {
        return draft.help(match synonym(bad, &known) {
            Some(own) => format!(
                "did you mean `{own}`? The scenario's `{bad}` belongs above the first [section]"
            ),
            None => format!("`{bad}` belongs to the top level: move it above the first [section]"),
        });
    }
    draft.help(suggestion(bad, &known))
}

/// The known names that are like this one, or all of them.
pub(super) fn suggestion(bad: &str, known: &[&str]) -> String {
    match near_suggestion(bad, known) {
        Some(question) => question,
        None if known.is_empty() => "there is nothing to choose from here".into(),
        None => format!("choose from {}", known.join(", ")),
    }
}

/// The question "did you mean …?", if some known names are like this one.
pub(super) fn near_suggestion(bad: &str, known: &[&str]) -> Option<String> {
    let bad = plain(bad);
    let like = synonym(&bad, known).or_else(|| corrections(&bad, known).first().copied());
    question(&like.map_or_else(|| sharing(&bad, known), |name| vec![name]))
}

/// Suggests an event. A protocol may have more than 50 of them.
pub(super) fn event_suggestion(bad: &str, known: &[String]) -> String {
    let of = |event: &str| event.split_once(' ').map(|(verb, _)| verb.to_owned());
    let verb = of(bad);
    let known: Vec<&str> = known.iter().map(String::as_str).collect();
    let same: Vec<&str> = known.iter().copied().filter(|event| of(event) == verb).collect();
    suggestion(bad, if verb.is_some() && !same.is_empty() { &same } else { &known })
}

/// Words that other tools and books use, and the names here.
const SYNONYMS: &[(&str, &str)] = &[
    ("primary", "leader"),
    ("master", "leader"),
    ("coordinator", "leader"),
    ("backup", "a-follower"),
    ("replica", "a-follower"),
    ("partition", "cut"),
    ("network-partition", "cut"),
    ("netsplit", "cut"),
    ("split", "cut"),
    ("disconnect", "cut"),
    ("isolate", "cut"),
    ("kill", "crash"),
    ("stop", "crash"),
    ("reboot", "crash"),
    ("power-loss", "crash"),
    ("recover", "restart"),
    ("freeze", "pause"),
    ("suspend", "pause"),
    ("drop", "loss"),
    ("packet-loss", "loss"),
    ("latency", "delay"),
    ("clock-skew", "clock-jump"),
    ("probability", "rate"),
    ("duration", "for"),
    ("elected", "leads"),
    ("restarts", "boots"),
    ("starts", "boots"),
    ("servers", "nodes"),
    ("replicas", "nodes"),
    ("algorithm", "protocol"),
    ("runs", "seeds"),
    ("workload", "load"),
    ("workload", "clients"),
];

/// The names that scenario files use for a word of other tools and books: `cut` for `partition`.
pub fn usual_names(word: &str) -> impl Iterator<Item = &'static str> + use<> {
    let word = plain(word);
    SYNONYMS.iter().filter(move |(other, _)| *other == word).map(|(_, name)| *name)
}

fn synonym(bad: &str, known: &[&str]) -> Option<&'static str> {
    usual_names(bad).find(|name| known.contains(name))
}

/// Up to three known names that contain this one, or that it contains: `timeout` and `election-timeout`.
fn sharing<'a>(bad: &str, known: &[&'a str]) -> Vec<&'a str> {
    let within = |long: &str, short: &str| short.len() > 2 && long.contains(short);
    let shares = |name: &&&str| within(&plain(name), bad) || within(bad, &plain(name));
    let like: Vec<&str> = known.iter().filter(shares).copied().collect();
    if like.len() > 3 { Vec::new() } else { like }
}

/// The name of a type in messages, for its name in serde.
fn friendly(wanted: &str) -> &str {
    match wanted {
        "u8" | "u16" | "u32" | "u64" | "usize" => "a whole number, not negative",
        "i8" | "i16" | "i32" | "i64" => "a whole number",
        "f32" | "f64" => "a number",
        "a boolean" => "true or false",
        "a sequence" => "a list",
        "a string" => "text in quotes",
        other if other.starts_with("struct ") => "a table { key = value }",
        other => other,
    }
}
