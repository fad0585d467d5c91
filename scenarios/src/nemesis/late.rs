//! Faults for periodic jobs, which begin only after a usual run has ended.
//!
//! Most periods divide a minute, and the wall clocks of an application start a minute before midnight. So one time for
//! faults, around 60 s, meets them all. A job runs only once in it, and a later restart would hide a job that has
//! stopped. A seed therefore tries one action, and restarts nothing else.

use super::draft::{Draft, Setup, fault_of};
use super::profile::BLOCK;
use super::requests::Action;
use sim_core::fault::FaultKind::{
    self, Crash, Cut, Freeze, HoldConnection, Kill, Reset, TornCrash,
};
use sim_core::fault::{Fault, Lasts, Sides, Target};
use sim_core::foreign::requests::Pick;
use sim_core::foreign::requests::Stage::*;
use sim_core::{Rng, Span, Time};

/// One minute.
pub const MINUTE: Span = Span::secs(60);
/// Before the full minute, drivers make data for the jobs, and the run learns the usual kinds of request.
const LEAD: Span = Span::secs(5);
/// Timers can expire a little early.
const EARLY: Span = Span::millis(200);
/// The seeds with this pattern after the first block of other patterns, and after each later one.
const FIRST_SEEDS: u64 = 12;
const LATER_SEEDS: u64 = 4;
/// Several jobs can be due at once, and a job that runs again gets the same fault at its next write.
const FAULTS: usize = 6;

enum Attempt {
    /// With the number of the job's write, or 0 for its first request.
    At(Action, u32),
    /// These two need no new kind of request, so they also meet jobs whose requests look like all others.
    Outage,
    Partition,
}

/// The most common mistakes are first: an unhandled error, half of the work, and a repeated effect.
const ATTEMPTS: [Attempt; FIRST_SEEDS as usize] = [
    Attempt::At((Reset, BeforeRequest), 0),
    Attempt::At((Kill, AnswerRead), 1),
    Attempt::At((Reset, BeforeAnswer), 1),
    Attempt::Outage,
    Attempt::At((Kill, AnswerRead), 2),
    Attempt::At((Reset, BeforeRequest), 2),
    Attempt::At((Crash, BeforeAnswer), 0),
    Attempt::Partition,
    Attempt::At((Reset, BeforeAnswer), 2),
    Attempt::At((Kill, AnswerRead), 3),
    Attempt::At((Freeze, BeforeRequest), 2),
    Attempt::At((Crash, AnswerSent), 1),
];
/// All kinds of fault that it uses.
const KINDS: [FaultKind; 5] = [Reset, Kill, Cut, Freeze, Crash];

/// The group to which a seed belongs, and its index in that group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SeedGroup {
    Usual(u64),
    Late(u64),
}

/// Says whether a seed has this pattern. Blocks of usual seeds alternate with a few that have it: `FIRST_SEEDS` after
/// the first block, and `LATER_SEEDS` after each other one.
///
/// A usual index is even if its seed is, because that decides the rules of its disk.
pub(super) fn classify(seed: u64) -> SeedGroup {
    if seed < BLOCK {
        return SeedGroup::Usual(seed);
    } else if seed < BLOCK + FIRST_SEEDS {
        return SeedGroup::Late(seed - BLOCK);
    }
    let later = seed - BLOCK - FIRST_SEEDS;
    let cycle = BLOCK + LATER_SEEDS;
    match (later / cycle, later % cycle) {
        (round, index) if index < BLOCK => SeedGroup::Usual(BLOCK * (1 + round) + index),
        (round, index) => SeedGroup::Late(FIRST_SEEDS + LATER_SEEDS * round + index - BLOCK),
    }
}

