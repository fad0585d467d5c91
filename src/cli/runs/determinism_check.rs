//! `--twice`: a seed whose two runs differ is a failure, like any other.

use protocols::run::DETERMINISTIC;
use runner::fingerprint::fingerprint;
use runner::run::Runner;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::summary::{PropertyCounts, SeedViolation, Summary};
use std::collections::BTreeMap;

/// The verdict with which a summary counts this run.
pub(crate) fn counted_as(runner: &Runner<'_>, outcome: &Outcome) -> Verdict {
    let failures = runner.failures(outcome);
    let of_properties = failures.iter().filter(|finding| outcome.findings.contains(finding));
    of_properties.map(|finding| finding.verdict).max().unwrap_or_default()
}

/// Adds the seeds whose runs differed to a summary, so that every format has the final verdict. `seeds` has the verdict
/// of the first run of each. Returns a line about the first of them.
pub(crate) fn judge(
    runner: &Runner<'_>,
    seeds: &BTreeMap<u64, Verdict>,
    summary: &mut Summary,
) -> Option<String> {
    let first = runner.divergence(*seeds.keys().next()?);
    let why = "two runs of this seed differ";

    // Add a violation for each seed that has none of this property yet.
    for (&seed, verdict) in seeds {
        let is_listed = |violation: &SeedViolation| {
            violation.seed == seed && violation.property == DETERMINISTIC
        };
        if summary.broken.iter().any(is_listed) {
            continue;
        }

        // Move the seed from the count of its first verdict to that of the failed seeds.
        let counts = &mut summary.seeds;
        let before = match verdict {
            Verdict::Holds | Verdict::NotJudged => &mut counts.held,
            Verdict::Unknown => &mut counts.unknown,
            Verdict::Broken => &mut counts.broken,
        };
        *before = before.saturating_sub(1);
        counts.broken += 1;

        summary.broken.push(SeedViolation {
            seed,
            property: DETERMINISTIC.to_owned(),
            why: why.to_owned(),
            step: if seed == first.seed { first.step } else { None },
            promised: true,
            fingerprint: fingerprint(DETERMINISTIC, why),
            ..SeedViolation::default()
        });
    }

    // Count the property again, and put it first in the report.
    let divergence = summary.broken.iter().filter(|violation| violation.property == DETERMINISTIC);
    let broken = divergence.count() as u64;
    let held = summary.seeds.run.saturating_sub(broken);
    let property = DETERMINISTIC.to_owned();
    summary.properties.retain(|counts| counts.property != property);
    let counts = PropertyCounts { property, promised: true, held, broken, ..Default::default() };
    summary.properties.insert(0, counts);

    let place = first.step.map_or("at the end".into(), |step| format!("at step {step}"));
    Some(format!(
        "NOT DETERMINISTIC {}: two runs of seed {} differ {place}",
        runner.name, first.seed
    ))
}
