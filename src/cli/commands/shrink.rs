//! `shrink`: reduces a failure to the smallest scenario that still fails in the same way.

use crate::cli::app::{App, Exit, on_cores};
use crate::cli::args::{Regressions, Shrink, Subjects};
use crate::cli::error::Error;
use crate::cli::failures::divergence::departs;
use crate::cli::failures::failure_file::{FailureFile, earliest_violation, failure_file};
use crate::cli::failures::last;
use crate::cli::failures::shrunk_scenario::{ShrunkFile, extent, it_takes, taken_away};
use crate::cli::files::write_whole;
use crate::cli::host;
use crate::cli::output::progress::{Counter, rough};
use crate::cli::output::{invocation, single_run};
use crate::cli::select::variants::{self, Member};
use crate::cli::select::{protocol_names, scenario_files};
use crate::failures::counterexample::about_property;
use crate::failures::file::replay_command;
use crate::failures::names::write_regression;
use crate::storage;
use protocols::{RunMode, RunOutput};
use reports::counterexample;
use reports::words::counted;
use runner::failure::{Failure, Replayed};
use runner::nearby::Search;
use runner::run::{Case, Extras, Runner};
use runner::shrink::{Breaks, End, ROUNDS, Shrunk, Size, Task, shrink};
use runner::summarize;
use scenarios::format::{Regression, Scenario};
use sim_core::Span;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

/// The default of `--max-time` for real programs. Models have none, so their result is the same on every machine.
const TIME_FOR_PROGRAMS: Span = Span::secs(600);
/// Their nearby runs get this much more.
const TIME_FOR_NEARBY: Span = Span::secs(300);

/// The time between two looks at the clock and at Ctrl-C.
const POLL: Duration = Duration::from_millis(50);

/// Shrinks a failure.
pub(crate) fn run(app: &App, args: &Shrink) -> Exit {
    reduce(app, args).unwrap_or_else(|why| app.complain(why))
}

/// Returns the failure to shrink: that of a file, or that of one seed of a scenario.
fn failure(app: &App, args: &Shrink) -> Result<FailureFile, Error> {
    let program = invocation::typed();
    let what = invocation::quoted(&args.what);

    // A failure file has all that is needed. With `--seed`, an unknown name is taken as a scenario.
    match failure_file(&args.what, &args.failures.folder) {
        Ok(Some(path)) => {
            // Leave out `--bug` here, because `reduce` has its own error for another bug.
            let subjects = Subjects { protocol: args.subjects.protocol.clone(), bug: Vec::new() };
            let file = FailureFile::read_for(app, path, args.seed.number, &subjects)?;
            if !args.what.eq_ignore_ascii_case("last") && storage::is_file(&file.path) {
                last::mark(app, &file.path, None);
            }
            return Ok(file);
        }
        Err(why) if args.seed.number.is_none() => return Err(why.into()),
        _ => {}
    }

    // A scenario needs the seed that fails.
    let source = scenario_files::or_protocol(app.catalogue, &args.what)?;
    let advice =
        format!("To find a failure first:\n  {program} run {what}\n  {program} shrink last");
    let Some(seed) = args.seed.number.or(source.scenario.seed) else {
        return Err(format!(
            "{what} is a scenario, so `shrink` needs a --seed that fails. {advice}"
        )
        .into());
    };

    // Run the seed for each member, and take the earliest violation of the first member that has one.
    let members = variants::select(app, std::slice::from_ref(&source), &args.subjects)?;
    for Member { scenario, subject, .. } in members {
        let bugs = protocol_names::all_bugs_of(app.catalogue, subject, &args.subjects.bug)?;
        let runner = Runner::new(app.catalogue, &source.name, scenario, subject, &bugs)?;
        let case = runner.case(seed);
        let outcome = runner.run_case(&case, Extras::default(), &()).outcome;

        if let Some(finding) = earliest_violation(&runner, &outcome) {
            let failure = Failure::of(&runner, &case, &source.text, &outcome, &finding);
            last::save(app, &args.failures.folder, failure.clone());
            return FailureFile::of(app, args.what.clone().into(), failure);
        }
    }

    Err(format!("seed {seed} of {what} violates no promise. {advice}").into())
}

