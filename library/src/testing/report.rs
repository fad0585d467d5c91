//! What a failed test prints and stores: counterexample, shrunk scenario, HTML report and replay command.

#![allow(clippy::disallowed_methods)] // the environment sets the number of nearby runs

use super::known::{note, number};
use super::places::Places;
use crate::failures::file::write_whole;
use crate::failures::names::write_regression;
use crate::failures::page::One;
use crate::failures::{FailureStore, Find, Role, counterexample, violation_of};
use protocols::Catalogue;
use protocols::run::DETERMINISTIC;
use reports::page::Context;
use runner::failure::{Failure, StoredViolation};
use runner::nearby;
use runner::run::{Extras, Runner, TraceDetail};
use runner::shrink::{Task, shrink};
use scenarios::format;
use sim_core::Time;
use std::path::Path;
use std::sync::atomic::AtomicBool;

/// Writes the reports of one test. It has no type parameter, so a user's crate need not compile it.
#[derive(Clone, Copy)]
pub(super) struct Reporter<'a> {
    pub catalogue: Catalogue,
    pub places: &'a Places,
}

/// The two parts of the report of one run.
struct Shown {
    counterexample: String,
    /// The lines that name the HTML report and the replay command.
    next_steps: String,
}

impl Reporter<'_> {
    /// The report of the first failure of a search: its counterexample, the small scenario that it is shrunk to, and
    /// the next steps. None if no run has failed.
    pub(crate) fn search(self, store: &FailureStore<'_>) -> Option<String> {
        let Find { seed, failure } = first_run(store).into_iter().next()?;
        let property = &failure.verdict.property;

        let notes = notes(store.runner, &failure);

        // If shrinking works, the counterexample and the next steps are those of the shrunk run.
        let shrunk = self.shrunk_scenario(store.runner, &failure).and_then(|text| {
            let run = self.shrunk_run(store.runner, &failure, &text);
            Ok((text, run.ok_or("its shrunk scenario does not fail")?))
        });
        let (text, Shown { counterexample, next_steps }) = match shrunk {
            Ok(shrunk) => shrunk,
            Err(_) if property == DETERMINISTIC => return self.as_found(store),
            Err(why) => {
                let Shown { counterexample, next_steps } = self.show(store)?;
                return Some(format!(
                    "{counterexample}{notes}\nThe failure was not shrunk: {why}\n{next_steps}"
                ));
            }
        };
        let mut report = format!(
            "{property} failed in seed {seed}. Below is a shrunk run with the same violation.\n\n\
             {counterexample}{notes}\n\
             The failure was shrunk to this scenario:\n\n{text}\n"
        );

        let regression = self.places.regressions.join(format!("{}.toml", failure.file_stem()));
        if self.places.keeps {
            report += &match write_regression(&regression, &text) {
                Ok(path) => format!("Commit this regression test: {}\n", path.display()),
                Err(why) => format!("The regression test was not saved: {why}\n"),
            };
        }
        Some(report + &next_steps)
    }

    /// The report of the first failure of a store, without shrinking.
    pub(crate) fn as_found(self, store: &FailureStore<'_>) -> Option<String> {
        self.show(store).map(|Shown { counterexample, next_steps }| counterexample + &next_steps)
    }

    fn show(self, store: &FailureStore<'_>) -> Option<Shown> {
        let Find { seed, failure } = first_run(store).into_iter().next()?;
        let file = store.file_of_run(seed);
        let next_steps = file.map(|file| self.next_steps(store.runner, &failure, &file));
        let problem = store.problem().map(|why| format!("\nA file was not saved: {why}\n"));
        let next_steps = problem.unwrap_or_default() + &next_steps.unwrap_or_default();
        Some(Shown { counterexample: counterexamples(store)?, next_steps })
    }

    /// Writes the HTML report beside the file of a failure. Returns the lines that name it and the replay command.
    pub(crate) fn next_steps(self, runner: &Runner<'_>, failure: &Failure, file: &Path) -> String {
        if let Err(why) = self.places.mark_as_last(file) {
            note(&format!("warning: `last` may mean an earlier failure: {why}"));
        }
        let replay = self.places.replay_command(file);
        let path = file.with_extension("html");
        let page = self.page(runner, failure, &replay);
        match page.map(|page| write_whole(&path, page.as_bytes())) {
            Some(Ok(())) => format!("\nHTML report:  {}\nReplay it:  {replay}\n", path.display()),
            Some(Err(why)) => {
                format!("\nThe HTML report was not saved: {why}\nReplay it:  {replay}\n")
            }
            None => format!("\nReplay it:  {replay}\n"),
        }
    }

    /// Runs a failure again, and renders its page. None if the run is too large, or does not have the violation.
    fn page(self, runner: &Runner<'_>, failure: &Failure, replay: &str) -> Option<String> {
        let case = failure.case(runner);
        if counterexample::is_huge(&case) {
            return None;
        }
        let show = counterexample::shows_states(runner, failure.steps);
        let ran = runner.run_case(&case, Extras::traced(TraceDetail::states_if(show)), &());
        let (mut outcome, mut trace) = (ran.outcome, ran.trace?);

        let property = &failure.verdict.property;
        if property == DETERMINISTIC {
            runner.check_determinism(&case, &mut outcome);
        }
        runner.failures(&outcome).iter().find(|finding| finding.property == *property)?;

        trace.details.lead = Some(property.clone());
        runner.mark_bugs(&case, &outcome, &mut trace);
        let summary = runner.sum_up_one(&case, &outcome);
        let run = One {
            runner,
            case: &case,
            outcome: &outcome,
            judgement: &summary.judgement(),
            properties: &summary.properties,
            trace: &trace,
            reproduce: replay,
        };

        let size = runner.size(&case, &trace);
        let context = Context::new(&size, run.properties).with_origin(runner.protocol().name(), "");
        Some(run.page(&self.catalogue, &context))
    }

    /// Shrinks a failure, and returns the text of the small scenario. The text also records how the runs with similar
    /// timing behave.
    fn shrunk_scenario(self, runner: &Runner<'_>, failure: &Failure) -> Result<String, String> {
        let case = failure.case(runner);
        let task = Task {
            catalogue: self.catalogue,
            course: runner,
            case: &case,
            property: &failure.verdict.property,
            budget: 2_000,
        };
        let shrunk = shrink(&task, &AtomicBool::new(false), &|_, _| ())?;

        let mut scenario = shrunk.scenario;
        scenario.title = format!("{} fails", failure.verdict.property);
        let steps = shrunk.outcome.steps;
        let search = nearby::Search::new(self.catalogue, runner, &scenario, task.property, steps);
        scenario.regression = search.measure(number("SPLITBRAIN_NEARBY")?);
        let violation = shrunk.outcome.finding(task.property);
        let why = violation.map_or(failure.verdict.why.clone(), |finding| finding.why());
        format::write(&scenario, &self.catalogue, &[why])
    }

    /// Runs a shrunk scenario, and stores its failures. It is shown by its earliest violation, which can be the cause
    /// of the one for which it was shrunk. None if it lacks the latter.
    fn shrunk_run(self, original: &Runner<'_>, first: &Failure, text: &str) -> Option<Shown> {
        let scenario = format::read(text.as_bytes(), &first.name, &self.catalogue).ok()?;
        let subject = &scenario.subjects[0];
        let runner =
            Runner::new(self.catalogue, &first.name, &scenario, subject, &original.planted).ok()?;

        let case = runner.case(scenario.own_seeds().start);
        let outcome = runner.run_case(&case, Extras::default(), &()).outcome;
        runner
            .failures(&outcome)
            .iter()
            .find(|finding| finding.property == first.verdict.property)?;

        let folder = self.places.failures.join("shrunk");
        let store = FailureStore::new(&runner, text, &folder);
        store.observe(&case, &outcome);
        self.show(&store)
    }
}

