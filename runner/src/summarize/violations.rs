//! The violations that a summary lists, and their order.

use crate::fingerprint::fingerprint;
use sim_core::Time;
use sim_core::outcome::{Finding, Outcome};
use sim_core::summary::{SeedViolation, Summary};
use std::cmp::Ordering;
use std::collections::BTreeSet;

/// The maximum number of different violations that are always reported.
const SHAPES: usize = 200;

/// The order in which violations are reported: by seed, and within a run by time, because the first violation is the
/// most likely cause of the others.
pub(super) fn in_order(a: &SeedViolation, b: &SeedViolation) -> Ordering {
    let key = |violation: &SeedViolation| {
        (violation.seed, violation.at.unwrap_or(Time::NEVER), violation.step.unwrap_or(u64::MAX))
    };
    key(a).cmp(&key(b)).then_with(|| a.property.cmp(&b.property))
}

/// Keeps the violation with the lowest seed for each fingerprint. Of the rest it keeps those with the lowest seeds,
/// violated promises first. The result does not depend on the order of merging.
pub(super) fn trim(violations: &mut Vec<SeedViolation>) {
    violations.sort_by(in_order);
    if violations.len() <= Summary::MAX_VIOLATIONS {
        return;
    }

    let mut shapes = BTreeSet::new();
    let (mut first, mut rest): (Vec<SeedViolation>, Vec<SeedViolation>) =
        std::mem::take(violations).into_iter().partition(|violation| {
            let shape =
                (violation.promised, violation.property.clone(), violation.fingerprint.clone());
            shapes.insert(shape)
        });

    first.sort_by_key(|violation| (!violation.promised, violation.seed));
    rest.extend(first.drain(first.len().min(SHAPES)..));
    rest.sort_by(|a, b| {
        (!a.promised, a.seed, &a.property).cmp(&(!b.promised, b.seed, &b.property))
    });
    rest.truncate(Summary::MAX_VIOLATIONS - first.len());

    violations.append(&mut first);
    violations.append(&mut rest);
    violations.sort_by(in_order);
}

/// A violation for the summary, without the command that replays it.
pub fn violation(outcome: &Outcome, finding: &Finding) -> SeedViolation {
    let mut violation = SeedViolation::of(outcome, finding);
    violation.fingerprint = fingerprint(&violation.property, &violation.why);
    violation
}
