//! After a search: shrinks the witnesses of each bug within a fixed amount of work.

use crate::cli::app::{App, on_cores};
use crate::cli::failures::shrunk_scenario::{ShrunkFile, extent, it_takes, taken_away};
use crate::cli::files::write_whole;
use crate::cli::output::invocation;
use crate::cli::output::progress::Counter;
use crate::failures::counterexample::{about_property, is_huge};
use crate::failures::file::replay_command;
use crate::failures::{FailureStore, Find, shape_of};
use rayon::prelude::*;
use reports::words::fill;
use reports::{Layout, counterexample};
use runner::run::{Case, Runner};
use runner::shrink::{BUDGET, End, Task, shrink_within};
use runner::summarize;
use scenarios::format::Scenario;
use sim_core::outcome::Outcome;
use sim_core::summary::{SeedViolation, Summary};
use sim_core::trace::Trace;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};

/// The steps for the first witness of a bug, and for each further one.
const WORK_OF_FIRST: u64 = 5_000_000;
const WORK_OF_OTHERS: u64 = 1_000_000;
/// Shrinking repeats a failure a few times, so a longer one stays as it is.
const LONGEST: u64 = 2_000_000;
/// The counterexample quotes a scenario of at most this many lines.
const QUOTED: usize = 40;

/// Whether a search shrinks its failures, and with how many threads.
#[derive(Clone, Copy)]
pub(crate) enum Shrinking {
    Off,
    On(Option<usize>),
}

/// The reduced run of one witness.
pub(crate) struct Smallest {
    /// Its violation, with the command that replays it.
    pub violation: SeedViolation,
    /// The violation with which its report starts: the same one, or a better known one of the same run.
    pub lead: SeedViolation,
    pub path: PathBuf,
    pub scenario: Scenario,
    /// The words before its size, such as "shrunk to".
    pub extent: &'static str,
    pub size: String,
    about: &'static str,
    outcome: Outcome,
    trace: Trace,
    text: String,
    /// Where it comes from, and what it needs.
    note: String,
}

impl Smallest {
    /// The counterexample of the violation for which it was reduced.
    pub(crate) fn counterexample(&self, is_verbose: bool, layout: Layout) -> String {
        counterexample::text(&self.violation, self.about, &self.trace, is_verbose, layout)
    }

    /// The counterexample of its leading violation, and a line for each other one.
    pub(crate) fn leading_counterexample(
        &self,
        runner: &Runner<'_>,
        summary: &Summary,
        is_verbose: bool,
        layout: Layout,
    ) -> String {
        let about = about_property(runner, &self.lead.property);
        counterexample::text(&self.lead, about, &self.trace, is_verbose, layout)
            + &counterexample::further_text(&self.outcome, &self.trace, &summary.properties, layout)
    }

    /// What the reduction has removed, and the scenario if it is short.
    pub(crate) fn origin(&self, layout: Layout) -> String {
        let mut out = format!("\n{}\n", fill(&self.note, layout.width, 0).trim_end());

        let is_setting =
            |line: &&str| !line.is_empty() && !line.starts_with('#') && !line.starts_with("title");
        let lines = Vec::from_iter(self.text.lines().filter(is_setting));
        if lines.len() <= QUOTED {
            out.extend(lines.iter().map(|line| format!("  {line}\n")));
        }
        out
    }
}

/// Shrinks the witnesses of each bug, and writes each reduced scenario beside the file of its failure.
pub(crate) fn all(
    app: &App,
    store: &FailureStore<'_>,
    summary: &Summary,
    shrinking: Shrinking,
) -> Vec<Smallest> {
    let Shrinking::On(jobs) = shrinking else { return Vec::new() };
    if store.runner.external().is_some() {
        // Real programs are too slow for this.
        return Vec::new();
    }

    let mut tasks = Vec::new();
    for bug in summary.found.iter().filter(|bug| bug.runs > 0) {
        let works = [WORK_OF_FIRST].into_iter().chain(std::iter::repeat(WORK_OF_OTHERS));
        tasks.extend(store.witnesses_of(bug).into_iter().zip(works));
    }

    // The shrinker runs few candidates at a time, so several witnesses use the cores better.
    let counter = Counter::new(app.style.quiet || app.is_json());
    let started = AtomicUsize::new(0);
    let shrink_one = |(find, work): &(Find, u64)| {
        let number = started.fetch_add(1, Ordering::Relaxed) + 1;
        counter.show(|| format!("shrinking failure {number} of {}", tasks.len()));
        if app.is_stopped() { None } else { reduce(app, store, summary, find, *work) }
    };
    let shrink_all = |_| tasks.par_iter().with_max_len(1).filter_map(shrink_one).collect();
    let shrunk =
        if tasks.is_empty() { Vec::new() } else { on_cores(jobs, shrink_all).unwrap_or_default() };
    counter.clear();
    shrunk
}

