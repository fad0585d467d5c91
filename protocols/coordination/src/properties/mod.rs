//! The promises and checks that several systems share.

pub mod queue;
pub mod report;

use checkers::model::{ClientAct, ClientCheck, ServicePromise, TimedViolation};
use sim_core::Service;
use sim_core::fault::FaultKind;

/// The clock drift that locks tolerate, in parts per million. A client gives up its session this much earlier.
pub const DRIFT: u32 = 10_000;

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

/// The violations and samples of several checks.
pub(crate) struct Combined<S>(pub Vec<Box<dyn ClientCheck<S>>>);

impl<S: Service> ClientCheck<S> for Combined<S> {
    fn see(&mut self, act: &ClientAct<'_, S>) {
        self.0.iter_mut().for_each(|check| check.see(act));
    }
    fn found(&self) -> Vec<TimedViolation> {
        self.0.iter().flat_map(|check| check.found()).collect()
    }
    fn samples(&self) -> Vec<(&'static str, Vec<u64>)> {
        self.0.iter().flat_map(|check| check.samples()).collect()
    }
}