/// Shrinks the failure that the command line names, and writes the reduced scenario.
fn reduce(app: &App, args: &Shrink) -> Result<Exit, Error> {
    // Find every mistake before the search, which can take long.
    let file = failure(app, args)?;
    let failure = &file.failure;
    let runner = file.runner(app)?;
    check_reducible(args, &file, &runner)?;
    args.views.check(&runner)?;
    let case = file.case(&runner)?;

    let limit = time_limit(args, &runner);
    let counter = Counter::new(app.style.quiet || app.is_json());

    // Check that the failure repeats. For servers, try a brief run first: it usually equals the full one, and later
    // runs continue from its copies of machines.
    let mut has_repeated = false;
    if runner.protocol().info().adapter.runs_servers() {
        let brief =
            runner.run_case(&Case { mode: RunMode::Brief, ..case.clone() }, Extras::default(), &());
        has_repeated = !matches!(failure.compare(&brief.outcome), Replayed::Departs(_));
    }
    if !has_repeated {
        let outcome = runner.run_case(&case, Extras::default(), &()).outcome;
        if departs(app, &runner, &case, failure, &outcome) {
            return Ok(Exit::Divergence);
        }
    }

    // Search for the smallest scenario that violates the same property.
    let task = Task {
        catalogue: app.catalogue,
        course: &runner,
        case: &case,
        property: &failure.verdict.property,
        budget: args.runs,
    };
    let shrunk = watched(app, &task, limit, &counter);
    counter.clear();
    let mut shrunk = shrunk?;

    // Record how many nearby runs fail, so that the file can test a fix later.
    shrunk.scenario.regression = measure(app, args, &runner, &shrunk, &counter)?;
    counter.tell_end(shrunk.runs);
    write(app, args, failure, &shrunk)?;
    Ok(if app.is_stopped() { Exit::Interrupted } else { Exit::Held })
}

/// Returns how long the search may take. Real programs are slow, so they always have a limit.
fn time_limit(args: &Shrink, runner: &Runner<'_>) -> Option<Span> {
    if runner.external().is_none() {
        return args.max_time.limit;
    }
    match args.max_time.limit {
        // Leave a third of the time for nearby runs: without them, a regression cannot test a fix.
        Some(limit) if args.nearby.runs != Some(0) => Some(Span(limit.0 / 3 * 2)),
        Some(limit) => Some(limit),
        None => Some(TIME_FOR_PROGRAMS),
    }
}

/// Refuses a failure that `shrink` cannot reduce with these arguments.
fn check_reducible(args: &Shrink, file: &FailureFile, runner: &Runner<'_>) -> Result<(), Error> {
    let failure = &file.failure;
    let is_planted = |bug: &&String| failure.overrides.bugs.contains(&protocol_names::id(bug));
    if let Some(bug) = args.subjects.bug.iter().find(|bug| !is_planted(bug)) {
        return Err(other_bug(file, bug).into());
    }

    if failure.order.is_some() {
        return Err(format!(
            "`explore` found this failure, so it is already short: {}",
            file.replay_line()
        )
        .into());
    }
    if runner.is_real_time() {
        return Err("this program runs in real time; `shrink` needs deterministic runs".into());
    }
    Ok(())
}

/// Counts the nearby runs that fail, so that a later pass has a meaning.
fn measure(
    app: &App,
    args: &Shrink,
    runner: &Runner<'_>,
    shrunk: &Shrunk,
    counter: &Counter,
) -> Result<Regression, String> {
    let limit =
        args.max_time.limit.or(runner.external().map(|_| TIME_FOR_PROGRAMS + TIME_FOR_NEARBY));
    let is_over = || {
        app.is_stopped()
            || limit.is_some_and(|limit| counter.elapsed() >= Duration::from_nanos(limit.0))
    };

    let seen = |finished, all| {
        counter.show(|| format!("{finished} of {all} reruns with perturbed timing"))
    };
    let Shrunk { scenario, breaks, outcome, .. } = shrunk;
    let mut search = Search::new(app.catalogue, runner, scenario, &breaks.property, outcome.steps);
    let monitor = |_| is_over();
    (search.seen, search.monitor) = (&seen, &monitor);
    let measured = on_cores(None, |_| search.measure(args.nearby.runs));
    counter.clear();
    measured
}

