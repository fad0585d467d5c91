//! `check`: judges the histories that real systems recorded.

mod file;
mod input;
mod store;

use crate::cli::app::{App, Exit};
use crate::cli::args::Check;
use crate::cli::files;
use crate::cli::output::progress::Counter;
use crate::cli::output::terminal;
use crate::recorded::limits::Limits;
use histories::read::Reading;
use histories::{Checked, History, Options};
use input::Input;
pub(crate) use input::histories_in;
use reports::words::count;
use reports::{Colour, checked};
use sim_core::outcome::Verdict;
use std::time::Duration;

/// The results of all histories.
#[derive(Default)]
struct Results {
    checked: Vec<Checked>,
    /// The files that were refused, with the reason.
    unread: Vec<(String, String)>,
    page: Option<(Verdict, String)>,
    reading: Duration,
    judging: Duration,
}

/// Judges each history, and prints its verdict.
pub(crate) fn run(app: &App, args: &Check) -> Exit {
    let mut results = Results::default();
    let mut exit = Exit::Held;
    let style = (app.colour(), terminal::width());
    let counter = Counter::new(app.style.quiet);
    let mut reading = Reading::default();
    reading.time_unit = args.time_unit;
    reading.ignore = args.ignore.clone();

    let inputs = input::find(&args.files);
    app.junit.expect(inputs.iter().map(Input::name));
    for input in &inputs {
        if app.is_stopped() {
            break;
        }
        let judged = read_and_judge(app, args, input, &reading, &counter, &mut results);
        counter.clear();
        app.junit.done(&input.name());

        // Report a file that cannot be judged, and go on with the others.
        let (checked, history) = match judged {
            Ok(judged) => judged,
            Err(why) => {
                exit = exit.and(app.complain(why.as_str()));
                results.unread.push((input.name(), why));
                continue;
            }
        };

        exit = exit.and(report(app, &checked, style));

        // Keep the first history with the worst verdict for the page of `--report`.
        let is_worst = results.page.as_ref().is_none_or(|(worst, _)| checked.verdict > *worst);
        if args.report.path.is_some() && is_worst {
            let page = checked::page(&checked, &histories::bars(&history, &checked));
            results.page = Some((checked.verdict, page));
        }
        results.checked.push(checked);
    }

    exit.and(finish(app, args, results))
}

/// Reads and judges one history, and adds the time of each step to `results`. Both steps share the limits.
fn read_and_judge(
    app: &App,
    args: &Check,
    input: &Input,
    reading: &Reading,
    counter: &Counter,
    results: &mut Results,
) -> Result<(Checked, History), String> {
    counter.show(|| format!("{}: reading", input.name()));
    let started_at = counter.elapsed();
    let reached_limit = limits(args).start();
    let reason_to_stop =
        || if app.is_stopped() { Some("interrupted".into()) } else { reached_limit() };

    let history = input.read(reading, &|operations| {
        counter.show(|| format!("{}: {} operations read", input.name(), count(operations)));
        reason_to_stop()
    });
    let read_at = counter.elapsed();
    results.reading += read_at - started_at;

    let judged = history.and_then(|history| {
        let checked = judge(app, args, input, &history, counter, &reason_to_stop)?;
        Ok((checked, history))
    });
    results.judging += counter.elapsed() - read_at;
    judged
}

/// Prints the verdict of one history, and returns the exit code that follows.
fn report(app: &App, checked: &Checked, (colour, width): (Colour, usize)) -> Exit {
    if app.is_json() {
        app.say(&serde_json::to_string(checked).expect("plain data"));
    } else if !app.style.quiet || checked.verdict != Verdict::Holds {
        app.say(&checked::text(checked, colour, width));
    }

    match checked.verdict {
        Verdict::Unknown if app.is_stopped() => Exit::Interrupted,
        verdict => verdict.into(),
    }
}

fn limits(args: &Check) -> Limits {
    let usual = Limits::default();
    let time = args.max_time.limit.map_or(usual.time, |time| Duration::from_nanos(time.0));
    Limits { time, memory: args.max_memory.limit.unwrap_or(usual.memory) }
}

/// Judges one history. `stop` returns the reason if the search must end early.
fn judge(
    app: &App,
    args: &Check,
    input: &Input,
    history: &History,
    counter: &Counter,
    stop: &dyn Fn() -> Option<String>,
) -> Result<Checked, String> {
    let name = input.name();
    let mut options = Options::default();
    options.model = args.model;
    options.level = args.level.map(|level| level.implies);
    options.named_level = args.level;
    options.allow_negative = args.allow_negative;
    options.no_explain = args.no_explain;
    options.initial = args.initial.clone().unwrap_or_default();
    let stored = input.stored();
    options.test = stored.test;

    // Judge the history. The checker calls `watch` from time to time, which shows the progress and can end the search.
    let watch = |ordered: u64| {
        counter.show(|| {
            let total = count(history.operations() as u64);
            match ordered {
                0 => format!("{name}: checking {total} operations"),
                _ => format!(
                    "{name}: found a valid order for {} of {total} operations",
                    count(ordered)
                ),
            }
        });
        stop()
    };
    let judged = histories::judge(history, &options, &watch);
    let mut checked = judged.map_err(|error| file::located(&name, &error))?;

    // Add the verdict that the test itself has recorded, if it can be read.
    let mut recorded_verdict = None;
    match stored.verdict {
        Some(Ok(verdict)) => recorded_verdict = Some(verdict),
        Some(Err(why)) => app.warn(&why),
        None => {}
    }

    // A violation that the test has found is one that this check did not look for, unless the user chose the check.
    let is_chosen = args.model.is_some() || args.level.is_some();
    if checked.verdict == Verdict::Holds && recorded_verdict == Some(Verdict::Broken) && !is_chosen
    {
        checked.verdict = Verdict::NotJudged;
        checked.why = format!(
            "results.edn has a violation that this check does not find; write --model {} to accept that",
            checked.model
        );
    }
    Ok(Checked { file: name, recorded_verdict, ..checked })
}

/// Prints the sum, and writes the files.
fn finish(app: &App, args: &Check, results: Results) -> Exit {
    let Results { checked, unread, page, reading, judging } = results;
    if app.style.verbose {
        terminal::note(&format!("reading took {reading:.1?}, checking took {judging:.1?}"));
    }
    if checked.len() + unread.len() > 1 && !app.is_json() && !app.style.quiet {
        app.say(&checked::sum(&checked, unread.len()));
    }

    app.junit.add(|report| report.add_histories(&checked, &unread));
    let page = args.report.path.as_ref().zip(page.map(|(_, page)| page));
    match page.map(|(path, text)| files::write_whole(path, text.as_bytes())) {
        Some(Err(why)) => app.complain(why),
        _ if app.is_stopped() => Exit::Interrupted,
        _ => Exit::Held,
    }
}
