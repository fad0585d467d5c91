//! The known failures of a test: its regressions, and the file of `SPLITBRAIN_REPLAY`.
#![allow(clippy::disallowed_methods)] // the environment says what a test replays

use super::report::Reporter;
use super::watching::why_test_fails;
use crate::failures::tracker::Stored;
use crate::failures::{
    FailureStore, NO_LONGER_SHOWS, counterexample, has_shown_a_bug, plants_others,
    protocol_of_file, write_alone,
};
use crate::storage;
use protocols::run::DETERMINISTIC;
use runner::failure::{Failure, Replayed};
use runner::nearby;
use runner::run::{Case, Extras, Runner};
use scenarios::format::{self, other_name};
use sim_core::outcome::Verdict;
use sim_core::summary::Summary;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;

/// The value of a variable of the environment.
pub(super) fn number<T: std::str::FromStr>(name: &str) -> Result<Option<T>, String> {
    let parse = |text: String| {
        text.trim().parse().map_err(|_| format!("{name}={text}: write a number, such as 100"))
    };
    std::env::var(name).ok().map(parse).transpose()
}

/// Not `eprintln!`: a test that passes would hide the text.
pub(super) fn note(text: &str) {
    let _ = writeln!(std::io::stderr(), "{text}");
}

/// Runs the known failures of a test.
pub(super) struct Known<'a> {
    pub reporter: Reporter<'a>,
    /// The bugs that the test plants.
    pub bugs: &'a [String],
}

