//! A counter that goes up and down (PN-counter): the sums of each node's increments and decrements.

use super::clock::Vector;
use super::{Bug, Bugs};
use serde::Serialize;

#[derive(Clone, Default, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Counter {
    up: Vector,
    down: Vector,
}

impl Counter {
    pub fn add(&mut self, node: usize, amount: i32, bugs: Bugs) {
        let sums = if amount < 0 { &mut self.down } else { &mut self.up };
        let place = if bugs.on(Bug::CounterSharesSum) { 0 } else { node };
        sums.raise(place, amount.unsigned_abs().into());
    }

    pub fn merge(&mut self, other: &Counter, bugs: Bugs) {
        if bugs.on(Bug::CounterOverwritten) {
            return self.clone_from(other);
        }
        self.up.merge(&other.up);
        self.down.merge(&other.down);
    }

    pub fn value(&self) -> i64 {
        self.up.sum() as i64 - self.down.sum() as i64
    }
}
