//! Delays with a log-normal distribution that are identical on all platforms.
//!
//! Libraries draw such numbers with the platform's `exp` and `ln`. Their last bits depend on the C library and on
//! the processor, so that a few delays in billions would differ. Therefore each run first computes a table of
//! quantiles with functions that are part of the program. It then draws from this table with whole numbers only.

use crate::random::Rng;
use crate::time::Span;

/// The 99th percentile of the standard normal distribution.
const NORMAL_P99: f64 = 2.326_347_874_040_841;

/// Number of cells of a level. All are equally likely.
const CELLS: usize = 128;
/// Number of levels. Each level divides the last cell of the previous one more finely, because it contains the
/// longest delays.
const LEVELS: usize = 4;

/// A log-normal distribution as a table of quantiles, separately for the two halves around the median.
#[derive(Clone, Debug)]
pub(super) struct LogNormal {
    /// The slower half: the delays at the borders of the cells, in nanoseconds.
    slower: Table,
    /// The faster half, from the median downwards.
    faster: Table,
}

type Table = [[u64; CELLS + 1]; LEVELS];

impl LogNormal {
    /// Creates the distribution with this median and 99th percentile.
    pub(crate) fn new(median: Span, p99: Span) -> LogNormal {
        let median = median.0.max(1) as f64;
        let spread = (libm::log(p99.0.max(1) as f64 / median) / NORMAL_P99).max(0.0);
        let mut slower = [[0; CELLS + 1]; LEVELS];
        let mut faster = [[0; CELLS + 1]; LEVELS];
        let mut beyond = 1.0;
        for level in 0..LEVELS {
            for cell in 0..=CELLS {
                // The last cell of the last level has no upper limit, so use its median instead.
                let left = if cell == CELLS { 0.5 } else { (CELLS - cell) as f64 };
                let factor = libm::exp(spread * normal(beyond * left / CELLS as f64 / 2.0));
                slower[level][cell] = (median * factor).min(Span::YEAR.0 as f64) as u64;
                faster[level][cell] = (median / factor) as u64;
            }
            beyond /= CELLS as f64;
        }
        LogNormal { slower, faster }
    }

    /// Draws one delay.
    #[inline]
    pub(crate) fn draw(&self, rng: &mut Rng) -> Span {
        let mut bits = rng.bits();
        let table = if bits & 1 == 0 { &self.slower } else { &self.faster };
        let mut level = 0;
        let cell = loop {
            let cell = (bits >> (u64::BITS - CELLS.ilog2())) as usize;
            bits <<= CELLS.ilog2();
            if cell < CELLS - 1 || level == LEVELS - 1 {
                break cell;
            }
            level += 1;
        };
        let from = table[level][cell];
        let to = table[level][cell + 1];
        let part = |width: u64| ((u128::from(width) * u128::from(bits)) >> u64::BITS) as u64;
        Span(if to < from { from - part(from - to) } else { from + part(to - from) })
    }
}

/// The value that a standard normal variable exceeds with this probability, which is at most 0.5 (M. J. Wichura,
/// "Algorithm AS 241: The Percentage Points of the Normal Distribution", Applied Statistics 37, 1988, PPND7).
fn normal(probability: f64) -> f64 {
    let ratio = |above: [f64; 4], below: [f64; 3], x: f64| {
        let [a, b, c, d] = above;
        let [e, f, g] = below;
        (((d * x + c) * x + b) * x + a) / (((g * x + f) * x + e) * x + 1.0)
    };

    let middle = 0.5 - probability;
    if middle <= 0.425 {
        let above = [3.387_132_717_9, 50.434_271_938, 159.291_132_02, 59.109_374_720];
        let below = [17.895_169_469, 78.757_757_664, 67.187_563_600];
        return middle * ratio(above, below, 0.180_625 - middle * middle);
    }

    let far = libm::sqrt(-libm::log(probability));
    if far <= 5.0 {
        let above = [1.423_437_277_7, 2.756_815_390_0, 1.306_728_481_6, 0.170_238_211_03];
        return ratio(above, [0.737_001_642_50, 0.120_211_329_75, 0.0], far - 1.6);
    }
    let above = [6.657_905_115_0, 3.081_226_386_0, 0.428_682_943_37, 0.017_337_203_997];
    ratio(above, [0.241_978_942_25, 0.012_258_202_635, 0.0], far - 5.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantiles_of_the_normal_distribution_match_published_tables() {
        let known = [
            (0.5, 0.0),
            (0.25, 0.674_490),
            (0.05, 1.644_854),
            (0.001, 3.090_232),
            (1e-9, 5.997_807),
        ];
        for (probability, quantile) in known {
            assert!((normal(probability) - quantile).abs() < 2e-6, "{probability}");
        }
    }

    /// Checks both halves, near the median and far from it, and at the borders between levels.
    #[test]
    fn drawn_delays_have_the_expected_quantiles() {
        let curve = LogNormal::new(Span::millis(2), Span::millis(20));
        let mut rng = Rng::named(7, 7);
        let mut delays: Vec<u64> = (0..1_000_000).map(|_| curve.draw(&mut rng).0).collect();
        delays.sort_unstable();
        let spread = libm::log(10.0) / NORMAL_P99;
        for (index, quantile) in [
            (1_000, -3.090_232),
            (10_000, -NORMAL_P99),
            (250_000, -0.674_490),
            (500_000, 0.0),
            (750_000, 0.674_490),
            (990_000, NORMAL_P99),
            (999_000, 3.090_232),
        ] {
            let ratio = delays[index] as f64 / (2e6 * libm::exp(spread * quantile));
            assert!((0.97..1.03).contains(&ratio), "{ratio} at {index}");
        }
    }

    #[test]
    fn a_constant_delay_equals_the_median() {
        let curve = LogNormal::new(Span::millis(2), Span::millis(2));
        assert_eq!(curve.draw(&mut Rng::named(1, 1)), Span::millis(2));
    }

    /// Compares exact numbers, to detect platforms that draw different ones.
    #[test]
    fn all_platforms_draw_the_same_delays() {
        let curve = LogNormal::new(Span::millis(2), Span::millis(20));
        let mut rng = Rng::named(1, 2);
        let drawn: Vec<u64> = (0..4).map(|_| curve.draw(&mut rng).0).collect();
        assert_eq!(drawn, [3_706_844, 1_916_607, 2_117_443, 4_321_329]);
    }
}
