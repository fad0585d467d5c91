//! Known failures, which run before anything else: the failure files of a directory, and the regression scenarios that
//! `shrink` has written.

use crate::cli::app::{App, Exit, on_cores};
use crate::cli::args;
use crate::cli::error::Error;
use crate::cli::failures::divergence;
use crate::cli::failures::failure_file::FailureFile;
use crate::cli::failures::nearby_runs::Nearby;
use crate::cli::files::with_slashes;
use crate::cli::output::single_run::layout;
use crate::cli::output::{invocation, terminal};
use crate::cli::runs::user_programs;
use crate::cli::select::protocol_names;
use crate::cli::select::scenario_files::{self, Source};
use crate::failures::plants_others;
use crate::storage;
use reports::known::{Fate, Kind, Known};
use scenarios::campaign::Target;
use scenarios::failure::Replayed;
use scenarios::fingerprint::is_known;
use scenarios::format::Scenario;
use scenarios::run::{Extras, Runner};
use sim_core::judge::Source as ClaimSource;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::stored_text;
use sim_core::summary::Summary;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// The regression scenarios to run, and how.
pub struct Regressions<'a> {
    /// Their directory.
    pub folder: &'a Path,
    /// The protocols of the command, each with its scenario. Only the regressions of these protocols run.
    pub members: Vec<(&'a str, &'a Scenario)>,
    /// These bugs are planted in the protocols that have them.
    pub bugs: &'a [String],
    /// Scenarios that the command line names: they run anyway.
    pub but: &'a [String],
    /// The number of threads, and how a fix is tested.
    pub nearby: Nearby<'a>,
}

impl Regressions<'_> {
    /// Runs every scenario of the directory on its own seeds.
    ///
    /// # Errors
    ///
    /// If the directory exists and cannot be read.
    pub fn play(&self, app: &App) -> Result<Vec<Known>, String> {
        let but: Vec<PathBuf> = self.but.iter().flat_map(std::fs::canonicalize).collect();
        let mut all = Vec::new();
        for path in files(self.folder, "toml")? {
            let is_named = std::fs::canonicalize(&path).is_ok_and(|path| but.contains(&path));
            if is_named {
                continue;
            }
            let file = path.display().to_string();
            if app.is_stopped() {
                app.junit.skip(&file, "did not run");
                continue;
            }
            let played = scenario_files::find(app.catalogue, &file)
                .and_then(|source| Ok(self.play_one(app, &source)?));
            all.extend(played.unwrap_or_else(|why| vec![unplayable(Kind::Regression, file, why)]));
        }
        Ok(all)
    }

    /// Runs one regression scenario for each of its protocols that the command has.
    fn play_one(&self, app: &App, source: &Source) -> Result<Vec<Known>, String> {
        let mut all = Vec::new();
        for (scenario, subject) in source.scenario.members() {
            // Leave out the members that this command cannot run.
            if self.members.iter().all(|(protocol, _)| *protocol != subject.protocol) {
                continue;
            }
            if user_programs::is_other_program(&subject.options) {
                // It may be this program under another path, or with other arguments.
                terminal::note(&format!(
                    "Skipped {}: its program is not allowed; add --allow to run it",
                    source.name
                ));
                app.junit.skip(&source.name, "its program is not allowed; add --allow to run it");
                continue;
            }

            // Run the seeds of the scenario. The nearby runs need the number of steps.
            let scenario = &self.with_known_failures(scenario, &subject.protocol);
            let bugs = protocol_names::bugs_of(app.catalogue, subject, self.bugs);
            let runner = Runner::new(app.catalogue, &source.name, scenario, subject, &bugs)?;
            let seeds = scenario.own_seeds();
            let steps = AtomicU64::new(0);
            let note_steps = |outcome: &Outcome| steps.store(outcome.steps, Relaxed);
            let summary = on_cores(self.nearby.jobs, |_| {
                runner.run_all(seeds.clone(), &app.stop, &|_, outcome| note_steps(outcome))
            })?;

            // Skip a run that was interrupted.
            if summary.seeds.run == 0 {
                app.junit.skip(&source.name, "did not run");
                break;
            }

            let mut known = of_scenario(scenario, &summary);
            if plants_others(&runner, self.bugs) {
                excuse(&mut known);
                all.push(known);
                continue;
            }

            // A pass of this one run may be an accident, so try the nearby runs too. A known failure is no pass.
            let has_known = summary.known_failures.iter().any(|known| known.runs > 0);
            if let Some(property) = runner.regression()
                && known.fate == Fate::Holds
                && !(has_known && summary.verdict() == Verdict::NotJudged)
            {
                let own_run = (property, steps.into_inner());
                self.nearby.check(app, &runner, scenario, own_run, &mut known)?;
            }

            if known.fate == Fate::Holds && summary.verdict() == Verdict::NotJudged {
                known.leave_open(why_not_judged(&summary));
            }
            all.push(known);
        }
        Ok(all)
    }

    /// Adds the failures that the command's scenarios accept today. A copy in the regression would outlive its entry.
    fn with_known_failures(&self, regression: &Scenario, protocol: &str) -> Scenario {
        let mut scenario = regression.clone();
        for (_, member) in self.members.iter().filter(|(own, _)| *own == protocol) {
            scenario.keys.known_failures.extend(member.keys.known_failures.clone());
        }
        scenario
    }
}

