//! Runs the seeds of a test, within its time and with its corpus. It has no type parameter, so a user's crate need not
//! compile it.

#![allow(clippy::disallowed_methods, clippy::disallowed_types)] // the environment and the real time limit a test

use super::known::{Known, note};
use super::report::counterexamples;
use super::seeds::Seeds;
use super::watching::{Watching, why_test_fails};
use crate::failures::FailureStore;
use crate::failures::ledger::Ledger;
use crate::failures::tracker::{self, Tracker};
use crate::strict;
use reports::Layout;
use runner::campaign::{self, ENDLESS, Portion, Search, SearchResult, Target};
use runner::run::Runner;
use scenarios::format::Scenario;
use sim_core::Span;
use sim_core::summary::Summary;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

const SEEDS: Range<u64> = 0..200;

/// How a test searches.
#[derive(Clone, Default)]
pub(super) struct Campaign {
    pub seeds: Option<Range<u64>>,
    /// The seeds of a scenario file, which also say how many its claims need.
    pub seeds_of_file: Option<Range<u64>>,
    pub max_time: Option<Span>,
    pub corpus: Option<PathBuf>,
    pub search: Search,
    /// Whether a failure is expected.
    pub is_meant: bool,
    pub is_strict: bool,
}

impl Campaign {
    /// Runs the search. The error is the counterexample of the first failure.
    pub(crate) fn run(
        &self,
        known: &Known<'_>,
        scenario: &Scenario,
        text: &str,
    ) -> Result<(), String> {
        let subject = &scenario.subjects[0];
        let runner = Runner::new(
            known.reporter.catalogue,
            &subject.protocol,
            scenario,
            subject,
            known.bugs,
        )?;
        if let Some(why) = runner.why_untestable() {
            panic!("\n{why}");
        }
        self.search(known, runner, text)
    }

    /// Applies the variables of the environment. A test that expects a failure keeps its time, and has no corpus.
    pub(crate) fn with_environment(&self) -> Result<Campaign, String> {
        let variable = |name| std::env::var(name).ok().filter(|value: &String| !value.is_empty());
        let mut campaign = self.clone();
        if let Some(seeds) = variable("SPLITBRAIN_SEEDS") {
            let seeds: Seeds = seeds.parse().map_err(|why| format!("SPLITBRAIN_SEEDS: {why}"))?;
            campaign.seeds = Some(seeds.0);
        }
        if self.is_meant {
            return Ok(Campaign { corpus: None, ..campaign });
        }

        if let Some(time) = variable("SPLITBRAIN_MAX_TIME") {
            let time = time.parse().map_err(|why| format!("SPLITBRAIN_MAX_TIME: {why}"))?;
            campaign.max_time = Some(time);
            campaign.seeds.take_if(|_| variable("SPLITBRAIN_SEEDS").is_none());
        }
        campaign.corpus = variable("SPLITBRAIN_CORPUS").map(PathBuf::from).or(campaign.corpus);
        Ok(campaign)
    }

    fn search(&self, known: &Known<'_>, runner: Runner<'_>, text: &str) -> Result<(), String> {
        let places = known.reporter.places;
        let corpus = self.corpus.as_ref().map(|folder| places.below(folder));
        let corpus = corpus.as_deref();

        // Choose the seeds.
        let own = self.seeds_of_file.clone().unwrap_or(SEEDS);
        let is_endless = self.seeds.is_none() && self.max_time.is_some();
        let own = if is_endless { own.start..ENDLESS } else { own };
        let mut portion = Portion::whole(self.seeds.clone().unwrap_or(own));
        if let Some(corpus) = corpus.filter(|_| is_endless) {
            Ledger::read(corpus)?.skip_tried_seeds(&runner, &mut portion);
        }
        let targets = [Target { course: runner, portion, known: Vec::new() }];
        let Target { course: runner, portion, .. } = &targets[0];

        // Run the failures of the corpus.
        let mut store = FailureStore::new(runner, text, &places.failures);
        store.corpus = corpus;
        let store = if self.is_meant { store.without_files() } else { store };
        let replay = |corpus| Tracker::replay(&store, corpus, known.corpus(corpus)?, &());
        let tracker = corpus.map(replay).transpose()?;

        // Run the seeds.
        let deadline =
            self.max_time.and_then(|time| Instant::now().checked_add(Duration::from_nanos(time.0)));
        let watch = Watching { store: &store, finds_all: corpus.is_some(), deadline };
        let mut saved = Ok(());
        let results = campaign::run(&targets, self.search, &watch, &mut |_, result| {
            if let Some(corpus) = corpus.filter(|_| is_endless) {
                saved = Ledger::save_progress(corpus, runner, portion, result.next);
            }
        });
        if self.is_meant
            && let Some(counterexample) = counterexamples(&store)
        {
            return Err(counterexample);
        }

        let mut summary = self.sum_up(runner, portion, &results[0]);
        let table =
            tracker.map(|tracker| table(known, &store, tracker, &mut summary)).unwrap_or_default();
        if let Some(report) = known.reporter.search(&store) {
            return Err(report + &table);
        }
        saved.and(store.problem().map_or(Ok(()), Err))?;

        // No run has failed, but the runs may have tested too little. This panics, because `find` must not take it for
        // the failure that its caller expects.
        assert!(
            summary.seeds.run > 0,
            "no seed ran; give the search at least one seed, and time for it"
        );
        if let Some(why) = why_test_fails(&places.test, &summary) {
            panic!("{why}\n{table}");
        }
        if !table.is_empty() {
            note(&table);
        }
        Ok(())
    }

    fn sum_up(&self, runner: &Runner<'_>, portion: &Portion, result: &SearchResult) -> Summary {
        let mut summary = result.collected.sum_up(runner, portion.seeds.start);
        let has_all_seeds =
            self.seeds_of_file.is_none() && std::env::var_os("SPLITBRAIN_SEEDS").is_none();
        if has_all_seeds || self.max_time.is_some() && result.cut.is_some() {
            summary.stop_waiting();
        }
        if self.is_strict {
            let possible = strict::possible_faults(runner, 0..u64::MAX);
            summary.never = result.collected.hunted(&possible).never;
            strict::require(&mut summary, runner);
        }
        summary
    }
}

/// Adds the bugs of the corpus to the summary, and returns the table of all bugs.
fn table(
    known: &Known<'_>,
    store: &FailureStore<'_>,
    tracker: Tracker<'_>,
    summary: &mut Summary,
) -> String {
    let replay = |file: &Path| known.reporter.places.replay_command(file);
    for bug in &mut summary.found {
        let file = bug.first_seed.and_then(|seed| store.file_of_run(seed));
        bug.replay = file.as_deref().map(replay).unwrap_or_default();
    }
    tracker::add_to(summary, &tracker.finish(), store, &replay);
    reports::bugs::table(&[summary], Layout::default())
}
