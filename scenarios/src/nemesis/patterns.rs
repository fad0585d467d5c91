//! Combinations of faults that independent draws rarely produce. The [table](super::table) describes each of them.

use super::draft::{Draft, cut};
use super::{ClusterInfo, between};
use sim_core::fault::{DiskLoss, Fault, FaultKind, Lasts, Links, Role, Sides, Target};
use sim_core::random::Rng;
use sim_core::{NodeId, Span, SpanRange, Time};

impl Draft<'_> {
    fn minority(&self) -> u32 {
        (self.cluster.nodes.saturating_sub(1) / 2).max(1)
    }

    /// The leader, or any node if the protocol has none.
    pub(super) fn leader(&self) -> Target {
        let leader = Target::The(Role::Leader);
        let roles = self.cluster.roles();
        if roles.iter().any(|(_, target)| *target == leader) { leader } else { Target::Random }
    }

    /// Replaces all other clock drift, because a clock must not exceed the bound. Other clocks become slow from time to
    /// time: a node with a slow clock is rarely elected.
    pub(super) fn clocks_at_the_bound(&mut self, rng: &mut Rng) {
        let ClusterInfo { words, options, nodes, drift_ppm, duration, .. } = self.cluster;
        let bound = words.contract(options).max_drift();
        let max = bound.saturating_sub(drift_ppm) as i32;
        self.faults.retain(|planned| planned.fault.kind() != FaultKind::ClockDrift);

        let longest = [1_000, 2_500, 6_000][rng.index(3)];
        let all: Vec<u32> = (0..nodes).collect();
        let mut at = Time::ZERO;
        while at.0 < duration.0 {
            let few = between(1, self.minority(), rng) as usize;
            let few = rng.choose(&all, few);
            let are_slow = rng.below(4) > 0;
            let lasts = rng.within(Span::millis(longest / 2), Span::millis(longest));

            for node in &all {
                let ppm = if few.contains(node) == are_slow { -max } else { max };
                let fault = Fault::ClockDrift { nodes: vec![Target::Node(NodeId(*node))], ppm };
                self.add(at, None, fault, Lasts::For(lasts));
            }
            // If two of them met, even for an instant, the clock would exceed the bound.
            at = at + lasts + Span::micros(1);
        }
    }

    pub(super) fn outcasts(&mut self, rng: &mut Rng) {
        let duration = self.cluster.duration;
        let outcast = self.node(rng);
        let mut at = Time::ZERO;
        loop {
            at = at + rng.within(Span::millis(100), Span::millis(1_000));
            if at.0 >= duration.0 {
                return;
            }
            let lasts = rng.within(Span::millis(200), Span::millis(2_000));
            let fault = cut(vec![outcast.clone()], rng.below(2) == 0);
            self.add(at, None, fault, Lasts::For(lasts));
            at = at + lasts;
        }
    }

    pub(super) fn earlier_incarnations(&mut self, rng: &mut Rng) {
        let node = self.node(rng);
        let longest = [30, 150, 600][rng.index(3)];
        let mut at = Time::ZERO;
        while at.0 < self.cluster.duration.0 {
            // Numbers that start again at a restart meet their old values only after a short life.
            at = at + rng.within(Span::millis(40), Span::millis(600));
            let kept = rng.within(Span::millis(5), Span::millis(60));
            let down = rng.within(Span::millis(1), Span::millis(20));

            let links = Links::Between(Sides {
                groups: vec![vec![Target::Rest], vec![node.clone()]],
                one_way: true,
            });
            let by = SpanRange { from: kept + down, to: kept + down + Span::millis(longest) };
            self.add(at, None, Fault::Delay { of: links.into(), by }, Lasts::For(kept));

            at = at + kept;
            self.add(
                at,
                None,
                Fault::Crash { nodes: vec![node.clone()], disk: DiskLoss::Synced },
                Lasts::For(down),
            );
        }
    }

    pub(super) fn long_absence(&mut self, rng: &mut Rng) {
        let tenth = Span(self.cluster.duration.0 / 10);
        let fault = cut(vec![self.node(rng)], false);
        let at = Time::ZERO + rng.within(Span::ZERO, tenth);
        self.add(at, None, fault, Lasts::For(rng.within(tenth * 5, tenth * 8)));
    }

    pub(super) fn power_failures(&mut self, rng: &mut Rng) {
        for _ in 0..between(1, 3, rng) {
            let at =
                Time::ZERO + rng.within(Span(self.cluster.duration.0 / 10), self.cluster.duration);
            let fault = Fault::Crash { nodes: vec![Target::All], disk: DiskLoss::Synced };
            self.add(at, None, fault, Lasts::For(rng.within(Span::millis(5), Span::millis(500))));
        }
    }
}
