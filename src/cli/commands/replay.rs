//! `replay`: runs one failure or one seed again and shows how it happened.

use super::{App, Exit, about_property};
use crate::cli::args::Replay;
use crate::cli::files::{self, write_whole};
use crate::cli::program;
use crate::cli::report::{self, One, Wanted};
use crate::cli::sources::{self, Source};
use protocols::RunOutput;
use reports::{json, steps, story};
use scenarios::failure::{Failure, LARGEST, Replayed};
use scenarios::format::Scenario;
use scenarios::near;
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
        Err(why) => Err(why),
    };
    done.unwrap_or_else(|why| app.complain(&why))
}

/// Replays a seed of a scenario: that of `--seed`, or the one that the scenario sets.
fn replay_seed(app: &App, args: &Replay) -> Result<Exit, String> {
    let source = sources::find(app.catalogue, &args.what, app.colours_errors())?;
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
        return Err(format!("{} does not run {wanted}; it runs {}", args.what, names.join(", ")));
    }
    for (scenario, subject) in source.scenario.members() {
        if !is_wanted(&subject.protocol) {
            continue;
        }
        let runner = Runner::new(app.catalogue, &source.name, scenario, subject, &args.bug)?;
        exit = exit.max(show(app, args, &runner, &runner.case(seed), None)?);
    }
    Ok(exit)
}

fn replay_failure(app: &App, args: &Replay, path: PathBuf) -> Result<Exit, String> {
    let kept = Kept::read_for(app, path, args.seed, &args.bug)?;
    let runner = kept.runner(app)?;
    show(app, args, &runner, &kept.case(&runner)?, Some(&kept))
}

/// What to type instead of a failure file together with another seed.
fn other_seed(kept: &Kept, seed: u64) -> String {
    let (failure, program) = (&kept.failure, program::typed());
    let bugs = match failure.overrides.bugs.as_slice() {
        [] => String::new(),
        bugs => format!(" --bug {}", bugs.join(",")),
    };
    format!(
        "{} is a failure of seed {}. To replay it:\n  {}\nTo run seed {seed} of its scenario:\n  \
         {program} replay {} --seed {seed}{bugs}",
        kept.path.display(),
        failure.seed,
        kept.replay_line(),
        program::quoted(&failure.name)
    )
}

/// The failure file that an argument means; none if it means a scenario.
pub(super) fn failure_file(what: &str, failures: &Path) -> Result<Option<PathBuf>, String> {
    let path = Path::new(what);
    let has_ending = |wanted: &str| path.extension().is_some_and(|ending| ending == wanted);
    if files::is_standard(path) {
        return Ok(files::is_json(path).then(|| path.to_path_buf()));
    }
    if path.is_dir() && sources::shipped(what).is_none() {
        return newest(path).map(Some);
    }
    if path.exists() {
        // The story of a failure is a text file beside the failure file.
        let beside = path.with_extension("json");
        if has_ending("txt") && beside.is_file() {
            return Ok(Some(beside));
        }
        let is_failure = has_ending("json") || !has_ending("toml") && files::is_json(path);
        return Ok(is_failure.then(|| path.to_path_buf()));
    }
    if what.eq_ignore_ascii_case("last") {
        return newest(failures).map(Some);
    }
    let file = what.rsplit_once('@').map_or(what, |(file, _)| file);
    if sources::is_known(file) || Path::new(&format!("{what}.toml")).is_file() {
        return Ok(None);
    }
    let names = [failures.join(what), failures.join(format!("{what}.json"))];
    if let Some(found) = names.into_iter().find(|path| path.is_file()) {
        return Ok(Some(found));
    }
    let known = failure_files(failures);
    let known = known.iter().filter_map(|path| path.to_str());
    let help = near::did_you_mean(what, known);
    let last = || format!("`{} replay last` replays the newest failure", program::typed());
    Err(format!("there is no failure file `{what}`; {}", help.unwrap_or_else(last)))
}

/// The failure that an argument of `shrink` means.
pub(super) fn kept(app: &App, what: &str, failures: &Path) -> Result<Kept, String> {
    let path = failure_file(what, failures)?.ok_or_else(|| {
        let (program, what) = (program::typed(), program::quoted(what));
        format!(
            "{what} is a scenario, and `shrink` reduces a failure. To find one first:\n  \
             {program} run {what}\n  {program} shrink last"
        )
    })?;
    Kept::read(app, path)
}

/// A failure file that was read, with its scenario.
pub(crate) struct Kept {
    /// Its path.
    path: PathBuf,
    /// Its contents.
    pub failure: Failure,
    /// The scenario in it, and the name of that without the variant.
    name: String,
    scenario: Scenario,
}

