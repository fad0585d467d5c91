//! The hard cases of the textbooks, for servers that name their algorithm. Each replaces the other faults of its seed.
//!
//! A model meets them by chance in thousands of seeds. Real programs get only a few dozen.

use super::draft::{Draft, cut, fault_of, moment};
use super::percent;
use sim_core::fault::FaultKind::{Crash, Duplicate};
use sim_core::fault::{Fault, Lasts, Links, Moment, Sides, Target};
use sim_core::{Chance, NodeId, Rng, Span, SpanRange, Time};

impl Draft<'_> {
    pub(super) fn clear(&mut self) {
        self.faults.clear();
        self.next = self.first;
    }

    /// A cut between each two nodes.
    pub(super) fn total_cut(&self) -> Fault {
        let groups = (0..self.cluster.nodes).map(|node| vec![Target::Node(NodeId(node))]).collect();
        Fault::Cut { sides: Sides { groups, one_way: false } }
    }

    /// An outdated leader returns just as its successor disappears.
    pub(super) fn successions(&mut self, rng: &mut Rng) {
        self.clear();
        let leader = self.cluster.roles().first().map(|(_, leader)| leader.clone());
        let mut at = self.time(10, 15, rng);
        for node in self.targets().into_iter().cycle().take(8) {
            let lasts = rng.within(self.part(12), self.part(20));
            self.add(at, None, cut(vec![leader.clone().unwrap_or(node)], false), Lasts::For(lasts));
            at = at + lasts;
        }
    }

    /// Only one node learns a decision, and the others must go on without it.
    pub(super) fn lone_decisions(&mut self, rng: &mut Rng) {
        self.clear();
        let Some(decision) = self.cluster.services().facts.pop() else { return };
        for start in [0, 45] {
            let at = self.time(start, start + 5, rng);
            let loss = Fault::Loss { of: Links::All.into(), rate: percent(40..=60, rng) };
            self.add(at, None, loss, Lasts::For(self.part(20)));

            // The others time out before they hear each other again.
            let on = Some(moment(&decision));
            self.add(at, on.clone(), self.total_cut(), Lasts::For(self.part(22)));
            self.add(at, on, cut(vec![Target::Doer], false), Lasts::For(self.part(40)));
        }
    }

    /// The answers to old attempts arrive during new ones.
    pub(super) fn stale_messages(&mut self, rng: &mut Rng) {
        self.clear();
        let of = || Links::All.into();
        let by = SpanRange { from: self.part(1), to: self.part([8, 25][rng.index(2)]) };
        let mut all = vec![
            Fault::Loss { of: of(), rate: percent(10..=30, rng) },
            Fault::Reorder { of: of(), rate: percent(40..=70, rng), by },
        ];
        if self.allows(&[Duplicate]) {
            all.push(Fault::Duplicate { of: of(), rate: Chance::percent(30), by: Some(by) });
        }
        for fault in all {
            self.add(Time::ZERO + self.part(5), None, fault, Lasts::For(self.part(90)));
        }
    }

    /// The leader returns after its successor was elected. Any further crash could end their rivalry.
    pub(super) fn returning_leader(&mut self, rng: &mut Rng) {
        self.clear();
        let Some((_, leader)) = self.cluster.roles().into_iter().next() else { return };
        self.add(self.time(20, 25, rng), None, fault_of(Crash, vec![leader]), Lasts::UntilHealed);
    }

    /// After the leader, a node crashes in the middle of the election. Its first messages show when that is.
    pub(super) fn failed_election(&mut self, rng: &mut Rng) {
        self.clear();
        let Some((_, leader)) = self.cluster.roles().into_iter().next() else { return };
        let at = self.time(30, 40, rng);
        self.add(at, None, fault_of(Crash, vec![leader]), Lasts::Forever);

        // Two of ten seeds have this pattern, and the other nodes take turns. The highest node usually leads, so its
        // successor comes first.
        let others = Vec::from_iter(self.targets().into_iter().rev().skip(1));
        let turn = self.seed / 5 % others.len().max(1) as u64;
        let by = Vec::from_iter(others.get(turn as usize).cloned());
        let on = Moment { by, after: Span::millis(2 << rng.below(7)), ..moment("receives data") };
        self.add(at + self.part(1), Some(on), fault_of(Crash, vec![Target::Doer]), Lasts::Forever);
    }
}