/// Says why the runs of a regression do not show that its bug is fixed.
fn why_not_judged(summary: &Summary) -> String {
    if let Some(known) = summary.known_failures.iter().find(|known| known.runs > 0) {
        return format!("it ended in the known failure {}", known.name);
    }
    let claims = summary.judgement().claims;
    match claims.iter().find(|claim| claim.withholds()) {
        Some(claim) => format!("not judged: {} ({})", claim.name, claim.why),
        None => "its runs tested no promise".to_owned(),
    }
}

/// Decides what a regression that was not judged means. It fails with `--strict`, and is otherwise skipped.
fn settle_open(app: &App, all: &[Known], is_strict: bool) -> Vec<Known> {
    let mut settled = Vec::new();
    for known in all {
        if !known.is_open() {
            settled.push(known.clone());
        } else if is_strict {
            settled.push(Known { fate: Fate::Broken, ..known.clone() });
        } else {
            terminal::note(&format!("Skipped {}: {}", known.file, known.why));
            app.junit.skip(&known.file, &known.why);
        }
    }
    settled
}

/// Tries the nearby runs of one scenario. Returns what there is to [`tell`].
pub fn check_fix(
    app: &App,
    runner: &Runner<'_>,
    (kind, scenario): (Kind, &Scenario),
    passed: (&str, u64),
    nearby: Nearby<'_>,
) -> Result<Option<Known>, String> {
    let mut known = Known::new(kind, runner.name.clone(), Fate::Holds, String::new());
    known.protocol = Some(runner.entry().name().into());
    nearby.check(app, runner, scenario, passed, &mut known)?;
    // Scripts expect one line for a run that passes.
    let is_silent = known.why.is_empty() || app.is_json() && known.fate == Fate::Holds;
    Ok((!is_silent).then_some(known))
}

/// Checks that a folder of regressions exists, unless it is the default one: a project starts without regressions.
pub fn check_folder(app: &App, folder: &Path, is_strict: bool) -> Result<(), String> {
    let absolute = |path: &Path| std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    if storage::exists(folder) || absolute(folder) == absolute(args::Regressions::DEFAULT.as_ref())
    {
        return Ok(());
    }
    let problem = format!("{} does not exist, so no regression scenario is run", folder.display());
    if is_strict {
        return Err(format!("{problem}; correct --regressions, or create the directory"));
    }
    app.warn(&problem);
    app.junit.skip(&folder.display().to_string(), &problem);
    Ok(())
}

/// A file that cannot be read or run.
fn unplayable(kind: Kind, file: String, why: Error) -> Known {
    let mut known = Known::new(kind, file, Fate::Unplayable, why.to_string());
    known.replay = format!("{} replay {}", invocation::typed(), invocation::quoted(&known.file));
    known
}

/// A regression that plants a bug documents this bug: its failure says nothing about a product without the bug.
fn excuse(known: &mut Known) {
    known.why = match known.fate {
        Fate::Broken => "fails as expected, because it plants a bug".to_owned(),
        Fate::Holds => "plants a bug, but no longer fails".to_owned(),
        Fate::Unknown | Fate::Unplayable => return,
    };
    known.fate = Fate::Holds;
}

