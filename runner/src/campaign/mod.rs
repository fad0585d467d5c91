//! A campaign: a search for failures, which runs scenarios over many seeds.
//!
//! Seeds are divided into fixed ranges of [`RANGE`]. Ranges are independent, so several machines can share a campaign
//! ([`Division`]). Within a range, seeds run in batches on all cores. The result depends only on the arguments of the
//! campaign and on where it was stopped, between batches or within one.
//!
//! - **Uniform** search draws every seed anew.
//! - **Guided** search changes the inputs whose runs reached most states ([`sim_core::reach`], `mutate`). At the end of
//!   a range it forgets them.

pub mod corpus;
mod mutate;
pub mod share;

use crate::run::{Case, Extras, Runner};
use crate::summarize::SummaryBuilder;
use corpus::{Corpus, CorpusEntry, Input};
use rayon::prelude::*;
use scenarios::format::Scenario;
use serde::{Deserialize, Serialize};
use sim_core::outcome::Outcome;
use std::collections::BTreeSet;
use std::iter::StepBy;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

/// The number of seeds in a range. Only seeds of one range influence each other.
pub const RANGE: u64 = 500;
/// The end of the seeds of a campaign that only its time limits.
pub const ENDLESS: u64 = u64::MAX / 2;
/// The number of runs after which a guided search evaluates the results.
const BATCH: u64 = 20;
/// The number of seeds in the first turn of each target, if a uniform search has several.
const FIRST_TURN: u64 = 2;

/// How the inputs of runs are chosen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Search {
    /// Each input is drawn from its seed. This is the default: guided search needs about as many runs, and a seed alone
    /// names the run.
    #[default]
    Uniform,
    /// Inputs whose runs reached most are changed. A scenario that names its own faults, or has no nemesis, is searched
    /// uniformly, because changed faults would not match it.
    Guided,
}

impl Search {
    /// Its name in reports.
    pub fn name(self) -> &'static str {
        match self {
            Search::Uniform => "uniform",
            Search::Guided => "guided",
        }
    }

    /// The finest division that gives the same result as one machine.
    pub fn division(self) -> Division {
        match self {
            Search::Uniform => Division::Seeds,
            Search::Guided => Division::Ranges,
        }
    }
}

/// How N shares divide the seeds of a campaign.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Division {
    /// Each share takes every Nth range of [`RANGE`] seeds.
    #[default]
    Ranges,
    /// Each share takes every Nth seed, so that a few slow seeds use all machines.
    Seeds,
}

/// The seeds of a campaign to run. Several machines may share a campaign.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Portion {
    /// All seeds of the campaign.
    pub seeds: Range<u64>,
    /// The number of this share, from 0.
    pub shard: u64,
    /// The number of shares; at least 1.
    pub shards: u64,
}

impl Portion {
    /// The whole campaign on one machine.
    pub fn whole(seeds: Range<u64>) -> Portion {
        Portion { seeds, shard: 0, shards: 1 }
    }

    /// The ranges of this share.
    pub fn ranges(&self) -> impl Iterator<Item = Range<u64>> + use<> {
        let Portion { shard, shards, .. } = *self;
        self.blocks(RANGE).filter(move |range| range.start / RANGE % shards.max(1) == shard)
    }

    /// The number of seeds in the ranges of this share.
    pub fn count(&self) -> u64 {
        self.count_by(Division::Ranges)
    }

    /// The number of seeds in this share.
    pub fn count_by(&self, division: Division) -> u64 {
        self.rounds(division).map(|seeds| seeds.size_hint().0 as u64).sum()
    }

    /// The seeds of this share, at most [`RANGE`] at a time.
    fn rounds(&self, division: Division) -> Box<dyn Iterator<Item = StepBy<Range<u64>>>> {
        let shard = self.shard;
        let shards = self.shards.max(1);
        match division {
            Division::Ranges => Box::new(self.ranges().map(|range| range.step_by(1))),

            // A seed belongs to this shard if `seed % shards == shard`. Skip to the first such seed of each block.
            Division::Seeds => Box::new(self.blocks(RANGE * shards).map(move |block| {
                let skipped = (shard + shards - block.start % shards) % shards;
                (block.start.saturating_add(skipped)..block.end).step_by(shards as usize)
            })),
        }
    }

