//! The replicated log: the end of the compacted part, and the entries after it.

use super::members::Membership;
use serde::Serialize;
use sim_core::drive::replay::stable_hash;
use sim_core::{Request, Service};
use std::collections::VecDeque;
use std::sync::Arc;

/// A position in the log, from 1.
pub type Index = u64;
/// A term, from 1; 0 is before the first term.
pub type Term = u64;

/// A log entry. It never changes after its leader has created it.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub struct Entry<S: Service> {
    /// The term of the leader that created it.
    pub term: Term,
    /// The content.
    pub payload: Payload<S>,
    /// A hash of the term and the content, computed once, as in a storage engine.
    pub checksum: u64,
}

impl<S: Service> Entry<S> {
    /// Creates an entry of a leader of this term.
    pub fn new(term: Term, payload: Payload<S>) -> Self {
        let checksum = stable_hash(&(term, &payload));
        Entry { term, payload, checksum }
    }
}

/// The content of an entry.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub enum Payload<S: Service> {
    /// Nothing (a no-op): the first entry of a leader's term (section 8).
    Nothing,
    /// A client's request.
    Request(Request<S>),
    /// A configuration (section 6).
    Members(Arc<Reconfiguration<S>>),
}

impl<S: Service> From<Option<Request<S>>> for Payload<S> {
    fn from(request: Option<Request<S>>) -> Self {
        request.map_or(Payload::Nothing, Payload::Request)
    }
}

/// A configuration in the log.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub struct Reconfiguration<S: Service> {
    /// The configuration.
    pub members: Membership,
    /// The request that is answered when this entry is committed. A joint configuration keeps it for the next one.
    pub request: Option<Request<S>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Slot<S: Service> {
    entry: Entry<S>,
    chain: u64,
}

/// The log. For each entry it also stores a hash of the log up to there. Observers use it to compare whole logs in
/// constant time; the protocol itself does not.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Log<S: Service> {
    base: Index,
    base_term: Term,
    base_chain: u64,
    slots: VecDeque<Slot<S>>,
}

impl<S: Service> Default for Log<S> {
    fn default() -> Self {
        Log { base: 0, base_term: 0, base_chain: 0, slots: VecDeque::new() }
    }
}

impl<S: Service> Log<S> {
    /// The last compacted index; 0 if nothing was compacted.
    pub fn base(&self) -> Index {
        self.base
    }
    /// The index of the last entry.
    #[inline]
    pub fn last_index(&self) -> Index {
        self.base + self.slots.len() as u64
    }
    /// The term of the last entry.
    #[inline]
    pub fn last_term(&self) -> Term {
        self.slots.back().map_or(self.base_term, |slot| slot.entry.term)
    }
    /// The entry at an index, if the log contains it and has not compacted it.
    #[inline]
    pub fn get(&self, index: Index) -> Option<&Entry<S>> {
        self.slot(index).map(|slot| &slot.entry)
    }
    /// The term of the entry at an index. It is 0 for index 0, and still known for the last compacted index.
    #[inline]
    pub fn term_at(&self, index: Index) -> Option<Term> {
        match self.slot(index) {
            Some(slot) => Some(slot.entry.term),
            None if index == 0 => Some(0),
            None => (index == self.base).then_some(self.base_term),
        }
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
    fn slot(&self, index: Index) -> Option<&Slot<S>> {
        self.slots.get(index.checked_sub(self.base + 1)? as usize)
    }

    /// Appends an entry.
    #[inline]
    pub(super) fn push(&mut self, entry: Entry<S>) {
        let before = self.slots.back().map_or(self.base_chain, |slot| slot.chain);
        self.slots.push_back(Slot { chain: stable_hash(&(before, entry.checksum)), entry });
    }
    /// Drops the entries from this index on.
    pub(super) fn truncate_from(&mut self, index: Index) {
        let kept = index.saturating_sub(self.base + 1) as usize;
        self.slots.truncate(kept);
    }
    /// Drops the entries up to this index, which must be in the log.
    pub(super) fn compact_to(&mut self, index: Index) {
        while self.base < index
            && let Some(slot) = self.slots.pop_front()
        {
            (self.base, self.base_term, self.base_chain) =
                (self.base + 1, slot.entry.term, slot.chain);
        }
    }
    /// Drops all entries. The log then starts after this index.
    pub(super) fn reset(&mut self, index: Index, term: Term, chain: u64) {
        self.slots.clear();
        (self.base, self.base_term, self.base_chain) = (index, term, chain);
    }
    /// At most `most` entries from this index on, shared by the messages that contain them.
    pub(super) fn batch(&self, from: Index, most: u64) -> Arc<[Entry<S>]> {
        let start = (from - self.base - 1) as usize;
        let end = self.slots.len().min(start + most as usize);
        self.slots.range(start..end).map(|slot| slot.entry.clone()).collect()
    }
    /// All entries after this index.
    pub(super) fn after(&self, index: Index) -> impl Iterator<Item = (Index, &Entry<S>)> {
        let start = (index.max(self.base) - self.base) as usize;
        let slots = self.slots.range(start.min(self.slots.len())..);
        (self.base + 1 + start as u64..).zip(slots.map(|slot| &slot.entry))
    }
    /// The first index of the term at this index, as far as the log goes back.
    pub(super) fn term_begins(&self, mut index: Index) -> Index {
        let term = self.term_at(index);
        while index > self.base + 1 && self.term_at(index - 1) == term {
            index -= 1;
        }
        index
    }
    /// The last index up to `before` whose entry has this term or an earlier one.
    pub(super) fn last_of_term(&self, term: Term, before: Index) -> Option<Index> {
        let mut index = before.min(self.last_index());
        while self.term_at(index)? > term {
            index = index.checked_sub(1)?;
        }
        Some(index)
    }
}
