//! Gives each run of programs with log patterns the first seeds of its command, which can prove a pattern.
//!
//! A missing log line is a violation only if its pattern is right, and some lines appear only under certain faults. So
//! the verdict on one seed can depend on others. All runs ask the same seeds, so that it cannot depend on their order.

use super::{Case, Runner};
use harness::{OtherSeed, Services};
use std::ops::Range;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

/// If a pattern is mistyped, all these seeds run once more to find that out.
const MAX_SEEDS: usize = 32;

#[derive(Default)]
pub(super) struct Cache {
    /// The seeds of the whole command. Without them, those of the scenario count.
    seeds: OnceLock<Range<u64>>,
    has_patterns: OnceLock<bool>,
    last: Mutex<Option<Sampled>>,
}

/// The other seeds of a case, with the seeds and the start that they were made for.
struct Sampled {
    seeds: Range<u64>,
    start: sim_core::Span,
    others: Arc<[OtherSeed]>,
}

impl Runner<'_> {
    /// Says which seeds the whole command runs, including those of other shards. Only the first call counts.
    pub(crate) fn set_seeds_of_command(&self, seeds: Range<u64>) {
        let _ = self.other_seeds.seeds.set(seeds);
    }

    /// Adds the other seeds to a case. `start` is the time that the servers need to start.
    pub(super) fn add_other_seeds(&self, case: &mut Case<'_>, start: sim_core::Span) {
        let cache = &self.other_seeds;
        let has_patterns = || Services::of(self.protocol, &self.options).has_patterns;
        if !*cache.has_patterns.get_or_init(has_patterns) {
            return;
        }

        let seeds = cache.seeds.get().cloned().unwrap_or_else(|| self.scenario.own_seeds());
        let mut last = cache.last.lock().unwrap_or_else(PoisonError::into_inner);
        last.take_if(|known| known.seeds != seeds || known.start != start);

        let sampled = last.get_or_insert_with(|| {
            let mut others = Vec::new();
            for seed in seeds.clone().take(MAX_SEEDS) {
                let mut other = self.sample_case(seed);
                self.move_behind_start(&mut other, start);
                others.push(OtherSeed { seed, nodes: other.nodes, plan: other.plan });
            }
            Sampled { seeds, start, others: others.into() }
        });
        case.foreign.other_seeds = sampled.others.clone();
    }
}
