//! Combinations of faults that independent draws rarely produce. The [table](super::table) describes each of them.

use super::draft::{Draft, cut, moment};
use super::{ClusterInfo, between, moments};
use sim_core::fault::{DiskLoss, Fault, FaultKind, Lasts, Links, Moment, Role, Sides, Target};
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

    pub(super) fn chains(&mut self, rng: &mut Rng) {
        let ClusterInfo { words, duration, .. } = self.cluster;
        let events = moments(self.nemesis, words);
        let event = events[rng.index(events.len())].clone();
        let every = [300, 700, 1_500][rng.index(3)];
        let mut at = Time::ZERO;
        loop {
            at = at + rng.within(Span::millis(every / 2), Span::millis(every * 2));
            if at.0 >= duration.0 {
                return;
            }

            let after = [Span::ZERO, rng.within(Span::micros(10), Span::millis(5))][rng.index(2)];
            let nth = 1 + rng.below(3) as u32;
            let on = Moment { nth, after, ..moment(&event) };
            let crash = |node| Fault::Crash { nodes: vec![node], disk: DiskLoss::Synced };
            let lasts = Lasts::For(rng.within(Span::millis(5), Span::millis(150)));
            self.add(at, Some(on), crash(Target::Doer), lasts);

            let after = rng.within(Span::ZERO, Span::millis(100));
            let on = Moment { after, ..moment("boots") };
            let fault = match self.allowed.contains(&FaultKind::Cut) && rng.below(2) == 0 {
                true => cut(vec![self.leader()], false),
                false => crash(self.leader()),
            };
            let lasts = Lasts::For(rng.within(Span::millis(300), Span::millis(1_500)));
            self.add(at, Some(on), fault, lasts);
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

    /// A change of leader has most of its mistakes in its first moments, which faults at random times rarely meet.
    pub(super) fn short_reigns(&mut self, rng: &mut Rng) {
        self.clear();
        let longest_reign = Span::millis([20, 100, 100, 250][rng.index(4)]);
        let mut at = Time::ZERO;
        while at.0 < self.cluster.duration.0 {
            // Cut the leader off, so that there is an election.
            at = at + rng.within(Span::millis(100), Span::millis(400));
            let absence = self.nemesis.lasts.draw(rng).max(Span::millis(400));
            self.add(at, None, cut(vec![self.leader()], false), Lasts::For(absence));

            // One follower, or each of them, misses the first messages of the winner.
            if rng.below(4) > 0 {
                let before = Moment { before: true, ..moment("leads") };
                let receivers = [Target::A(Role::Follower), Target::Rest][rng.index(2)].clone();
                let groups = vec![vec![Target::Doer], vec![receivers]];
                let deaf = Fault::Cut { sides: Sides { groups, one_way: true } };
                self.add(
                    at,
                    Some(before),
                    deaf,
                    Lasts::For(rng.within(Span::millis(1), Span(longest_reign.0 / 2))),
                );
            }

            // The winner is cut off before all nodes have caught up with it.
            let soon = Moment { after: rng.within(Span::ZERO, longest_reign), ..moment("leads") };
            let lasts = Lasts::For(self.nemesis.lasts.draw(rng));
            self.add(at, Some(soon), cut(vec![Target::Doer], false), lasts);
            at = at + absence;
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

    pub(super) fn torn_steps(&mut self, rng: &mut Rng) {
        let events = moments(self.nemesis, self.cluster.words);
        let event = events[rng.index(events.len())].as_str();
        let mut at = Time::ZERO;
        while at.0 < self.cluster.duration.0 {
            at = at + rng.within(Span::millis(100), Span::millis(1_000));
            for event in [event, "boots"].into_iter().take(1 + rng.index(2)) {
                let on = moment(event);
                let crash = Fault::Crash { nodes: vec![Target::Doer], disk: DiskLoss::Torn };
                self.add(
                    at,
                    Some(on),
                    crash,
                    Lasts::For(rng.within(Span::millis(1), Span::millis(50))),
                );
            }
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