impl Kept {
    /// Reads a failure file and the scenario in it.
    pub fn read(app: &App, path: PathBuf) -> Result<Kept, String> {
        let bytes = files::read_whole(&path, LARGEST);
        let failure = bytes.and_then(|bytes| Failure::read(&bytes));
        let failure =
            failure.map_err(|why| format!("{} is not a failure file: {why}", path.display()))?;
        let text = failure.scenario.as_bytes();
        let Source { name, scenario, .. } =
            sources::read(app.catalogue, &failure.name, text, app.colours_errors())?;
        Ok(Kept { path, failure, name, scenario })
    }

    /// Reads a failure file for a command with these options. It has its own seed and bugs.
    pub fn read_for(
        app: &App,
        path: PathBuf,
        seed: Option<u64>,
        bugs: &[String],
    ) -> Result<Kept, String> {
        let kept = Kept::read(app, path)?;
        let failure = &kept.failure;
        if let Some(seed) = seed.filter(|seed| *seed != failure.seed) {
            return Err(other_seed(&kept, seed));
        }
        if bugs.iter().any(|bug| !failure.overrides.bugs.contains(bug)) {
            app.warn("--bug has no effect on a failure file, which names its own bugs");
        }
        Ok(kept)
    }

    /// The runner on which it failed.
    pub fn runner(&self, app: &App) -> Result<Runner<'_>, String> {
        let Kept { path, failure, name, scenario } = self;
        let subject = scenario.subjects.iter().find(|s| s.protocol == failure.protocol);
        let subject = subject.ok_or_else(|| {
            format!("{}: its scenario does not run `{}`", path.display(), failure.protocol)
        })?;
        Runner::new(app.catalogue, name, scenario, subject, &failure.overrides.bugs)
    }

    /// The run that failed.
    pub fn case<'a>(&self, runner: &Runner<'a>) -> Result<Case<'a>, String> {
        let Kept { path, failure, .. } = self;
        let case = failure.case(runner);
        let duration = case.scenario.duration;
        if failure.plan.heal != Time(duration.0) {
            return Err(format!(
                "{}: its plan heals after {}, but its scenario after {duration}",
                path.display(),
                failure.duration(),
            ));
        }
        Ok(case)
    }

    /// The command that replays this file from where it is now.
    pub fn replay_line(&self) -> String {
        format!("{} replay {}", program::typed(), program::quoted(&self.path.to_string_lossy()))
    }
}

/// The failure files of a directory, in no particular order.
fn failure_files(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let paths = entries.map(|entry| entry.path());
    paths.filter(|path| path.extension().is_some_and(|ending| ending == "json")).collect()
}

/// The newest failure file of a directory.
fn newest(folder: &Path) -> Result<PathBuf, String> {
    let written = failure_files(folder).into_iter().filter_map(|path| {
        let time = std::fs::metadata(&path).and_then(|data| data.modified()).ok()?;
        Some((time, path))
    });
    let newest = written.max().map(|(_, path)| path);
    newest.ok_or_else(|| format!("there are no failure files in {}", folder.display()))
}

/// Runs a case and writes and prints what the arguments ask for.
fn show(
    app: &App,
    args: &Replay,
    runner: &Runner<'_>,
    case: &Case<'_>,
    kept: Option<&Kept>,
) -> Result<Exit, String> {
    report::warn_if_huge(app, case);
    let wanted = Wanted { page: args.report.as_deref(), exports: &args.export };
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
    if let Some((from, until)) = window(args, &trace)? {
        app.say(&steps::steps(&trace, from, until, crate::cli::report::layout(app)));
    }
    if app.is_json() {
        app.say(&json::outcome(&outcome));
    } else {
        app.say(&findings(app, runner, &outcome, &trace, kept));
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

/// Why a run differs from the recorded one. The text ends a sentence.
pub(crate) fn why_it_departs(failure: &Failure, runner: &Runner<'_>) -> String {
    failure.changed_versions(&runner.versions()).unwrap_or_else(|| failure.why_it_departs())
}

/// Everything that failed or was not decided. The property of the failure file comes first.
fn findings(
    app: &App,
    runner: &Runner<'_>,
    outcome: &Outcome,
    trace: &Trace,
    kept: Option<&Kept>,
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
    if broken.is_empty() {
        let (operations, other) =
            (outcome.operations, if caveats.is_empty() { "" } else { " other" });
        let _ = writeln!(
            text,
            "all{other} checks passed: {passed} properties, {operations} operations"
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
