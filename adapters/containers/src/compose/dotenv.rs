//! Reads `.env` and the files of `env_file`.

use std::path::Path;

use super::node::Location;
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
    let mut location = Location { file: reader.shown(path), line: 1 };
    let mut rest = text.as_str();

    while !rest.is_empty() {
        let start = rest;
        let placed = |error: String| format!("{location}: {error}");
        if let Some((name, template)) = take_statement(&mut rest, is_raw).map_err(placed)? {
            // Expand the variables in the value. A name without a value takes that of the outer variable, if any.
            let value = match template {
                Some(text) => {
                    let scopes = [outer, &[found]].concat();
                    reader.is_in_variables = true;
                    let value = variables::expand(reader, &location, &scopes, &text);
                    reader.is_in_variables = false;
                    Some(value.map_err(placed)?)
                }
                None => outer.iter().find_map(|scope| scope.get(name)).cloned(),
            };
            if let Some(value) = value {
                reader.secrets.push((name.to_owned(), value.clone()));
                found.insert(name.to_owned(), value);
            }

            // Remember where `COMPOSE_FILE` is set, for later messages about it.
            if name == super::files::LIST {
                reader.list_location = Some(location.clone());
            }
        }

        // Count the lines that were taken, because a statement may span several.
        location.line += start[..start.len() - rest.len()].matches('\n').count();
    }
    Ok(())
}

/// Takes a line, or several if a quote spans them. Returns the name and the value, or `None` for a line without them.
/// A literal dollar sign in the value is doubled, so that it is not expanded later.
fn take_statement<'a>(
    rest: &mut &'a str,
    is_raw: bool,
) -> Result<Option<(&'a str, Option<String>)>, String> {
    let text = rest.trim_start_matches([' ', '\t']);
    let (line, after) = text.split_once('\n').unwrap_or((text, ""));
    *rest = after;
    if line.trim().is_empty() || line.starts_with('#') {
        return Ok(None);
    }

    // In the raw format, take all that follows `=` as the value. Docker refuses an empty name or one with blanks; here,
    // such a line follows the rules below.
    if is_raw {
        let (name, value) = split_value(line, &['=']);
        if !name.is_empty() && !name.contains([' ', '\t']) {
            return Ok(Some((name, value.map(|value| value.replace('$', "$$")))));
        }
    }

    let (name, raw) = split_value(line, &['=', ':']);
    let name = variable_name(name)?;
    let Some(raw) = raw else { return Ok(Some((name, None))) };

    // Read a quoted value up to its closing quote, which may be on a later line. Any other value ends at a comment.
    let value = raw.trim_start();
    let template = match value.chars().next() {
        _ if is_raw => raw.replace('$', "$$"),
        Some(quote @ ('"' | '\'')) => {
            let after_quote = line.len() - value.len() + 1;
            *rest = &text[after_quote..];
            take_quoted(rest, quote).ok_or_else(|| {
                format!("the value of `{name}` is not closed. Add {quote} at its end")
            })?
        }
        _ => value.split(" #").next().unwrap_or(value).trim_end().to_owned(),
    };
    Ok(Some((name, Some(template))))
}

/// Splits a line at its first separator. Without one, the line is a name without a value.
fn split_value<'a>(line: &'a str, separators: &[char]) -> (&'a str, Option<&'a str>) {
    match line.split_once(separators) {
        Some((name, value)) => (name, Some(value)),
        None => (line, None),
    }
}

/// Checks the name of a variable, and returns it without blanks and without the word `export`.
fn variable_name(text: &str) -> Result<&str, String> {
    let mut name = text.trim();
    if let Some(rest) = name.strip_prefix("export")
        && rest.starts_with([' ', '\t'])
    {
        name = rest.trim();
    }
    if name.is_empty() || !name.chars().all(|c| c.is_alphanumeric() || "_.-[]".contains(c)) {
        return Err("the name of the variable is not valid. Write `NAME=VALUE`, or start a comment with `#`".into());
    }
    Ok(name)
}

/// Takes the text up to the closing quote. Returns `None` if there is no such quote.
fn take_quoted(rest: &mut &str, quote: char) -> Option<String> {
    let mut chars = rest.chars();
    let mut text = String::new();
    loop {
        match chars.next()? {
            next if next == quote => break,
            // Both kinds of quotes can escape themselves. Only double quotes know other escapes.
            '\\' => match chars.next()? {
                escaped if escaped == quote => text.push(quote),
                escaped if quote == '"' => unescape(escaped, &mut chars, &mut text),
                escaped => text.extend(['\\', escaped]),
            },
            next => text.push(next),
        }
    }
    *rest = chars.as_str();

    // Double the dollar signs in single quotes, so that they are not expanded.
    Some(if quote == '"' { text } else { text.replace('$', "$$") })
}

/// Adds what a backslash and `escaped` mean in double quotes. An octal code takes three digits from `rest`.
fn unescape(escaped: char, rest: &mut std::str::Chars<'_>, text: &mut String) {
    match escaped {
        '$' => *text += "$$",
        '0' => match rest.as_str().get(..3).map(|digits| u8::from_str_radix(digits, 8)) {
            Some(Ok(code)) => {
                text.push(code.into());
                rest.nth(2);
            }
            _ => *text += "\\0",
        },
        'a' => text.push('\x07'),
        'b' => text.push('\x08'),
        'f' => text.push('\x0C'),
        'n' => text.push('\n'),
        'r' => text.push('\r'),
        't' => text.push('\t'),
        'v' => text.push('\x0B'),
        '\\' => text.push('\\'),
        other => text.extend(['\\', other]),
    }
}
