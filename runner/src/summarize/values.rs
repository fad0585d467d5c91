//! The values of a measure over many runs.

use crate::judge::limits::Reading;
use scenarios::format::Statistic;
use serde::{Deserialize, Serialize};
use sim_core::measure::{Histogram, Measure};
use sim_core::summary::{MeasureSummary, OpenWaits, QUANTILES};
use std::collections::BTreeMap;

/// The most different values that are counted exactly for many runs. This limits the time, and the files of shards.
const MAX_EXACT: usize = 20_000;
/// The histogram tells values apart by this many leading bits.
const LEADING_BITS: u32 = 11;

/// The values of one measure: a histogram with three digits, and the numbers that must be exact.
#[derive(Clone, Serialize, Deserialize)]
#[serde(from = "Written", into = "Written")]
pub(crate) struct Values {
    histogram: Histogram,
    /// How often each value occurred, if an expectation needs a percentile and the values are few enough.
    exact: Option<BTreeMap<u64, u64>>,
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
    pub(crate) fn of(sampled: &[u64], others: &[u64]) -> Unended {
        Unended { sampled: Values::of(sampled), others: Values::of(others) }
    }

    pub(crate) fn merge(&mut self, other: &Unended) {
        self.sampled.merge(&other.sampled);
        self.others.merge(&other.others);
    }

    pub(crate) fn given_up(&self) -> Option<OpenWaits> {
        let count = self.others.histogram.count();
        (count > 0).then_some(OpenWaits { count, min: self.others.min, max: self.others.max })
    }

    pub(crate) fn count(&self) -> u64 {
        self.sampled.histogram.count() + self.others.histogram.count()
    }
}

/// The written form: each value with its count.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Written {
    total: u64,
    min: u64,
    max: u64,
    values: Vec<(u64, u64)>,
    /// Otherwise the values are those of the histogram.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_exact: bool,
}

impl From<Values> for Written {
    fn from(values: Values) -> Written {
        let Values { total, min, max, .. } = values;
        let is_exact = values.exact.is_some();
        Written { total, min, max, values: values.counts(is_exact), is_exact }
    }
}

impl From<Written> for Values {
    fn from(written: Written) -> Values {
        let Written { total, min, max, values, is_exact } = written;
        let mut read = Values { total, min, max, ..Values::default() };
        read.exact = is_exact.then(|| values.iter().copied().collect());
        for (value, times) in values {
            read.histogram.record(value, times);
        }
        read
    }
}

impl Default for Values {
    fn default() -> Self {
        Values { histogram: Histogram::default(), exact: None, total: 0, min: u64::MAX, max: 0 }
    }
}

impl Values {
    /// The values of one run, whose percentiles are always exact.
    pub(crate) fn of(samples: &[u64]) -> Values {
        let mut values = Values::default();
        let mut exact = BTreeMap::new();
        for sample in samples {
            values.add(*sample);
            *exact.entry(*sample).or_default() += 1;
        }
        Values { exact: Some(exact), ..values }
    }

    /// Asks for exact percentiles. This has an effect only before the first value.
    pub(super) fn keep_exact(&mut self) {
        if self.histogram.count() == 0 {
            self.exact = Some(BTreeMap::new());
        }
    }

    fn is_exact(&self) -> bool {
        self.exact.is_some() || self.histogram.count() == 0
    }

    pub(super) fn add(&mut self, value: u64) {
        self.histogram.record(value, 1);
        self.total = self.total.saturating_add(value);
        self.min = self.min.min(value);
        self.max = self.max.max(value);

        if let Some(exact) = &mut self.exact {
            *exact.entry(value).or_default() += 1;
            self.limit_exact();
        }
    }

    pub(super) fn merge(&mut self, other: &Values) {
        self.include(other);
        self.limit_exact();
    }

    /// The number of different values only grows, so the result is the same for any order of runs and shards.
    fn limit_exact(&mut self) {
        self.exact.take_if(|exact| exact.len() > MAX_EXACT);
    }

    fn include(&mut self, other: &Values) {
        if !self.is_exact() || !other.is_exact() {
            self.exact = None;
        } else if let Some(theirs) = &other.exact {
            let mine = self.exact.get_or_insert_default();
            for (value, times) in theirs {
                *mine.entry(*value).or_default() += times;
            }
        }

        self.histogram.merge(&other.histogram);
        self.total = self.total.saturating_add(other.total);
        self.min = self.min.min(other.min);
        self.max = self.max.max(other.max);
    }

    /// Each value with its count, in order: the exact values, or else the upper ends of the histogram's buckets.
    fn counts(&self, wants_exact: bool) -> Vec<(u64, u64)> {
        match &self.exact {
            Some(exact) if wants_exact => {
                exact.iter().map(|(value, times)| (*value, *times)).collect()
            }
            _ => self.histogram.recorded(),
        }
    }

    /// The position of a percentile among the sorted values, from 1.
    fn rank(&self, thousandths: u64) -> u64 {
        (self.histogram.count() * thousandths).div_ceil(1_000).max(1)
    }

    /// The values at these positions in thousandths, which must increase; zeros if there are no values. One pass serves
    /// all positions, because there are thousands of values.
    fn percentiles(&self, positions: &[u64]) -> Vec<u64> {
        let mut found = Vec::new();
        let mut seen = 0;
        for (value, times) in self.counts(true) {
            seen += times;
            while positions.get(found.len()).is_some_and(|next| seen >= self.rank(*next)) {
                found.push(value.min(self.max));
            }
        }
        found.resize(positions.len(), 0);
        found
    }

