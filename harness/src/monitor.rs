//! How a caller cancels a run, and what it learns while the run goes on.

use sim_core::Time;
use sim_core::outcome::Outcome;
use std::cell::Cell;
use std::sync::atomic::{AtomicBool, Ordering};

/// The caller of a run. `()` never cancels, an `AtomicBool` cancels once it is true, and a closure is
/// [`is_cancelled`](Monitor::is_cancelled) itself.
pub trait Monitor {
    /// Whether the run must end now, with the verdict "unknown". A run asks at least every 50 ms of virtual time, and
    /// while its history is checked. Code outside a run asks with the time 0.
    fn is_cancelled(&self, now: Time) -> bool;

    /// Gets an outcome that a second run must still confirm, so that an interruption does not lose it.
    fn on_unconfirmed(&self, _: &Outcome) {}

    /// Gets the virtual time of a program's first seed, which runs alone and can take minutes.
    fn on_progress(&self, _now: Time) {}
}

impl Monitor for () {
    fn is_cancelled(&self, _: Time) -> bool {
        false
    }
}

impl Monitor for AtomicBool {
    fn is_cancelled(&self, _: Time) -> bool {
        self.load(Ordering::Relaxed)
    }
}

impl<F: Fn(Time) -> bool> Monitor for F {
    fn is_cancelled(&self, now: Time) -> bool {
        self(now)
    }
}

/// Remembers a cancellation. A cancelled run differs from any other, so its caller must not compare it.
pub struct Latch<'a> {
    monitor: &'a dyn Monitor,
    was_cancelled: Cell<bool>,
}

impl<'a> Latch<'a> {
    /// A latch around this monitor.
    pub fn new(monitor: &'a dyn Monitor) -> Self {
        Latch { monitor, was_cancelled: Cell::new(false) }
    }

    /// Whether the monitor has cancelled anything. This does not ask it again.
    pub fn was_cancelled(&self) -> bool {
        self.was_cancelled.get()
    }
}

impl Monitor for Latch<'_> {
    fn is_cancelled(&self, now: Time) -> bool {
        self.was_cancelled.set(self.was_cancelled() || self.monitor.is_cancelled(now));
        self.was_cancelled()
    }

    fn on_unconfirmed(&self, outcome: &Outcome) {
        self.monitor.on_unconfirmed(outcome);
    }
}
