//! The classic test: one node fails, once and for long, and nothing else happens.
//!
//! Most known failures under partitions need only the isolation of one node (Alquraan et al., OSDI 2018). Short faults
//! miss them, because they end before a lease or the last retry does, and a further restart often repairs the damage.
//! So these seeds draw neither the node, nor the kind, nor the length. They go through all nodes for each kind.

use super::draft::{Draft, Setup, fault_of};
use sim_core::fault::FaultKind::{self, Cut, Freeze, Kill, OneWayCut};
use sim_core::fault::{Fault, Lasts, Sides, Target};
use sim_core::{NodeId, Rng, Span, Time};

/// The kinds in the order of their turns. A partition is first, because the node then still serves its clients.
pub(super) const KINDS: [FaultKind; 4] = [Cut, Kill, OneWayCut, Freeze];

/// In each cycle of this many seeds, those from 1 to `PER_CYCLE` have an outage. Seed 0 keeps its own schedule, which
/// finds most of the easy mistakes.
const CYCLE: u64 = 8;
const PER_CYCLE: u64 = 2;

/// The group to which a seed belongs, and its index in that group.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum SeedGroup {
    Outage(u64),
    Other(u64),
}

/// Says whether a seed has an outage: `PER_CYCLE` seeds of each cycle do.
///
/// The other seeds keep their order. Their indices are even if they are, so they also keep their rules of the disk.
pub(super) fn classify(seed: u64) -> SeedGroup {
    let earlier = seed / CYCLE * PER_CYCLE;
    match seed % CYCLE {
        0 => SeedGroup::Other(seed - earlier),
        nth @ 1..=PER_CYCLE => SeedGroup::Outage(earlier + nth - 1),
        _ => SeedGroup::Other(seed - earlier - PER_CYCLE),
    }
}

impl Setup<'_> {
    /// Each kind of fault with each target, in the order of their turns.
    fn all_outages(&self) -> Vec<(FaultKind, Target)> {
        let targets = self.targets_of_outages();
        let mut all = Vec::new();
        for kind in self.allowed_of(&KINDS) {
            // With two nodes, both partitions are the same.
            let count = if kind == Cut && self.cluster.nodes == 2 { 1 } else { targets.len() };
            all.extend(targets[..count].iter().map(|target| (kind, target.clone())));
        }
        all
    }

    /// A leader and a follower if the log lines show them, then the other replicas, and then the single services.
    fn targets_of_outages(&self) -> Vec<Target> {
        let services = self.cluster.services();
        let is_single = |node: &NodeId| services.groups.iter().any(|(_, nodes)| nodes == &[*node]);
        let mut targets =
            Vec::from_iter(self.cluster.roles().into_iter().take(2).map(|role| role.1));
        let has_roles = !targets.is_empty();

        let mut single_services = Vec::new();
        for node in (0..self.cluster.nodes).map(NodeId) {
            if self.spared.contains(&node) || has_roles && !services.never_lead.contains(&node) {
                continue;
            }
            let list = if is_single(&node) { &mut single_services } else { &mut targets };
            list.push(Target::Node(node));
        }
        targets.append(&mut single_services);
        targets
    }
}

impl Draft<'_> {
    /// If `for` is short, a run has time for several turns, one after the other.
    pub(super) fn outages(&mut self, rng: &mut Rng) {
        let longest = self.nemesis.lasts.to;
        let lasts = if self.has_default_times() { self.part(70).max(longest) } else { longest };
        let period = lasts + self.part(10);
        let turns = (self.part(90).0 / period.0).max(1);

        let all = self.all_outages();
        let first = (self.turn % all.len() as u64 * turns) as usize;
        let mut at = self.time(12, 18, rng);
        for (kind, target) in all.iter().cycle().skip(first).take(turns as usize) {
            if *kind == OneWayCut {
                self.lose_responses(target, at, lasts, rng);
            } else {
                self.add(at, None, fault_of(*kind, vec![target.clone()]), Lasts::For(lasts));
            }
            at = at + period;
        }
    }

    /// The node works for the others, but they never learn that. They even restart before they can ask again.
    fn lose_responses(&mut self, target: &Target, at: Time, lasts: Span, rng: &mut Rng) {
        let groups = vec![vec![target.clone()], vec![Target::Rest]];
        self.add(
            at,
            None,
            Fault::Cut { sides: Sides { groups, one_way: true } },
            Lasts::For(lasts),
        );

        let mut others = self.targets();
        others.retain(|other| other != target);
        let may_kill = self.nemesis.at_once > 1 && self.allows(&[Kill]);
        if may_kill && matches!(target, Target::Node(_)) && !others.is_empty() {
            let later = at + rng.within(Span(lasts.0 / 2), Span(lasts.0 / 4 * 3));
            self.add(later, None, fault_of(Kill, others), Lasts::For(self.nemesis.lasts.from));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_place_has_one_seed() {
        let (mut outages, mut others) = (0, 0);
        for seed in 0..100 {
            match classify(seed) {
                SeedGroup::Outage(turn) => {
                    assert_eq!(turn, std::mem::replace(&mut outages, turn + 1))
                }
                SeedGroup::Other(index) => {
                    assert_eq!(index, std::mem::replace(&mut others, index + 1));
                    assert_eq!(index % 2, seed % 2);
                }
            }
        }
        assert_eq!((classify(1), outages), (SeedGroup::Outage(0), 26));
    }
}
