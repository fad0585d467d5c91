//! `compare --matrix`: which kinds of fault each protocol tolerates. Each variant of the scenario is one kind of fault.

use crate::cli::app::{App, Exit, on_cores};
use crate::cli::args::Compare;
use crate::cli::error::Error;
use crate::cli::files::is_standard;
use crate::cli::output::progress::Progress;
use crate::cli::output::{single_run, terminal};
use crate::cli::select::protocol_names::{self, bugs_of};
use crate::cli::select::variants::{self, Member};
use crate::cli::select::{classes_of_faults, scenario_files};
use crate::storage;
use reports::junit::Case;
use reports::matrix;
use runner::compare::matrix as survey;
use runner::run::Runner;
use sim_core::judge::{self, Check, Source, judge};
use sim_core::matrix::{FaultClass, Matrix, State};
use sim_core::outcome::{Outcome, Verdict};
use std::path::Path;

/// The number of seeds for each cell of the built-in matrix.
const SEEDS: u64 = 20;

/// The default scenario.
const BUILT_IN: &str = "survival/matrix";

/// Runs each protocol in each variant on the same seeds, and prints where it stayed safe and available. The command
/// fails only if a protocol violates its own promises.
pub(crate) fn run(app: &App, args: &Compare) -> Result<Exit, Error> {
    let form = args.output.path.as_deref().map(form).transpose()?;
    let name = &scenario_name(app, args)?;

    // The variants are the columns. A file of servers gets one for each class of faults.
    let source = scenario_files::named(app.catalogue, name)?;
    let source = classes_of_faults::source(app.catalogue, &source).unwrap_or(Ok(source))?;
    if source.scenario.variants.is_empty() {
        return Err(format!(
            "{name} has no [variants]; --matrix needs one for each kind of fault, as in {BUILT_IN}"
        )
        .into());
    }
    let runners = runners(app, args, &source)?;

    // Choose the seeds. A built-in scenario gets more than its own, which are few to keep the output of `run` short.
    let is_built_in = name.starts_with("survival/") && !is_file(name);
    let default_seeds = if is_built_in { 0..SEEDS } else { source.scenario.own_seeds() };
    let seeds = args.seeds.range().unwrap_or(default_seeds);

    // Run all cells on the same seeds.
    let runs = (seeds.end - seeds.start) * runners.len() as u64;
    let progress = Progress::new("matrix", runs, app.style.quiet || app.is_json());
    let after_run = |outcome: &Outcome| {
        progress.step(outcome.verdict() != Verdict::Holds);
    };
    let run = |_| survey(&source.scenario, &runners, seeds.clone(), &app.stop, &after_run);
    let mut found = on_cores(args.jobs.count, run)?;
    progress.clear();
    found.reproduce = single_run::same_comparison(args, &seeds);
    add_replays(&mut found, &runners);

    // After an interruption, report only the classes of faults whose runs are complete.
    let mut exit = Exit::from(judge(checks(&found)).verdict);
    let has_failed = exit == Exit::Broken;
    if app.is_stopped() {
        exit = exit.and(Exit::Interrupted);
        keep_complete(app, &mut found, &runners);
        if found.faults.is_empty() {
            return Ok(exit);
        }
    }

    let exit = exit.and(report(app, args, &source.name, &found, has_failed, form));
    Ok(exit)
}

/// Prints the matrix and writes its files. Returns the exit code of the writing.
fn report(
    app: &App,
    args: &Compare,
    scenario: &str,
    found: &Matrix,
    has_failed: bool,
    form: Option<fn(&Matrix) -> String>,
) -> Exit {
    add_suites(app, scenario, found);
    if app.is_json() {
        app.say(&matrix::json(found));
    } else if !app.style.quiet || has_failed {
        app.say(&matrix::text(found, app.style.verbose, single_run::layout(app)));
    }

    let mut exit = Exit::Held;
    if let (Some(path), Some(form)) = (&args.output.path, form) {
        exit = exit.and(app.write(path, &form(found)));
    }
    if let Some(path) = &args.report.path {
        exit = exit.and(app.write(path, &matrix::page(found)));
    }
    exit
}

fn is_file(name: &String) -> bool {
    storage::is_file(name) || storage::is_file(format!("{name}.toml"))
}

/// The scenario that the command line means. Names of protocols mean the built-in matrix with these protocols.
fn scenario_name(app: &App, args: &Compare) -> Result<String, String> {
    let list = args.scenarios.join(",");
    match args.scenarios.as_slice() {
        [] => Ok(BUILT_IN.to_owned()),
        [name] if is_file(name) || scenario_files::built_in(name).is_some() => Ok(name.clone()),
        _ if scenario_files::protocols(app.catalogue, &list).is_some() => {
            Ok(format!("survival/{list}"))
        }
        [name] => Ok(name.clone()),
        several => {
            // An unknown name is probably a misspelt protocol, whose error suggests the right one.
            for name in
                several.iter().filter(|name| !is_file(name) && !scenario_files::is_known(name))
            {
                protocol_names::protocol(app.catalogue, name)?;
            }
            Err("--matrix takes one scenario, or names of protocols".into())
        }
    }
}

