//! Electors whose programs have finished. Many small programs elect one leader, print it, and exit.
//!
//! The last role of such a node is its result. It can be compared with the roles of others only until the cluster
//! changes, because a program that has exited cannot take part in a further election.

use super::{Belief, Leaders};
use crate::workload::facts::{Survivors, include};
use sim_core::NodeId;

#[derive(Default)]
pub(crate) struct Finished {
    pub(super) nodes: Vec<NodeId>,
    /// Whether the cluster has changed since the first of them finished.
    pub are_outdated: bool,
}

impl Finished {
    /// A running elector has stopped or restarted.
    pub(super) fn on_change(&mut self) {
        self.are_outdated |= !self.nodes.is_empty();
    }

    /// A node states a role. If it leaves a leader that has finished, a new election has begun.
    pub(super) fn on_role(&mut self, node: NodeId, old: Option<Belief>, new: Belief) {
        self.nodes.retain(|other| *other != node);
        if let Some(Belief::Follows(leader)) = old {
            self.are_outdated |= old != Some(new) && self.nodes.contains(&leader);
        }
    }
}

impl Leaders {
    pub(crate) fn on_finish(&mut self, node: NodeId) {
        if self.is_elector(node) {
            include(&mut self.finished.nodes, node);
        }
    }

    /// Whether the last leader has finished, and no node has needed another one since.
    pub(crate) fn has_finished_leader(&self) -> bool {
        let Finished { nodes, are_outdated } = &self.finished;
        !are_outdated && self.tenure.last_leader.is_some_and(|leader| nodes.contains(&leader))
    }

    pub(super) fn is_elector(&self, node: NodeId) -> bool {
        self.shards.iter().any(|shard| matches!(shard.beliefs.get(node.index()), Some(Some(_))))
    }

    /// The nodes that must agree on a leader. The live ones suffice if they do. Otherwise those count too that have
    /// finished or are leaving, because the others may rightly still follow one of them.
    pub(crate) fn electorate(&self, survivors: &Survivors) -> Vec<NodeId> {
        let has_live_elector = survivors.up.iter().any(|node| self.is_elector(*node));
        if has_live_elector && self.disagreement(&survivors.up).is_none() {
            return survivors.up.clone();
        }
        [&survivors.up[..], &survivors.finished, &survivors.leaving].concat()
    }
}
