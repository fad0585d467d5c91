//! Stored failures, which run before anything else: the regressions that `shrink` has written, and the failure files of
//! a corpus. None is skipped, unless it belongs to another protocol.

use crate::cli::app::{App, Exit, on_cores};
use crate::cli::args;
use crate::cli::error::Error;
use crate::cli::failures::divergence;
use crate::cli::failures::failure_file::FailureFile;
use crate::cli::failures::nearby_runs::Nearby;
use crate::cli::files::with_slashes;
use crate::cli::output::invocation;
use crate::cli::output::single_run::layout;
use crate::cli::runs::user_programs;
use crate::cli::select::protocol_names;
use crate::cli::select::scenario_files::{self, Source};
use crate::failures::{NO_LONGER_SHOWS, has_shown_a_bug, plants_others, protocol_of_file};
use crate::storage;
use reports::known::{Fate, Kind, Known};
use runner::failure::Replayed;
use runner::fingerprint::fingerprint;
use runner::run::{Extras, Runner};
use scenarios::format::Scenario;
use scenarios::format::other_name::is_same_type;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::stored_text;
use sim_core::summary::Summary;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

/// Why a regression of a program cannot run. It may be this program under another path, or with other arguments.
const OTHER_PROGRAM: &str = "it runs another program, or other arguments; add --allow, correct its \
    section of the program, or give each program its own folder with --regressions";

/// The regression scenarios to run, and how.
pub(crate) struct Regressions<'a> {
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
    /// Runs every scenario and failure file in the directory and below it.
    ///
    /// # Errors
    ///
    /// If the directory exists and cannot be read.
    pub(crate) fn play(&self, app: &App) -> Result<Vec<Known>, String> {
        let but: Vec<PathBuf> = self.but.iter().flat_map(std::fs::canonicalize).collect();
        let mut paths = storage::regressions(self.folder)?;
        paths.retain(|path| !std::fs::canonicalize(path).is_ok_and(|path| but.contains(&path)));
        paths.retain(|path| path.parent() == Some(self.folder) || !is_only_of_a_test(app, path));
        Ok(self.play_files(app, &paths, Kind::Regression))
    }

    /// Replays these failure files of a corpus as they are.
    pub(crate) fn replay_failures(&self, app: &App, paths: &[PathBuf]) -> Vec<Known> {
        self.play_files(app, paths, Kind::Failure)
    }

    fn play_files(&self, app: &App, paths: &[PathBuf], kind: Kind) -> Vec<Known> {
        let mut all = Vec::new();
        for path in paths.iter().map(|path| with_slashes(path)) {
            let file = path.display().to_string();
            if app.is_stopped() {
                app.junit.skip(&file, "did not run");
                continue;
            }

            let played = if storage::has_ending(&path, "json") {
                self.replay_one(app, path, kind).map(Vec::from_iter)
            } else {
                scenario_files::find(app.catalogue, &file)
                    .and_then(|source| Ok(self.play_one(app, &source)?))
            };
            all.extend(played.unwrap_or_else(|why| vec![unplayable(kind, file, why)]));
        }
        all
    }

    fn has(&self, protocol: &str) -> bool {
        self.members.iter().any(|(own, _)| *own == protocol)
    }

    /// Runs one regression scenario for each of its protocols that the command has.
    fn play_one(&self, app: &App, source: &Source) -> Result<Vec<Known>, String> {
        let mut all = Vec::new();
        for (scenario, subject) in source.scenario.members() {
            if !self.has(&subject.protocol) {
                continue;
            }
            if user_programs::is_other_program(&subject.options) {
                all.push(of_other_program(&source.name, &subject.protocol));
                continue;
            }

            // Run the seeds of the scenario. The nearby runs need the number of steps.
            let scenario = &self.with_known_failures(scenario, &subject.protocol);
            let bugs = protocol_names::bugs_of(app.catalogue, subject, self.bugs);
            let runner = Runner::new(app.catalogue, &source.name, scenario, subject, &bugs)?;
            runner.leave_out_costs();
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

            // A pass of this run may be an accident, so try the nearby runs too. They can also test what it has not.
            let mut known = of_scenario(scenario, &summary);
            if known.fate != Fate::Expected && plants_others(&runner, self.bugs) {
                expect_failure(&mut known, has_shown_a_bug(&summary));
            } else if let Some(property) = runner.regression()
                && known.fate == Fate::Holds
            {
                let own_run = (property, steps.into_inner());
                self.nearby.check(app, &runner, (scenario, &summary), own_run, &mut known)?;
            }
            all.push(known);
        }
        Ok(all)
    }

    /// Replays one failure file, and reports whether it still fails. None for a regression of another protocol.
    fn replay_one(&self, app: &App, path: PathBuf, kind: Kind) -> Result<Option<Known>, Error> {
        let file = path.display().to_string();
        let mut stored = FailureFile::read(app, path)?;
        let protocol = stored.failure.protocol.clone();
        let is_regression = kind == Kind::Regression;
        if is_regression && !self.has(&protocol) {
            return Ok(None);
        }
        let mut subjects = stored.scenario.subjects.iter();
        if is_regression && subjects.any(|it| user_programs::is_other_program(&it.options)) {
            return Ok(Some(of_other_program(&file, &protocol)));
        }

        // Take the known failures from today's scenarios. The copy in the file is older than this failure.
        if self.has(&protocol) {
            stored.scenario.known_failures.clear();
            stored.scenario = self.with_known_failures(&stored.scenario, &protocol);
        }

        let runner = stored.runner(app)?;
        let outcome = runner.run_case(&stored.case(&runner)?, Extras::default(), &()).outcome;
        let mut known = of_failure(&stored, &runner, &outcome, kind);
        let bugs = runner.bugs();
        if is_regression && !bugs.is_empty() && !bugs.iter().any(|bug| self.bugs.contains(bug)) {
            let has_failed = matches!(known.fate, Fate::Broken | Fate::Expected);
            expect_failure(&mut known, has_failed);
        }
        Ok(Some(known))
    }

    /// Adds the failures that the command's scenarios accept today. A copy in the regression would outlive its entry.
    fn with_known_failures(&self, regression: &Scenario, protocol: &str) -> Scenario {
        let mut scenario = regression.clone();
        for (_, member) in self.members.iter().filter(|(own, _)| *own == protocol) {
            scenario.known_failures.extend(member.known_failures.clone());
        }
        scenario
    }
}

