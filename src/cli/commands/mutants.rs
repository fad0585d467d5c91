//! `mutants`: plants each known bug and reports which check detects it.

use crate::cli::app::{App, Exit, on_cores};
use crate::cli::args::Mutants;
use crate::cli::error::Error;
use crate::cli::output::progress::Progress;
use crate::cli::output::terminal;
use crate::cli::runs::campaign;
use crate::cli::select::scenario_files::{self, Source};
use protocols::{BugAbout, DynProtocol};
use rayon::prelude::*;
use reports::junit::Case;
use reports::mutants::{self, MutantRow, Race};
use reports::words::counted;
use runner::campaign::Search;
use runner::mutants::{Catch, Stage, chase, hunt, serves};
use scenarios::library::LIBRARY;
use sim_core::judge::{self, Check, State, judge};

/// Plants the bugs. The command fails if one of them was not detected.
pub(crate) fn run(app: &App, args: &Mutants) -> Exit {
    let hunt = if args.swarm { race_all } else { hunt_all };
    let rows = match on_cores(args.jobs.count, |_| hunt(app, args)) {
        Ok(Ok(rows)) => rows,
        Ok(Err(why)) => return app.complain(why),
        Err(why) => return app.complain(Error::from(why)),
    };

    // After an interruption, the table has the bugs whose search has ended.
    add_suite(app, &rows);
    let table = match app.is_json() {
        true => reports::json::mutants(&rows),
        false => {
            mutants::table(&rows, app.style.verbose, crate::cli::output::single_run::layout(app))
        }
    };
    if app.is_json() || !(app.is_stopped() && rows.is_empty()) {
        app.say(&table);
    }

    if app.is_stopped() {
        let bugs = counted(rows.len() as u64, "planted bug");
        terminal::note(&format!("Interrupted after searching for {bugs}"));
        return Exit::Interrupted;
    }
    judge(rows.iter().map(check).collect()).verdict.into()
}

/// The check that a check detects this bug.
fn check(row: &MutantRow) -> Check {
    let mut check = Check::open(judge::Source::Expectation, &row.id, "");
    check.state = if row.caught { State::Met } else { State::Failed };
    check
}

/// Adds a case for each bug to the JUnit report.
fn add_suite(app: &App, rows: &[MutantRow]) {
    let mut cases = Vec::new();
    for row in rows {
        let name = format!("{}/{}", row.protocol, row.id);
        app.junit.done(&name);
        let missed = || Case::Failed(format!("not detected in {}", counted(row.seeds, "run")));
        cases.push((name, if row.caught { Case::Passed } else { missed() }));
    }
    app.junit.add(|report| report.add_cases("mutants", &cases));
}

/// Searches for each bug in the scenarios that run its protocol.
fn hunt_all(app: &App, args: &Mutants) -> Result<Vec<MutantRow>, Error> {
    let wanted = wanted(app, args)?;
    let library = stages(app, args)?;

    // Refuse a protocol of `--protocol` that no scenario runs.
    for entry in args.subjects.protocol.iter().filter_map(|name| app.catalogue.get(name)) {
        let mut scenarios = library.iter().flat_map(|source| source.scenario.each());
        if !scenarios.any(|scenario| serves(entry, scenario)) {
            let name = entry.name();
            return Err(format!("none of the scenarios runs {name}; correct --protocol").into());
        }
    }

    let progress =
        Progress::of_searches("mutants", wanted.len() as u64, app.style.quiet || app.is_json());
    let mut rows = Vec::new();
    for (entry, bug) in wanted {
        if app.is_stopped() {
            break;
        }

        // Plant the bug in each scenario and variant that runs its protocol.
        let mut stages = Vec::new();
        for source in &library {
            let serving = source.scenario.each().iter().filter(|scenario| serves(entry, scenario));
            stages.extend(serving.map(|scenario| Stage { name: &source.name, scenario }));
        }
        let caught = hunt(app.catalogue, entry, &bug, &stages, args.seeds, &app.stop)?;

        // An interrupted search says nothing about the bug, so it gets no row.
        if caught.is_none() && app.is_stopped() {
            break;
        }
        progress.step(caught.is_none());
        let tried = args.seeds.saturating_mul(stages.len() as u64);
        rows.push(row(entry, &bug, caught, tried));
    }
    progress.clear();
    Ok(rows)
}

/// Searches for every bug in the swarm test of its protocol, with both kinds of search, and as often as `--repeat`
/// says.
fn race_all(app: &App, args: &Mutants) -> Result<Vec<MutantRow>, Error> {
    let wanted = wanted(app, args)?;
    let races = wanted.len() as u64 * args.repeat * 2;
    let progress = Progress::of_searches("mutants", races, app.style.quiet || app.is_json());
    let rows: Vec<Option<MutantRow>> = wanted
        .par_iter()
        .map(|(entry, bug)| race(app, args, *entry, bug, &progress))
        .collect::<Result<_, Error>>()?;
    progress.clear();
    Ok(rows.into_iter().flatten().collect())
}

