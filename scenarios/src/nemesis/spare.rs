//! `nemesis.spare`: aims random faults away from some nodes.

use super::ClusterInfo;
use sim_core::NodeId;
use sim_core::fault::{Moment, PlannedFault, Target};
use sim_core::random::{Rng, Stream, key};

/// Gives each fault other targets if it could hit a spared node, and removes it if none are left.
pub fn apply(
    faults: &mut Vec<PlannedFault>,
    spared: &[NodeId],
    cluster: &ClusterInfo<'_>,
    seed: u64,
) {
    if spared.is_empty() {
        return;
    }

    let mut sparing = Sparing::new(spared, cluster, seed);
    faults.retain_mut(|planned| sparing.retarget(planned));
}

/// Replaces the targets that could be a spared node by fixed other nodes.
struct Sparing<'a> {
    spared: &'a [NodeId],
    /// The nodes that are not spared.
    others: Vec<NodeId>,
    nodes: u32,
    /// Whether a spared node can become the leader.
    may_lead: bool,
    rng: Rng,
}

impl<'a> Sparing<'a> {
    fn new(spared: &'a [NodeId], cluster: &ClusterInfo<'_>, seed: u64) -> Sparing<'a> {
        let nodes = cluster.nodes;
        let never_lead = cluster.services().never_lead;
        Sparing {
            spared,
            others: (0..nodes).map(NodeId).filter(|node| !spared.contains(node)).collect(),
            nodes,
            may_lead: spared.iter().any(|node| node.0 < nodes && !never_lead.contains(node)),
            rng: Rng::named(key(seed, Stream::Nemesis), u64::MAX - 33),
        }
    }

    /// Aims one fault away from the spared nodes. Returns whether it still has targets.
    fn retarget(&mut self, planned: &mut PlannedFault) -> bool {
        // The other end of a connection must cope with its faults, also if this end is spared.
        if planned.fault.kind().is_of_connection() && planned.on.is_some() {
            return true;
        }

        // Change only the first list of targets. The other side of a cut is only what the first one cannot reach.
        let mut has_targets = true;
        let mut is_done = false;
        planned.fault.each_targets(&mut |targets| {
            if is_done || targets.is_empty() || targets.contains(&Target::Rest) {
                return;
            }
            is_done = true;
            has_targets = self.replace_targets(targets, &mut planned.on);
        });
        has_targets
    }

    /// Replaces the targets that could be a spared node. Returns whether the fault can still hit a node.
    fn replace_targets(&mut self, targets: &mut Vec<Target>, on: &mut Option<Moment>) -> bool {
        let mut can_occur = true;
        for target in std::mem::take(targets) {
            if let Some(count) = self.replacements(&target) {
                let chosen = self.rng.choose(&self.others, self.others.len().min(count as usize));
                targets.extend(chosen.into_iter().map(Target::Node));
                continue;
            }

            // A fault at the node of an event waits for that event at the other nodes only.
            if let (Target::Doer, Some(on)) = (&target, on.as_mut()) {
                on.by.retain(|by| self.others.iter().any(|node| *by == Target::Node(*node)));
                if on.by.is_empty() {
                    on.by = self.others.iter().copied().map(Target::Node).collect();
                }
                can_occur &= !self.others.is_empty();
            }
            targets.push(target);
        }
        can_occur && !targets.is_empty()
    }

    /// The number of nodes that replace a target. None if the target stays.
    fn replacements(&self, target: &Target) -> Option<u32> {
        match target {
            // A spared client gets no replacement.
            Target::Node(node) if self.spared.contains(node) => {
                Some(u32::from(node.0 < self.nodes))
            }
            Target::The(_) if self.may_lead => Some(1),
            Target::Random | Target::A(_) => Some(1),
            Target::Minority => Some(self.nodes.saturating_sub(1) / 2),
            Target::Majority => Some(self.nodes / 2 + 1),
            Target::All | Target::Every(_) => Some(self.nodes),
            _ => None,
        }
    }
}
