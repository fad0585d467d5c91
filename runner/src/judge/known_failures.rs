//! Sets the known failures of a run aside.
//!
//! A check reports only its first violation, and a failure can end the run. So a run with a known failure is no
//! evidence for any property. Its other violations still count.

use super::experiment;
use crate::fingerprint::fingerprint;
use crate::run::{Case, Extras, Runner, TraceDetail};
use crate::summarize::counts;
use scenarios::format::known_failures::Accepted;
use sim_core::logs::{self, Weight};
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::reason::{Output, Reason};
use sim_core::trace::{Trace, TraceEffect};
use sim_core::{Time, stored_text};
use std::cell::LazyCell;
use std::collections::BTreeSet;

/// Returns the trace of a run. It may have to repeat the run.
pub(super) type Log<'a> = dyn Fn() -> &'a Trace + 'a;

/// Whether an entry matches a violation, apart from its keys `log` and `command`.
pub(super) fn describes(entry: &Accepted, property: &str, reason: &Reason) -> bool {
    let has_print =
        |print: &String| print.eq_ignore_ascii_case(&fingerprint(property, &reason.to_string()));
    let has_message = |message: &String| {
        stored_text::quotes(&without_circumstances(reason.clone()).to_string(), message)
    };

    entry.property == property
        && entry.fingerprint.as_ref().is_none_or(has_print)
        && entry.message.as_ref().is_none_or(has_message)
}

/// Whether the key `log` of an entry matches a violation at this time.
pub(super) fn is_logged(entry: &Accepted, log: &Log<'_>, at: Option<Time>) -> bool {
    entry.log.as_ref().is_none_or(|part| has_line(log(), part, at))
}

/// A server has survived the lines after which it kept running, and what it wrote before its last error. But a test
/// prints each of its failures when it occurs.
fn without_circumstances(mut reason: Reason) -> Reason {
    reason.threads.clear();
    reason.remarks.clear();
    reason.likely_causes.clear();

    let is_test = reason.command.is_some();
    if let Some(Output(lines)) = reason.output.as_mut().filter(|_| !is_test) {
        lines.retain(|(number, _)| *number > reason.outlived_lines);
        let last_error = lines.iter().rposition(|(_, line)| logs::weight(line) == Weight::Error);
        lines.drain(..last_error.unwrap_or(lines.len().saturating_sub(1)));
    }
    reason
}

/// The failures behind a finding, each with its time. A stage of tests has one for each command that failed.
pub(super) fn failures_of(finding: &Finding) -> Vec<(Option<Time>, Reason)> {
    let mut first = finding.reason.clone();
    let later = std::mem::take(&mut first.later);

    let mut all = vec![(finding.at, first)];
    all.extend(later.into_iter().map(|(at, reason)| (Some(at), reason)));
    all
}

/// Whether a violation of this run can turn out to be known. It starts no run.
pub(crate) fn may_have(runner: &Runner<'_>, outcome: &Outcome) -> bool {
    let is_described = |finding: &Finding, entry: &Accepted| {
        let failures = failures_of(finding);
        entry.has_experiment()
            || failures.iter().any(|(_, reason)| describes(entry, &finding.property, reason))
    };
    let mut violations =
        outcome.findings.iter().filter(|finding| finding.verdict == Verdict::Broken);
    violations.any(|finding| runner.known_failures().any(|(_, entry)| is_described(finding, entry)))
}

/// Moves the violations that the scenario accepts to the known failures of the outcome. Without a trace, the run is
/// repeated if an entry needs its log.
pub(crate) fn set_aside(
    runner: &Runner<'_>,
    case: &Case<'_>,
    outcome: &mut Outcome,
    trace: Option<&Trace>,
) {
    set_aside_except(runner, case, outcome, trace, &[]);
}

