//! What `fuzz` and `merge` share: the scenarios to search, and the report of the results.

use crate::cli::app::{App, Exit};
use crate::cli::error::Error;
use crate::cli::failures::auto_shrink::{self, Shrinking, Smallest};
use crate::cli::failures::regressions;
use crate::cli::files::write_whole;
use crate::cli::output::{expect_between, invocation, single_run, summary};
use crate::cli::runs::user_programs;
use crate::cli::select::scenario_files::{self, Source};
use crate::cli::select::{overrides, protocol_names};
use crate::failures::file::replay_command;
use crate::failures::{FailureStore, tracker};
use crate::strict;
use reports::bugs;
use reports::known::Known;
use runner::campaign::share::{Hunted, Share, Tracked};
use runner::campaign::{ENDLESS, RANGE, Search};
use runner::run::Runner;
use scenarios::{default_swarm, library};
use sim_core::judge::{self, Check, State};
use sim_core::summary::{Expectation, Hunt, SeedViolation, Summary};
use std::path::Path;

/// The scenarios to search: those that are named, or all swarm tests of each protocol.
///
/// # Errors
///
/// If there is no such scenario or protocol, or a scenario cannot be read.
pub(crate) fn sources(
    app: &App,
    named: &[String],
    protocols: &[String],
) -> Result<Vec<Source>, Error> {
    // A protocol that runs a user's program has no swarm test, because only a scenario names the program.
    for name in protocols {
        if user_programs::needs_path(protocol_names::protocol(app.catalogue, name)?)
            && named.is_empty()
        {
            let program = invocation::typed();
            return Err(
                format!("`{name}` needs a scenario; to write one: {program} new {name}").into()
            );
        }
    }

    if !named.is_empty() {
        let all: Vec<_> =
            named.iter().map(|name| of_argument(app, name)).collect::<Result<_, _>>()?;
        return Ok(all.into_iter().flatten().collect());
    }

    // Without named scenarios, search the protocols of `--protocol`, or else all of them.
    let mut all = Vec::new();
    for entry in app.catalogue.iter() {
        let is_wanted = protocols.is_empty() || protocols.iter().any(|name| name == entry.name());
        if is_wanted && !user_programs::needs_path(entry) {
            all.append(&mut swarm_tests(app, entry, !protocols.is_empty()));
        }
    }
    all.into_iter().map(|source| overrides::apply(app.catalogue, source?)).collect()
}

/// The built-in swarm tests of a protocol, or else a generated one. `is_named` is whether the user has asked for it.
fn swarm_tests(
    app: &App,
    protocol: &dyn protocols::DynProtocol,
    is_named: bool,
) -> Vec<Result<Source, Error>> {
    let read = |name: &str, text: &str| scenario_files::read(app.catalogue, name, text.as_bytes());

    // A user's protocol may have the name of a built-in one, but other options.
    let built_in = library::swarms(protocol.name()).map(|swarm| read(swarm.name, swarm.text));
    let mut tests =
        Vec::from_iter(built_in.filter(|read| protocol.info().is_built_in || read.is_ok()));

    // The swarm test of a protocol also draws its other forms, so a form gets its own only on request.
    if tests.is_empty() && (is_named || !protocol_names::is_form(app.catalogue, protocol.name())) {
        tests.push(read(&format!("{}/swarm", protocol.name()), &default_swarm::text(protocol)));
    }
    tests
}

/// A protocol stands for its swarm tests.
fn of_argument(app: &App, name: &str) -> Result<Vec<Source>, Error> {
    let Some(entry) = scenario_files::only_protocol(app.catalogue, name) else {
        return Ok(vec![scenario_files::named(app.catalogue, name)?]);
    };

    let all = sources(app, &[], &[entry.name().to_owned()])?;
    scenario_files::say_choice(
        entry,
        &reports::words::join(&Vec::from_iter(all.iter().map(|source| source.name.clone()))),
    );
    Ok(all)
}

/// The result of one target, after its report is printed.
pub(crate) struct Reported {
    /// The exit code that follows.
    pub exit: Exit,
    /// The numbers.
    pub summary: Summary,
    /// The shrunk witnesses.
    pub shrunk: Vec<Smallest>,
    /// The bugs of the corpus.
    pub tracked: Vec<Tracked>,
}

