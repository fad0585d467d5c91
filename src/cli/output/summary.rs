//! Prints the summary of many runs, with the counterexample of a failure or with what happened in a typical run.

use crate::cli::app::App;
use crate::cli::failures::auto_shrink::{self, Smallest};
use crate::cli::failures::last;
use crate::cli::files::with_slashes;
use crate::cli::output::single_run::{self, layout};
use crate::cli::output::{invocation, origin, page_events, site_layout};
use crate::cli::select::overrides;
use crate::failures::FailureStore;
use crate::failures::counterexample::{self, about_property, is_huge};
use crate::failures::file::replay_command;
use reports::{json, text, typical};
use runner::run::{Extras, TraceDetail};
use sim_core::bug::Status;
use sim_core::outcome::Verdict;
use sim_core::summary::{SeedViolation, Summary};

/// The maximum number of further causes that get a file. Each needs an execution.
const MAX_CAUSES: usize = 8;
/// After an interruption, only a run with at most this many steps still gets its counterexample.
const QUICK_COUNTEREXAMPLE: u64 = 50_000;

/// A typical run is simulated again. For a program, that is worth the wait only up to this many operations.
const QUICK_PROGRAM: u64 = 1_500;

/// A counterexample needs all steps in memory. A typical run with more than these gets one only with `--verbose`.
const MAX_STEPS: u64 = 600_000;

/// Prints a summary, and writes the counterexamples of its failures to files. The result has the commands that replay
/// them.
pub(crate) fn print(
    app: &App,
    store: &FailureStore<'_>,
    mut summary: Summary,
    shrunk: &[Smallest],
) -> Summary {
    // Give each violation its file, and the command that replays it.
    let runner = store.runner;
    runner.name_nodes();
    for violation in summary.broken.iter_mut().chain(&mut summary.undecided) {
        violation.replay = replay_line(store, violation);
    }
    keep_causes(store, &mut summary);
    name_witnesses(store, &mut summary, shrunk);

    let mut counterexamples = Vec::new();
    if !app.is_json() {
        lead_with_new_bug(&mut summary);
        counterexamples = self::counterexamples(app, store, &summary, shrunk);
    }
    mark_first_as_last(app, store, &summary, shrunk);

    if app.is_json() {
        app.say(&json::run(&summary));
        return summary;
    }

    // The report points to the reduced run of the first stored violation.
    let first = summary.broken.iter().find(|violation| store.file_of(violation).is_some());
    let smallest = first.and_then(|first| auto_shrink::of(shrunk, first));
    summary.shrunk = smallest.map(|smallest| smallest.lead.clone());
    let name = match runner.scenario.subjects.as_slice() {
        [_] => summary.scenario.clone(),
        _ => format!("{} in {}", summary.protocol, summary.scenario),
    };
    page_events::summary(&name, &summary);

    // With `--quiet`, a scenario that passes shows only its warnings.
    if app.style.quiet && summary.verdict() == Verdict::Holds {
        let unpromised = reports::verdict::unpromised_failures(&summary);
        for warning in unpromised.into_iter().chain(text::warnings(&summary, false)) {
            app.warn(&format!("{name}: {warning}"));
        }
    } else {
        print_text(app, store, &summary, name, &counterexamples, smallest);
    }
    summary
}

/// Gives each bug of these runs its files, and the command that replays the first.
fn name_witnesses(store: &FailureStore<'_>, summary: &mut Summary, smallest: &[Smallest]) {
    for bug in summary.found.iter_mut().filter(|bug| bug.runs > 0) {
        for find in store.witnesses_of(bug) {
            let violation = find.violation();
            let shrunk = auto_shrink::of(smallest, &violation).map(|it| it.path.clone());
            let file = shrunk.or_else(|| store.file_of(&violation));
            bug.witnesses.extend(file.map(|file| with_slashes(&file).display().to_string()));
        }
        bug.replay = match (bug.witnesses.first(), bug.first_seed) {
            (Some(file), _) => replay_command(invocation::typed(), file.as_ref()),
            (None, Some(seed)) if store.by_seed => single_run::by_seed(store.runner, seed),
            _ => String::new(),
        };
    }
}

/// Puts the first run of a new bug before all others, because the report shows the first violation.
fn lead_with_new_bug(summary: &mut Summary) {
    if let Some(bug) = summary.found.first().filter(|bug| bug.status == Some(Status::New)) {
        summary.broken.sort_by_key(|violation| Some(violation.seed) != bug.first_seed);
    }
}

/// Whether earlier searches have already shown each bug of these runs.
fn has_only_old_bugs(summary: &Summary) -> bool {
    let mut found = summary.found.iter().filter(|bug| bug.runs > 0).peekable();
    found.peek().is_some() && found.all(|bug| bug.status == Some(Status::StillFailing))
}

