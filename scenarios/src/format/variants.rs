//! `[variants]` and `[sweep]`: copies of one scenario with some values changed, which run on the same seeds.
//!
//! ```toml
//! [variants.lease]
//! raft.reads = "lease"
//! [variants.log]
//! raft.reads = "log"
//!
//! [sweep]
//! nodes = [3, 5, 7]
//! ```
//!
//! The file names each variant. A sweep makes names from the key and the value: `nodes-5`. If a file has both, every
//! variant is swept: `lease-nodes-5`. Each variant can be run and replayed alone: `reads@lease-nodes-5`.

use super::limits;
use super::overlay::{DRAWN, Key, OfLists, overlay, walk};
use super::problem::{Diagnostics, Draft, clip};
use super::value::unknown;
use std::borrow::Cow;
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// One variant of a scenario.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Variant {
    /// Its name: letters, digits, `-`, `_` and `.`.
    pub name: String,
    /// The changed values, one line each: `raft.reads = "lease"`.
    pub laid: Vec<String>,
    /// For a variant that a sweep made: the name of the variant that was swept, or nothing.
    pub family: String,
    /// The keys that were swept over numbers, with the numbers of this variant.
    pub swept: Vec<(String, f64)>,
}

/// All keys that were swept, with the values of one variant as they are written.
pub(super) type Axes = Vec<(String, String)>;

/// The keys that a variant may change, in addition to those of a sweep.
pub(super) const ALSO: [&str; 7] =
    ["title", "protocol", "protocols", "faults", "messages", "operations", "expect"];

/// The variants that `[variants]` and `[sweep]` of a file describe.
#[derive(Default)]
pub(super) struct Variants<'t> {
    all: Vec<Over<'t>>,
}

/// A variant with the values that it changes.
#[derive(Clone, Default)]
struct Over<'t> {
    variant: Variant,
    axes: Axes,
    values: Vec<Key<'t, Spanned<DeValue<'t>>>>,
}

impl<'t> Variants<'t> {
    /// Takes both sections out of a file.
    pub(super) fn take(
        table: &mut DeTable<'t>,
        text: &'t str,
        protocols: &[&str],
        found: &mut Diagnostics,
    ) -> Self {
        let swept = table.remove_entry("sweep");
        let mut all = match table.remove_entry("variants") {
            Some((key, section)) => named(key.span(), section, text, protocols, found),
            None => Vec::new(),
        };

        // A sweep multiplies the variants by the values of each of its keys. Without variants, it starts from the file
        // itself.
        if let Some((key, section)) = swept {
            if all.is_empty() {
                all.push(Over::default());
            }
            for (key, values) in lists(key.span(), section, protocols, found) {
                all = cross(&all, &key, &values, text);
                if all.len() > limits::VARIANTS {
                    break;
                }
            }
        }

        // Report too many variants at the last key of the first one beyond the limit.
        let first_surplus = all.get(limits::VARIANTS);
        if let Some(key) = first_surplus.and_then(|over| over.values.last()) {
            let message = format!("the scenario has more than {} variants", limits::VARIANTS);
            let wrong = Draft::at(key.at.clone(), message);
            found.say(wrong.help("sweep fewer values: each combination is one variant"));
            all.clear();
        }
        Self::check_names(&all, found);

        // Drop the file itself, which is left without a name if the sweep has no keys.
        all.retain(|over| !over.variant.name.is_empty());
        Variants { all }
    }

    /// Reports the first name that two variants have, because names select variants.
    fn check_names(all: &[Over<'_>], found: &mut Diagnostics) {
        for (index, over) in all.iter().enumerate() {
            let name = &over.variant.name;
            if all[..index].iter().any(|before| before.variant.name == *name) {
                let at = over.values.last().map_or(0..0, |key| key.at.clone());
                let message = format!("two variants have the name `{}`", clip(name, 60));
                return found.say(Draft::at(at, message).help("remove values that appear twice"));
            }
        }
    }

    /// The variants in the order of the file.
    pub(super) fn list(&self) -> Vec<Variant> {
        self.all.iter().map(|over| over.variant.clone()).collect()
    }

    /// For each variant, its own value of `protocol` or `protocols`.
    pub(super) fn protocols(&self) -> Vec<Option<&DeValue<'t>>> {
        let mut all = Vec::new();
        for over in &self.all {
            let own = over
                .values
                .iter()
                .rfind(|key| key.path == ["protocol"] || key.path == ["protocols"]);
            all.push(own.map(|key| key.value.get_ref()));
        }
        all
    }

