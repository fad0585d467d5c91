//! The replicas of each key, computed from the positions on the ring without the code that walks it.

use crate::dynamo::{Dynamo, ring};
use crate::store::Key;
use sim_core::{NodeSet, VecMap};

#[derive(Default)]
pub struct Placement(VecMap<Key, NodeSet>);

impl Placement {
    /// The N nodes with the shortest clockwise distance from the key.
    pub fn replicas(&mut self, key: Key, node: &Dynamo) -> NodeSet {
        *self.0.entry(key).or_insert_with(|| {
            let start = ring::hash(key);
            (0..node.config.n).fold(NodeSet::default(), |found, _| {
                let others = node.ring.0.iter().filter(|(_, owner)| !found.contains(*owner));
                let nearest = others.min_by_key(|(at, _)| at.wrapping_sub(start));
                nearest.map_or(found, |(_, owner)| found.or(NodeSet::of(*owner)))
            })
        })
    }

    /// The replicas of a key for which they were computed before.
    pub fn known(&self, key: Key) -> NodeSet {
        self.0.get(&key).copied().unwrap_or_default()
    }
}