/// Turns the summary of a regression scenario into the result of a known failure.
fn of_scenario(scenario: &Scenario, summary: &Summary) -> Known {
    // Look for a claim that these runs could not test. With one, the bug cannot count as fixed.
    let untested = summary.open_claims.iter().find(|claim| claim.source == ClaimSource::Runs);

    // The reason is the first violation, else the first missed expectation, else what was not judged.
    let missed = summary.expectations.iter().find(|expectation| expectation.met == Some(false));
    let broken = summary.failures().find(|violation| !summary.is_limit(violation));
    let mut property = None;
    let mut why = String::new();
    if let Some(violation) = broken {
        property = Some(violation.property.clone());
        why = violation.why.clone();
    } else if let Some(missed) = missed {
        property = Some(format!("expected {} {}", missed.scope, missed.text));
        why = missed.measured.clone();
    } else if let Some(claim) = untested {
        why = format!("not judged: {} ({})", claim.name, claim.why);
    }

    let fate = match summary.verdict() {
        Verdict::NotJudged if untested.is_some() => Fate::Unknown,
        Verdict::Holds | Verdict::NotJudged => Fate::Holds,
        Verdict::Unknown => Fate::Unknown,
        Verdict::Broken => Fate::Broken,
    };
    let mut known = Known::new(Kind::Regression, summary.scenario.clone(), fate, why);

    // Build the command that shows this result again.
    let (verb, seed) = match (scenario.seed, broken) {
        (Some(_), _) => ("replay", String::new()),
        (None, Some(violation)) => ("replay", format!(" --seed {}", violation.seed)),
        (None, None) => ("run", String::new()),
    };
    let bugs = match summary.planted.as_slice() {
        [] => String::new(),
        bugs => format!(" --bug {}", bugs.join(",")),
    };
    let program = invocation::typed();
    let name = invocation::quoted(&summary.scenario);
    known.replay = format!("{program} {verb} {name}{seed}{bugs}");
    known.protocol = Some(summary.protocol.clone());
    known.property = property;
    known
}

