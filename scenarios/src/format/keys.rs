//! The keys that a scenario file sets. Reports warn if one of them has no effect.

use sim_core::Span;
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
    pub(crate) set: BTreeMap<String, Option<String>>,
    /// Those that `[swarm]` draws.
    pub(crate) drawn: BTreeSet<String>,
    /// Those of `[sweep]`.
    pub(crate) axes: super::variants::Axes,
    /// In a variant: all variants of its file.
    pub(crate) siblings: Arc<[super::Scenario]>,
    /// The value of `nemesis.partitions`. `Nemesis` cannot get a field for it, because programs write it as a literal.
    pub(crate) partitions: Option<Span>,
    /// The value of `nemesis.aim`.
    #[doc(hidden)]
    pub aim: Option<bool>,
    /// The value of `nemesis.forever`.
    pub(crate) forever: Option<bool>,
    /// The nodes of `nemesis.spare`.
    pub(crate) spared: Vec<sim_core::NodeId>,
    /// The services of a model in `nemesis.spare`.
    pub(crate) spared_services: Vec<String>,
    /// What was assumed when the table of round trips was read.
    pub(crate) assumptions: Vec<String>,
    /// The value of `nemesis.crash-points`.
    pub(crate) crash_points: Option<crate::nemesis::crash_points::CrashPoints>,
    /// The section `[explore]`. `Scenario` cannot get a field for it either.
    #[doc(hidden)]
    pub explore: super::Explore,
    /// The section `[regression]`.
    #[doc(hidden)]
    pub regression: super::Regression,
    /// The section `[known-failures]`.
    #[doc(hidden)]
    pub known_failures: super::known_failures::KnownFailures,
}

impl fmt::Debug for Keys {
    /// Shows no key: two files with different keys may mean the same.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut shown = f.debug_struct("Keys");
        self.partitions.iter().for_each(|interval| _ = shown.field("partitions", interval));
        self.spared.iter().for_each(|node| _ = shown.field("spare", node));
        self.spared_services.iter().for_each(|name| _ = shown.field("spare", name));
        self.crash_points.iter().for_each(|how| _ = shown.field("crash-points", how));
        self.aim.iter().for_each(|aim| _ = shown.field("aim", aim));
        self.forever.iter().for_each(|forever| _ = shown.field("forever", forever));
        shown.finish_non_exhaustive()
    }
}

impl Keys {
    /// Whether `[swarm]` draws a value for this key, such as `network.topology`.
    #[doc(hidden)]
    pub fn is_drawn(&self, key: &str) -> bool {
        self.drawn.contains(key)
    }

    pub(super) fn of(table: &DeTable<'_>, text: &str) -> Keys {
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