/// Whether a file is of a Rust type that this program does not have. The test that has stored it also runs it.
fn is_only_of_a_test(app: &App, path: &Path) -> bool {
    let (_, rust_type) = protocol_of_file(path);
    rust_type
        .is_some_and(|its| !app.catalogue.iter().any(|it| is_same_type(&its, it.info().type_name)))
}

/// Makes the stored failures part of a verdict, so that no report of the command says HOLDS beside them.
pub(crate) fn add_checks(all: &[Known], summary: &mut Summary) {
    summary.untested.extend(all.iter().filter_map(Known::check));
}

/// Tries the nearby runs of one scenario. Returns what there is to [`tell`].
pub(crate) fn check_fix(
    app: &App,
    runner: &Runner<'_>,
    kind: Kind,
    scenario: &Scenario,
    summary: &Summary,
    passed: (&str, u64),
    nearby: Nearby<'_>,
) -> Result<Option<Known>, String> {
    let mut known = Known::new(kind, runner.name.clone(), Fate::Holds, String::new());
    known.protocol = Some(runner.protocol().name().into());
    nearby.check(app, runner, (scenario, summary), passed, &mut known)?;
    // Scripts expect one line for a run that passes.
    let is_silent = known.why.is_empty() || app.is_json() && known.fate == Fate::Holds;
    Ok((!is_silent).then_some(known))
}

/// Checks that a folder of regressions exists, unless it is the default one: a project starts without regressions.
pub(crate) fn check_folder(regressions: &args::Regressions) -> Result<(), String> {
    if storage::exists(&regressions.folder) || regressions.is_default() {
        return Ok(());
    }
    let folder = regressions.folder.display();
    Err(format!("{folder} does not exist; correct --regressions, or create the directory"))
}

fn of_other_program(file: &str, protocol: &str) -> Known {
    let mut known =
        Known::new(Kind::Regression, file.into(), Fate::NotJudged, OTHER_PROGRAM.into());
    known.protocol = Some(protocol.to_owned());
    known
}

/// A file that cannot be read or run.
fn unplayable(kind: Kind, file: String, why: Error) -> Known {
    let mut known = Known::new(kind, file, Fate::Unplayable, why.to_string());
    known.replay = format!("{} replay {}", invocation::typed(), invocation::quoted(&known.file));
    known
}

/// A regression that plants a bug documents this bug, so it must go on failing. That says nothing about a product
/// without the bug.
fn expect_failure(known: &mut Known, has_failed: bool) {
    (known.fate, known.why) = match known.fate {
        Fate::Unknown => return,
        _ if has_failed => (Fate::Expected, "it fails, because it plants a bug".to_owned()),
        _ => (Fate::NotJudged, format!("it {NO_LONGER_SHOWS}")),
    };
}

fn ended_in(known_failure: &str) -> String {
    format!("it ended in the known failure {known_failure}")
}

