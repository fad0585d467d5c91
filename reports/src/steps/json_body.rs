//! The JSON body of a program's message in a few words: the fields that matter, without the numbers that only connect
//! a reply with its request.

use crate::words::cut;
use results::CompactSort;
use serde_json::value::RawValue;
use std::collections::BTreeMap;

/// The maximum length of one value, and of all fields.
const VALUE: usize = 60;
const ALL: usize = 140;

type Fields<'a> = BTreeMap<String, &'a RawValue>;

/// The object at the start of a text, and the remark that follows it.
fn read(text: &str) -> Option<(Fields<'_>, &str)> {
    let mut objects = serde_json::Deserializer::from_str(text).into_iter::<Fields<'_>>();
    let fields = objects.next()?.ok()?;
    Some((fields, &text[objects.byte_offset()..]))
}

/// `{"type":"error","in_reply_to":3,"code":11}` becomes `code 11`. None if the text starts with no JSON object.
pub(crate) fn fields(text: &str) -> Option<String> {
    let (fields, remark) = read(text)?;
    let matters = |name: &str| !["type", "msg_id", "in_reply_to"].contains(&name);
    let mut shown = Vec::from_iter(fields.iter().filter(|(name, _)| matters(name)));
    // A long list must not push the short fields out.
    shown.compact_sort_by_key(|(name, value)| (*name != "key", value.get().len() > VALUE / 2));
    let field = |(name, value): (&String, &&RawValue)| {
        format!("{} {}", name.escape_debug(), ends(value.get(), VALUE))
    };
    Some(cut(&Vec::from_iter(shown.into_iter().map(field)).join(", "), ALL) + remark)
}

/// The type of a body, and its [`fields`].
pub(crate) fn with_type(text: &str) -> Option<String> {
    let kind = read(text)?.0.get("type")?.get().trim_matches('"').to_owned();
    let fields = fields(text)?;
    Some(if fields.is_empty() { kind } else { format!("{kind}, {fields}") })
}

/// The result of an operation, in at most this many characters.
pub(crate) fn result(text: &str, max: usize) -> String {
    let is_reply = read(text).is_some_and(|(fields, _)| fields.contains_key("in_reply_to"));
    if let Some(words) = with_type(text).filter(|_| is_reply) {
        return cut(&words, max);
    }

    let is_json = serde_json::from_str::<&RawValue>(text).is_ok();
    if is_json { ends(text, max) } else { cut(text, max) }
}

/// A long list loses its middle, because its newest items are last.
fn ends(value: &str, max: usize) -> String {
    let length = value.chars().count();
    if length <= max || !value.starts_with(['[', '{']) {
        return cut(value, max);
    }
    let start: String = value.chars().take(max / 2).collect();
    let end: String = value.chars().skip(length + 2 - max / 2).collect();
    let start = start.rsplit_once(',').map_or(start.as_str(), |(whole, _)| whole);
    let end = end.split_once(',').map_or(end.as_str(), |(_, whole)| whole);
    format!("{start},…,{end}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_fields_that_matter_are_shown() {
        let error = r#"{"type": "error", "in_reply_to": 3, "text": "it is full", "code": 11}"#;
        assert_eq!(with_type(error).unwrap(), r#"error, code 11, text "it is full""#);
        let old = r#"{"in_reply_to":58,"type":"read_ok","value":36893488147419103233} (old)"#;
        assert_eq!(fields(old).unwrap(), "value 36893488147419103233 (old)");
        assert_eq!(fields("Vote { term: 4 }"), None);
    }

    #[test]
    fn a_long_list_keeps_both_ends_and_follows_the_short_fields() {
        let body = serde_json::json!({ "entries": Vec::from_iter(100..200), "term": 4 });
        assert_eq!(
            fields(&body.to_string()).unwrap(),
            "term 4, entries [100,101,102,103,104,105,106,…,194,195,196,197,198,199]"
        );
    }
}
