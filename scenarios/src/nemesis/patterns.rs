//! Combinations of faults that independent draws rarely produce. A seed of a swarm adds some of them to its other
//! faults.
//!
//! - **Clocks at the bound**: for a while, a few clocks run as slow as the protocol tolerates, and all others as fast.
//!   A leader whose clock is slow then trusts its lease longest, and the others wait for it shortest.
//! - **Chains of crashes**: a node crashes right after an event, such as a snapshot or an acknowledgement. As soon as
//!   it is back, the leader fails. What the first node has lost is then missing in the next election.
//! - **Outcasts**: one server is cut off again and again for longer than others wait for a leader, and then returns. It
//!   may be unable to receive but still able to send.
//! - **Power failures**: all nodes crash at once. No other copy can then hide that a write was not synced.
//! - **Messages for an earlier life**: a node restarts quickly. Messages that were sent to it before arrive after its
//!   first new requests, and can look like their answers.
//! - **Torn steps**: a node crashes between the writes of one step, and sometimes again while it recovers.
//! - **A long absence**: one node is away for most of the run, and then has much to catch up.
//! - **Lost clients**: a client of real servers dies, or is cut off, so that it does not learn the result of a request.
//! - **Restless clocks**: the wall clock of a real server jumps often, so that some jumps fall into a short lease.
//! - **A troubled machine**: a real server hangs, or its disk is full or fails, and then it loses power. Only the
//!   restart shows what it has made of an error, and its peers wait for answers that will never come.
//! - **Long lives**: no real server restarts, so that leaks and mistakes in its memory have time to show.

use super::{ClusterInfo, NAMED, UNBOUNDED, between, moments};
use crate::format::Nemesis;
use sim_core::fault::{
    DiskLoss, Fault, FaultId, FaultKind, Lasts, Links, Moment, PlannedFault, Role, Sides, Target,
};
use sim_core::random::Rng;
use sim_core::{NodeId, Span, SpanRange, Time};

/// Adds faults to a plan, each with the next number.
pub(super) struct Patterns<'a> {
    pub(super) cluster: &'a ClusterInfo<'a>,
    pub(super) allowed: &'a [FaultKind],
    pub(super) next: u32,
    pub(super) strikes: &'a mut Vec<PlannedFault>,
}

