//! The log of Raft and Zab: the end of the compacted part, and the entries after it.

use serde::Serialize;
use sim_core::drive::replay::stable_hash;
use std::collections::VecDeque;

/// A position in the log, from 1.
type Index = u64;

/// An entry of a log. Its leader gives it a stamp of type `T`: a term in Raft, a zxid in Zab.
pub trait Stamped<T> {
    /// The stamp.
    fn stamp(&self) -> T;
    /// A hash of the stamp and the content.
    fn checksum(&self) -> u64;
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Slot<E> {
    pub entry: E,
    chain: u64,
}

/// A log. For each entry it also stores a hash of the log up to there. Observers use it to compare whole logs in
/// constant time; the protocols do not.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct ChainedLog<E, T> {
    base: Index,
    pub(crate) base_stamp: T,
    base_chain: u64,
    pub(crate) slots: VecDeque<Slot<E>>,
}

impl<E, T: Default> Default for ChainedLog<E, T> {
    fn default() -> Self {
        ChainedLog { base: 0, base_stamp: T::default(), base_chain: 0, slots: VecDeque::new() }
    }
}

impl<E: Stamped<T>, T: Copy> ChainedLog<E, T> {
    /// The last compacted index; 0 if nothing was compacted.
    #[inline]
    pub fn base(&self) -> Index {
        self.base
    }
    /// The index of the last entry.
    #[inline]
    pub fn last_index(&self) -> Index {
        self.base + self.slots.len() as u64
    }
    /// The entry at an index, if the log contains it and has not compacted it.
    #[inline]
    pub fn get(&self, index: Index) -> Option<&E> {
        self.slot(index).map(|slot| &slot.entry)
    }
    /// A hash of the log up to this index, if it is still known.
    #[inline]
    pub fn chain_at(&self, index: Index) -> Option<u64> {
        match self.slot(index) {
            Some(slot) => Some(slot.chain),
            None => (index == self.base).then_some(self.base_chain),
        }
    }
    #[inline]
    fn slot(&self, index: Index) -> Option<&Slot<E>> {
        self.slots.get(index.checked_sub(self.base + 1)? as usize)
    }

    /// Appends an entry.
    #[inline]
    pub(crate) fn push(&mut self, entry: E) {
        let before = self.slots.back().map_or(self.base_chain, |slot| slot.chain);
        self.slots.push_back(Slot { chain: stable_hash(&(before, entry.checksum())), entry });
    }
    /// Drops the entries up to this index, which must be in the log.
    pub(crate) fn compact_to(&mut self, index: Index) {
        while self.base < index
            && let Some(slot) = self.slots.pop_front()
        {
            (self.base, self.base_stamp, self.base_chain) =
                (self.base + 1, slot.entry.stamp(), slot.chain);
        }
    }
    /// Drops all entries. The log then starts after this index.
    pub(crate) fn reset(&mut self, index: Index, stamp: T, chain: u64) {
        self.slots.clear();
        (self.base, self.base_stamp, self.base_chain) = (index, stamp, chain);
    }
    /// All entries after this index.
    pub(crate) fn after(&self, index: Index) -> impl Iterator<Item = (Index, &E)> {
        let start = (index.max(self.base) - self.base) as usize;
        let slots = self.slots.range(start.min(self.slots.len())..);
        (self.base + 1 + start as u64..).zip(slots.map(|slot| &slot.entry))
    }
}