impl Setup<'_> {
    pub(super) fn can_have_late_work(&self) -> bool {
        let services = self.cluster.services();
        services.is_application()
            && services.facts.is_empty()
            && !services.has_terminals
            && !self.allowed_of(&KINDS).is_empty()
            // Listed operations have their own times.
            && self.scenario.is_some_and(|scenario| scenario.operations.is_none())
    }

    fn lead(&self) -> Span {
        LEAD.min(self.part(34))
    }

    /// When the time for faults begins in a seed with this pattern.
    pub(super) fn warm_up(&self) -> Span {
        MINUTE - self.lead()
    }
}

impl Draft<'_> {
    /// Adds the one attempt that this seed makes at the periodic jobs. Its times count from the end of the warm-up.
    pub(super) fn late_work(&mut self, rng: &mut Rng) {
        // Let the seeds take turns at the allowed attempts. A round is one pass through all of them.
        let attempts =
            Vec::from_iter(ATTEMPTS.iter().filter(|attempt| self.allows(&[attempt.kind()])));
        let round = self.turn / attempts.len() as u64;
        let index = self.turn % attempts.len() as u64;

        // Start a little before the jobs begin, and last that much longer.
        let at = Time::ZERO + (self.lead() - EARLY.min(self.part(5)));
        let lasts = Lasts::For(self.nemesis.lasts.to + EARLY);

        match *attempts[index as usize] {
            Attempt::At(action, write) => self.interrupt_job(at, action, write, round, rng),

            // Kill all nodes in the first round, if `at-once` allows it, and otherwise one.
            Attempt::Outage => {
                let is_total = round == 0 && self.nemesis.at_once > 1;
                let mut nodes = self.targets();
                if !is_total {
                    nodes = vec![nodes.swap_remove(rng.index(nodes.len()))];
                }
                self.add(at, None, fault_of(Kill, nodes), lasts);
            }

            // Cut each node off from all others. Spared nodes stay together.
            Attempt::Partition => {
                let mut groups =
                    Vec::from_iter(self.targets().into_iter().map(|target| vec![target]));
                if groups.len() < self.cluster.nodes as usize {
                    groups.push(vec![Target::Rest]);
                }
                self.add(at, None, Fault::Cut { sides: Sides { groups, one_way: false } }, lasts);
            }
        }
    }

    /// Adds faults that wait for a job's write with this number. Later rounds reach further into the job.
    fn interrupt_job(
        &mut self,
        at: Time,
        (kind, stage): Action,
        write: u32,
        round: u64,
        rng: &mut Rng,
    ) {
        // In every third round, use late messages instead of resets, or power cuts instead of kills.
        let harder = match (kind, round % 3) {
            (Reset, 2) => HoldConnection,
            (Kill, 1) => TornCrash,
            _ => kind,
        };
        let kind = if self.allows(&[harder]) { harder } else { kind };

        let pick = Pick::Late { write: write + (round % 4) as u32 };
        for _ in 0..FAULTS {
            self.at_request(at, (kind, stage), pick, rng);
        }

        // Freeze until all faults heal, because the lease of a job is often longer than other leases.
        if kind == Freeze && self.has_default_times() {
            for fault in &mut self.faults {
                fault.lasts = Lasts::UntilHealed;
            }
        }
    }
}

impl Attempt {
    fn kind(&self) -> FaultKind {
        match self {
            Attempt::At((kind, _), _) => *kind,
            Attempt::Outage => Kill,
            Attempt::Partition => Cut,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_place_has_one_seed() {
        let mut usual = 0;
        let mut late = 0;
        for seed in 0..500 {
            match classify(seed) {
                SeedGroup::Usual(index) => {
                    assert_eq!((index, index % 2), (usual, seed % 2));
                    usual += 1;
                }
                SeedGroup::Late(index) => {
                    assert_eq!(index, late);
                    late += 1;
                }
            }
        }
        assert_eq!((usual, late), (396, 104));
    }

    #[test]
    fn the_list_of_kinds_is_that_of_the_attempts() {
        assert!(ATTEMPTS.iter().all(|it| KINDS.contains(&it.kind())));
        assert!(KINDS.iter().all(|kind| ATTEMPTS.iter().any(|it| it.kind() == *kind)));
    }
}
