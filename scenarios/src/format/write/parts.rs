//! Blocks of keys and values with aligned `=`, and values as TOML.

use harness::catalogue::Section;
use serde_json::Value;
use std::fmt::Write as _;
use toml_writer::{ToTomlValue as _, TomlStringBuilder};

/// A section, an entry of a list, or the keys of the top level.
pub(super) struct Block {
    header: String,
    keys: Vec<(String, String)>,
    /// Whether it is written even if it has no keys.
    stays: bool,
}

impl Block {
    pub(crate) fn top() -> Block {
        Block { header: String::new(), keys: Vec::new(), stays: false }
    }
    pub(crate) fn section(name: &str) -> Block {
        Block { header: format!("[{name}]"), keys: Vec::new(), stays: false }
    }
    pub(crate) fn element(name: &str) -> Block {
        Block { header: format!("[[{name}]]"), keys: Vec::new(), stays: true }
    }

    /// A key with a value that is TOML already.
    pub(crate) fn value(&mut self, key: &str, value: String) {
        self.keys.push((key.to_owned(), value));
    }
    pub(crate) fn text(&mut self, key: &str, text: &str) {
        self.value(key, quoted(text));
    }
    pub(crate) fn options(&mut self, keys: &Section) {
        for (key, value) in keys {
            if let Some(value) = inline(value) {
                self.value(key, value);
            }
        }
    }

    /// Writes the block, unless it has no keys.
    pub(crate) fn end(self, out: &mut String) {
        if self.keys.is_empty() && !self.stays {
            return;
        }
        if !self.header.is_empty() {
            let _ = writeln!(out, "\n{}", self.header);
        }
        let width = self.keys.iter().map(|(key, _)| key.len()).max().unwrap_or(0);
        for (key, value) in &self.keys {
            let _ = writeln!(out, "{key:width$} = {value}");
        }
    }
}

/// A text in quotes.
pub(crate) fn quoted(text: &str) -> String {
    TomlStringBuilder::new(text).as_basic().to_toml_value()
}

/// A value on one line; none for `null`, which TOML does not have.
pub(super) fn inline(value: &Value) -> Option<String> {
    Some(match value {
        Value::Null => return None,
        Value::Bool(_) | Value::Number(_) => value.to_string(),
        Value::String(text) => quoted(text),
        Value::Array(items) => {
            let items: Vec<String> = items.iter().filter_map(inline).collect();
            format!("[{}]", items.join(", "))
        }
        Value::Object(keys) => {
            let pair = |(key, value): (&String, &Value)| {
                let is_bare = !key.is_empty()
                    && key.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));
                Some(format!(
                    "{} = {}",
                    if is_bare { key.clone() } else { quoted(key) },
                    inline(value)?
                ))
            };
            let pairs: Vec<String> = keys.iter().filter_map(pair).collect();
            if pairs.is_empty() { "{}".into() } else { format!("{{ {} }}", pairs.join(", ")) }
        }
    })
}

/// A list of names, on several lines if it is long.
pub(super) fn wrapped(names: &[String]) -> String {
    let names: Vec<String> = names.iter().map(|name| quoted(name)).collect();
    let short = format!("[{}]", names.join(", "));
    if short.len() <= 90 {
        return short;
    }
    format!("[\n    {},\n]", names.join(",\n    "))
}
