//! Runs a range of seeds on all cores.

use super::{Case, Extras, Runner, Unsteady};
use crate::tally::Collector;
use common::RunOutput;
use common::run::DETERMINISTIC;
use rayon::prelude::*;
use sim_core::Time;
use sim_core::outcome::Outcome;
use sim_core::summary::Summary;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

impl Runner<'_> {
    /// Runs every seed of a range on all cores and makes a summary.
    ///
    /// `seen` is called after each run, from any thread and in any order. If `stop` is set, runs that have not ended
    /// are left out.
    pub fn run_all(
        &self,
        seeds: Range<u64>,
        stop: &AtomicBool,
        seen: &(impl Fn(&Case<'_>, &Outcome) + Sync),
    ) -> Summary {
        self.run_all_watched(seeds, stop, seen, &|_| ())
    }

    /// Like [`run_all`](Self::run_all). A program is slow, so `first_at` gets the virtual time of its first seed from
    /// time to time.
    pub fn run_all_watched(
        &self,
        seeds: Range<u64>,
        stop: &AtomicBool,
        seen: &(impl Fn(&Case<'_>, &Outcome) + Sync),
        first_at: &dyn Fn(Time),
    ) -> Summary {
        self.run_all_saving(seeds, stop, seen, first_at, &|_, _| ())
    }

    /// Like [`run_all_watched`](Self::run_all_watched). If a second run must confirm a result, `save` gets it before.
    #[doc(hidden)]
    pub fn run_all_saving(
        &self,
        seeds: Range<u64>,
        stop: &AtomicBool,
        seen: &(impl Fn(&Case<'_>, &Outcome) + Sync),
        first_at: &dyn Fn(Time),
        save: &(dyn Fn(&Case<'_>, &Outcome) + Sync),
    ) -> Summary {
        self.set_seeds_of_command(seeds.clone());
        if self.external.is_none() || seeds.is_empty() {
            return self.collect(seeds.clone(), stop, save, seen).sum_up(self, seeds.start);
        }

        // Run the first seed alone, because a program often does not work at all. `first_at` gets its progress.
        let is_stopped = |at| {
            first_at(at);
            stop.load(Ordering::Relaxed)
        };
        let case = self.case_while(seeds.start, &|at| !is_stopped(at));
        let save_first = |unconfirmed: &Outcome| save(&case, unconfirmed);
        let output = self.run_until(&case, Extras::default(), &is_stopped, &save_first);

        let mut first = Collector::default();
        let mut has_unfit_test = false;
        if let Some(RunOutput { outcome, .. }) = output {
            has_unfit_test = outcome.has_unfit_test;
            seen(&case, &outcome);
            let expect = self.expect(outcome.nodes);
            first.add(outcome, &expect);
        }

        // If it does not work, stop here and say how to run the other seeds.
        let mut summary = first.sum_up(self, seeds.start);
        let others = seeds.start + 1..seeds.end;
        if does_not_work(&summary, has_unfit_test) {
            if !others.is_empty() {
                let Range { start: from, end: to } = others;
                let note = format!(
                    "the first seed did not work, so the others were skipped; `--seeds \
                     {from}..{to}` goes on with the next one"
                );
                summary.notes.add(&note, None);
            }
            return summary;
        }

        first.merge(self.collect(others, stop, save, seen)).sum_up(self, seeds.start)
    }

    /// Runs every seed of a range on all cores. More seeds can be added to the result.
    pub(crate) fn collect(
        &self,
        seeds: Range<u64>,
        stop: &AtomicBool,
        save: &(dyn Fn(&Case<'_>, &Outcome) + Sync),
        seen: &(impl Fn(&Case<'_>, &Outcome) + Sync),
    ) -> Collector {
        let is_stopped = || stop.load(Ordering::Relaxed);
        seeds
            .into_par_iter()
            .take_any_while(|_| !is_stopped())
            .fold(Collector::default, |mut collector, seed| {
                let case = self.case(seed);
                if let Some(RunOutput { outcome, .. }) =
                    self.run_until(&case, Extras::default(), &|_| is_stopped(), &|unconfirmed| {
                        save(&case, unconfirmed)
                    })
                {
                    seen(&case, &outcome);
                    let idle_bugs = self.idle_bugs((&case, &outcome), &is_stopped);
                    let expect = self.expect(outcome.nodes);
                    collector.add_run(outcome, idle_bugs, &expect);
                }
                collector
            })
            .reduce(Collector::default, Collector::merge)
    }

    /// Runs every seed twice and returns the first one whose two runs differ.
    pub fn run_twice(&self, seeds: Range<u64>, stop: &AtomicBool) -> Option<Unsteady> {
        let differs = |seed: &u64| {
            let digest =
                |record| self.run(*seed, Extras { record, ..Extras::default() }).outcome.digest;
            !stop.load(Ordering::Relaxed) && digest(false) != digest(self.external.is_some())
        };
        seeds.into_par_iter().find_first(differs).map(|seed| self.unsteady(seed))
    }

    /// Finds where the runs of a seed differ that is known to be not deterministic.
    pub fn unsteady(&self, seed: u64) -> Unsteady {
        let record = || self.run(seed, Extras { record: true, ..Extras::default() }).recording;
        let step = match (record(), record()) {
            (Some(first), Some(second)) => first.first_difference(&second),
            _ => None,
        };
        Unsteady { seed, step }
    }
}

/// Whether the summary of a program's first seed shows that other seeds would fail in the same way.
fn does_not_work(summary: &Summary, has_unfit_test: bool) -> bool {
    // After a fault, a panic or a failed start may be a real finding.
    let causes = if summary.fired.is_empty() || has_unfit_test {
        &["no-panic", "started", DETERMINISTIC][..]
    } else {
        &[DETERMINISTIC]
    };
    let mut failures = summary.broken.iter().chain(&summary.undecided);
    failures.any(|failure| causes.contains(&&*failure.property))
}
