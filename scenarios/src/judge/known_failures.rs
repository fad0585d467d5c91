//! Sets the known failures of a run aside.
//!
//! A check reports only its first violation, and a failure can end the run. So a run with a known failure is no
//! evidence for any property. Its other violations still count.

use crate::fingerprint::fingerprint;
use crate::format::known_failures::Accepted;
use crate::run::{Case, Extras, Runner};
use crate::tally::counts;
use common::run::ordered::order_of;
use sim_core::logs::{self, Weight};
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::reason::{Output, Reason};
use sim_core::trace::{Trace, TraceEffect};
use sim_core::{Time, stored_text};
use std::cell::LazyCell;

impl Accepted {
    /// Whether this entry matches a violation, apart from its keys `log` and `cases`.
    fn describes(&self, finding: &Finding, outcome: &Outcome) -> bool {
        let Finding { property, why, .. } = finding;
        let has_print = |print: &String| print.eq_ignore_ascii_case(&fingerprint(property, why));
        let has_message = |message: &String| {
            stored_text::quotes(
                &without_circumstances(outcome.reason(finding)).to_string(),
                message,
            )
        };

        self.property == *property
            && self.fingerprint.as_ref().is_none_or(has_print)
            && self.message.as_ref().is_none_or(has_message)
    }
}

/// A program has survived what it wrote before its last error. But a suite prints each of its failed cases.
fn without_circumstances(mut reason: Reason) -> Reason {
    reason.threads.clear();
    reason.remarks.clear();
    reason.likely_causes.clear();

    if let Some(Output(lines)) = reason.output.as_mut().filter(|_| reason.failed_cases == 0) {
        let last_error = lines.iter().rposition(|(_, line)| logs::weight(line) == Weight::Error);
        lines.drain(..last_error.unwrap_or(lines.len().saturating_sub(1)));
    }
    reason
}

/// Whether a violation of this run can turn out to be known. It starts no run.
pub(crate) fn may_have(runner: &Runner<'_>, outcome: &Outcome) -> bool {
    let mut violations =
        outcome.findings.iter().filter(|finding| finding.verdict == Verdict::Broken);
    violations
        .any(|finding| runner.known_failures().any(|(_, entry)| entry.describes(finding, outcome)))
}

/// Moves the violations that the scenario accepts to the known failures of the outcome. Without a trace, the run is
/// repeated if an entry needs its log.
pub(crate) fn set_aside(
    runner: &Runner<'_>,
    case: &Case<'_>,
    outcome: &mut Outcome,
    trace: Option<&Trace>,
) {
    // `explore` ends at its first violation, so it cannot look past a known one.
    if !may_have(runner, outcome) || order_of(&case.options).is_some() {
        return;
    }

    // Repeat the run with a trace only when an entry first asks for the log.
    let repeated = LazyCell::new(|| {
        let job = case.job(Extras { trace: true, ..Extras::default() });
        runner.entry().run(&job).trace.unwrap_or_default()
    });

    let mut known = Vec::new();
    for finding in &outcome.findings {
        if finding.verdict != Verdict::Broken || !counts(finding, &runner.scenario.expect) {
            continue;
        }

        // Find the entries that match this violation.
        let is_logged = |part: &String| has_line(trace.unwrap_or_else(|| &repeated), part, finding);
        let mut entries = Vec::from_iter(runner.known_failures());
        entries.retain(|(_, entry)| {
            entry.describes(finding, outcome) && entry.log.as_ref().is_none_or(is_logged)
        });

        // Accept it only if they together cover all failed cases of a test suite.
        let cases: u64 = entries.iter().map(|(_, entry)| u64::from(entry.cases)).sum();
        if cases >= outcome.reason(finding).failed_cases {
            known.extend(entries.into_iter().map(|(name, _)| (name.clone(), finding.clone())));
        } else if !entries.is_empty() {
            let note = "more test cases failed than [known-failures] accepts; list the others, or \
                 raise `cases`";
            outcome.notes.add(note, None);
        }
    }

    if !known.is_empty() {
        outcome.known_failures.append(&mut known);
        withdraw_evidence(outcome);
    }
}

fn has_line(trace: &Trace, part: &str, violation: &Finding) -> bool {
    let end = violation.at.unwrap_or(Time::NEVER);
    let steps = trace.steps.iter().take_while(|step| step.at <= end);

    let mut effects = steps.flat_map(|step| &step.effects);
    effects.any(|effect| matches!(effect, TraceEffect::Log { text } if text.contains(part)))
}

/// Marks the known violations, and all properties that have held, as not judged.
fn withdraw_evidence(outcome: &mut Outcome) {
    let Outcome { findings, known_failures, .. } = outcome;

    // After the exit of a server, the scenario cannot go on as written.
    if known_failures.iter().any(|(_, known)| known.property == "no-panic") {
        findings
            .retain(|finding| finding.property != "started" || finding.verdict != Verdict::Unknown);
    }

    for finding in findings {
        let is_known = known_failures.iter().any(|(_, known)| known.property == finding.property);
        if is_known || finding.verdict == Verdict::Holds {
            finding.verdict = Verdict::NotJudged;
            finding.why = "the run had a known failure".to_owned();
            finding.at = None;
            finding.step = None;
        }
    }

    outcome.open_claims.clear();
    outcome.evidence.clear();
}
