//! Finds the lines and messages that name a subject.
//!
//! A name such as `order4` is a word of its own. A name such as `3` is not: in `(3, 'yes', 7)`, it is the sender. So a
//! number counts only at that place of its kind of message at which the run has the most names.

use super::items::{Item, Kind};
use results::NodeId;
use results::logs::has_value;
use results::sorted::{VecMap, VecSet};
use results::trace::programs::Subject;
use std::collections::BTreeSet;

/// A number with this many digits is not there by chance.
const DISTINCT: usize = 5;
/// The numbers after these are the contents of a list.
const MAX_INDICES: usize = 16;
/// A place with this many different names surely holds names.
const MIN_NAMES: usize = 4;

/// The places among the numbers of a source that have the most different names, and how many these are.
struct Places {
    indices: Vec<usize>,
    names: usize,
}

/// The items that one piece of code has written: their node, their kind and their shape.
type Source<'a> = (NodeId, &'a Kind, &'a str);

/// Marks the items that name the subject, and those that name another one.
pub(super) fn mark(items: &mut [Item], subject: &Subject) {
    let found = find_names(items, subject);
    for (item, (has_name, has_other)) in items.iter_mut().zip(found) {
        item.is_named = has_name || item.is_fact;
        item.names_other = has_other && !item.is_named;
    }

    // A line like those of the facts is about another subject, even if its kind is too rare to show where the name is.
    let facts = items.iter().filter(|item| item.is_fact && !subject.name.is_empty());
    let shapes = VecSet::from_iter(facts.map(|item| item.shape.clone()));
    for item in items.iter_mut().filter(|item| item.kind == Kind::Line && !item.is_named) {
        item.names_other |= shapes.contains(&item.shape);
    }

    // Each read of a key names it, and each key can get the same value, so only both together are telling.
    let is_of_key = !subject.operations.is_empty();
    let mut values = Vec::from_iter(subject.values.iter().filter(|value| is_distinct(value)));
    let has =
        |item: &Item, value: &str| has_value(&item.text, value) || is_phrase_in(&item.text, value);
    if is_of_key {
        for item in items {
            item.is_named = !item.names_other && values.iter().any(|value| has(item, value));
        }
        return;
    }

    // A value identifies a slot unless other slots have it too, as with a no-op.
    values.retain(|value| {
        !items.iter().any(|item| item.kind == Kind::Line && item.names_other && has(item, value))
    });
    for item in items.iter_mut().filter(|item| values.iter().any(|value| has(item, value))) {
        (item.is_named, item.names_other) = (true, false);
    }
}

/// Says for each item whether it has the name of the subject, and whether it has any name of that kind.
fn find_names(items: &[Item], subject: &Subject) -> Vec<(bool, bool)> {
    let names = VecSet::from_iter(subject.all_names.iter().map(String::as_str));

    // The facts show whether letters belong in front of the number, as in `T3`. Otherwise `v3` is something else.
    let mut prefixes = vec![""];
    for word in items.iter().filter(|item| item.is_fact).flat_map(|item| words(&item.text)) {
        let prefix = word.strip_suffix(&subject.name);
        prefixes.extend(prefix.filter(|prefix| prefix.chars().all(char::is_alphabetic)));
    }
    let indices = indices_of_names(items, &names, &prefixes);

    let mut all = Vec::new();
    for item in items {
        let mut found = Vec::from_iter(
            words(&item.text).filter(|word| is_distinct(word) && names.contains(word)),
        );
        let mut has_any = !found.is_empty();

        // A position with few names may also hold the numbers of nodes, so it does not prove another subject.
        if let Some(Places { indices, names: count }) =
            indices.get(&(item.node, &item.kind, &*item.shape))
        {
            let numbers = numbers(&item.text, &prefixes);
            found.extend(indices.iter().filter_map(|index| numbers.get(*index).copied()));
            has_any |= *count >= MIN_NAMES.min(names.len()).max(2)
                && found.iter().any(|word| names.contains(word));
        }

        let name = &*subject.name;
        all.push((
            found.contains(&name) || is_distinct(name) && has_value(&item.text, name),
            has_any,
        ));
    }
    all
}

pub(super) fn is_distinct(name: &str) -> bool {
    name.len() >= DISTINCT || name.contains(|letter: char| !letter.is_ascii_digit())
}

fn is_phrase_in(text: &str, value: &str) -> bool {
    value.contains(' ') && results::stored_text::mentions(text, value)
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric() && !"-_".contains(letter))
}

