//! `replay`: runs one failure or one seed again and shows how it happened.

use crate::cli::app::{App, Exit};
use crate::cli::args::Replay;
use crate::cli::dump;
use crate::cli::error::Error;
use crate::cli::failure_file::{Kept, failure_file, why_it_departs};
use crate::cli::files::write_whole;
use crate::cli::names;
use crate::cli::program;
use crate::cli::report::{self, One, Wanted};
use crate::cli::sources;
use crate::cli::warnings;
use crate::failures::story::about_property;
use protocols::RunOutput;
use reports::{json, steps, story};
use scenarios::failure::{Failure, Replayed};
use scenarios::run::{Case, Runner};
use scenarios::tally;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::summary::SeedViolation;
use sim_core::trace::Trace;
use sim_core::{Span, Time};
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

/// Replays a failure, or a seed of a scenario.
pub fn run(app: &App, args: &Replay) -> Exit {
    let done = match failure_file(&args.what, &args.failures) {
        Ok(Some(path)) => replay_failure(app, args, path),
        Ok(None) => replay_seed(app, args),
        // Where a seed is given, a scenario was meant: its error suggests scenarios.
        Err(_) if args.seed.is_some() => replay_seed(app, args),
        Err(why) => Err(why.into()),
    };
    done.unwrap_or_else(|why| app.complain(why))
}

/// Replays a seed of a scenario: that of `--seed`, or the one that the scenario sets.
fn replay_seed(app: &App, args: &Replay) -> Result<Exit, Error> {
    let source = sources::or_protocol(app.catalogue, &args.what)?;
    let seed = args.seed.or(source.scenario.seed).ok_or_else(|| {
        let (program, what) = (program::typed(), program::quoted(&args.what));
        format!("the seed is missing; for example: {program} replay {what} --seed 0")
    })?;
    let mut exit = Exit::Held;
    let is_wanted = |name: &str| args.protocol.as_deref().is_none_or(|wanted| wanted == name);
    let mut names: Vec<&str> =
        source.scenario.members().map(|(_, subject)| subject.protocol.as_str()).collect();
    if !names.iter().any(|name| is_wanted(name)) {
        let wanted = args.protocol.as_deref().unwrap_or_default();
        names.dedup();
        return Err(
            format!("{} does not run {wanted}; it runs {}", args.what, names.join(", ")).into()
        );
    }
    for (scenario, subject) in source.scenario.members() {
        if !is_wanted(&subject.protocol) {
            continue;
        }
        let bugs = names::all_bugs_of(app.catalogue, subject, &args.bug)?;
        let runner = Runner::new(app.catalogue, &source.name, scenario, subject, &bugs)?;
        exit = exit.max(show(app, args, &runner, &runner.case(seed), None)?);
    }
    Ok(exit)
}

fn replay_failure(app: &App, args: &Replay, path: PathBuf) -> Result<Exit, Error> {
    let bugs = Vec::from_iter(args.bug.iter().map(|bug| names::id(bug)));
    let kept = Kept::read_for(app, path, args.seed, &bugs)?;
    let runner = kept.runner(app)?;
    Ok(show(app, args, &runner, &kept.case(&runner)?, Some(&kept))?)
}

/// Runs a case and writes and prints what the arguments ask for.
fn show(
    app: &App,
    args: &Replay,
    runner: &Runner<'_>,
    case: &Case<'_>,
    kept: Option<&Kept>,
) -> Result<Exit, String> {
    args.dump.iter().try_for_each(|folder| dump::check(folder, runner))?;
    report::warn_if_huge(app, case);
    warnings::of_retries(app, runner, case);
    let wanted = Wanted { page: args.report.as_deref(), exports: &args.export };
    wanted.check(runner)?;
    let RunOutput { outcome, trace, .. } = runner.run_case(case, wanted.extras());
    let trace = trace.unwrap_or_default();
    if let Some(path) = &args.trace {
        write_whole(path, reports::trace::lines(&trace).as_bytes())?;
    }
    if kept.is_some_and(|kept| departs(app, runner, &kept.failure, &outcome)) {
        return Ok(Exit::Unsteady);
    }
    let reproduce = &kept.map_or_else(|| report::by_seed(runner, case.seed), Kept::replay_line);
    let one = One { runner, case, outcome: &outcome, trace: &trace, reproduce };
    wanted.write(app, &one, &Path::to_path_buf)?;
    if let Some(folder) = &args.dump {
        let done = dump::write(folder, args.calls, &one)?;
        if !app.is_json() {
            app.say(&done);
        }
    }
    if let Some((from, until)) = window(args, &trace)? {
        app.say(&steps::steps(&trace, from, until, crate::cli::report::layout(app)));
    }
    let unused = reports::text::without_effect(&runner.sum_up_one(case, &outcome));
    if app.is_json() {
        unused.iter().for_each(|text| app.warn(text));
        app.say(&json::outcome(&outcome));
    } else {
        app.say(&findings(app, runner, &outcome, &trace, kept, &unused));
    }
    Ok(report::as_required(runner, &outcome).verdict().into())
}