/// Shrinks the failures of a target, prints its result, and adds it to the JUnit report. `known` has the results of
/// the stored failures, which are part of the verdict.
pub(crate) fn report(
    app: &App,
    store: &FailureStore<'_>,
    hunted: &Hunted,
    known: &[Known],
    is_strict: bool,
    shrinking: Shrinking,
) -> Reported {
    let runner = store.runner;
    let mut summary = sum_up(runner, hunted, is_strict);
    regressions::add_checks(known, &mut summary);
    let replay = |file: &Path| replay_command(invocation::typed(), file);
    tracker::add_to(&mut summary, &hunted.tracked, store, &replay);
    let has_no_runs = summary.seeds.run == 0;

    // Shrink first, so that the report can show the reduced runs.
    let shrunk = auto_shrink::all(app, store, &summary, shrinking);
    let summary = summary::print(app, store, summary, &shrunk);

    // Add the result to the JUnit report, and note skipped seeds. An endless search always stops before its last seed.
    add_suite(app, &summary, store, &shrunk);
    let (_, end_of_seeds) = hunted.seeds;
    if let Some(cut) = hunted.cut
        && end_of_seeds != ENDLESS
    {
        app.junit.skip(&suite_name(&summary), &format!("the search stopped before seed {cut}"));
    }

    // A search without a run has tested nothing. Either it had no seeds, or it had no time.
    if has_no_runs && hunted.cut.is_none() {
        warn_of_empty_shard(app, runner, hunted.search);
    }
    if has_no_runs && hunted.cut.is_some() && !app.is_stopped() {
        app.warn(&format!(
            "{}: no run finished before the time limit; raise --max-time",
            runner.name
        ));
    }
    Reported { exit: Exit::of(&summary), summary, shrunk, tracked: hunted.tracked.clone() }
}

/// Ends the output of a search with the table of its bugs, and adds those of a corpus to the JUnit report.
pub(crate) fn print_bugs(app: &App, reported: &[Reported]) {
    let summaries = Vec::from_iter(reported.iter().map(|target| &target.summary));
    let table = bugs::table(&summaries, single_run::layout(app));
    if !app.is_json() && !table.is_empty() {
        app.say(&table);
    }

    let rows = bugs::rows(&summaries);
    let cases = rows.iter().filter(|row| row.bug.status.is_some()).map(bugs::Row::case);
    app.junit.add(|report| report.add_cases("bugs", &Vec::from_iter(cases)));
}

/// Opens the checks that need more seeds than the time has allowed. Of a built-in scenario, the user has written only
/// the planted bugs.
pub(crate) fn stop_waiting(summary: &mut Summary, runner: &Runner<'_>) {
    let is_built_in = library::is_built_in(&runner.name);
    for check in summary.untested.iter_mut().filter(|check| check.state == State::Pending) {
        if !is_built_in || check.source == judge::Source::Bug {
            check.state = State::Open;
        }
    }

    let compares = !runner.scenario.expect.between.is_empty();
    let is_waiting = summary.expectations.iter().any(|expectation| expectation.needs.is_some());
    if !is_built_in && summary.seeds.run < runner.scenario.seeds && (compares || is_waiting) {
        let why = "the time ended before all seeds of the scenario had run";
        let check = Check::open(judge::Source::Runs, "the expectations", why);
        summary.untested.push(check.advising("raise --max-time"));
    }
}

/// The summary of the runs of a target, with the description of its search.
fn sum_up(runner: &Runner<'_>, hunted: &Hunted, is_strict: bool) -> Summary {
    let mut summary = hunted.collected.sum_up(runner, hunted.seeds.0);
    let is_whole = hunted.shards.len() as u64 == hunted.of;
    let shard_number = hunted.shards.first().map_or(1, |shard| shard + 1);
    let hunt = Hunt {
        search: hunted.search.name().into(),
        seeds: hunted.seeds,
        shard: (!is_whole).then_some((shard_number, hunted.of)),
        cut: hunted.cut,
        after_cut: hunted.after_cut,
        is_continued: hunted.is_continued,
        ..hunted.collected.hunted(&hunted.might)
    };

    summary.never.clone_from(&hunt.never);
    if !is_whole {
        leave_to_merge(&mut summary.expectations, runner.scenario.seeds);
    } else if hunted.cut.is_some() {
        stop_waiting(&mut summary, runner);
    }
    if is_strict {
        strict::require(&mut summary, runner);
    }
    summary.hunt = Some(hunt);

    // The parts of a search do not store single runs, and their merged report must be the same.
    summary.small = None;
    summary
}

/// A shard has only a sample of the runs. If that misses an expectation for all runs, only `merge` can decide it.
fn leave_to_merge(expectations: &mut [Expectation], seeds: u64) {
    for expectation in expectations {
        if ["all", "between"].contains(&&*expectation.scope) && expectation.met.is_none() {
            expectation.needs = Some(seeds);
        }
    }
}

