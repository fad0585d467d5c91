//! How replicas remove tombstones: by their age, as in Cassandra, or after all replicas have them, as in Riak.

use super::bugs::Bug;
use super::config::Tombstones;
use super::message::Message;
use super::quorum::{Phase, Round};
use super::replica::Record;
use super::{Ctx, Dynamo, Timer};
use crate::store::Key;
use sim_core::Span;

impl Dynamo {
    /// Removes the copy of a key, unless it must still be handed off.
    fn purge(&mut self, key: Key, ctx: &mut Ctx) {
        let stored = self.stored(key);
        if stored.hints.is_empty() && stored.siblings.are_tombstones() {
            self.record(Record::Purge(key, stored.siblings), ctx);
        }
    }

    pub(super) fn expire_tombstones(&mut self, ctx: &mut Ctx) {
        if self.config.tombstones != Tombstones::Expire {
            return;
        }
        let unit = if self.bugs.on(Bug::GraceInMilliseconds) { 1_000 } else { 1 };
        let grace = Span(self.config.tombstone_grace.0 / unit);
        let now = ctx.wall();
        for (key, stored) in self.data.clone() {
            if stored
                .siblings
                .iter()
                .all(|version| version.deleted.is_some_and(|at| now.since(at) >= grace))
            {
                self.purge(key, ctx);
            }
        }
    }

    /// Called when a round ends. If it shows that all replicas have the same tombstones, they can remove them.
    pub(super) fn start_reaping(&mut self, round: &Round, ctx: &mut Ctx) {
        if self.config.tombstones != Tombstones::Reap || !round.siblings.are_tombstones() {
            return;
        }
        let key = round.request.op.key;
        let digest = round.siblings.digest();
        let replicas = self.replicas(key);
        let have_answered = replicas.iter().all(|node| round.answers.contains_key(node))
            || self.bugs.on(Bug::ReapAfterQuorum) && round.is_decided;
        if !have_answered || round.phase == Phase::Read && round.outdated().next().is_some() {
            return;
        }
        for node in replicas {
            match node == self.me {
                true => self.on_reap(key, digest, ctx),
                false => ctx.send(node, Message::Reap { key, digest }),
            }
        }
    }

    pub(super) fn on_reap(&mut self, key: Key, digest: u64, ctx: &mut Ctx) {
        if self.reaps.is_empty() {
            ctx.set_timer(Timer::Reap, self.config.tombstone_grace);
        }
        self.reaps.entry((key, digest)).or_insert(ctx.now() + self.config.tombstone_grace);
    }

    /// A copy that has changed in the meantime stays.
    pub(super) fn on_reap_timer(&mut self, ctx: &mut Ctx) {
        for ((key, digest), due) in std::mem::take(&mut self.reaps) {
            if due > ctx.now() {
                self.reaps.insert((key, digest), due);
            } else if self.siblings(key).digest() == digest {
                self.purge(key, ctx);
            }
        }
        if let Some(next) = self.reaps.values().min() {
            ctx.set_timer(Timer::Reap, next.since(ctx.now()));
        }
    }
}
