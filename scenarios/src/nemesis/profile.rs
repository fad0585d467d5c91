//! The patterns of one seed.

use super::aim::Aims;
use super::crash_points::CrashPoints;
use super::draft::{Draft, Setup, fault_of};
use super::late::{self, SeedGroup};
use super::outages;
use super::table::{
    ADDITIONS, ANY, Added, Dealt, FIRST_START, LATE_WORK, MAIN, OUTAGES, Pattern, Seeds,
};
use sim_core::Span;
use sim_core::drive::replay::text_hash;
use sim_core::fault::FaultKind::{
    self, Crash, Cut, Freeze, Kill, OneWayCut, Pause, Stop, TornCrash,
};
use sim_core::fault::{Lasts, PlannedFault, Target};
use sim_core::random::{Rng, Stream, key};

/// Each block of this many seeds has the exact shares of the main patterns. Many users stop after the first one.
pub(super) const BLOCK: u64 = 16;
/// The places of the first seeds among the shares. Crashes find the most, so they come early.
const FIRST_BLOCK: [u64; BLOCK as usize] = [6, 7, 2, 9, 0, 13, 12, 15, 10, 3, 8, 5, 4, 11, 14, 1];
/// The faults that also affect an idle server. Those without a restart are first, because it can hide a failure.
const SURE: [FaultKind; 8] = [Freeze, Pause, Cut, OneWayCut, Kill, Stop, Crash, TornCrash];

pub(crate) struct Profile<'a> {
    setup: &'a Setup<'a>,
    seed: u64,
    main: &'static Pattern<Dealt>,
    turn: u64,
    additions: Vec<(&'static Pattern<Added>, Rng)>,
}

impl<'a> Profile<'a> {
    pub(crate) fn of(setup: &'a Setup<'a>, seed_of_run: u64) -> Profile<'a> {
        // The other patterns count only the seeds that the outages leave over.
        let mut additions = Vec::new();
        let seed = match outages::classify(seed_of_run) {
            _ if !(OUTAGES.applies)(setup) => seed_of_run,
            outages::SeedGroup::Other(index) => index,
            outages::SeedGroup::Outage(turn) => {
                return Profile { setup, seed: seed_of_run, main: &OUTAGES, turn, additions };
            }
        };

        let (main, turn) = main_pattern(setup, seed);
        for pattern in ADDITIONS.iter().filter(|pattern| pattern.share.fits(main)) {
            let counts_all = matches!(pattern.share.seeds, Seeds::OfAllTen(_));
            let (is_drawn, rng) = pattern.share.draw(if counts_all { seed_of_run } else { seed });
            let is_due = is_drawn || seed < BLOCK && pattern.share.stand_in(setup) == Some(seed);
            let would_disturb = pattern.name == FIRST_START && needs_a_long_wait(setup, main, seed);
            if is_due && !would_disturb && (pattern.applies)(setup) {
                additions.push((pattern, rng));
            }
        }
        Profile { setup, seed, main, turn, additions }
    }

    /// The name and the description of each pattern.
    pub(crate) fn patterns(&self) -> Vec<(&'static str, &'static str)> {
        let mut all = vec![(self.main.name, self.main.about)];
        all.extend(self.additions.iter().map(|(pattern, _)| (pattern.name, pattern.about)));
        all
    }

    /// The time by which all faults of this seed come later.
    pub(crate) fn warm_up(&self) -> Option<Span> {
        (self.main.name == LATE_WORK.name).then(|| self.setup.warm_up())
    }

    /// They are numbered from `first`. Some may aim.
    pub(crate) fn faults(self, first: u32) -> (Vec<PlannedFault>, Aims) {
        let Profile { setup, seed, main, turn, additions } = self;
        let mut draft = Draft::new(setup, seed, turn, first);
        let rng = &mut Rng::named(key(seed, Stream::Nemesis), text_hash(main.name));
        (main.generate)(&mut draft, rng);
        for (pattern, mut rng) in additions {
            (pattern.generate)(&mut draft, &mut rng);
        }
        draft.trim();
        if setup.nemesis.swarm && setup.crash_points != Some(CrashPoints::All) {
            draft.ensure_a_fault(rng);
            draft.freeze_single_programs(rng);
        }
        (draft.faults, draft.aims)
    }
}