/// Shrinks on this thread. A second one shows the progress, and ends the search at the time limit or after Ctrl-C.
fn watched(
    app: &App,
    task: &Task<'_>,
    limit: Option<Span>,
    counter: &Counter,
) -> Result<Shrunk, String> {
    let time_left = move || Some(Duration::from_nanos(limit?.0).saturating_sub(counter.elapsed()));
    let is_over = move || app.is_stopped() || time_left() == Some(Duration::ZERO);
    let stop = &AtomicBool::new(is_over());

    // A web page has no threads, so there the search checks the time itself whenever it reports its progress.
    if host::page().is_some() {
        return shrink(task, stop, &|best, runs| {
            stop.store(is_over(), Ordering::Relaxed);
            counter.show(|| remains(best, runs));
        });
    }

    // Let a second thread show the latest state and check the time. It ends when the search drops its sender.
    let (sender, states) = mpsc::channel();
    let watch = move || {
        let mut state = "reproducing the failure".to_owned();
        loop {
            match states.recv_timeout(POLL) {
                Ok(newer) => state = newer,
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
            stop.store(is_over(), Ordering::Relaxed);
            counter.show(|| match time_left() {
                _ if is_over() => format!("{state}; confirming this result"),
                Some(left) => format!("{state}; at most {} left", rough(left)),
                None => state.clone(),
            });
        }
    };

    std::thread::scope(|scope| {
        scope.spawn(watch);
        let send_progress = move |best: &_, runs| {
            let _ = sender.send(remains(best, runs));
        };
        shrink(task, stop, &send_progress)
    })
}

/// What is left after this many runs.
fn remains(best: &Scenario, runs: u64) -> String {
    let Size { faults, operations, messages, clients, .. } = Size::of(best);
    let are_drawn = best.operations.is_none() && clients > 0;

    let mut parts = Vec::new();
    let operations = if are_drawn { 0 } else { operations };
    for (number, what) in
        [(faults, "fault"), (operations, "operation"), (messages, "message fault")]
    {
        if number > 0 {
            parts.push(counted(number as u64, what));
        }
    }
    if are_drawn {
        parts.push("random operations".to_owned());
    }
    let parts = if parts.is_empty() { "no faults".to_owned() } else { parts.join(", ") };
    format!("after {}, the scenario has {parts}", counted(runs, "run"))
}

/// What to type instead of a failure together with a bug that was not planted in it.
fn other_bug(file: &FailureFile, bug: &str) -> String {
    let program = invocation::typed();
    let name = invocation::quoted(&file.failure.name);
    format!(
        "`{bug}` was not planted in this failure; find a failure with it first:\n  \
         {program} run {name} --bug {bug}\n  {program} shrink last"
    )
}

/// Writes the scenario, and prints what is left and how it fails.
fn write(app: &App, args: &Shrink, failure: &Failure, shrunk: &Shrunk) -> Result<(), Error> {
    let mut notes = vec![taken_away(shrunk)];
    notes.extend(why_not_minimal(shrunk, app.is_stopped()));
    notes.push(it_takes(shrunk));
    let ShrunkFile { text, scenario, ran, .. } =
        ShrunkFile::of(app, (&failure.name, failure.seed), shrunk, &notes)?;

    // Without `--output`, the scenario itself is the output.
    let Some(output) = &args.output.path else {
        app.say(&text);
        return write_views(app, args, &scenario, shrunk, None);
    };

    let path = save(app, output, failure, &text)?;
    write_views(app, args, &scenario, shrunk, Some(&path))?;
    if app.style.quiet {
        return Ok(());
    }

    // Print the counterexample, the notes, and the command that runs the file.
    let mut out = counterexample_of(app, &path, &scenario, ran, &shrunk.breaks)?;
    out.push('\n');
    for line in &notes {
        out.push_str(&format!("  {line}\n"));
    }
    if let Regression { nearby: Some(runs), failed: Some(failed), .. } = scenario.regression {
        out.push_str(&format!(
            "  {failed} of {runs} reruns with perturbed timing also fail; they will test your \
             fix\n"
        ));
    }
    let file = invocation::quoted(&path.to_string_lossy());
    out.push_str(&format!("\nRun it:  {} run {file}\n", invocation::typed()));
    app.say(&out);
    Ok(())
}

/// Writes the files that show the reduced run.
fn write_views(
    app: &App,
    args: &Shrink,
    scenario: &Scenario,
    shrunk: &Shrunk,
    file: Option<&Path>,
) -> Result<(), Error> {
    let name = file.map_or("the shrunk scenario".into(), Path::to_string_lossy);
    let runner = Runner::new(app.catalogue, &name, scenario, &scenario.subjects[0], &[])?;
    let replay = file.map(|path| replay_command(invocation::typed(), path)).unwrap_or_default();
    let case = runner.case(scenario.own_seeds().start);
    let origin = single_run::Origin { summary: None, shrunk: Some(extent(shrunk)) };
    Ok(args.views.run_and_write(app, &runner, &case, origin, &replay, &Path::to_path_buf)?)
}

/// Writes the scenario, and returns its file. In a directory, it gets the name of the failure.
fn save(app: &App, output: &Path, failure: &Failure, text: &str) -> Result<PathBuf, String> {
    // `run` and `fuzz` look for a directory with this name. A file would be in its place.
    let is_usual = output.ends_with(Regressions::DEFAULT) && !storage::exists(output);
    if is_usual || storage::is_dir(output) || output.to_string_lossy().ends_with(['/', '\\']) {
        return write_regression(&output.join(format!("{}.toml", failure.file_stem())), text);
    }

    // The user has chosen the name. It may replace an earlier result, but not a regression.
    let mut folders = output.ancestors().skip(1);
    if !folders.any(|it| it.ends_with(Regressions::DEFAULT) || it == Regressions::usual()) {
        return write_whole(output, text.as_bytes()).map(|()| output.to_owned());
    }
    let path = write_regression(output, text)?;
    if path != output {
        let (wanted, path) = (output.display(), path.display());
        app.warn(&format!("{wanted} has another regression, so this one is in {path}"));
    }
    Ok(path)
}

fn why_not_minimal(shrunk: &Shrunk, is_interrupted: bool) -> Option<String> {
    match shrunk.end {
        End::Minimal => None,
        End::Spent => {
            Some("shrinking used up its runs; a higher --runs may shrink it further".to_owned())
        }
        End::Rounds => Some(format!(
            "shrinking was still making progress after its {ROUNDS} rounds; to continue, run \
             this scenario and shrink its failure"
        )),
        End::Stopped if !is_interrupted => Some(
            "shrinking reached its time limit; a higher --max-time may shrink it further"
                .to_owned(),
        ),
        End::Stopped => {
            Some("shrinking was interrupted, so a smaller scenario may exist".to_owned())
        }
    }
}

/// The counterexample of how the written scenario fails.
fn counterexample_of(
    app: &App,
    path: &Path,
    scenario: &Scenario,
    ran: RunOutput,
    breaks: &Breaks,
) -> Result<String, String> {
    let name = path.display().to_string();
    let subject = scenario.subjects.first().ok_or("the scenario runs no protocol")?;
    let runner = Runner::new(app.catalogue, &name, scenario, subject, &[])?;

    let finding =
        ran.outcome.finding(&breaks.property).ok_or("the scenario does not check the property")?;
    if !scenario.expect.each.is_empty() {
        return Ok(format!("expectation not met: {}\n  {}\n", finding.property, finding.why()));
    }

    // Lead with the same violation as the replay of the file.
    let summary = runner.sum_up_one(&runner.case(ran.outcome.seed), &ran.outcome);
    let mut trace = ran.trace.unwrap_or_default();
    trace.details.lead = Some(finding.property.clone());
    counterexample::choose_lead(&ran.outcome, &mut trace, &summary);
    let lead = counterexample::lead(&ran.outcome, &trace).unwrap_or(finding);

    let layout = single_run::layout(app);
    let about = about_property(&runner, &lead.property);
    let mut text = counterexample::without_replay(
        &summarize::violation(&ran.outcome, lead),
        about,
        &trace,
        layout,
    );
    if lead != finding {
        text += &counterexample::further_text(&ran.outcome, &trace, &summary.properties, layout);
    }
    let replay = format!("{} replay {}", invocation::typed(), invocation::quoted(&name));
    Ok(format!("{text}\nReplay it:  {replay}\n"))
}
