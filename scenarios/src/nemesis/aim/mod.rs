//! Faults that wait for a *moment* of the system, such as the sending of a vote. The time between a vote and its
//! decision lasts milliseconds, so a fault that comes by the clock rarely meets it.
//!
//! A probe shows the moments. Each of them forms *pairs* with the faults that can matter there. The seeds that aim take
//! these pairs in turn, so the number of a seed decides which ones it tries, and no seed depends on another. Such a run
//! has few other faults, because they would keep the system from reaching the moment.

mod episode;
mod moments;
mod pairs;

pub use moments::Moments;
pub use pairs::Aims;

use super::draft::{Draft, Setup};
use super::{MAX, percent};
use crate::format::FaultKinds;
use episode::Episodes;
use moments::Occurs;
use pairs::{Action, Pair, Turn};
use sim_core::fault::FaultKind::{Crash, Kill, TornCrash};
use sim_core::fault::{Disturbs, Fault, FaultKind, Lasts, Target};
use sim_core::{NodeId, Rng, Span, Time};

/// Which of each ten seeds aim. Real servers have further schedules in the others.
pub(super) const SEEDS: &[u64] = &[5, 6, 7, 8, 9];
pub(super) const SEEDS_OF_SERVERS: &[u64] = &[4, 5, 9];
/// Those schedules would come too late for servers whose work is over right after their start.
const SEEDS_OF_ONE_CHANCE: &[u64] = &[2, 3, 4, 5, 6, 7, 8, 9];

/// Runs a system to learn about it. Each answer is computed once, when a seed first needs it.
pub trait Probe {
    /// The moments of the system.
    fn moments(&self) -> &Moments;
    /// The programs of each real server that has several.
    fn programs(&self) -> &[(NodeId, String)];
}

impl Setup<'_> {
    /// The first of these kinds that aimed faults may use. They include cuts even if these have a rhythm of their own.
    pub(super) fn first_to_aim(&self, kinds: &[FaultKind]) -> Option<FaultKind> {
        let is_allowed = |kind: &FaultKind| {
            self.allowed.contains(kind) || *kind == FaultKind::Cut && self.partitions.is_some()
        };
        kinds.iter().copied().find(is_allowed)
    }

    /// Whether the scenario lets its faults aim.
    pub(super) fn wants_aim(&self) -> bool {
        let nemesis = self.nemesis;
        match self.cluster.words.info().adapter.has_unknown_messages() {
            true => nemesis.aim.unwrap_or(nemesis.swarm && nemesis.moments.is_empty()),
            false => nemesis.swarm,
        }
    }

    pub(super) fn has_pairs(&self) -> bool {
        self.probe.is_some_and(|probe| !probe.moments().pairs(self).is_empty())
    }

    pub(super) fn works_once(&self) -> bool {
        self.probe.is_some_and(|probe| probe.moments().occur_once())
    }

    /// Whether the nodes have rare choices, and the scenario leaves the kinds of fault open.
    pub(super) fn has_rare_choices(&self) -> bool {
        self.nemesis.swarm
            && self.cluster.words.info().has_marks()
            && !matches!(self.nemesis.kinds, FaultKinds::These(_))
            && !self.nemesis.except.contains(&FaultKind::RareChoice)
            && self.probe.is_some_and(|probe| !probe.moments().rare_choices.is_empty())
    }
}

