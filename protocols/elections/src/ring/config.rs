//! The options that a scenario can set.

use super::bugs::Bug;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{NodeId, Span};

/// The two election algorithms.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Algorithm {
    /// The message collects all live nodes (Tanenbaum and van Steen).
    #[default]
    List,
    /// The message carries the highest node number so far (Chang and Roberts).
    ChangRoberts,
}

common::with_defaults! {
/// The options of ring elections.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Config {
    /// What the election message carries around the ring. `list`: a list of all live nodes (Tanenbaum and van Steen).
    /// `chang-roberts`: only the highest node number so far.
    pub algorithm: Algorithm = Algorithm::List,
    /// Order of the nodes on the ring, by number from 1, for example `[3, 1, 2]`. Nodes that are not named
    /// follow in numerical order.
    pub order: Vec<u32> = Vec::new(),
    /// How long a node waits for its neighbour's acknowledgement before it skips that neighbour. At least two message
    /// delays plus the time to handle a message.
    pub answer: Span = Span::millis(25),
    /// Time between two heartbeats of the leader.
    pub heartbeat: Span = Span::millis(50),
    /// The failure-detection timeout: a leader counts as dead after this time without a heartbeat. At least
    /// `heartbeat` plus one message delay.
    pub silence: Span = Span::millis(100),
    /// Planted bugs to switch on, to see whether the checks catch them. `splitbrain list bugs` lists them.
    pub bugs: Vec<Bug> = Vec::new(),
}
}

impl Config {
    /// All nodes in ring order, starting with the successor of this node and ending with the node itself.
    pub fn successors(&self, of: NodeId, nodes: u32) -> Vec<NodeId> {
        let named = self.order.iter().map(|number| number.wrapping_sub(1));
        let mut ring: Vec<u32> = named.filter(|index| *index < nodes).collect();
        ring.extend((0..nodes).filter(|index| !ring.contains(index)).collect::<Vec<_>>());
        let mine = ring.iter().position(|index| *index == of.0).unwrap_or(0);
        ring.rotate_left(mine + 1);
        ring.into_iter().map(NodeId).collect()
    }

    /// Longest time for one trip around the ring. Each dead node costs one time limit, each live node less.
    pub(super) fn circulation(&self, nodes: u32) -> Span {
        self.answer * u64::from(nodes)
    }

    /// Time that a node waits for the end of an election: at most three trips around the ring (section 4 of
    /// Chang and Roberts).
    pub(super) fn patience(&self, nodes: u32) -> Span {
        self.circulation(nodes) * 3
    }

    /// Time that a new leader may be silent. It is longer than for others, because the leader may be the last
    /// node to learn of its election.
    pub(super) fn first_silence(&self, nodes: u32) -> Span {
        self.silence + self.circulation(nodes)
    }

    /// Time after the last disturbance by which all nodes must agree on a leader. A message may be lost with
    /// a node that had acknowledged it. The nodes in that election then wait in vain once, and may elect a
    /// leader that has died since.
    pub(super) fn settling(&self, nodes: u32) -> Span {
        self.first_silence(nodes) * 3 + self.heartbeat * 2 + self.patience(nodes) * 4
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn successors_are_in_ring_order_and_end_with_the_node_itself() {
        let ring = |order: &[u32], of| {
            let config = Config { order: order.to_vec(), ..Config::default() };
            config.successors(NodeId(of), 4).into_iter().map(|node| node.0).collect::<Vec<_>>()
        };
        assert_eq!(ring(&[], 1), [2, 3, 0, 1]);
        assert_eq!(ring(&[4, 2, 3, 1], 3), [1, 2, 0, 3]);
        assert_eq!(ring(&[3, 9], 0), [1, 3, 2, 0]);
    }
}
