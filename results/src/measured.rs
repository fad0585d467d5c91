//! The measures of single runs, as plain data for tables.

use crate::measure::{Measure, OwnMeasure, Unit};
use crate::summary::Summary;
use std::collections::BTreeMap;

/// The measures of each run of one protocol in one scenario.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MeasuredRuns {
    /// The summary of all runs.
    pub summary: Summary,
    /// The measures of each seed, in the order of the catalogue.
    pub seeds: BTreeMap<u64, Vec<Measured>>,
}

/// One measured number of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Measured {
    /// The measure.
    pub measure: &'static Measure,
    /// The statistic, such as `p50`, if a run has many samples of the measure. Empty if it has one number.
    pub statistic: &'static str,
    /// The value, in the unit of the measure.
    pub value: u64,
}

/// The statistic that is the number of samples.
pub const COUNT: &str = "count";
/// The statistics that select one sample, with their positions in the sorted samples, in thousandths.
pub const STATISTICS: [(&str, u64); 6] =
    [("min", 0), ("p50", 500), ("p90", 900), ("p99", 990), ("p999", 999), ("max", 1_000)];

impl Measured {
    /// The number with this name, in the form of [`name`](Measured::name). None if the measure or the statistic
    /// does not exist.
    pub fn named(name: &str, value: u64) -> Option<Measured> {
        Measured::find(name, value, &[])
    }

    /// Looks up the measure of a value by its name, for a protocol that declares these measures.
    pub fn find(name: &str, value: u64, own: &[OwnMeasure]) -> Option<Measured> {
        let (name, statistic) = name.split_once('.').unwrap_or((name, ""));
        let mut known = ["", COUNT].into_iter().chain(STATISTICS.map(|(known, _)| known));
        let statistic = known.find(|known| *known == statistic)?;
        Some(Measured { measure: Measure::find(name, own)?, statistic, value })
    }

    /// The measure and its statistic, as in scenarios and comparisons: `latency.p50`.
    pub fn name(&self) -> String {
        match self.statistic {
            "" => self.measure.name.to_owned(),
            statistic => format!("{}.{statistic}", self.measure.name),
        }
    }

    /// The unit of the value. The number of samples is always a count.
    pub fn unit(&self) -> Unit {
        if self.statistic == COUNT { Unit::Count } else { self.measure.unit }
    }
}
