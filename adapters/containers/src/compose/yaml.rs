//! Turns YAML into trees, with anchors, `<<` and the tags of Compose.

use std::rc::Rc;

use yaml_rust2::parser::Event;
use yaml_rust2::scanner::TScalarStyle;

use super::node::{self, Location, Node, Tag, Value};
use super::reader::{Budget, DEPTH};

/// The documents of a file.
pub(super) fn parse(text: &str, file: &Rc<str>, budget: &mut Budget) -> Result<Vec<Node>, String> {
    let events = super::syntax::events(text.to_owned(), file)?.into_iter();
    let mut builder = Builder { events, file, budget, anchors: Vec::new() };
    let mut documents = Vec::new();
    while let Some(document) = builder.node(0, false)? {
        documents.push(document);
    }
    Ok(documents)
}

struct Builder<'a> {
    events: std::vec::IntoIter<(Event, usize)>,
    file: &'a Rc<str>,
    budget: &'a mut Budget,
    anchors: Vec<Option<Node>>,
}

impl Builder<'_> {
    /// Reads the next value. Returns `None` at the end of a list, a mapping or the file.
    fn node(&mut self, depth: usize, is_key: bool) -> Result<Option<Node>, String> {
        let Some((event, line)) = self.events.next() else { return Ok(None) };
        let location = Location { file: self.file.clone(), line };

        // Count the node towards the limits on size and depth, with a flat size and no children yet.
        let (bytes, height) = (64, 0);
        self.charge(&location, (bytes, height), depth)?;

        // Read the value. An alias is a copy of its anchor, which counts towards the limits again.
        let (value, anchor, tag) = match event {
            Event::Alias(anchor) => {
                let node = self.anchors.get(anchor).cloned().flatten();
                let node = node.ok_or_else(|| {
                    format!("{location}: this alias is inside its own anchor. Remove it")
                })?;
                self.charge(&location, node.measure(), depth)?;
                return Ok(Some(node));
            }

            Event::Scalar(text, style, anchor, tag) => {
                let is_text = is_key
                    || style != TScalarStyle::Plain
                    || tag.as_ref().is_some_and(|tag| tag.suffix == "str");
                (if is_text { Value::Text(text) } else { plain(text) }, anchor, tag)
            }

            Event::SequenceStart(anchor, tag) => (self.list(depth + 1)?, anchor, tag),
            Event::MappingStart(anchor, tag) => (self.mapping(depth + 1)?, anchor, tag),
            _ => return Ok(None),
        };

        // Apply a tag of Compose, which starts with a single `!`.
        let node = match tag {
            Some(tag) if tag.handle == "!" => Self::tagged(value, location, &tag.suffix),
            _ => Node { value, location, tag: Tag::Merge },
        };

        // Keep a copy for later aliases. Anchors are numbered from 1, and 0 means that the value has none.
        if anchor > 0 {
            self.charge(&node.location, node.measure(), depth)?;
            self.anchors.resize(self.anchors.len().max(anchor + 1), None);
            self.anchors[anchor] = Some(node.clone());
        }
        Ok(Some(node))
    }

    /// Builds a node with a tag of Compose, which says how the value is merged with earlier files.
    fn tagged(value: Value, location: Location, tag: &str) -> Node {
        match tag {
            "override" => Node { value, location, tag: Tag::Override },
            "reset" => Node { value: Value::Null, location, tag: Tag::Reset },
            unknown => {
                let error = format!(
                    "unknown tag `!{unknown}`. Write `!reset` or `!override`, or quote the value"
                );
                Node { value: Value::Invalid(error), location, tag: Tag::Merge }
            }
        }
    }

    /// Reads the items up to the end of a list.
    fn list(&mut self, depth: usize) -> Result<Value, String> {
        let mut items = Vec::new();
        while let Some(item) = self.node(depth, false)? {
            items.push(item);
        }
        Ok(Value::List(items))
    }

    /// Reads the next key of a mapping. It keeps its text, even if that looks like a number or `null`.
    fn key(&mut self, depth: usize) -> Result<Option<Node>, String> {
        self.node(depth, true)
    }

    /// Reads the value after a key.
    fn value(&mut self, depth: usize) -> Result<Option<Node>, String> {
        self.node(depth, false)
    }

    fn charge(
        &mut self,
        location: &Location,
        (bytes, height): (usize, usize),
        depth: usize,
    ) -> Result<(), String> {
        if depth + height > DEPTH {
            return Err(format!(
                "{location}: the values are nested too deeply. Use at most {DEPTH} levels"
            ));
        }
        self.budget.charge(bytes).map_err(|error| format!("{location}: {error}"))
    }

    /// Reads the entries up to the end of a mapping, with those that it inherits through `<<`.
    fn mapping(&mut self, depth: usize) -> Result<Value, String> {
        let mut entries = Vec::new();
        let mut inherited = Vec::new();

        while let Some(Node { value: key, location, .. }) = self.key(depth)? {
            let (Value::Text(key), Some(node)) = (key, self.value(depth)?) else {
                return Err(format!(
                    "{location}: a key must be text. Quote values that start with a bracket"
                ));
            };
            if key != "<<" {
                entries.push((key, Node { location, ..node }));
                continue;
            }

            // `<<` names one mapping or several. Collect their entries.
            for item in node.items() {
                let Value::Map(more) = &item.value else {
                    return Err(format!(
                        "{location}: `<<` needs mappings. Write `<<: *NAME` or `<<: [*ONE, *TWO]`"
                    ));
                };
                inherited.extend_from_slice(more);
            }
        }

        // Turn a repeated key of the mapping itself into an error.
        let mut entries = node::unique(entries, |first, later| {
            let error =
                format!("this key is already in line {}. Remove one of them", first.location.line);
            *first = later.with(Value::Invalid(error));
        });

        // Add the inherited entries. The first entry with a key wins, so the mapping's own ones do.
        entries.extend(inherited);
        Ok(Value::Map(node::unique(entries, |_first, _later| {})))
    }
}

/// A scalar without quotes, as Docker Compose passes it on: `True` is `true`, `010` is `8`, and `1.10` is `1.1`.
fn plain(text: String) -> Value {
    match text.as_str() {
        "" | "~" | "null" | "Null" | "NULL" => Value::Null,
        "True" | "TRUE" | "False" | "FALSE" => Value::Text(text.to_lowercase()),
        _ => Value::Text(number(&text).unwrap_or(text)),
    }
}

fn number(text: &str) -> Option<String> {
    if !matches!(text.as_bytes(), [b'0'..=b'9' | b'+' | b'-' | b'.', ..]) {
        return None;
    }
    let text = text.replace('_', "");
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(&text);
    let (digits, radix) = match unsigned.as_bytes() {
        [b'0', b'x' | b'X', ..] => (&unsigned[2..], 16),
        [b'0', b'o' | b'O', ..] => (&unsigned[2..], 8),
        [b'0', b'b' | b'B', ..] => (&unsigned[2..], 2),
        [b'0', ..] => (unsigned, 8),
        _ => (unsigned, 10),
    };
    if let (Ok(whole), false) = (u64::from_str_radix(digits, radix), digits.starts_with('+')) {
        return Some((i128::from(whole) * if text.starts_with('-') { -1 } else { 1 }).to_string());
    }
    text.parse::<f64>()
        .ok()
        .filter(|number| number.is_finite() && number.abs() < 1e21)
        .map(|number| number.to_string())
}
