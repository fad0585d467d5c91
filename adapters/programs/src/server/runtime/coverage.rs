//! How much a run has tested.

use sim_core::measure::{OwnMeasure, Stake};
use sim_core::outcome::Outcome;
use sim_core::{Span, Time, own_measure};

#[derive(Default)]
pub(crate) struct Coverage {
    /// The time with an active fault, without the period that began at `since`.
    fault_time: Span,
    since: Option<Time>,
    /// None if the scenario has no drivers, or no `repair`.
    pub drivers_passed: Option<u64>,
    pub repairs: Option<u64>,
}

pub(crate) fn measures() -> Vec<OwnMeasure> {
    vec![
        own_measure!("fault-time", Time, "time during which at least one fault was active")
            .means(Stake::Neutral),
        own_measure!(
            "drivers-passed",
            Count,
            "successful runs of the load generators (`drivers`) during the faults"
        )
        .means(Stake::Neutral),
        own_measure!("repairs", Count, "successful runs of the `repair` command")
            .means(Stake::Neutral),
    ]
}

impl Coverage {
    /// After each start and end of a fault.
    pub(crate) fn on_faults(&mut self, at: Time, is_any_active: bool) {
        self.fault_time += at.since(self.since.unwrap_or(at));
        self.since = is_any_active.then_some(at);
    }

    pub(crate) fn report(&mut self, healed: Time, outcome: &mut Outcome) {
        self.on_faults(healed.min(Time::ZERO + outcome.duration), false);
        let all = [
            ("fault-time", Some(self.fault_time.0)),
            ("drivers-passed", self.drivers_passed),
            ("repairs", self.repairs),
        ];
        for (name, value) in all {
            if let Some(value) = value {
                outcome.counts.insert(name.into(), value);
            }
        }
    }
}
