//! Checks of what the clients of the store and the tree claim and are answered, and the promises of every lock.

pub mod events;
pub mod queue;
pub mod session_order;
pub mod watches;

use crate::clients::lock::DRIFT;
use checkers::model::ServicePromise;
use sim_core::fault::FaultKind;

/// A promise that holds whenever the log is linearizable.
pub(crate) const fn always(property: &'static str, words: &'static str) -> ServicePromise {
    ServicePromise { property, except: &[], drift: None, words }
}

/// A promise that also needs clients that notice in time when their session may have ended.
pub(crate) const fn in_time(property: &'static str, words: &'static str) -> ServicePromise {
    ServicePromise { property, except: &[FaultKind::Pause], drift: Some(DRIFT), words }
}

pub(crate) const MUTUAL_EXCLUSION: ServicePromise = in_time(
    "mutual-exclusion",
    "two clients never believe at the same time that they hold the same lock, unless one was paused",
);

pub(crate) const FENCED: ServicePromise = always(
    "fenced",
    "the database accepts no write with an old fencing token after one with a newer token",
);
