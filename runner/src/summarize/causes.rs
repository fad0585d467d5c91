//! Keeps the failures of one test or rule apart if the services have ended with different errors.

use serde::{Deserialize, Serialize};
use sim_core::cause::{Cause, Sign};
use sim_core::outcome::{Outcome, Verdict};
use sim_core::summary::{SeedViolation, Summary};
use std::collections::BTreeMap;

/// The most groups for one fingerprint.
const MAX_CAUSES: usize = 7;

/// The signs of the lowest seeds, so that the order of the runs does not matter.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Signs {
    passed: BTreeMap<u64, Vec<u32>>,
    failed: BTreeMap<u64, Vec<Sign>>,
}

impl Signs {
    pub(crate) fn is_empty(&self) -> bool {
        self.passed.is_empty() && self.failed.is_empty()
    }

    pub(crate) fn add(&mut self, outcome: &Outcome) {
        let Some(signs) = &outcome.program.signs else { return };
        match outcome.verdict() {
            Verdict::Holds if !outcome.has_known_failure() => {
                drop(self.passed.insert(outcome.seed, signs.iter().map(|sign| sign.id).collect()))
            }
            Verdict::Broken => drop(self.failed.insert(outcome.seed, signs.clone())),
            _ => {}
        }
        self.trim();
    }

    pub(crate) fn merge(&mut self, other: Signs) {
        self.passed.extend(other.passed);
        self.failed.extend(other.failed);
        self.trim();
    }

    fn trim(&mut self) {
        while self.passed.len() > Summary::MAX_VIOLATIONS {
            self.passed.pop_last();
        }
        while self.failed.len() > Summary::MAX_VIOLATIONS {
            self.failed.pop_last();
        }
    }

    /// The causes of the failed tests and rules. The text of another violation says enough.
    pub(crate) fn causes(&self, summary: &Summary) -> Vec<Cause> {
        let is_own = |failure: &&SeedViolation| {
            summary
                .properties
                .iter()
                .any(|counts| counts.property == failure.property && counts.rule.is_some())
        };

        let mut groups = BTreeMap::<_, Vec<u64>>::new();
        for failure in summary.failures().filter(is_own) {
            groups.entry((&failure.property, &failure.fingerprint)).or_default().push(failure.seed);
        }

        let mut all = Vec::new();
        for ((property, fingerprint), seeds) in groups {
            for mut cause in self.divide(seeds) {
                (cause.property, cause.fingerprint) = (property.clone(), fingerprint.clone());
                all.push(cause);
            }
        }
        all.sort_by_key(|cause| cause.seeds[0]);
        all
    }

    /// Empty if no sign stands out.
    fn divide(&self, mut seeds: Vec<u64>) -> Vec<Cause> {
        let mut causes = Vec::new();
        while causes.len() < MAX_CAUSES
            && let Some(cause) = self.largest_group(&seeds)
        {
            seeds.retain(|seed| !cause.seeds.contains(seed));
            causes.push(cause);
        }
        if !causes.is_empty() && !seeds.is_empty() {
            let mut others = Cause::default();
            (others.seeds, others.id, others.passed) =
                (seeds, "other".into(), self.passed.len() as u64);
            causes.push(others);
        }
        causes
    }

    /// An error that many passed runs have too does not make a group.
    fn largest_group(&self, seeds: &[u64]) -> Option<Cause> {
        let mut groups = BTreeMap::<u32, Cause>::new();
        for seed in seeds {
            for sign in self.failed.get(seed).into_iter().flatten() {
                groups.entry(sign.id).or_insert_with(|| self.empty_group(sign)).seeds.push(*seed);
            }
        }

        let stands_out = |group: &Cause| 4 * group.passed_with_sign <= group.seeds.len() as u64;
        groups.into_values().filter(stands_out).max_by_key(|group| group.seeds.len())
    }

    fn empty_group(&self, sign: &Sign) -> Cause {
        let with_sign = self.passed.values().filter(|ids| ids.contains(&sign.id));

        let mut group = Cause::default();
        group.sign = Some(sign.text.clone());
        group.id = format!("{:06x}", sign.id >> 8);
        group.passed_with_sign = with_sign.count() as u64;
        group.passed = self.passed.len() as u64;
        group
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_of_all_runs_does_not_join_two_failures() {
        let sign = |id| Sign { id, text: String::new() };
        let mut signs = Signs::default();
        for (seed, own) in (0..).zip([1, 2, 1]) {
            signs.failed.insert(seed, vec![sign(0), sign(own)]);
            signs.passed.insert(10 + seed, vec![0]);
        }

        let groups = signs.divide(vec![0, 1, 2]);
        assert_eq!(Vec::from_iter(groups.into_iter().map(|one| one.seeds)), [vec![0, 2], vec![1]]);
    }
}
