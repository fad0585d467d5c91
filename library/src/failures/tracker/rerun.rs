//! Runs a failure of the corpus against what is tested today.

use super::Stored;
use crate::failures::ledger::plain_name;
use reports::words::{counted, join};
use runner::earliest;
use runner::failure::Failure;
use runner::nearby::{Found, Search};
use runner::run::{Case, Extras, Runner};
use scenarios::format::{self, Scenario};
use sim_core::outcome::Verdict;
use std::collections::BTreeSet;

pub(super) const INTERRUPTED: &str = "the search was interrupted before its reruns";

/// The result of the run.
pub(super) enum Seen {
    /// With its earliest violation.
    Fails(Box<Failure>),
    /// It ends in a known failure: a sentence, and the properties that it has violated.
    Accepted(String, Vec<String>),
    Undecided(String),
    Passes,
}

impl Seen {
    pub(crate) fn failure(&self) -> Option<&Failure> {
        match self {
            Seen::Fails(failure) => Some(failure),
            _ => None,
        }
    }
}

/// A stored failure, with the changes that make it a test of today's code.
pub(super) struct Rerun {
    stored: Stored,
    /// The bugs that it had planted, and those that it plants now.
    planted: BTreeSet<String>,
    plants: BTreeSet<String>,
    /// Those of the latter that today's search lacks.
    extra: Vec<String>,
}

impl Rerun {
    /// A failure takes the known failures and the planted bugs from today's search, because those decide what is
    /// tested. But neither another scenario nor a search without `--bug` says that a planted bug is gone, so a failure
    /// that is not fixed yet then keeps it.
    pub(crate) fn of(today: &Runner<'_>, mut stored: Stored, is_fixed: bool) -> Rerun {
        stored.scenario.known_failures.clone_from(&today.scenario.known_failures);

        let Stored { scenario, failure, .. } = &stored;
        let subjects = scenario.subjects.iter().filter(|it| it.protocol == failure.protocol);
        let own = subjects.flat_map(|subject| today.protocol().planted(&subject.options));
        let planted = BTreeSet::from_iter(own.chain(failure.overrides.bugs.clone()));

        let is_own = plain_name(&failure.name) == plain_name(&today.name);
        let mut plants = BTreeSet::from_iter(if is_own { today.bugs() } else { Vec::new() });
        let mut extra = Vec::new();
        if !is_fixed && !is_own {
            extra.extend(planted.clone());
        } else if !is_fixed && today.planted.is_empty() {
            extra.clone_from(&failure.overrides.bugs);
        }
        plants.extend(extra.clone());
        extra.retain(|bug| !today.bugs().contains(bug));
        Rerun { stored, planted, plants, extra }
    }

    pub(crate) fn run(
        &self,
        today: &Runner<'_>,
        monitor: &(dyn protocols::Monitor + Sync),
    ) -> Seen {
        let seen = self.with_case(today, |runner, case, text| {
            let Some(ran) = runner.run_case(case, Extras::confirmed(), monitor).if_complete()
            else {
                return Seen::Undecided(INTERRUPTED.to_owned());
            };
            let outcome = ran.outcome;
            let property = &self.stored.failure.verdict.property;

            // The other limits were written for other runs.
            let mut failures = runner.failures(&outcome);
            failures
                .retain(|it| it.property == *property || outcome.finding(&it.property).is_some());

            if let Some(first) = earliest(&failures) {
                Seen::Fails(Failure::of(runner, case, text, &outcome, first).into())
            } else if let Some(open) = failures.iter().find(|it| it.verdict == Verdict::Unknown) {
                Seen::Undecided(open.why().clone())
            } else if let Some((name, _)) = outcome.known_failures().next() {
                let properties = outcome.known_failures().map(|(_, it)| it.property.clone());
                Seen::Accepted(format!("it is the known failure {name}"), properties.collect())
            } else if let Some(why) = self.stored.failure.lacking(runner) {
                Seen::Undecided(why)
            } else {
                Seen::Passes
            }
        });
        seen.unwrap_or_else(|why| Seen::Undecided(format!("it cannot run: {why}")))
    }

    /// Tries the reruns with perturbed timing.
    pub(crate) fn nearby(
        &self,
        today: &Runner<'_>,
        monitor: &(dyn protocols::Monitor + Sync),
    ) -> Found {
        let Failure { verdict, steps, .. } = &self.stored.failure;
        let found = self.with_case(today, |runner, case, _| {
            let scenario = runner.scenario_of(case, &verdict.property);
            let mut search =
                Search::new(today.catalogue(), runner, &scenario, &verdict.property, *steps);
            search.is_by_earliest = true;
            search.monitor = monitor;
            search.check(None)
        });

        // A rerun belongs to the same variant of the scenario.
        let mut found = found.unwrap_or_default();
        if let Some(failure) = &mut found.failure {
            failure.name.clone_from(&self.stored.failure.name);
        }
        found
    }

    /// Calls `work` with the run, and with the text of its scenario.
    fn with_case<T>(
        &self,
        today: &Runner<'_>,
        work: impl FnOnce(&Runner<'_>, &Case<'_>, &str) -> T,
    ) -> Result<T, String> {
        let Stored { failure, name, scenario, .. } = &self.stored;
        let catalogue = today.catalogue();
        let subject = scenario.subjects.iter().find(|subject| subject.protocol == failure.protocol);
        let subject = subject.ok_or("its scenario does not run its protocol")?;
        let runner = Runner::new(catalogue, name, scenario, subject, &failure.overrides.bugs)?;
        let case = failure.case(&runner);
        if self.planted == self.plants {
            return Ok(work(&runner, &case, &failure.scenario));
        }

        // A failure file has the text of its scenario, so the run with other bugs needs a text of its own.
        let bugs = Vec::from_iter(self.plants.iter().cloned());
        let changed = runner.scenario_with_bugs(&case, &failure.verdict.property, &bugs);
        let text = format::write(&changed.ok_or("it cannot plant today's bugs")?, &catalogue, &[])?;
        let changed: Scenario =
            format::read(text.as_bytes(), name, &catalogue).map_err(|e| e.to_string())?;
        let runner = Runner::new(catalogue, &failure.name, &changed, &changed.subjects[0], &[])?;
        Ok(work(&runner, &runner.case(failure.seed), &text))
    }

    /// What a reader must know if the run fails. It may be empty.
    pub(crate) fn remark_on_failure(&self) -> String {
        match self.extra.as_slice() {
            [] => String::new(),
            bugs => format!("its file plants {}; delete the file to forget it", join(bugs)),
        }
    }

    /// Why the bug counts as fixed, after this many runs have passed.
    pub(crate) fn remark_on_fix(&self, passed: u64) -> String {
        let gone = Vec::from_iter(self.planted.difference(&self.plants).cloned());
        let without =
            if gone.is_empty() { String::new() } else { format!(" without {}", join(&gone)) };
        format!("{} of its failures passed{without}", counted(passed, "rerun"))
    }
}
