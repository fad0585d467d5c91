//! The decided values of all slots, and how long nodes that were away take to catch up.

use crate::CompactSort;
use crate::process::NodeId;
use crate::time::{Span, Time};
use rustc_hash::FxHashMap;

/// Maximum number of slots that are stored. Later ones are not checked for conflicts.
const SLOTS: usize = 1 << 20;

/// The decided values of all slots, and the nodes that are still catching up.
#[derive(Clone, Debug, Default)]
pub(super) struct Slots {
    /// The first value that was decided for each slot; 0 if there is none.
    values: Vec<u64>,
    /// The highest slot that each node has decided.
    reached: Vec<u64>,
    /// For each node that is catching up: when it returned, and the slot that it must reach.
    returned: FxHashMap<NodeId, (Time, u64)>,
}

impl Slots {
    /// Records a decided value. Returns whether another value was decided for this slot before.
    pub fn conflicts(&mut self, slot: u64, value: u64) -> bool {
        let place = slot as usize;
        if place >= SLOTS {
            return false;
        }
        if place >= self.values.len() {
            self.values.resize(place + 1, 0);
        }
        let known = &mut self.values[place];
        match *known {
            0 => *known = value,
            other => return other != value,
        }
        false
    }

    #[inline]
    pub fn reached_by(&mut self, node: NodeId) -> &mut u64 {
        if self.reached.len() <= node.index() {
            self.reached.resize(node.index() + 1, 0);
        }
        &mut self.reached[node.index()]
    }

    /// A node has decided everything up to a slot. Returns how long it took to catch up, if it was catching up.
    pub fn reach(&mut self, node: NodeId, slot: u64, at: Time) -> Option<Span> {
        let reached = self.reached_by(node);
        *reached = slot.max(*reached);
        let reached = *reached;
        if self.returned.is_empty() {
            return None;
        }
        let (since, _) = *self.returned.get(&node).filter(|(_, goal)| reached >= *goal)?;
        self.returned.remove(&node);
        Some(at - since)
    }

    pub fn keep_only(&mut self, nodes: &[NodeId]) {
        self.returned.retain(|node, _| nodes.contains(node));
    }

    /// When each node returned that has not caught up, in order.
    pub fn lagging_since(&self) -> Vec<Time> {
        let mut all: Vec<Time> = self.returned.values().map(|(since, _)| *since).collect();
        all.compact_sort_by(Ord::cmp);
        all
    }

    /// A node is back, and must catch up to the slot `goal`.
    pub fn returns(&mut self, node: NodeId, at: Time, goal: u64) {
        if *self.reached_by(node) < goal {
            self.returned.insert(node, (at, goal));
        }
    }
}
