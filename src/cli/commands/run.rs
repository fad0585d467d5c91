//! `run`: runs scenarios with many seeds and checks every run.

use crate::cli::app::{App, Exit, on_cores};
use crate::cli::args::Run;
use crate::cli::campaign::{self, Suite};
use crate::cli::dry_run::dry_run;
use crate::cli::files::write_whole;
use crate::cli::measures::Measures;
use crate::cli::names;
use crate::cli::progress::Progress;
use crate::cli::regress::{self, Regressions};
use crate::cli::report::{self, One, Wanted, layout};
use crate::cli::sources::{self, Source};
use crate::cli::warnings;
use crate::cli::{program, strict, summary, terminal, twice};
use crate::failures::FailureStore;
use reports::known::Known;
use reports::{json, text};
use scenarios::between::Side;
use scenarios::format::Variant;
use scenarios::run::{Case, Extras, Runner};
use sim_core::Time;
use sim_core::fault::FaultKind;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::summary::{Expectation, Summary};
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

/// Runs all scenarios of the command line. It reads all of them before it runs the first one.
pub fn run(app: &App, args: &Run) -> Exit {
    let mut sources = Vec::new();
    let mut problems = Vec::new();
    for what in &args.scenarios {
        match sources::or_protocol(app.catalogue, what) {
            Ok(source) => sources.push(source),
            Err(problem) => problems.push(problem),
        }
    }
    if !problems.is_empty() {
        for problem in problems {
            app.complain(problem);
        }
        return Exit::Misused;
    }
    let mut measures = match args.measures.as_deref().map(Measures::to).transpose() {
        Ok(measures) => measures,
        Err(why) => return app.complain(why),
    };
    let exit = unused_bugs(app, args, &sources);
    if exit == Exit::Misused {
        return exit;
    }
    let exit = exit.max(run_all(app, args, &sources, measures.as_mut(), &|_, _| ()));
    // After an interruption, the file contains what was measured until then.
    match measures.map(|measures| measures.write()) {
        Some(Err(why)) => exit.and(app.complain(why)),
        _ => exit,
    }
}

/// Runs the scenarios, one protocol after the other. `after` is called after the report of each.
pub(super) fn run_all(
    app: &App,
    args: &Run,
    sources: &[Source],
    mut measures: Option<&mut Measures<'_>>,
    after: &dyn Fn(&Runner<'_>, &Summary),
) -> Exit {
    let (known, mut exit) = match regressions(app, args, sources) {
        Ok(known) => {
            let exit = regress::tell(app, &known);
            (known, exit)
        }
        Err(why) => (Vec::new(), app.complain(why)),
    };
    let mut suites = Vec::new();
    'all: for source in sources {
        let mut summaries = Vec::new();
        for (scenario, subject) in source.scenario.members() {
            if app.is_stopped() {
                exit = exit.max(Exit::Interrupted);
                break 'all;
            }
            let bugs = names::bugs_of(app.catalogue, subject, &args.bug);
            let done = Runner::new(app.catalogue, &source.name, scenario, subject, &bugs).and_then(
                |runner| {
                    let done =
                        run_one(app, args, source, &runner, measures.as_deref_mut(), &mut suites)?;
                    done.1.iter().for_each(|summary| after(&runner, summary));
                    Ok(done)
                },
            );
            match done {
                Ok((one, summary)) => {
                    exit = exit.max(one);
                    summaries.extend(summary.map(|summary| (scenario.variant.clone(), summary)));
                }
                Err(why) => exit = exit.max(app.complain(why)),
            }
        }
        if !app.is_stopped() {
            let expectations = judged(source, &summaries);
            exit = exit.max(between(app, source, &expectations));
            // The report has no suite for a whole scenario, so its last one takes these cases.
            if let Some((last, _)) = suites.last_mut() {
                last.expectations.extend(expectations);
            }
        }
    }
    let junit = args.junit.as_ref().map(|path| campaign::write_junit(path, &known, &suites));
    campaign::complain(app, exit, [junit, None], [])
}

/// Warns about each bug that fits no protocol of the scenarios. Such a bug fails `--strict`.
fn unused_bugs(app: &App, args: &Run, sources: &[Source]) -> Exit {
    let is_used = |bug: &str| {
        let mut members = sources.iter().flat_map(|source| source.scenario.members());
        members.any(|(_, subject)| names::fits(app.catalogue, subject, bug))
    };
    let unused: Vec<_> = args.bug.iter().filter(|bug| !is_used(bug)).collect();
    if let Some((bug, id)) =
        unused.iter().map(|bug| (bug, names::id(bug))).find(|(_, id)| is_used(id))
    {
        return app.complain(format!(
            "`{bug}` is a bug of another protocol; for the bug of the same name, write `--bug {id}`"
        ));
    }
    for bug in &unused {
        app.warn(&format!(
            "--bug {bug} has no effect, because no protocol of this command has it; see `list bugs`"
        ));
    }
    if args.strict && !unused.is_empty() { Exit::Broken } else { Exit::Held }
}

