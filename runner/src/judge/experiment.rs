//! Accepts the runs of a known failure that has a witness, or options that avoid it.
//!
//! A symptom cannot separate two bugs, but an experiment can. The witness shows that the accepted bug still exists,
//! and the *control*, which is the same run without that bug, shows that the run has no other. Such an entry accepts
//! a run by its earliest violation, in any wording and with its consequences.

use super::known_failures::{Log, failures_of, set_aside_except, withdraw_evidence};
use super::witness::{self, Witness};
use super::{earliest, known_failures};
use crate::run::{Case, Extras, Runner};
use crate::summarize::counts;
use scenarios::format::known_failures::Accepted;
use sim_core::outcome::{Finding, Outcome, Verdict};

/// Sets aside what the first fitting entry explains. `removed` names the entries whose bugs this case already lacks.
pub(super) fn set_aside(
    runner: &Runner<'_>,
    case: &Case<'_>,
    outcome: &mut Outcome,
    log: &Log<'_>,
    removed: &[&str],
) {
    let mut failures = failures(runner, outcome);
    let Some(first) = earliest(&failures).cloned() else { return };
    if first.property == harness::run::DETERMINISTIC {
        return;
    }

    let mut entries = Vec::from_iter(runner.known_failures());
    entries.retain(|(name, entry)| entry.has_experiment() && !removed.contains(&name.as_str()));
    entries.sort_by_key(|(_, entry)| entry.property != first.property);

    for (name, entry) in entries {
        let planted = match witness::of(runner, &case.options, entry) {
            None | Some(Witness::Fails) => Vec::new(),
            Some(Witness::Plants(bugs)) => bugs,
            Some(_) => continue,
        };

        // The control of one planted bug lacks nothing but this bug, so it can judge any symptom.
        let is_described = describes(entry, &first, log);
        if !is_described && planted.len() != 1 {
            continue;
        }

        if planted.is_empty() && entry.avoid.is_empty() {
            // Without a control, another test command is more likely to fail for a reason of its own.
            failures.retain(|it| *it == first || it.reason.command.is_none());
            return accept(name, failures, outcome);
        }

        let Some(control) = runner.avoiding(case, &planted, &entry.avoid) else { continue };
        let removed = [removed, &[name.as_str()]].concat();
        let Some(other) = failure_of_control(runner, &control, &removed) else {
            return accept(name, failures, outcome);
        };

        // The run has a second bug. If it shows that one later, the report is about that alone.
        let is_of_other =
            |it: &Finding| it.property == other.property && it.verdict == other.verdict;
        if is_described && !is_of_other(&first) && failures.iter().any(is_of_other) {
            failures.retain(|it| !is_of_other(it));
            return accept(name, failures, outcome);
        }
        if is_described {
            let property = &other.property;
            let note = format!(
                "some runs look like the known failure {name}, but without its bug they violate {property}"
            );
            outcome.notes.add(&note, None);
        }
    }
}

/// The violations and the undecided checks that count.
fn failures(runner: &Runner<'_>, outcome: &Outcome) -> Vec<Finding> {
    let mut all = outcome.findings.clone();
    all.retain(|it| it.verdict >= Verdict::Unknown && counts(it, &runner.scenario.expect));
    all
}

/// Whether all keys of an entry match a violation.
fn describes(entry: &Accepted, finding: &Finding, log: &Log<'_>) -> bool {
    failures_of(finding).iter().all(|(at, reason)| {
        known_failures::describes(entry, &finding.property, reason)
            && known_failures::is_logged(entry, log, *at)
            && entry.command.as_deref().map(str::trim) == reason.command.as_deref()
    })
}

/// Runs a control, which may have other known failures. Returns what else fails in it, or is undecided.
fn failure_of_control(
    runner: &Runner<'_>,
    control: &Case<'_>,
    removed: &[&str],
) -> Option<Finding> {
    let mut outcome = runner.protocol().run(&control.job(Extras::default()), &()).outcome;
    set_aside_except(runner, control, &mut outcome, None, removed);

    let failures = failures(runner, &outcome);
    earliest(&failures).or(failures.first()).cloned()
}

fn accept(name: &str, findings: Vec<Finding>, outcome: &mut Outcome) {
    for violation in findings {
        let finding = outcome.finding_mut(&violation.property).expect("it is a copy of one");
        finding.known.accepted.push((name.to_owned(), violation));
    }
    withdraw_evidence(outcome);
}
