//! The safety properties of PBFT. They must hold at every step, even if up to a third of the replicas is
//! Byzantine: S1 to S9 for honest replicas, and the number of messages that the papers require.
//!
//! Each check has its own memory. If all replicas lost a committed batch and then agreed on another one,
//! their states would not show it. The memories are limited and contain the latest sequence numbers.

mod agreement;
mod certificates;
mod changes;
mod checkpoints;
pub(super) mod duties;
mod premises;
mod votes;

pub(crate) use agreement::{CommitAgreement, PreparedUniqueness, ViewChangePreservation};
pub(crate) use certificates::Certificates;
pub(crate) use checkpoints::{ExecutionOrder, StableCheckpoints, WaterMarks};
pub(crate) use votes::{OneVote, Validity};

use checkers::safety::ExactlyOnce;
use common::per_machine::PerMachine;
use std::collections::BTreeMap;

/// All safety properties of PBFT except linearizability, which is checked with the clients' history.
pub(crate) type Invariants = (
    CommitAgreement,
    PreparedUniqueness,
    ViewChangePreservation,
    ExecutionOrder,
    StableCheckpoints,
    ExactlyOnce,
    Validity,
    WaterMarks,
    OneVote,
    Certificates,
);

/// Maximum number of entries in the memory of a check. Older entries are not checked.
const REMEMBERED: usize = 4_096;

/// The first value that was recorded for each key.
#[derive(Clone, Debug)]
struct Ghost<K, V>(BTreeMap<K, V>);

impl<K, V> Default for Ghost<K, V> {
    fn default() -> Self {
        Ghost(BTreeMap::new())
    }
}

impl<K: Ord + Copy, V: Copy> Ghost<K, V> {
    /// The first value for a key. If there is none, records this one.
    fn first(&mut self, key: K, value: V) -> V {
        let first = *self.0.entry(key).or_insert(value);
        if self.0.len() > REMEMBERED {
            self.0.pop_first();
        }
        first
    }
    fn get(&self, key: K) -> Option<V> {
        self.0.get(&key).copied()
    }
}