/// Whether a run differs from the recorded one although the same version recorded it. If so, prints where. What a seed
/// does can change with the version, so a difference from an older run is only mentioned.
pub(super) fn departs(
    app: &App,
    runner: &Runner<'_>,
    failure: &Failure,
    outcome: &Outcome,
) -> bool {
    let Replayed::Departs(place) = failure.compare(outcome) else { return false };
    let versions =
        runner.external().and_then(|program| failure.changed_versions(&program.versions));
    if versions.is_some() || runner.is_real_time() {
        let why = versions.unwrap_or_else(|| "the program runs in real time".into());
        let property = &failure.verdict.property;
        let result = match outcome.finding(property).map(|finding| finding.verdict) {
            Some(Verdict::Broken) => "still violate",
            Some(Verdict::Holds) if runner.is_real_time() => "did not violate, this time,",
            Some(Verdict::Holds) => "no longer violate",
            _ => "no longer lead to a verdict on",
        };
        let text =
            format!("The same faults {result} {property}. This is not the recorded run: {why}.");
        if app.is_json() {
            app.warn(&text)
        } else {
            app.say(&text)
        }
        return false;
    }
    if failure.is_from_another_version() && failure.is_as_written() {
        let this = env!("CARGO_PKG_VERSION");
        app.warn(&format!(
            "this failure was recorded with version {}, and runs differ since; this is the run of \
             version {this} with the same faults",
            failure.engine
        ));
        return false;
    }
    app.say(&format!(
        "CHANGED {} · seed {} differs from the recorded run; the first difference is between \
         steps {} and {}\n        {}",
        runner.name,
        failure.seed,
        place.after,
        place.by,
        why_it_departs(failure, runner),
    ));
    true
}

/// Everything that failed or was not decided. The property of the failure file comes first.
fn findings(
    app: &App,
    runner: &Runner<'_>,
    outcome: &Outcome,
    trace: &Trace,
    kept: Option<&Kept>,
    unused: &[String],
) -> String {
    let mut text = String::new();
    let (open, judged): (Vec<_>, Vec<_>) =
        outcome.findings.iter().partition(|finding| finding.verdict == Verdict::NotJudged);
    let passed = judged.iter().filter(|finding| finding.verdict == Verdict::Holds).count();
    let broken = judged.into_iter().filter(|finding| finding.verdict != Verdict::Holds);
    let wanted = kept.map(|kept| kept.failure.verdict.property.as_str());
    let mut broken: Vec<_> = broken.collect();
    broken.sort_by_key(|finding| Some(finding.property.as_str()) != wanted);
    let _ = writeln!(
        text,
        "{} · {} · seed {} · {} steps · digest {}",
        runner.name,
        runner.entry().name(),
        outcome.seed,
        outcome.steps,
        scenarios::failure::hex(outcome.digest)
    );
    let caveats = reports::verdict::caveats(outcome);
    if !caveats.is_empty() {
        let _ = writeln!(text, "{caveats}");
    }
    for note in outcome.notes.sentences() {
        let _ = writeln!(text, "Note: {note}.");
    }
    for warning in unused {
        let _ = writeln!(text, "Warning: {warning}.");
    }
    if broken.is_empty() {
        let (operations, other) =
            (outcome.operations, if caveats.is_empty() { "" } else { " other" });
        let _ = writeln!(
            text,
            "all{other} checks passed: {passed} properties, {operations} operations in the checked history"
        );
    }
    for finding in open.iter().filter(|finding| finding.promised) {
        let _ = writeln!(text, "{} was not judged: {}", finding.property, finding.why);
    }
    for finding in broken {
        if finding.verdict == Verdict::Unknown {
            let _ = writeln!(text, "{} is undecided: {}", finding.property, finding.why);
            continue;
        }
        let replay = kept.map(Kept::replay_line).unwrap_or_default();
        let breach = SeedViolation { replay, ..tally::breach(outcome, finding) };
        let about = about_property(runner, &finding.property);
        text.push('\n');
        text.push_str(&story::story(&breach, about, trace, crate::cli::report::layout(app)));
    }
    text
}

/// The period of which every step is listed.
fn window(args: &Replay, trace: &Trace) -> Result<Option<(Time, Time)>, String> {
    if let Some(show) = &args.show {
        let bad = || format!("--show {show}: write two times, for example 5s..5.4s");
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
