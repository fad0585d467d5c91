//! What the patterns of a seed may use, and the faults that they have drawn so far.

use super::aim::{Aims, Probe};
use super::crash_points::CrashPoints;
use super::{ClusterInfo, MAX, allowed, numbered};
use crate::format::{Nemesis, Scenario};
use sim_core::fault::{Fault, FaultKind, Lasts, Moment, PlannedFault, Sides, Target};
use sim_core::{NodeId, Rng, Span, Time};
use std::ops::Deref;

/// All that the preconditions of patterns depend on.
pub(crate) struct Setup<'a> {
    pub(super) nemesis: &'a Nemesis,
    pub(super) cluster: ClusterInfo<'a>,
    /// None if a program draws from a nemesis alone.
    pub(super) scenario: Option<&'a Scenario>,
    pub(super) allowed: Vec<FaultKind>,
    /// The value of `nemesis.partitions`. Its cuts replace all others.
    pub(super) partitions: Option<Span>,
    pub(super) crash_points: Option<CrashPoints>,
    pub(super) spared: &'a [NodeId],
    /// Whether it has several services.
    pub(super) is_application: bool,
    /// None if the system must not run, or if its runs cannot be repeated.
    pub(crate) probe: Option<&'a dyn Probe>,
}

impl<'a> Setup<'a> {
    pub(crate) fn new(
        nemesis: &'a Nemesis,
        cluster: ClusterInfo<'a>,
        scenario: Option<&'a Scenario>,
    ) -> Setup<'a> {
        let mut allowed = allowed(nemesis, &cluster);

        // If partitions have a rhythm of their own, the other patterns draw no cuts.
        let partitions = nemesis.partitions.filter(|_| allowed.contains(&FaultKind::Cut));
        allowed.retain(|kind| partitions.is_none() || *kind != FaultKind::Cut);

        Setup {
            nemesis,
            cluster,
            scenario,
            allowed,
            partitions,
            crash_points: nemesis.crash_points,
            spared: &nemesis.spared,
            is_application: cluster.nodes > 1
                && cluster.services().is_application()
                && cluster.services().facts.is_empty(),
            probe: None,
        }
    }

    pub(super) fn has_servers(&self) -> bool {
        self.cluster.words.info().adapter.runs_servers()
    }

    /// Only then may a fault last longer than `for` says.
    pub(super) fn has_default_times(&self) -> bool {
        self.nemesis.lasts == Nemesis::swarm().lasts
    }

    pub(super) fn allows(&self, kinds: &[FaultKind]) -> bool {
        kinds.iter().all(|kind| self.allowed.contains(kind))
    }

    pub(super) fn allowed_of(&self, kinds: &[FaultKind]) -> Vec<FaultKind> {
        kinds.iter().copied().filter(|kind| self.allowed.contains(kind)).collect()
    }

    /// The nodes that are not spared.
    pub(super) fn targets(&self) -> Vec<Target> {
        (0..self.cluster.nodes)
            .map(NodeId)
            .filter(|node| !self.spared.contains(node))
            .map(Target::Node)
            .collect()
    }

    pub(super) fn node(&self, rng: &mut Rng) -> Target {
        Target::Node(NodeId(rng.below(u64::from(self.cluster.nodes)) as u32))
    }

    /// This percentage of the duration.
    pub(super) fn part(&self, percent: u64) -> Span {
        Span((self.cluster.duration.0 / 100).max(1)) * percent
    }

    /// A time between two percentages of the duration.
    pub(super) fn time(&self, from: u64, to: u64, rng: &mut Rng) -> Time {
        Time::ZERO + rng.within(self.part(from), self.part(to))
    }
}

pub(crate) struct Draft<'a> {
    pub(super) setup: &'a Setup<'a>,
    pub(super) seed: u64,
    /// The number of earlier seeds with the same main pattern.
    pub(super) turn: u64,
    /// The id of the first fault, and that of the next one.
    pub(super) first: u32,
    pub(super) next: u32,
    pub(super) faults: Vec<PlannedFault>,
    pub(super) aims: Aims,
}

impl<'a> Deref for Draft<'a> {
    type Target = Setup<'a>;

    fn deref(&self) -> &Setup<'a> {
        self.setup
    }
}

impl<'a> Draft<'a> {
    pub(super) fn new(setup: &'a Setup<'a>, seed: u64, turn: u64, first: u32) -> Draft<'a> {
        Draft { setup, seed, turn, first, next: first, faults: Vec::new(), aims: Aims::default() }
    }

    pub(super) fn add(&mut self, at: Time, on: Option<Moment>, fault: Fault, lasts: Lasts) {
        let lasts = if fault.kind().lasts() { lasts } else { Lasts::UntilHealed };
        self.faults.push(PlannedFault { on, ..numbered((at, fault, lasts), &mut self.next) });
    }

    /// Removes what exceeds the limits of a run or of the protocol.
    pub(super) fn trim(&mut self) {
        let Setup { cluster, nemesis, .. } = self.setup;
        self.faults.retain(|fault| fault.at.0 < cluster.duration.0);
        self.faults.truncate(MAX);
        if !nemesis.beyond {
            cluster.bound_drift(&mut self.faults);
        }
        self.next =
            self.faults.iter().map(|planned| planned.id.fault + 1).fold(self.first, u32::max);
    }
}

/// The next such event at any node.
pub(super) fn moment(event: impl Into<String>) -> Moment {
    Moment { event: event.into(), by: Vec::new(), nth: 1, after: Span::ZERO, before: false }
}

/// A fault of these nodes with the default arguments, or a cut between them and the rest.
pub(super) fn fault_of(kind: FaultKind, nodes: Vec<Target>) -> Fault {
    let mut fault = kind.fault();
    match fault.nodes() {
        Some(targets) => *targets = nodes,
        None => fault = cut(nodes, kind == FaultKind::OneWayCut),
    }
    fault
}

/// Cuts these nodes off, or only keeps them from receiving.
pub(super) fn cut(nodes: Vec<Target>, is_deaf: bool) -> Fault {
    let groups = match is_deaf {
        true => vec![vec![Target::Rest], nodes],
        false => vec![nodes, vec![Target::Rest]],
    };
    Fault::Cut { sides: Sides { groups, one_way: is_deaf } }
}
