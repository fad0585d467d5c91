//! The known failures of a test: its regressions, and the file of `SPLITBRAIN_REPLAY`.
#![allow(clippy::disallowed_methods)] // the environment says what a test replays

use super::fuzz::{Fuzz, stories};
use super::places::Places;
use super::watching::objection;
use crate::failures::{FailureStore, plants_others, story, write_alone};
use protocols::Protocol;
use protocols::run::DETERMINISTIC;
use scenarios::failure::{Failure, Replayed};
use scenarios::format;
use scenarios::nearby;
use scenarios::run::{Extras, Runner};
use sim_core::outcome::Verdict;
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
fn note(text: &str) {
    let _ = writeln!(std::io::stderr(), "{text}");
}

impl<P: Protocol> Fuzz<P>
where
    P::Config: Send + Sync,
{
    /// Runs the regression scenarios. One that plants another bug than this test documents that bug, and is left out.
    pub(super) fn play_regressions(&self, places: &Places) -> Result<(), String> {
        let entries = std::fs::read_dir(&places.regressions).into_iter().flatten().flatten();
        let mut files: Vec<PathBuf> = entries.map(|entry| entry.path()).collect();
        files.retain(|path| path.extension().is_some_and(|ending| ending == "toml"));
        files.sort();

        for path in files {
            let text =
                std::fs::read_to_string(&path).map_err(|e| format!("{}: {e}", path.display()))?;
            let name = path.display().to_string();
            let scenario = format::read(text.as_bytes(), &name, &self.catalogue)
                .map_err(|problems| problems.to_string())?;
            for (scenario, subject) in scenario.members() {
                let runner = Runner::new(self.catalogue, &name, scenario, subject, &self.bugs)?;
                if plants_others(&runner, &self.bugs) {
                    continue;
                }
                self.play_one(&runner, &text, places)?;
            }
        }
        Ok(())
    }

    fn play_one(&self, runner: &Runner<'_>, text: &str, places: &Places) -> Result<(), String> {
        let store = FailureStore::new(runner, text, &places.failures);
        let seeds = runner.scenario.own_seeds();
        let summary = runner.run_all(seeds.clone(), &AtomicBool::new(false), &|case, outcome| {
            store.see(case, outcome)
        });
        let steps = store.steps_of(seeds.start).unwrap_or_default();

        let subject = format!("the regression {}", runner.name);
        match (stories(&store), runner.regression()) {
            (Some(story), _) => Err(format!("{subject} fails again\n\n{story}")),
            _ if summary.verdict() >= Verdict::Unknown => {
                Err(format!("{subject}: {}", objection(&places.test, &summary).unwrap_or_default()))
            }
            (None, Some(property)) => self.try_nearby(&subject, runner, property, steps, places),
            (None, None) => Ok(()),
        }
    }

    /// Tries runs with similar timing, after the run of a known failure has passed in this many steps.
    fn try_nearby(
        &self,
        subject: &str,
        runner: &Runner<'_>,
        property: &str,
        steps: u64,
        places: &Places,
    ) -> Result<(), String> {
        let search = nearby::Search::new(self.catalogue, runner, runner.scenario, property, steps);
        let found = search.check(number("SPLITBRAIN_NEARBY")?);
        let counts = found.counts(&runner.scenario.keys.regression);
        let Some(mut failure) = found.failure else {
            if found.runs > 0 {
                note(&format!("{subject} passes, and {counts}"));
            }
            return Ok(());
        };

        let path = write_alone(&mut failure, &places.failures.join("nearby"), "splitbrain")?;
        let story = self.replay(places, &path).err().unwrap_or_default();
        let replay = places.replay_command(&path);
        Err(format!(
            "{subject} fails again: its own run passes, but {counts}\n\n{story}\n\
             Replay it:  {replay}\n"
        ))
    }

    /// Replays one failure file.
    pub(super) fn replay(&self, places: &Places, path: &Path) -> Result<(), String> {
        // The file has its own scenario and planted bugs.
        let failed = |why: String| format!("SPLITBRAIN_REPLAY={}: {why}", path.display());
        let bytes = std::fs::read(path).map_err(|e| failed(e.to_string()))?;
        let failure = Failure::read(&bytes).map_err(failed)?;
        let scenario = format::read(failure.scenario.as_bytes(), &failure.name, &self.catalogue)
            .map_err(|problems| failed(problems.to_string()))?;
        let (name, scenario) = scenario.called(&failure.name);
        let bugs = &failure.overrides.bugs;
        let runner = Runner::new(self.catalogue, name, &scenario, &scenario.subjects[0], bugs)?;
        let case = failure.case(&runner);

        // With `SPLITBRAIN_STEP`, show the nodes before that step instead of a story.
        if let Some(step) = number("SPLITBRAIN_STEP")? {
            let (outcome, nodes) =
                story::at_step(&runner, &case, step, reports::Colour::Never.into())
                    .map_err(|why| format!("SPLITBRAIN_STEP={step}: {why}"))?;
            let verb = if failure.compare(&outcome) == Replayed::Same { "is" } else { "is not" };
            return Err(format!(
                "{nodes}\n\
                 This {verb} the recorded run. The test always fails while SPLITBRAIN_STEP is \
                 set."
            ));
        }

        // Run the case. Fail if it has a recorded order of events that no longer fits the code.
        let outcome = runner.run_case(&case, Extras::default()).outcome;
        if failure.order.is_some()
            && let Some(misfit) = outcome.finding(DETERMINISTIC)
        {
            return Err(failed(format!("{}; run the test without this variable", misfit.why)));
        }

        // Return the story as the error, or pass if the run no longer fails.
        let store = FailureStore::new(&runner, &failure.scenario, &places.failures);
        store.see(&case, &outcome);
        let Some(story) = stories(&store) else {
            note(
                "The failure no longer occurs in this one run. To test a fix, run the test without SPLITBRAIN_REPLAY.",
            );
            return Ok(());
        };
        Err(story
            + "\nTo see the nodes before step N, or to stop a debugger there, add SPLITBRAIN_STEP=N.\n")
    }
}