    /// Applies the changes of one variant to the file.
    pub(super) fn overlay(
        mut self,
        which: usize,
        table: &mut DeTable<'t>,
    ) -> Option<(Variant, Axes)> {
        if which >= self.all.len() {
            return None;
        }
        let Over { variant, axes, values } = self.all.swap_remove(which);
        for Key { path, at, value } in values {
            // A file has either `protocol` or `protocols`.
            match path.first().map(|first| first.as_ref()) {
                Some("protocol") => drop(table.remove("protocols")),
                Some("protocols") => drop(table.remove("protocol")),
                // A placement replaces the whole one of the file.
                Some("network")
                    if path[1..] == ["sites"] || value.get_ref().get("sites").is_some() =>
                {
                    if let Some(DeValue::Table(network)) =
                        table.get_mut("network").map(Spanned::get_mut)
                    {
                        network.remove("sites");
                    }
                }
                _ => {}
            }
            overlay(&path, &at, value, table);
        }
        Some((variant, axes))
    }
}

/// Reads `[variants]`, which has a table for each variant.
fn named<'t>(
    at: Range<usize>,
    section: Spanned<DeValue<'t>>,
    text: &'t str,
    protocols: &[&str],
    found: &mut Diagnostics,
) -> Vec<Over<'t>> {
    let how = "write [variants.lease], and below it what changes: raft.reads = \"lease\"";
    let DeValue::Table(section) = section.into_inner() else {
        found.say(Draft::at(at, "`variants` is a section").help(how));
        return Vec::new();
    };

    let mut all = Vec::new();
    for (key, keys) in section {
        // The name must be usable after `@`. It is the name of a protocol only if the variant runs that protocol.
        let name = key.get_ref().as_ref();
        let span = key.span();
        if !is_name(name) {
            let wrong = format!("`{}` cannot be the name of a variant", clip(name, 60));
            let help = "use at most 60 letters, digits, `-`, `_` and `.`";
            found.say(Draft::at(span, wrong).help(help));
            continue;
        }
        let own_protocol =
            keys.get_ref().get("protocol").and_then(|own_protocol| own_protocol.get_ref().as_str());
        if protocols.contains(&name) && own_protocol != Some(name) {
            let wrong = Draft::at(span, format!("`{name}` is the name of a protocol"));
            found.say(wrong.help("give the variant another name"));
            continue;
        }

        let DeValue::Table(keys) = keys.into_inner() else {
            found.say(Draft::at(span, format!("the variant `{name}` is a section")).help(how));
            continue;
        };
        all.push(changes(name, keys, text, protocols, found));
    }
    all
}

/// Reads the keys that one variant changes, and reports those that it may not change.
fn changes<'t>(
    name: &str,
    table: DeTable<'t>,
    text: &'t str,
    protocols: &[&str],
    found: &mut Diagnostics,
) -> Over<'t> {
    let mut over = Over::default();
    over.variant.name = name.to_owned();
    over.variant.family = name.to_owned();

    for (key, value) in table {
        // A variant may change only some keys and the sections of protocols.
        let first = key.get_ref().as_ref();
        let known = || DRAWN.into_iter().chain(ALSO).chain(protocols.iter().copied());
        if !known().any(|known| known == first) {
            found.say(not_here(key.span(), first, known().collect()));
            continue;
        }

        let has_between =
            value.get_ref().as_table().is_some_and(|keys| keys.contains_key("between"));
        let errors_before = found.len();
        if first == "expect" && has_between {
            let wrong = "a comparison between variants cannot be inside one variant";
            found.say(Draft::at(key.span(), wrong).help("move them to [expect.between]"));
        }
        if found.len() != errors_before {
            continue;
        }

        // Keep the value, and its text for reports.
        list_changes(&mut vec![first.to_owned()], &value, text, &mut over.variant.laid);
        let path = vec![key.get_ref().clone()];
        over.values.push(Key { path, at: key.span(), value });
    }
    over
}