/// Shrinks one failure, and writes its scenario. None if a scenario file cannot repeat the failure. The report then
/// shows it as it was found.
fn reduce(
    app: &App,
    store: &FailureStore<'_>,
    summary: &Summary,
    find: &Find,
    work: u64,
) -> Option<Smallest> {
    let runner = store.runner;
    let original = &find.violation();
    let path = store.file_of(original)?.with_extension("toml");

    // Choose the run to start from. In a guided search, the seed alone does not give the run.
    let smallest = if store.by_seed { smallest_case(store, summary, original) } else { None };
    let case = smallest.unwrap_or_else(|| find.failure.case(runner));
    if is_huge(&case) || find.failure.steps > LONGEST {
        return None;
    }
    let seed = if store.by_seed { case.seed } else { find.seed };

    let task = Task {
        catalogue: app.catalogue,
        course: runner,
        case: &case,
        property: &original.property,
        budget: BUDGET,
    };
    let shrunk = shrink_within(&task, Some(work), &app.stop, &|_, _| ()).ok()?;

    // Write the scenario beside the failure file. Its notes say what was removed and what is needed.
    let removed = taken_away(&shrunk);
    let what_is_needed = |command: &str| match shrunk.end {
        End::Minimal => it_takes(&shrunk),
        _ => format!("`{command}` may shrink it further"),
    };
    let notes = [removed.clone(), what_is_needed("shrink")];
    let ShrunkFile { text, ran, scenario, size } =
        ShrunkFile::of(app, (&runner.name, seed), &shrunk, &notes).ok()?;
    if let Err(why) = write_whole(&path, text.as_bytes()) {
        app.warn(&why);
        return None;
    }

    // Report the violation of the reduced run, and not that of the original seed.
    let mut violation =
        summarize::violation(&ran.outcome, ran.outcome.finding(&original.property)?);
    violation.replay = replay_command(invocation::typed(), &path);
    let mut trace = ran.trace?;
    counterexample::choose_lead(&ran.outcome, &mut trace, summary);
    let lead = summarize::violation(&ran.outcome, counterexample::lead(&ran.outcome, &trace)?);
    let lead = SeedViolation { replay: violation.replay.clone(), ..lead };

    let needed = what_is_needed(&format!("shrink {}", invocation::quoted(&path.to_string_lossy())));
    let choice = if seed == original.seed { "" } else { ", the shortest of the failing runs" };
    Some(Smallest {
        violation,
        lead,
        extent: extent(&shrunk),
        size,
        about: about_property(runner, &original.property),
        outcome: ran.outcome,
        trace,
        path,
        scenario,
        text,
        note: format!("This run was shrunk from seed {seed}{choice} ({removed}); {needed}."),
    })
}

/// Of the seeds that start to fail in this way, the one with the fewest steps until then, or else the fewest nodes.
fn smallest_case<'a>(
    store: &FailureStore<'a>,
    summary: &Summary,
    witness: &SeedViolation,
) -> Option<Case<'a>> {
    const MAX: usize = 50;
    let failures = Vec::from_iter(summary.failures());
    let firsts = || failures.chunk_by(|one, next| one.seed == next.seed).map(|run| run[0]);
    let alike = || firsts().filter(|violation| shape_of(violation) == shape_of(witness));
    let earliest = alike().filter_map(|violation| violation.step).min();
    let seeds = alike().filter(|violation| violation.step == earliest).take(MAX);
    seeds
        .map(|violation| store.runner.case(violation.seed))
        .min_by_key(|case| (case.nodes, case.plan.faults.len()))
}

/// The reduced run of this kind of failure.
pub(crate) fn of<'a>(all: &'a [Smallest], violation: &SeedViolation) -> Option<&'a Smallest> {
    all.iter().find(|smallest| shape_of(&smallest.violation) == shape_of(violation))
}