    /// All seeds of the campaign, cut at the multiples of `size`.
    fn blocks(&self, size: u64) -> impl Iterator<Item = Range<u64>> + use<> {
        let Range { start, end } = self.seeds;
        let blocks = start / size..end.div_ceil(size);
        blocks.map(move |at| (at * size).max(start)..(at + 1).saturating_mul(size).min(end))
    }
}

/// One run of a campaign.
pub struct Run<'a> {
    /// The index of its target in the campaign.
    pub target: usize,
    /// The seed of the campaign that led to this run.
    pub number: u64,
    /// The input of the run.
    pub case: &'a Case<'a>,
    /// The outcome. Its seed is that of the campaign.
    pub outcome: &'a Outcome,
}

/// Receives the runs of a campaign, and can stop it.
pub trait Watch: Sync {
    /// Called after each run, from any thread and in any order.
    fn seen(&self, run: &Run<'_>);
    /// Called before [`seen`](Watch::seen) if a second run must confirm the result, before that run starts.
    fn unconfirmed(&self, _run: &Run<'_>) {}
    /// Whether the campaign continues; called between batches.
    fn goes_on(&self) -> bool {
        true
    }
    /// Whether runs that have not ended are left out, so that the campaign stops at once.
    fn is_stopped(&self) -> bool {
        false
    }
    /// The number of seeds in a batch of a uniform search. At the end of a batch, all cores wait for the last run.
    fn batch(&self) -> u64 {
        RANGE
    }
}

/// The results of a target.
#[derive(Default)]
pub struct SearchResult {
    /// The results of its runs.
    pub collected: SummaryBuilder,
    /// The first seed that did not run completely, if the campaign was stopped.
    pub cut: Option<u64>,
    /// The number of runs from this seed on that are included.
    pub after_cut: u64,
    /// The seed from which another campaign can continue, so that none is left out.
    pub next: u64,
    /// Inputs that reached a state first in the campaign, the newest last.
    pub kept: Vec<CorpusEntry>,
}

/// One protocol in one scenario, with its seeds.
pub struct Target<'a> {
    /// The protocol in its scenario.
    pub course: Runner<'a>,
    /// The seeds.
    pub portion: Portion,
    /// Inputs that reached new states in earlier campaigns.
    pub known: Vec<CorpusEntry>,
}

/// Runs a campaign: range by range, with all targets in turn. After each range of a target, `told` gets the results so
/// far.
pub fn run(
    targets: &[Target<'_>],
    search: Search,
    watch: &dyn Watch,
    told: &mut dyn FnMut(usize, &SearchResult),
) -> Vec<SearchResult> {
    run_divided(targets, search, Division::Ranges, watch, told)
}

/// Like [`run`], for shares that divide the seeds in this way.
pub fn run_divided(
    targets: &[Target<'_>],
    search: Search,
    division: Division,
    watch: &dyn Watch,
    report: &mut dyn FnMut(usize, &SearchResult),
) -> Vec<SearchResult> {
    let mut results: Vec<SearchResult> = targets.iter().map(|_| SearchResult::default()).collect();
    for target in targets {
        target.course.set_seeds_of_command(target.portion.seeds.clone());
    }

    // Keep the first turns short, so that a time limit leaves out no target. A guided search needs whole ranges.
    let starts_short = division == Division::Seeds && targets.len() > 1;
    let first_turn = if starts_short { FIRST_TURN } else { RANGE };
    let mut turns_left: Vec<_> =
        targets.iter().map(|target| turns(target.portion.rounds(division), first_turn)).collect();

    // Let the targets take turns, until each has run all its seeds or was stopped.
    loop {
        let mut has_run = false;
        for (index, (target, result)) in targets.iter().zip(&mut results).enumerate() {
            let was_stopped = result.cut.is_some();
            if was_stopped {
                continue;
            }
            let Some(seeds) = turns_left[index].next() else { continue };

            result.cut = Hunt::new(index, target, search, watch).round(&seeds, result);
            result.next = result
                .cut
                .or(seeds.last().map(|last| last.saturating_add(1)))
                .unwrap_or(result.next);
            report(index, result);
            has_run = true;
        }
        if !has_run {
            return results;
        }
    }
}

/// Cuts the first rounds into turns. The first has at most `size` seeds, and this limit doubles with each turn.
fn turns(
    rounds: impl Iterator<Item = StepBy<Range<u64>>>,
    mut size: u64,
) -> impl Iterator<Item = Vec<u64>> {
    rounds.flat_map(move |mut seeds| {
        let mut turns = Vec::new();
        while seeds.size_hint().0 > 0 {
            turns.push(Vec::from_iter(seeds.by_ref().take(size as usize)));
            size = RANGE.min(size * 2);
        }
        turns
    })
}

/// The search of one scenario over one range of seeds.
struct Hunt<'a> {
    index: usize,
    runner: &'a Runner<'a>,
    search: Search,
    corpus: Corpus,
    watch: &'a dyn Watch,
    /// The search ends after the first seed with a test that cannot pass.
    last: AtomicU64,
}

/// The input and the result of a run, and the planted bugs that did not act in it.
type Ran = (Input, Outcome, BTreeSet<String>);

/// The number of inputs that a target keeps for later campaigns.
const KEPT: usize = 1_000;

impl<'a> Hunt<'a> {
    /// Prepares one turn of the target at this index.
    fn new(index: usize, target: &'a Target<'a>, search: Search, watch: &'a dyn Watch) -> Self {
        // A guided search changes the faults, so it is only for scenarios whose faults are all random.
        let Scenario { faults, nemesis, .. } = target.course.scenario;
        let has_only_random_faults = faults.is_empty() && nemesis.is_some();
        Hunt {
            index,
            runner: &target.course,
            search: if has_only_random_faults { search } else { Search::Uniform },
            corpus: Corpus::new(&target.known),
            watch,
            last: u64::MAX.into(),
        }
    }

    /// Runs the seeds in batches. Returns the first that did not run completely, if the campaign was stopped.
    fn round(&mut self, mut seeds: &[u64], result: &mut SearchResult) -> Option<u64> {
        while let Some(&next_seed) = seeds.first() {
            if !self.watch.goes_on() {
                return Some(next_seed);
            }

            let size = match self.search {
                Search::Uniform => self.watch.batch(),
                Search::Guided => BATCH,
            };
            let (batch, later) = seeds.split_at(size.clamp(1, seeds.len() as u64) as usize);
            seeds = later;

            let runs = self.batch(batch);
            if let Some(cut) = self.add_batch(runs, result) {
                return Some(cut);
            }
        }
        None
    }

    /// Adds the runs of a batch to the result. Returns the first seed that did not run completely.
    fn add_batch(
        &mut self,
        runs: Vec<(u64, Option<Ran>)>,
        result: &mut SearchResult,
    ) -> Option<u64> {
        // A run that was stopped after its violation counts, but its seed may have further violations.
        let is_whole =
            |run: &Option<Ran>| run.as_ref().is_some_and(|(_, outcome, _)| !outcome.is_cut_short);
        let cut = runs.iter().find(|(_, run)| !is_whole(run)).map(|(seed, _)| *seed);

        // Add the results in the order of the seeds, and keep the inputs that have reached new states.
        for (seed, run) in runs {
            let Some((input, outcome, bugs_without_effect)) = run else { continue };
            result.after_cut += u64::from(cut.is_some_and(|cut| seed >= cut));
            let found = self.corpus.take(input, &outcome);
            result.kept.extend(found.filter(|found| result.collected.is_new(&found.states)));
            let expect = self.runner.expect(outcome.nodes);
            result.collected.add_run(outcome, bugs_without_effect, &expect);
        }

        let surplus = result.kept.len().saturating_sub(KEPT);
        result.kept.drain(..surplus);
        cut
    }

    /// Runs a batch and returns the outcome of each seed in order. The seeds also start in this order, for any number
    /// of cores, so that few runs after a stop are wasted.
    fn batch(&self, seeds: &[u64]) -> Vec<(u64, Option<Ran>)> {
        let next = AtomicUsize::new(0);
        let is_useful = |number: u64| number <= self.last.load(Ordering::Relaxed);
        let ran = (0..seeds.len()).into_par_iter().with_max_len(1).map(|_| {
            let number = seeds[next.fetch_add(1, Ordering::Relaxed)];
            (number, if is_useful(number) { self.one(number) } else { None })
        });
        let mut ran: Vec<_> = ran.collect();
        for (number, ran) in &mut ran {
            ran.take_if(|_| !is_useful(*number));
        }
        ran.sort_unstable_by_key(|(number, _)| *number);
        ran
    }

    fn one(&self, number: u64) -> Option<Ran> {
        if self.watch.is_stopped() {
            return None;
        }

        let case = match self.search {
            Search::Uniform => self.runner.case(number),
            Search::Guided => self.corpus.next(self.runner, number),
        };

        let monitor = &WatchedRun { watch: self.watch, target: self.index, number, case: &case };
        let extras = Extras { coverage: true, ..Extras::confirmed() };
        let mut outcome = self.runner.run_case(&case, extras, monitor).outcome;
        if !self.runner.is_result(&outcome) {
            return None;
        }
        outcome.seed = number;

        if outcome.program.has_unfit_test {
            self.last.fetch_min(number, Ordering::Relaxed);
        }
        self.watch.seen(&Run { target: self.index, number, case: &case, outcome: &outcome });
        let bugs_without_effect =
            self.runner.bugs_without_effect(&case, &outcome, &|_| self.watch.is_stopped());
        Some((Input::of(case), outcome, bugs_without_effect))
    }
}

/// The monitor of one run of a campaign.
struct WatchedRun<'a> {
    watch: &'a dyn Watch,
    target: usize,
    number: u64,
    case: &'a Case<'a>,
}

impl harness::Monitor for WatchedRun<'_> {
    fn is_cancelled(&self, _: sim_core::Time) -> bool {
        self.watch.is_stopped()
    }

