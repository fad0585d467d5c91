//! Follows the search of a test, ends it after a failure, and turns its judgement into the result of the test.

use super::known::note;
use crate::failures::FailureStore;
use scenarios::campaign::{Run, Watch};
use sim_core::judge::State;
use sim_core::summary::{PropertyTally, Summary};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

/// The number of seeds after which the search stops if one of them failed. Because batches are complete, the report
/// does not depend on the number of threads.
const SOON: u64 = 20;

pub(super) struct Watching<'a> {
    pub store: &'a FailureStore<'a>,
    /// The faults that have had an effect.
    pub felt: Mutex<BTreeSet<u32>>,
}

impl Watch for Watching<'_> {
    fn seen(&self, run: &Run<'_>) {
        self.store.see(run.case, run.outcome);
        let Ok(mut felt) = self.felt.lock() else { return };
        for planned in &run.case.plan.strikes {
            if run.outcome.no_effect.iter().all(|idle| idle.id != planned.id) {
                felt.insert(planned.id.fault);
            }
        }
    }
    fn unconfirmed(&self, run: &Run<'_>) {
        self.store.save_unconfirmed(run.case, run.outcome);
    }
    fn goes_on(&self) -> bool {
        self.store.all().is_empty()
    }
    fn batch(&self) -> u64 {
        SOON
    }
}

impl Watching<'_> {
    /// Panics unless each of these faults had an effect.
    pub fn require_effect(self, summary: &Summary, faults: &[String]) {
        let felt = self.felt.into_inner().unwrap_or_default();
        for (number, fault) in (1..).zip(faults).filter(|(number, _)| !felt.contains(number)) {
            if let Some(idle) = summary.no_effect.iter().find(|idle| idle.fault == Some(number)) {
                panic!("the fault `{fault}` had no effect in any run: {}", idle.why);
            }
        }
    }
}

/// After runs without a failure file: why the test fails anyway. It warns of claims that some runs leave open.
pub(super) fn objection(test: &str, summary: &Summary) -> Option<String> {
    for claim in summary.judgement().claims {
        let name = &claim.name;
        let why = &claim.why;
        match claim.state {
            State::Failed | State::Open if summary.expects("holds", name) => {
                return Some(format!(
                    "[expect] says that `{name}` holds, but no run could check it: {why}"
                ));
            }
            State::Failed => return Some(format!("expectation not met: {name} ({why})")),
            State::Undecided => return Some(format!("`{name}` is undecided: {why}")),
            State::Open => note(&format!("warning: no run of `{test}` checked `{name}`: {why}")),
            _ => {}
        }
    }

    // A promise holds as soon as one run has checked it, so say how many could not. The reason is that of the first.
    let mut unchecked: BTreeMap<(u64, &str), Vec<String>> = BTreeMap::new();
    for PropertyTally { property, promised, held, not_judged, why_not, .. } in &summary.properties {
        if *promised && *held > 0 && *not_judged > 0 {
            unchecked.entry((*not_judged, why_not)).or_default().push(format!("`{property}`"));
        }
    }
    for ((runs, why), properties) in unchecked {
        let (properties, all) = (reports::words::join(&properties), summary.seeds.run);
        note(&format!(
            "note: {runs} of {all} runs of `{test}` were not judged on {properties}. In the first, {why}."
        ));
    }
    None
}
