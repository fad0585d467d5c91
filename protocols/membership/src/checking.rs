//! What the invariants of both protocols use to report violations.

use sim_core::{Evidence, Property, Span};

/// The events that a check keeps for the counterexample of a run.
pub(crate) type Timeline<T> = checkers::kit::Highlights<T, 4_000>;

/// The evidence of a property, from rows with a property, a count, and what is counted.
pub(crate) fn evidence_of(
    property: &str,
    rows: &[(Property, u64, &'static str)],
) -> Option<Evidence> {
    rows.iter().find(|row| row.0.name == property).map(|(_, count, of)| Evidence::new(*count, of))
}

/// The time of a timer, for an explanation: `in 2s` or `never`.
pub(crate) fn when(after: Option<Span>) -> String {
    after.map_or("never".to_owned(), |after| format!("in {}", after.short()))
}
