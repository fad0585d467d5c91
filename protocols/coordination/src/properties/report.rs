//! What checks have found and measured.

use checkers::model::TimedViolation;
use sim_core::{CompactSort, Time, VecMap, Violation};

#[derive(Clone, Debug, Default)]
pub struct Report {
    pub now: Time,
    pub step: u64,
    /// The properties that were put to the test, each with its first violation.
    pub verdicts: VecMap<&'static str, Option<TimedViolation>>,
    pub counts: VecMap<&'static str, u64>,
    pub samples: VecMap<&'static str, Vec<u64>>,
}

impl Report {
    pub fn judge(&mut self, property: &'static str, wrong: Option<String>) {
        let verdict = self.verdicts.entry(property).or_default();
        if let Some(why) = wrong {
            let violation = Violation { property, why };
            verdict.get_or_insert(TimedViolation { violation, at: self.now, step: self.step });
        }
    }
    /// The first violation of each property, the earliest first.
    pub fn found(&self) -> Vec<TimedViolation> {
        let mut found: Vec<TimedViolation> = self.verdicts.values().flatten().cloned().collect();
        found.compact_sort_by_key(|one| one.step);
        found
    }
    pub fn count(&mut self, measure: &'static str, occurred: bool) {
        *self.counts.entry(measure).or_default() += u64::from(occurred);
    }
    pub fn complete(&mut self, occurred: bool) {
        self.count("completed", occurred);
        if occurred {
            self.counts.insert("last-completion", self.now.0);
        }
    }
    pub fn peak(&mut self, measure: &'static str, value: usize) {
        let peak = self.counts.entry(measure).or_default();
        *peak = (value as u64).max(*peak);
    }
    pub fn samples(&mut self, measure: &'static str) -> &mut Vec<u64> {
        self.samples.entry(measure).or_default()
    }
    pub fn time_since(&mut self, measure: &'static str, start: Time) {
        let took = self.now - start;
        self.samples(measure).push(took.0);
    }
}
