//! The times of a run that follow from `duration` and `settle`. `docs/guides/applications.md` has the time line.

use sim_core::{Span, Time};

/// The time that is left for the last health check and its repetitions.
const LAST_LOOK: Span = Span::secs(5);

#[derive(Clone, Copy, Default)]
pub(crate) struct Deadlines {
    /// Until when a template waits for `setup_complete`.
    pub setup_complete: Time,
    /// When all faults have healed, and the recovery time that follows.
    pub healed: Time,
    pub settle: Span,
    /// The services get the first half of it, and the final checks the second. So from here on, tests and health checks
    /// wait for no service, and an exit is too late to judge the next start.
    pub half_time: Time,
    /// A check of a heartbeat fails only long after a hang, so one more runs at this time.
    pub last_look: Time,
    pub end: Time,
}

impl Deadlines {
    pub(crate) fn new(healed: Time, settle: Span) -> Deadlines {
        Deadlines {
            setup_complete: Time(healed.0 / 4),
            healed,
            settle,
            half_time: healed + Span(settle.0 / 2),
            last_look: healed + (settle - Span(settle.0 / 4).min(LAST_LOOK)),
            end: healed + settle,
        }
    }

    pub(crate) fn half(&self) -> Span {
        self.half_time.since(self.healed)
    }
}
