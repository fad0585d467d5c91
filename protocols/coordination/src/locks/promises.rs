//! The promises that Redis and Redlock share.

use super::checks::LOCK_AGAIN;
use super::checks::answers::KEY_RULES;
use super::checks::workers::{UPKEEP, VALID_GRANT};
use common::Promise;
use common::promise::CRASH_RECOVERY;
use sim_core::fault::FaultKind;

const EXCLUSIVE: (&str, &str) = (
    "mutual-exclusion",
    "two clients never believe at the same time that they hold the lock; a holder renews it, and stops if that fails",
);
const LIVE_AGAIN: (&str, &str) = ("live-again", "clients are served again after the faults");

/// The promises of servers whose lock is exclusive under these faults.
pub(super) fn exclusive_under(under: &[FaultKind]) -> Vec<Promise> {
    let [valid, upkeep, again] =
        [VALID_GRANT, UPKEEP, LOCK_AGAIN].map(|one| (one.property, one.words));
    // A wall clock that jumps back delays the expiry by any amount.
    let mut steady = CRASH_RECOVERY.to_vec();
    steady.retain(|kind| *kind != FaultKind::ClockJump);
    [
        Promise::all_under(under, [EXCLUSIVE]),
        Promise::all_under(&steady, [again]),
        Promise::all_under(CRASH_RECOVERY, [LIVE_AGAIN, KEY_RULES, valid, upkeep]),
    ]
    .concat()
}
