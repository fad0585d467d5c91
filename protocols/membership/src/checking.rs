//! What the invariants of both protocols use to report violations and measures.

use sim_core::Violation;
use sim_core::outcome::{Outcome, Samples};

/// A violation of the property, unless the condition holds.
pub fn require(
    holds: bool,
    property: &'static str,
    why: impl FnOnce() -> String,
) -> Result<(), Violation> {
    if holds { Ok(()) } else { Err(Violation { property, why: why() }) }
}

pub fn add_count(outcome: &mut Outcome, measure: &str, count: u64) {
    outcome.counts.insert(measure.to_owned(), count);
}

/// Adds a ratio, rounded to thousandths. It has no value if `whole` is 0.
pub fn add_ratio(outcome: &mut Outcome, measure: &str, part: u64, whole: u64) {
    if let Some(ratio) = (part * 1_000 + whole / 2).checked_div(whole) {
        add_count(outcome, measure, ratio);
    }
}

pub fn add_samples(outcome: &mut Outcome, measure: &str, samples: &[u64]) {
    outcome.samples.insert(measure.to_owned(), Samples(samples.to_vec()));
}