    /// Returns a statistic, and the value that it has if the waits without an end are longer than all others.
    pub(crate) fn reading(
        &self,
        statistic: Statistic,
        unended: Option<&Unended>,
    ) -> Option<Reading> {
        let of_samples = self.reading_of_samples(statistic)?;
        let Some(unended) = unended.filter(|_| statistic != Statistic::Count) else {
            return Some(of_samples);
        };

        // Include the waits that were given up, which have taken at least their time so far.
        let mut all = self.clone();
        all.include(&unended.others);
        let of_all = all.reading_of_samples(statistic)?;
        let value = of_samples.value.max(of_all.value);
        let at_least = of_samples.at_least.max(of_all.at_least);
        let endless = Reading { at_least, at_most: Reading::ENDLESS, ..Reading::exact(value) };

        // Only a percentile can have an upper bound. The mean and the maximum grow with any endless wait.
        let position = if statistic == Statistic::Min { Some(0) } else { position(statistic) };
        let Some(rank) = position.map(|position| all.rank(position)) else { return Some(endless) };

        // Find the length at the percentile's rank, counting only the waits that have ended.
        let is_exact = self.is_exact() && unended.sampled.is_exact();
        let open = BTreeMap::from_iter(unended.sampled.counts(is_exact));
        let mut ended = 0;
        for (length, times) in self.counts(is_exact) {
            ended += times.saturating_sub(open.get(&length).copied().unwrap_or(0));
            if ended >= rank {
                return Some(Reading { at_most: length.min(self.max).max(value), ..endless });
            }
        }
        Some(endless)
    }

    /// A percentile from the histogram is the upper end of a bucket. The true value is anywhere in that bucket.
    fn reading_of_samples(&self, statistic: Statistic) -> Option<Reading> {
        let value = self.statistic(statistic)?;
        if statistic == Statistic::Mean {
            return Some(Reading::mean(self.total, self.histogram.count()));
        }

        let mut reading = Reading::exact(value);
        if position(statistic).is_some() && !self.is_exact() {
            let lost_bits = (u64::BITS - value.leading_zeros()).saturating_sub(LEADING_BITS);
            reading.at_least = (value >> lost_bits << lost_bits).max(self.min);
        }
        Some(reading)
    }

    pub(super) fn statistic(&self, statistic: Statistic) -> Option<u64> {
        let count = self.histogram.count();
        match statistic {
            Statistic::Count => Some(count),
            _ if count == 0 => None,
            Statistic::Min => Some(self.min),
            Statistic::Max => Some(self.max),
            Statistic::Mean => Some(self.total / count),
            _ => self.percentiles(&[position(statistic)?]).pop(),
        }
    }
}

/// The position of a percentile, in thousandths. None for the other statistics.
pub(crate) fn position(statistic: Statistic) -> Option<u64> {
    match statistic {
        Statistic::P50 => Some(500),
        Statistic::P90 => Some(900),
        Statistic::P99 => Some(990),
        Statistic::P999 => Some(999),
        Statistic::Min | Statistic::Max | Statistic::Mean | Statistic::Count => None,
    }
}

pub(super) fn summary_of(
    measure: &Measure,
    values: &Values,
    never_ended: Option<OpenWaits>,
) -> MeasureSummary {
    let at = |statistic| values.statistic(statistic).unwrap_or(0);
    let quantiles = match measure.distribution && values.histogram.count() > 0 {
        true => values.percentiles(&QUANTILES),
        false => Vec::new(),
    };
    let percentiles = values.percentiles(&[500, 900, 990, 999]);

    MeasureSummary {
        name: measure.name.into(),
        unit: measure.unit.name().into(),
        samples: values.histogram.count(),
        total: values.total,
        min: at(Statistic::Min),
        p50: percentiles[0],
        p90: percentiles[1],
        p99: percentiles[2],
        p999: percentiles[3],
        max: at(Statistic::Max),
        quantiles,
        never_ended,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The median of these samples, after each of some shards has written its part to a file.
    fn median(samples: &[u64], shards: usize) -> Reading {
        let mut whole = Values::default();
        for part in samples.chunks(samples.len().div_ceil(shards)) {
            let mut values = Values::default();
            values.keep_exact();
            part.iter().for_each(|sample| values.add(*sample));
            whole.merge(&Written::from(values).into());
        }
        whole.reading(Statistic::P50, None).expect("there are samples")
    }

    #[test]
    fn a_percentile_is_exact_or_says_where_it_lies() {
        let many = Vec::from_iter((0..=MAX_EXACT as u64).map(|index| 20_000_000 + index * 7));
        let middle = many[many.len() / 2];
        for shards in [1, 3] {
            assert_eq!(median(&[2_194, 2_450, 2_451], shards), Reading::exact(2_450));

            let rounded = median(&many, shards);
            assert_eq!(rounded, median(&many, 2));
            assert!(rounded.at_least < middle && middle < rounded.value, "{rounded:?}");
            assert!(rounded.value - rounded.at_least < middle / 1_000, "{rounded:?}");
        }
        assert_eq!(Values::of(&many).reading(Statistic::P50, None), Some(Reading::exact(middle)));
    }
}
