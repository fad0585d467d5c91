//! The keys that a scenario file sets. Reports warn if one of them has no effect.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use toml::de::{DeTable, DeValue};

/// Values that are longer are not quoted.
const LONGEST: usize = 40;

/// Keys with their sections, such as `raft.voters`.
#[derive(Clone, Default)]
pub struct Keys {
    /// With the value as the file has it, if it is short.
    pub set: BTreeMap<String, Option<String>>,
    /// Those that `[swarm]` draws.
    pub drawn: BTreeSet<String>,
    /// Those of `[sweep]`.
    pub axes: super::variants::Axes,
    /// In a variant: all variants of its file.
    pub siblings: Arc<[super::Scenario]>,
    /// What was assumed when the table of round trips was read.
    pub assumptions: Vec<String>,
}

impl fmt::Debug for Keys {
    /// Shows no key: two files with different keys may mean the same.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Keys").finish_non_exhaustive()
    }
}

impl Keys {
    /// Whether `[swarm]` draws a value for this key, such as `network.topology`.
    pub fn is_drawn(&self, key: &str) -> bool {
        self.drawn.contains(key)
    }

    pub(crate) fn of(table: &DeTable<'_>, text: &str) -> Keys {
        let mut keys = Keys::default();
        for (section, value) in table {
            match (section.get_ref().as_ref(), value.get_ref()) {
                ("swarm", DeValue::Table(swarm)) => {
                    swarm
                        .iter()
                        .for_each(|(section, value)| keys.draw(section.get_ref(), value.get_ref()));
                }
                (section, DeValue::Table(table)) => {
                    keys.add(section, table, text);
                }
                (key, _) => drop(keys.set.insert(key.to_owned(), None)),
            }
        }
        keys
    }

    fn add(&mut self, section: &str, table: &DeTable<'_>, text: &str) {
        for (key, value) in table {
            let key = format!("{section}.{key}");
            let inner = value.get_ref().as_table();
            inner.into_iter().for_each(|inner| self.add(&key, inner, text));
            let is_short = |value: &&str| value.len() <= LONGEST && !value.contains('\n');
            let value = text.get(value.span()).filter(|_| inner.is_none()).filter(is_short);
            self.set.insert(key, value.map(str::to_owned));
        }
    }

    /// `[swarm]` has a list for each key of a section, or a list of tables for the whole section.
    fn draw(&mut self, section: &str, value: &DeValue<'_>) {
        match value {
            DeValue::Table(table) => {
                self.drawn.extend(table.keys().map(|key| format!("{section}.{key}")))
            }
            DeValue::Array(values) => {
                values.iter().for_each(|table| self.draw(section, table.get_ref()))
            }
            _ => {}
        }
    }
}
