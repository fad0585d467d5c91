//! The files that show the result of a search: `--report`, `--export` and `--trace`.

use crate::cli::app::App;
use crate::cli::args::{Report, Views};
use crate::cli::failures::auto_shrink::{self, Smallest};
use crate::cli::failures::failure_file::FailureFile;
use crate::cli::failures::last;
use crate::cli::files::write_whole;
use crate::cli::host;
use crate::cli::output::single_run::{self, Origin};
use crate::cli::output::terminal;
use crate::cli::runs::campaign::Reported;
use crate::failures::FailureStore;
use reports::bugs::{self, Row};
use runner::run::Runner;
use sim_core::summary::Summary;
use std::path::Path;

/// Writes the files. The report starts with the table of bugs, if the search has one.
pub(crate) fn write(
    app: &App,
    views: &Views,
    reported: &[Reported],
    stores: &[FailureStore<'_>],
) -> Result<(), String> {
    let rows = bugs::rows(&Vec::from_iter(reported.iter().map(|target| &target.summary)));

    // The playground shows a report in a frame, from which no further page can open.
    let has_table = rows.iter().any(|row| row.bug.is_failing()) && host::page().is_none();
    let Some(path) = views.report.path.as_ref().filter(|_| has_table && !app.is_stopped()) else {
        return write_one_run(app, views, reported, stores);
    };

    let page_of =
        |row: &Row<'_>| counterexample(app, row, &reported[row.target], &stores[row.target]);
    write_whole(path, bugs::page(&rows, &page_of).as_bytes())?;
    terminal::note(&format!("wrote the HTML report of all bugs to {}", path.display()));

    let others = Views {
        report: Report { path: None },
        export: views.export.clone(),
        trace: views.trace.clone(),
    };
    write_one_run(app, &others, reported, stores)
}

/// The page of a bug: its shrunk witness, or else a run as it was found. None if no run of it fails.
fn counterexample(
    app: &App,
    row: &Row<'_>,
    target: &Reported,
    store: &FailureStore<'_>,
) -> Option<String> {
    let bug = row.bug;
    let origin = Origin::among(&target.summary);

    if let Some(find) = store.witnesses_of(bug).first().filter(|_| bug.runs > 0) {
        let Some(smallest) = auto_shrink::of(&target.shrunk, &find.violation()) else {
            let case = find.failure.case(store.runner);
            return Some(single_run::page(app, store.runner, &case, origin, &bug.replay));
        };
        let runner = runner_of(app, smallest).ok()?;
        let origin = Origin { shrunk: Some(smallest.extent), ..origin };
        let case = runner.case(smallest.violation.seed);
        return Some(single_run::page(app, &runner, &case, origin, &bug.replay));
    }

    // Only the corpus has this bug, in a scenario of its own.
    let mut tracked = target.tracked.iter().filter(|it| it.bug.id == bug.id && bug.is_failing());
    let failure = tracked.find_map(|tracked| tracked.failure.clone())?;
    let file = FailureFile::of(app, Default::default(), failure).ok()?;
    let runner = file.runner(app).ok()?;
    let case = file.case(&runner).ok()?;
    Some(single_run::page(app, &runner, &case, Origin::default(), &bug.replay))
}

/// Writes the files that show one run of a search: the first failure, or else a run that passed.
fn write_one_run(
    app: &App,
    views: &Views,
    reported: &[Reported],
    stores: &[FailureStore<'_>],
) -> Result<(), String> {
    if views.is_empty() {
        return Ok(());
    }

    // Choose the target with the worst verdict. Of several, prefer one with a violation.
    let with_runs = reported.iter().zip(stores).filter(|(target, _)| target.summary.seeds.run > 0);
    let worst = with_runs.min_by_key(|(target, _)| {
        (std::cmp::Reverse(target.summary.verdict()), target.summary.broken.is_empty())
    });
    let (Reported { summary, shrunk, .. }, store) = match worst {
        Some(worst) if !app.is_stopped() => worst,
        _ => {
            app.warn("the search ended early, so --report, --export and --trace write nothing");
            return Ok(());
        }
    };
    let runner = store.runner;
    views.check(runner)?;

    // Prefer the reduced run of the first stored violation, because it is the easiest to read.
    let first = summary.broken.iter().find(|violation| store.file_of(violation).is_some());
    if let Some(smallest) = first.and_then(|first| auto_shrink::of(shrunk, first)) {
        return write_shrunk_run(app, views, smallest, summary);
    }

    // Otherwise take the case of a stored failure: in a guided search, the seed alone does not give the run.
    let failure = summary.broken.iter().chain(&summary.undecided).find_map(|violation| {
        Some((store.find_of(violation)?.failure.case(runner), violation.replay.clone()))
    });

    // Without a failure, show a run that passed.
    let (case, reproduce) = failure.unwrap_or_else(|| {
        let typical_seed = if store.by_seed { store.typical_seed() } else { None };
        let seed = typical_seed.unwrap_or(summary.first_seed);
        (runner.case(seed), single_run::by_seed(runner, seed))
    });
    single_run::warn_if_huge(app, &case);
    views.run_and_write(app, runner, &case, Origin::among(summary), &reproduce, &Path::to_path_buf)
}

/// Writes the files that show a reduced run, and makes it the run that `last` means.
fn write_shrunk_run(
    app: &App,
    views: &Views,
    smallest: &Smallest,
    summary: &Summary,
) -> Result<(), String> {
    let Smallest { path, violation, .. } = smallest;
    last::mark(app, &path.with_extension("json"), Some(path));

    let runner = runner_of(app, smallest)?;
    let case = runner.case(violation.seed);
    let origin = Origin { summary: Some(summary), shrunk: Some(smallest.extent) };
    views.run_and_write(app, &runner, &case, origin, &violation.replay, &Path::to_path_buf)
}

fn runner_of<'a>(app: &App, smallest: &'a Smallest) -> Result<Runner<'a>, String> {
    let Smallest { scenario, path, .. } = smallest;
    Runner::new(app.catalogue, &path.to_string_lossy(), scenario, &scenario.subjects[0], &[])
}