/// The notes on the run of a failure, such as an assumption that the protocol may have to declare.
fn notes(runner: &Runner<'_>, failure: &Failure) -> String {
    let outcome = runner.run_case(&failure.case(runner), Extras::default(), &()).outcome;
    String::from_iter(outcome.notes.sentences().iter().map(|note| format!("\nNote: {note}.\n")))
}

/// The failures of one run, the earliest first. It is the run with the lowest seed, unless one was not deterministic.
fn first_run(store: &FailureStore<'_>) -> Vec<Find> {
    let mut finds = [store.all(Role::Witness), store.all(Role::Consequence)].concat();
    let is_deterministic = |find: &Find| find.failure.verdict.property != DETERMINISTIC;
    let first = finds.iter().min_by_key(|find| (is_deterministic(find), find.seed));
    let seed = first.map(|find| find.seed);

    finds.retain(|find| Some(find.seed) == seed);
    finds.sort_by_key(|find| {
        let StoredViolation { at, step, .. } = find.failure.verdict;
        (is_deterministic(find), at.unwrap_or(Time::NEVER), step)
    });
    finds
}

/// The counterexample of the first failure, and what else failed in its run.
pub(super) fn counterexamples(store: &FailureStore<'_>) -> Option<String> {
    let first = first_run(store).into_iter().next()?;
    Some(
        store.counterexample_of(&violation_of(&first.failure, first.seed), &first)
            + &later_failures(store),
    )
}

fn later_failures(store: &FailureStore<'_>) -> String {
    let mut counterexample = String::new();
    for verdict in first_run(store).iter().skip(1).map(|find| &find.failure.verdict) {
        let at = verdict.at.map(|at| format!(" at {}", at.short())).unwrap_or_default();
        counterexample +=
            &format!("\nLater in the same run, {} failed{at}: {}\n", verdict.property, verdict.why);
    }
    counterexample
}
