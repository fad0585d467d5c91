//! The course of a run over time: successes and active faults, in bins of virtual time.

use crate::VecMap;
use crate::fault::{FaultId, FaultKind};
use crate::outcome::TimeSeries;
use crate::time::{Span, Time};

/// Number of bins until all faults heal.
const BINS: u64 = 100;
/// Maximum number of bins. If a run is much longer than its faults, its end is left out.
const MAX_BINS: usize = 2_000;

/// Records the course of one run.
#[derive(Clone, Debug)]
pub(super) struct Beats {
    bin: Span,
    heal: Time,
    ok: Vec<u32>,
    struck: Vec<bool>,
    /// Faults that have started and not healed.
    open: VecMap<FaultId, (Time, FaultKind)>,
}

impl Beats {
    pub(crate) fn new(heal: Time) -> Beats {
        let bin = Span(((heal.0) / BINS).max(1_000_000));
        Beats { bin, heal, ok: Vec::new(), struck: Vec::new(), open: VecMap::new() }
    }

    fn index(&self, at: Time) -> usize {
        usize::try_from(at.0 / self.bin.0).unwrap_or(usize::MAX).min(MAX_BINS)
    }

    pub(crate) fn success(&mut self, at: Time) {
        let index = self.index(at);
        if index >= self.ok.len() {
            self.ok.resize(index + 1, 0);
        }
        self.ok[index] += 1;
    }

    pub(crate) fn on_fault(&mut self, id: FaultId, kind: FaultKind, at: Time) {
        self.open.insert(id, (at, kind));
        self.mark(at, at);
    }

    pub(crate) fn heals(&mut self, id: FaultId, at: Time) {
        if let Some((since, _)) = self.open.remove(&id) {
            self.mark(since, at);
        }
    }

    fn mark(&mut self, from: Time, until: Time) {
        let from = self.index(from);
        let until = self.index(until);
        if until >= self.struck.len() {
            self.struck.resize(until + 1, false);
        }
        self.struck[from..=until].fill(true);
    }

    /// The recorded course of a run that ended at `end`.
    pub(crate) fn finish(mut self, end: Time) -> TimeSeries {
        for (since, kind) in std::mem::take(&mut self.open).into_values() {
            // Faults without a duration never heal. All others that are still open lasted until the end of the run.
            if kind.lasts() {
                self.mark(since, end);
            }
        }
        let bins = self.index(end) + 1;
        self.ok.resize(bins.min(MAX_BINS), 0);
        self.struck.resize(bins.min(MAX_BINS), false);
        TimeSeries { bin: self.bin, heal: self.heal, ok: self.ok, struck: self.struck }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn successes_and_faults_are_in_the_right_bins() {
        let at = |ms: u64| Time(ms * 1_000_000);
        let id = |fault| FaultId { fault, nth: 1 };
        let mut beats = Beats::new(at(1_000));
        beats.success(at(5));
        beats.success(at(9));
        beats.success(at(25));
        beats.on_fault(id(1), FaultKind::Cut, at(30));
        beats.heals(id(1), at(45));
        beats.on_fault(id(2), FaultKind::BitRot, at(60));
        beats.on_fault(id(3), FaultKind::Crash, at(75));
        let time_series = beats.finish(at(95));
        assert_eq!((time_series.bin, time_series.heal), (Span::millis(10), at(1_000)));
        assert_eq!(time_series.ok, [2, 0, 1, 0, 0, 0, 0, 0, 0, 0]);
        let struck: Vec<usize> =
            (0..time_series.struck.len()).filter(|index| time_series.struck[*index]).collect();
        assert_eq!(struck, [3, 4, 6, 7, 8, 9]);
    }

    #[test]
    fn the_number_of_bins_is_limited_in_a_long_run() {
        let mut beats = Beats::new(Time(100));
        beats.success(Time(u64::MAX));
        let time_series = beats.finish(Time(u64::MAX));
        assert_eq!(time_series.ok.len(), MAX_BINS);
    }
}
