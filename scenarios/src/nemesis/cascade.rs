//! A pattern of a swarm for applications: a service restarts, and the others fail while it recovers its work.
//!
//! That recovery runs once and takes milliseconds, so faults at random times miss it. Its writes are usually the first
//! ones of their kind after the start. Any later restart would repeat it, so the pattern replaces all other faults.

use super::{ClusterInfo, allowed, between, numbered};
use crate::format::Nemesis;
use sim_core::fault::{FaultKind, Lasts, Moment, PlannedFault, Target};
use sim_core::foreign::CRASH_POINT;
use sim_core::random::{Rng, Stream, key};
use sim_core::{NodeId, Span, Time};

const PERIOD: u64 = 8;
/// As the names of crash points have them.
const WRITES: [&str; 7] = ["INSERT", "UPDATE", "DELETE", "EXEC", "POST", "PUT", "PATCH"];

/// The random faults of a seed, with ids from `next`, if it has this pattern.
pub(crate) fn draw(
    (nemesis, spared): (&Nemesis, &[NodeId]),
    cluster: &ClusterInfo<'_>,
    (seed, mut next): (u64, u32),
) -> Option<Vec<PlannedFault>> {
    if !nemesis.swarm || seed % PERIOD != 5 || !cluster.services().is_application() {
        return None;
    }
    let mut others =
        Vec::from_iter((0..cluster.nodes).rev().map(NodeId).filter(|it| !spared.contains(it)));
    if others.len() < 2 || !allowed(nemesis, cluster).contains(&FaultKind::Kill) {
        return None;
    }
    let first = others.remove((seed / PERIOD % others.len() as u64) as usize);
    let rng = &mut Rng::named(key(seed, Stream::Nemesis), u64::MAX - 36);
    let others = rng.choose(&others, others.len().min(nemesis.at_once as usize));
    // The outages are short, so that the service can start several times.
    let mut kill = |nodes: &[NodeId], at| {
        let mut fault = FaultKind::Kill.fault();
        fault.each_targets(&mut |targets| targets.extend(nodes.iter().copied().map(Target::Node)));
        numbered((at, fault, Lasts::For(nemesis.lasts.from)), &mut next)
    };
    let tenth = Span(cluster.duration.0 / 10);
    let at = Time::ZERO + rng.within(tenth * 4, tenth * 5);
    let mut faults = vec![kill(&[first], at)];
    // Other protocols do not show which requests are writes.
    let any = (rng.below(2) == 0).then(|| ("request", between(1, 2 << rng.below(5), rng)));
    for (word, nth) in WRITES.map(|word| (word, 1)).into_iter().chain(any) {
        let event = format!("{CRASH_POINT} before {word} to port");
        let by = vec![Target::Node(first)];
        let on = Some(Moment { event, by, nth, after: Span::ZERO, before: false });
        faults.push(PlannedFault { on, ..kill(&others, at + Span(1)) });
    }
    Some(faults)
}
