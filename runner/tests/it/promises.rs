//! Each promise of the main models can fail. A check that cannot fail would make every HOLDS worthless.

mod wrong_steps;

use protocols::all;
use rayon::prelude::*;
use runner::run::{Extras, Runner};
use scenarios::format::{self, Scenario, Setting};
use scenarios::library;
use sim_core::outcome::Verdict;
use std::collections::BTreeSet;

const MODELS: [&str; 8] =
    ["raft", "paxos", "multi-paxos", "pbft", "bully", "ring", "two-phase-commit", "saga"];

/// They have the code and the invariants of `saga`, but their services add promises.
const FORMS_OF_SAGA: [&str; 3] = ["saga-choreographed", "saga-transfer", "own-saga"];

/// A change of a swarm gives each seed another run. The following seeds then stand in for that of a row.
const SEEDS: u64 = 500;

/// A line of `violations.txt`.
#[derive(Debug)]
struct Row {
    scenario: &'static str,
    property: &'static str,
    seed: u64,
    cause: &'static str,
    settings: Vec<&'static str>,
}

fn rows() -> Vec<Row> {
    let mut rows = Vec::new();
    for line in include_str!("promises/violations.txt").lines() {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }

        let words = Vec::from_iter(line.split_whitespace());
        let [scenario, property, seed, cause, ref settings @ ..] = words[..] else {
            panic!("too few columns: {line}");
        };
        let seed = seed.parse().expect("a seed");
        rows.push(Row { scenario, property, seed, cause, settings: settings.to_vec() });
    }
    rows
}

fn built_in(name: &str, settings: &[String]) -> Scenario {
    let mut text = library::named(name).expect("a shipped scenario").text.to_owned();
    for setting in settings {
        text = setting.parse::<Setting>().unwrap().apply(&text).unwrap();
    }
    format::read(text.as_bytes(), name, &all()).unwrap_or_else(|problems| panic!("{problems}"))
}

fn runner<'a>(scenario: &'a Scenario, bugs: &[String]) -> Runner<'a> {
    Runner::new(all(), "promises", scenario, &scenario.subjects[0], bugs).unwrap()
}

fn model_of(protocol: &str) -> &str {
    if FORMS_OF_SAGA.contains(&protocol) { "saga" } else { protocol }
}

impl Row {
    fn model(&self) -> &'static str {
        self.scenario.split_once('/').expect("a folder").0
    }

    fn scenario_with(&self, further: &[String]) -> Scenario {
        // With a planted bug, checks such as `duties` run only if the scenario names them.
        let mut settings = vec![format!("expect.holds=['{}']", self.property)];
        settings.extend(self.settings.iter().map(ToString::to_string));
        settings.extend_from_slice(further);

        let scenario = built_in(self.scenario, &settings);
        assert_eq!(model_of(&scenario.subjects[0].protocol), self.model());
        scenario
    }

    fn fails(&self, runner: &Runner<'_>, seed: u64) -> bool {
        let outcome = runner.run(seed, Extras::default()).outcome;
        let Some(finding) = outcome.finding(self.property) else { return false };

        // Only faults beyond the promise may excuse the violation.
        let counts = finding.promised || self.cause.starts_with("faults=");
        finding.verdict == Verdict::Broken && counts
    }

    /// The first seed in which the cause violates the promise.
    fn failing_seed(&self) -> u64 {
        let mut bugs = Vec::new();
        let mut settings = Vec::new();
        if let Some(bug) = self.cause.strip_prefix("bug=") {
            bugs.push(bug.to_owned());
        } else if let Some(kinds) = self.cause.strip_prefix("faults=") {
            settings.push(format!("nemesis.kinds={:?}", Vec::from_iter(kinds.split(','))));
            settings.push("nemesis.beyond=true".to_owned());
        } else {
            settings.push(self.cause.to_owned());
        }

        let scenario = self.scenario_with(&settings);
        let runner = runner(&scenario, &bugs);
        let found = (self.seed..self.seed + SEEDS).find(|seed| self.fails(&runner, *seed));
        found.unwrap_or_else(|| panic!("no seed violates the promise: {self:?}"))
    }
}

/// The promises with the default options, and with those that the swarm draws.
fn promises_of(protocol: &str) -> BTreeSet<&'static str> {
    let entry = all().get(protocol).expect("a shipped protocol");
    let mut promises = entry.contract(&entry.format().default_options()).promises();

    if MODELS.contains(&protocol) {
        let swarm = built_in(&format!("{protocol}/swarm"), &[]);
        let runner = runner(&swarm, &[]);
        for seed in 0..32 {
            promises.extend(entry.contract(&runner.sample_case(seed).options).promises());
        }
    }
    promises.iter().map(|promise| promise.property).collect()
}

#[test]
fn each_promise_has_a_test_in_which_it_fails() {
    let mut promised = BTreeSet::new();
    for protocol in MODELS.into_iter().chain(FORMS_OF_SAGA) {
        let promises = promises_of(protocol);
        assert!(!promises.is_empty(), "{protocol} promises nothing");
        promised.extend(promises.into_iter().map(|property| (model_of(protocol), property)));
    }

    let mut tested = BTreeSet::from_iter(rows().iter().map(|row| (row.model(), row.property)));
    tested.extend(wrong_steps::ALL.map(|(model, property, _)| (model, property)));

    let untested = Vec::from_iter(promised.difference(&tested));
    assert!(untested.is_empty(), "add these to promises/violations.txt: {untested:?}");

    // This also fails if the list of promises loses entries.
    let unknown = Vec::from_iter(tested.difference(&promised));
    assert!(unknown.is_empty(), "these are tested, but not promised: {unknown:?}");
}

#[test]
fn sized_each_cause_violates_its_promise_in_a_seed_that_otherwise_keeps_it() {
    Vec::from_iter(support::one_in(4, rows())).par_iter().for_each(|row| {
        let seed = row.failing_seed();

        let control = row.scenario_with(&[]);
        assert!(!row.fails(&runner(&control, &[]), seed), "it fails without the cause: {row:?}");
    });
}
