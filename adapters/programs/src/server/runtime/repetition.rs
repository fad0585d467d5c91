//! Which runs must show that the programs have no other source of randomness than the seed. They run once more, cold.

use crate::server::spec::options::Options;
use crate::session::{SESSION, lock, worker};
use harness::fingerprint::fingerprint;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::sorted::VecMap;
use std::cell::Cell;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

/// What a thread needs to repeat its last run.
#[derive(Default)]
pub(crate) struct Repetition {
    /// The digest of the run that is being repeated.
    expected: Cell<Option<u64>>,
    /// The seed of the last result, if the last execution was its own.
    pub(super) last_seed: Cell<Option<u64>>,
}

#[derive(Default)]
pub(crate) struct Proofs {
    has_run: AtomicBool,
    /// The lowest seed of each fingerprint, which is the one that reports show.
    failures: Mutex<VecMap<String, u64>>,
    is_unsteady: AtomicBool,
}

impl Proofs {
    /// The proofs of all runs with these options.
    pub(crate) fn of(options: &Options) -> Arc<Proofs> {
        let mut all = lock(&SESSION.servers.proofs);
        if let Some((_, proofs)) = all.iter().find(|(known, _)| known == options) {
            return proofs.clone();
        }
        let proofs = Arc::<Proofs>::default();
        all.push((options.clone(), proofs.clone()));
        proofs
    }

    /// True for the first run, and for the first failure of each fingerprint.
    pub(crate) fn must_repeat(&self, outcome: &Outcome) -> bool {
        let mut known = self.failures.lock().unwrap_or_else(PoisonError::into_inner);
        let mut must = !self.has_run.swap(true, Ordering::Relaxed) || self.is_unsteady();
        let mut is_shown = must;
        for finding in outcome.findings.iter().filter(|finding| finding.verdict >= Verdict::Unknown)
        {
            let print = fingerprint(&finding.property, &finding.why());
            if known.get(&print).is_none_or(|lowest| outcome.seed < *lowest) {
                known.insert(print, outcome.seed);
                (must, is_shown) = (must || finding.verdict == Verdict::Broken, true);
            }
        }

        if is_shown {
            crate::launch::tape::keep_last();
        }
        worker().repetition.expected.set(must.then_some(outcome.digest));
        must
    }

    /// Whether the next cold run of this thread repeats its last run.
    pub(crate) fn is_due() -> bool {
        worker().repetition.expected.get().is_some()
    }

    /// For the run that follows `must_repeat`.
    pub(crate) fn on_cold_run(&self, outcome: &Outcome) {
        if worker().repetition.expected.take().is_some_and(|digest| digest != outcome.digest) {
            self.is_unsteady.store(true, Ordering::Relaxed);
        }
    }

    /// Whether two runs of a seed have differed. A tape would hide that.
    pub(crate) fn is_unsteady(&self) -> bool {
        self.is_unsteady.load(Ordering::Relaxed)
    }
}
