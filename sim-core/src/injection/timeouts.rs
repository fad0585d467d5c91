//! The fault `timeout`: some nodes are the first to miss their leader.

use super::Cluster;
use crate::process::NodeId;

pub(super) const NO_TIMER: &str =
    "the node could not start an election in its role or with these options";

impl dyn Cluster + '_ {
    /// Lets the election timers of these nodes expire now, and those of the others late enough for an election.
    pub(super) fn time_out(&mut self, first: &[NodeId]) {
        let now = self.env().now;
        let nodes = self.env().settings.nodes;
        for node in (0..nodes).map(NodeId) {
            match self.election_timer(node) {
                Some(_) if first.contains(&node) => self.set_election_timer(node, now),
                Some((due, wait)) if (now..now + wait).contains(&due) => {
                    // The timers keep their distances, so that they do not all expire together.
                    self.set_election_timer(node, due + wait);
                }
                _ => {}
            }
        }
    }
}
