//! `nemesis.spare`: aims random faults away from some nodes.

use super::ClusterInfo;
use sim_core::NodeId;
use sim_core::fault::{PlannedFault, Target};
use sim_core::random::{Rng, Stream, key};

/// Gives each fault other targets if it could hit a spared node, and removes it if none are left.
pub(crate) fn apply(
    faults: &mut Vec<PlannedFault>,
    spared: &[NodeId],
    cluster: &ClusterInfo<'_>,
    seed: u64,
) {
    if spared.is_empty() {
        return;
    }
    let rng = &mut Rng::named(key(seed, Stream::Nemesis), u64::MAX - 33);
    let is_server = |node: &NodeId| node.0 < cluster.nodes;
    let others =
        Vec::from_iter((0..cluster.nodes).map(NodeId).filter(|node| !spared.contains(node)));
    let never_lead = cluster.services().never_lead;
    let may_lead = spared.iter().any(|node| is_server(node) && !never_lead.contains(node));
    faults.retain_mut(|planned| {
        // The other end of a connection must cope with its faults, also if this end is spared.
        if planned.fault.kind().is_of_connection() && planned.on.is_some() {
            return true;
        }
        let mut is_left = true;
        let mut is_first = true;
        planned.fault.each_targets(&mut |targets| {
            // The other side of a cut is only what the first one cannot reach.
            if targets.is_empty()
                || targets.contains(&Target::Rest)
                || !std::mem::take(&mut is_first)
            {
                return;
            }
            for target in std::mem::take(targets) {
                let count = match target {
                    Target::Node(node) if spared.contains(&node) => u32::from(is_server(&node)),
                    Target::The(_) if may_lead => 1,
                    Target::Random | Target::A(_) => 1,
                    Target::Minority => cluster.nodes.saturating_sub(1) / 2,
                    Target::Majority => cluster.nodes / 2 + 1,
                    Target::All | Target::Every(_) => cluster.nodes,
                    _ => {
                        if let (Target::Doer, Some(on)) = (&target, &mut planned.on) {
                            on.by.retain(|by| others.iter().any(|it| *by == Target::Node(*it)));
                            if on.by.is_empty() {
                                on.by = others.iter().copied().map(Target::Node).collect();
                            }
                            is_left &= !others.is_empty();
                        }
                        targets.push(target);
                        continue;
                    }
                };
                targets.extend(
                    rng.choose(&others, others.len().min(count as usize))
                        .into_iter()
                        .map(Target::Node),
                );
            }
            is_left &= !targets.is_empty();
        });
        is_left
    });
}