/// Replays every failure file of a directory.
///
/// # Errors
///
/// If the directory exists and cannot be read.
pub fn replay_all(app: &App, folder: &Path, targets: &[Target<'_>]) -> Result<Vec<Known>, String> {
    let mut all = Vec::new();
    for path in files(folder, "json")?.into_iter().take_while(|_| !app.is_stopped()) {
        let file = path.display().to_string();
        match replay_one(app, path, targets) {
            Ok(replayed) => all.extend(replayed),
            Err(why) => all.push(unplayable(Kind::Failure, file, why)),
        }
    }
    Ok(all)
}

/// Replays one failure file, and reports whether it still fails. None if its scenario accepts it as a known failure.
fn replay_one(app: &App, path: PathBuf, targets: &[Target<'_>]) -> Result<Option<Known>, Error> {
    let file = path.display().to_string();
    let mut stored = FailureFile::read(app, path)?;

    // Take the known failures from today's scenario. The copy in the file is older than this failure.
    if let Some(target) = targets.iter().find(|target| target.course.name == stored.failure.name) {
        stored.scenario.keys.known_failures = target.course.scenario.keys.known_failures.clone();
    }

    // Skip the failure if the scenario accepts what the run shows.
    let runner = stored.runner(app)?;
    let outcome = runner.run_case(&stored.case(&runner)?, Extras::default()).outcome;
    let finding = runner.finding(&outcome, &stored.failure.verdict.property);
    let unresolved = finding.filter(|finding| finding.verdict >= Verdict::Unknown);
    if let Some((name, _)) = outcome.known_failures.first()
        && unresolved.is_none()
    {
        let why = format!("it ended in the known failure {name}");
        terminal::note(&format!("Skipped {file}: {why}"));
        app.junit.skip(&file, &why);
        return Ok(None);
    }

    // Judge only the recorded property. If it holds, say whether the run is still the recorded one.
    let failure = &stored.failure;
    let verdict = &stored.failure.verdict;
    let (fate, why) = match (unresolved, failure.compare(&outcome)) {
        (Some(finding), _) if finding.verdict == Verdict::Unknown => {
            (Fate::Unknown, finding.why.clone())
        }
        (Some(finding), _) => {
            let is_same = is_known(&verdict.fingerprint, &finding.property, &finding.why);
            let how = if is_same { "" } else { "fails in another way: " };
            (Fate::Broken, format!("{how}{}", finding.why))
        }
        (None, _) if failure.needs_native_engine(&runner) => {
            (Fate::Unknown, divergence::WEAKER.to_owned())
        }
        (None, Replayed::Same) => (Fate::Holds, "the same run now passes this check".to_owned()),
        (None, Replayed::Departs(place)) => {
            let after = place.after;
            let by = place.by;
            let why = divergence::why(failure, &runner, &outcome);
            let place = format!(
                "the run first differs from the recorded one between steps {after} and {by}"
            );
            (Fate::Holds, format!("{place}: {why}"))
        }
    };

    let mut known = Known::new(Kind::Failure, file, fate, why);
    known.replay = stored.replay_line();
    known.protocol = Some(failure.protocol.clone());
    known.property = Some(verdict.property.clone());
    Ok(Some(known))
}

/// The files of a directory with this ending, in order; none if there is no such directory.
fn files(folder: &Path, ending: &str) -> Result<Vec<PathBuf>, String> {
    let mut files: Vec<PathBuf> = match storage::list(folder) {
        Ok(entries) => entries,
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => Vec::new(),
        Err(e) => return Err(format!("cannot read {}: {e}", folder.display())),
    };
    files.retain(|path| path.extension().is_some_and(|its| its.eq_ignore_ascii_case(ending)));
    for path in &mut files {
        *path = with_slashes(path);
    }
    files.sort();
    Ok(files)
}

fn indented(text: &str, width: usize) -> String {
    const INDENT: usize = 17;
    let lines = reports::words::fill(text, width - INDENT, 0);
    lines.lines().map(|line| format!("{:INDENT$}{line}\n", "")).collect()
}

/// Like [`tell`], for results that can include regressions which were not judged.
pub fn tell_all(app: &App, all: &[Known], is_strict: bool) -> Exit {
    tell(app, &settle_open(app, all, is_strict))
}

/// Prints the results of known failures, and returns the exit code that follows.
pub fn tell(app: &App, all: &[Known]) -> Exit {
    app.junit.add(|report| report.add_known(all));
    for known in all {
        print(app, known);
    }

    let regressions = all.iter().filter(|known| known.kind == Kind::Regression).count();
    if regressions > 0 && !app.is_json() && !app.manner.quiet {
        let passed = all.iter().filter(|known| is_passed_regression(known)).count();
        app.say(&format!("REGRESSIONS      {passed} of {regressions} pass\n\n"));
    }

    let has = |fate| all.iter().any(|known| known.fate == fate);
    let exits = [
        (Fate::Unknown, Exit::Undecided),
        (Fate::Broken, Exit::Broken),
        (Fate::Unplayable, Exit::Misused),
    ];
    let exits = exits.into_iter().filter(|(fate, _)| has(*fate)).map(|(_, exit)| exit);
    exits.fold(Exit::Held, Exit::and)
}

fn is_passed_regression(known: &Known) -> bool {
    known.kind == Kind::Regression && known.fate == Fate::Holds
}

/// Prints the result of one known failure. A regression that passes is shown only with nearby runs or `--verbose`.
fn print(app: &App, known: &Known) {
    let is_nearby = stored_text::is_of_nearby_runs(&known.why);
    if app.is_json() {
        app.say(&known.json());
    } else if is_passed_regression(known) {
        if app.manner.verbose || is_nearby && !app.manner.quiet {
            let why = if known.why.is_empty() { "passes" } else { &known.why };
            let why = if is_nearby {
                format!("\n{}", indented(why, layout(app).width))
            } else {
                format!(" {why}")
            };
            app.say(&format!("REGRESSION       {}:{why}", known.file));
        }
    } else if known.fate != Fate::Holds || !app.manner.quiet {
        app.say(&known.wrapped(layout(app)));
        if known.fate == Fate::Broken && is_nearby {
            app.say(&format!("                 Replay it:  {}", known.replay));
        }
    }
}
