//! Groups the failed runs into bugs.

use super::violations::in_order;
use harness::run::DETERMINISTIC;
use serde::{Deserialize, Serialize};
use sim_core::bug::{Bug, BugId};
use sim_core::summary::SeedViolation;

/// The most bugs that are listed. Only messages with random words can give more.
const MAX: usize = 200;

/// The bugs, in the order of their first seeds.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Bugs(Vec<Bug>);

impl Bugs {
    /// The bugs of a list of violations that count, which is sorted by seed.
    pub(crate) fn of<'a>(violations: impl Iterator<Item = &'a SeedViolation>) -> Bugs {
        let violations = Vec::from_iter(violations.cloned());
        let mut bugs = Bugs::default();
        for run in violations.chunk_by(|one, next| one.seed == next.seed) {
            bugs.add_run(run);
        }
        bugs
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds the violations of one run that count. One of them names the bug, and the others are its consequences.
    pub(crate) fn add_run(&mut self, violations: &[SeedViolation]) {
        // A run that does not repeat proves nothing else. Otherwise the earliest violation is the likeliest cause.
        let divergences = violations.iter().filter(|violation| violation.property == DETERMINISTIC);
        let divergence = divergences.min_by(|a, b| in_order(a, b));
        let first = divergence.or_else(|| violations.iter().min_by(|a, b| in_order(a, b)));
        let Some(first) = first else { return };

        let mut bug = Bug::new(BugId::of(&first.property, &first.fingerprint), &first.why);
        bug.runs = 1;
        bug.first_seed = Some(first.seed);
        bug.consequences.extend(violations.iter().map(|later| later.property.clone()));
        bug.consequences.remove(&first.property);
        self.add(bug);
    }

    pub(crate) fn merge(&mut self, other: Bugs) {
        other.0.into_iter().for_each(|bug| self.add(bug));
    }

    fn add(&mut self, mut bug: Bug) {
        if let Some(index) = self.0.iter().position(|known| known.id == bug.id) {
            let mut known = self.0.remove(index);
            if known.first_seed < bug.first_seed {
                std::mem::swap(&mut known, &mut bug);
            }
            bug.runs += known.runs;
            bug.consequences.append(&mut known.consequences);
        }

        let index = self.0.partition_point(|known| known.first_seed < bug.first_seed);
        self.0.insert(index, bug);
        self.0.truncate(MAX);
    }

    pub(crate) fn list(&self) -> Vec<Bug> {
        self.0.clone()
    }
}
