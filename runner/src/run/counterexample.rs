//! What a counterexample needs to know about the scenario of its run.

use super::{Case, Extras, Runner, TraceDetail};
use crate::shrink::Size;
use sim_core::Time;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::trace::Trace;
use sim_core::words::join;

/// A file with more faults is shown as an ordinary run, because shrinking has run out of time early.
const MAX_FAULTS: usize = 20;

/// Adds to a trace whether its run is a reduced one, which violation leads the counterexample, and which ones need no
/// fault.
pub(super) fn add_details(
    runner: &Runner<'_>,
    case: &Case<'_>,
    outcome: &Outcome,
    trace: &mut Trace,
) {
    // This can need another run, and an outline has no counterexample that would show its result.
    if !trace.is_outline() {
        trace.details.needs_repeated_write =
            super::assumptions::needs_repeated_write(runner, case, outcome, trace);
    }

    let details = &mut trace.details;
    details.is_shrunk = runner.regression().is_some()
        && runner.scenario.seed == Some(case.seed)
        && case.plan.faults.len() <= MAX_FAULTS;
    if details.is_shrunk {
        details.kept_operations = case.scenario.operations.as_ref().map_or(0, Vec::len);
    }

    // Lead with the property for which the run was reduced, although others may fail before it. Else take the earliest.
    let mut failures = runner.failures(outcome);
    failures.retain(|finding| finding.verdict == Verdict::Broken);
    let first = failures.iter().min_by_key(|finding| {
        let is_other = runner.regression() != Some(&finding.property);
        let at = finding.at.unwrap_or(Time::NEVER);
        (is_other, at, finding.step.unwrap_or(u64::MAX), &finding.property)
    });
    details.lead = first.map(|finding| finding.property.clone());

    // Point out the violations that came before any fault, unless wrong clocks or a fixed order may explain them.
    let had_faults = details.is_shrunk || !case.plan.faults.is_empty();
    if !had_faults || case.scenario.has_wrong_clocks() || details.ordered_until.is_some() {
        return;
    }
    for finding in &outcome.findings {
        let mut earlier_faults = outcome.faults.counts.by(finding.at.unwrap_or(Time::NEVER));
        if finding.verdict == Verdict::Broken && earlier_faults.next().is_none() {
            details.needs_no_fault.push(finding.property.clone());
        }
    }
}

#[doc(hidden)]
impl Runner<'_> {
    /// Records the beginning of a run, with the states of its nodes.
    pub fn record_until(&self, case: &Case<'_>, until: Time) -> Option<(Outcome, Trace)> {
        let job = case.job(Extras::traced(TraceDetail::States));
        let ran = self.protocol.run(&job, &|now| now > until);

        let mut trace = ran.trace?;
        add_details(self, case, &ran.outcome, &mut trace);
        Some((ran.outcome, trace))
    }

    /// Whether the report of this run has the costs of each operation, and a diagram of all steps.
    pub fn is_small(&self, case: &Case<'_>, outcome: &Outcome) -> bool {
        crate::small::is_small(self, case, outcome)
    }

    /// The built-in protocol that a program claims to implement, if the scenario names one.
    pub fn declared_algorithm(&self) -> Option<&'static str> {
        self.protocol.model(self.options()).map(|entry| entry.name())
    }

    /// Describes the size of a failed run: `2 nodes and 1 operation, without a fault`.
    pub fn size(&self, case: &Case<'_>, trace: &Trace) -> String {
        let scenario = &case.scenario;
        let sizes = [
            (case.nodes as usize, "node"),
            (case.plan.faults.len(), "fault"),
            (case.plan.messages.len(), "message fault"),
            (scenario.operations.as_ref().map_or(0, Vec::len), "operation"),
        ];
        let mut parts = Vec::new();
        for (count, noun) in sizes.into_iter().filter(|(count, _)| *count > 0) {
            parts.push(format!("{count} {noun}{}", if count == 1 { "" } else { "s" }));
        }
        if scenario.has_wrong_clocks() {
            parts.push("inaccurate clocks".to_owned());
        }
        let is_unreliable = Size::of(scenario).chances > 0;
        if is_unreliable {
            parts.push("an unreliable network".to_owned());
        }

        let has_faults =
            is_unreliable || !case.plan.faults.is_empty() || !case.plan.messages.is_empty();
        let needs_none = !has_faults && !trace.details.needs_no_fault.is_empty();
        join(&parts) + if needs_none { ", without a fault" } else { "" }
    }

    /// Lists the options that differ from the defaults, such as `batch = 1`.
    pub fn changed_options(&self, case: &Case<'_>) -> Vec<String> {
        /// A longer value, such as the steps of a saga, would not fit the line.
        const LONGEST: usize = 30;

        let mut options = Vec::new();
        for (key, value) in self.protocol.format().write_options(&case.options) {
            if key.ends_with("bugs") {
                continue;
            }
            let value = value.to_string();
            let value = if value.len() <= LONGEST { &value } else { "…" };
            options.push(format!("{key} = {value}"));
        }
        options
    }
}