/// The error for a key that a variant cannot change.
fn not_here(at: Range<usize>, key: &str, known: Vec<&str>) -> Draft {
    match key {
        "seed" | "seeds" => Draft::at(at, "all variants run on the same seeds")
            .help(format!("move `{key}` above the first [section]")),
        key => unknown(at, "key", key, known),
    }
}

/// Reads `[sweep]`: keys, each with its list of values.
#[allow(clippy::type_complexity)] // a key with a value for each of its indices
fn lists<'t>(
    at: Range<usize>,
    section: Spanned<DeValue<'t>>,
    protocols: &[&str],
    found: &mut Diagnostics,
) -> Vec<(Key<'t, ()>, Vec<Spanned<DeValue<'t>>>)> {
    let DeValue::Table(section) = section.into_inner() else {
        let help = "write [sweep], and below it nodes = [3, 5, 7]";
        found.say(Draft::at(at, "`sweep` is a section").help(help));
        return Vec::new();
    };
    let known: Vec<&str> = DRAWN.into_iter().chain(protocols.iter().copied()).collect();
    let mut lists = Vec::new();
    let what = "the values to run with";
    walk(section, &OfLists { name: "[sweep]", what, known: &known }, &mut lists, found);
    let apart = |Key { path, at, value }: Key<'t, Vec<_>>| (Key { path, at, value: () }, value);
    lists.into_iter().map(apart).collect()
}

/// Combines every variant with every value of a key. Stops at one more than the limit, which is enough for an error.
fn cross<'t>(
    all: &[Over<'t>],
    key: &Key<'t, ()>,
    values: &[Spanned<DeValue<'t>>],
    text: &str,
) -> Vec<Over<'t>> {
    let pairs = all.iter().flat_map(|over| values.iter().map(move |value| (over, value)));
    pairs
        .take(limits::VARIANTS + 1)
        .map(|(over, value)| with_value(over.clone(), key, value, text))
        .collect()
}

/// Adds one value of a swept key to a variant.
fn with_value<'t>(
    mut over: Over<'t>,
    key: &Key<'t, ()>,
    value: &Spanned<DeValue<'t>>,
    text: &str,
) -> Over<'t> {
    // The name gets the last part of the key and the value, as in `lease-nodes-5`.
    let written = &text[value.span()];
    let last = key.path.last().map_or("", |last| last);
    let name = format!("{last}-{}", plain(written));
    over.variant.name = match over.variant.name.as_str() {
        "" => name,
        before => format!("{before}-{name}"),
    };

    // Reports show the change. If it is a number, they can also show how measures grow with it.
    over.variant.laid.push(format!("{} = {written}", key.name()));
    over.axes.push((key.name(), written.replace(['"', '\''], "")));
    let is_number = matches!(value.get_ref(), DeValue::Integer(_) | DeValue::Float(_));
    if is_number && let Ok(number) = written.replace('_', "").parse::<f64>() {
        over.variant.swept.push((key.name(), number));
    }

    over.values.push(Key { path: key.path.clone(), at: value.span(), value: value.clone() });
    over
}

fn is_name(name: &str) -> bool {
    (1..=60).contains(&name.len()) && name.chars().all(is_plain)
}

fn is_plain(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || matches!(letter, '-' | '_' | '.')
}

/// A value as a part of a name.
fn plain(written: &str) -> String {
    let letters = written.chars().map(|letter| if is_plain(letter) { letter } else { ' ' });
    let letters: String = letters.take(40).collect();
    letters.split_whitespace().collect::<Vec<_>>().join("-")
}

/// The changed keys of a value, one line each.
fn list_changes(
    path: &mut Vec<String>,
    value: &Spanned<DeValue<'_>>,
    text: &str,
    lines: &mut Vec<String>,
) {
    match value.get_ref() {
        DeValue::Table(table) => {
            for (key, value) in table {
                path.push(Cow::from(key.get_ref().as_ref()).into_owned());
                list_changes(path, value, text, lines);
                path.pop();
            }
        }
        _ => lines.push(format!("{} = {}", path.join("."), &text[value.span()])),
    }
}
