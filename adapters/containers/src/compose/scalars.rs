//! The small formats inside values: flags, times, ports and command lines.

use std::time::Duration;

pub(super) fn flag(text: &str) -> Option<bool> {
    match text.to_lowercase().as_str() {
        "true" | "yes" | "y" | "on" => Some(true),
        "false" | "no" | "n" | "off" => Some(false),
        _ => None,
    }
}

/// A time such as `1m30s` or `0.5s`.
pub(super) fn duration(mut text: &str) -> Option<Duration> {
    if text == "0" {
        return Some(Duration::ZERO);
    }

    // Add up the parts. Each is a number with a unit.
    let is_number = |c: char| c.is_ascii_digit() || c == '.';
    let mut total = 0.0;
    loop {
        let (number, rest) = text.split_at(text.find(|c| !is_number(c))?);
        let unit;
        (unit, text) = rest.split_at(rest.find(is_number).unwrap_or(rest.len()));

        let nanoseconds = match unit {
            "ns" => 1.0,
            "us" | "µs" | "μs" => 1e3,
            "ms" => 1e6,
            "s" => 1e9,
            "m" => 60e9,
            "h" => 3600e9,
            "d" => 86_400e9,
            "w" => 604_800e9,
            _ => return None,
        };

        total += number.parse::<f64>().ok()? * nanoseconds;
        if text.is_empty() {
            return (total < i64::MAX as f64).then(|| Duration::from_nanos(total.round() as u64));
        }
    }
}

/// The container's TCP ports in a text such as `127.0.0.1:8000-8001:80-81/tcp`.
pub(super) fn ports(text: &str) -> Option<Vec<u16>> {
    let inner = text.rsplit(':').next()?;
    let (range, protocol) = inner.split_once('/').unwrap_or((inner, "tcp"));
    let (first, last) = range.split_once('-').unwrap_or((range, range));
    let range = first.parse().ok()?..=last.parse().ok()?;
    match protocol.to_lowercase().as_str() {
        _ if range.is_empty() => None,
        "tcp" | "" => Some(range.collect()),
        "udp" | "sctp" => Some(Vec::new()),
        _ => None,
    }
}

/// Splits a command line as Docker Compose does, and returns the operator at which it stopped, if any.
///
/// A shell differs: here `#` starts no comment, and a backslash in double quotes escapes any character.
pub(super) fn words(line: &str) -> Option<(Vec<String>, Option<char>)> {
    let mut words = Vec::new();
    let mut word = None::<String>;
    let mut quote = None;
    let mut chars = line.chars();
    while let Some(next) = chars.next() {
        match (next, quote) {
            // A backslash escapes the next character, except in single quotes.
            ('\\', None | Some('"')) => word.get_or_insert_default().push(match chars.next()? {
                'n' => '\n',
                't' => '\t',
                other => other,
            }),

            // Quotes start a word, even an empty one.
            ('"' | '\'', None) => {
                quote = Some(next);
                word.get_or_insert_default();
            }
            ('"' | '\'', Some(open)) if open == next => quote = None,

            // Nothing runs a substitution, but it stays one word.
            ('`' | '(', None) | ('`', Some('`')) | (')', Some('(')) => {
                quote = quote.xor(Some(next));
                word.get_or_insert_default().push(next);
            }

            // A blank ends the word, and an operator the command. A number before `>` belongs to the operator.
            (' ' | '\t' | '\r' | '\n', None) => words.extend(word.take()),
            (';' | '&' | '|' | '<' | '>', None) => {
                words.extend(word.filter(|word| next != '>' || word.parse::<u32>().is_err()));
                return Some((words, Some(next)));
            }
            _ => word.get_or_insert_default().push(next),
        }
    }
    words.extend(word);
    quote.is_none().then_some((words, None))
}