/// Turns the summary of a regression scenario into the result of a known failure.
fn of_scenario(scenario: &Scenario, summary: &Summary) -> Known {
    let judgement = summary.judgement();
    let accepted = summary.known_failures.iter().find(|known| known.runs > 0);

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
    } else if let Some(violation) = summary.undecided.first() {
        property = Some(violation.property.clone());
        why = violation.why.clone();
    } else if judgement.verdict == Verdict::NotJudged {
        why = reports::verdict::untested(&judgement);
    } else if let Some(accepted) = accepted {
        why = ended_in(&accepted.name);
    }

    let fate = match judgement.verdict {
        Verdict::Holds if accepted.is_some() => Fate::Expected,
        Verdict::Holds => Fate::Holds,
        Verdict::NotJudged => Fate::NotJudged,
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

/// Turns the replay of a failure file into its result. Any violation counts, and the recorded one comes first.
fn of_failure(stored: &FailureFile, runner: &Runner<'_>, outcome: &Outcome, kind: Kind) -> Known {
    let failure = &stored.failure;
    let verdict = &failure.verdict;
    let recorded = runner.finding(outcome, &verdict.property);
    let mut others = runner.failures(outcome);
    others.retain(|finding| outcome.finding(&finding.property).is_some());
    let unresolved = recorded.iter().chain(&others).find(|it| it.verdict >= Verdict::Unknown);
    let untested = recorded.as_ref().filter(|finding| finding.verdict == Verdict::NotJudged);

    let (fate, why) = if let Some(finding) = unresolved {
        let is_same = verdict.fingerprint == fingerprint(&finding.property, &finding.why());
        match finding.verdict {
            Verdict::Unknown => (Fate::Unknown, finding.why()),
            _ if is_same => (Fate::Broken, finding.why()),
            _ => (Fate::Broken, format!("fails in another way: {}", finding.why())),
        }
    } else if let Some((name, _)) = outcome.known_failures().next() {
        (Fate::Expected, ended_in(name))
    } else if let Some(why) = failure.lacking(runner) {
        (Fate::Unknown, why)
    } else if let Some(finding) = untested.filter(|_| kind == Kind::Regression) {
        (Fate::NotJudged, format!("its run no longer tests this: {}", finding.why()))
    } else if let Replayed::Departs(place) = failure.compare(outcome) {
        let (after, by) = (place.after, place.by);
        let why = divergence::why(failure, runner, outcome);
        let place =
            format!("the run first differs from the recorded one between steps {after} and {by}");
        (Fate::Holds, format!("{place}: {why}"))
    } else {
        (Fate::Holds, "the same run now passes this check".to_owned())
    };

    let mut known = Known::new(kind, stored.path.display().to_string(), fate, why);
    known.replay = stored.replay_line();
    known.protocol = Some(failure.protocol.clone());
    known.property = Some(verdict.property.clone());
    known
}

fn indented(text: &str, width: usize) -> String {
    const INDENT: usize = 17;
    let lines = reports::words::fill(text, width - INDENT, 0);
    lines.lines().map(|line| format!("{:INDENT$}{line}\n", "")).collect()
}

/// Prints the results of known failures, and returns the exit code that follows.
pub(crate) fn tell(app: &App, all: &[Known]) -> Exit {
    app.junit.add(|report| report.add_known(all));
    for known in all {
        print(app, known);
    }

    // Count the expected failures apart from the passes.
    let regressions = Vec::from_iter(all.iter().filter(|known| known.kind == Kind::Regression));
    if !regressions.is_empty() && !app.is_json() && !app.style.quiet {
        let with = |fate| regressions.iter().filter(|known| known.fate == fate).count();
        let expected = match with(Fate::Expected) {
            0 => String::new(),
            1 => ", and 1 fails as expected".to_owned(),
            many => format!(", and {many} fail as expected"),
        };
        let (passed, total) = (with(Fate::Holds), regressions.len());
        app.say(&format!("REGRESSIONS      {passed} of {total} pass{expected}\n\n"));
    }

    let exits = all.iter().map(|known| match known.fate {
        Fate::Holds | Fate::Expected => Exit::Held,
        Fate::NotJudged | Fate::Unknown => Exit::Undecided,
        Fate::Unplayable => Exit::Misused,
        Fate::Broken => Exit::Broken,
    });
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
        if app.style.verbose || is_nearby && !app.style.quiet {
            let why = if known.why.is_empty() { "passes" } else { &known.why };
            let why = if is_nearby {
                format!("\n{}", indented(why, layout(app).width))
            } else {
                format!(" {why}")
            };
            app.say(&format!("REGRESSION       {}:{why}", known.file));
        }
    } else if known.check().is_some() || !app.style.quiet {
        app.say(&known.wrapped(layout(app)));
        if known.fate == Fate::Broken && is_nearby {
            app.say(&format!("                 Replay it:  {}", known.replay));
        }
    }
}
