//! The state of a node in parts, so that two states can be compared. A protocol writes its state as JSON, as Rust's
//! debug text, or as a list with commas.

use crate::steps::debug_text::plain;
use results::CompactSort;
use serde::Serialize;
use serde_json::value::RawValue;
use std::collections::BTreeMap;

/// A state has at most this many parts. The last one takes the rest.
const MAX_PARTS: usize = 40;
/// The same for the items of a map or a list.
const MAX_ITEMS: usize = 1_000;
/// How many levels of a state in JSON are divided into fields, and the length from which a value stands last.
const DEPTH: usize = 3;
const LONG_VALUE: usize = 60;

/// A part of a state, before and after a step. It is empty in a state that lacks it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Field {
    /// The words with which both values start.
    pub name: String,
    pub before: String,
    pub after: String,
}

impl Field {
    fn new(before: &str, after: &str) -> Field {
        // The name is the words with which both texts start.
        let mut length = 0;
        for (old, new) in before.split_inclusive(' ').zip(after.split_inclusive(' ')) {
            let is_word =
                old.chars().all(|letter| letter.is_alphabetic() || " -_.".contains(letter));
            if old != new
                || !old.ends_with(' ')
                || !is_word && before == after
                || old.contains(['[', '(', '{'])
            {
                break;
            }
            length += old.len();
        }

        // In `no vote`, the last word is no value.
        if before == after && before[length..].chars().all(char::is_alphabetic) {
            length = 0;
        }

        let name = before[..length].trim_end().to_owned();
        Field { name, before: before[length..].to_owned(), after: after[length..].to_owned() }
    }

    pub(crate) fn has_changed(&self) -> bool {
        self.before != self.after
    }

    /// `commit 8 → 0`.
    pub(crate) fn change(&self) -> String {
        let Field { name, before, after } = self;
        match (before.is_empty(), after.is_empty()) {
            (true, _) => format!("now {after}"),
            (_, true) => format!("drops `{before}`"),
            _ => {
                let (before, after) = without_long_end(before, after);
                let (before, after) =
                    (without_shared(before, after), without_shared(after, before));
                format!("{name} {before} → {after}").trim_start().to_owned()
            }
        }
    }
}

/// Two values that differ only before their first colon lose what follows it.
fn without_long_end<'a>(before: &'a str, after: &'a str) -> (&'a str, &'a str) {
    match (before.split_once(": "), after.split_once(": ")) {
        (Some((old, end)), Some((new, same))) if end == same && !old.contains(['[', '(', '{']) => {
            (old, new)
        }
        _ => (before, after),
    }
}

/// A long map or list with `…` in the place of the items that the other one has too. A caption has no room for them.
fn without_shared(value: &str, other: &str) -> String {
    let (Some(own), Some(others)) = (items(value), items(other)) else { return value.to_owned() };
    if value.len().max(other.len()) <= LONG_VALUE {
        return value.to_owned();
    }

    // Lists that differ only in their order or in repetitions must stay whole.
    let is_shared = |item: &String| own.contains(item) && others.contains(item);
    if own.iter().chain(&others).all(is_shared) {
        return value.to_owned();
    }

    let mut shown = Vec::from_iter(own.iter().map(|item| if is_shared(item) { "…" } else { item }));
    shown.dedup();
    format!("{}{}{}", &value[..1], shown.join(", "), &value[value.len() - 1..])
}

/// The items of a map, a set or a list.
fn items(value: &str) -> Option<Vec<String>> {
    let inside = |open: char, close: char| value.strip_prefix(open)?.strip_suffix(close);
    Some(split(inside('{', '}').or(inside('[', ']'))?, MAX_ITEMS))
}

/// The parts of two states, side by side.
pub(crate) fn compare(before: &str, after: &str) -> Vec<Field> {
    let mut old = Vec::from_iter(parts(before).into_iter().map(Some));
    let new = parts(after);

    // Equal parts belong together, then those that start alike or share a word, then those at the same index.
    // In JSON, each part starts with its name.
    let all = [Likeness::Equal, Likeness::FirstWord, Likeness::AnyWord, Likeness::Place];
    let mut partners = vec![None; new.len()];
    for likeness in if after.starts_with('{') { &all[..2] } else { &all } {
        for (index, part) in new.iter().enumerate() {
            let fits = |other: &usize| {
                old[*other].as_ref().is_some_and(|old| likeness.holds(old, part, *other == index))
            };
            if partners[index].is_none()
                && let Some(other) = (0..old.len()).find(fits)
            {
                partners[index] = old[other].take();
            }
        }
    }

    // A part without a partner is new, or is gone.
    let mut fields = Vec::new();
    for (partner, part) in partners.into_iter().zip(&new) {
        fields.push(Field::new(&partner.unwrap_or_default(), part));
    }
    fields.extend(old.iter().flatten().map(|part| Field::new(part, "")));
    fields
}

#[derive(Clone, Copy)]
enum Likeness {
    Equal,
    FirstWord,
    AnyWord,
    Place,
}

impl Likeness {
    fn holds(self, old: &str, new: &str, is_same_place: bool) -> bool {
        match self {
            Likeness::Equal => old == new,
            Likeness::FirstWord => {
                old.split(' ').next() == new.split(' ').next() && !old.starts_with("no ")
            }
            Likeness::AnyWord => share_a_word(old, new),
            Likeness::Place => is_same_place,
        }
    }
}

