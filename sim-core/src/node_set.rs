//! Small sets of nodes that are cheap to copy.

use crate::process::NodeId;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A set of nodes. It can contain the first [`NodeSet::ROOM`] nodes of a cluster.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct NodeSet([u64; 2]);

impl NodeSet {
    /// Maximum size of a cluster whose nodes all fit into a set.
    pub const ROOM: u32 = 128;

    /// The first `count` nodes.
    pub fn first(count: u32) -> NodeSet {
        (0..count.min(NodeSet::ROOM)).map(NodeId).collect()
    }
    /// The set with one node.
    #[inline]
    pub fn of(node: NodeId) -> NodeSet {
        let mut set = NodeSet::default();
        set.insert(node);
        set
    }
    /// Adds a node. Returns false if the set already contains it or cannot contain it.
    #[inline]
    pub fn insert(&mut self, node: NodeId) -> bool {
        let word = node.index() / 64;
        let bit = 1 << (node.index() % 64);
        let Some(word) = self.0.get_mut(word) else { return false };
        let is_missing = *word & bit == 0;
        *word |= bit;
        is_missing
    }
    /// Whether the set contains a node.
    #[inline]
    pub fn contains(&self, node: NodeId) -> bool {
        let word = self.0.get(node.index() / 64);
        word.is_some_and(|word| word & (1 << (node.index() % 64)) != 0)
    }
    /// The number of nodes in the set.
    #[inline]
    pub fn len(&self) -> usize {
        (self.0[0].count_ones() + if self.0[1] == 0 { 0 } else { self.0[1].count_ones() }) as usize
    }
    /// Whether the set is empty.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.0 == [0; 2]
    }
    /// The nodes, in order.
    #[inline]
    pub fn iter(self) -> impl Iterator<Item = NodeId> {
        let mut left = u128::from(self.0[1]) << 64 | u128::from(self.0[0]);
        std::iter::from_fn(move || {
            let node = NodeId(left.trailing_zeros());
            left &= left.checked_sub(1)?;
            Some(node)
        })
    }
    /// The nodes that are in either set.
    #[inline]
    pub fn or(self, other: NodeSet) -> NodeSet {
        NodeSet([self.0[0] | other.0[0], self.0[1] | other.0[1]])
    }
    /// The nodes that are in both sets.
    #[inline]
    pub fn and(self, other: NodeSet) -> NodeSet {
        NodeSet([self.0[0] & other.0[0], self.0[1] & other.0[1]])
    }
    /// The nodes that are in this set but not in the other.
    #[inline]
    pub fn without(self, other: NodeSet) -> NodeSet {
        NodeSet([self.0[0] & !other.0[0], self.0[1] & !other.0[1]])
    }
    /// Whether the other set contains more than half of the nodes of this one. False if this set is empty.
    #[inline]
    pub fn has_majority_in(self, other: NodeSet) -> bool {
        2 * self.and(other).len() > self.len()
    }
}

impl FromIterator<NodeId> for NodeSet {
    /// Ignores nodes that the set cannot contain.
    fn from_iter<I: IntoIterator<Item = NodeId>>(nodes: I) -> NodeSet {
        let mut set = NodeSet::default();
        for node in nodes {
            set.insert(node);
        }
        set
    }
}

/// As text for people: `n1 n2 n4`, or `no node`.
impl NodeSet {
    /// The nodes as in a sentence: `n1, n2 and n4`.
    #[doc(hidden)]
    pub fn in_words(&self) -> String {
        if self.is_empty() {
            return self.to_string();
        }
        crate::words::join(&Vec::from_iter(self.iter().map(|node| node.to_string())))
    }
}

impl fmt::Display for NodeSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_empty() {
            return f.write_str("no node");
        }
        for (index, node) in self.iter().enumerate() {
            write!(f, "{}{node}", if index > 0 { " " } else { "" })?;
        }
        Ok(())
    }
}
impl fmt::Debug for NodeSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.is_empty() {
            true => f.write_str("{}"),
            false => write!(f, "{{{self}}}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(ids: &[u32]) -> NodeSet {
        ids.iter().copied().map(NodeId).collect()
    }

    #[test]
    fn a_set_contains_each_node_once_and_only_the_first_128() {
        let mut some = NodeSet::of(NodeId(3));
        assert!(!some.insert(NodeId(3)) && some.insert(NodeId(127)) && !some.insert(NodeId(128)));
        assert_eq!((some.len(), some.to_string()), (2, "n4 n128".to_owned()));
        assert_eq!(
            NodeSet::first(NodeSet::ROOM).iter().map(|node| node.0).collect::<Vec<_>>(),
            (0..NodeSet::ROOM).collect::<Vec<_>>()
        );
        assert!(!some.contains(NodeId::client(900)) && NodeSet::default().is_empty());
    }

    #[test]
    fn union_intersection_and_difference() {
        let left = set(&[0, 1, 70]);
        let right = set(&[1, 2, 70]);
        assert_eq!(left.or(right), set(&[0, 1, 2, 70]));
        assert_eq!(left.and(right), set(&[1, 70]));
        assert_eq!(left.without(right), set(&[0]));
    }

    #[test]
    fn a_majority_of_one_set_is_in_another() {
        assert!(set(&[0, 1, 70]).has_majority_in(set(&[1, 2, 70, 71])));
        assert!(!set(&[1, 2, 70, 71]).has_majority_in(set(&[0, 1, 70])), "two of four");
        assert!(!NodeSet::default().has_majority_in(NodeSet::first(3)));
    }
}
