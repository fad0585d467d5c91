//! How hard a run was until all faults healed: how many operations overlapped, and how long faults lasted.

use sim_core::fault::FaultId;
use sim_core::observe::FaultPhase;
use sim_core::{FaultStep, RequestId, Span, Time};

#[derive(Default)]
pub(crate) struct Hardness {
    healed: Time,
    open: u64,
    /// The open operation that has not overlapped another one yet.
    alone: Option<RequestId>,
    operations: u64,
    overlapped: u64,
    /// The faults that last, and since when there has been one.
    active: Vec<FaultId>,
    since: Time,
    /// The length of the earlier periods with faults, and the end of the last one.
    faulty: Span,
    calm_since: Time,
}

impl Hardness {
    pub(crate) fn new(healed: Time) -> Hardness {
        Hardness { healed, ..Hardness::default() }
    }

    pub(crate) fn invoke(&mut self, id: RequestId, at: Time) {
        let counts = at <= self.healed;
        self.operations += u64::from(counts);
        if self.open == 0 {
            self.alone = counts.then_some(id);
        } else {
            self.overlapped += u64::from(counts) + u64::from(self.alone.take().is_some());
        }
        self.open += 1;
    }

    pub(crate) fn end(&mut self) {
        (self.open, self.alone) = (self.open - 1, None);
    }

    pub(crate) fn fault(&mut self, step: &FaultStep<'_>) {
        let was_calm = self.active.is_empty();
        match step.phase {
            FaultPhase::Starts if step.kind.lasts() => self.active.push(step.id),
            FaultPhase::Heals => self.active.retain(|id| *id != step.id),
            _ => {}
        }
        match (was_calm, self.active.is_empty()) {
            (true, false) => self.since = step.at,
            (false, true) => {
                self.faulty += step.at.min(self.healed).since(self.since);
                self.calm_since = step.at;
            }
            _ => {}
        }
    }

    /// Whether no fault has been active from this time until now. All faults count as healed at the end.
    pub(crate) fn is_calm_since(&self, at: Time) -> bool {
        at > self.healed || self.active.is_empty() && self.calm_since <= at
    }

    /// In thousandths.
    pub(crate) fn overlap(&self) -> Option<u64> {
        (1_000 * self.overlapped).checked_div(self.operations)
    }

    /// In thousandths.
    pub(crate) fn under_fault(&self) -> Option<u64> {
        let last = if self.active.is_empty() { Span::ZERO } else { self.healed.since(self.since) };
        (1_000 * u128::from((self.faulty + last).0))
            .checked_div(self.healed.0.into())
            .map(|share| share as u64)
    }
}