/// Runs the known failures of the regressions folder first, unless only one run is requested.
fn regressions(app: &App, args: &Run, sources: &[Source]) -> Result<Vec<Known>, String> {
    if args.seed.is_some() || args.dry_run {
        return Ok(Vec::new());
    }
    let subjects = sources.iter().flat_map(|source| &source.scenario.subjects);
    let regressions = Regressions {
        folder: &args.regressions,
        protocols: subjects.map(|subject| subject.protocol.as_str()).collect(),
        bugs: &args.bug,
        but: &args.scenarios,
        jobs: args.jobs,
    };
    regressions.play(app)
}

fn seeds(args: &Run, source: &Source) -> Range<u64> {
    match (args.seed, &args.seeds) {
        (Some(seed), _) => seed..seed.saturating_add(1),
        (None, Some(seeds)) => seeds.0.clone(),
        (None, None) => source.scenario.own_seeds(),
    }
}

/// The results of the expectations that compare the protocols or variants of a scenario. Empty when there are no such
/// expectations, or when not all protocols and variants ran.
pub(super) fn judged(source: &Source, sides: &[(Option<Variant>, Summary)]) -> Vec<Expectation> {
    let scenario = &source.scenario;
    if scenario.variant.is_some() || sides.len() < scenario.members().count() {
        return Vec::new();
    }
    let sides = sides.iter().map(|(variant, summary)| Side {
        variant: variant.as_ref().map(|variant| variant.name.as_str()),
        summary,
    });
    let sides: Vec<Side<'_>> = sides.collect();
    scenarios::between::judge(&scenario.expect.between, &sides, scenario.seeds)
}

/// Prints these results, if there are any.
pub(super) fn between(app: &App, source: &Source, expectations: &[Expectation]) -> Exit {
    if expectations.is_empty() {
        return Exit::Held;
    }
    let names = source.scenario.names();
    let is_missed = expectations.iter().any(|expectation| expectation.met == Some(false));
    if app.is_json() {
        app.say(&json::between(&source.name, &names, expectations));
    } else if is_missed || !app.manner.quiet {
        app.say(&text::between(&source.name, &names, expectations, layout(app)));
    }
    if is_missed { Exit::Broken } else { Exit::Held }
}

