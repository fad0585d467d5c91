//! `explore`: tries every order of events of a small cluster.

use crate::cli::app::{App, Exit, on_cores};
use crate::cli::args::Explore;
use crate::cli::error::Error;
use crate::cli::failures::last;
use crate::cli::output::progress::Counter;
use crate::cli::output::single_run::{self, One, layout};
use crate::cli::output::{invocation, terminal};
use crate::cli::select::scenario_files::{self, Source};
use crate::cli::select::variants::{self, Member};
use crate::cli::select::{overrides, protocol_names};
use crate::failures::counterexample::about_property;
use crate::failures::file::replay_command;
use crate::failures::{violation_of, write_alone};
use crate::recorded::limits::Limits;
use crate::strict;
use reports::words::count;
use runner::explore::{Exploration, Setup, Shows, Stage, smallest_cluster, with_witnesses};
use runner::failure::Failure;
use runner::run::{Case, Runner};
use sim_core::outcome::Verdict;
use sim_core::summary::SeedViolation;
use std::path::Path;
use std::time::Duration;

/// Explores each protocol and variant of a scenario.
pub(crate) fn run(app: &App, args: &Explore) -> Exit {
    let names = if args.what.is_some() { args.what.as_slice() } else { &args.subjects.protocol };
    let sources = names.iter().map(|what| overrides::apply(app.catalogue, source(app, what)?));
    let result = sources
        .collect::<Result<Vec<_>, Error>>()
        .and_then(|sources| Ok(on_cores(args.jobs.count, |_| each(app, args, &sources))??));
    result.unwrap_or_else(|why| app.complain(why))
}

/// A protocol stands for its built-in scenario, or else for its smallest useful cluster.
fn source(app: &App, what: &str) -> Result<Source, Error> {
    let protocols =
        scenario_files::protocols(app.catalogue, what).filter(|_| !Path::new(what).is_file());
    let Some([protocol]) = protocols.as_deref() else {
        return scenario_files::find(app.catalogue, what);
    };
    let name = protocol.name();
    let built_in = format!("{name}/explore");
    if protocol.info().is_built_in && scenario_files::built_in(&built_in).is_some() {
        return scenario_files::find(app.catalogue, &built_in);
    }
    let nodes = smallest_cluster(*protocol);
    let text = format!(
        "title = \"{name} in a small cluster\"\nprotocol = {name:?}\nnodes = {nodes}\nduration = \"1s\"\n"
    );
    scenario_files::read(app.catalogue, name, text.as_bytes())
}

/// Explores each protocol and variant of the scenarios, and prints each result.
fn each(app: &App, args: &Explore, sources: &[Source]) -> Result<Exit, String> {
    let members = variants::select(app, sources, &args.subjects)?;
    app.junit.expect(members.iter().map(Member::name));
    if !args.views.is_empty() {
        single_run::warn_of_last(app, members.len(), "each output file");
    }

    // Start the limits of time and memory, which all members share. The search calls `reason_to_stop` regularly.
    let time = args.max_time.limit.map_or(Duration::MAX, |time| Duration::from_nanos(time.0));
    let memory = args.max_memory.limit.unwrap_or(Limits::default().memory);
    let reached_limit = Limits { time, memory }.start();
    let counter = Counter::new(app.style.quiet);
    let mut reason_to_stop = |stage: &Stage| {
        counter.show(|| {
            format!("{}: {} states, {} events deep", stage.bounds, count(stage.states), stage.depth)
        });
        if app.is_stopped() {
            Some("the search was interrupted".to_owned())
        } else {
            reached_limit()
        }
    };

    let mut exit = Exit::Held;
    for member @ Member { source, scenario, subject } in &members {
        // Build the model.
        let bugs = protocol_names::all_bugs_of(app.catalogue, subject, &args.subjects.bug)?;
        let runner = Runner::new(app.catalogue, &source.name, scenario, subject, &bugs)?;
        let setup = Setup::new(&runner, &keys(args, &runner), args.settings.nodes)
            .map_err(|why| format!("{}: {why}", runner.name))?;
        if args.settings.nodes.is_none() && !app.style.quiet {
            suggest_fewer_nodes(&runner, setup.model.nodes);
        }

        // Search, and then run the orders that the search has found, for their counterexamples.
        let (mut result, runs) = with_witnesses(&runner, setup, &source.text, &mut reason_to_stop);
        counter.clear();
        if args.strict.is_on {
            strict::require_of_search(&mut result);
        }
        let [counterexample, plain_counterexample] =
            counterexamples(app, args, &runner, &mut result, runs)?;

        // Print the result. With `--quiet`, a search that has passed shows only its limits.
        if app.is_json() {
            app.say(&serde_json::to_string(&result).map_err(|e| e.to_string())?);
        } else if !app.style.quiet || result.verdict != Verdict::Holds {
            app.say(&reports::explored::text(&result, &counterexample, layout(app)));
        } else {
            for limit in &reports::explored::limits(&result) {
                app.warn(limit);
            }
        }

        let is_interrupted = app.is_stopped() && result.stopped.is_some();
        exit = exit.and(if is_interrupted { Exit::Interrupted } else { result.verdict.into() });
        app.junit.add(|report| report.add_search(&result, &plain_counterexample));
        app.junit.done(&member.name());
        if is_interrupted {
            break;
        }
    }

    Ok(exit)
}

