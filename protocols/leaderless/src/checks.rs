//! What the invariants of this crate share.

use sim_core::outcome::{Outcome, Samples};
use sim_core::{Effect, Process, Step};

/// The records that a step appends to the disk.
pub fn appended<'a, P: Process>(step: &Step<'a, P>) -> impl Iterator<Item = &'a P::Record> {
    step.effects.iter().filter_map(|effect| match effect {
        Effect::Append { record, .. } => Some(record),
        _ => None,
    })
}

/// Adds measures to the result of a run.
pub trait Measured {
    fn count(&mut self, name: &str, count: u64);
    /// Adds nothing if the whole is 0.
    fn ratio(&mut self, name: &str, part: u64, whole: u64);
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
