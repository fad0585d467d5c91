//! Finds the lines and messages that name a subject.
//!
//! A name such as `order4` is a word of its own. A name such as `3` is not: in `(3, 'yes', 7)`, it is the sender. So a
//! number counts only at that place of its kind of message at which the run has the most names.

use super::items::{Item, Kind};
use results::NodeId;
use results::logs::has_value;
use results::trace::programs::Subject;
use std::collections::{BTreeMap, BTreeSet};

/// A number with this many digits is not there by chance.
const DISTINCT: usize = 5;
/// The numbers after these are the contents of a list.
const MAX_PLACES: usize = 16;

/// The items that one piece of code has written: their node, their kind and their shape.
type Source<'a> = (NodeId, &'a Kind, &'a str);

/// Marks the items that name the subject, and those that name another one.
pub(super) fn mark(items: &mut [Item], subject: &Subject) {
    let names = BTreeSet::from_iter(subject.all_names.iter().map(String::as_str));
    let places = places_of_names(items, &names);

    let mut marks = Vec::new();
    for item in items.iter() {
        // Collect the names in the item.
        let mut found = Vec::from_iter(words(&item.text).filter(|word| is_distinct(word)));
        let own_places = places.get(&(item.node, &item.kind, &*item.shape));
        let numbers = numbers(&item.text);
        found.extend(
            own_places.into_iter().flatten().filter_map(|place| numbers.get(*place).copied()),
        );
        found.retain(|word| names.contains(word));

        let has_name = found.contains(&&*subject.name)
            || is_distinct(&subject.name) && has_value(&item.text, &subject.name);
        let has_other = !has_name && !found.is_empty();
        let mut values = subject.values.iter().filter(|value| is_distinct(value));
        let has_own_value =
            values.any(|value| has_value(&item.text, value) || is_phrase_in(&item.text, value));

        // Each read of a key names it, and each key can get the same value, so only both together are telling.
        let is_named = match subject.operations.is_empty() {
            true => has_name || has_own_value,
            false => has_own_value && !has_other,
        };
        marks.push((is_named, has_other));
    }

    for (item, (is_named, has_other)) in items.iter_mut().zip(marks) {
        item.is_named = is_named || item.is_fact;
        item.names_other = has_other && !item.is_named;
    }
}

fn is_distinct(name: &str) -> bool {
    name.len() >= DISTINCT || name.contains(|letter: char| !letter.is_ascii_digit())
}

fn is_phrase_in(text: &str, value: &str) -> bool {
    value.contains(' ') && results::stored_text::mentions(text, value)
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric() && !"-_".contains(letter))
}

/// The numbers of a text, without the parts of times, addresses and fractions.
fn numbers(text: &str) -> Vec<&str> {
    let runs = text.split(|letter: char| !letter.is_ascii_digit() && !".:".contains(letter));
    let runs = runs.map(|run| run.trim_matches(['.', ':']));
    runs.filter(|run| !run.is_empty() && !run.contains(['.', ':'])).take(MAX_PLACES).collect()
}

/// For each source: the places among its numbers that have the most different names.
fn places_of_names<'a>(
    items: &'a [Item],
    names: &BTreeSet<&str>,
) -> BTreeMap<Source<'a>, Vec<usize>> {
    let mut seen = BTreeMap::<Source<'a>, [BTreeSet<&str>; MAX_PLACES]>::new();
    let mut first_numbers = BTreeMap::<(NodeId, &Kind), BTreeSet<&str>>::new();
    for item in items {
        let numbers = numbers(&item.text);
        first_numbers.entry((item.node, &item.kind)).or_default().extend(numbers.first());
        let at_places = seen.entry((item.node, &item.kind, &item.shape)).or_default();
        for (known, number) in at_places.iter_mut().zip(numbers) {
            known.extend(Some(number).filter(|number| names.contains(number)));
        }
    }

    let mut places = BTreeMap::new();
    for (source, mut at_places) in seen {
        // A number with which a node starts everything is its own name.
        let (node, kind, _) = source;
        if names.len() > 1 && first_numbers[&(node, kind)].len() == 1 {
            at_places[0].clear();
        }
        let most = at_places.iter().map(BTreeSet::len).max().unwrap_or(0).max(1);
        places.insert(
            source,
            (0..MAX_PLACES).filter(|place| at_places[*place].len() == most).collect(),
        );
    }
    places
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
        let texts =
            ["2 ping", "2 do 1 step 2", "2 do 2 step 1", "2 do 3 step 2", "2 at 12:00:02 done T2"];
        assert_eq!(named("2", "1 2 3", &texts), [texts[2], texts[4]]);
    }
}
