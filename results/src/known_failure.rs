//! The failures that a scenario accepts.

use crate::judge::{Check, Source, State};
use crate::words::count;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// An entry of `[known-failures]`, and how often it occurred.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct KnownFailure {
    /// Its name in the scenario.
    pub name: String,
    /// The property that it violates.
    pub property: String,
    /// Why the scenario accepts it.
    pub reason: String,
    /// The number of runs in which it occurred.
    pub runs: u64,
    /// The lowest of their seeds.
    pub first_seed: Option<u64>,
}

impl KnownFailure {
    /// It neither fails nor is evidence. To miss it does not prove a fix.
    pub(crate) fn check(&self, all_runs: u64) -> Check {
        let KnownFailure { name, property, reason, runs, first_seed } = self;
        let (state, why) = match first_seed {
            None => (State::Pending, "it did not occur in these runs".to_owned()),
            Some(_) if all_runs == 1 => (State::Excused, format!("{property} failed ({reason})")),
            Some(seed) => {
                let runs = format!("{} of {} runs", count(*runs), count(all_runs));
                let why = format!("{property} failed in {runs}, first in seed {seed} ({reason})");
                (State::Excused, why)
            }
        };

        let name = format!("known failure {name}");
        Check { state, seed: *first_seed, ..Check::open(Source::KnownFailure, &name, &why) }
    }
}
