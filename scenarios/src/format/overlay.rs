//! Replaces values of a file before it is read. `[swarm]`, `[variants]` and `[sweep]` do this, so their values
//! get the same checks as those of the file. They can change the keys in [`DRAWN`] and the sections of protocols.

use super::limits;
use super::problem::{Diagnostics, Draft};
use super::value::unknown;
use std::borrow::Cow;
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The keys that can have a list of values, in addition to the sections of protocols.
pub(super) const DRAWN: [&str; 9] =
    ["like", "nodes", "duration", "settle", "network", "costs", "clocks", "clients", "nemesis"];

/// A key with its sections, its place, and its new value.
#[derive(Clone)]
pub(super) struct Key<'t, V> {
    pub(super) path: Vec<Cow<'t, str>>,
    pub(super) at: Range<usize>,
    pub(super) value: V,
}

impl<V> Key<'_, V> {
    /// `raft.reads`
    pub(super) fn name(&self) -> String {
        self.path.join(".")
    }
}

/// Keys, each with a list of values.
type Lists<'t> = Vec<Key<'t, Vec<Spanned<DeValue<'t>>>>>;

/// A section in which every value is a list, as errors describe it.
pub(super) struct OfLists<'a> {
    /// Its name: `[swarm]`.
    pub(super) name: &'a str,
    /// What the lists contain: `the values to draw from`.
    pub(super) what: &'a str,
    /// The first part that its keys may have.
    pub(super) known: &'a [&'a str],
}

/// Collects the lists of values of a section.
pub(super) fn walk<'t>(
    section: DeTable<'t>,
    of: &OfLists<'_>,
    lists: &mut Lists<'t>,
    found: &mut Diagnostics,
) {
    for (key, value) in section {
        let first = key.get_ref().as_ref();
        if !of.known.contains(&first) {
            found.say(unknown(key.span(), "key", first, of.known.iter().copied()));
            continue;
        }
        descend(&mut vec![key.get_ref().clone()], key.span(), value, of, lists, found);
    }
}

/// Collects the lists of values below a key, each with its path, and reports all other values.
fn descend<'t>(
    path: &mut Vec<Cow<'t, str>>,
    at: Range<usize>,
    value: Spanned<DeValue<'t>>,
    of: &OfLists<'_>,
    lists: &mut Lists<'t>,
    found: &mut Diagnostics,
) {
    let span = value.span();
    match value.into_inner() {
        // A table names further keys.
        DeValue::Table(section) => {
            for (key, value) in section {
                path.push(key.get_ref().clone());
                descend(path, key.span(), value, of, lists, found);
                path.pop();
            }
        }

        // Each key at the end of a path must have a list of allowed length.
        DeValue::Array(values) if (1..=limits::CHOICES).contains(&values.len()) => {
            lists.push(Key { path: path.clone(), at, value: values.into_iter().collect() });
        }

        DeValue::Array(values) => {
            let wrong = format!("this list has {} values", values.len());
            let help = format!("list 1 to {} values", limits::CHOICES);
            found.say(Draft::at(span, wrong).help(help));
        }

        _ => {
            let key = path.last().map_or("", |key| key.as_ref());
            let wrong = format!("in {}, each key needs a list of values", of.name);
            found.say(Draft::at(span, wrong).help(format!("list {}: {key} = […, …]", of.what)));
        }
    }
}

/// Puts a value at a path of the table. If both are tables, only the keys of the new one change.
pub(super) fn overlay<'t>(
    path: &[Cow<'t, str>],
    at: &Range<usize>,
    value: Spanned<DeValue<'t>>,
    table: &mut DeTable<'t>,
) {
    let Some((first, rest)) = path.split_first() else { return };
    // Create a missing section on the way.
    if !rest.is_empty() && !table.contains_key(first.as_ref()) {
        let key = Spanned::new(at.clone(), first.clone());
        table.insert(key, Spanned::new(at.clone(), DeValue::Table(DeTable::new())));
    }

    let there = table.get_mut(first.as_ref()).map(Spanned::get_mut);
    match (there, value.get_ref()) {
        (Some(DeValue::Table(inner)), _) if !rest.is_empty() => overlay(rest, at, value, inner),
        (Some(DeValue::Table(inner)), DeValue::Table(_)) if rest.is_empty() => {
            let DeValue::Table(over) = value.into_inner() else { return };
            for (key, value) in over {
                overlay(&[key.get_ref().clone()], &key.span(), value, inner);
            }
        }
        _ => {
            let key = Spanned::new(at.clone(), first.clone());
            table.insert(key, value);
        }
    }
}
