//! The replicated log: the end of the compacted part, and the entries after it.

use super::members::Membership;
use crate::chained_log::{ChainedLog, Stamped};
use serde::Serialize;
use sim_core::drive::replay::stable_hash;
use sim_core::{Request, Service};
use std::sync::Arc;

/// A position in the log, from 1.
pub(crate) type Index = u64;
/// A term, from 1; 0 is before the first term.
pub(crate) type Term = u64;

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

impl<S: Service> Stamped<Term> for Entry<S> {
    fn stamp(&self) -> Term {
        self.term
    }
    #[inline]
    fn checksum(&self) -> u64 {
        self.checksum
    }
}

/// The log.
pub(crate) type Log<S> = ChainedLog<Entry<S>, Term>;

impl<S: Service> Log<S> {
    /// The term of the last entry.
    #[inline]
    pub fn last_term(&self) -> Term {
        self.slots.back().map_or(self.base_stamp, |slot| slot.entry.term)
    }

    /// The term of the entry at an index. It is 0 for index 0, and still known for the last compacted index.
    #[inline]
    pub fn term_at(&self, index: Index) -> Option<Term> {
        match self.get(index) {
            Some(entry) => Some(entry.term),
            None if index == 0 => Some(0),
            None => (index == self.base()).then_some(self.base_stamp),
        }
    }

    /// Drops the entries from this index on.
    pub(super) fn truncate_from(&mut self, index: Index) {
        let length = index.saturating_sub(self.base() + 1) as usize;
        self.slots.truncate(length);
    }

    /// At most `max` entries from this index on, shared by the messages that contain them.
    pub(super) fn batch(&self, from: Index, max: u64) -> Arc<[Entry<S>]> {
        let start = (from - self.base() - 1) as usize;
        let end = self.slots.len().min(start + max as usize);
        self.slots.range(start..end).map(|slot| slot.entry.clone()).collect()
    }

    /// The first index of the term at this index, as far as the log goes back.
    pub(super) fn term_begins(&self, mut index: Index) -> Index {
        let term = self.term_at(index);
        while index > self.base() + 1 && self.term_at(index - 1) == term {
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
