//! Faults that had no effect, over many runs.

use serde::{Deserialize, Serialize};
use sim_core::fault::FaultKind;
use sim_core::outcome::NoEffect;
use sim_core::summary::NoEffectSummary;
use std::collections::{BTreeMap, BTreeSet};

/// By fault, kind and reason.
pub(super) type Reasons = BTreeMap<u32, BTreeMap<FaultKind, BTreeMap<String, Counts>>>;

/// How often a fault had no effect, in how many seeds, and in how many of these a fault with a higher number had the
/// same kind and reason. It is a tuple because shares store it as a list, and earlier ones lack the last number.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Counts(u64, u64, #[serde(default)] u64);

/// Adds the faults of one run.
pub(super) fn add(all: &mut Reasons, faults: Vec<NoEffect>) {
    let mut run = Reasons::new();
    for NoEffect { id, kind, why } in faults {
        let reasons = run.entry(id.fault).or_default().entry(kind).or_default();
        let Counts(times, ..) = reasons.entry(why).or_insert(Counts(0, 1, 0));
        *times += 1;
    }

    let mut later = BTreeSet::new();
    for kinds in run.values_mut().rev() {
        for (kind, reasons) in kinds {
            for (why, Counts(.., shared)) in reasons {
                *shared = u64::from(!later.insert((*kind, why.clone())));
            }
        }
    }
    merge(all, run);
}

/// Adds the faults of other runs.
pub(super) fn merge(all: &mut Reasons, others: Reasons) {
    for (fault, kinds) in others {
        for (kind, reasons) in kinds {
            for (why, Counts(times, seeds, shared)) in reasons {
                let mine = all.entry(fault).or_default().entry(kind).or_default();
                let mine = mine.entry(why).or_default();
                *mine = Counts(mine.0 + times, mine.1 + seeds, mine.2 + shared);
            }
        }
    }
}

/// One entry for each reason and each fault of the scenario, whose ids are `written`. Random faults are counted
/// together.
pub(super) fn sum_up(all: &Reasons, written: &BTreeSet<u32>) -> Vec<NoEffectSummary> {
    let mut list = BTreeMap::<(bool, u32, FaultKind, &str), (u64, u64)>::new();
    for (fault, kinds) in all {
        let is_random = !written.contains(fault);
        let fault = if is_random { 0 } else { *fault };
        for (kind, reasons) in kinds {
            for (why, Counts(times, seeds, shared)) in reasons {
                // Random faults have the highest numbers, so only the last one of a seed counts it.
                let seeds = if is_random { seeds.saturating_sub(*shared) } else { *seeds };
                let sum = list.entry((is_random, fault, *kind, why)).or_default();
                *sum = (sum.0 + times, sum.1 + seeds);
            }
        }
    }
    let entry =
        |((is_random, fault, kind, why), (times, seeds)): ((bool, u32, FaultKind, &str), _)| {
            let fault = (!is_random).then_some(fault);
            NoEffectSummary { fault, kind, why: why.to_owned(), times, seeds }
        };
    list.into_iter().map(entry).collect()
}