/// Whether an early restart would spoil what the seed tests. Late work waits for the timers of periodic jobs, and the
/// first turn of `at-facts`, which the outages can move to the seed of `first-start`, waits for a timeout.
fn needs_a_long_wait(setup: &Setup<'_>, main: &Pattern<Dealt>, seed: u64) -> bool {
    let has_facts = !setup.cluster.services().facts.is_empty();
    main.name == LATE_WORK.name || has_facts && seed == super::facts::SEEDS[0]
}

/// The main pattern of a seed, with the number of its earlier turns.
fn main_pattern(setup: &Setup<'_>, mut seed: u64) -> (&'static Pattern<Dealt>, u64) {
    if setup.has_servers() {
        if seed >= BLOCK && (LATE_WORK.applies)(setup) {
            match late::classify(seed) {
                SeedGroup::Late(turn) => return (&LATE_WORK, turn),
                SeedGroup::Usual(index) => seed = index,
            }
        }

        let mut card = card(seed);
        for pattern in MAIN {
            let Dealt { applications, servers } = pattern.share;
            let share = if setup.is_application { applications } else { servers };
            match card.checked_sub(share) {
                Some(left) => card = left,
                None if (pattern.applies)(setup) => return (pattern, seed / BLOCK * share + card),
                None => break,
            }
        }
    }

    (
        MAIN.iter()
            .find(|pattern| (pattern.applies)(setup))
            .expect("one of the first three applies"),
        seed,
    )
}

/// The place of a seed among the shares. Each block is shuffled anew, so that a pattern meets all other choices of a
/// seed. Even and odd seeds have different rules of the disk, so a place changes between them from block to block.
fn card(seed: u64) -> u64 {
    if seed < BLOCK {
        return FIRST_BLOCK[seed as usize];
    }
    let block = seed / BLOCK;
    let half = BLOCK / 2;
    let order = Rng::named(block, seed % 2).choose(&Vec::from_iter(0..half), half as usize);
    2 * order[(seed / 2 % half) as usize] + (seed ^ block) % 2
}

impl Added {
    fn fits(&self, main: &Pattern<Dealt>) -> bool {
        self.to == ANY || self.to.contains(&main.name)
    }

    /// Whether a seed draws it, and the random numbers of its generator.
    fn draw(&self, seed: u64) -> (bool, Rng) {
        let mut rng = Rng::named(key(seed, Stream::Nemesis), u64::MAX - self.stream);
        let is_drawn = match self.seeds {
            Seeds::OneIn(all) => rng.below(all) == 0,
            Seeds::AllButOneIn(all) => rng.below(all) > 0,
            Seeds::OfTen(digits) | Seeds::OfAllTen(digits) => digits.contains(&(seed % 10)),
        };
        (is_drawn, rng)
    }

    /// The seed that gets it if none of the first block draws it.
    fn stand_in(&self, setup: &Setup<'_>) -> Option<u64> {
        let seeds =
            Vec::from_iter((0..BLOCK).filter(|seed| self.fits(main_pattern(setup, *seed).0)));
        if seeds.is_empty() || seeds.iter().any(|seed| self.draw(*seed).0) {
            return None;
        }
        Some(seeds[self.stream as usize % seeds.len()])
    }
}

impl Draft<'_> {
    /// Real servers may never reach an event, and faults during their start are left out.
    fn ensure_a_fault(&mut self, rng: &mut Rng) {
        let is_sure = |planned: &PlannedFault| {
            planned.on.is_none()
                && planned.at.0 >= self.part(10).0
                && SURE.contains(&planned.fault.kind())
        };
        if !self.has_servers() && !self.faults.is_empty() || self.faults.iter().any(is_sure) {
            return;
        }

        let at = self.time(90, 95, rng);
        let lasts = self.nemesis.lasts.draw(rng);
        if let Some(kind) = self.allowed_of(&SURE).first() {
            self.add(at, None, fault_of(*kind, vec![Target::Random]), Lasts::For(lasts));
        } else if self.faults.is_empty()
            && let Some(&kind) = self.allowed.first()
        {
            self.add_drawn(kind, at, lasts, rng);
        }
    }
}
