//! One counter for each node. Vector clocks count events with it, and version vectors count updates.

use serde::Serialize;
use sim_core::NodeId;
use std::fmt;

/// Identifies an update: its node, and its number among that node's updates, from 1.
pub type Dot = (NodeId, u64);

/// Counters by node. Missing ones are 0.
///
/// `Ord` only sorts the keys of maps. [`is_before`](Self::is_before) is the causal order.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct VectorClock(Vec<u64>);

impl VectorClock {
    /// A counter of 0 for each node.
    pub fn zero(nodes: u32) -> Self {
        VectorClock(vec![0; nodes as usize])
    }

    /// The counter of a node.
    #[inline]
    pub fn get(&self, node: NodeId) -> u64 {
        self.0.get(node.index()).copied().unwrap_or(0)
    }

    /// Replaces the counter of a node.
    pub fn set(&mut self, node: NodeId, counter: u64) {
        self.widen(node.index() + 1);
        self.0[node.index()] = counter;
    }

    /// Adds 1 to the counter of a node.
    pub fn increment(&mut self, node: NodeId) {
        self.set(node, self.get(node) + 1);
    }

    /// Takes the maximum of each counter.
    pub fn merge(&mut self, other: &Self) {
        self.widen(other.0.len());
        for (own, other) in self.0.iter_mut().zip(&other.0) {
            *own = (*own).max(*other);
        }
    }

    /// Whether the clock has counted this update.
    #[inline]
    pub fn contains(&self, (node, number): Dot) -> bool {
        self.get(node) >= number
    }

    /// Whether each counter is at least that of the other clock.
    pub fn includes(&self, other: &Self) -> bool {
        (0..).zip(&other.0).all(|(node, counter)| self.get(NodeId(node)) >= *counter)
    }

    /// Whether this clock is at most the other one everywhere, and less somewhere.
    pub fn is_before(&self, other: &Self) -> bool {
        other.includes(self) && !self.includes(other)
    }

    /// The sum of all counters.
    pub fn sum(&self) -> u64 {
        self.0.iter().sum()
    }

    /// The number of stored counters, which decides the size of a message.
    pub fn width(&self) -> usize {
        self.0.len()
    }

    /// Stores at least this many counters.
    pub fn widen(&mut self, nodes: usize) {
        self.0.resize(self.0.len().max(nodes), 0);
    }

    /// Reads `[1,2,0]`.
    pub fn read(text: &str) -> Option<Self> {
        let counters = text.strip_prefix('[')?.strip_suffix(']')?.split(',');
        counters.map(|counter| counter.parse().ok()).collect::<Option<_>>().map(VectorClock)
    }
}

impl fmt::Debug for VectorClock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let counters: Vec<String> = self.0.iter().map(u64::to_string).collect();
        write!(f, "[{}]", counters.join(","))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn before_means_at_most_everywhere_and_less_somewhere() {
        let clock = |text| VectorClock::read(text).unwrap();
        let before = |one, other| clock(one).is_before(&clock(other));
        assert!(before("[1,0,0]", "[1,2,1]"));
        assert!(!before("[1,2,0]", "[1,2,0]") && !before("[1]", "[1,0]"));
        assert!(!before("[2,0,0]", "[0,2,0]") && !before("[0,2,0]", "[2,0,0]"));
    }
}
