//! What the invariants of both protocols use to report violations.

use sim_core::{Evidence, Span, Violation};

/// A violation of the property, unless the condition holds.
pub fn require(
    holds: bool,
    property: &'static str,
    why: impl FnOnce() -> String,
) -> Result<(), Violation> {
    if holds { Ok(()) } else { Err(Violation { property, why: why() }) }
}

/// A check keeps at most this many events for the story of a run.
pub const MOST_HIGHLIGHTS: usize = 4_000;

/// The evidence of a property, from rows with a property, a count, and what is counted.
pub fn evidence_of(property: &str, rows: &[(&str, u64, &'static str)]) -> Option<Evidence> {
    rows.iter().find(|row| row.0 == property).map(|(_, count, of)| Evidence::new(*count, of))
}

/// The time of a timer, for an explanation: `in 2s` or `never`.
pub fn when(after: Option<Span>) -> String {
    after.map_or("never".to_owned(), |after| format!("in {}", after.short()))
}
