//! Counts the known failures of many runs.

use crate::judge::witness::{self, Witness};
use crate::run::Runner;
use serde::{Deserialize, Serialize};
use sim_core::bug::quotes_code;
use sim_core::judge::{Check, Source};
use sim_core::known_failure::KnownFailure;
use sim_core::outcome::Outcome;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct Occurrences {
    /// The number of runs in which any of them was accepted.
    pub runs: u64,
    /// By name: the number of runs, and their lowest seed.
    by_name: BTreeMap<String, (u64, u64)>,
}

impl Occurrences {
    pub(crate) fn is_empty(&self) -> bool {
        self.by_name.is_empty()
    }

    pub(crate) fn add(&mut self, outcome: &Outcome) {
        self.runs += u64::from(outcome.has_known_failure());

        let accepted = outcome.known_failures().map(|(name, _)| name);
        for name in BTreeSet::from_iter(
            accepted.chain(outcome.findings.iter().flat_map(|it| &it.known.beside_new)),
        ) {
            self.count(name.clone(), 1, outcome.seed);
        }
    }

    pub(crate) fn merge(&mut self, other: Occurrences) {
        self.runs += other.runs;
        for (name, (runs, seed)) in other.by_name {
            self.count(name, runs, seed);
        }
    }

    fn count(&mut self, name: String, runs: u64, seed: u64) {
        let (all, lowest) = self.by_name.entry(name).or_insert((0, seed));
        *all += runs;
        *lowest = seed.min(*lowest);
    }

    /// None if another run is left as evidence.
    pub(crate) fn open_check(&self, all_runs: u64) -> Option<Check> {
        let why = "each run had a known failure, which can hide others";
        let is_open = self.runs > 0 && self.runs == all_runs;
        is_open.then(|| Check::open(Source::Promise, "nothing else fails", why))
    }

    /// An open check for each entry that may have accepted another bug.
    pub(crate) fn doubts(&self, runner: &Runner<'_>, all_runs: u64) -> Vec<Check> {
        // The only bug of a built-in protocol is the one that its scenario plants. Other code can have a second one.
        let can_have_another = !runner.protocol().info().is_built_in
            || !runner.planted.is_empty()
            || runner.bugs().len() > 1;

        let mut checks = Vec::new();
        for (name, entry) in runner.known_failures() {
            let runs = self.by_name.get(name).map_or(0, |(runs, _)| *runs);
            let is_almost_everywhere = runs > 1 && 10 * self.runs > 9 * all_runs;
            let names_cause =
                quotes_code(&entry.property) || entry.log.is_some() || entry.command.is_some();

            let (why, advice) = match witness::of(runner, runner.options(), entry) {
                Some(Witness::Invalid(why)) => (why, "correct its `witness`"),
                Some(Witness::Fails) if entry.avoid.is_empty() && is_almost_everywhere => (
                    "almost each run has a known failure, whose consequences can hide a bug".into(),
                    "add `avoid` to its entry",
                ),
                None if runs > 0 && can_have_another && !names_cause && entry.avoid.is_empty() => (
                    "another bug can have the same symptom".into(),
                    "add `witness = \"FILE\"` to its entry, with the shrunk failure",
                ),
                _ => continue,
            };
            let name = format!("that the known failure {name} hides no other bug");
            checks.push(Check::open(Source::Setting, &name, &why).advising(advice));
        }
        checks
    }

    /// Each entry of the scenario, also if it did not occur.
    pub(crate) fn sum_up(&self, runner: &Runner<'_>) -> Vec<KnownFailure> {
        let mut all = Vec::new();
        for (name, entry) in runner.known_failures() {
            let mut known = KnownFailure::default();
            known.name.clone_from(name);
            known.property.clone_from(&entry.property);
            known.reason = Vec::from_iter(entry.reason.split_whitespace()).join(" ");

            if let Some((runs, seed)) = self.by_name.get(name) {
                known.runs = *runs;
                known.first_seed = Some(*seed);
            }
            all.push(known);
        }
        all
    }
}

/// A note for each entry whose witness does not show its bug.
pub(super) fn without_witness(runner: &Runner<'_>) -> Vec<String> {
    let mut notes = Vec::new();
    for (name, entry) in runner.known_failures() {
        let why = match witness::of(runner, runner.options(), entry) {
            Some(Witness::Passes) => {
                "its witness no longer fails in that way; if the bug is fixed, remove the entry"
                    .into()
            }
            Some(Witness::Invalid(why)) => format!("its witness is invalid: {why}"),
            Some(Witness::Lacks(bug)) => format!("the bug {bug} of its witness is not planted"),
            _ => continue,
        };
        notes.push(format!("the known failure {name} accepts nothing, because {why}"));
    }
    notes
}