impl Known<'_> {
    /// The regressions of the test: those in its folders, and those of its protocol that the commands have stored.
    fn regressions(&self) -> Result<Vec<PathBuf>, String> {
        let places = self.reporter.places;
        let mut paths = storage::regressions(&places.regressions)?;
        if places.has_own_regressions {
            return Ok(paths);
        }

        // Version 1.0 has stored them here.
        paths.append(&mut storage::regressions(&places.below("tests/regressions"))?);

        let shared = places.regressions_of_commands();
        let mut others = storage::regressions(&shared)?;
        others.retain(|path| path.parent() == Some(&shared) && self.has_own_protocol(path));
        Ok([paths, others].concat())
    }

    /// Whether a stored file is of the protocol of this test. Its type says so, or else its name.
    fn has_own_protocol(&self, path: &Path) -> bool {
        let protocol = self.reporter.catalogue.0[0];
        let (name, rust_type) = protocol_of_file(path);
        match rust_type {
            Some(rust_type) => other_name::is_same_type(&rust_type, protocol.info().type_name),
            None => name.as_deref() == Some(protocol.name()),
        }
    }

    /// The failure files in the corpus of the test.
    pub(crate) fn corpus(&self, folder: &Path) -> Result<Vec<Stored>, String> {
        let catalogue = self.reporter.catalogue;
        let mut all = Vec::new();
        for path in storage::failures(folder)? {
            let failed = |why: String| format!("{}: {why}", path.display());
            let bytes = std::fs::read(&path).map_err(|e| failed(e.to_string()))?;
            let mut failure = Failure::read(&bytes).map_err(failed)?;
            failure.rename_protocol(catalogue.0[0].name());

            let scenario = format::read(failure.scenario.as_bytes(), &failure.name, &catalogue)
                .map_err(|problems| failed(problems.to_string()))?;
            let (name, scenario) = scenario.called(&failure.name);
            all.push(Stored { name: name.to_owned(), path, failure, scenario });
        }
        Ok(all)
    }

    /// Runs the regression scenarios and the failure files of the test. They get the known failures of `today`.
    pub(crate) fn play_regressions(&self, today: &format::Scenario) -> Result<(), String> {
        let catalogue = self.reporter.catalogue;
        for path in self.regressions()? {
            let name = path.display().to_string();
            let bytes = std::fs::read(&path).map_err(|e| format!("{name}: {e}"))?;
            if !is_scenario(&path) {
                let failure = Failure::read(&bytes).map_err(|why| format!("{name}: {why}"))?;
                let replayed = self.replay_failure(failure, &path);
                replayed
                    .map_err(|report| format!("the regression {name} fails again\n\n{report}"))?;
                continue;
            }

            let (text, scenario) = self.read_scenario(&bytes, &name)?;
            for (scenario, subject) in scenario.members() {
                let scenario = &mut scenario.clone();
                scenario.known_failures.extend(today.known_failures.clone());
                let runner = Runner::new(catalogue, &name, scenario, subject, self.bugs)?;
                if plants_others(&runner, self.bugs) {
                    still_shows_its_bug(&runner)?;
                } else {
                    self.play_one(&runner, &text)?;
                }
            }
        }
        Ok(())
    }

    /// Reads a scenario that a command may have stored, with its own name for the protocol. Also returns the text with
    /// the name that this test uses.
    fn read_scenario(
        &self,
        bytes: &[u8],
        path: &str,
    ) -> Result<(String, format::Scenario), String> {
        let catalogue = &self.reporter.catalogue;
        let own = catalogue.0[0].name();
        let text = sim_core::text::decode(bytes).map_err(|wrong| format!("{path}: {wrong}"))?;
        let renamed =
            other_name::protocol_in(&text).map(|name| other_name::renamed(&text, &name, own));

        let bytes = renamed.as_ref().map_or(bytes, String::as_bytes);
        let scenario =
            format::read(bytes, path, catalogue).map_err(|problems| problems.to_string())?;
        Ok((renamed.unwrap_or_else(|| text.into_owned()), scenario))
    }

    fn play_one(&self, runner: &Runner<'_>, text: &str) -> Result<(), String> {
        let places = self.reporter.places;
        let store = FailureStore::new(runner, text, &places.failures);
        let seeds = runner.scenario.own_seeds();
        let summary = runner.run_all(seeds.clone(), &AtomicBool::new(false), &|case, outcome| {
            store.observe(case, outcome)
        });
        let steps = store.steps_of(seeds.start).unwrap_or_default();

        // Code that is not deterministic may have passed by chance.
        let case = runner.case(seeds.start);
        if !store.has_failures() && !runner.is_repeatable(&case) {
            run_into(&store, &case);
        }

        let subject = format!("the regression {}", runner.name);
        match (self.reporter.as_found(&store), runner.regression()) {
            (Some(report), _) => Err(format!("{subject} fails again\n\n{report}")),
            _ if summary.verdict() != Verdict::Holds => Err(format!(
                "{subject}: {}",
                why_test_fails(&places.test, &summary).unwrap_or_default()
            )),
            _ if summary.known_failures.iter().any(|known| known.runs > 0) => Ok(()),
            (None, Some(property)) => self.try_nearby(&subject, runner, &summary, property, steps),
            (None, None) => Ok(()),
        }
    }

    /// Tries runs with similar timing, after the run of a known failure has passed in this many steps.
    fn try_nearby(
        &self,
        subject: &str,
        runner: &Runner<'_>,
        own: &Summary,
        property: &str,
        steps: u64,
    ) -> Result<(), String> {
        let Reporter { catalogue, places } = self.reporter;
        let search = nearby::Search::new(catalogue, runner, runner.scenario, property, steps);
        let found = search.check(number("SPLITBRAIN_NEARBY")?);
        let counts = found.counts(&runner.scenario.regression);
        let untested = found.why_untested(runner.scenario, own, property);
        let Some(mut failure) = found.failure else {
            if let Some(why) = untested {
                return Err(format!("NOT JUDGED: {subject} shows no fix: {why}"));
            }
            if found.runs > 0 {
                note(&format!("{subject} passes, and {counts}"));
            }
            return Ok(());
        };

        let path = write_alone(&mut failure, &places.failures.join("nearby"), "splitbrain")?;
        let report = self.replay_failure(failure, &path).err().unwrap_or_default();
        Err(format!("{subject} fails again: its own run passes, but {counts}\n\n{report}"))
    }

    /// Replays a failure file or a shrunk scenario, which has its own settings and planted bugs.
    pub(crate) fn replay(&self, path: &Path) -> Result<(), String> {
        let failed = |why: String| format!("SPLITBRAIN_REPLAY={}: {why}", path.display());
        let bytes = std::fs::read(path).map_err(|e| failed(e.to_string()))?;

        let result = if is_scenario(path) {
            let name = path.display().to_string();
            let (text, scenario) = self.read_scenario(&bytes, &name).map_err(failed)?;
            let subject = &scenario.subjects[0];
            let runner = Runner::new(self.reporter.catalogue, &name, &scenario, subject, &[])?;
            self.replay_case(&runner, &runner.case(scenario.own_seeds().start), &text, None)
        } else {
            self.replay_failure(Failure::read(&bytes).map_err(failed)?, path)
        };

        if result.is_ok() {
            note(
                "The failure no longer occurs in this one run. To test a fix, run the test without SPLITBRAIN_REPLAY.",
            );
        }
        result
    }

    fn replay_failure(&self, mut failure: Failure, path: &Path) -> Result<(), String> {
        // A command may have stored the failure, with another name for the protocol, and built-in ones beside it.
        let own = self.reporter.catalogue.0[0].name();
        if failure.protocol != own {
            let (file, stored) = (path.display(), &failure.protocol);
            note(&format!(
                "note: {file} is a failure of `{stored}`, and this test replays it with `{own}`"
            ));
        }
        failure.rename_protocol(own);
        let catalogue = self.reporter.catalogue.and(crate::all());

        let failed = |why: String| format!("SPLITBRAIN_REPLAY={}: {why}", path.display());
        let scenario = format::read(failure.scenario.as_bytes(), &failure.name, &catalogue)
            .map_err(|problems| failed(problems.to_string()))?;
        let (name, scenario) = scenario.called(&failure.name);
        let subject = scenario.subjects.iter().find(|subject| subject.protocol == own);
        let subject =
            subject.ok_or_else(|| failed(format!("its scenario does not run `{own}`")))?;

        let runner = Runner::new(catalogue, name, &scenario, subject, &failure.overrides.bugs)?;
        self.replay_case(&runner, &failure.case(&runner), &failure.scenario, Some(&failure))
    }

    /// Runs a case of the scenario with this text. The error is the report of its failure.
    fn replay_case(
        &self,
        runner: &Runner<'_>,
        case: &Case<'_>,
        text: &str,
        recorded: Option<&Failure>,
    ) -> Result<(), String> {
        // With `SPLITBRAIN_STEP`, show the nodes before that step instead of a counterexample.
        if let Some(step) = number("SPLITBRAIN_STEP")? {
            let (outcome, nodes) =
                counterexample::at_step(runner, case, step, reports::Colour::Never.into())
                    .map_err(|why| format!("SPLITBRAIN_STEP={step}: {why}"))?;
            let comparison = match recorded.map(|failure| failure.compare(&outcome)) {
                Some(Replayed::Same) => "This is the recorded run. ",
                Some(_) => "This is not the recorded run. ",
                None => "",
            };
            return Err(format!(
                "{nodes}\n{comparison}The test always fails while SPLITBRAIN_STEP is set."
            ));
        }

        // Run the case. Fail if it has a recorded order of events that no longer fits the code.
        let store = FailureStore::new(runner, text, &self.reporter.places.failures);
        let outcome = run_into(&store, case);
        if recorded.is_some_and(|failure| failure.order.is_some())
            && let Some(misfit) = outcome.finding(DETERMINISTIC)
        {
            return Err(format!("{}; run the test without SPLITBRAIN_REPLAY", misfit.why()));
        }

        match self.reporter.as_found(&store) {
            Some(report) => Err(report
                + "To see the nodes before step N, or to stop a debugger there, add SPLITBRAIN_STEP=N.\n"),
            None => Ok(()),
        }
    }
}

/// Runs a case often enough to notice if it is not deterministic, and stores its failures.
fn run_into(store: &FailureStore<'_>, case: &Case<'_>) -> sim_core::outcome::Outcome {
    let mut outcome = store.runner.run_case(case, Extras::default(), &()).outcome;
    store.runner.check_determinism(case, &mut outcome);
    store.observe(case, &outcome);
    outcome
}

/// A regression that plants another bug than the test documents that bug, so it must go on failing.
fn still_shows_its_bug(runner: &Runner<'_>) -> Result<(), String> {
    let summary = runner.run_all(runner.scenario.own_seeds(), &AtomicBool::new(false), &|_, _| ());
    if has_shown_a_bug(&summary) {
        return Ok(());
    }
    Err(format!("NOT JUDGED: the regression {} {NO_LONGER_SHOWS}", runner.name))
}

fn is_scenario(path: &Path) -> bool {
    storage::has_ending(path, "toml")
}
