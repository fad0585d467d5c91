//! Faults that wait until a server states a fact, such as a vote.
//!
//! A participant is in doubt for milliseconds, and gives up only after many seconds. So its mistake needs a fault that
//! starts at its vote, and that outlasts its timeout.

use super::draft::{Draft, fault_of, moment};
use sim_core::fault::FaultKind::{self, Crash, Cut, Freeze, Kill, OneWayCut};
use sim_core::fault::{Lasts, Moment, Target};
use sim_core::{Rng, Span, Time};

/// A node that only hears nothing still gets its vote out, so this kind has the first turn.
pub(super) const KINDS: [FaultKind; 5] = [OneWayCut, Kill, Cut, Crash, Freeze];
/// Which of each ten seeds have them.
pub(super) const SEEDS: &[u64] = &[1, 3, 6, 8];
/// Which of each ten seeds lose a node.
pub(super) const LOSSES: &[u64] = &[2, 5, 9];

impl Draft<'_> {
    /// Replaces all faults by a series of one kind, each at the server that states one fact.
    pub(super) fn at_facts(&mut self, rng: &mut Rng) {
        let facts = self.cluster.services().facts;
        let kinds = self.allowed_of(&KINDS);

        // Let the seeds with this pattern take turns: first through all facts, and then through all kinds.
        let turn = self.turn_at_facts();
        let fact = &facts[turn % facts.len()];
        let kind = kinds[turn / facts.len() % kinds.len()];
        let round = turn / facts.len() / kinds.len();

        // End the series with a long fault in the first turn of each fact, and in half of the later turns.
        let is_first_turn = turn < facts.len();
        let ends_long = self.has_default_times() && (is_first_turn || rng.below(2) == 0);

        // Start at zero, so that with `faults-at-start` the first fault meets an algorithm that runs only once.
        self.clear();
        let mut at = Time::ZERO;
        while at.0 < self.cluster.duration.0 {
            // Draw the delay after the fact. Every second crash comes before another node can sync its decision.
            let is_early = (self.faults.len() + round).is_multiple_of(2);
            let after = match kind {
                OneWayCut => Span::ZERO,
                Kill | Crash if is_early => rng.within(Span::ZERO, Span::micros(500)),
                _ => rng.within(Span::ZERO, Span::millis(15)),
            };
            let on = Some(Moment { after, nth: 1 + rng.below(2) as u32, ..moment(fact) });
            let lasts = self.nemesis.lasts.draw(rng);
            let fault = fault_of(kind, vec![Target::Doer]);

            // The long fault is the second one, and lasts until all faults heal.
            if ends_long && at > Time::ZERO {
                self.add(at, on, fault, Lasts::UntilHealed);
                break;
            }

            // If another participant were still deaf at the long fault, its transaction would only abort.
            let would_abort = ends_long && kind == OneWayCut && fact == "logs {votes}";
            let lasts = if would_abort { lasts.min(self.part(2)) } else { lasts };
            self.add(at, on, fault, Lasts::For(lasts));

            // Pause for 6 % of the duration. Before a long fault, the pause does not wait for this fault to end.
            let wait = if ends_long { Span::ZERO } else { lasts };
            at = at + self.part(6) + wait;
        }

        self.remove_leader(turn, rng);
    }

    /// Returns how many earlier seeds have this pattern. `SEEDS` has their last digits, and the count repeats after
    /// 10 000 seeds.
    fn turn_at_facts(&self) -> usize {
        let earlier_in_ten = SEEDS.iter().filter(|digit| **digit < self.seed % 10).count();
        (self.seed / 10 % 1_000) as usize * SEEDS.len() + earlier_in_ten
    }

    /// If each node returns, a cluster that needs all of them seems to be right. The nodes take turns.
    pub(super) fn lose_node(&mut self, rng: &mut Rng) {
        let earlier = LOSSES.iter().filter(|digit| **digit < self.seed % 10).count();
        let turn = (self.seed / 10 % 1_000) as usize * LOSSES.len() + earlier;
        let nodes = self.targets();
        let (target, at) = match self.cluster.roles().first() {
            // The other faults need all nodes for most of the time.
            Some((_, leader)) => (leader.clone(), self.time(70, 95, rng)),
            None => (nodes[turn % nodes.len()].clone(), self.time(40, 80, rng)),
        };
        self.end_crashes_before(at);
        self.add(at, None, fault_of(Crash, vec![target]), Lasts::Forever);
    }

    /// All work that is under way gets lost, so only a node that tries again can finish it.
    pub(super) fn blackout(&mut self, rng: &mut Rng) {
        // A later restart would start the work anew.
        let start = self.time(80, 85, rng);
        self.end_crashes_before(start);
        self.add(start, None, self.total_cut(), Lasts::UntilHealed);
    }

    fn end_crashes_before(&mut self, end: Time) {
        self.faults.retain(|planned| {
            let kind = planned.fault.kind();
            let ends_in_time =
                matches!(planned.lasts, Lasts::For(lasts) if planned.at + lasts < end);
            ends_in_time || !kind.is_crash() && kind != FaultKind::Stop
        });
    }

    /// A stable cluster elects no leader. And if the leader always returns, nodes that never miss it seem to be right.
    fn remove_leader(&mut self, turn: usize, rng: &mut Rng) {
        let roles = self.cluster.roles();
        let kind = [Crash, Cut, Kill][turn % 3];
        let Some((_, leader)) = roles.first().filter(|_| self.allows(&[kind])) else { return };
        // A test may need each node.
        let services = self.cluster.services();
        let lasts = if !self.has_default_times() {
            Lasts::For(self.nemesis.lasts.draw(rng))
        } else if kind == Crash && self.cluster.nodes >= 3 && !services.has_tests {
            Lasts::Forever
        } else {
            Lasts::For(self.part(40))
        };
        self.add(self.time(10, 40, rng), None, fault_of(kind, vec![leader.clone()]), lasts);
    }
}