impl Patterns<'_> {
    fn add(&mut self, at: Time, on: Option<Moment>, fault: Fault, lasts: Lasts) {
        let id = FaultId { fault: self.next, nth: 1 };
        self.next = self.next.saturating_add(1);
        self.strikes.push(PlannedFault { id, at, on, fault, lasts, name: None });
    }

    fn minority(&self) -> u32 {
        (self.cluster.nodes.saturating_sub(1) / 2).max(1)
    }

    /// The leader, or any node if the protocol has none.
    fn leader(&self) -> Target {
        let leader = Target::The(Role::Leader);
        let roles = self.cluster.roles();
        if roles.iter().any(|(_, target)| *target == leader) { leader } else { Target::Random }
    }

    /// In three of four seeds, if the protocol depends on clocks. Replaces all other clock drift, because a clock must
    /// not exceed the bound. Other clocks become slow from time to time: a node with a slow clock is rarely elected.
    pub(super) fn clocks_at_the_bound(&mut self, rng: &mut Rng) {
        let ClusterInfo { words, options, nodes, drift_ppm, duration, .. } = *self.cluster;
        let bound = words.drift_bound(options);
        let most = bound.saturating_sub(drift_ppm) as i32;
        let is_possible = self.allowed.contains(&FaultKind::ClockDrift) && nodes <= NAMED;
        if !is_possible || bound >= UNBOUNDED || most == 0 || rng.below(4) == 0 {
            return;
        }
        self.strikes.retain(|strike| strike.fault.kind() != FaultKind::ClockDrift);
        let longest = [1_000, 2_500, 6_000][rng.index(3)];
        let all: Vec<u32> = (0..nodes).collect();
        let mut at = Time::ZERO;
        while at.0 < duration.0 {
            let few = between(1, self.minority(), rng) as usize;
            let few = rng.choose(&all, few);
            let are_slow = rng.below(4) > 0;
            let lasts = rng.within(Span::millis(longest / 2), Span::millis(longest));
            for node in &all {
                let ppm = if few.contains(node) == are_slow { -most } else { most };
                let fault = Fault::ClockDrift { nodes: vec![Target::Node(NodeId(*node))], ppm };
                self.add(at, None, fault, Lasts::For(lasts));
            }
            // If two of them met, even for an instant, the clock would exceed the bound.
            at = at + lasts + Span::micros(1);
        }
    }

    /// In one of four seeds, during the whole run.
    pub(super) fn chains(&mut self, nemesis: &Nemesis, rng: &mut Rng) {
        let ClusterInfo { words, nodes, duration, .. } = *self.cluster;
        let events = moments(nemesis, words);
        let is_possible = self.allowed.contains(&FaultKind::Crash) && nodes > 2;
        if !is_possible || events.is_empty() || rng.below(4) > 0 {
            return;
        }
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
            let on = Moment { event: event.clone(), by: Vec::new(), nth, after, before: false };
            let crash = |node| Fault::Crash { nodes: vec![node], disk: DiskLoss::Synced };
            let lasts = Lasts::For(rng.within(Span::millis(5), Span::millis(150)));
            self.add(at, Some(on), crash(Target::Doer), lasts);

            let after = rng.within(Span::ZERO, Span::millis(100));
            let event = "boots".to_owned();
            let on = Moment { event, by: Vec::new(), nth: 1, after, before: false };
            let fault = match self.allowed.contains(&FaultKind::Cut) && rng.below(2) == 0 {
                true => cut(vec![self.leader()], false),
                false => crash(self.leader()),
            };
            let lasts = Lasts::For(rng.within(Span::millis(300), Span::millis(1_500)));
            self.add(at, Some(on), fault, lasts);
        }
    }

    /// In one of four seeds, during the whole run.
    pub(super) fn outcasts(&mut self, rng: &mut Rng) {
        let ClusterInfo { nodes, duration, .. } = *self.cluster;
        let has_cuts =
            [FaultKind::Cut, FaultKind::OneWayCut].map(|kind| self.allowed.contains(&kind));
        if has_cuts != [true, true] || nodes < 3 || rng.below(4) > 0 {
            return;
        }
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

    /// In one of six seeds, during the whole run.
    pub(super) fn earlier_lives(&mut self, rng: &mut Rng) {
        if !self.allows(&[FaultKind::Crash, FaultKind::Delay]) || rng.below(6) > 0 {
            return;
        }
        let (node, longest) = (self.node(rng), [30, 150, 600][rng.index(3)]);
        let mut at = Time::ZERO;
        while at.0 < self.cluster.duration.0 {
            // Numbers that start again at a restart meet their old values only after a short life.
            at = at + rng.within(Span::millis(40), Span::millis(600));
            let (kept, down) = (
                rng.within(Span::millis(5), Span::millis(60)),
                rng.within(Span::millis(1), Span::millis(20)),
            );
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

    /// In one of eight seeds, during the whole run.
    pub(super) fn torn_steps(&mut self, nemesis: &Nemesis, rng: &mut Rng) {
        let events = moments(nemesis, self.cluster.words);
        if !self.allows(&[FaultKind::TornCrash]) || events.is_empty() || rng.below(8) > 0 {
            return;
        }
        let (event, mut at) = (events[rng.index(events.len())].as_str(), Time::ZERO);
        while at.0 < self.cluster.duration.0 {
            at = at + rng.within(Span::millis(100), Span::millis(1_000));
            for event in [event, "boots"].into_iter().take(1 + rng.index(2)) {
                let on = Moment {
                    event: event.to_owned(),
                    by: Vec::new(),
                    nth: 1,
                    after: Span::ZERO,
                    before: false,
                };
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

    /// In one of sixteen seeds.
    pub(super) fn long_absence(&mut self, rng: &mut Rng) {
        if self.allows(&[FaultKind::Cut]) && rng.below(16) == 0 {
            let (tenth, fault) =
                (Span(self.cluster.duration.0 / 10), cut(vec![self.node(rng)], false));
            self.add(
                Time::ZERO + rng.within(Span::ZERO, tenth),
                None,
                fault,
                Lasts::For(rng.within(tenth * 5, tenth * 8)),
            );
        }
    }

    /// In one of three seeds, during the whole run. The node of the tests is only cut off.
    pub(super) fn lost_clients(&mut self, nemesis: &Nemesis, always: bool, rng: &mut Rng) {
        use FaultKind::{Crash, Cut, Kill, OneWayCut};
        let ClusterInfo { nodes, clients, duration, .. } = *self.cluster;
        let all = Vec::from_iter(
            (0..clients).map(NodeId::client).chain(self.cluster.services().tester(nodes)),
        );
        // A single node can be cut off from its clients, too.
        let allowed = super::allowed(nemesis, &ClusterInfo { nodes: nodes + 1, ..*self.cluster });
        if all.is_empty() || rng.below(3) > 0 && !always {
            return;
        }
        let mut at = Time::ZERO + nemesis.every.draw(rng);
        while at.0 < duration.0 {
            let (node, lasts) = (all[rng.index(all.len())], nemesis.lasts.draw(rng));
            let kind =
                [Cut, OneWayCut, Crash, Kill][rng.index(if node.is_client() { 4 } else { 2 })];
            let mut fault = kind.fault();
            match fault.nodes() {
                Some(nodes) => nodes.push(Target::Node(node)),
                None => fault = cut(vec![Target::Node(node)], kind == OneWayCut),
            }
            if allowed.contains(&kind) {
                self.add(at, None, fault, Lasts::For(lasts));
            }
            at = at + lasts + nemesis.every.draw(rng).max(Span(1));
        }
    }

    /// In one of four seeds, for a part of the run. Each jump is soon undone.
    pub(super) fn restless_clocks(&mut self, always: bool, rng: &mut Rng) {
        if !self.allowed.contains(&FaultKind::ClockJump) || rng.below(4) > 0 && !always {
            return;
        }
        let (node, mut at) = (self.node(rng), Time(rng.below(self.cluster.duration.0 / 2 + 1)));
        for _ in 0..20 {
            let (by, first) = (rng.within(Span::secs(1), Span::secs(5)), rng.below(2) == 0);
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

    /// In one of three seeds, and whenever it `is_alone`: up to six times.
    pub(super) fn troubled_machine(&mut self, is_alone: bool, rng: &mut Rng) {
        if rng.below(3) > 0 && !is_alone {
            return;
        }
        let kinds = troubles(self.allowed).repeat(if is_alone { 2 } else { 1 });
        let (nodes, slot) =
            (vec![self.node(rng)], Span(self.cluster.duration.0 / (kinds.len() as u64 + 1)));
        let (first, longest) = (rng.index(kinds.len().max(1)), Span(slot.0 / 3).min(Span::secs(2)));
        for (place, kind) in (1..).zip(kinds.iter().cycle().skip(first).take(kinds.len())) {
            let at = Time::ZERO + slot * place + rng.within(Span::ZERO, longest);
            let (lasts, mut fault) = (rng.within(Span(longest.0 / 3), longest), kind.fault());
            fault.nodes().into_iter().for_each(|targets| targets.clone_from(&nodes));
            self.add(at, None, fault, Lasts::For(lasts + Span::millis(1)));
            let later =
                if rng.below(2) == 0 || *kind == FaultKind::Freeze { Span::ZERO } else { longest };
            let crash = Fault::Crash { nodes: nodes.clone(), disk: DiskLoss::Synced };
            self.add(at + lasts + later, None, crash, Lasts::For(Span::millis(20)));
        }
    }

    /// Removes the faults that end a server, unless there are no others.
    pub(super) fn long_lives(&mut self) {
        let is_client = |target: &Target| matches!(target, Target::Node(node) if node.is_client());
        let stays = |one: &mut PlannedFault| {
            !one.fault.kind().general().is_crash()
                || one.fault.nodes().is_some_and(|it| it.iter().all(is_client))
        };
        if self.strikes.iter_mut().any(stays) {
            self.strikes.retain_mut(stays);
        }
    }

    fn allows(&self, kinds: &[FaultKind]) -> bool {
        self.cluster.nodes > 1 && kinds.iter().all(|kind| self.allowed.contains(kind))
    }

    fn node(&self, rng: &mut Rng) -> Target {
        Target::Node(NodeId(rng.below(u64::from(self.cluster.nodes)) as u32))
    }

    /// In one of six seeds, up to three times. Never if only one node may be down at once.
    pub(super) fn power_failures(&mut self, nemesis: &Nemesis, rng: &mut Rng) {
        if !self.allowed.contains(&FaultKind::Crash) || nemesis.at_once < 2 || rng.below(6) > 0 {
            return;
        }
        for _ in 0..between(1, 3, rng) {
            let at =
                Time::ZERO + rng.within(Span(self.cluster.duration.0 / 10), self.cluster.duration);
            let fault = Fault::Crash { nodes: vec![Target::All], disk: DiskLoss::Synced };
            self.add(at, None, fault, Lasts::For(rng.within(Span::millis(5), Span::millis(500))));
        }
    }
}

/// Cuts these nodes off, or only keeps them from receiving.
pub(super) fn cut(nodes: Vec<Target>, is_deaf: bool) -> Fault {
    let groups = match is_deaf {
        true => vec![vec![Target::Rest], nodes],
        false => vec![nodes, vec![Target::Rest]],
    };
    Fault::Cut { sides: Sides { groups, one_way: is_deaf } }
}

/// What can happen to a troubled machine.
pub(super) fn troubles(allowed: &[FaultKind]) -> Vec<FaultKind> {
    let all = [FaultKind::IoError, FaultKind::FullDisk, FaultKind::Freeze].into_iter();
    all.filter(|kind| allowed.contains(kind) && allowed.contains(&FaultKind::Crash)).collect()
}
