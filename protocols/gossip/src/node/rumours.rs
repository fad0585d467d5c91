//! Rumour mongering: a node passes on a new update until it loses interest. This is cheap, but can miss some nodes.

use super::{Exchange, Gossip, LosesInterest, Message, Replica, Rules};
use serde::Serialize;
use sim_core::{Context, NodeId, Rng};

/// An update that a node still passes on.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Rumour<R> {
    update: R,
    contacts: u8,
    /// In lockstep, a rumour waits for the next round.
    waits: bool,
    /// With `reset-counter`: whether any peer needed it, if there was feedback in this round.
    was_needed: Option<bool>,
}

impl<R> Rumour<R> {
    /// Counts a contact. Returns whether the node is still interested.
    fn survives(&mut self, rules: &Rules, rng: &mut Rng) -> bool {
        match rules.stop {
            LosesInterest::Counter => {
                self.contacts += 1;
                self.contacts < rules.k
            }
            LosesInterest::Coin => rng.below(rules.k.into()) != 0,
        }
    }
}

impl<R: Replica> Gossip<R> {
    /// The updates that the node still passes on.
    pub(crate) fn hot_updates(&self) -> impl Iterator<Item = &R> {
        self.hot.iter().map(|rumour| &rumour.update)
    }

    pub(super) fn needs_rumour_round(&self) -> bool {
        !self.hot.is_empty() || self.rules.rumours.pulls()
    }

    /// Starts to pass on an update, in place of those that it replaces.
    pub(super) fn start_rumour(&mut self, update: R) {
        if self.rules.rumours != Exchange::Off {
            self.hot.retain(|old| update.lacks(&old.update.digest()));
            self.hot.push(Rumour {
                update,
                contacts: 0,
                waits: self.rules.lockstep,
                was_needed: None,
            });
        }
    }

    pub(super) fn rumour_round(&mut self, ctx: &mut Context<Self>) {
        self.hot.iter_mut().for_each(|rumour| rumour.waits = false);
        for _ in 0..self.rules.fanout {
            let peer = self.peer(ctx);
            if self.rules.rumours.pushes() {
                self.send_rumours(peer, ctx);
            }
            if self.rules.rumours.pulls() {
                ctx.send(peer, Message::AnyRumours);
            }
        }
    }

    pub(super) fn send_rumours(&mut self, to: NodeId, ctx: &mut Context<Self>) {
        self.hot.retain_mut(|rumour| {
            if rumour.waits {
                return true;
            }
            ctx.send(to, Message::Rumour(rumour.update.clone()));
            self.rules.feedback || rumour.survives(&self.rules, ctx.rng())
        });
    }

    pub(super) fn on_rumour(&mut self, from: NodeId, update: &R, ctx: &mut Context<Self>) {
        let is_needed = match self.learn(update, ctx) {
            Some(news) => {
                self.start_rumour(news);
                true
            }
            None => self.rules.known_at_round_start && self.is_from_this_round(update),
        };
        if !is_needed && self.rules.feedback {
            ctx.send(from, Message::Known(update.digest()));
        } else if self.rules.reset_counter {
            ctx.send(from, Message::Needed(update.digest()));
        }
    }

    fn is_from_this_round(&self, update: &R) -> bool {
        let is_same =
            |rumour: &Rumour<R>| rumour.waits && rumour.update.digest() == update.digest();
        !self.rules.knows_at_once && self.hot.iter().any(is_same)
    }

    pub(super) fn on_known(&mut self, digest: &R::Digest, ctx: &mut Context<Self>) {
        if self.rules.reset_counter {
            return self.note_feedback(digest, false);
        }
        self.hot.retain_mut(|rumour| {
            rumour.update.digest() != *digest || rumour.survives(&self.rules, ctx.rng())
        });
    }

    pub(super) fn note_feedback(&mut self, digest: &R::Digest, is_needed: bool) {
        for rumour in self.hot.iter_mut().filter(|rumour| rumour.update.digest() == *digest) {
            rumour.was_needed = rumour.was_needed.max(Some(is_needed));
        }
    }

    /// Counts the feedback of a round as one contact, because several peers can pull from a node in one round.
    pub(super) fn count_round(&mut self) {
        self.hot.retain_mut(|rumour| {
            match rumour.was_needed.take() {
                Some(true) if !self.rules.never_resets => rumour.contacts = 0,
                Some(false) => rumour.contacts += 1,
                _ => {}
            }
            rumour.contacts < self.rules.k
        });
    }
}
