//! After a search: shrinks the smallest failure of each kind within a fixed amount of work.

use crate::cli::app::{App, on_cores};
use crate::cli::failures::reduced_scenario::{Reduced, extent, it_takes, taken_away};
use crate::cli::files::write_whole;
use crate::cli::output::invocation;
use crate::cli::output::progress::Counter;
use crate::failures::file::replay_command;
use crate::failures::story::{about_property, is_huge};
use crate::failures::{FailureStore, Find, shape_of};
use reports::words::fill;
use reports::{Layout, story};
use scenarios::format::Scenario;
use scenarios::run::{Case, Runner};
use scenarios::shrink::{BUDGET, End, Task, shrink_within};
use scenarios::tally;
use sim_core::outcome::Outcome;
use sim_core::summary::{SeedViolation, Summary};
use sim_core::trace::Trace;
use std::path::PathBuf;

/// The steps for the failure that the report tells, and for all others together.
const WORK_OF_FIRST: u64 = 5_000_000;
const WORK_OF_OTHERS: u64 = 300_000;
/// Shrinking repeats a failure a few times, so a longer one stays as it is.
const LONGEST: u64 = 2_000_000;
/// The story quotes a scenario of at most this many lines.
const QUOTED: usize = 40;

/// Whether a search shrinks its failures, and with how many threads.
#[derive(Clone, Copy)]
pub enum Shrinking {
    Off,
    On(Option<usize>),
}

/// The reduced run of one kind of failure.
pub struct Smallest {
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
    /// The story of the violation for which it was reduced.
    pub fn story(&self, is_verbose: bool, layout: Layout) -> String {
        story::text(&self.violation, self.about, &self.trace, is_verbose, layout)
    }

    /// The story of its leading violation, and a line for each other one.
    pub fn leading_story(
        &self,
        runner: &Runner<'_>,
        summary: &Summary,
        is_verbose: bool,
        layout: Layout,
    ) -> String {
        let about = about_property(runner, &self.lead.property);
        story::text(&self.lead, about, &self.trace, is_verbose, layout)
            + &story::further_text(&self.outcome, &self.trace, &summary.properties, layout)
    }

    /// What the reduction has removed, and the scenario if it is short.
    pub fn origin(&self, layout: Layout) -> String {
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

/// Shrinks one failure of each kind, and writes each reduced scenario beside the file of its failure.
pub fn all(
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

    // The store has one failure of each kind. Pair each with its violation in the summary.
    let finds = store.all();
    let mut kinds = Vec::new();
    for violation in &summary.broken {
        if let Some(find) = finds.get(&shape_of(violation))
            && find.seed == violation.seed
        {
            kinds.push((violation, find));
        }
    }
    if kinds.is_empty() {
        return Vec::new();
    }

    // Give most of the work to the first kind. The others share a small budget.
    let counter = Counter::new(app.manner.quiet || app.is_json());
    let other_kinds = kinds.len() as u64 - 1;
    let shrink_each = |_| {
        let mut reduced = Vec::new();
        for (index, kind) in kinds.iter().enumerate() {
            if app.is_stopped() {
                break;
            }
            counter.show(|| format!("shrinking failure {} of {}", index + 1, kinds.len()));
            let work = if index == 0 { WORK_OF_FIRST } else { WORK_OF_OTHERS / other_kinds };
            reduced.extend(reduce(app, store, summary, *kind, work));
        }
        reduced
    };
    let reduced = on_cores(jobs, shrink_each).unwrap_or_default();
    counter.clear();
    reduced
}

/// Shrinks one failure, and writes its scenario. None if a scenario file cannot repeat the failure. The report then
/// shows it as it was found.
fn reduce(
    app: &App,
    store: &FailureStore<'_>,
    summary: &Summary,
    (original, find): (&SeedViolation, &Find),
    work: u64,
) -> Option<Smallest> {
    let runner = store.runner;
    let path = store.file_of(original)?.with_extension("toml");

    // Choose the run to start from. In a guided search, the seed alone does not give the run.
    let case = if store.by_seed {
        smallest_case(store, summary, original)?
    } else {
        find.failure.case(runner)
    };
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
    let Reduced { text, ran, scenario, size } =
        Reduced::of(app, (&runner.name, seed), &shrunk, &notes).ok()?;
    if let Err(why) = write_whole(&path, text.as_bytes()) {
        app.warn(&why);
        return None;
    }

    // Report the violation of the reduced run, and not that of the original seed.
    let mut violation = tally::breach(&ran.outcome, ran.outcome.finding(&original.property)?);
    violation.replay = replay_command(invocation::typed(), &path);
    let mut trace = ran.trace?;
    story::choose_lead(&ran.outcome, &mut trace, summary);
    let lead = tally::breach(&ran.outcome, story::lead(&ran.outcome, &trace)?);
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

/// Of the seeds with this kind of failure, the one that fails after the fewest steps, or else has the fewest nodes.
fn smallest_case<'a>(
    store: &FailureStore<'a>,
    summary: &Summary,
    first: &SeedViolation,
) -> Option<Case<'a>> {
    const MOST: usize = 50;
    let alike = || {
        summary.broken.iter().filter(|violation| {
            shape_of(violation) == shape_of(first) && violation.promised == first.promised
        })
    };
    let earliest = alike().filter_map(|violation| violation.step).min();
    let seeds = alike().filter(|violation| violation.step == earliest).take(MOST);
    seeds
        .map(|violation| store.runner.case(violation.seed))
        .min_by_key(|case| (case.nodes, case.plan.strikes.len()))
}

/// The reduced run of this kind of failure.
pub fn of<'a>(all: &'a [Smallest], violation: &SeedViolation) -> Option<&'a Smallest> {
    all.iter().find(|smallest| shape_of(&smallest.violation) == shape_of(violation))
}