/// Runs one protocol and prints its report. There is no summary after a dry run.
fn run_one(
    app: &App,
    args: &Run,
    source: &Source,
    runner: &Runner<'_>,
    measures: Option<&mut Measures<'_>>,
    suites: &mut Vec<Suite>,
) -> Result<(Exit, Option<Summary>), String> {
    let seeds = seeds(args, source);
    if args.dry_run {
        return dry_run(app, runner, seeds.start).map(|exit| (exit, None));
    }
    if args.twice && runner.is_real_time() {
        return Err(
            "--twice cannot apply: this program runs in real time, so no two runs are the same"
                .into(),
        );
    }
    let wanted = Wanted { page: args.report.as_deref(), exports: &args.export };
    wanted.check(runner)?;
    if args.trace.is_some() || !wanted.is_empty() {
        report::warn_if_huge(app, &runner.case(seeds.start));
    }
    warnings::of_retries(app, runner, &runner.case(seeds.start));
    let count = seeds.end - seeds.start;
    let store =
        FailureStore::new(runner, &source.text, &args.failures).replayed_by(program::stored());
    let progress = Progress::new(&source.name, count, app.manner.quiet || app.is_json());
    let unsteady = Mutex::new(BTreeMap::new());
    let seen = |case: &Case<'_>, outcome: &Outcome| {
        let failed = outcome.verdict() != Verdict::Holds;
        progress.step(failed);
        if runner.external().is_some() && case.seed == seeds.start && count > 1 {
            progress.note(&first_verdict(outcome));
        }
        store.see(case, outcome);
        store.see_undecided(case, outcome);
        if args.twice
            && let Some(again) = runner.run_unless(
                case,
                Extras { record: runner.external().is_some(), ..Extras::default() },
                &|| app.is_stopped(),
            )
            && again.outcome.digest != outcome.digest
            && let Ok(mut unsteady) = unsteady.lock()
        {
            unsteady.insert(case.seed, twice::counted_as(runner, outcome));
        }
        if let Some(measures) = &measures {
            measures.see(outcome);
        }
    };
    let first_at =
        |at: Time| progress.within(|| format!("seed {} is at {}", seeds.start, at.short()));
    let (mut summary, jobs) = on_cores(args.jobs, |jobs| {
        (runner.run_all_watched(seeds.clone(), &app.stop, &seen, &first_at), jobs)
    })?;
    progress.clear();
    if app.is_stopped() {
        terminal::note(&format!("Interrupted after {} of {count} runs", summary.seeds.run));
    } else {
        summary.never = never_occurred(runner, &seeds, &summary);
    }
    let differs = twice::judge(runner, &unsteady.into_inner().unwrap_or_default(), &mut summary);
    if args.strict {
        strict::require(&mut summary);
    }
    summary.chosen.clone_from(&args.show);
    let summary = summary::print(app, &store, summary);
    if args.junit.is_some() {
        suites.push(campaign::suite(&summary, &store));
    }
    if let Some(measures) = measures {
        measures.sum_up(&summary);
    }
    progress.tell_speed(summary.seeds.run, jobs, summary.virtual_time);
    if let Some(path) = args.trace.as_ref().filter(|_| !app.is_stopped()) {
        write_trace(runner, seeds.start, path)?;
    }
    if !wanted.is_empty() && !app.is_stopped() {
        let seed = summary
            .broken
            .iter()
            .chain(&summary.undecided)
            .next()
            .map_or(seeds.start, |breach| breach.seed);
        let case = &runner.case(seed);
        let ran = runner.run_case(case, wanted.extras());
        let (outcome, trace) = (&ran.outcome, &ran.trace.unwrap_or_default());
        let reproduce = &report::by_seed(runner, seed);
        let name = |path: &Path| path_of_one(args, source, runner, path);
        wanted.write(app, &One { runner, case, outcome, trace, reproduce }, &name)?;
    }
    let exit = Exit::of(&summary);
    match differs {
        Some(line) if app.is_json() => terminal::note(&line),
        Some(line) => app.say(&line),
        None if args.twice && !app.is_stopped() => {
            terminal::note("Both runs of every seed were identical");
        }
        None => {}
    }
    if let Some(problem) = store.problem() {
        app.complain(problem);
    }
    let exit = if app.is_stopped() { exit.max(Exit::Interrupted) } else { exit };
    Ok((exit, Some(summary)))
}

/// The result of a program's first seed, which is known long before that of all seeds.
fn first_verdict(outcome: &Outcome) -> String {
    let verdict = outcome.verdict();
    let found = outcome.findings.iter().find(|one| one.verdict == verdict && one.promised);
    match (verdict, found) {
        (Verdict::Broken, Some(one)) => format!("Seed {} violates {}", outcome.seed, one.property),
        (Verdict::Unknown, Some(one)) => {
            format!("Seed {} leaves {} undecided", outcome.seed, one.property)
        }
        _ => format!("Seed {} passed", outcome.seed),
    }
}

/// The kinds of random fault that were possible and occurred in no run. Written faults are reported one by one.
fn never_occurred(runner: &Runner<'_>, seeds: &Range<u64>, summary: &Summary) -> Vec<FaultKind> {
    let scenario = runner.scenario;
    if scenario.nemesis.is_none() {
        return Vec::new();
    }
    let end =
        if scenario.swarm.draws.is_empty() { seeds.start.saturating_add(1) } else { seeds.end };
    let mut kinds = campaign::possible_faults(runner, seeds.start..end);
    let fired = |kind| summary.fired.iter().any(|fired| fired.kind == kind);
    kinds.retain(|kind| !scenario.has_occurred(*kind, &fired));
    kinds
}

/// The path of a file for one run: the path of the command line, with the name of the scenario, the variant or the
/// protocol when there are several.
fn path_of_one(args: &Run, source: &Source, runner: &Runner<'_>, path: &Path) -> PathBuf {
    if path == Path::new("-") {
        return path.to_owned();
    }
    let mut stem = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
    if args.scenarios.len() > 1 {
        stem += &format!("-{}", source.name.replace(['/', '\\'], "-"));
    }
    if let Some(variant) = &runner.scenario.variant {
        stem += &format!("-{}", variant.name);
    }
    if source.scenario.subjects.len() > 1 {
        stem += &format!("-{}", runner.entry().name());
    }
    match path.extension() {
        Some(ending) => path.with_file_name(format!("{stem}.{}", ending.to_string_lossy())),
        None => path.with_file_name(stem),
    }
}

fn write_trace(runner: &Runner<'_>, seed: u64, path: &Path) -> Result<(), String> {
    let trace =
        runner.run(seed, Extras { trace: true, ..Extras::default() }).trace.unwrap_or_default();
    write_whole(path, reports::trace::lines(&trace).as_bytes())
}
