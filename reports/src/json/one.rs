//! One run as JSON.

use super::hex;
use results::json::outcome::{Finding, NoEffect, Outcome};
use results::outcome;

/// Returns the result of one run in the form of the output.
pub(super) fn run(outcome: &outcome::Outcome, judgement: &results::judge::Judgement) -> Outcome {
    // Convert the lists first. A time appears twice: as an exact string, and in nanoseconds.
    let findings = outcome.findings.iter().map(|finding| Finding {
        property: finding.property.clone(),
        verdict: finding.verdict,
        promised: finding.promised,
        why: finding.why(),
        at: finding.at,
        at_ns: finding.at.map(|at| at.0),
        step: finding.step,
        beyond: finding.uncovered_faults.clone(),
    });
    let no_effect = outcome.faults.no_effect.iter().map(|fault| NoEffect {
        id: fault.id.to_string(),
        kind: fault.kind,
        why: fault.why.clone(),
    });
    let fault_counts =
        outcome.faults.counts.iter().map(|(kind, times)| (kind.name().to_owned(), times));
    let samples = outcome.samples.iter();

    Outcome {
        schema: "splitbrain.outcome/1".into(),
        seed: outcome.seed,
        nodes: outcome.nodes,
        verdict: judgement.verdict,
        claims: judgement.checks.clone(),
        digest: hex(outcome.digest),
        steps: outcome.steps,
        lasted: outcome.duration,
        lasted_ns: outcome.duration.0,

        findings: findings.collect(),
        fired: super::map_of(fault_counts),
        idle: outcome.faults.no_effect.iter().map(|fault| fault.id.to_string()).collect(),
        no_effect: no_effect.collect(),
        counts: outcome.counts.clone(),
        samples: super::map_of(samples.map(|(name, s)| (name.clone(), s.0.clone()))),
        operations: outcome.operations,
        keys: outcome.details.keys,
    }
}