/// Judges and prints what each scenario expects between its targets.
pub(crate) fn between(app: &App, stores: &[FailureStore<'_>], reported: &mut [Reported]) -> Exit {
    // Take the name of the file from that of a target. The name of a variant is `FILE@VARIANT`.
    let file_of = |store: &FailureStore<'_>| match store.runner.name.rsplit_once('@') {
        Some((file, _)) if store.runner.scenario.variant.is_some() => file.to_owned(),
        _ => store.runner.name.clone(),
    };

    // Judge the targets of each file together. They follow each other in the list.
    let mut all = Vec::from_iter(stores.iter().zip(reported));
    let mut exit = Exit::Held;
    for targets in all.chunk_by_mut(|(store, _), (next, _)| file_of(store) == file_of(next)) {
        let (first_store, _) = targets[0];
        let text = first_store.text.as_bytes();
        let Ok(source) = scenario_files::read(app.catalogue, &file_of(first_store), text) else {
            continue;
        };

        let mut sides = Vec::new();
        for (store, target) in &*targets {
            sides.push((store.runner.scenario.variant.clone(), target.summary.clone()));
        }
        let mut expectations = expect_between::results(&source, &sides);
        if sides.iter().any(|(_, side)| side.hunt.as_ref().is_some_and(|it| it.shard.is_some())) {
            leave_to_merge(&mut expectations, source.scenario.seeds);
        }
        exit = exit.and(expect_between::print(app, &source, &expectations));
        app.junit.add(|report| report.add_between(&source.name, &expectations));

        // The page of `--report` shows only one of the targets, so each gets all expectations.
        for (_, target) in targets {
            target.summary.expectations.extend_from_slice(&expectations);
        }
    }
    exit
}

/// Says why a part has no seeds.
fn warn_of_empty_shard(app: &App, runner: &Runner<'_>, search: Search) {
    let why = match search {
        Search::Uniform => "there are more shards than seeds".into(),
        Search::Guided => format!("guided search hands out seeds in blocks of {RANGE}"),
    };
    app.warn(&format!(
        "{}: this shard has no seeds, because {why}; use fewer shards or more seeds",
        runner.name
    ));
}

/// The name of a target in a JUnit report.
pub(crate) fn suite_name(summary: &Summary) -> String {
    format!("{} {}", summary.protocol, summary.scenario)
}

/// Adds a target to the JUnit report, with the counterexamples of its failures.
pub(crate) fn add_suite(
    app: &App,
    summary: &Summary,
    store: &FailureStore<'_>,
    shrunk: &[Smallest],
) {
    app.junit.add(|report| {
        let mut counterexamples = Vec::new();
        for violation in summary.failures().filter(|violation| !summary.is_limit(violation)) {
            let Some(find) = store.find_of(violation) else { continue };
            let counterexample = match auto_shrink::of(shrunk, violation) {
                Some(smallest) => shrunk_counterexample(smallest, violation),
                None => store.counterexample_of(violation, &find),
            };
            counterexamples.push((violation, counterexample));
        }
        report.add_summary(summary, &counterexamples);
    });
    app.junit.done(&suite_name(summary));
}

/// The counterexample of a reduced run, with the commands that replay it and the original violation.
fn shrunk_counterexample(smallest: &Smallest, original: &SeedViolation) -> String {
    let layout = reports::Layout::default();
    let counterexample = smallest.counterexample(false, layout) + &smallest.origin(layout);
    let replay = &smallest.violation.replay;
    format!(
        "{counterexample}\nShrunk run:  {replay}\nFirst failing run (seed {}):  {}\n",
        original.seed, original.replay
    )
}

/// Writes the complete result, as input for `merge`.
///
/// # Errors
///
/// If the file cannot be written.
pub(crate) fn write_share(path: &Path, share: Share) -> Result<(), String> {
    let text = serde_json::to_string(&share).map_err(|e| e.to_string())?;
    write_whole(path, (text + "\n").as_bytes())
}

/// Prints an error for each file that could not be written, and returns the exit code that follows.
pub(crate) fn complain(
    app: &App,
    exit: Exit,
    reports: [Option<Result<(), String>>; 2],
    store: impl IntoIterator<Item = String>,
) -> Exit {
    let unwritten = reports.into_iter().flatten().filter_map(Result::err).chain(store);
    unwritten.fold(exit, |exit, problem| exit.and(app.complain(problem)))
}
