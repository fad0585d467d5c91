//! The number of messages that each node has sent or received.

use crate::context::Target;
use crate::process::NodeId;

/// In a large cluster, each count is a cache miss. This many are done together, so that none waits for another.
const TOGETHER: usize = 1024;

#[derive(Clone, Debug, Default)]
pub(super) struct Handled {
    counts: Vec<u64>,
    /// Senders and receivers that are not counted yet.
    waiting: Vec<[NodeId; 2]>,
}

impl Handled {
    /// Counts a message for its sender and its receivers.
    pub(crate) fn carry(&mut self, from: NodeId, to: Target, nodes: usize) {
        match to {
            Target::One(to) if self.counts.len() >= nodes => self.add(from, to),
            _ => self.carry_slowly(from, to, nodes),
        }
    }

    #[inline(never)]
    fn carry_slowly(&mut self, from: NodeId, to: Target, nodes: usize) {
        if self.counts.len() < nodes {
            self.counts.resize(nodes, 0);
        }
        match to {
            Target::One(to) => self.add(from, to),
            Target::Peers => (0..nodes as u32).for_each(|to| self.add(from, NodeId(to))),
        }
    }

    /// The count of the busiest node.
    pub(crate) fn max(&mut self) -> u64 {
        self.count();
        self.counts.iter().max().copied().unwrap_or(0)
    }

    #[inline]
    fn add(&mut self, from: NodeId, to: NodeId) {
        if from != to {
            self.waiting.push([from, to]);
        }
        if self.waiting.len() >= TOGETHER {
            self.count();
        }
    }

    #[inline(never)]
    fn count(&mut self) {
        for node in self.waiting.as_flattened() {
            if let Some(count) = self.counts.get_mut(node.index()) {
                *count += 1;
            }
        }
        self.waiting.clear();
    }
}