    fn on_unconfirmed(&self, outcome: &Outcome) {
        let WatchedRun { watch, target, number, case } = *self;
        watch.unconfirmed(&Run { target, number, case, outcome });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_together_are_the_whole() {
        let seeds = 130..2_345;
        let whole: Vec<u64> = Portion::whole(seeds.clone()).ranges().flatten().collect();
        assert_eq!(whole, seeds.clone().collect::<Vec<_>>());
        let mut shared: Vec<u64> = (0..4)
            .flat_map(|shard| Portion { seeds: seeds.clone(), shard, shards: 4 }.ranges().flatten())
            .collect();
        shared.sort_unstable();
        assert_eq!(shared, whole);
    }

    #[test]
    fn shares_by_seeds_have_each_seed_once_and_equal_sizes() {
        for seeds in [0..200, 130..9_345, 7..9, u64::MAX - 700..u64::MAX] {
            for shards in [1, 3, 4, 64] {
                let mut all = Vec::new();
                let mut sizes = Vec::new();
                for shard in 0..shards {
                    let portion = Portion { seeds: seeds.clone(), shard, shards };
                    let own = Vec::from_iter(portion.rounds(Division::Seeds).flatten());
                    assert_eq!(portion.count_by(Division::Seeds), own.len() as u64);
                    sizes.push(own.len());
                    all.extend(own);
                }
                all.sort_unstable();
                sizes.sort_unstable();
                assert_eq!(all, Vec::from_iter(seeds.clone()), "{shards} shares");
                assert!(sizes[sizes.len() - 1] - sizes[0] <= 1, "{sizes:?}");
            }
        }
    }
}
