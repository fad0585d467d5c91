//! Rewrites what is outdated in a failure file, so that no other code knows it.
//!
//! No rule may change a part that [`Failure::asked`] hashes, or every old failure would look edited. The scenario is
//! such a part, so its own reader migrates it. `tests/it/migrations.rs` has an old file for each rule.

use super::Failure;
use crate::fingerprint::fingerprint;

/// Applies all rules.
pub(super) fn migrate(failure: &mut Failure) {
    // Before version 1.0, a fingerprint could include the circumstances of a violation, or lack a program's exit code.
    if failure.engine.starts_with("0.") {
        let verdict = &mut failure.verdict;
        verdict.fingerprint = fingerprint(&verdict.property, &verdict.why);
    }
}
