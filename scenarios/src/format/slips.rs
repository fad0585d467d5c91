//! Lines that are almost TOML: text without quotes, curly quotes, `key: value`. The parser's message names what it
//! expected; these messages show the corrected line.

use super::problem::{Diagnostics, Draft, clip};
use super::value::explain;
use std::ops::Range;
use toml::de::{DeTable, Error};

/// Bytes of a line that this module tries to repair.
const LONGEST: usize = 1_000;

/// Reports the errors of the TOML parser, at most one for each line.
pub(super) fn report(text: &str, errors: &[Error], found: &mut Diagnostics) {
    let mut reported = None;
    // The keys below a heading that appears twice are duplicates too.
    let mut heading = false;
    for error in errors {
        let span = error.span().unwrap_or(0..0);
        let duplicates = error.message() == "duplicate key";
        let known = reported.is_some_and(|end| span.start <= end);
        if known || found.full() || heading && duplicates {
            continue;
        }

        let line = line_at(text, span.start);
        reported = Some(line.end);
        heading |= duplicates && text[line.clone()].trim_start().starts_with('[');
        let written = text[line.clone()].trim_end();
        let indent = written.len() - written.trim_start().len();
        let whole = line.start + indent..line.start + written.len();

        found.say(match repaired(written) {
            _ if duplicates => duplicate(text, span),
            _ if written.trim_start().starts_with("```") => {
                Draft::at(whole, "this line is Markdown, not TOML").help("remove it")
            }
            Some((why, fixed)) => Draft::at(whole, why).help(format!("write {fixed}")),
            None => explain(error, span, &[]),
        });
    }
}

/// The line around an offset, without its end.
fn line_at(text: &str, index: usize) -> Range<usize> {
    let mut index = index.min(text.len());
    while !text.is_char_boundary(index) {
        index -= 1;
    }
    let start = text[..index].rfind('\n').map_or(0, |newline| newline + 1);
    start..text[index..].find('\n').map_or(text.len(), |newline| index + newline)
}

/// A key or a section that was there before.
fn duplicate(text: &str, span: Range<usize>) -> Draft {
    let name = clip(text.get(span.clone()).unwrap_or_default(), 60);
    let line = text[line_at(text, span.start)].trim();
    let wrong = Draft::at(span, format!("`{name}` appears twice"));
    match name.as_str() {
        "faults" | "messages" | "operations" if line.starts_with("[[") => wrong.help(format!(
            "move this entry into the list `{name} = […]` above, as `{{ key = value, … }}`"
        )),
        "faults" | "messages" | "operations" if line.starts_with('[') => {
            wrong.help(format!("write [[{name}]], with two brackets, above each of them"))
        }
        _ if line.starts_with('[') => wrong.help("write all its keys below one heading"),
        _ => wrong.help("remove one of the two"),
    }
}

/// Returns what is wrong with a line, and the line as TOML; nothing if this module cannot repair it.
fn repaired(line: &str) -> Option<(&'static str, String)> {
    let line = line.trim();
    if line.len() > LONGEST || is_toml(line) {
        return None;
    }

    // A repair is shown only if its result is valid TOML.
    let first_valid = |lines: &[String]| lines.iter().find(|line| is_toml(line)).cloned();

    // Text that was copied from a document may have curly quotes or special spaces.
    let plain = straight(line);
    if plain != line {
        let curly =
            line.contains(|letter: char| DOUBLE.contains(&letter) || SINGLE.contains(&letter));
        let why = if curly { "TOML needs straight quotes" } else { "TOML needs plain spaces" };
        return Some((why, first_valid(&[plain.clone(), quoted(&plain)])?));
    }

    if line.matches('"').count() % 2 == 1 {
        return Some(("this text has no closing quote", first_valid(&[format!("{line}\"")])?));
    }

    // Otherwise, try `=` between the key and the value, and then quotes around the value.
    let assigned = assigned(line);
    let fixed = first_valid(&[assigned.clone(), quoted(&assigned)])?;
    let why = if assigned != line {
        "TOML needs `=` between a key and its value"
    } else if fixed.contains('"') {
        "text needs quotes"
    } else {
        "TOML writes `true` and `false` in lowercase"
    };
    Some((why, fixed))
}

/// Whether a line is TOML by itself or as an item of a list.
fn is_toml(line: &str) -> bool {
    let parses = |text: &str| DeTable::parse(text).is_ok();
    parses(line) || line.starts_with('{') && parses(&format!("x = [{line}]"))
}

