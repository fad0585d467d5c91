//! Replaces `$NAME` and all forms of `${NAME}` in a text.

use std::collections::BTreeMap;

use super::node::Location;
use super::reader::{DEPTH, Reader};

pub(super) type Variables = BTreeMap<String, String>;

pub(super) const WHERE_TO_SET: &str = "Set it in `server.values` or in `.env`";

/// Fills in the variables. The first of `sources` that has a name decides.
pub(super) fn expand(
    reader: &mut Reader,
    location: &Location,
    sources: &[&Variables],
    text: &str,
) -> Result<String, String> {
    Expansion { reader, location, sources }.text(text, 0)
}

struct Expansion<'a> {
    reader: &'a mut Reader,
    location: &'a Location,
    sources: &'a [&'a Variables],
}

impl Expansion<'_> {
    fn text(&mut self, mut text: &str, depth: usize) -> Result<String, String> {
        if depth > DEPTH {
            return Err(format!("the variables are nested too deeply. Use at most {DEPTH} levels"));
        }

        let mut result = String::new();
        while let Some((before, rest)) = text.split_once('$') {
            result += before;
            let (name, after) = split_name(rest);
            if let Some(inner) = rest.strip_prefix('{') {
                let end = closing(inner)
                    .ok_or("`${` is not closed. Add `}`, or write `$$` for a dollar sign")?;
                result += &self.variable(&inner[..end], depth)?;
                text = &inner[end + 1..];
            } else if name.is_empty() {
                result.push('$');
                text = rest.strip_prefix('$').unwrap_or(rest);
            } else {
                result += &self.variable(name, depth)?;
                text = after;
            }
        }
        Ok(result + text)
    }

    /// Returns the value for the text between two braces, such as `NAME` or `NAME:-DEFAULT`.
    fn variable(&mut self, inner: &str, depth: usize) -> Result<String, String> {
        let invalid = || {
            let inner = inner.escape_debug();
            format!(
                "`${{{inner}}}` is not valid. Write `${{NAME}}`, `${{NAME:-DEFAULT}}`, or `$$` for a dollar sign"
            )
        };

        // Look up the name, and count its value towards the limit on the size of a project.
        let (name, rest) = split_name(inner);
        if name.is_empty() {
            return Err(invalid());
        }
        let value = self.sources.iter().find_map(|source| source.get(name));
        self.reader.budget.charge(value.map_or(0, String::len))?;

        // Without an operator, use the value as it is.
        if rest.is_empty() {
            if value.is_none() {
                // In a file of variables, the supposed name can be a part of a password.
                let note = match self.reader.is_in_variables {
                    true => "a value names a variable that is not set, so that part is empty. To keep a `$`, put the \
                             value in single quotes".into(),
                    false => format!("the variable `{name}` is not set, so it is empty. {WHERE_TO_SET}"),
                };
                self.reader.note(self.location, note);
            }
            return Ok(value.cloned().unwrap_or_default());
        }

        // Split off the operator. With a colon before it, an empty value counts as not set.
        let (rest, value) = match rest.strip_prefix(':') {
            Some(rest) => (rest, value.filter(|value| !value.is_empty())),
            None => (rest, value),
        };
        let (operator, word) = rest.split_at_checked(1).ok_or_else(invalid)?;

        // Apply it: the word is a default after `-`, a replacement after `+`, and an error message after `?`.
        match (operator, value) {
            ("-" | "?", Some(value)) => Ok(value.clone()),
            ("-", None) | ("+", Some(_)) => self.text(word, depth + 1),
            ("+", None) => Ok(String::new()),
            ("?", None) => {
                let reason = self.text(word, depth + 1)?;
                let reason =
                    if reason.is_empty() { reason } else { format!(" ({})", reason.trim()) };
                Err(format!("the variable `{name}` needs a value{reason}. {WHERE_TO_SET}"))
            }
            _ => Err(invalid()),
        }
    }
}

fn split_name(text: &str) -> (&str, &str) {
    let is_part = |(at, byte): &(usize, u8)| {
        byte.is_ascii_alphabetic() || *byte == b'_' || *at > 0 && byte.is_ascii_digit()
    };
    text.split_at(text.bytes().enumerate().take_while(is_part).count())
}

/// The position of the brace that closes a variable. A default can contain pairs of braces.
fn closing(text: &str) -> Option<usize> {
    let mut open = 0;
    for (at, byte) in text.bytes().enumerate() {
        match byte {
            b'}' if open == 0 => return Some(at),
            b'}' => open -= 1,
            b'{' => open += 1,
            _ => {}
        }
    }
    text.rfind('}')
}
