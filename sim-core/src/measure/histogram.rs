//! A histogram for the values of a measure. The library's generic code is compiled here, where it is optimised.

/// Counts 64-bit values with three significant digits. It grows as needed, so no value is out of range.
#[derive(Clone, Debug)]
pub struct Histogram(hdrhistogram::Histogram<u64>);

impl Default for Histogram {
    fn default() -> Self {
        Histogram(hdrhistogram::Histogram::new(3).expect("three digits are allowed"))
    }
}

impl Histogram {
    /// Counts a value this many times.
    pub fn record(&mut self, value: u64, times: u64) {
        let _ = self.0.record_n(value, times);
    }
    /// Adds the values of another histogram.
    pub fn merge(&mut self, other: &Histogram) {
        let _ = self.0.add(&other.0);
    }
    /// The number of values.
    pub fn count(&self) -> u64 {
        self.0.len()
    }
    /// Each value with its count.
    pub fn recorded(&self) -> Vec<(u64, u64)> {
        self.0
            .iter_recorded()
            .map(|bucket| (bucket.value_iterated_to(), bucket.count_at_value()))
            .collect()
    }
    /// The values at these quantiles, which must increase.
    pub fn quantiles(&self, parts: &[f64]) -> Vec<u64> {
        self.0.value_at_quantiles(parts.iter().copied()).collect()
    }
}
