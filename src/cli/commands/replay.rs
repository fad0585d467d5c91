//! `replay`: runs failures or single seeds again and shows how they happened.

use crate::cli::app::{App, Exit};
use crate::cli::args::{Replay, Views};
use crate::cli::debug::inspection::{self, Inspection};
use crate::cli::error::Error;
use crate::cli::failures::divergence::departs;
use crate::cli::failures::failure_file::{FailureFile, earliest_violation, failure_file};
use crate::cli::failures::nearby_runs::Nearby;
use crate::cli::failures::{last, regressions};
use crate::cli::output::replayed::Replayed;
use crate::cli::output::single_run::{self, One, Origin};
use crate::cli::output::{invocation, page_events, warnings};
use crate::cli::runs::{replay_trace, user_programs};
use crate::cli::select::variants::{self, Member};
use crate::cli::select::{protocol_names, scenario_files};
use crate::failures::counterexample::at_step;
use crate::storage;
use protocols::RunOutput;
use reports::known::{Kind, Known};
use reports::{Colour, counterexample, json, junit, steps};
use runner::failure::Failure;
use runner::run::{Case, Extras, Runner};
use sim_core::judge::{Check, Judgement, Source, State, judge};
use sim_core::outcome::Verdict;
use sim_core::summary::Summary;
use sim_core::trace::{Period, Trace};
use sim_core::{Span, Time};
use std::path::{Path, PathBuf};

/// `--until STEP` also lists the later steps of the same moment. One execution is enough for this many.
const SAME_TIME: usize = 2_000;

/// Replays each failure, or a seed of each scenario.
pub(crate) fn run(app: &App, args: &Replay) -> Exit {
    let tasks = Vec::from_iter((0..args.what.len()).map(|index| Task::new(args, index)));

    // Check the names of all output files, and the period to list, before the first run.
    let mut names = tasks
        .iter()
        .map(|task| app.outputs.check_renamed(&Views::OPTIONS, &|path| task.path(path)));
    if let Some(why) = names.find_map(Result::err).or(window(args, &Trace::default()).err()) {
        return app.complain(why);
    }

    let mut exit = Exit::Held;
    for task in &tasks {
        if tasks.len() > 1 && !app.is_json() {
            app.say(&format!("\n== {}", task.what));
        }
        let result = replay(app, task).unwrap_or_else(|why| {
            task.add_case(app, "file", junit::Case::Error(why.to_string()));
            app.complain(why)
        });
        app.junit.done(task.what);
        exit = exit.and(result);
    }
    exit
}

/// One failure or scenario of the command line.
struct Task<'a> {
    args: &'a Replay,
    what: &'a str,
    /// What its files add to their names, to differ from those of the others.
    suffix: String,
}

