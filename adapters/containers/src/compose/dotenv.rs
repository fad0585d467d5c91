//! Reads `.env` and the files of `env_file`.

use std::path::Path;

use super::node::Place;
use super::reader::Reader;
use super::variables::{self, Variables};

/// Adds the variables of a file to `found`. Values can use those of `outer`, and then those of `found`.
pub(super) fn read(
    reader: &mut Reader,
    path: &Path,
    is_raw: bool,
    outer: &[&Variables],
    found: &mut Variables,
) -> Result<(), String> {
    let text = reader.file(path)?;
    let mut place = Place { file: reader.shown(path), line: 1 };
    let mut rest = text.as_str();

    while !rest.is_empty() {
        let start = rest;
        let placed = |error: String| format!("{place}: {error}");
        if let Some((name, template)) = statement(&mut rest, is_raw).map_err(placed)? {
            // A name without a value takes that of the outer variable, if there is one.
            let value = match template {
                Some(text) => Some(
                    variables::expand(reader, &place, &[outer, &[found]].concat(), &text)
                        .map_err(placed)?,
                ),
                None => outer.iter().find_map(|scope| scope.get(name)).cloned(),
            };
            if name == super::files::LIST {
                reader.list_place = Some(place.clone());
            }
            found.extend(value.map(|value| (name.to_owned(), value)));
        }

        // A statement may span several lines.
        place.line += start[..start.len() - rest.len()].matches('\n').count();
    }
    Ok(())
}

/// Takes a line, or several if a quote spans them. In the value, a literal dollar sign is doubled.
fn statement<'a>(
    rest: &mut &'a str,
    is_raw: bool,
) -> Result<Option<(&'a str, Option<String>)>, String> {
    let text = rest.trim_start_matches([' ', '\t']);
    let line;
    (line, *rest) = text.split_once('\n').unwrap_or((text, ""));
    if line.trim().is_empty() || line.starts_with('#') {
        return Ok(None);
    }

    // In the raw format, all that follows `=` is the value.
    if is_raw {
        let (name, value) =
            line.split_once('=').map_or((line, None), |(name, value)| (name, Some(value)));
        // Docker refuses other names. Here, they follow the rules of `.env`.
        if !name.is_empty() && !name.contains([' ', '\t']) {
            return Ok(Some((name, value.map(|value| value.replace('$', "$$")))));
        }
    }

    // The name ends at `=` or `:`, and may follow the word `export`.
    let (name, value) =
        line.split_once(['=', ':']).map_or((line, None), |(name, value)| (name, Some(value)));
    let name = name.trim();
    let name = name
        .strip_prefix("export")
        .filter(|rest| rest.starts_with([' ', '\t']))
        .unwrap_or(name)
        .trim();
    if name.is_empty() || !name.chars().all(|c| c.is_alphanumeric() || "_.-[]".contains(c)) {
        return Err("the name of the variable is not valid. Write `NAME=VALUE`, or start a comment with `#`".into());
    }

    // A quoted value may continue on the next lines. Any other ends at a comment.
    let Some(raw) = value else { return Ok(Some((name, None))) };
    let value = raw.trim_start();
    let template = match value.chars().next() {
        _ if is_raw => raw.replace('$', "$$"),
        Some(quote @ ('"' | '\'')) => {
            *rest = &text[line.len() - value.len() + 1..];
            quoted(rest, quote).ok_or_else(|| {
                format!("the value of `{name}` is not closed. Add {quote} at its end")
            })?
        }
        _ => value.split(" #").next().unwrap_or(value).trim_end().to_owned(),
    };
    Ok(Some((name, Some(template))))
}

/// Takes the text up to the closing quote.
fn quoted(rest: &mut &str, quote: char) -> Option<String> {
    let mut chars = rest.chars();
    let mut text = String::new();
    loop {
        match chars.next()? {
            next if next == quote => break,
            // Both kinds of quotes can escape themselves. Only double quotes know `\$`, octal codes and control
            // characters.
            '\\' => match chars.next()? {
                next if next == quote => text.push(quote),
                '$' if quote == '"' => text += "$$",
                '0' if quote == '"' => {
                    match chars.as_str().get(..3).map(|digits| u8::from_str_radix(digits, 8)) {
                        Some(Ok(code)) => {
                            text.push(code.into());
                            chars.nth(2);
                        }
                        _ => text += "\\0",
                    }
                }
                next => match "abfnrtv\\".find(next).filter(|_| quote == '"') {
                    Some(at) => text.push(b"\x07\x08\x0C\n\r\t\x0B\\"[at].into()),
                    None => text.extend(['\\', next]),
                },
            },
            next => text.push(next),
        }
    }

    // Single quotes also keep variables from being expanded.
    *rest = chars.as_str();
    Some(if quote == '"' { text } else { text.replace('$', "$$") })
}
