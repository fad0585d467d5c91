//! Version vectors, which say exactly which updates of an object a replica has seen.

use crate::text::joined;
use serde::Serialize;
use std::fmt;

/// Identifies an update of an object: the index of its node, and its number among that node's updates, from 1.
pub(super) type Dot = (usize, u64);

/// A number for each node that only grows. Missing numbers are 0.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
pub struct Vector(pub(super) Vec<u64>);

impl Vector {
    pub(super) fn of(&self, node: usize) -> u64 {
        self.0.get(node).copied().unwrap_or(0)
    }

    pub(super) fn contains(&self, (node, number): Dot) -> bool {
        self.of(node) >= number
    }

    pub(super) fn covers(&self, other: &Vector) -> bool {
        other.0.iter().copied().enumerate().all(|dot| self.contains(dot))
    }

    pub(super) fn sum(&self) -> u64 {
        self.0.iter().sum()
    }

    /// Makes room for this number of nodes.
    pub(super) fn widen(&mut self, nodes: usize) {
        self.0.resize(self.0.len().max(nodes), 0);
    }

    pub(super) fn raise(&mut self, node: usize, by: u64) {
        self.widen(node + 1);
        self.0[node] += by;
    }

    pub(super) fn merge(&mut self, other: &Vector) {
        self.widen(other.0.len());
        self.0.iter_mut().zip(&other.0).for_each(|(own, other)| *own = *other.max(own));
    }
}

impl fmt::Debug for Vector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "[{}]", joined(&self.0, ","))
    }
}
