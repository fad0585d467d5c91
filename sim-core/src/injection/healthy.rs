//! Which nodes are well while some faults never heal: up, at their normal speed, and connected with each other.

use super::View;
use crate::CompactSort;
use crate::fault::Disturbs;
use crate::process::NodeId;

/// In larger clusters, nodes are not compared with each other. Permanent faults on links then count for all nodes.
const COMPARED: usize = 64;

impl View<'_> {
    /// The nodes of [`World::well`](crate::World::well), sorted. `runs` says whether a client is not paused.
    pub fn healthy(&self, runs: &dyn Fn(u32) -> bool) -> Vec<NodeId> {
        let all = (0..self.nodes.len() as u32).map(NodeId);
        let healthy: Vec<NodeId> = all.filter(|node| self.is_healthy(*node)).collect();
        let mut group = self.connected(&healthy, runs);
        group.compact_sort_by(Ord::cmp);
        group
    }

    /// Whether no permanent fault stops or slows this node.
    fn is_healthy(&self, node: NodeId) -> bool {
        let permanent = self.env.faults.active.iter().filter(|active| active.is_permanent);
        let mut hits = permanent.filter(|active| active.hit.iter().any(|hit| hit.0 == node));
        self.nodes.role(node.0).is_some()
            && !hits.any(|active| {
                let kind = self.env.faults.get(active.index).fault.kind();
                let disturbs = kind.disturbs();
                // A crashed node that another fault has restarted is well.
                kind.lasts()
                    && !kind.is_crash()
                    && matches!(disturbs, Disturbs::Process | Disturbs::Disk | Disturbs::SyncedData)
            })
    }

    /// The largest group that was found in which no fault affects any link. Each node starts a group and takes in
    /// the others in their order.
    fn connected(&self, nodes: &[NodeId], runs: &dyn Fn(u32) -> bool) -> Vec<NodeId> {
        let network = &self.env.network;
        let is_well =
            |from: NodeId, to: NodeId| network.is_well(network.address(from), network.address(to));

        // A group is useful only if a running client reaches all of its nodes, or if there are no clients.
        let count = self.env.settings.clients;
        let is_served = |group: &[NodeId]| {
            let mut clients = (0..count).filter(|client| {
                runs(*client)
                    && self.runs(NodeId::client(*client))
                    && group.iter().all(|node| is_well(*node, NodeId::client(*client)))
            });
            count == 0 || clients.next().is_some()
        };

        // Comparing all pairs would take too long in a large cluster.
        if nodes.len() > COMPARED {
            let is_whole = network.is_healed();
            return if is_whole { nodes.to_vec() } else { Vec::new() };
        }

        let mut largest: Vec<NodeId> = Vec::new();
        for first in nodes {
            let mut group = vec![*first];
            for candidate in nodes.iter().filter(|candidate| *candidate != first) {
                if group.iter().all(|member| is_well(*member, *candidate)) {
                    group.push(*candidate);
                }
            }
            if group.len() > largest.len() && is_served(&group) {
                largest = group;
            }
        }
        largest
    }
}