/// Prints the report for people, under this name.
fn print_text(
    app: &App,
    store: &FailureStore<'_>,
    summary: &Summary,
    name: String,
    counterexamples: &[String],
    smallest: Option<&Smallest>,
) {
    let runner = store.runner;

    let old = ["No bug is new. To see how the old ones happen, add --verbose.\n".to_owned()];
    let is_old = has_only_old_bugs(summary) && !app.style.verbose;
    let counterexamples = if is_old { &old } else { counterexamples };

    // Without a counterexample, describe a typical run. The table of sites stands above it.
    let mut typical_run = String::new();
    if counterexamples.is_empty() && !app.style.quiet {
        typical_run = typical(app, store, summary).unwrap_or_default();
    }
    let sites =
        site_layout::of(runner.scenario, &|faults| runner.protocol().info().tolerating(faults));
    let gap = if sites.is_empty() || typical_run.is_empty() { "" } else { "\n" };
    let typical = format!("{sites}{gap}{typical_run}");
    let details = text::Details {
        counterexamples,
        typical: &typical,
        planted: &summary.own_bugs,
        about: &|property| about_property(runner, property),
        verbose: app.style.verbose,
    };

    let mut named = Summary { scenario: name, ..summary.clone() };
    named.has_built_in_expectations = scenarios::library::named(&summary.scenario).is_some()
        && !overrides::typed().contains("expect");
    if !counterexamples.is_empty() && !is_old {
        introduce_counterexample(&mut named, store, smallest);
    }

    // Nobody wrote the settings of a regression, and it is small only because it was reduced.
    if runner.regression().is_some() && !counterexamples.is_empty() && !app.style.verbose {
        named.small = None;
        named.warnings.clear();
    }

    let report = if is_brief(app, summary) { text::brief } else { text::report };
    app.say(&report(&named, &details, layout(app)));
}

/// Makes the first lines of a report fit its counterexample: they name the algorithm, the run and the leading
/// violation.
fn introduce_counterexample(
    summary: &mut Summary,
    store: &FailureStore<'_>,
    smallest: Option<&Smallest>,
) {
    let algorithm = origin::algorithm(store.runner);
    if let Some(Smallest { extent, size, .. }) = smallest {
        summary.title = format!("{algorithm} · the run below is {extent} {size}");
        return;
    }
    summary.title = match summary.title.as_str() {
        "" => algorithm,
        title if sim_core::stored_text::mentions(title, &algorithm) => title.to_owned(),
        title => format!("{algorithm} · {title}"),
    };

    // The report takes the first violation for that of the counterexample. The command to replay the run stays the
    // same.
    if let Some(lead) = better_lead(store, summary).cloned() {
        let replay = summary.failures().next().map(|first| first.replay.clone());
        summary.broken.retain(|violation| *violation != lead);
        summary.broken.insert(0, SeedViolation { replay: replay.unwrap_or_default(), ..lead });
    }
}

/// The violation whose counterexample is printed instead of that of the first failure, if that one was not shrunk.
fn better_lead<'a>(store: &FailureStore<'_>, summary: &'a Summary) -> Option<&'a SeedViolation> {
    let lead = reports::counterexample::lead_of_seed(summary)?;
    store.find_of(lead).and(Some(lead))
}

/// Whether these are the passed runs of a built-in soak test, which `run NAME` takes.
fn is_brief(app: &App, summary: &Summary) -> bool {
    let is_soak = summary.scenario.contains("/soak")
        && scenarios::library::named(&summary.scenario).is_some();
    let asks_for_more =
        app.style.verbose || !summary.chosen.is_empty() || overrides::typed().contains("expect");
    is_soak && summary.verdict() == Verdict::Holds && summary.hunt.is_none() && !asks_for_more
}

/// Describes what happened in a typical run. None if the runs are not determined by their seeds, or if there are none.
fn typical(app: &App, store: &FailureStore<'_>, summary: &Summary) -> Option<String> {
    let runner = store.runner;
    let is_slow =
        runner.external().is_some() && summary.operations > QUICK_PROGRAM * summary.seeds.run;
    if !store.by_seed || summary.hunt.is_some() || app.is_stopped() || is_slow {
        return None;
    }

    // A small run is shown in full.
    if let Some(small) = &summary.small {
        // Only a trace with states has the entries that a node drops from its log.
        let ran = runner.run(small.seed, Extras::traced(TraceDetail::States));
        let replay = single_run::by_seed(runner, small.seed);
        return reports::small::counterexample(&ran.outcome, &ran.trace?, &replay, layout(app));
    }

    // Choose the run. Prefer one that has missed a limit. Leave out one that is too large to repeat, and one that may
    // have ended in a known failure.
    let missed = summary.failures().next().map(|violation| violation.seed);
    let seed = missed.or_else(|| store.typical_seed())?;
    let case = runner.case(seed);
    let has_known = summary.known_failures.iter().any(|known| known.runs > 0);
    let may_be_known_failure = has_known && missed.is_none();
    if is_huge(&case) || may_be_known_failure {
        return None;
    }
    if store.steps_of(seed)? > MAX_STEPS && !app.style.verbose {
        return Some(
            "The timeline of a typical run is omitted, because the runs are long. Add --verbose \
             to see it.\n"
                .to_owned(),
        );
    }

    // Repeat the run for its outline.
    let ran = runner
        .protocol()
        .run(&case.job(Extras::traced(TraceDetail::Outline)), &|_| app.is_stopped());
    if app.is_stopped() {
        return None;
    }
    let trace = ran.trace.unwrap_or_default();
    let replay = single_run::by_seed(runner, seed);
    let render = if is_brief(app, summary) {
        typical::brief
    } else if app.style.verbose {
        typical::text
    } else {
        typical::short
    };
    let runs_represented = if missed.is_some() { 1 } else { summary.seeds.run };
    Some(render(&ran.outcome, &trace, (runs_represented, &replay), layout(app)))
}

