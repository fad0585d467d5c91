//! How invariants report their own measures.

use sim_core::outcome::{Outcome, Samples};

/// Adds measures to the result of a run.
pub trait Measured {
    /// Adds a single number.
    fn count(&mut self, name: &str, count: u64);
    /// Adds a ratio, rounded to thousandths. Adds nothing if the whole is 0.
    fn ratio(&mut self, name: &str, part: u64, whole: u64);
    /// Adds samples.
    fn distribution(&mut self, name: &str, samples: &[u64]);
}

impl Measured for Outcome {
    fn count(&mut self, name: &str, count: u64) {
        self.counts.insert(name.into(), count);
    }

    fn ratio(&mut self, name: &str, part: u64, whole: u64) {
        if let Some(thousandths) = (part * 1_000 + whole / 2).checked_div(whole) {
            self.count(name, thousandths);
        }
    }

    fn distribution(&mut self, name: &str, samples: &[u64]) {
        self.samples.insert(name.into(), Samples(samples.to_vec()));
    }
}
