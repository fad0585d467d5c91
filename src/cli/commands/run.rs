//! `run`: runs scenarios with many seeds and checks every run.

use crate::cli::app::{App, Exit, on_cores};
use crate::cli::args::{Run, Runs, Subjects};
use crate::cli::failures::nearby_runs::Nearby;
use crate::cli::failures::regressions::{self, Regressions};
use crate::cli::output::dry_run::dry_run;
use crate::cli::output::measures_file::Measures;
use crate::cli::output::progress::Progress;
use crate::cli::output::{expect_between, invocation, single_run, summary, terminal, warnings};
use crate::cli::runs::time_limit::Deadline;
use crate::cli::runs::{campaign, determinism_check, user_programs};
use crate::cli::select::protocol_names;
use crate::cli::select::scenario_files::{self, Source};
use crate::cli::select::variants::{self, Member};
use crate::failures::FailureStore;
use crate::strict;
use reports::known::{Kind, Known};
use runner::run::{Case, Extras, Runner};
use scenarios::format::Variant;
use sim_core::Time;
use sim_core::fault::FaultKind;
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::summary::Summary;
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::Ordering;

/// Runs all scenarios of the command line. It reads all of them before it runs the first one.
pub(crate) fn run(app: &App, args: &Run) -> Exit {
    let mut sources = Vec::new();
    let mut problems = Vec::new();
    for name in &args.scenarios {
        match scenario_files::or_protocol(app.catalogue, name) {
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

    run_all(app, &args.runs, &args.subjects, &sources, &|_, _| ())
        .unwrap_or_else(|why| app.complain(why))
}

/// Runs the scenarios, one protocol after the other. `after` is called after the report of each.
pub(super) fn run_all(
    app: &App,
    args: &Runs,
    subjects: &Subjects,
    sources: &[Source],
    after: &dyn Fn(&Runner<'_>, &Summary),
) -> Result<Exit, String> {
    // Find every mistake in the command line before the first run. Each member writes its files under its own name.
    let members = variants::select(app, sources, subjects)?;
    app.junit.expect(members.iter().map(Member::name));
    variants::check_bugs(app, &members, &subjects.bug)?;
    variants::check_testable(app, &members)?;
    regressions::check_folder(&args.regressions)?;
    for member in &members {
        let suffix = member.suffix(sources.len());
        app.outputs
            .check_renamed(&["report", "export"], &|path| single_run::with_suffix(path, &suffix))?;
    }
    if args.views.trace.is_some() {
        single_run::warn_of_last(app, members.len(), "the file of --trace");
    }

    let measures = args.measures.as_deref().map(Measures::to).transpose()?;

    // Run the known failures before any new seed.
    let known = regressions(app, args, subjects, &members)?;
    let exit = regressions::tell(app, &known);

    // Run the members, grouped by their scenario. They share the time limit.
    let deadline = Deadline::after(args.max_time.limit);
    let mut batch = Batch {
        app,
        args,
        known,
        measures,
        deadline,
        scenarios: sources.len(),
        left: members.len(),
        exit,
    };
    for members in members.chunk_by(|member, next| std::ptr::eq(member.source, next.source)) {
        batch.run_scenario(members, &subjects.bug, after);
    }

    // Write the file of measures. After an interruption, it contains what was measured until then.
    let exit = if app.is_stopped() { batch.exit.and(Exit::Interrupted) } else { batch.exit };
    match batch.measures.map(|measures| measures.write()) {
        Some(Err(why)) => Ok(exit.and(app.complain(why))),
        _ => Ok(exit),
    }
}

fn nearby(args: &Runs) -> Nearby<'_> {
    Nearby {
        runs: args.regressions.nearby.runs,
        jobs: args.jobs.count,
        failures: &args.failures.folder,
    }
}

/// Runs the known failures of the regressions folder first, unless only one run is requested and no folder is named.
fn regressions(
    app: &App,
    args: &Runs,
    subjects: &Subjects,
    members: &[Member<'_>],
) -> Result<Vec<Known>, String> {
    if args.seeds.one.number.is_some() && args.regressions.is_default() || args.dry_run {
        return Ok(Vec::new());
    }

    let regressions = Regressions {
        folder: &args.regressions.folder,
        members: members
            .iter()
            .map(|member| (&*member.subject.protocol, member.scenario))
            .collect(),
        bugs: &subjects.bug,
        but: &Vec::from_iter(members.iter().map(|member| member.source.name.clone())),
        nearby: nearby(args),
    };
    regressions.play(app)
}

/// The runs of one command line.
struct Batch<'a> {
    app: &'a App,
    args: &'a Runs,
    /// The results of the regressions.
    known: Vec<Known>,
    measures: Option<Measures<'a>>,
    deadline: Deadline,
    /// The number of scenarios that the command line names.
    scenarios: usize,
    /// The number of members that have not ended.
    left: usize,
    exit: Exit,
}

impl Batch<'_> {
    /// Runs the members of one scenario, and judges what it expects between them.
    fn run_scenario(
        &mut self,
        members: &[Member<'_>],
        bugs: &[String],
        after: &dyn Fn(&Runner<'_>, &Summary),
    ) {
        let app = self.app;
        let mut sides = Vec::new();
        for member in members.iter().take_while(|_| !app.is_stopped()) {
            let result = self.run_member(member, bugs, &mut sides, after);
            self.exit = self.exit.and(result.unwrap_or_else(|why| app.complain(why)));
            self.left -= 1;
        }
    }

    /// Runs one member, adds its summary to `sides`, and writes its files. Returns the result of what the scenario
    /// expects between its members.
    fn run_member(
        &mut self,
        member: &Member<'_>,
        bugs: &[String],
        sides: &mut Vec<(Option<Variant>, Summary)>,
        after: &dyn Fn(&Runner<'_>, &Summary),
    ) -> Result<Exit, String> {
        let Batch { app, args, .. } = *self;
        let Member { source, scenario, subject } = *member;
        let seeds = args.seeds.range().unwrap_or_else(|| source.scenario.own_seeds());
        let bugs = protocol_names::bugs_of(app.catalogue, subject, bugs);
        let runner = Runner::new(app.catalogue, &source.name, scenario, subject, &bugs)?;
        if args.dry_run {
            return dry_run(app, &runner, seeds.start);
        }

        // Run the seeds with the measures of `--show`. The store saves the failures.
        for name in &args.show.measures {
            runner.measure(name);
        }
        if app.style.quiet && !app.is_json() && args.views.is_empty() && args.measures.is_none() {
            runner.leave_out_costs();
        }
        let store = FailureStore::new(&runner, &source.text, &args.failures.folder)
            .replayed_by(invocation::stored())
            .stopped_by(&app.stop);
        let mut summary = self.run_seeds(member, &store, seeds)?;
        after(&runner, &summary);

        // Judge the expectations between the members. After an interruption, they have run different seeds.
        sides.push((scenario.variant.clone(), summary.clone()));
        let expectations =
            if app.is_stopped() { Vec::new() } else { expect_between::results(source, sides) };
        let exit = expect_between::print(app, source, &expectations);

        // The JUnit report has no suite for a whole scenario, so the suite of its last member takes these cases.
        summary.expectations.extend(expectations);
        campaign::add_suite(app, &summary, &store, &[]);

        self.write_views(member, &store, &summary)?;
        Ok(exit)
    }

    /// Tries the nearby runs of a regression whose own seed has passed.
    fn check_fix(
        &self,
        store: &FailureStore<'_>,
        summary: &Summary,
    ) -> Result<Option<Known>, String> {
        let Batch { app, args, .. } = self;
        let scenario = store.runner.scenario;
        match store.runner.regression().zip(store.steps_of(summary.first_seed)) {
            Some(passed) if Exit::of(summary) == Exit::Held && args.seeds.range().is_none() => {
                regressions::check_fix(
                    app,
                    store.runner,
                    Kind::Regression,
                    scenario,
                    summary,
                    passed,
                    nearby(args),
                )
            }
            _ => Ok(None),
        }
    }

    /// Checks that the options fit the protocol, and warns of slow runs.
    fn check(&self, runner: &Runner<'_>, seed: u64) -> Result<(), String> {
        let Batch { app, args, .. } = *self;
        if args.twice && runner.is_real_time() {
            return Err(
                "--twice cannot apply: this program runs in real time, so no two runs are the same"
                    .into(),
            );
        }

        args.views.check(runner)?;
        if !args.views.is_empty() {
            single_run::warn_if_huge(app, &runner.sample_case(seed));
        }
        warnings::of_retries(app, runner, &runner.sample_case(seed));
        Ok(())
    }

    /// Runs the seeds of one member, and prints its report.
    fn run_seeds(
        &mut self,
        member: &Member<'_>,
        store: &FailureStore<'_>,
        seeds: Range<u64>,
    ) -> Result<Summary, String> {
        let app = self.app;
        let args = self.args;
        let runner = store.runner;
        self.check(runner, seeds.start)?;

        // Run the seeds. `--twice` collects those whose second run differs from the first.
        let count = seeds.end - seeds.start;
        let progress = Progress::new(&member.source.name, count, app.style.quiet || app.is_json());
        let divergence = Mutex::new(BTreeMap::new());
        let (mut summary, jobs, is_stopped) =
            self.simulate(store, &seeds, &progress, &divergence)?;
        progress.clear();

        // Complete the summary with what no single run shows.
        self.note_end(member, runner, &seeds, is_stopped, &mut summary);
        let divergence = divergence.into_inner().unwrap_or_default();
        let difference = determinism_check::judge(runner, &divergence, &mut summary);
        if args.strict.is_on {
            strict::require(&mut summary, runner);
        }
        summary.chosen.clone_from(&args.show.measures);

        // The verdict includes the regressions, and the nearby runs if the scenario itself is one.
        let fix = self.check_fix(store, &summary)?;
        regressions::add_checks(&self.known, &mut summary);
        regressions::add_checks(fix.as_slice(), &mut summary);
        summary = summary::print(app, store, summary, &[]);
        if let Some(measures) = &mut self.measures {
            measures.sum_up(&summary);
        }
        match fix {
            Some(fix) => self.exit = self.exit.and(regressions::tell(app, &[fix])),
            None => progress.tell_speed(summary.seeds.run, jobs, summary.virtual_time),
        }
        self.exit = self.exit.and(Exit::of(&summary));

        // End with the result of `--twice`, and with any failure that could not be saved.
        self.report_second_runs(difference, summary.seeds.run);
        if let Some(problem) = store.problem() {
            self.exit = self.exit.and(app.complain(problem));
        }
        Ok(summary)
    }

    /// Prints the result of `--twice`. `difference` describes the first seed whose two runs have differed.
    fn report_second_runs(&self, difference: Option<String>, runs: u64) {
        let Batch { app, args, .. } = *self;
        match difference {
            Some(line) if app.is_json() => terminal::note(&line),
            Some(line) => app.say(&line),
            None if args.twice && !app.is_stopped() && runs > 0 => {
                terminal::note("Deterministic: both runs of every seed were identical");
            }
            None => {}
        }
    }

    /// Runs the seeds on the worker threads. Returns their summary, the number of threads, and whether the time limit
    /// or the user has stopped them.
    fn simulate(
        &self,
        store: &FailureStore<'_>,
        seeds: &Range<u64>,
        progress: &Progress,
        divergence: &Mutex<BTreeMap<u64, Verdict>>,
    ) -> Result<(Summary, usize, bool), String> {
        let Batch { app, args, .. } = *self;
        let runner = store.runner;
        let has_several_seeds = seeds.end - seeds.start > 1;

        let after_run = |case: &Case<'_>, outcome: &Outcome| {
            // Show the progress. Real programs are slow, so their first seed gets a line of its own.
            let failures = runner.failures(outcome);
            progress.step(!failures.is_empty());
            let is_first_of_several = has_several_seeds && case.seed == seeds.start;
            if runner.external().is_some() && is_first_of_several {
                progress.note(&first_verdict(outcome, &failures));
            }

            // Keep what the report needs of this run.
            store.observe(case, outcome);
            store.on_undecided(case, outcome);
            let diverges = args.twice && second_run_differs(app, runner, case, outcome);
            if diverges && let Ok(mut divergence) = divergence.lock() {
                divergence.insert(case.seed, determinism_check::counted_as(runner, outcome));
            }
            if let Some(measures) = &self.measures {
                measures.observe(outcome);
            }
        };

        // Run the seeds. Each member that is left gets an equal share of the remaining time.
        self.deadline.share(self.left).watch(app, |stop| {
            on_cores(args.jobs.count, |jobs| {
                let monitor = SeedsMonitor { stop, store, progress, first_seed: seeds.start };
                let summary = runner.run_seeds(seeds.clone(), &monitor, &after_run);
                (summary, jobs, stop.load(Ordering::Relaxed))
            })
        })
    }

    /// Reports why seeds were left out. Unless the user has interrupted the runs or none has ended in time, the
    /// summary also gets the faults that never occurred.
    fn note_end(
        &mut self,
        member: &Member<'_>,
        runner: &Runner<'_>,
        seeds: &Range<u64>,
        is_stopped: bool,
        summary: &mut Summary,
    ) {
        let app = self.app;
        let count = seeds.end - seeds.start;
        let how_far = format!("after {} of {count} runs", summary.seeds.run);
        if summary.seeds.run < count {
            app.junit.skip(&member.name(), &format!("stopped {how_far}"));
        }

        // Take the lines in any case, so that they cannot appear under the next scenario.
        match summary.seeds.run {
            0 => user_programs::show_seen_lines(),
            _ => drop(user_programs::take_seen_lines()),
        }

        if app.is_stopped() {
            terminal::note(&format!("Interrupted {how_far}"));
        } else if is_stopped && summary.seeds.run == 0 {
            app.warn(&format!(
                "{}: no run finished before the time limit; raise --max-time",
                runner.name
            ));
        } else {
            if is_stopped && summary.seeds.run < count {
                summary.notes.add(&format!("--max-time ended this scenario {how_far}"), None);
                campaign::stop_waiting(summary, runner);
            }
            summary.never = never_occurred(runner, seeds, summary);
        }
    }

    /// Writes the files that show one run: the first that failed, or else one in which the written faults acted.
    fn write_views(
        &self,
        member: &Member<'_>,
        store: &FailureStore<'_>,
        summary: &Summary,
    ) -> Result<(), String> {
        let views = &self.args.views;
        let runner = store.runner;
        if views.is_empty() || self.app.is_stopped() || summary.seeds.run == 0 {
            return Ok(());
        }

        // A failure comes first, then an undecided run, then a violation that was expected.
        let failed = summary.failures().chain(&summary.undecided).chain(&summary.broken).next();
        let passed = summary.small.as_ref().map(|run| run.seed).or(store.typical_seed());
        let seed = failed.map(|violation| violation.seed).or(passed).unwrap_or(summary.first_seed);

        // Each member adds its suffix to the names. A trace is for scripts, which look for the name that they gave.
        let name = |path: &Path| match views.trace.as_deref() == Some(path) {
            true => path.to_owned(),
            false => single_run::with_suffix(path, &member.suffix(self.scenarios)),
        };
        let case = runner.case(seed);
        let reproduce = single_run::by_seed(runner, seed);
        views.run_and_write(
            self.app,
            runner,
            &case,
            single_run::Origin::among(summary),
            &reproduce,
            &name,
        )
    }
}

/// Cancels the seeds of one protocol, shows how far a program's first seed has got, and saves failures early.
struct SeedsMonitor<'a> {
    stop: &'a std::sync::atomic::AtomicBool,
    store: &'a FailureStore<'a>,
    progress: &'a Progress,
    first_seed: u64,
}

impl protocols::Monitor for SeedsMonitor<'_> {
    fn is_cancelled(&self, _: Time) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    fn on_unconfirmed(&self, outcome: &Outcome) {
        self.store.save_unconfirmed(&self.store.runner.case(outcome.seed), outcome);
    }

    fn on_progress(&self, now: Time) {
        let seed = self.first_seed;
        self.progress.within(|| format!("seed {seed} has reached {} of virtual time", now.short()));
    }
}

/// Runs a case again, and returns whether its digest differs. A run that was cut short is not compared.
fn second_run_differs(app: &App, runner: &Runner<'_>, case: &Case<'_>, first: &Outcome) -> bool {
    if first.is_cut_short {
        return false;
    }

    let extras = Extras { confirm: protocols::Confirm::All, ..runner.second_run() };
    let second = runner.run_case(case, extras, &|_| app.is_stopped()).if_complete();
    second.is_some_and(|second| second.outcome.digest != first.digest)
}

/// The result of a program's first seed, which is known long before that of all seeds.
fn first_verdict(outcome: &Outcome, failures: &[Finding]) -> String {
    let seed = outcome.seed;
    match (failures.iter().find(|finding| finding.verdict == Verdict::Broken), failures.first()) {
        (Some(finding), _) => format!("Seed {seed} violates {}", finding.property),
        (None, Some(finding)) => format!("Seed {seed} leaves {} undecided", finding.property),
        (None, None) if outcome.has_known_failure() => {
            format!("Seed {seed} has a known failure")
        }
        (None, None) => format!("Seed {seed} shows no violation"),
    }
}

/// The kinds of random fault that were possible and occurred in no run. Written faults are reported one by one.
pub(super) fn never_occurred(
    runner: &Runner<'_>,
    seeds: &Range<u64>,
    summary: &Summary,
) -> Vec<FaultKind> {
    let scenario = runner.scenario;
    if scenario.nemesis.is_none() {
        return Vec::new();
    }

    let end =
        if scenario.swarm.draws.is_empty() { seeds.start.saturating_add(1) } else { seeds.end };
    let mut kinds = strict::possible_faults(runner, seeds.start..end);
    let has_kind = |kind| summary.fault_counts.iter().any(|fault| fault.kind == kind);
    kinds.retain(|kind| !scenario.has_occurred(*kind, &has_kind));

    kinds
}
