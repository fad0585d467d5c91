//! Tries the [nearby runs](runner::nearby) of a known failure whose own run has passed.

use crate::cli::app::{App, on_cores};
use crate::cli::output::invocation;
use crate::cli::output::progress::Counter;
use crate::failures::file::replay_command;
use crate::failures::write_alone;
use reports::known::{Fate, Known};
use runner::nearby::Search;
use runner::run::Runner;
use scenarios::format::Scenario;
use sim_core::stored_text::OWN_RUN;
use sim_core::summary::Summary;
use std::path::Path;

/// The options of the command for these runs.
#[derive(Clone, Copy)]
pub(crate) struct Nearby<'a> {
    pub runs: Option<u16>,
    pub jobs: Option<usize>,
    pub failures: &'a Path,
}

impl Nearby<'_> {
    /// Runs variations of a known failure, and adds their result to `known`. The run of `scenario` itself has kept
    /// `property`, and has taken `steps` steps. `own` is its summary.
    pub(crate) fn check(
        self,
        app: &App,
        runner: &Runner<'_>,
        (scenario, own): (&Scenario, &Summary),
        (property, steps): (&str, u64),
        known: &mut Known,
    ) -> Result<(), String> {
        let counter = Counter::new(app.style.quiet || app.is_json());
        let show_progress = |done, all| {
            counter
                .show(|| format!("{}: {done} of {all} reruns with perturbed timing", runner.name))
        };
        let monitor = |_| app.is_stopped();
        let mut search = Search::new(app.catalogue, runner, scenario, property, steps);
        search.seen = &show_progress;
        search.monitor = &monitor;
        let found = on_cores(self.jobs, |_| search.check(self.runs))?;
        counter.clear();

        // If a nearby run fails, the bug is not fixed. Store that run as a failure of its own.
        let counts = found.counts(&scenario.regression);
        let untested = found.why_untested(scenario, own, property);
        if let Some(mut failure) = found.failure {
            // Use a separate folder, because the file of the known failure may have the same name.
            let path =
                write_alone(&mut failure, &self.failures.join("nearby"), invocation::stored())?;
            known.replay = replay_command(invocation::typed(), &path);
            known.why = format!("{OWN_RUN}, but {counts}.\n{}", failure.verdict.why);
            known.fate = Fate::Broken;
            known.property = Some(failure.verdict.property);
        } else if let Some(why) = untested {
            known.fate = Fate::NotJudged;
            known.why = why;
        } else if found.runs > 0 {
            known.why = format!("{OWN_RUN}, and {counts}");
        }
        Ok(())
    }
}
