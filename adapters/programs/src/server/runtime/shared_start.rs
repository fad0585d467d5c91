//! Neighbouring seeds share the start of their programs, so that it can be copied. Until it ends, machines, links and
//! disks draw from a common seed. The faults and the operations always come from the seed of the run.

use crate::launch::tape::{self, Purpose};
use crate::server::spec::options::Options;
use crate::server::spec::roles::Roles;
use harness::{DigestDetail, Job};
use sim_core::drive::replay::stable_hash;
use sim_core::sorted::VecSet;
use sim_core::{NodeId, Span, Time};
use std::ops::Range;

/// The most seeds with one start, unless the scenario says it, and how many times as many have one setup.
const SEEDS_PER_START: u32 = 32;
const STARTS_PER_SETUP: u64 = 8;
/// How long ready servers wait for a client that never rests.
const PATIENCE: Span = Span::secs(1);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Phase {
    /// Until the first server starts.
    Setup,
    /// Until all programs are ready and the warm-up is over, or until the first fault.
    Start,
    #[default]
    Own,
}

#[derive(Default)]
pub(crate) struct SharedStart {
    pub phase: Phase,
    /// By phase.
    seeds: [u64; 3],
    pub is_worth_a_copy: bool,
    /// The seed that the world has yet to take over.
    pub new_seed: Option<u64>,
    /// The clients that still load their libraries, and since when the servers have waited for them.
    pub busy_clients: VecSet<NodeId>,
    waits_since: Option<Time>,
    pub warm_up: Span,
    /// Whether all programs are ready, and wait for the end of the warm-up.
    pub is_warming_up: bool,
}

/// The seeds that have the same start as this one. Families grow with the seed, so that a short search has many starts:
/// the first 8 seeds have one each, and the first 32 have 16.
fn family(seed: u64, max: u64) -> Range<u64> {
    let size = (1_u64 << seed.max(4).ilog2() >> 2).min(max);
    let first = seed - seed % size;
    first..first.saturating_add(size)
}

impl SharedStart {
    /// Chooses the seed of each phase, so that neighbouring seeds have the same setup and the same start.
    pub(crate) fn new(job: &Job<'_>, options: &Options, roles: &Roles) -> SharedStart {
        // Find how many seeds may share a start. With early faults or drawn clocks, no two starts are the same anyway.
        let starts_differ = options.faults_at_start || job.settings.clocks != Default::default();
        let seeds_per_start = options.seeds_per_start.unwrap_or(SEEDS_PER_START);
        let max = if starts_differ { 1 } else { u64::from(seeds_per_start) };

        // Make the setup a phase of its own only if each node that starts first has one.
        let first_nodes =
            || roles.nodes.iter().filter(|role| role.at == Time::ZERO && role.after.is_empty());
        let has_setup = max > 1
            && first_nodes().next().is_some()
            && first_nodes().all(|role| role.setup.is_some());

        let family = family(job.seed, max);
        let phase = if has_setup { Phase::Setup } else { Phase::Start };
        let warm_up = job.foreign.warm_up.max(options.warm_up).unwrap_or_default();

        // List the seeds of the three phases: the setup, the start, and the run's own.
        let seeds = [
            stable_hash(&("setup", job.seed / (max * STARTS_PER_SETUP))),
            stable_hash(&family.start),
            job.seed,
        ];
        SharedStart {
            phase,
            seeds,
            is_worth_a_copy: family.end - family.start > 1
                || job.extras.digest == DigestDetail::Off,
            new_seed: Some(seeds[phase as usize]),
            busy_clients: (0..roles.clients.len() as u32).map(NodeId::client).collect(),
            waits_since: None,
            warm_up: warm_up.min(job.plan.heal - Time::ZERO),
            is_warming_up: false,
        }
    }

    pub(crate) fn seed(&self, phase: Phase) -> u64 {
        self.seeds[phase as usize]
    }

    pub(crate) fn enter(&mut self, phase: Phase) {
        if self.phase < phase {
            (self.phase, self.new_seed) = (phase, Some(self.seed(phase)));
            self.is_warming_up = false;
            tape::mark(&self.new_seed);
        }
    }

    pub(crate) fn on_first_server(&mut self) {
        if self.phase == Phase::Setup {
            tape::copy(Purpose::AfterSetup);
            self.enter(Phase::Start);
        }
    }

    pub(crate) fn on_ready(&mut self, now: Time) {
        if !self.busy_clients.is_empty() && now < *self.waits_since.get_or_insert(now) + PATIENCE {
            return;
        }
        let is_warm = now >= Time::ZERO + self.warm_up;
        if self.is_worth_a_copy && !self.is_warming_up {
            tape::copy(Purpose::AfterStart);
        } else if self.is_worth_a_copy && is_warm {
            tape::copy(Purpose::AfterWarmUp);
        }
        self.is_warming_up = !is_warm;
        if is_warm {
            self.enter(Phase::Own);
        }
    }

    /// Idle services need a step then.
    pub(crate) fn end_of_warm_up(&self, now: Time) -> Time {
        let end = Time::ZERO + self.warm_up;
        if self.phase != Phase::Own && now < end { end } else { Time::NEVER }
    }
}

#[cfg(test)]
mod tests {
    use super::family;

    #[test]
    fn families_grow_up_to_their_limit() {
        let mut starts = Vec::from_iter((0..200).map(|seed| family(seed, 32).start));
        starts.dedup();
        assert_eq!(starts[..17], [0, 1, 2, 3, 4, 5, 6, 7, 8, 10, 12, 14, 16, 20, 24, 28, 32]);
        assert_eq!(starts[24..], [128, 160, 192]);
        assert!([0, 7, u64::MAX].into_iter().all(|seed| family(seed, 1).start == seed));
    }
}
