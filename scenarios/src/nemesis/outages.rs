//! Two patterns of a swarm for real servers. The first one replaces the faults that were drawn before.
//!
//! - **Outages**: only one node has faults, and they can outlast the timeouts of the others. No restart hides that
//!   another service has given up on it.
//! - **Slow disks** widen the time between a write and its sync, in which an early answer can be lost.

use super::patterns::cut;
use super::{ClusterInfo, allowed, numbered};
use crate::format::Nemesis;
use sim_core::fault::{Fault, FaultKind, Lasts, PlannedFault, Target};
use sim_core::random::{Rng, Stream, key};
use sim_core::{NodeId, Span, Time};

/// The only node with faults, if this seed has outages.
pub(super) fn victim(cluster: &ClusterInfo<'_>, seed: u64) -> Option<Target> {
    // These seeds draw no crash points. The services of an application differ, so each needs its turn.
    let period = if cluster.services().is_application() { 4 } else { 8 };
    let node = NodeId((seed / period % u64::from(cluster.nodes)) as u32);
    (seed % period == period - 2).then_some(Target::Node(node))
}

/// Changes the random faults of a seed, whose ids start at `first`.
pub(crate) fn add(
    faults: &mut Vec<PlannedFault>,
    nemesis: &Nemesis,
    cluster: &ClusterInfo<'_>,
    (seed, first): (u64, u32),
) {
    use FaultKind::{Crash, Cut, Freeze, Kill, SlowDisk, Stop};
    if !nemesis.swarm || cluster.words.adapter().services.is_none() {
        return;
    }
    let (rng, allowed) =
        (&mut Rng::named(key(seed, Stream::Nemesis), u64::MAX - 35), allowed(nemesis, cluster));
    let kinds = Vec::from_iter(
        [Kill, Kill, Crash, Stop, Freeze, Freeze, Cut]
            .into_iter()
            .filter(|it| allowed.contains(it)),
    );
    let (mut next, tenth) = (
        faults.iter().map(|it| it.id.fault + 1).fold(first, u32::max),
        Span(cluster.duration.0 / 10),
    );
    if let Some(node) = victim(cluster, seed).filter(|_| !kinds.is_empty()) {
        faults.clear();
        let mut at = Time::ZERO + rng.within(tenth, tenth * 3);
        for is_long in [false, true, false, false] {
            let mut fault = kinds[rng.index(kinds.len())].fault();
            match fault.nodes() {
                Some(nodes) => nodes.push(node.clone()),
                None => fault = cut(vec![node.clone()], false),
            }
            let lasts = match is_long && nemesis.lasts == Nemesis::swarm().lasts {
                true => rng.within(tenth * 2, tenth * 5).max(nemesis.lasts.from),
                false => nemesis.lasts.draw(rng),
            };
            faults.push(numbered((at, fault, Lasts::For(lasts)), &mut next));
            at = at + lasts + rng.within(tenth, tenth * 2);
        }
        faults.retain(|it| it.at.0 < cluster.duration.0);
    } else if seed % 3 == 1 && allowed.contains(&SlowDisk) && tenth > Span::ZERO {
        // It has several parts, because a fault before the end of the start is left out.
        let fault = Fault::SlowDisk { nodes: vec![Target::All], factor: 10 };
        for start in [1, 4, 7] {
            faults.push(numbered(
                (Time::ZERO + tenth * start, fault.clone(), Lasts::For(tenth * 3)),
                &mut next,
            ));
        }
    }
}
