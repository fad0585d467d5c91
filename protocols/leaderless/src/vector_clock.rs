//! One counter for each node. Vector clocks count events with it, and version vectors count updates.

use serde::Serialize;
use sim_core::NodeId;
use std::fmt;

/// Counters by node. Missing ones are 0.
#[derive(Clone, Default, PartialEq, Eq, Hash, Serialize)]
pub struct VectorClock(Vec<u32>);

impl VectorClock {
    pub fn zero(nodes: u32) -> Self {
        VectorClock(vec![0; nodes as usize])
    }

    pub fn get(&self, node: NodeId) -> u32 {
        self.0.get(node.index()).copied().unwrap_or(0)
    }

    pub fn set(&mut self, node: NodeId, counter: u32) {
        self.0.resize(self.0.len().max(node.index() + 1), 0);
        self.0[node.index()] = counter;
    }

    pub fn increment(&mut self, node: NodeId) {
        self.set(node, self.get(node) + 1);
    }

    /// Takes the maximum of each counter.
    pub fn merge(&mut self, other: &Self) {
        self.0.resize(self.0.len().max(other.0.len()), 0);
        for (own, other) in self.0.iter_mut().zip(&other.0) {
            *own = (*own).max(*other);
        }
    }

    /// Whether each counter is at least that of the other clock.
    pub fn includes(&self, other: &Self) -> bool {
        (0..).zip(&other.0).all(|(node, counter)| self.get(NodeId(node)) >= *counter)
    }

    /// Whether this clock is at most the other one everywhere, and less somewhere.
    pub fn is_before(&self, other: &Self) -> bool {
        other.includes(self) && !self.includes(other)
    }

    pub fn bytes(&self) -> u32 {
        4 * self.0.len() as u32
    }

    /// Reads `[1,2,0]`.
    pub fn read(text: &str) -> Option<Self> {
        let counters = text.strip_prefix('[')?.strip_suffix(']')?.split(',');
        counters.map(|counter| counter.parse().ok()).collect::<Option<_>>().map(VectorClock)
    }
}

impl fmt::Debug for VectorClock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let counters: Vec<String> = self.0.iter().map(u32::to_string).collect();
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
