//! `explore`: tries every order of events of a small cluster.

use crate::cli::app::{App, Exit, on_cores};
use crate::cli::args::Explore;
use crate::cli::error::Error;
use crate::cli::names;
use crate::cli::program;
use crate::cli::progress::Counter;
use crate::cli::report::{One, Wanted, layout};
use crate::cli::sources::{self, Source};
use crate::failures::file::replay_command;
use crate::failures::story::about_property;
use crate::failures::{breach_of, write_alone};
use crate::recorded::limits::Limits;
use reports::words::count;
use scenarios::explore::{Setup, Stage, explore};
use scenarios::failure::Failure;
use scenarios::run::Runner;
use sim_core::outcome::Verdict;
use sim_core::summary::SeedViolation;
use std::path::Path;
use std::time::Duration;

/// Explores each protocol and variant of a scenario.
pub fn run(app: &App, args: &Explore) -> Exit {
    let done = source(app, &args.what)
        .and_then(|source| Ok(on_cores(args.jobs, |_| each(app, args, &source))??));
    done.unwrap_or_else(|why| app.complain(why))
}

/// A protocol stands for its shipped scenario, or else for its smallest useful cluster.
fn source(app: &App, what: &str) -> Result<Source, Error> {
    let protocols = sources::protocols(app.catalogue, what).filter(|_| !Path::new(what).is_file());
    let Some([entry]) = protocols.as_deref() else { return sources::find(app.catalogue, what) };
    let (name, sizes) = (entry.name(), entry.sizes());
    let shipped = format!("{name}/explore");
    if entry.is_shipped() && sources::shipped(&shipped).is_some() {
        return sources::find(app.catalogue, &shipped);
    }
    let nodes = entry.tolerating(1).clamp(*sizes.start(), *sizes.end());
    let text = format!(
        "title = \"{name} in a small cluster\"\nprotocol = {name:?}\nnodes = {nodes}\nduration = \"1s\"\n"
    );
    sources::read(app.catalogue, name, text.as_bytes())
}

fn each(app: &App, args: &Explore, source: &Source) -> Result<Exit, String> {
    let time = args.max_time.map_or(Duration::MAX, |time| Duration::from_nanos(time.0));
    let limit =
        Limits { time, memory: args.max_memory.unwrap_or(Limits::default().memory) }.start();
    let (counter, mut exit) = (Counter::new(app.manner.quiet), Exit::Held);
    let mut stops = |stage: &Stage| {
        counter.show(|| {
            format!("{}: {} states, {} events deep", stage.bounds, count(stage.states), stage.depth)
        });
        app.is_stopped().then(|| "the search was interrupted".to_owned()).or_else(&limit)
    };
    for (scenario, subject) in source.scenario.members() {
        let bugs = names::all_bugs_of(app.catalogue, subject, &args.bug)?;
        let runner = Runner::new(app.catalogue, &source.name, scenario, subject, &bugs)?;
        let setup = Setup::new(&runner, &keys(args, &runner), args.nodes)
            .map_err(|why| format!("{}: {why}", runner.name))?;
        let (mut result, failure) = explore(&runner, setup, &source.text, &mut stops);
        counter.clear();
        let (replay, story) =
            failure.map(|failure| keep(app, args, &runner, failure)).transpose()?.unzip();
        result.replay = replay;
        if app.is_json() {
            app.say(&serde_json::to_string(&result).map_err(|e| e.to_string())?);
        } else if !app.manner.quiet || result.verdict != Verdict::Holds {
            app.say(&reports::explored::text(&result, &story.unwrap_or_default(), layout(app)));
        }
        if app.is_stopped() && result.stopped.is_some() {
            return Ok(exit.max(Exit::Interrupted));
        }
        exit = exit.max(result.verdict.into());
    }
    Ok(exit)
}

/// The section `[explore]`, with the arguments in the place of its keys.
fn keys(args: &Explore, runner: &Runner<'_>) -> scenarios::format::Explore {
    let mut keys = runner.scenario.keys.explore.clone();
    if !args.request.is_empty() {
        (keys.requests, keys.operations) = (Some(args.request.clone()), None);
    }
    keys.operations = args.operations.or(keys.operations);
    keys.timeouts = args.timeouts.or(keys.timeouts);
    keys.crashes = args.crashes.or(keys.crashes);
    keys.duplicates = args.duplicates.or(keys.duplicates);
    keys.lies = args.lies.or(keys.lies);
    keys
}

/// Writes a failure and its page. Returns the command that replays it, and its story.
fn keep(
    app: &App,
    args: &Explore,
    runner: &Runner<'_>,
    mut failure: Failure,
) -> Result<(String, String), String> {
    let path = write_alone(&mut failure, &args.failures, program::stored())
        .inspect_err(|why| app.warn(why));
    let replay = path.map(|path| replay_command(program::typed(), &path)).unwrap_or_default();
    let (wanted, case) =
        (Wanted { page: args.report.as_deref(), exports: &[] }, &failure.case(runner));
    let output = runner.run_case(case, wanted.extras());
    let trace = &output.trace.unwrap_or_default();
    wanted.write(
        app,
        &One { runner, case, outcome: &output.outcome, trace, reproduce: &replay },
        &Path::to_path_buf,
    )?;
    let breach = SeedViolation { replay, ..breach_of(&failure, 0) };
    let story = reports::story::story(
        &breach,
        about_property(runner, &breach.property),
        trace,
        layout(app),
    );
    Ok((breach.replay, story))
}
