//! The slots: this acceptor's vote for each, and the values that are known to be chosen.

use common::ballot::Ballot;
use serde::Serialize;
use sim_core::drive::replay::stable_hash;
use sim_core::{NodeSet, Request, Service};
use std::collections::VecDeque;

/// A position in the sequence of commands, from 1: an instance of the consensus algorithm.
pub type Slot = u64;

/// The content of a slot.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub enum Command<S: Service> {
    /// A no-op, which fills a gap in the log and has no effect when it is executed (section 3).
    Noop,
    /// A client's request.
    Request(Request<S>),
    /// A new set of acceptors. It takes effect one window length after this slot.
    Acceptors(NodeSet),
}

/// A proposed value: a command that never changes afterwards.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub struct Value<S: Service> {
    /// The command.
    pub command: Command<S>,
    /// A hash of the command, computed once.
    pub checksum: u64,
}

impl<S: Service> Value<S> {
    /// Creates the value for a command.
    pub fn new(command: Command<S>) -> Self {
        let checksum = stable_hash(&command);
        Value { command, checksum }
    }
}

/// A vote: a proposal that an acceptor has accepted. Its ballot is not the ballot that the acceptor has promised; the
/// two must not be confused.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub struct Vote<S: Service> {
    /// The ballot of the vote.
    pub ballot: Ballot,
    /// The value that it accepts.
    pub value: Value<S>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
struct Place<S: Service> {
    vote: Option<Vote<S>>,
    chosen: Option<Value<S>>,
}

/// The slots after those that were compacted away.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Log<S: Service> {
    base: Slot,
    places: VecDeque<Place<S>>,
}

impl<S: Service> Log<S> {
    /// The last compacted slot; 0 if nothing was compacted. All slots up to it are chosen.
    pub fn base(&self) -> Slot {
        self.base
    }

    /// The vote at a slot.
    #[inline]
    pub fn vote(&self, slot: Slot) -> Option<&Vote<S>> {
        self.place(slot)?.vote.as_ref()
    }

    /// The chosen value of a slot, if this server knows it.
    #[inline]
    pub fn chosen(&self, slot: Slot) -> Option<&Value<S>> {
        self.place(slot)?.chosen.as_ref()
    }

    /// The highest slot with a vote; 0 if there is none.
    pub fn last_voted(&self) -> Slot {
        let last = self.places.iter().rposition(|place| place.vote.is_some());
        last.map_or(0, |place| self.base + 1 + place as u64)
    }

    /// The highest slot for which a vote or a chosen value is known.
    pub fn last_slot(&self) -> Slot {
        self.base + self.places.len() as u64
    }

    /// All votes from this slot on.
    pub fn votes(&self, from: Slot) -> impl Iterator<Item = (Slot, &Vote<S>)> {
        let start = from.saturating_sub(self.base + 1) as usize;
        let places = self.places.range(start.min(self.places.len())..);
        let votes = (self.base + 1 + start as u64..).zip(places);
        votes.filter_map(|(slot, place)| Some((slot, place.vote.as_ref()?)))
    }

    #[inline]
    fn place(&self, slot: Slot) -> Option<&Place<S>> {
        self.places.get(slot.checked_sub(self.base + 1)? as usize)
    }

    fn place_mut(&mut self, slot: Slot) -> Option<&mut Place<S>> {
        let place = slot.checked_sub(self.base + 1)? as usize;
        if place >= self.places.len() {
            self.places.resize(place + 1, Place::default());
        }
        self.places.get_mut(place)
    }

    /// Stores a vote.
    pub(super) fn cast(&mut self, slot: Slot, vote: Vote<S>) {
        if let Some(place) = self.place_mut(slot) {
            place.vote = Some(vote);
        }
    }

    /// Records that a value is chosen.
    pub(super) fn choose(&mut self, slot: Slot, value: Value<S>) {
        if let Some(place) = self.place_mut(slot) {
            place.chosen = Some(value);
        }
    }

    /// Drops all slots up to this one.
    pub(super) fn compact_to(&mut self, slot: Slot) {
        let gone = slot.saturating_sub(self.base).min(self.places.len() as u64);
        self.places.drain(..gone as usize);
        self.base = self.base.max(slot);
    }

    /// Drops all votes.
    pub(super) fn forget_votes(&mut self) {
        self.places.iter_mut().for_each(|place| place.vote = None);
    }

    /// The chosen values from this slot on, without gaps and at most `max`.
    pub(super) fn run_of_chosen(&self, from: Slot, max: u64) -> Vec<Value<S>> {
        (from..from.saturating_add(max)).map_while(|slot| self.chosen(slot).cloned()).collect()
    }
}
