//! The nodes in the order of their distance from a client.

use sim_core::sites::Sites;
use sim_core::{CompactSort, NodeId};

/// All nodes, the nearest first. Among equally near ones, c1 starts at n1, c2 at n2, and so on.
pub(super) fn by_distance(client: NodeId, nodes: u32, sites: Option<&Sites>) -> Vec<NodeId> {
    let mut all = Vec::new();
    for step in 0..nodes {
        all.push(NodeId((client.index() as u32 + step) % nodes));
    }

    if let Some(sites) = sites {
        let here = sites.index_of(client);
        all.compact_sort_by_key(|node| {
            let there = sites.index_of(*node);
            let out = sites.delay(here, there);
            let back = sites.delay(there, here);
            out.from + out.to + back.from + back.to
        });
    }
    all
}

/// The number of nodes that a client prefers to this one.
pub(super) fn rank(node: NodeId, client: NodeId, nodes: u32, sites: Option<&Sites>) -> u32 {
    by_distance(client, nodes, sites).iter().take_while(|other| **other != node).count() as u32
}
