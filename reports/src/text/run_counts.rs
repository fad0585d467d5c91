//! In how many runs a property held.

use crate::collect_btree::tree;
use crate::words::count;
use results::summary::{PropertyCounts, Summary};
use std::collections::BTreeSet;

/// The results of one property, counted in runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Runs {
    /// In how many runs the property was checked.
    pub(crate) all: u64,
    /// In how many it held.
    pub(crate) held: u64,
    /// In how many it failed although it was promised.
    pub(crate) broken: u64,
    /// In how many it failed under faults under which it is not promised.
    pub(crate) unpromised: u64,
    /// A checker reached its limit.
    pub(crate) unknown: u64,
    /// The run could not show whether it holds.
    pub(crate) not_judged: u64,
}

impl Runs {
    /// Counts the runs of a tally. A tally counts checks, and several checks may have one property.
    pub(crate) fn of(summary: &Summary, counts: &PropertyCounts) -> Runs {
        let PropertyCounts { held, broken, unpromised, unknown, not_judged, .. } = *counts;
        let checks = [held, broken, unpromised, unknown, not_judged];
        let checks = checks.into_iter().fold(0, u64::saturating_add);
        let run = summary.seeds.run;
        if checks <= run || run == 0 {
            return Runs { all: checks, held, broken, unpromised, unknown, not_judged };
        }

        // There are more checks than runs. Count the failed seeds instead, if the list of violations is complete.
        let is_complete = summary.broken.len() < Summary::MAX_VIOLATIONS;
        let failed = |promised: bool, checks: u64| {
            let violations = summary.broken.iter();
            let ours = violations.filter(|violation| {
                violation.promised == promised && violation.property == counts.property
            });
            let seeds: BTreeSet<u64> = tree(ours.map(|violation| violation.seed));
            if is_complete { checks.min(seeds.len() as u64) } else { checks.min(run) }
        };

        // Each run counts once, with its worst result.
        let broken = failed(true, broken);
        let unpromised = failed(false, unpromised).min(run - broken.min(run));
        let unknown = unknown.min(run - broken.min(run) - unpromised);
        let not_judged = not_judged.min(run - broken.min(run) - unpromised - unknown);
        let held = run.saturating_sub(broken + unpromised + unknown + not_judged);
        Runs { all: run, held, broken, unpromised, unknown, not_judged }
    }

    /// Whether no run could show whether it holds.
    pub(crate) fn is_open(&self) -> bool {
        self.not_judged == self.all && self.all > 0
    }
}

/// `97 of 100 runs`.
pub(crate) fn of_runs(some: u64, all: u64) -> String {
    format!("{} of {} run{}", count(some), count(all), if all == 1 { "" } else { "s" })
}

/// `all 100 runs`, `97 of 100 runs`, `the only run`.
pub(crate) fn in_runs(some: u64, all: u64) -> String {
    match (some == all, all) {
        (true, 1) => "the only run".to_owned(),
        (true, _) => format!("all {} runs", count(all)),
        _ => of_runs(some, all),
    }
}