/// Quotes that word processors put in place of `"`.
const DOUBLE: [char; 6] = ['“', '”', '„', '‟', '«', '»'];
/// Quotes that word processors put in place of `'`.
const SINGLE: [char; 4] = ['‘', '’', '‚', '‛'];

/// The line with straight quotes and plain spaces.
fn straight(line: &str) -> String {
    let plain = |letter: char| match letter {
        letter if DOUBLE.contains(&letter) => '"',
        letter if SINGLE.contains(&letter) => '\'',
        '\u{a0}' | '\u{202f}' | '\u{3000}' => ' ',
        letter => letter,
    };
    line.chars().map(plain).collect()
}

/// `nodes: 5` as `nodes = 5`.
fn assigned(line: &str) -> String {
    let key = |text: &str| {
        let letter = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
        !text.is_empty() && text.chars().all(letter)
    };
    match line.split_once(':') {
        Some((name, value)) if key(name.trim_end()) => {
            format!("{} = {}", name.trim_end(), value.trim_start())
        }
        _ => line.to_owned(),
    }
}

/// Returns the line with quotes around every value that needs them.
fn quoted(line: &str) -> String {
    if line.starts_with('[') {
        return line.to_owned();
    }

    let mut fixed = String::new();
    let mut rest = line;
    let mut open_brackets = Vec::new();
    let mut expects_value = line.starts_with('{');
    while let Some(letter) = rest.chars().next() {
        // Put quotes around a bare value. It ends at a comment, or within brackets at the next separator.
        let is_bare_value = expects_value && !letter.is_whitespace() && !"\"'[{]".contains(letter);
        if is_bare_value {
            let ends: &[char] = if open_brackets.is_empty() { &['#'] } else { &[',', ']', '}'] };
            let (value, after) = rest.split_at(rest.find(ends).unwrap_or(rest.len()).max(1));
            fixed += &with_quotes(value);
            rest = after;
            expects_value = false;
            continue;
        }

        // Copy a quoted text or one letter unchanged.
        let length = match letter {
            '"' | '\'' => rest[1..].find(letter).map_or(rest.len(), |end| end + 2),
            _ => letter.len_utf8(),
        };
        fixed += &rest[..length];
        rest = &rest[length..];

        if matches!(letter, '[' | '{') {
            open_brackets.push(letter);
        } else if matches!(letter, ']' | '}') {
            open_brackets.pop();
        }

        // A value follows after `=`, and at the start and after each comma of a list.
        expects_value = match letter {
            '=' | '[' => true,
            ',' => open_brackets.last() == Some(&'['),
            _ => expects_value && letter.is_whitespace(),
        };
    }
    fixed
}

/// A value in quotes, unless it is a number, `true` or `false`.
fn with_quotes(value: &str) -> String {
    let bare = value.trim_end();
    let space = &value[bare.len()..];
    match bare.to_ascii_lowercase().as_str() {
        truth @ ("true" | "false") => format!("{truth}{space}"),
        other if other.replace('_', "").parse::<f64>().is_ok() => value.to_owned(),
        _ => format!("\"{bare}\"{space}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_that_are_almost_toml() {
        let fixed = |line: &str| repaired(line).map(|(_, fixed)| fixed).unwrap_or_default();
        for (line, right) in [
            ("protocol = raft", "protocol = \"raft\""),
            ("duration = 20s  # long", "duration = \"20s\"  # long"),
            ("cut = leader | rest", "cut = \"leader | rest\""),
            ("nodes: 5", "nodes = 5"),
            ("protocol: raft", "protocol = \"raft\""),
            ("pre-vote = True", "pre-vote = true"),
            ("title = “A ‘cut’ leader”", "title = \"A 'cut' leader\""),
            ("title = “A cut leader”", "title = \"A cut leader\""),
            ("title = \"A cut leader", "title = \"A cut leader\""),
            ("{ at = 1s, crash = leader },", "{ at = \"1s\", crash = \"leader\" },"),
            ("kinds = [crash, \"cut\"]", "kinds = [\"crash\", \"cut\"]"),
            ("nodes = { any = [3, 5 }", ""),
            ("[client s]", ""),
            ("=", ""),
            ("", ""),
        ] {
            assert_eq!(fixed(line), right, "{line}");
        }
    }
}
