//! Patterns for real servers whose faults come by the clock. The [table](super::table) describes each of them.

use super::draft::{Draft, Setup, fault_of, moment};
use super::{ClusterInfo, MAX, allowed, between};
use sim_core::fault::FaultKind::{self, Crash, Cut, Freeze, FullDisk, IoError, Kill, OneWayCut};
use sim_core::fault::{Fault, Lasts, Links, Moment, Sides, Target};
use sim_core::foreign::{CRASH_POINT, DURING_START};
use sim_core::{Chance, NodeId, Rng, Span, SpanRange, Time};

pub(super) const TROUBLES: [FaultKind; 3] = [IoError, FullDisk, Freeze];
/// The maximum number of parts of a run with an unsteady network. Further services share a part.
const MAX_PARTS: usize = 4;

impl Setup<'_> {
    /// The clients, and the node of the tests.
    pub(super) fn callers(&self) -> Vec<NodeId> {
        let ClusterInfo { nodes, clients, .. } = self.cluster;
        (0..clients).map(NodeId::client).chain(self.cluster.services().tester(nodes)).collect()
    }

    /// The pairs of services that may swap their addresses.
    pub(super) fn swaps(&self) -> Vec<[NodeId; 2]> {
        let mut pairs = self.cluster.services().swaps;
        pairs.retain(|pair| pair.iter().all(|node| !self.spared.contains(node)));
        pairs
    }

    pub(super) fn kinds_without_restart(&self) -> Vec<FaultKind> {
        self.allowed.iter().copied().filter(|kind| !kind.counts_as().is_crash()).collect()
    }
}

