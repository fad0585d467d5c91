//! A campaign: a search for failures, which runs scenarios over many seeds.
//!
//! Seeds are divided into fixed ranges of [`RANGE`]. Ranges are independent, so several machines can share a campaign:
//! each takes every Nth range. Within a range, seeds run in batches on all cores. The result depends only on the
//! arguments of the campaign and on where it was stopped, between batches or within one.
//!
//! - **Uniform** search draws every seed anew.
//! - **Guided** search changes the inputs whose runs reached most states ([`sim_core::reach`], `mutate`). At the end of
//!   a range it forgets them.

pub mod corpus;
mod mutate;
pub mod share;

use crate::format::Scenario;
use crate::run::{Case, Extras, Runner};
use crate::tally::Collector;
use corpus::{Corpus, CorpusEntry, Input};
use rayon::prelude::*;
use serde::{Deserialize, Serialize};
use sim_core::outcome::Outcome;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

/// The number of seeds in a range. Only seeds of one range influence each other.
pub const RANGE: u64 = 500;
/// The number of runs after which a guided search evaluates the results.
const BATCH: u64 = 20;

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
        let Portion { seeds: Range { start, end }, shard, shards } = self.clone();
        let first = start / RANGE;
        let last = end.div_ceil(RANGE);
        let ours = (first..last).filter(move |range| range % shards.max(1) == shard);
        ours.map(move |range| (range * RANGE).max(start)..((range + 1) * RANGE).min(end))
    }

    /// The number of seeds in this share.
    pub fn count(&self) -> u64 {
        self.ranges().map(|range| range.end - range.start).sum()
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
pub struct Harvest {
    /// The results of its runs.
    pub collected: Collector,
    /// The first seed that did not run completely, if the campaign was stopped.
    pub cut: Option<u64>,
    /// The number of later seeds that did run.
    pub after_cut: u64,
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
    told: &mut dyn FnMut(usize, &Harvest),
) -> Vec<Harvest> {
    let mut harvests: Vec<Harvest> = targets.iter().map(|_| Harvest::default()).collect();
    let mut left: Vec<_> = targets.iter().map(|target| target.portion.ranges()).collect();
    loop {
        let mut goes_on = false;
        for (place, (target, harvest)) in targets.iter().zip(&mut harvests).enumerate() {
            if harvest.cut.is_some() {
                continue;
            }
            let Some(range) = left[place].next() else { continue };
            goes_on = true;
            let corpus = Corpus::new(&target.known);
            let Scenario { faults, nemesis, .. } = target.course.scenario;
            let search = match faults.is_empty() && nemesis.is_some() {
                true => search,
                false => Search::Uniform,
            };
            let mut hunt = Hunt { place, runner: &target.course, search, corpus, watch };
            harvest.cut = hunt.range(range, harvest);
            told(place, harvest);
        }
        if !goes_on {
            return harvests;
        }
    }
}

/// One target in one range.
struct Hunt<'a> {
    place: usize,
    runner: &'a Runner<'a>,
    search: Search,
    corpus: Corpus,
    watch: &'a dyn Watch,
}

/// The number of inputs that a target keeps for later campaigns.
const KEPT: usize = 1_000;

impl Hunt<'_> {
    /// Runs a range. Returns the first seed that did not run completely, if the campaign was stopped.
    fn range(&mut self, range: Range<u64>, harvest: &mut Harvest) -> Option<u64> {
        let mut at = range.start;
        while at < range.end {
            if !self.watch.goes_on() {
                return Some(at);
            }
            let batch = match self.search {
                Search::Uniform => self.watch.batch(),
                Search::Guided => BATCH,
            };
            let batch = at..(at + batch.max(1)).min(range.end);
            at = batch.end;
            let ran = self.batch(batch);
            let cut = ran.iter().find(|(_, ran)| ran.is_none()).map(|(number, _)| *number);
            for (number, (input, outcome)) in
                ran.into_iter().filter_map(|(number, ran)| Some((number, ran?)))
            {
                harvest.after_cut += u64::from(cut.is_some_and(|cut| number > cut));
                let found = self.corpus.take(input, &outcome);
                harvest.kept.extend(found.filter(|found| harvest.collected.is_new(&found.states)));
                let expect = self.runner.expect(outcome.nodes);
                harvest.collected.add(outcome, &expect);
            }
            let kept = harvest.kept.len();
            harvest.kept.drain(..kept.saturating_sub(KEPT));
            if cut.is_some() {
                return cut;
            }
        }
        None
    }

    /// Runs a batch and returns the outcome of each seed in order. The seeds also start in this order, for any number
    /// of cores, so that few runs after a stop are wasted.
    fn batch(&self, seeds: Range<u64>) -> Vec<(u64, Option<(Input, Outcome)>)> {
        let next = AtomicU64::new(seeds.start);
        let ran =
            (0..(seeds.end - seeds.start) as usize).into_par_iter().with_max_len(1).map(|_| {
                let number = next.fetch_add(1, Ordering::Relaxed);
                (number, self.one(number))
            });
        let mut ran: Vec<_> = ran.collect();
        ran.sort_unstable_by_key(|(number, _)| *number);
        ran
    }

    fn one(&self, number: u64) -> Option<(Input, Outcome)> {
        if self.watch.is_stopped() {
            return None;
        }
        let case = match self.search {
            Search::Uniform => self.runner.case(number),
            Search::Guided => self.corpus.next(self.runner, number),
        };
        let extras = Extras { reach: true, ..Extras::default() };
        let mut outcome =
            self.runner.run_unless(&case, extras, &|| self.watch.is_stopped())?.outcome;
        outcome.seed = number;
        self.watch.seen(&Run { target: self.place, number, case: &case, outcome: &outcome });
        Some((Input::of(case), outcome))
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
}