/// Compares how fast uniform and guided search find one bug. None if no scenario runs its protocol, or if the user has
/// interrupted the command.
fn race(
    app: &App,
    args: &Mutants,
    protocol: &dyn DynProtocol,
    bug: &BugAbout,
    progress: &Progress,
) -> Result<Option<MutantRow>, Error> {
    let sources = campaign::sources(app, &args.scenarios, &[protocol.name().to_owned()])?;
    let Some(source) = sources.iter().find(|source| serves(protocol, &source.scenario)) else {
        return Ok(None);
    };
    let stage = Stage { name: &source.name, scenario: &source.scenario };

    // Run each kind of search `--repeat` times, each time with other seeds.
    let repeat = |search: Search| -> Result<Vec<Option<Catch>>, String> {
        let attempts = (0..args.repeat).into_par_iter().map(|attempt| {
            let first_seed = args.first.saturating_add(attempt.saturating_mul(args.seeds));
            let seeds = first_seed..first_seed.saturating_add(args.seeds);
            let caught = chase(app.catalogue, protocol, bug, &stage, search, seeds, &app.stop)?;
            progress.step(caught.is_none());
            Ok(caught)
        });
        attempts.collect()
    };
    let uniform = repeat(Search::Uniform)?;
    let guided = repeat(Search::Guided)?;
    if app.is_stopped() {
        return Ok(None);
    }

    // The row shows the first detection, and how fast each kind of search was.
    let first = uniform.iter().chain(&guided).flatten().next().cloned();
    let speed_of = |caught: &[Option<Catch>]| Race {
        median: median(caught, args.seeds),
        caught: caught.iter().flatten().count() as u64,
        of: args.repeat,
    };
    let mut row = row(protocol, bug, first, args.seeds);
    row.races = Some((speed_of(&uniform), speed_of(&guided)));
    Ok(Some(row))
}

/// The median number of runs until the bug was detected. A search that did not detect it counts with all its seeds.
fn median(caught: &[Option<Catch>], seeds: u64) -> u64 {
    let mut runs: Vec<u64> =
        caught.iter().map(|caught| caught.as_ref().map_or(seeds, |catch| catch.runs)).collect();
    runs.sort_unstable();
    runs[runs.len() / 2]
}

fn row(entry: &dyn DynProtocol, bug: &BugAbout, caught: Option<Catch>, tried: u64) -> MutantRow {
    MutantRow {
        protocol: entry.name().into(),
        id: bug.id.into(),
        summary: bug.about.into(),
        origin: bug.origin.into(),
        breaks: bug.breaks.join(", "),
        caught: caught.is_some(),
        by: caught.as_ref().map(|catch| catch.by.clone()),
        seeds: caught.as_ref().map_or(tried, |catch| catch.runs),
        seed: caught.as_ref().map(|catch| catch.seed),
        scenario: caught.map(|catch| catch.scenario),
        races: None,
    }
}

/// The scenarios that the command line names, or else the built-in ones, and the swarm tests of other protocols.
fn stages(app: &App, args: &Mutants) -> Result<Vec<Source>, Error> {
    let catalogue = app.catalogue;
    if args.scenarios.is_empty() {
        let built_in = LIBRARY.iter();
        let read = built_in.map(|s| scenario_files::read(catalogue, s.name, s.text.as_bytes()));
        let mut stages = Vec::from_iter(read.filter_map(Result::ok));
        // No built-in scenario runs a user's protocol.
        let own = catalogue
            .iter()
            .filter(|protocol| !protocol.info().is_built_in && !protocol.bugs().is_empty());
        let own = Vec::from_iter(own.map(|protocol| protocol.name().to_owned()));
        if !own.is_empty() {
            stages.extend(campaign::sources(app, &[], &own)?);
        }
        return Ok(stages);
    }
    args.scenarios.iter().map(|what| scenario_files::find(catalogue, what)).collect()
}

/// The bugs that the command line names.
fn wanted(app: &App, args: &Mutants) -> Result<Vec<(&'static dyn DynProtocol, BugAbout)>, String> {
    let protocols = app.catalogue.iter().filter(|entry| args.subjects.has(entry.name()));
    let bugs = protocols.flat_map(|entry| entry.bugs().into_iter().map(move |bug| (entry, bug)));

    // The command line names a bug as `ID` or as `PROTOCOL/ID`.
    let names_bug = |name: &str, entry: &dyn DynProtocol, bug: &BugAbout| match name.split_once('/')
    {
        Some((protocol, id)) => protocol == entry.name() && id == bug.id,
        None => name == bug.id,
    };
    let wanted: Vec<_> = bugs
        .filter(|(entry, bug)| {
            args.subjects.bug.is_empty()
                || args.subjects.bug.iter().any(|name| names_bug(name, *entry, bug))
        })
        .collect();

    let is_found = |name: &str| wanted.iter().any(|(entry, bug)| names_bug(name, *entry, bug));
    if let Some(name) = args.subjects.bug.iter().find(|name| !is_found(name)) {
        return Err(format!("{} has no bug `{name}`", args.subjects.protocol.join(", ")));
    }
    app.junit.expect(wanted.iter().map(|(entry, bug)| format!("{}/{}", entry.name(), bug.id)));
    Ok(wanted)
}
