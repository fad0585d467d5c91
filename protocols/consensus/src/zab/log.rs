//! The history of a server: transactions in the order of their zxids.

use serde::Serialize;
use sim_core::drive::replay::stable_hash;
use sim_core::{Request, Service};
use std::collections::VecDeque;

/// A position in the history, from 1. Committed transactions have the same position on every server.
pub type Index = u64;
/// The number of an epoch, from 1. Each epoch has at most one established leader.
pub type Epoch = u64;

/// The identifier of a transaction: 32 bits for the epoch of its leader, and 32 bits for a counter that starts at 1 in
/// each epoch.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize)]
pub struct Zxid(u64);

impl Zxid {
    /// The identifier of this transaction of an epoch.
    pub const fn new(epoch: Epoch, counter: u64) -> Zxid {
        Zxid(epoch << 32 | counter)
    }
    /// The epoch.
    pub const fn epoch(self) -> Epoch {
        self.0 >> 32
    }
    /// The counter. It is 0 for the start of an epoch, which NEWLEADER announces.
    pub const fn counter(self) -> u64 {
        self.0 & u32::MAX as u64
    }
}

/// A transaction. It never changes after its leader has created it.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub struct Txn<S: Service> {
    /// Its identifier.
    pub zxid: Zxid,
    /// The request that it executes. None for a null transaction, which changes nothing; reads wait for these.
    pub request: Option<Request<S>>,
    /// A hash of the identifier and the request, computed once, as in ZooKeeper's log files.
    pub checksum: u64,
}

impl<S: Service> Txn<S> {
    /// Creates a transaction.
    pub fn new(zxid: Zxid, request: Option<Request<S>>) -> Self {
        let checksum = stable_hash(&(zxid, &request));
        Txn { zxid, request, checksum }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Slot<S: Service> {
    txn: Txn<S>,
    chain: u64,
}

/// The history after the part that a snapshot replaced: ZooKeeper's transaction log and its list `committedLog`. For
/// each transaction it also stores a hash of the history up to there. Only observers use this hash.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Log<S: Service> {
    base: Index,
    base_zxid: Zxid,
    base_chain: u64,
    slots: VecDeque<Slot<S>>,
}

impl<S: Service> Default for Log<S> {
    fn default() -> Self {
        Log { base: 0, base_zxid: Zxid::default(), base_chain: 0, slots: VecDeque::new() }
    }
}

impl<S: Service> Log<S> {
    /// The last position that was compacted away; 0 if none was.
    pub fn base(&self) -> Index {
        self.base
    }
    /// The position of the last transaction.
    #[inline]
    pub fn last_index(&self) -> Index {
        self.base + self.slots.len() as u64
    }
    /// `lastZxid`: the identifier of the last transaction.
    #[inline]
    pub fn last_zxid(&self) -> Zxid {
        self.slots.back().map_or(self.base_zxid, |slot| slot.txn.zxid)
    }
    /// The transaction at a position, if it was not compacted away.
    #[inline]
    pub fn get(&self, index: Index) -> Option<&Txn<S>> {
        self.slot(index).map(|slot| &slot.txn)
    }
    /// The identifier of the transaction at a position. It is still known for the last compacted position.
    #[inline]
    pub fn zxid_at(&self, index: Index) -> Option<Zxid> {
        match self.slot(index) {
            Some(slot) => Some(slot.txn.zxid),
            None => (index == self.base).then_some(self.base_zxid),
        }
    }
    /// A hash of the history up to this position, if it is still known.
    #[inline]
    pub fn chain_at(&self, index: Index) -> Option<u64> {
        match self.slot(index) {
            Some(slot) => Some(slot.chain),
            None => (index == self.base).then_some(self.base_chain),
        }
    }
    #[inline]
    fn slot(&self, index: Index) -> Option<&Slot<S>> {
        self.slots.get(index.checked_sub(self.base + 1)? as usize)
    }

    /// The position of the last transaction with this identifier or a lower one. None if it was compacted away.
    #[inline]
    pub fn position(&self, zxid: Zxid) -> Option<Index> {
        if zxid >= self.last_zxid() {
            return Some(self.last_index());
        }
        let after = self.slots.partition_point(|slot| slot.txn.zxid <= zxid) as u64;
        (after > 0 || zxid >= self.base_zxid).then_some(self.base + after)
    }

    /// Appends a transaction.
    #[inline]
    pub(super) fn push(&mut self, txn: Txn<S>) {
        let before = self.slots.back().map_or(self.base_chain, |slot| slot.chain);
        self.slots.push_back(Slot { chain: stable_hash(&(before, txn.checksum)), txn });
    }
    /// Drops the transactions after this position.
    pub(super) fn truncate_after(&mut self, index: Index) {
        self.slots.truncate(index.saturating_sub(self.base) as usize);
    }
    /// Drops the transactions up to this position, which must be in the log.
    pub(super) fn compact_to(&mut self, index: Index) {
        while self.base < index
            && let Some(slot) = self.slots.pop_front()
        {
            (self.base, self.base_zxid, self.base_chain) =
                (self.base + 1, slot.txn.zxid, slot.chain);
        }
    }
    /// Drops all transactions. The log then starts after this position.
    pub(super) fn reset(&mut self, index: Index, zxid: Zxid, chain: u64) {
        self.slots.clear();
        (self.base, self.base_zxid, self.base_chain) = (index, zxid, chain);
    }
    /// All transactions after this position.
    pub(super) fn after(&self, index: Index) -> impl Iterator<Item = (Index, &Txn<S>)> {
        let start = (index.max(self.base) - self.base) as usize;
        let slots = self.slots.range(start.min(self.slots.len())..);
        (self.base + 1 + start as u64..).zip(slots.map(|slot| &slot.txn))
    }
}
