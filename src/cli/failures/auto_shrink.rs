//! After a search: shrinks the smallest failure of each kind within a fixed amount of work.

use crate::cli::app::{App, on_cores};
use crate::cli::failures::reduced_scenario::{Reduced, it_takes, taken_away};
use crate::cli::files::write_whole;
use crate::cli::output::invocation;
use crate::cli::output::progress::Counter;
use crate::failures::file::replay_command;
use crate::failures::story::{about_property, is_huge};
use crate::failures::{FailureStore, Find, shape_of};
use reports::words::fill;
use reports::{Layout, story};
use scenarios::format::Scenario;
use scenarios::run::Case;
use scenarios::shrink::{BUDGET, End, Task, shrink_within};
use scenarios::tally;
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
    pub path: PathBuf,
    pub scenario: Scenario,
    about: &'static str,
    trace: Trace,
    text: String,
    /// Where it comes from, and what it needs.
    note: String,
    /// A short form of the note: the seed, the size and the options.
    size: String,
}

impl Smallest {
    /// Its story.
    pub fn story(&self, is_verbose: bool, layout: Layout) -> String {
        story::text(&self.violation, self.about, &self.trace, is_verbose, layout)
    }

    /// What is left of its seed.
    pub fn size(&self, layout: Layout) -> String {
        format!("\n{}\n", fill(&self.size, layout.width, 2).trim_end())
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

/// Writes each reduced scenario beside the file of its failure. Real programs are too slow for this.
pub fn all(
    app: &App,
    store: &FailureStore<'_>,
    summary: &Summary,
    shrinking: Shrinking,
) -> Vec<Smallest> {
    let (Shrinking::On(jobs), None) = (shrinking, store.runner.external()) else {
        return Vec::new();
    };

    // The store has one failure of each kind. Pair each with its violation in the summary.
    let finds = store.all();
    let mut kinds = Vec::new();
    for violation in &summary.broken {
        let find = finds.get(&shape_of(violation)).filter(|find| find.seed == violation.seed);
        kinds.extend(find.map(|find| (violation, find)));
    }
    if kinds.is_empty() {
        return Vec::new();
    }

    // The first kind gets most of the work. The others share a small budget.
    let counter = Counter::new(app.manner.quiet || app.is_json());
    let shrink_each = |_| {
        let mut all = Vec::new();
        for (place, kind) in kinds.iter().enumerate().take_while(|_| !app.is_stopped()) {
            counter.show(|| format!("shrinking failure {} of {}", place + 1, kinds.len()));
            let work =
                if place == 0 { WORK_OF_FIRST } else { WORK_OF_OTHERS / (kinds.len() as u64 - 1) };
            all.extend(reduce(app, store, summary, *kind, work));
        }
        all
    };
    let all = on_cores(jobs, shrink_each).unwrap_or_default();
    counter.clear();
    all
}

/// Shrinks one failure, and writes its scenario. None if a scenario file cannot repeat the failure. The report then
/// shows it as it was found.
fn reduce(
    app: &App,
    store: &FailureStore<'_>,
    summary: &Summary,
    (first, find): (&SeedViolation, &Find),
    work: u64,
) -> Option<Smallest> {
    let runner = store.runner;
    let path = store.file_of(first)?.with_extension("toml");

    // Choose the run to start from. In a guided search, the seed alone does not give the run.
    let case = if store.by_seed {
        smallest_case(store, summary, first)?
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
        property: &first.property,
        budget: BUDGET,
    };
    let shrunk = shrink_within(&task, Some(work), &app.stop, &|_, _| ()).ok()?;

    // Write the scenario beside the failure file. Its notes say what was removed and what is needed.
    let file = invocation::quoted(&path.to_string_lossy());
    let needs = |file: &str| match shrunk.end {
        End::Minimal => it_takes(&shrunk),
        _ => format!("`shrink{file}` may reduce it further"),
    };
    let Reduced { text, ran, scenario, setup } =
        Reduced::of(app, (&runner.name, seed), &shrunk, &[taken_away(&shrunk), needs("")]).ok()?;
    write_whole(&path, text.as_bytes()).map_err(|why| app.warn(&why)).ok()?;

    // The report shows the violation of the reduced run, and not that of the original seed.
    let violation = tally::breach(&ran.outcome, ran.outcome.finding(&first.property)?);
    Some(Smallest {
        violation: SeedViolation {
            replay: replay_command(invocation::typed(), &path),
            ..violation
        },
        about: about_property(runner, &first.property),
        trace: ran.trace?,
        path,
        scenario,
        text,
        size: format!("This run is reduced from seed {seed}. It has {setup}."),
        note: format!(
            "This run is reduced from seed {seed} ({}); {}.",
            taken_away(&shrunk),
            needs(&format!(" {file}"))
        ),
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
