//! The values of a measure over many runs.

use crate::format::Statistic;
use crate::judge::limits::Reading;
use serde::{Deserialize, Serialize};
use sim_core::measure::{Histogram, Measure};
use sim_core::summary::{MeasureSummary, OpenWaits, QUANTILES};
use std::collections::BTreeMap;

/// The values of one measure: a histogram with three digits, and the numbers that must be exact.
#[derive(Clone, Serialize, Deserialize)]
#[serde(from = "Written", into = "Written")]
pub(crate) struct Values {
    histogram: Histogram,
    pub(super) total: u64,
    min: u64,
    max: u64,
}

/// The waits of a measure that have no known end.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Unended {
    /// Those that are among its values, with their lengths so far.
    pub sampled: Values,
    /// Those that are not.
    pub others: Values,
}

impl Unended {
    pub fn of(sampled: &[u64], others: &[u64]) -> Unended {
        Unended { sampled: Values::of(sampled), others: Values::of(others) }
    }

    pub fn merge(&mut self, other: &Unended) {
        self.sampled.merge(&other.sampled);
        self.others.merge(&other.others);
    }

    pub fn given_up(&self) -> Option<OpenWaits> {
        let count = self.others.histogram.count();
        (count > 0).then_some(OpenWaits { count, min: self.others.min, max: self.others.max })
    }

    pub fn count(&self) -> u64 {
        self.sampled.histogram.count() + self.others.histogram.count()
    }
}

/// The written form: each value of the histogram with its count.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Written {
    total: u64,
    min: u64,
    max: u64,
    values: Vec<(u64, u64)>,
}

impl From<Values> for Written {
    fn from(values: Values) -> Written {
        let Values { histogram, total, min, max } = values;
        Written { total, min, max, values: histogram.recorded() }
    }
}

impl From<Written> for Values {
    fn from(written: Written) -> Values {
        let Written { total, min, max, values } = written;
        let mut read = Values { total, min, max, ..Values::default() };
        for (value, times) in values {
            read.histogram.record(value, times);
        }
        read
    }
}

impl Default for Values {
    fn default() -> Self {
        Values { histogram: Histogram::default(), total: 0, min: u64::MAX, max: 0 }
    }
}

impl Values {
    pub(crate) fn of(samples: &[u64]) -> Values {
        let mut values = Values::default();
        for sample in samples {
            values.add(*sample);
        }
        values
    }
    pub(super) fn add(&mut self, value: u64) {
        self.histogram.record(value, 1);
        self.total = self.total.saturating_add(value);
        self.min = self.min.min(value);
        self.max = self.max.max(value);
    }
    pub(super) fn merge(&mut self, other: &Values) {
        self.histogram.merge(&other.histogram);
        self.total = self.total.saturating_add(other.total);
        self.min = self.min.min(other.min);
        self.max = self.max.max(other.max);
    }
    /// The values at these positions, which must increase; zeros if there are no values. One pass serves all positions,
    /// because the histogram has thousands of places.
    fn quantiles<const N: usize>(&self, parts: [f64; N]) -> [u64; N] {
        let mut values = self.histogram.quantiles(&parts).into_iter();
        parts.map(|_| values.next().unwrap_or(0).max(self.min).min(self.max))
    }
    /// Returns a statistic, and the value that it has if the waits without an end are longer than all others.
    pub(crate) fn reading(
        &self,
        statistic: Statistic,
        unended: Option<&Unended>,
    ) -> Option<Reading> {
        let value = self.statistic(statistic)?;
        let unended = match unended {
            Some(unended) if statistic != Statistic::Count => unended,
            _ => return Some(Reading { value, at_most: value }),
        };

        // Include the waits that were given up, which have taken at least their time so far.
        let mut all = self.clone();
        all.merge(&unended.others);
        let value = value.max(all.statistic(statistic)?);

        // Only a percentile can have an upper bound. The mean and the maximum grow with any endless wait.
        let thousandths = match statistic {
            Statistic::Min => 0,
            Statistic::P50 => 500,
            Statistic::P90 => 900,
            Statistic::P99 => 990,
            Statistic::P999 => 999,
            _ => return Some(Reading { value, at_most: Reading::ENDLESS }),
        };

        // Find the length at the percentile's rank, counting only the waits that have ended.
        let rank = (all.histogram.count() * thousandths).div_ceil(1_000).max(1);
        let open = BTreeMap::from_iter(unended.sampled.histogram.recorded());
        let mut ended = 0;
        for (length, times) in self.histogram.recorded() {
            ended += times.saturating_sub(open.get(&length).copied().unwrap_or(0));
            if ended >= rank {
                return Some(Reading { value, at_most: length.min(self.max).max(value) });
            }
        }
        Some(Reading { value, at_most: Reading::ENDLESS })
    }
    pub(super) fn statistic(&self, statistic: Statistic) -> Option<u64> {
        let count = self.histogram.count();
        if statistic == Statistic::Count {
            return Some(count);
        }
        let at = |quantile| self.quantiles([quantile])[0];
        (count > 0).then(|| match statistic {
            Statistic::Min => self.min,
            Statistic::P50 => at(0.5),
            Statistic::P90 => at(0.9),
            Statistic::P99 => at(0.99),
            Statistic::P999 => at(0.999),
            Statistic::Max => self.max,
            Statistic::Mean => self.total / count,
            Statistic::Count => count,
        })
    }
}

pub(super) fn summary_of(
    measure: &Measure,
    values: &Values,
    never_ended: Option<OpenWaits>,
) -> MeasureSummary {
    let at = |statistic| values.statistic(statistic).unwrap_or(0);
    let quantiles = match measure.distribution && values.histogram.count() > 0 {
        true => values.quantiles(QUANTILES.map(|part| part as f64 / 1_000.0)).to_vec(),
        false => Vec::new(),
    };
    let [p50, p90, p99, p999] = values.quantiles([0.5, 0.9, 0.99, 0.999]);

    MeasureSummary {
        name: measure.name.into(),
        unit: measure.unit.name().into(),
        samples: values.histogram.count(),
        total: values.total,
        min: at(Statistic::Min),
        p50,
        p90,
        p99,
        p999,
        max: at(Statistic::Max),
        quantiles,
        never_ended,
    }
}
