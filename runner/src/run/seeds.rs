//! Runs a range of seeds on all cores.

use super::{Case, Divergence, Extras, Runner};
use crate::summarize::SummaryBuilder;
use harness::run::DETERMINISTIC;
use harness::{DigestDetail, Monitor};
use rayon::prelude::*;
use sim_core::Time;
use sim_core::outcome::Outcome;
use sim_core::summary::Summary;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

/// Gets each run when it has ended, on any thread and in any order.
type OnOutcome<'a> = &'a (dyn Fn(&Case<'_>, &Outcome) + Sync);

/// Reports the virtual time whenever a run asks whether it is cancelled.
struct WithProgress<'a>(&'a dyn Monitor);

impl Monitor for WithProgress<'_> {
    fn is_cancelled(&self, now: Time) -> bool {
        self.0.on_progress(now);
        self.0.is_cancelled(now)
    }

    fn on_unconfirmed(&self, outcome: &Outcome) {
        self.0.on_unconfirmed(outcome);
    }
}

impl Runner<'_> {
    /// Runs every seed of a range on all cores and makes a summary.
    ///
    /// `on_outcome` is called after each run, from any thread and in any order. If `stop` is set, runs that have not
    /// ended are left out.
    pub fn run_all(
        &self,
        seeds: Range<u64>,
        stop: &AtomicBool,
        on_outcome: &(impl Fn(&Case<'_>, &Outcome) + Sync),
    ) -> Summary {
        self.run_seeds(seeds, stop, on_outcome)
    }

    /// Like [`run_all`](Self::run_all), with any monitor.
    #[doc(hidden)]
    pub fn run_seeds(
        &self,
        seeds: Range<u64>,
        monitor: &(dyn Monitor + Sync),
        on_outcome: OnOutcome<'_>,
    ) -> Summary {
        self.set_seeds_of_command(seeds.clone());
        if self.external.is_none() || seeds.is_empty() {
            return self.collect(seeds.clone(), monitor, on_outcome).sum_up(self, seeds.start);
        }

        // Run the first seed alone, because a program often does not work at all.
        let with_progress = &WithProgress(monitor);
        let case = self.monitored_case(seeds.start, with_progress);
        let outcome = self.run_case(&case, Extras::confirmed(), with_progress).outcome;

        let mut first = SummaryBuilder::default();
        let has_unfit_test = outcome.program.has_unfit_test;
        if self.is_result(&outcome) {
            on_outcome(&case, &outcome);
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

        first.merge(self.collect(others, monitor, on_outcome)).sum_up(self, seeds.start)
    }

    /// Runs every seed of a range on all cores. More seeds can be added to the result.
    pub(crate) fn collect(
        &self,
        seeds: Range<u64>,
        monitor: &(dyn Monitor + Sync),
        on_outcome: OnOutcome<'_>,
    ) -> SummaryBuilder {
        let add_seed = |mut builder: SummaryBuilder, seed| {
            let case = self.case(seed);
            let costs = self.shows_costs.load(Ordering::Relaxed);
            let extras = Extras { costs, ..Extras::confirmed() };
            let outcome = self.run_case(&case, extras, monitor).outcome;
            if self.is_result(&outcome) {
                on_outcome(&case, &outcome);
                let bugs_without_effect = self.bugs_without_effect(&case, &outcome, monitor);
                let expect = self.expect(outcome.nodes);
                builder.add_run(outcome, bugs_without_effect, &expect);
            }
            builder
        };
        seeds
            .into_par_iter()
            .take_any_while(|_| !monitor.is_cancelled(Time::ZERO))
            .fold(SummaryBuilder::default, add_seed)
            .reduce(SummaryBuilder::default, SummaryBuilder::merge)
    }

    /// Runs every seed twice and returns the first one whose two runs differ.
    pub fn run_twice(&self, seeds: Range<u64>, stop: &AtomicBool) -> Option<Divergence> {
        let differs = |seed: &u64| {
            let digest_of = |extras| self.run(*seed, extras).outcome.digest;
            !stop.load(Ordering::Relaxed)
                && digest_of(Extras::default()) != digest_of(self.second_run())
        };
        seeds.into_par_iter().find_first(differs).map(|seed| self.divergence(seed))
    }

    /// What a second run of a seed must record. A program starts anew in it, and takes nothing from the first one.
    #[doc(hidden)]
    pub fn second_run(&self) -> Extras {
        let digest =
            if self.external.is_some() { DigestDetail::EachStep } else { DigestDetail::Final };
        Extras { digest, ..Extras::default() }
    }

    /// Finds where the runs of a seed differ that is known to be not deterministic.
    pub fn divergence(&self, seed: u64) -> Divergence {
        let record = || {
            self.run(seed, Extras { digest: DigestDetail::EachStep, ..Extras::default() }).recording
        };
        let step = match (record(), record()) {
            (Some(first), Some(second)) => first.first_difference(&second),
            _ => None,
        };
        Divergence { seed, step }
    }
}

/// Whether the summary of a program's first seed shows that other seeds would fail in the same way.
fn does_not_work(summary: &Summary, has_unfit_test: bool) -> bool {
    // After a fault, a panic or a failed start may be a real finding.
    let causes = if summary.fault_counts.is_empty() || has_unfit_test {
        &["no-panic", "started", DETERMINISTIC][..]
    } else {
        &[DETERMINISTIC]
    };
    let mut failures = summary.broken.iter().chain(&summary.undecided);
    failures.any(|failure| causes.contains(&&*failure.property))
}