impl<'a> Task<'a> {
    fn new(args: &'a Replay, index: usize) -> Task<'a> {
        let stem = |what: &'a String| Path::new(what).file_stem().unwrap_or_default();
        let what = &args.what[index];
        let suffix = match args.what.iter().filter(|other| stem(other) == stem(what)).count() {
            _ if args.what.len() == 1 => String::new(),
            1 => format!("-{}", stem(what).display()),
            _ => format!("-{}-{}", stem(what).display(), index + 1),
        };
        Task { args, what, suffix }
    }

    fn path(&self, typed: &Path) -> PathBuf {
        single_run::with_suffix(typed, &self.suffix)
    }

    fn add_case(&self, app: &App, name: &str, case: junit::Case) {
        app.junit.add(|report| report.add_cases(self.what, &[(name.to_owned(), case)]));
    }
}

/// Where the run of a replay comes from.
#[derive(Clone, Copy)]
enum Input<'a> {
    /// A failure that the run should repeat.
    File(&'a FailureFile),
    /// A seed of the scenario with this text.
    Seed(&'a str),
    /// The reduced scenario that `last` means.
    Last,
}

/// Replays a failure file, or else a seed of a scenario.
fn replay(app: &App, task: &Task<'_>) -> Result<Exit, Error> {
    let args = task.args;
    let path = match failure_file(task.what, &args.failures.folder) {
        Ok(Some(path)) => path,
        // Where a seed is given, a scenario was meant: its error suggests scenarios.
        Err(why) if args.seed.number.is_none() => return Err(why.into()),
        _ => return replay_seed(app, task),
    };
    let file = FailureFile::read_for(app, path, args.seed.number, &args.subjects)?;

    // If the report has shown a reduced run of the failure, `last` means that run.
    let is_last = task.what.eq_ignore_ascii_case("last") && args.seed.number.is_none();
    if let Some(shrunk) = last::shown_reduction(&file.path).filter(|_| is_last) {
        let scenario = &scenario_files::find(app.catalogue, &shrunk)?.scenario;
        let runner = Runner::new(app.catalogue, &shrunk, scenario, &scenario.subjects[0], &[])?;
        let case = runner.case(scenario.own_seeds().start);
        return Ok(show(app, task, &runner, &case, Input::Last)?);
    }

    let runner = file.runner(app)?;
    Ok(show(app, task, &runner, &file.case(&runner)?, Input::File(&file))?)
}

/// Replays a seed of a scenario: that of `--seed`, or the one that the scenario sets.
fn replay_seed(app: &App, task: &Task<'_>) -> Result<Exit, Error> {
    let args = task.args;
    let source = scenario_files::or_protocol(app.catalogue, task.what)?;
    let seed = args.seed.number.or(source.scenario.seed).ok_or_else(|| {
        let program = invocation::typed();
        let what = invocation::quoted(task.what);
        format!("the seed is missing; for example: {program} replay {what} --seed 0")
    })?;

    let members = variants::select(app, std::slice::from_ref(&source), &args.subjects)?;
    variants::check_testable(app, &members)?;
    if !args.views.is_empty() {
        single_run::warn_of_last(app, members.len(), "each output file");
    }

    let mut exit = Exit::Held;
    for Member { scenario, subject, .. } in members {
        let bugs = protocol_names::all_bugs_of(app.catalogue, subject, &args.subjects.bug)?;
        let runner = Runner::new(app.catalogue, &source.name, scenario, subject, &bugs)?;
        exit = exit.and(show(app, task, &runner, &runner.case(seed), Input::Seed(&source.text))?);
    }
    Ok(exit)
}

/// Runs a case and writes and prints what the arguments ask for.
fn show(
    app: &App,
    task: &Task<'_>,
    runner: &Runner<'_>,
    case: &Case<'_>,
    input: Input<'_>,
) -> Result<Exit, String> {
    let file = if let Input::File(file) = input { Some(file) } else { None };
    let args = task.args;
    let views = &args.views;
    let path = |typed: &Path| task.path(typed);
    if let Some(step) = args.step {
        return show_step(app, runner, case, file, step);
    }

    // Check the options and print the warnings before the run.
    let failure = file.map(|file| &file.failure);
    let is_violation = failure.is_some_and(|failure| failure.verdict.property != "started");
    user_programs::set_replays_violation(is_violation);
    let dump_folder = args.inside.dump.as_deref().map(path);
    let mut inspection = Inspection::new(&args.inside, dump_folder, runner)?;
    single_run::warn_if_huge(app, case);
    warnings::of_retries(app, runner, case);
    views.check(runner)?;

    // Run the case. A recorded failure may need only one execution, because its digest is known.
    let recorded = failure.and_then(|failure| failure.as_recorded(runner, case));
    let executed = recorded.as_ref().unwrap_or(case);
    let RunOutput { mut outcome, trace, .. } = match &mut inspection {
        Some(inspection) => {
            let expected_failure = if recorded.is_some() { failure } else { None };
            inspection.survey(runner, executed, views.extras(), expected_failure)
        }
        None => replay_trace::run(app, args, runner, executed, listed_steps(app, args)?, failure),
    };
    let mut trace = trace.unwrap_or_default();
    let is_repeatable = runner.check_determinism(case, &mut outcome);

    // Stop if the run differs from the recorded one for no good reason. Its trace helps to find the cause.
    let must_stop = match failure {
        Some(failure) if is_repeatable => departs(app, runner, case, failure, &outcome),
        _ => false,
    };
    if must_stop {
        views.write_trace(&trace, &path)?;
        let result = junit::Case::Failed("this run differs from the recorded one".into());
        task.add_case(app, &case_name(runner, case), result);
        return Ok(Exit::Divergence);
    }

    // Choose the violation of the counterexample, starting from the recorded one, and mark where planted bugs have
    // acted.
    let summary = runner.sum_up_one(case, &outcome);
    if !is_repeatable {
        trace.details.lead = Some(protocols::run::DETERMINISTIC.to_owned());
    } else if let Some(failure) = failure {
        trace.details.lead = Some(failure.verdict.property.clone());
    }
    counterexample::choose_lead(&outcome, &mut trace, &summary);
    if !app.is_json() || !views.is_empty() {
        runner.mark_bugs(executed, &outcome, &mut trace);
    }

    // Judge the run, and report it.
    let reproduce = &match file {
        Some(file) => file.replay_line(),
        None => single_run::by_seed(runner, case.seed),
    };
    let mut judgement = judgement(runner, &summary, file);

    // A run that passes may show a fix. Its nearby runs are then part of the verdict.
    let mut fix = None;
    if judgement.verdict == Verdict::Holds && inspection.is_none() && !outcome.has_known_failure() {
        fix = check_fix(app, args, runner, case, &summary, outcome.steps, file)?;
    }
    if let Some(check) = fix.as_ref().and_then(Known::check) {
        judgement = judge([judgement.checks, vec![check]].concat());
    }
    let judgement = &judgement;
    let properties = &summary.properties;
    let run =
        One { runner, case, outcome: &outcome, trace: &trace, reproduce, judgement, properties };
    report(app, task, run, &summary, file, inspection.is_some())?;
    match input {
        Input::File(file) if storage::is_file(&file.path) => last::mark(app, &file.path, None),
        Input::Seed(text) if !runner.failures(&outcome).is_empty() => {
            if let Some(finding) = earliest_violation(runner, &outcome) {
                let failure = Failure::of(runner, case, text, &outcome, &finding);
                last::save(app, &args.failures.folder, failure);
            }
        }
        Input::Last => last::keep(app),
        Input::File(_) | Input::Seed(_) => {}
    }

    // Look inside the machines if the user has asked for it.
    let follow_up = match inspection {
        Some(inspection) => {
            inspection.take(app, &run, failure.map(|failure| &*failure.verdict.property))?
        }
        None => regressions::tell(app, fix.as_slice()),
    };
    Ok(follow_up.and(judgement.verdict.into()))
}

/// Writes the files of a judged run, prints its report, and adds it to the JUnit report.
fn report(
    app: &App,
    task: &Task<'_>,
    run: One<'_>,
    summary: &Summary,
    file: Option<&FailureFile>,
    is_inspected: bool,
) -> Result<(), String> {
    let args = task.args;
    page_events::replay(summary, run.judgement);
    args.views.write(app, &run, Origin::default(), &|typed| task.path(typed))?;

    // `--show` and `--until` list every step of a period.
    if let Some((from, until)) = window(args, run.trace)? {
        app.say(&steps::list(run.trace, from, until, app.style.verbose, single_run::layout(app)));
    }

    // Print the report. With `--exec` or `--gdb`, their output takes the place of its text.
    let unused = reports::text::without_effect(summary);
    let missed = beside_properties(run.judgement);
    let file = file.map(|file| file.path.as_path());
    let is_verbose = app.style.verbose;
    let has_page = args.views.report.path.is_some();
    let replayed = Replayed { run, file, unused: &unused, missed: &missed, is_verbose, has_page };
    if app.is_json() {
        for warning in unused.iter().chain(&missed) {
            app.warn(warning);
        }
        app.say(&json::judged(run.outcome, run.judgement));
    } else if args.inside.exec.is_none() && args.inside.gdb.is_none() {
        let hints = if is_inspected { "\n".into() } else { inspection::hints(&run) };
        app.say(&(replayed.text(single_run::layout(app)) + &hints));
    }

    if args.junit.path.is_some() {
        task.add_case(app, &case_name(run.runner, run.case), junit_case(&replayed));
    }
    Ok(())
}

/// The name of a run in a JUnit report.
fn case_name(runner: &Runner<'_>, case: &Case<'_>) -> String {
    format!("{} {} seed {}", runner.protocol().name(), runner.name, case.seed)
}

/// The result of a run in a JUnit report. Its text starts with the worst check.
fn junit_case(replayed: &Replayed<'_>) -> junit::Case {
    let judgement = replayed.run.judgement;
    let worst = judgement.with(State::Failed).chain(judgement.with(State::Undecided)).next();
    let why = worst.map_or(String::new(), |check| format!("{}: {}\n", check.name, check.why));
    let text = why + &replayed.text(Colour::Never.into());

    match judgement.verdict {
        Verdict::Holds => junit::Case::Passed,
        Verdict::NotJudged | Verdict::Unknown => junit::Case::Error(text),
        Verdict::Broken => junit::Case::Failed(text),
    }
}

fn judgement(runner: &Runner<'_>, summary: &Summary, file: Option<&FailureFile>) -> Judgement {
    match file {
        Some(file) => file.failure.judge_replay(runner, summary.judgement()),
        None => summary.judgement(),
    }
}

/// A sentence for each failed or undecided check that has no counterexample.
fn beside_properties(judgement: &Judgement) -> Vec<String> {
    let sentence = |Check { name, why, source, state, .. }: &Check| match (source, state) {
        (Source::Expectation, State::Failed) if why.is_empty() => Some(format!(
            "expectation not met: {name} (the scenario expects this property to hold)"
        )),
        (Source::Expectation, State::Failed) => {
            Some(format!("expectation not met: {name} ({why})"))
        }
        (Source::Regression, State::Failed) => Some("a rerun with perturbed timing fails".into()),
        (Source::Runs, State::Undecided) => Some(format!("undecided whether {name}: {why}")),
        _ => None,
    };
    judgement.checks.iter().filter_map(sentence).collect()
}

/// After a run that has passed: tries the nearby runs, if it was a failure once.
fn check_fix(
    app: &App,
    args: &Replay,
    runner: &Runner<'_>,
    case: &Case<'_>,
    summary: &Summary,
    steps: u64,
    file: Option<&FailureFile>,
) -> Result<Option<Known>, String> {
    let nearby = Nearby { runs: args.nearby.runs, jobs: None, failures: &args.failures.folder };
    let (kind, scenario, property) = match (file.map(|file| &file.failure), runner.regression()) {
        (None, Some(property)) if args.seed.number.is_none() => {
            (Kind::Regression, runner.scenario, property)
        }
        // With another version, the code need not have changed at all.
        (Some(failure), _) if failure.order.is_none() && !failure.is_from_another_version() => (
            Kind::Failure,
            &runner.scenario_of(case, &failure.verdict.property),
            &*failure.verdict.property,
        ),
        _ => return Ok(None),
    };
    regressions::check_fix(app, runner, kind, scenario, summary, (property, steps), nearby)
}

/// Prints the states of the nodes at one step of the run.
fn show_step(
    app: &App,
    runner: &Runner<'_>,
    case: &Case<'_>,
    file: Option<&FailureFile>,
    step: u64,
) -> Result<Exit, String> {
    if runner.external().is_some() {
        return Err(
            "--step works only for nodes written in Rust against splitbrain; for unmodified programs, \
             use --on NODE --gdb --at T"
                .into(),
        );
    }

    let (outcome, nodes) = at_step(runner, case, step, single_run::layout(app))
        .map_err(|why| format!("--step {step}: {why}"))?;
    if file.is_some_and(|file| file.failure.digest != runner::failure::hex(outcome.digest)) {
        app.warn("this run differs from the recorded one; run `replay` without --step to see why");
    }

    // The verdict is that of any replay. The costs of a small run, which it can depend on, need another execution.
    let mut output = RunOutput { outcome, ..RunOutput::default() };
    if runner.is_small(case, &output.outcome) {
        let again = runner.run_case(case, Extras { costs: true, ..Extras::default() }, &());
        output = replay_trace::better_of(output, again);
    } else {
        runner.complete(case, &mut output, &());
    }
    let outcome = output.outcome;
    let judgement = &judgement(runner, &runner.sum_up_one(case, &outcome), file);
    app.say(&if app.is_json() { json::judged(&outcome, judgement) } else { nodes });
    Ok(judgement.verdict.into())
}

/// The steps that must have their details, so that `--show` or `--until` can list them.
fn listed_steps(app: &App, args: &Replay) -> Result<Option<Period>, String> {
    // The time of a step is known only after the run.
    let last_step = args.until.as_ref().and_then(|until| until.parse::<usize>().ok());
    if let Some(last_step) = last_step.filter(|_| args.show.is_none()) {
        return Ok(Some(Period { max_steps: last_step.saturating_add(SAME_TIME), ..Period::ALL }));
    }

    // `--verbose` lists each change of a state, which shows only against the earlier states.
    let Some((from, until)) = window(args, &Trace::default())? else { return Ok(None) };
    Ok(Some(Period::between(if app.style.verbose { Time::ZERO } else { from }, until)))
}

/// The period of which every step is listed.
fn window(args: &Replay, trace: &Trace) -> Result<Option<(Time, Time)>, String> {
    if let Some(show) = &args.show {
        let bad = || {
            format!(
                "--show {show}: write two times, for example 5s..5.4s; to show metrics, use \
                 `run --show`"
            )
        };
        let (from, until) = show.split_once("..").ok_or_else(bad)?;
        return Ok(Some((from.parse().map_err(|_| bad())?, until.parse().map_err(|_| bad())?)));
    }

    let Some(until) = &args.until else { return Ok(None) };
    if let Ok(step) = until.parse::<u64>() {
        let found = trace.steps.iter().take_while(|s| s.number <= step).last();
        return Ok(Some((Time::ZERO, found.map_or(Time::ZERO, |step| step.at))));
    }
    let span: Span = until.parse().map_err(|why| format!("--until {until}: {why}"))?;
    Ok(Some((Time::ZERO, Time(span.0))))
}
