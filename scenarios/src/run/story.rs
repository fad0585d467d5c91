//! What a story needs to know about the scenario of its run.

use super::{Case, Runner};
use sim_core::Time;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::trace::Trace;

pub(super) fn add_details(
    runner: &Runner<'_>,
    case: &Case<'_>,
    outcome: &Outcome,
    trace: &mut Trace,
) {
    let details = &mut trace.details;
    details.is_reduced = runner.regression().is_some() && runner.scenario.seed == Some(case.seed);
    if details.is_reduced {
        details.kept_operations = case.scenario.operations.as_ref().map_or(0, Vec::len);
    }

    // A run that was reduced for a property can violate others before it.
    let mut failures = runner.failures(outcome);
    failures.retain(|finding| finding.verdict == Verdict::Broken);
    let first = failures.iter().min_by_key(|finding| {
        let is_other = runner.regression() != Some(&finding.property);
        (
            is_other,
            finding.at.unwrap_or(Time::NEVER),
            finding.step.unwrap_or(u64::MAX),
            &finding.property,
        )
    });
    details.lead = first.map(|finding| finding.property.clone());

    let had_faults = details.is_reduced || !case.plan.strikes.is_empty();
    if had_faults && !case.scenario.has_wrong_clocks() && details.ordered_until.is_none() {
        for finding in outcome.findings.iter().filter(|one| one.verdict == Verdict::Broken) {
            if outcome.fired.by(finding.at.unwrap_or(Time::NEVER)).next().is_none() {
                details.needs_no_fault.push(finding.property.clone());
            }
        }
    }
}

impl Runner<'_> {
    /// The size of a case, and the options that are not the defaults: `3 nodes, 1 fault; reads = "lease"`.
    #[doc(hidden)]
    pub fn setup(&self, case: &Case<'_>) -> String {
        /// A longer value, such as the steps of a saga, would not fit the line.
        const LONGEST: usize = 30;

        let scenario = &case.scenario;
        let sizes = [
            (case.nodes as usize, "node"),
            (case.plan.strikes.len(), "fault"),
            (case.plan.messages.len(), "disturbed message"),
            (scenario.operations.as_ref().map_or(0, Vec::len), "operation"),
        ];
        let mut parts = Vec::new();
        for (count, what) in sizes.into_iter().filter(|(count, _)| *count > 0) {
            parts.push(format!("{count} {what}{}", if count == 1 { "" } else { "s" }));
        }
        if scenario.has_wrong_clocks() {
            parts.push("wrong clocks".to_owned());
        }

        let mut text = parts.join(", ");
        let mut separator = ';';
        for (key, value) in self.entry.write_options(&case.options) {
            if !key.ends_with("bugs")
                && self.external().is_none()
                && value.to_string().len() <= LONGEST
            {
                text += &format!("{separator} {key} = {value}");
                separator = ',';
            }
        }
        text
    }
}
