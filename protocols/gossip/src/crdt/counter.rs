//! A counter that goes up and down (PN-counter): the sums of each node's increments and decrements.

use super::{Bug, Bugs};
use common::vector_clock::VectorClock;
use serde::Serialize;
use sim_core::NodeId;

#[derive(Clone, Default, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Counter {
    up: VectorClock,
    down: VectorClock,
}

impl Counter {
    pub(crate) fn add(&mut self, node: NodeId, amount: i32, bugs: Bugs) {
        let sums = if amount < 0 { &mut self.down } else { &mut self.up };
        let index = if bugs.on(Bug::CounterSharesSum) { NodeId(0) } else { node };
        sums.set(index, sums.get(index) + u64::from(amount.unsigned_abs()));
    }

    pub(crate) fn merge(&mut self, other: &Counter, bugs: Bugs) {
        if bugs.on(Bug::CounterOverwritten) {
            return self.clone_from(other);
        }
        self.up.merge(&other.up);
        self.down.merge(&other.down);
    }

    pub(crate) fn value(&self) -> i64 {
        self.up.sum() as i64 - self.down.sum() as i64
    }
}
