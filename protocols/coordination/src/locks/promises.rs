//! The promises that Redis and Redlock share.

use crate::properties::*;
use harness::promise::CRASH_RECOVERY;
use harness::{Description, Protocol};
use sim_core::Property;
use sim_core::fault::FaultKind;

const EXCLUSIVE: Property = MUTUAL_EXCLUSION.means(
    "two clients never both believe they hold the lock, if holders stop when a renewal fails",
);
const SERVED_AGAIN: Property = LIVE_AGAIN.means("after the faults heal, clients are served again");

/// Describes servers whose lock is exclusive under these faults.
pub(super) fn exclusive_under<'a, P: Protocol>(under: &[FaultKind]) -> Description<'a, P> {
    // A wall clock that jumps back delays the expiry by any amount.
    let mut steady = CRASH_RECOVERY.to_vec();
    steady.retain(|kind| *kind != FaultKind::ClockJump);
    Description::new()
        .promise(under, &[EXCLUSIVE])
        .promise(&steady, &[LOCK_AGAIN])
        .promise(CRASH_RECOVERY, &[SERVED_AGAIN, KEY_RULES, VALID_GRANT, RENEW_AND_RELEASE])
        .without(&[CATCH_UP])
        .nodes(1..=101)
}
