//! Why the run of a failure file is not the recorded one.

use crate::cli::app::App;
use protocols::run::DETERMINISTIC;
use runner::failure::{Failure, Replayed};
use runner::run::{Case, Extras, Runner};
use sim_core::outcome::{Outcome, Verdict};
use std::path::Path;

const STRONGER: &str = "it was found with real files, and now runs on the simulated machine; \
                        `--allow-real-files` repeats it as it was";

/// The most files that are named.
const NAMED: usize = 5;

/// The versions that change with any one of many files.
const SUMS: [&str; 3] = ["the program", "its libraries", "the mounts"];

/// Prints how a run differs from the recorded one. Returns true if the command cannot go on: the file was edited, or
/// two executions here differ.
pub(crate) fn departs(
    app: &App,
    runner: &Runner<'_>,
    case: &Case<'_>,
    failure: &Failure,
    outcome: &Outcome,
) -> bool {
    let Replayed::Departs(place) = failure.compare(outcome) else {
        // The run is the same. Still warn of changed programs, because the digest does not cover their memory and logs.
        if let Some(files) = changes(failure, Vec::new(), outcome) {
            app.warn(&format!(
                "{files} since this failure was recorded, but the run still has the same \
                 messages, writes and timing"
            ));
        }
        return false;
    };

    let steps = format!("the first difference is between steps {} and {}", place.after, place.by);
    let stop = |why: &str| {
        let name = &runner.name;
        let seed = failure.seed;
        app.say(&format!(
            "CHANGED {name} · seed {seed} differs from the recorded run; {steps}\n        {why}"
        ));
        true
    };

    // Go on if a known change of the engine or the program explains the difference.
    let known_cause = match changes(failure, runner.versions(), outcome) {
        _ if failure.lacking(runner).is_some() => failure.lacking(runner),
        _ if had_real_files(failure, runner) => Some(STRONGER.into()),
        None if runner.is_real_time() => Some("the program runs in real time".into()),
        changes => changes,
    };
    if let Some(why) = known_cause {
        report_same_faults(app, runner, failure, outcome, &why);
        return false;
    }

    // Stop at an edited file, but only warn about a file of another version.
    if !failure.is_as_written() {
        return stop(&failure.why_it_departs());
    }
    if failure.is_from_another_version() {
        let then = &failure.engine;
        let now = env!("CARGO_PKG_VERSION");
        app.warn(&format!(
            "this failure was recorded with version {then}, whose runs are different; version \
             {now} is replaying it with the same faults"
        ));
        return false;
    }

    // The cause is unknown. Go on only if a second execution here gives the same run.
    let is_known_to_diverge = outcome.finding(DETERMINISTIC).is_some();
    if is_known_to_diverge && failure.order.is_some() {
        return stop(unnamed(runner));
    }
    let second_digest = || runner.protocol().run(&case.job(Extras::single()), &()).outcome.digest;
    if is_known_to_diverge || second_digest() != outcome.digest {
        return stop(
            "two executions on this machine also differ from each other, so the runs are not \
             deterministic",
        );
    }
    let why = format!(
        "{}. Two executions on this machine agree with each other, and {steps}",
        unnamed(runner)
    );
    report_same_faults(app, runner, failure, outcome, &why);
    false
}

/// Prints what the recorded faults do to the recorded property in a run that differs for the reason `why`.
fn report_same_faults(
    app: &App,
    runner: &Runner<'_>,
    failure: &Failure,
    outcome: &Outcome,
    why: &str,
) {
    let property = &failure.verdict.property;
    let result = match runner.finding(outcome, property).map(|finding| finding.verdict) {
        Some(Verdict::Broken) => "still violate",
        _ if failure.lacking(runner).is_some() => "cannot test",
        Some(Verdict::Holds) if runner.is_real_time() => "did not violate, this time,",
        Some(Verdict::Holds) => "no longer violate",
        _ => "no longer lead to a verdict on",
    };

    let property =
        if property.contains(' ') { format!("\"{property}\"") } else { property.clone() };
    let text = format!(
        "The same faults {result} {property}. This run differs from the recorded one: {why}."
    );
    if app.is_json() { app.warn(&text) } else { app.say(&text) }
}

/// The same cause without a further run. The text ends a sentence.
pub(crate) fn why(failure: &Failure, runner: &Runner<'_>, outcome: &Outcome) -> String {
    match changes(failure, runner.versions(), outcome) {
        Some(changes) => changes,
        None if failure.is_as_written() && !failure.is_from_another_version() => {
            unnamed(runner).into()
        }
        None => failure.why_it_departs(),
    }
}

fn unnamed(runner: &Runner<'_>) -> &'static str {
    match runner.external() {
        Some(_) => {
            "a library, the list of files in a folder, or the build of splitbrain has changed"
        }
        None => "the code of the protocol has changed",
    }
}

/// The files and versions that differ from the recorded ones.
fn changes(
    failure: &Failure,
    mut versions: Vec<(String, String)>,
    outcome: &Outcome,
) -> Option<String> {
    let mut all = Vec::new();
    for (name, then) in failure.files().filter(|_| failure.is_as_written()) {
        let how = match outcome.program.files.iter().find(|file| file.0 == name) {
            Some((_, now)) if now != then => "has changed",
            // A mount with an absolute path has another name in each folder.
            None if !name.starts_with("../") && !Path::new(name).exists() => "is missing",
            _ => continue,
        };
        all.push(format!("`{}` {how}", name.escape_debug()));

        // The hash of this file, and a sum that covers it, would only repeat the change.
        versions.retain(|(version, _)| {
            let of = version.trim_start_matches("the hash of ").trim_start_matches("./");
            of != name && !SUMS.contains(&of)
        });
    }

    if all.len() > NAMED {
        let more = format!("{} more files differ", all.len() - NAMED);
        all.splice(NAMED.., [more]);
    }
    all.extend(failure.changed_versions(&versions));
    (!all.is_empty()).then(|| all.join(", "))
}

/// Whether a Maelstrom node ran without the engine `native` when it failed, and has that engine now.
fn had_real_files(failure: &Failure, runner: &Runner<'_>) -> bool {
    const PROCESSOR: &str = "the processor";
    !failure.depends_on.contains_key(PROCESSOR)
        && failure.protocol == "program"
        && runner.versions().iter().any(|(name, _)| name == PROCESSOR)
}