impl Draft<'_> {
    /// Replaces the faults of a seed by those of its pairs.
    pub(super) fn aim(&mut self, rng: &mut Rng) {
        let setup = self.setup;
        let Some(moments) = setup.probe.map(Probe::moments) else { return };
        let mut pairs = moments.pairs(setup);
        self.aims = Aims::among(&pairs);
        pairs.retain(|pair| pair.moment.occurs != Occurs::BeforeFaults);
        if pairs.is_empty() {
            return;
        }

        let seeds = match (setup.has_servers(), moments.occur_once()) {
            (false, _) => SEEDS,
            (true, false) => SEEDS_OF_SERVERS,
            (true, true) => SEEDS_OF_ONE_CHANCE,
        };
        let earlier = seeds.iter().filter(|digit| **digit < self.seed % 10).count();
        let turn = (self.seed / 10 % 100_000) as usize * seeds.len() + earlier;
        self.keep_background(rng);

        // Without a reaction of the system, go by the usual length of a fault.
        let usual = setup.nemesis.lasts;
        let reaction =
            moments.reaction.unwrap_or(Span(usual.to.0 / 4)).max(usual.from).min(setup.part(15));
        let mut episodes = Episodes {
            draft: self,
            rng,
            reaction,
            window: None,
            crashes: &[Crash, Crash, TornCrash, Kill],
        };

        // What occurs only at the start has one chance in each run.
        let (once, repeated): (Vec<_>, Vec<_>) =
            pairs.iter().copied().partition(|pair| pair.moment.occurs == Occurs::AtStart);
        let mut at = Time::ZERO;
        if !once.is_empty() {
            let mut chain = vec![once[turn % once.len()]];
            if turn >= once.len() && episodes.rng.below(2) == 0 {
                chain.push(once[episodes.rng.index(once.len())]);
            }
            for pair in chain {
                at = at.max(Time::ZERO + episodes.add(Time::ZERO, &[pair]));
            }
        }
        if !repeated.is_empty() {
            // Servers have too few episodes to spend one on their first election.
            if setup.has_servers() {
                at = at.max(Time::ZERO + setup.part(moments::CALM));
            }
            episodes.repeat(at, &repeated, turn);
        }
    }

    /// Removes the faults that would disturb the aimed ones. Byzantine nodes and drifting clocks stay, because many
    /// mistakes need them too. Some seeds also keep the faults that stop no node.
    fn keep_background(&mut self, rng: &mut Rng) {
        let keeps_mild = !self.has_servers() && rng.below(3) == 0;
        self.faults.retain(|planned| {
            let kind = planned.fault.kind();
            let is_mild = !kind.takes_down() && kind.disturbs() != Disturbs::Links;
            kind.is_lie() || kind == FaultKind::ClockDrift || keeps_mild && is_mild
        });
    }

    /// Turns on some of the rare choices, each at one node or at all.
    pub(super) fn rare_choices(&mut self, rng: &mut Rng) {
        let Some(probe) = self.setup.probe else { return };
        let names = &probe.moments().rare_choices;
        let sure = rng.index(names.len());
        for (index, own) in names.iter().enumerate() {
            if index != sure && rng.below(2) == 0 {
                continue;
            }
            let mut fault = FaultKind::RareChoice.fault();
            if let Fault::RareChoice { nodes, name, rate, .. } = &mut fault {
                nodes.push(if rng.below(4) == 0 { self.node(rng) } else { Target::All });
                (*name, *rate) = (Some(own.clone()), percent(10..=60, rng));
            }
            self.add(Time::ZERO, None, fault, Lasts::UntilHealed);
        }
    }
}

impl Episodes<'_, '_> {
    /// Fills a run with episodes, from `at` on. They go round the pairs that have this turn.
    fn repeat(&mut self, mut at: Time, pairs: &[Pair<'_>], turn: usize) {
        let has_servers = self.draft.has_servers();
        let Turn { own, is_new } = Turn::of(pairs, turn, has_servers);

        if own[0].action.is_brief() && !has_servers {
            self.prepare_brief(own[0].action);
        }

        // A few long faults would take most of the time from the brief ones.
        let mut partners = pairs.to_vec();
        if own[0].action.is_brief() && self.rng.below(3) > 0 {
            partners.retain(|pair| {
                pair.action.is_brief() && matches!(pair.moment.occurs, Occurs::Steadily { .. })
            });
        }
        partners.extend(&own);

        // The pause between episodes, in percent of the reaction time. A real server needs that time to start, and a
        // single node can restart often without stopping the others.
        let pause = match own[0].action {
            _ if has_servers => 60,
            Action::Restart => [5, 10, 30][self.rng.index(3)],
            _ => [10, 30, 50][self.rng.index(3)],
        };
        let end = Time::ZERO + self.draft.cluster.duration;

        for (index, &pair) in own.iter().cycle().enumerate() {
            at = at + self.reactions(pause / 2, pause * 2);
            if at >= end || self.draft.faults.len() >= MAX {
                return;
            }

            // A new pair first occurs alone, which takes a real server a whole run. Later it begins chains.
            let is_alone =
                is_new && (index < own.len() || has_servers) || self.draft.nemesis.at_once == 1;
            let mut chain = vec![pair];
            while !is_alone && chain.len() < 3 && self.rng.below(5) < 2 {
                chain.push(partners[self.rng.index(partners.len())]);
            }
            at = at + self.add(at, &chain);
        }
    }
}
