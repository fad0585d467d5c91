//! `replay`: runs failures or single seeds again and shows how they happened.

use crate::cli::app::{App, Exit};
use crate::cli::args::{Replay, Views};
use crate::cli::debug::inspection::{self, Inspection};
use crate::cli::error::Error;
use crate::cli::failures::divergence::departs;
use crate::cli::failures::failure_file::{FailureFile, failure_file, shown_reduction};
use crate::cli::failures::nearby_runs::Nearby;
use crate::cli::failures::regressions;
use crate::cli::output::page_events;
use crate::cli::output::replayed::Replayed;
use crate::cli::output::single_run::{self, One};
use crate::cli::output::{invocation, warnings};
use crate::cli::runs::user_programs;
use crate::cli::select::variants::{self, Member};
use crate::cli::select::{protocol_names, scenario_files};
use crate::failures::story::at_step;
use protocols::RunOutput;
use reports::junit;
use reports::known::Kind;
use reports::{Colour, json, steps};
use scenarios::run::{Case, Runner};
use sim_core::judge::{Claim, Judgement, Source, State};
use sim_core::outcome::Verdict;
use sim_core::summary::Summary;
use sim_core::trace::Trace;
use sim_core::{Span, Time};
use std::path::{Path, PathBuf};

/// Replays each failure, or a seed of each scenario.
pub fn run(app: &App, args: &Replay) -> Exit {
    let all = Vec::from_iter((0..args.what.len()).map(|place| Task::new(args, place)));
    let mut names =
        all.iter().map(|task| app.outputs.check_renamed(&Views::OPTIONS, &|path| task.path(path)));
    if let Some(why) = names.find_map(Result::err).or(window(args, &Trace::default()).err()) {
        return app.complain(why);
    }
    let mut exit = Exit::Held;
    for task in &all {
        if all.len() > 1 && !app.is_json() {
            app.say(&format!("\n== {}", task.what));
        }
        let done = replay(app, task).unwrap_or_else(|why| {
            task.add_case(app, "file", junit::Case::Error(why.to_string()));
            app.complain(why)
        });
        app.junit.done(task.what);
        exit = exit.and(done);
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
    fn new(args: &'a Replay, place: usize) -> Task<'a> {
        let stem = |what: &'a String| Path::new(what).file_stem().unwrap_or_default();
        let what = &args.what[place];
        let suffix = match args.what.iter().filter(|other| stem(other) == stem(what)).count() {
            _ if args.what.len() == 1 => String::new(),
            1 => format!("-{}", stem(what).display()),
            _ => format!("-{}-{}", stem(what).display(), place + 1),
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

fn replay(app: &App, task: &Task<'_>) -> Result<Exit, Error> {
    let args = task.args;
    match failure_file(task.what, &args.failures.folder) {
        Ok(Some(path)) => {
            let kept = FailureFile::read_for(app, path, args.seed.number, &args.subjects)?;
            let is_last = task.what.eq_ignore_ascii_case("last") && args.seed.number.is_none();
            if let Some(file) = shown_reduction(&kept.path).filter(|_| is_last) {
                let scenario = &scenario_files::find(app.catalogue, &file)?.scenario;
                let runner =
                    Runner::new(app.catalogue, &file, scenario, &scenario.subjects[0], &[])?;
                return Ok(show(
                    app,
                    task,
                    &runner,
                    &runner.case(scenario.own_seeds().start),
                    None,
                )?);
            }
            let runner = kept.runner(app)?;
            Ok(show(app, task, &runner, &kept.case(&runner)?, Some(&kept))?)
        }
        // Where a seed is given, a scenario was meant: its error suggests scenarios.
        Err(why) if args.seed.number.is_none() => Err(why.into()),
        _ => replay_seed(app, task),
    }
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
    if !args.views.is_empty() {
        single_run::warn_of_last(app, members.len(), "each file");
    }
    let mut exit = Exit::Held;
    for Member { scenario, subject, .. } in members {
        let bugs = protocol_names::all_bugs_of(app.catalogue, subject, &args.subjects.bug)?;
        let runner = Runner::new(app.catalogue, &source.name, scenario, subject, &bugs)?;
        exit = exit.and(show(app, task, &runner, &runner.case(seed), None)?);
    }
    Ok(exit)
}

/// Runs a case and writes and prints what the arguments ask for.
fn show(
    app: &App,
    task: &Task<'_>,
    runner: &Runner<'_>,
    case: &Case<'_>,
    kept: Option<&FailureFile>,
) -> Result<Exit, String> {
    let args = task.args;
    let path = |typed: &Path| task.path(typed);
    let name = format!("{} {} seed {}", runner.entry().name(), runner.name, case.seed);
    if let Some(step) = args.step {
        return show_step(app, runner, case, kept, step);
    }
    user_programs::set_replays_violation(
        kept.is_some_and(|kept| kept.failure.verdict.property != "started"),
    );
    let mut look = Inspection::new(&args.inside, args.inside.dump.as_deref().map(path), runner)?;
    single_run::warn_if_huge(app, case);
    warnings::of_retries(app, runner, case);
    let wanted = &args.views;
    wanted.check(runner)?;
    let failure = kept.map(|kept| &kept.failure);
    let recorded = failure.and_then(|failure| failure.as_recorded(runner, case));
    let first = recorded.as_ref().unwrap_or(case);
    let failure = recorded.as_ref().and(failure);
    let RunOutput { outcome, trace, .. } = match &mut look {
        Some(look) => look.survey(runner, first, wanted.extras(), failure),
        None => runner.run_case(first, wanted.extras()),
    };
    let mut trace = trace.unwrap_or_default();
    if kept.is_some_and(|kept| departs(app, runner, case, &kept.failure, &outcome)) {
        wanted.write_trace(&trace, &path)?;
        task.add_case(
            app,
            &name,
            junit::Case::Failed("this run differs from the recorded one".into()),
        );
        return Ok(Exit::Unsteady);
    }

    if let Some(kept) = kept {
        trace.details.lead = Some(kept.failure.verdict.property.clone());
    }
    if !app.is_json() || !wanted.is_empty() {
        runner.mark_bugs(first, &outcome, &mut trace);
    }

    let reproduce =
        &kept.map_or_else(|| single_run::by_seed(runner, case.seed), FailureFile::replay_line);
    let summary = runner.sum_up_one(case, &outcome);
    let judgement = &judgement(runner, &summary, kept);
    let properties = &summary.properties;
    let one =
        One { runner, case, outcome: &outcome, trace: &trace, reproduce, judgement, properties };
    page_events::replay(&summary, judgement);
    wanted.write(app, &one, &path)?;
    if let Some((from, until)) = window(args, &trace)? {
        app.say(&steps::list(&trace, from, until, app.manner.verbose, single_run::layout(app)));
    }
    let unused = reports::text::without_effect(&summary);
    let verdict = judgement.verdict;
    let missed = beside_properties(judgement);
    let file = kept.map(|kept| kept.path.as_path());
    let report = Replayed {
        run: one,
        file,
        unused: &unused,
        missed: &missed,
        is_verbose: app.manner.verbose,
    };
    if app.is_json() {
        unused.iter().chain(&missed).for_each(|text| app.warn(text));
        app.say(&json::judged(&outcome, judgement));
    } else if args.inside.exec.is_none() && args.inside.gdb.is_none() {
        let hints = if look.is_none() { inspection::hints(&one) } else { "\n".into() };
        app.say(&(report.text(single_run::layout(app)) + &hints));
    }
    if args.junit.path.is_some() {
        let worst = judgement.with(State::Failed).chain(judgement.with(State::Undecided)).next();
        let why = worst.map_or(String::new(), |one| format!("{}: {}\n", one.name, one.why));
        let text = why + &report.text(Colour::Never.into());
        let result = match verdict {
            Verdict::Holds => junit::Case::Passed,
            Verdict::NotJudged => junit::Case::Skipped(text),
            Verdict::Unknown => junit::Case::Error(text),
            Verdict::Broken => junit::Case::Failed(text),
        };
        task.add_case(app, &name, result);
    }
    let then = match look {
        Some(look) => look.take(app, &one, kept.map(|kept| &*kept.failure.verdict.property))?,
        None if Exit::from(verdict) == Exit::Held => check_fix(app, args, &one, kept)?,
        None => Exit::Held,
    };
    Ok(then.and(verdict.into()))
}

fn judgement(runner: &Runner<'_>, summary: &Summary, kept: Option<&FailureFile>) -> Judgement {
    match kept {
        Some(kept) => kept.failure.judge_replay(runner, summary.judgement()),
        None => summary.judgement(),
    }
}

/// A sentence for each failed or undecided claim that has no story.
fn beside_properties(judgement: &Judgement) -> Vec<String> {
    let sentence = |Claim { name, why, source, state, .. }: &Claim| match (source, state) {
        (Source::Expectation, State::Failed) if why.is_empty() => {
            Some(format!("required, but not met: {name}"))
        }
        (Source::Expectation, State::Failed) => {
            Some(format!("required, but not met: {name} ({why})"))
        }
        (Source::Runs, State::Undecided) => Some(format!("undecided whether {name}: {why}")),
        _ => None,
    };
    judgement.claims.iter().filter_map(sentence).collect()
}

/// After a run that has passed: tries the nearby runs, if it was a failure once.
fn check_fix(
    app: &App,
    args: &Replay,
    one: &One<'_>,
    kept: Option<&FailureFile>,
) -> Result<Exit, String> {
    let One { runner, case, outcome, .. } = *one;
    let nearby = Nearby { runs: args.nearby.runs, jobs: None, failures: &args.failures.folder };
    let (kind, scenario, property) = match (kept.map(|kept| &kept.failure), runner.regression()) {
        (None, Some(property)) if args.seed.number.is_none() => {
            (Kind::Regression, runner.scenario, property)
        }
        // With another version, the code need not have changed at all.
        (Some(failure), _) if failure.order.is_none() && !failure.is_from_another_version() => (
            Kind::Failure,
            &runner.scenario_of(case, &failure.verdict.property),
            &*failure.verdict.property,
        ),
        _ => return Ok(Exit::Held),
    };
    let fix =
        regressions::check_fix(app, runner, (kind, scenario), (property, outcome.steps), nearby)?;
    Ok(regressions::tell(app, fix.as_slice()))
}

fn show_step(
    app: &App,
    runner: &Runner<'_>,
    case: &Case<'_>,
    kept: Option<&FailureFile>,
    step: u64,
) -> Result<Exit, String> {
    if runner.external().is_some() {
        return Err(
            "--step is for Rust nodes; for real programs, use --on NODE --gdb --at T".into()
        );
    }
    let (outcome, nodes) = at_step(runner, case, step, single_run::layout(app))
        .map_err(|why| format!("--step {step}: {why}"))?;
    if kept.is_some_and(|kept| kept.failure.digest != scenarios::failure::hex(outcome.digest)) {
        app.warn("this is not the recorded run; `replay` without --step says why");
    }
    let outcome = runner
        .complete(case, RunOutput { outcome, trace: None, recording: None, written: None })
        .outcome;
    let judgement = &judgement(runner, &runner.sum_up_one(case, &outcome), kept);
    app.say(&if app.is_json() { json::judged(&outcome, judgement) } else { nodes });
    Ok(judgement.verdict.into())
}

/// The period of which every step is listed.
fn window(args: &Replay, trace: &Trace) -> Result<Option<(Time, Time)>, String> {
    if let Some(show) = &args.show {
        let bad = || {
            format!(
                "--show {show}: write two times, for example 5s..5.4s; `run --show` takes measures"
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
