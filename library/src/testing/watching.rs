//! Follows the search of a test: it ends the search after a failure, and knows what no run has tried.

use crate::failures::FailureStore;
use scenarios::campaign::{Run, Watch};
use sim_core::outcome::Verdict;
use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::sync::Mutex;

/// The number of seeds after which the search stops if one of them failed. Because batches are complete, the report
/// does not depend on the number of threads.
const SOON: u64 = 20;

pub(super) struct Watching<'a> {
    pub store: &'a FailureStore<'a>,
    pub seen: Mutex<Seen>,
}

#[derive(Default)]
pub(super) struct Seen {
    has_failure: bool,
    /// The properties that have held in a run.
    held: BTreeSet<String>,
    /// Why promises were not judged, and why faults had no effect: each with the lowest seed.
    open: BTreeMap<String, (u64, String)>,
    idle: BTreeMap<u32, (u64, String)>,
    /// The faults that have had an effect.
    felt: BTreeSet<u32>,
}

fn keep_lowest<K: Ord>(all: &mut BTreeMap<K, (u64, String)>, key: K, seed: u64, why: &str) {
    if all.get(&key).is_none_or(|(lowest, _)| seed < *lowest) {
        all.insert(key, (seed, why.to_owned()));
    }
}

impl Watch for Watching<'_> {
    fn seen(&self, run: &Run<'_>) {
        let Run { case, outcome, .. } = *run;
        self.store.see(case, outcome);
        let Ok(mut seen) = self.seen.lock() else { return };
        seen.has_failure |= outcome.verdict() == Verdict::Broken;
        for one in &outcome.findings {
            if one.verdict == Verdict::Holds {
                seen.held.insert(one.property.clone());
            } else if one.promised {
                keep_lowest(&mut seen.open, one.property.clone(), outcome.seed, &one.why);
            }
        }
        for id in case.plan.strikes.iter().map(|planned| planned.id) {
            match outcome.no_effect.iter().find(|idle| idle.id == id) {
                Some(idle) => keep_lowest(&mut seen.idle, id.fault, outcome.seed, &idle.why),
                None => _ = seen.felt.insert(id.fault),
            }
        }
    }
    fn goes_on(&self) -> bool {
        self.seen.lock().is_ok_and(|seen| !seen.has_failure)
    }
    fn batch(&self) -> u64 {
        SOON
    }
}

impl Seen {
    /// After a search without a failure: panics unless these properties were judged and these faults had an effect,
    /// and warns of other promises that were not judged.
    pub fn require(&self, test: &str, holds: &[String], faults: &[String]) {
        if let Some(name) = holds.iter().find(|name| !self.held.contains(*name)) {
            panic!(
                "[expect] says that `{name}` holds, but no run could judge it; the command `run` shows why"
            );
        }
        for (number, fault) in (1..).zip(faults).filter(|(number, _)| !self.felt.contains(number)) {
            if let Some((_, why)) = self.idle.get(&number) {
                panic!("the fault `{fault}` had no effect in any run: {why}");
            }
        }
        for (name, (_, why)) in self.open.iter().filter(|(name, _)| !self.held.contains(*name)) {
            // Not `eprintln!`: a test that passes would hide the text.
            let _ = writeln!(
                std::io::stderr(),
                "warning: no run of `{test}` has judged `{name}`: {why}"
            );
        }
    }
}
