//! Which runs must show that the programs have no other source of randomness than the seed. They run once more, cold.

use crate::server::spec::options::Options;
use common::fingerprint::fingerprint;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::sorted::VecMap;
use std::cell::Cell;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

thread_local! {
    /// The digest of the run that is being repeated.
    static EXPECTED: Cell<Option<u64>> = const { Cell::new(None) };
}

#[derive(Default)]
pub struct Proofs {
    has_run: AtomicBool,
    /// The lowest seed of each fingerprint, which is the one that reports show.
    failures: Mutex<VecMap<String, u64>>,
    is_unsteady: AtomicBool,
}

static ALL: Mutex<Vec<(Options, Arc<Proofs>)>> = Mutex::new(Vec::new());

impl Proofs {
    /// Those of all runs with these options.
    pub fn of(options: &Options) -> Arc<Proofs> {
        let mut all = ALL.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, proofs)) = all.iter().find(|(known, _)| known == options) {
            return proofs.clone();
        }
        let proofs = Arc::<Proofs>::default();
        all.push((options.clone(), proofs.clone()));
        proofs
    }

    /// True for the first run, and for the first failure of each fingerprint.
    pub fn must_repeat(&self, outcome: &Outcome) -> bool {
        let mut known = self.failures.lock().unwrap_or_else(PoisonError::into_inner);
        let mut must = !self.has_run.swap(true, Ordering::Relaxed) || self.is_unsteady();
        let mut is_shown = must;
        for finding in outcome.findings.iter().filter(|one| one.verdict >= Verdict::Unknown) {
            let print = fingerprint(&finding.property, &finding.why);
            if known.get(&print).is_none_or(|lowest| outcome.seed < *lowest) {
                known.insert(print, outcome.seed);
                (must, is_shown) = (must || finding.verdict == Verdict::Broken, true);
            }
        }
        if is_shown {
            crate::launch::tape::keep_last();
        }
        EXPECTED.set(must.then_some(outcome.digest));
        must
    }

    /// Whether the next cold run of this thread repeats its last run.
    pub fn is_due() -> bool {
        EXPECTED.get().is_some()
    }

    /// For the run that follows `must_repeat`.
    pub fn see_cold_run(&self, outcome: &Outcome) {
        if EXPECTED.take().is_some_and(|digest| digest != outcome.digest) {
            self.is_unsteady.store(true, Ordering::Relaxed);
        }
    }

    /// Whether two runs of a seed have differed. A tape would hide that.
    pub fn is_unsteady(&self) -> bool {
        self.is_unsteady.load(Ordering::Relaxed)
    }
}