/// The numbers of a text that have one of these prefixes, without the parts of times, addresses and fractions.
fn numbers<'a>(text: &'a str, prefixes: &[&str]) -> Vec<&'a str> {
    let is_digit = |letter: char| letter.is_ascii_digit();
    let mut all = Vec::new();
    let mut is_time = false;
    for run in text.split(|letter: char| !letter.is_alphanumeric() && !".:".contains(letter)) {
        // Some loggers write milliseconds after a comma.
        if std::mem::take(&mut is_time) && run.len() == 3 {
            continue;
        }

        // A colon separates fields as in `COMMIT:3`, except in the time of a day.
        is_time =
            run.split(':').filter(|part| part.len() > 1 && part.starts_with(is_digit)).count() > 1
                && !run.contains(|letter: char| letter.is_alphabetic() && !"TZ".contains(letter));
        for word in run.trim_matches('.').split(':').filter(|_| !is_time) {
            let (prefix, number) = word.split_at(word.find(is_digit).unwrap_or(word.len()));
            if !number.is_empty() && number.chars().all(is_digit) && prefixes.contains(&prefix) {
                all.push(number);
            }
        }
    }
    all.truncate(MAX_INDICES);
    all
}

fn indices_of_names<'a>(
    items: &'a [Item],
    names: &VecSet<&str>,
    prefixes: &[&str],
) -> VecMap<Source<'a>, Places> {
    // Collect the numbers at each index, for each source and for all that a node writes.
    let mut of_sources = VecMap::<Source<'a>, [BTreeSet<&str>; MAX_INDICES]>::new();
    let mut of_nodes = VecMap::<(NodeId, &Kind), [BTreeSet<&str>; MAX_INDICES]>::new();
    for item in items {
        let of_source = of_sources.entry((item.node, &item.kind, &item.shape)).or_default();
        let of_node = of_nodes.entry((item.node, &item.kind)).or_default();
        for (index, number) in numbers(&item.text, prefixes).into_iter().enumerate() {
            of_node[index].insert(number);
            of_source[index].extend(Some(number).filter(|number| names.contains(number)));
        }
    }

    let mut all = VecMap::new();
    for (source, found) in of_sources {
        // A number that a node has at the same index of everything is its own name.
        let of_node = &of_nodes[&(source.0, source.1)];
        let count = |index: usize| {
            if names.len() > 1 && of_node[index].len() == 1 { 0 } else { found[index].len() }
        };
        let max = (0..MAX_INDICES).map(count).max().unwrap_or(0).max(1);
        let indices = (0..MAX_INDICES).filter(|index| count(*index) == max).collect();
        all.insert(source, Places { indices, names: max });
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;
    use results::Time;

    fn named(name: &str, all: &str, texts: &[&str]) -> Vec<String> {
        let mut subject = Subject::default();
        subject.name = name.into();
        subject.all_names = all.split(' ').map(str::to_owned).collect();

        let item = |text: &&str| Item::new(Time::ZERO, NodeId(0), Kind::Message, text);
        let mut items = Vec::from_iter(texts.iter().map(item));
        mark(&mut items, &subject);
        items.into_iter().filter(|item| item.is_named).map(|item| item.text).collect()
    }

    #[test]
    fn a_word_is_a_name_wherever_it_is_whole() {
        let texts = ["yes order4", "yes order40", "{\"tx\":\"order4\"}", "GET /tx/order4"];
        assert_eq!(named("order4", "order4 order40", &texts), [texts[0], texts[2], texts[3]]);
    }

    #[test]
    fn a_number_is_a_name_only_at_the_place_of_the_names() {
        let texts = [
            "2 ping",
            "2 do 1 step 2",
            "2 do 2 step 1",
            "2 do 3 step 2",
            "2 at 12:00:02 done tx:2",
            "2 value v2",
        ];
        assert_eq!(named("2", "1 2 3", &texts), [texts[2], texts[4]]);
    }

    #[test]
    fn the_header_of_a_log_line_names_nothing() {
        let mut subject = Subject::default();
        subject.name = "2".into();
        subject.all_names = ["1", "2", "3", "100"].map(String::from).to_vec();

        let texts = [
            "12:00:03,100 node-1: start 1",
            "12:00:04,100 node-1: start 2",
            "12:00:05,100 node-1: COMMIT",
        ];
        let mut items = texts.map(|text| Item::new(Time::ZERO, NodeId(0), Kind::Line, text));
        mark(&mut items, &subject);
        assert_eq!(items.each_ref().map(|item| item.is_named), [false, true, false]);
        assert!(!items[2].names_other);
    }
}