/// Whether two texts have a word in common. Only its first letters count, so that `voted` is like `vote`.
fn share_a_word(text: &str, other: &str) -> bool {
    fn stems(text: &str) -> impl Iterator<Item = &str> {
        text.split(|letter: char| !letter.is_alphabetic()).filter_map(|word| word.get(..4))
    }
    stems(text).any(|stem| stems(other).any(|known| known == stem))
}

/// A state without the nested fields that are as they were at the `start`. Most of these are the node's options.
pub(crate) fn without_constants(state: &str, start: &str) -> String {
    let (Some(mut fields), Some(first)) = (json_fields(state, DEPTH), json_fields(start, DEPTH))
    else {
        return without_constant_structures(state, start);
    };

    fields.retain(|field| !field.0.contains('.') || !first.contains(field));
    if fields.is_empty() { in_words(state) } else { list(&fields) }
}

/// The same for a state in Rust's debug text. Any other text stays whole.
fn without_constant_structures(state: &str, start: &str) -> String {
    if !is_struct(state) {
        return in_words(state);
    }

    // The set of planted bugs is such a structure, too.
    let first = parts(start);
    let mut fields = parts(state);
    fields.retain(|field| {
        !first.contains(field) || !field.contains('(') && !field.starts_with("bugs ")
    });
    if fields.is_empty() { in_words(state) } else { fields.join(", ") }
}

/// Whether a state is the debug text of a structure with named fields.
fn is_struct(state: &str) -> bool {
    state.ends_with(" }") && state.split(' ').nth(1) == Some("{")
}

/// The names and values of a structure in JSON. The fields of inner structures get names such as `log.commit`.
fn json_fields(json: &str, depth: usize) -> Option<Vec<(String, String)>> {
    let object = serde_json::from_str::<BTreeMap<String, &RawValue>>(json).ok()?;
    if depth == 0
        || object.is_empty()
        || !object.keys().all(|name| name.starts_with(char::is_alphabetic))
    {
        return None;
    }

    let mut fields = Vec::new();
    for (name, value) in object {
        match json_fields(value.get(), depth - 1) {
            Some(inner) => fields
                .extend(inner.into_iter().map(|(end, value)| (format!("{name}.{end}"), value))),
            None => fields.push((name, value.get().to_owned())),
        }
    }

    // A long list must not push the short fields out.
    fields.compact_sort_by_key(|(_, value)| value.len() > LONG_VALUE);
    Some(fields)
}

fn list(fields: &[(String, String)]) -> String {
    Vec::from_iter(fields.iter().map(|(name, value)| format!("{name} {value}"))).join(", ")
}

/// A state in plain words.
fn in_words(state: &str) -> String {
    if let Some(fields) = json_fields(state, DEPTH) {
        return list(&fields);
    }

    // The name of the node's type says nothing.
    let text = plain(state);
    let fields = text.split_once('(').and_then(|(_, rest)| rest.strip_suffix(')'));
    fields.filter(|_| is_struct(state)).unwrap_or(&text).to_owned()
}

/// Divides a state at the commas and semicolons outside of brackets and quotes.
fn parts(state: &str) -> Vec<String> {
    split(&in_words(state), MAX_PARTS)
}

/// Divides a text in the same way, into at most this many parts. The last one takes the rest.
fn split(text: &str, max: usize) -> Vec<String> {
    let mut parts = Vec::new();
    let mut start = 0;
    let mut depth = 0_usize;
    let mut is_quoted = false;
    for (at, letter) in text.char_indices() {
        match letter {
            '"' => is_quoted = !is_quoted,
            _ if is_quoted => {}
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth = depth.saturating_sub(1),
            ',' | ';' if depth == 0 && parts.len() + 1 < max => {
                parts.push(text[start..at].trim().to_owned());
                start = at + 1;
            }
            _ => {}
        }
    }
    parts.push(text[start..].trim().to_owned());

    parts.retain(|part| !part.is_empty());
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    fn changes(before: &str, after: &str) -> Vec<String> {
        compare(before, after)
            .iter()
            .filter(|field| field.has_changed())
            .map(Field::change)
            .collect()
    }

    #[test]
    fn each_form_of_a_state_gives_the_same_change() {
        assert_eq!(changes("term 1, log [1, 2]", "term 2, log [1, 2]"), ["term 1 → 2"]);
        assert_eq!(
            changes(r#"{"term":1,"id":"a, b"}"#, r#"{"term":2,"id":"a, b"}"#),
            ["term 1 → 2"]
        );
        assert_eq!(changes("Node { term: 1, id: 7 }", "Node { term: 2, id: 7 }"), ["term 1 → 2"]);
    }

    #[test]
    fn inner_structures_are_divided_too() {
        let start = r#"{"log":{"commit":0},"options":{"beat":5},"vote":null}"#;
        let later = r#"{"log":{"commit":3},"options":{"beat":5},"vote":null}"#;
        assert_eq!(changes(start, later), ["log.commit 0 → 3"]);
        assert_eq!(without_constants(later, start), "log.commit 3, vote null");
    }

    #[test]
    fn a_long_map_shows_only_the_entries_that_differ() {
        let state = |last: u32| {
            let entries = Vec::from_iter((0..20).map(|key| format!("{key}: {}", key.max(last))));
            format!("Node {{ data: {{{}}} }}", entries.join(", "))
        };
        assert_eq!(changes(&state(0), &state(1)), ["data {0: 0, …} → {0: 1, …}"]);
    }

    #[test]
    fn parts_can_come_and_go() {
        let found = changes("vote n3, commit 8, matched [8, 0]", "no vote, commit 8");
        assert_eq!(found, ["vote n3 → no vote", "drops `matched [8, 0]`"]);
        assert_eq!(changes("", "größe 3"), ["now größe 3"]);
    }
}