/// The same for a case that lacks the bugs of the `removed` entries.
pub(super) fn set_aside_except(
    runner: &Runner<'_>,
    case: &Case<'_>,
    outcome: &mut Outcome,
    trace: Option<&Trace>,
    removed: &[&str],
) {
    // `explore` ends at its first violation, so it cannot look past a known one.
    if !may_have(runner, outcome) || case.mode.order().is_some() {
        return;
    }

    // Repeat the run with a trace only when an entry first asks for the log.
    let repeated = LazyCell::new(|| {
        let job = case.job(Extras::traced(TraceDetail::Steps));
        runner.protocol().run(&job, &()).trace.unwrap_or_default()
    });
    let log = || trace.unwrap_or_else(|| &repeated);

    experiment::set_aside(runner, case, outcome, &log, removed);
    set_aside_by_description(runner, outcome, &log);
}

/// Applies the entries that have no experiment. Each accepts only the violations that it describes.
fn set_aside_by_description(runner: &Runner<'_>, outcome: &mut Outcome, log: &Log<'_>) {
    let mut has_accepted = false;
    for finding in &mut outcome.findings {
        if finding.verdict != Verdict::Broken || !counts(finding, &runner.scenario.expect) {
            continue;
        }

        // Find the entries that match its failures, and the first failure that none of them matches.
        let mut names = BTreeSet::new();
        let mut first_new = None;
        for (at, reason) in failures_of(finding) {
            let mut is_known = false;
            let mut without_command = None;
            for (name, entry) in runner.known_failures() {
                let is_described = !entry.has_experiment()
                    && describes(entry, &finding.property, &reason)
                    && is_logged(entry, log, at);
                if !is_described {
                    continue;
                }

                // What a test prints cannot show that it has no further failure, so the entry must name the command.
                if entry.command.as_deref().map(str::trim) == reason.command.as_deref() {
                    names.insert(name.clone());
                    is_known = true;
                } else if entry.command.is_none() {
                    without_command = Some(name);
                }
            }

            if !is_known {
                if let Some((name, command)) = without_command.zip(reason.command.as_ref()) {
                    outcome.notes.add(&how_to_accept(name, command), None);
                }
                first_new.get_or_insert((at, reason));
            }
        }

        // Accept the violation only if nothing in it is new. Otherwise let it describe the new failure.
        match first_new {
            None => {
                let violation = finding.clone();
                finding
                    .known
                    .accepted
                    .extend(names.into_iter().map(|name| (name, violation.clone())));
                has_accepted = true;
            }
            Some(_) if names.is_empty() => {}
            Some((at, reason)) => {
                finding.known.beside_new.extend(names);
                finding.at = at;
                finding.reason = reason;
            }
        }
    }

    if has_accepted {
        withdraw_evidence(outcome);
    }
}

fn how_to_accept(name: &str, command: &str) -> String {
    format!(
        "the known failure `{name}` names no test command, so it matches none. To accept this \
         command, whichever of its cases fail, add command = {}",
        serde_json::Value::from(command)
    )
}

/// Whether a line has this part before the time of a violation.
fn has_line(trace: &Trace, part: &str, at: Option<Time>) -> bool {
    let end = at.unwrap_or(Time::NEVER);
    let steps = trace.steps.iter().take_while(|step| step.at <= end);

    let mut effects = steps.flat_map(|step| &step.effects);
    effects.any(|effect| matches!(effect, TraceEffect::Log { text } if text.contains(part)))
}

/// Marks the known violations, and all properties that have held, as not judged.
pub(super) fn withdraw_evidence(outcome: &mut Outcome) {
    // After the exit of a server, the scenario cannot go on as written.
    if outcome.known_failures().any(|(_, known)| known.property == "no-panic") {
        outcome
            .findings
            .retain(|finding| finding.property != "started" || finding.verdict != Verdict::Unknown);
    }

    for finding in &mut outcome.findings {
        finding.evidence = None;
        if !finding.known.accepted.is_empty() || finding.verdict == Verdict::Holds {
            finding.withdraw("the run had a known failure");
        }
    }

    outcome.untested.clear();
}