/// Suggests a smaller cluster for a large one, because the number of states grows very fast with the number of nodes.
fn suggest_fewer_nodes(runner: &Runner<'_>, nodes: u32) {
    let fewer = smallest_cluster(runner.protocol()).max(3);
    if nodes > fewer + 1 {
        terminal::note(&format!("{nodes} nodes can have very many states; try --nodes {fewer}"));
    }
}

/// The section `[explore]`, with the arguments in the place of its keys.
fn keys(args: &Explore, runner: &Runner<'_>) -> scenarios::format::Explore {
    let mut keys = runner.scenario.explore.clone();
    if !args.request.is_empty() {
        (keys.requests, keys.operations) = (Some(args.request.clone()), None);
    }
    keys.operations = args.operations.or(keys.operations);
    keys.timeouts = args.timeouts.or(keys.timeouts);
    keys.crashes = args.crashes.or(keys.crashes);
    keys.duplicates = args.duplicates.or(keys.duplicates);
    keys.lies = args.lies.or(keys.lies);
    if !args.reach.is_empty() {
        keys.reach = Some(args.reach.clone());
    }
    keys
}

/// Returns the counterexamples of the witnesses, which are the orders of events that the search has found: once for the
/// terminal, and once without colours. Also stores their failures, and writes the files for the first witness.
fn counterexamples(
    app: &App,
    args: &Explore,
    runner: &Runner<'_>,
    result: &mut Exploration,
    runs: Vec<(Case<'_>, Option<Failure>)>,
) -> Result<[String; 2], String> {
    let views = &args.views;
    views.check(runner)?;
    if runs.is_empty() && !views.is_empty() {
        app.warn(
            "the search found no order of events to show, so --report, --export and --trace \
             write nothing; ask for one with --reach",
        );
    }

    // Go backwards: the failure of the first witness must be stored last, so that `last` means it.
    let mut counterexample = String::new();
    let mut plain_counterexample = String::new();
    let witnesses = result.witnesses.iter_mut().zip(runs);
    for (index, (witness, (case, failure))) in witnesses.enumerate().rev() {
        // Show the first witness, and those that the scenario has asked for. Only `--verbose` shows all.
        let is_first = index == 0;
        let is_asked_for = result.violation.is_none() && witness.shows != Shows::Unpromised;
        if !(is_first || is_asked_for || app.style.verbose) {
            continue;
        }

        // Store the failure, and run its order again with a trace.
        let violation = failure.map(|failure| keep(app, args, failure)).unwrap_or_default();
        let output = runner.run_case(&case, views.extras(), &());
        let mut trace = output.trace.unwrap_or_default();
        if witness.shows == Shows::Expected {
            trace.details.breaks.extend([witness.name.clone()]);
        }
        let outcome = &output.outcome;
        let trace = &trace;

        // Write the files of `--report`, `--export` and `--trace`.
        if is_first {
            let judgement = &outcome.judgement();
            let reproduce = &violation.replay;
            let run =
                One { runner, case: &case, outcome, trace, reproduce, judgement, properties: &[] };
            views.write(app, &run, single_run::Origin::default(), &Path::to_path_buf)?;
        }

        // Insert each counterexample at the front, which restores the order of the witnesses.
        let counterexample_in = |layout| match witness.shows {
            Shows::Reached => reports::counterexample::reached(&witness.name, trace, layout),
            _ => {
                let about = about_property(runner, &witness.name);
                reports::counterexample::counterexample(
                    &violation.with_facts_of(outcome),
                    about,
                    trace,
                    layout,
                )
            }
        };
        counterexample = format!("{}\n{counterexample}", counterexample_in(layout(app)));
        plain_counterexample =
            format!("{}\n{plain_counterexample}", counterexample_in(reports::Colour::Never.into()));
        witness.replay = if violation.replay.is_empty() { None } else { Some(violation.replay) };
    }

    result.replay = match result.violation {
        Some(_) => result.witnesses[0].replay.clone(),
        None => None,
    };
    Ok([counterexample, plain_counterexample])
}

fn keep(app: &App, args: &Explore, mut failure: Failure) -> SeedViolation {
    let path = write_alone(&mut failure, &args.failures.folder, invocation::stored())
        .inspect_err(|why| app.warn(why));
    path.iter().for_each(|path| last::mark(app, path, None));
    let replay = path.map(|path| replay_command(invocation::typed(), &path)).unwrap_or_default();
    SeedViolation { replay, ..violation_of(&failure, 0) }
}