impl Draft<'_> {
    /// The services of an application differ, so each needs its turn.
    pub(super) fn victim(&self) -> Vec<Target> {
        let all = self.targets();
        Vec::from_iter(all.get((self.turn % all.len().max(1) as u64) as usize).cloned())
    }

    /// Requests pile up and then run at the same time, or their responses come after a timeout.
    pub(super) fn hiccups(&mut self, rng: &mut Rng) {
        let usual = self.nemesis.lasts;
        let mut at = Time::ZERO + self.part(10);
        while at.0 < self.cluster.duration.0 {
            let lasts = Span(usual.draw(rng).0 >> rng.below(4)).max(usual.from);
            self.add(at, None, fault_of(Freeze, self.victim()), Lasts::For(lasts));
            at = at + lasts + rng.within(self.part(1), self.part(3));
        }
    }

    pub(super) fn long_lives(&mut self, rng: &mut Rng) {
        self.nemeses(&self.kinds_without_restart());
        self.lost_clients(rng);
        if self.allows(&[FaultKind::ClockJump]) {
            self.restless_clocks(rng);
        }
    }

    /// It leaves the end of the run to [`wrong_order`](Self::wrong_order).
    pub(super) fn each_kind(&mut self, rng: &mut Rng) {
        let slot = Span(self.part(60).0 / self.allowed.len() as u64);
        for (index, kind) in (0..).zip(rng.choose(&self.allowed, self.allowed.len())) {
            let lasts = self.nemesis.lasts.draw(rng).min(Span(slot.0 / 4 * 3));
            self.add_drawn(kind, Time::ZERO + self.part(10) + slot * index, lasts, rng);
        }
    }

    pub(super) fn wrong_order(&mut self, rng: &mut Rng) {
        let at = self.time(75, 80, rng);
        let nodes = self.targets();
        let on = Moment {
            by: nodes.clone(),
            nth: between(1, 8, rng),
            ..moment(format!("{CRASH_POINT} to port"))
        };
        let SpanRange { from: short, to: long } = self.nemesis.lasts;
        self.add(at, Some(on.clone()), fault_of(Kill, vec![Target::Doer]), Lasts::For(short));
        // If all faults last about equally long, the others must die later to come back later.
        let after = Span((short.0 + short.0 / 2).saturating_sub(long.0));
        self.add(at, Some(Moment { after, ..on }), fault_of(Kill, nodes), Lasts::For(long));
    }

    /// It comes late, because a restart of the service that has kept an old address would repair the damage.
    pub(super) fn swapped_addresses(&mut self, rng: &mut Rng) {
        let pairs = self.swaps();
        let pair = pairs[(self.seed % pairs.len() as u64) as usize];
        let SpanRange { from, to } = self.nemesis.lasts;
        let lasts = self.part(3).min(to).max(from);
        let mut at = self.time(88, 92, rng);
        for node in pair {
            self.add(at, None, fault_of(Kill, vec![Target::Node(node)]), Lasts::For(lasts));
            at = at + Span(lasts.0 / 2);
        }
    }

    pub(super) fn cluster_restarts(&mut self, rng: &mut Rng) {
        for _ in 0..between(2, 4, rng) {
            let lasts = Lasts::For(rng.within(Span::millis(5), Span::millis(500)));
            self.add(self.time(10, 95, rng), None, fault_of(Kill, vec![Target::All]), lasts);
        }
    }

    /// It comes early, because later syncs can store these files too.
    pub(super) fn first_start(&mut self, rng: &mut Rng) {
        let nodes = if self.nemesis.at_once > 1 { Target::All } else { Target::Random };
        let lasts = Lasts::For(rng.within(Span::millis(5), Span::millis(500)));
        self.add(self.time(8, 15, rng), None, fault_of(Crash, vec![nodes]), lasts);
    }

    /// The fault has a share of the duration as its time, and the runner turns that into the same share of the start.
    pub(super) fn interrupted_start(&mut self, rng: &mut Rng) {
        let lasts = Lasts::For(rng.within(Span::millis(5), Span::millis(100)));
        self.add(self.time(15, 95, rng), None, fault_of(Kill, vec![self.node(rng)]), lasts);
        self.faults.last_mut().expect("it was just added").name = Some(DURING_START.to_owned());
    }

    /// Lets half of the freezes hit only one program of a server that has several. The others must notice that.
    pub(super) fn freeze_single_programs(&mut self, rng: &mut Rng) {
        let Some(probe) = self.setup.probe else { return };
        for planned in &mut self.faults {
            let Fault::Freeze { nodes, process, .. } = &mut planned.fault else { continue };
            let is_hit =
                |node: NodeId| *nodes == [Target::Random] || *nodes == [Target::Node(node)];
            let programs =
                Vec::from_iter(probe.programs().iter().filter(|(node, _)| is_hit(*node)));
            if !programs.is_empty() && rng.below(2) == 0 {
                let (node, name) = programs[rng.index(programs.len())];
                (*nodes, *process) = (vec![Target::Node(*node)], Some(name.clone()));
            }
        }
    }

    pub(super) fn unsteady_network(&mut self, rng: &mut Rng) {
        let mut nodes = self.targets();
        let first = rng.index(nodes.len());
        nodes.rotate_left(first);
        let parts = nodes.chunks(nodes.len().div_ceil(MAX_PARTS));
        let mut at = Time::ZERO + self.part(10);
        let lasts = Span(self.part(90).0 / parts.len() as u64);
        for senders in parts {
            let sides = Sides { groups: vec![senders.to_vec(), vec![Target::Rest]], one_way: true };
            let of = Links::Between(sides).into();
            let rate = Chance::percent(25);
            self.add(
                at,
                None,
                Fault::Reorder { of, rate, by: SpanRange::millis(20, 500) },
                Lasts::For(lasts),
            );
            at = at + lasts;
        }
    }

    pub(super) fn troubled_machine(&mut self, rng: &mut Rng) {
        let mut kinds = self.allowed_of(&TROUBLES).repeat(2);
        let slot = Span(self.cluster.duration.0 / (kinds.len() as u64 + 1));
        let first = rng.index(kinds.len());
        let longest = Span(slot.0 / 3).min(Span::secs(2));
        kinds.rotate_left(first);
        for (index, kind) in (1..).zip(kinds) {
            let at = Time::ZERO + slot * index + rng.within(Span::ZERO, longest);
            let lasts = rng.within(Span(longest.0 / 3), longest);
            self.add(at, None, fault_of(kind, self.victim()), Lasts::For(lasts + Span::millis(1)));
            let later = if rng.below(2) == 0 || kind == Freeze { Span::ZERO } else { longest };
            self.add(
                at + lasts + later,
                None,
                fault_of(Crash, self.victim()),
                Lasts::For(Span::millis(20)),
            );
        }
    }

    /// The node of the tests is only cut off.
    pub(super) fn lost_clients(&mut self, rng: &mut Rng) {
        let Setup { nemesis, cluster, .. } = self.setup;
        let all = self.callers();
        // A single node can be cut off from its clients, too.
        let allowed = allowed(nemesis, &ClusterInfo { nodes: cluster.nodes + 1, ..*cluster });
        let mut at = Time::ZERO + nemesis.every.draw(rng);
        while at.0 < cluster.duration.0 && !all.is_empty() && self.faults.len() < MAX {
            let node = all[rng.index(all.len())];
            let lasts = nemesis.lasts.draw(rng);
            let kind =
                [Cut, OneWayCut, Crash, Kill][rng.index(if node.is_client() { 4 } else { 2 })];
            if allowed.contains(&kind) {
                self.add(at, None, fault_of(kind, vec![Target::Node(node)]), Lasts::For(lasts));
            }
            at = at + lasts + nemesis.every.draw(rng).max(Span(1));
        }
    }

    /// Each jump is soon undone.
    pub(super) fn restless_clocks(&mut self, rng: &mut Rng) {
        let node = self.node(rng);
        let mut at = self.time(0, 50, rng);
        for _ in 0..20 {
            let by = rng.within(Span::secs(1), Span::secs(5));
            let first = rng.below(2) == 0;
            for back in [first, !first] {
                at = at + rng.within(Span::millis(10), Span::millis(250));
                self.add(
                    at,
                    None,
                    Fault::ClockJump { nodes: vec![node.clone()], by, back },
                    Lasts::UntilHealed,
                );
            }
        }
    }

    /// It has several parts, because a fault before the end of the start is left out.
    pub(super) fn slow_disks(&mut self) {
        for start in [10, 40, 70] {
            let fault = Fault::SlowDisk { nodes: vec![Target::All], factor: 10 };
            self.add(Time::ZERO + self.part(start), None, fault, Lasts::For(self.part(30)));
        }
    }
}