/// A runner for each selected protocol in each variant.
fn runners<'a>(
    app: &App,
    args: &Compare,
    source: &'a scenario_files::Source,
) -> Result<Vec<Runner<'a>>, String> {
    let members = variants::select(app, std::slice::from_ref(source), &args.subjects)?;
    variants::check_bugs(app, &members, &args.subjects.bug)?;
    app.junit.expect(members.iter().map(Member::name));

    let mut runners = Vec::new();
    for Member { scenario, subject, .. } in members {
        let bugs = bugs_of(app.catalogue, subject, &args.subjects.bug);
        runners.push(Runner::new(app.catalogue, &source.name, scenario, subject, &bugs)?);
    }
    Ok(runners)
}

/// Each cell checks that its protocol keeps its promises there.
fn checks(matrix: &Matrix) -> Vec<Check> {
    let mut all = Vec::new();
    for row in &matrix.rows {
        for cell in &row.cells {
            let mut check = Check::open(Source::Promise, &row.protocol, "");
            match cell.state {
                State::None => continue,
                _ if !cell.kept => check.state = judge::State::Failed,
                State::Undecided if cell.shown.is_some() && row.protocol == "server" => {
                    check.state = judge::State::Undecided
                }
                State::Undecided => {}
                State::Live => check.state = judge::State::Met,
                State::Blocked | State::Unsafe => check.state = judge::State::Excused,
            }
            all.push(check);
        }
    }
    all
}

/// Adds each protocol to the JUnit report, with a case for each class of faults.
fn add_suites(app: &App, scenario: &str, matrix: &Matrix) {
    for row in &matrix.rows {
        let suite = format!("{} {scenario}", row.protocol);
        let mut cases = Vec::new();
        for (class, cell) in matrix.faults.iter().zip(&row.cells) {
            let shown = cell
                .shown
                .as_ref()
                .map(|violation| format!(": {}\nReplay it:  {}", violation.why, violation.replay));
            let text = cell.state.name().to_owned() + &shown.unwrap_or_default();
            let case = match cell.state {
                State::None => Case::Skipped("these faults do not apply".into()),
                _ if !cell.kept => Case::Failed(text),
                State::Live => Case::Passed,
                _ => Case::Skipped(format!("no promise failed, but the result is {text}")),
            };
            cases.push((class.name.clone(), case));
            app.junit.done(&format!("{suite}@{}", class.name));
        }
        app.junit.add(|report| report.add_cases(&suite, &cases));
    }
}

/// After an interruption, leaves out the classes of faults with missing runs. It still reports their violations.
fn keep_complete(app: &App, matrix: &mut Matrix, runners: &[Runner<'_>]) {
    let Matrix { faults, rows, seeds, .. } = matrix;
    let is_complete = |(index, class): &(usize, &FaultClass)| {
        let is_of_class = |runner: &&Runner<'_>| {
            runner.scenario.variant.as_ref().is_some_and(|variant| variant.name == class.name)
        };
        let runs: u64 = rows.iter().flat_map(|row| row.cells[*index].seeds).sum();
        runs == runners.iter().filter(is_of_class).count() as u64 * (seeds.1 - seeds.0)
    };

    let complete = faults.iter().enumerate().take_while(is_complete).count();
    terminal::note(&format!("Interrupted after {complete} of {} kinds of fault", faults.len()));
    faults.truncate(complete);

    for cell in rows.iter_mut().flat_map(|row| row.cells.split_off(complete)) {
        if let Some(found) = cell.shown.filter(|_| !cell.kept) {
            app.warn(&format!("{} failed. Replay it:  {}", found.property, found.replay));
        }
    }
}

/// Adds the command that replays the violation in each cell.
fn add_replays(matrix: &mut Matrix, runners: &[Runner<'_>]) {
    let Matrix { faults, rows, .. } = matrix;
    for row in rows {
        for (class, cell) in faults.iter().zip(&mut row.cells) {
            let is_it = |runner: &&Runner<'_>| {
                let variant = runner.scenario.variant.as_ref();
                runner.protocol().name() == row.protocol
                    && variant.is_some_and(|variant| variant.name == class.name)
            };
            let runner = runners.iter().find(is_it);
            if let (Some(runner), Some(violation)) = (runner, &mut cell.shown) {
                violation.replay = single_run::by_seed(runner, violation.seed);
            }
        }
    }
}

/// The format of a file, by its ending.
fn form(path: &Path) -> Result<fn(&Matrix) -> String, String> {
    match path.extension().and_then(|ending| ending.to_str()) {
        Some("html") => Ok(matrix::page),
        Some("md") => Ok(matrix::markdown),
        Some("json") => Ok(|found| matrix::json(found) + "\n"),
        _ if is_standard(path) => Ok(|found| matrix::json(found) + "\n"),
        _ => {
            let path = path.display();
            Err(format!("--output {path}: the file must end with .html, .md or .json"))
        }
    }
}
