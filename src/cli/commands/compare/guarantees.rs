//! Which faults only some of the compared protocols survive: what they promise, and what the survival matrix shows.

use crate::cli::app::{App, on_cores};
use crate::cli::progress::Progress;
use crate::cli::{program, sources};
use protocols::Entry;
use scenarios::compare::matrix;
use scenarios::format::{Scenario, What};
use scenarios::run::Runner;
use sim_core::compared::{Guarantee, Survival};
use sim_core::fault::{Fault, FaultKind};
use sim_core::matrix::{Cell, State};

/// The classes of the matrix, each with its words in a sentence. Those that decide most choices are first.
const CLASSES: [(&str, &str); 15] = [
    ("partition", "a network partition"),
    ("one-liar", "a Byzantine node"),
    ("crash-of-few", "the crash of a minority"),
    ("crash-of-most", "the crash of a majority"),
    ("loss", "lost messages"),
    ("delay", "slow messages"),
    ("pauses", "pauses of nodes"),
    ("one-way", "a one-way partition"),
    ("duplication", "duplicated messages"),
    ("reordering", "reordered messages"),
    ("drift", "clock drift"),
    ("clock-jumps", "clock jumps"),
    ("amnesia", "lost disks"),
    ("lost-writes", "disks that lose synced writes"),
    ("bit-rot", "unreadable records"),
];
/// These classes run even if the promises are the same, because only some protocols may go on serving.
const ALWAYS: [&str; 2] = ["partition", "crash-of-most"];
/// A cell gets one run for this many seeds of the comparison, up to a maximum.
const SEEDS_PER_RUN: u64 = 10;
const MOST_RUNS: u64 = 5;

type Contenders<'a> = [(String, Runner<'a>)];

/// Empty unless each contender is another protocol.
pub fn of(
    app: &App,
    contenders: &Contenders<'_>,
    seeds: u64,
    jobs: Option<usize>,
) -> Result<Vec<Guarantee>, String> {
    let entries = Vec::from_iter(contenders.iter().map(|(_, runner)| runner.entry()));
    let is_alone = |entry: &&dyn Entry| {
        entries.iter().filter(|other| other.name() == entry.name()).count() == 1
    };
    if !entries.iter().all(is_alone) || app.is_stopped() {
        return Ok(Vec::new());
    }
    let Ok(source) = sources::survival(app.catalogue, &entries) else { return Ok(Vec::new()) };
    let (mut all, mut runners) = (Vec::new(), Vec::new());
    let are_measured = contenders.iter().all(|(_, runner)| is_measured(app, runner));
    for (name, about) in CLASSES {
        let is_it =
            |one: &&Scenario| one.variant.as_ref().is_some_and(|variant| variant.name == name);
        let Some(class) = source.scenario.each().iter().find(is_it) else { continue };
        let mut guarantee = Guarantee::default();
        (guarantee.faults, guarantee.about) = (name.to_owned(), about.to_owned());
        guarantee.results = Vec::from_iter(
            contenders.iter().enumerate().map(|(place, one)| declared(place, &one.1, class)),
        );
        if differs(&guarantee) || ALWAYS.contains(&name) {
            for subject in class.subjects.iter().filter(|_| are_measured) {
                runners.push(Runner::new(app.catalogue, &source.name, class, subject, &[])?);
            }
            all.push(guarantee);
        }
    }
    let runs = seeds.div_ceil(SEEDS_PER_RUN).min(MOST_RUNS);
    let progress =
        Progress::new("guarantees", runs * runners.len() as u64, app.manner.quiet || app.is_json());
    let found = on_cores(jobs, |_| {
        matrix(&source.scenario, &runners, 0..runs, &app.stop, &|_| progress.step(false))
    })?;
    progress.clear();
    for Guarantee { faults, results, .. } in &mut all {
        let column = found.faults.iter().position(|class| class.name == *faults);
        for (result, entry) in results.iter_mut().zip(&entries) {
            let row = found.rows.iter().find(|row| row.protocol == entry.name());
            if let Some(cell) = row
                .zip(column)
                .map(|(row, column)| &row.cells[column])
                .filter(|it| it.state != State::None)
            {
                add_runs(result, cell, &format!("survival/{}@{faults}", entry.name()));
            }
        }
    }
    // That no contender survives a partition matters, too.
    all.retain(|one| differs(one) || one.faults == CLASSES[0].0 && !one.results[0].is_promised);
    Ok(all)
}

/// The matrix has the default options. A scenario with a question of its own gets only the promises.
fn is_measured(app: &App, runner: &Runner<'_>) -> bool {
    let entry = runner.entry();
    let is_general = sources::protocols(app.catalogue, &runner.name).is_some()
        || runner.name.ends_with("/compared");
    is_general
        && runner.bugs().is_empty()
        && entry.promises(runner.options()) == entry.promises(&entry.default_options())
}

/// Whether a contender, with its own options, promises all its safety properties under the faults of a class.
fn declared(place: usize, runner: &Runner<'_>, class: &Scenario) -> Survival {
    let (entry, mut result) = (runner.entry(), Survival::default());
    let mut safety = entry.promises(runner.options());
    safety.retain(|promise| !entry.endings().contains(&promise.property));
    // The disk faults of the matrix hit more nodes than a protocol tolerates that counts them as Byzantine.
    let covers = |kind: FaultKind| {
        safety.iter().all(|promise| promise.under.contains(&kind))
            && (kind.makes_liars() || !entry.makes_liars(kind))
    };
    let bound = entry.drift_bound(runner.options());
    let drifts = |what: &What| matches!(what, What::Fixed(Fault::ClockDrift { ppm, .. }) if ppm.unsigned_abs() > bound);
    // Options such as local reads give up a promise under all faults.
    let is_whole = entry.promises(&entry.default_options()).iter().all(|usual| {
        entry.is_internal(usual.property)
            || entry.endings().contains(&usual.property)
            || safety.iter().any(|own| own.property == usual.property)
    });
    result.contender = place;
    result.is_promised = is_whole
        && !safety.is_empty()
        && class.faults.iter().all(|line| covers(line.what.kind()) && !drifts(&line.what));
    result
}

fn add_runs(result: &mut Survival, cell: &Cell, scenario: &str) {
    let [_, blocked, broken, _] = cell.seeds;
    // A promise can have a bound, such as for the drift of clocks.
    result.is_promised &= cell.promises.0;
    (result.runs, result.unsafe_runs) = (cell.seeds.iter().sum(), broken);
    result.blocked_runs = if cell.state == State::Blocked { blocked } else { 0 };
    if let Some(shown) = &cell.shown {
        result.property.clone_from(&shown.property);
        result.replay = format!("{} replay {scenario} --seed {}", program::typed(), shown.seed);
    }
}

fn differs(guarantee: &Guarantee) -> bool {
    let kind = |one: &Survival| (one.is_promised, one.unsafe_runs > 0, one.blocked_runs > 0);
    guarantee.results.windows(2).any(|two| kind(&two[0]) != kind(&two[1]))
}
