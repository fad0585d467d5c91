//! What the invariants of both protocols use to report violations.

use sim_core::Violation;

/// A violation of the property, unless the condition holds.
pub fn require(
    holds: bool,
    property: &'static str,
    why: impl FnOnce() -> String,
) -> Result<(), Violation> {
    if holds { Ok(()) } else { Err(Violation { property, why: why() }) }
}
