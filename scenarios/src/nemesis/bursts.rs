//! Each link of a program delivers its messages in bursts, at its own times. Rounds then overlap with their retries,
//! and nodes see them in different orders, as most mistakes in consensus need.

use super::draft::Draft;
use super::{ClusterInfo, MAX, numbered};
use sim_core::fault::{DiskLoss, Fault, FaultKind, Lasts, Links, PlannedFault, Sides, Target};
use sim_core::random::Rng;
use sim_core::{NodeId, Span, Time};

/// In a larger cluster, only the links among this many nodes have bursts.
const MAX_NODES: u32 = 5;

impl Draft<'_> {
    /// Replaces the faults that would disturb the bursts. Kinds such as a slow disk keep their times.
    pub(super) fn bursts(&mut self, rng: &mut Rng) {
        use FaultKind::{Crash, Cut, Delay, OneWayCut, Pause};
        let mut faults = draw(&self.allowed, &self.cluster, self.first, rng);
        self.faults.retain(|planned| {
            ![Cut, Crash, Delay, Pause, OneWayCut].contains(&planned.fault.kind())
        });
        for planned in &mut self.faults {
            planned.id.fault += faults.len() as u32;
        }
        self.faults.append(&mut faults);
        self.trim();
    }
}

/// Draws the faults of a seed, numbered from `next`.
fn draw(
    kinds: &[FaultKind],
    cluster: &ClusterInfo<'_>,
    next: u32,
    rng: &mut Rng,
) -> Vec<PlannedFault> {
    // The longest hold should be near the time after which nodes try again, which is not known.
    let longest = rng.within(Span::millis(60), Span::millis(200));

    // Each direction of each link has its own series of holds. `due` has the next time of each series.
    let nodes =
        Vec::from_iter((0..cluster.nodes.min(MAX_NODES)).map(|node| Target::Node(NodeId(node))));
    let mut due = Vec::new();
    for from in &nodes {
        for to in nodes.iter().filter(|to| *to != from) {
            let sides = Sides { groups: vec![vec![from.clone()], vec![to.clone()]], one_way: true };
            due.push((Time::ZERO, Fault::Hold { links: Links::Between(sides) }));
        }
    }

    // A third of these seeds also have quick restarts.
    if kinds.contains(&FaultKind::Crash) && rng.below(3) == 0 {
        due.push((
            Time::ZERO + longest,
            Fault::Crash { nodes: vec![Target::Random], disk: DiskLoss::Synced },
        ));
    }

    merge_series(due, longest, cluster.duration, next, rng)
}

/// Repeats each fault from its time in `due` until `duration` ends, and returns all of them in the order of time.
fn merge_series(
    mut due: Vec<(Time, Fault)>,
    longest: Span,
    duration: Span,
    mut next: u32,
    rng: &mut Rng,
) -> Vec<PlannedFault> {
    let mut faults = Vec::new();
    while let Some((at, fault)) = due.iter_mut().min_by_key(|(at, _)| *at) {
        if at.0 >= duration.0 || faults.len() >= MAX {
            break;
        }

        // A hold is long, and its link then opens briefly. A crash is brief, and a long pause follows.
        let long = rng.within(Span::millis(1), longest);
        let short = Span::millis(1);
        let (lasts, pause) =
            if fault.kind().is_crash() { (short, long * 4) } else { (long, short) };
        faults.push(numbered((*at, fault.clone(), Lasts::For(lasts)), &mut next));
        *at = *at + lasts + pause;
    }
    faults
}
