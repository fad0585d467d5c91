//! Rewrites the old spellings in a scenario file, so that no other code knows them.
//!
//! The rules change the parsed table, and never the text. So errors point into the user's own file, and a failure that
//! contains the text does not look edited. `tests/it/migrations.rs` has an old file for each rule.

use super::problem::{Diagnostics, Draft};
use sim_core::stored_text;
use std::borrow::Cow;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// Up to version 0.11, `shrink` wrote this into the title, after the property.
const SHRUNK: &str = " fails: reduced from ";

/// Whether `shrink` of any version has written this title.
pub fn is_title_of_shrink(title: &str) -> bool {
    stored_text::reduced_property(title).is_some() || title.contains(SHRUNK)
}

/// Applies all rules to the table of a file.
pub(super) fn migrate(table: &mut DeTable<'_>, found: &mut Diagnostics) {
    move_property_out_of_title(table);
    migrate_keys(table, "", found);
}

/// Gives `[regression]` the property of an old title. Reports show the title, so it stays.
fn move_property_out_of_title(table: &mut DeTable<'_>) {
    let Some(title) = table.get("title") else { return };
    let span = title.span();
    let Some((property, _)) = title.get_ref().as_str().and_then(|text| text.split_once(SHRUNK))
    else {
        return;
    };

    let key = |name: &'static str| Spanned::new(span.clone(), Cow::Borrowed(name));
    let property = Spanned::new(span.clone(), DeValue::String(property.to_owned().into()));
    let empty = Spanned::new(span.clone(), DeValue::Table(DeTable::new()));
    if let DeValue::Table(section) = table.entry(key("regression")).or_insert(empty).get_mut() {
        section.entry(key("property")).or_insert(property);
    }
}

/// Visits the tables at any depth, because variants, `[sweep]` and `[swarm]` repeat the keys of the top level.
fn migrate_keys(table: &mut DeTable<'_>, parent: &str, found: &mut Diagnostics) {
    for (key, value) in table.iter_mut() {
        match (parent, key.get_ref().as_ref(), value.get_mut()) {
            ("own-saga", "steps", steps) | (_, "own-saga.steps", steps) => rename_step_kinds(steps),
            ("known-failures", _, DeValue::Table(entry)) if entry.contains_key("cases") => {
                remove_cases(entry, found);
            }
            (_, name, DeValue::Table(inner)) => migrate_keys(inner, name, found),
            _ => {}
        }
    }
}

/// Two kinds of a saga's step had a second spelling.
fn rename_step_kinds(steps: &mut DeValue<'_>) {
    match steps {
        DeValue::Array(list) => list.iter_mut().for_each(|step| rename_step_kinds(step.get_mut())),
        DeValue::Table(step) => {
            let Some(DeValue::String(kind)) = step.get_mut("kind").map(Spanned::get_mut) else {
                return;
            };
            if kind == "compensable" {
                *kind = "compensatable".into();
            } else if kind == "retryable" {
                *kind = "retriable".into();
            }
        }
        _ => {}
    }
}

/// A known failure could limit the number of failed test cases. Without `command`, it matches no test, so the limit
/// has no effect. With it, the entry would accept more than its author meant.
fn remove_cases(entry: &mut DeTable<'_>, found: &mut Diagnostics) {
    if let Some(cases) = entry.remove("cases")
        && entry.contains_key("command")
    {
        let message = "an entry accepts a whole command, however many of its cases fail";
        let help = "remove `cases`, and give the known test a command of its own";
        found.say(Draft::at(cases.span(), message).help(help));
    }
}