fn mark_first_as_last(app: &App, store: &FailureStore<'_>, summary: &Summary, shrunk: &[Smallest]) {
    let mut all = summary.broken.iter().chain(&summary.undecided);
    if let Some((first, file)) =
        all.find_map(|violation| Some((violation, store.file_of(violation)?)))
    {
        last::mark(app, &file, auto_shrink::of(shrunk, first).map(|small| &*small.path));
    } else if let Some(stored) = summary.found.iter().find(|bug| bug.is_failing())
        && let Some(file) = stored.witnesses.first()
    {
        last::mark(app, file.as_ref(), None);
    }
}

/// Writes the counterexample of each witness to its file. Returns the leading one to print, or all with `--verbose`.
fn counterexamples(
    app: &App,
    store: &FailureStore<'_>,
    summary: &Summary,
    shrunk: &[Smallest],
) -> Vec<String> {
    let mut counterexamples = Vec::new();
    let first = summary.failures().next();
    let is_shrunk = first.is_some_and(|first| auto_shrink::of(shrunk, first).is_some());
    let lead = if is_shrunk { None } else { better_lead(store, summary) };

    for violation in summary.failures() {
        // Skip a missed limit, which no single step causes, and any real program after an interruption.
        if summary.is_limit(violation) || !store.may_run() {
            continue;
        }
        let Some(find) = store.find_of(violation) else { continue };

        // A counterexample needs the whole run again. So after an interruption, write only the first, if that is quick.
        let is_first_and_quick =
            counterexamples.is_empty() && find.failure.steps <= QUICK_COUNTEREXAMPLE;
        if app.is_stopped() && !is_first_and_quick {
            break;
        }

        // Write it to its file. Record the full trace only if it is printed, and no shrunk run is shown instead.
        let is_verbose = app.style.verbose;
        let is_leading = lead.map_or(counterexamples.is_empty(), |lead| lead == violation);
        let is_shown = is_leading || is_verbose;
        let has_file = store.file_of(violation).is_some();
        if !is_shown && !has_file {
            continue;
        }
        let smallest = auto_shrink::of(shrunk, violation).filter(|_| has_file);
        let traced = if (is_shown || Some(violation) == first) && smallest.is_none() {
            counterexample::trace(store.runner, &find.failure)
        } else {
            counterexample::quick_trace(store.runner, &find.failure)
        };
        if has_file {
            store.write_counterexample(violation, &traced);
        }

        if is_shown {
            let about = about_property(store.runner, &violation.property);
            let layout = layout(app);
            let mut counterexample = match smallest {
                Some(smallest) if is_leading => {
                    smallest.leading_counterexample(store.runner, summary, is_verbose, layout)
                }
                Some(smallest) => smallest.counterexample(is_verbose, layout),
                None => reports::counterexample::text(
                    &violation.with_facts_of(&traced.outcome),
                    about,
                    &traced.trace,
                    is_verbose,
                    layout,
                ),
            };
            if let Some(smallest) = smallest.filter(|_| is_verbose) {
                counterexample += &smallest.origin(layout);
            }
            counterexamples
                .insert(if is_leading { 0 } else { counterexamples.len() }, counterexample);
        }
    }

    // Write the logs of a cluster that does not start. It has no counterexample, but they show why.
    if let Some(violation) = summary.undecided.first()
        && violation.property == "started"
        && !app.is_stopped()
        && let Some(find) = store.find_of(violation)
    {
        store.write_log(violation, &counterexample::trace(store.runner, &find.failure).trace);
    }
    counterexamples
}

/// The command that replays a failure: from its file, from its seed, or else from the file of its run.
fn replay_line(store: &FailureStore<'_>, violation: &SeedViolation) -> String {
    match store.file_of(violation) {
        Some(path) => replay_command(invocation::typed(), &path),
        None if store.by_seed => single_run::by_seed(store.runner, violation.seed),
        None => store
            .file_of_run(violation.seed)
            .map_or(String::new(), |path| replay_command(invocation::typed(), &path)),
    }
}

/// Gives the first seed of each cause a file.
fn keep_causes(store: &FailureStore<'_>, summary: &mut Summary) {
    let mut left = MAX_CAUSES;
    for cause in &summary.causes {
        let first = summary.broken.iter_mut().find(|violation| {
            violation.seed == cause.seeds[0] && violation.property == cause.property
        });
        if let Some(first) = first.filter(|first| left > 0 && store.file_of(first).is_none())
            && let Some(file) = store.keep_cause(first, &cause.id)
        {
            first.replay = replay_command(invocation::typed(), &file);
            left -= 1;
        }
    }
}
