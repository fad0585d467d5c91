//! Clients that keep a copy of some keys, as Kubernetes and configuration systems do.
//!
//! A client reads all keys once, and then follows their changes with a watch. If the store no longer has the changes
//! that the client lacks, it reads all keys again. Meanwhile it changes keys, attaches them to a lease, reads them at
//! other revisions, and compacts the store.

use super::bugs::Bug;
use super::load::Load;
use super::service::{Context, EtcdOp, EtcdReply, EtcdService};
use super::store::{Compare, Edit, Entry, Keys, StoreOp, StoreReply, StoreResult};
use super::watch::News;
use crate::session::{Input, Session, SessionEvent, TIMERS, Timer};
use serde::Serialize;
use sim_core::{ClientSettings, VecMap};

/// A client with a copy.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Copier {
    session: Session<EtcdService, Load>,
    copy: VecMap<String, Entry>,
}

impl Copier {
    /// A client that has read nothing yet.
    pub fn new(settings: &ClientSettings<Load>) -> Copier {
        Copier {
            session: Session::new(settings, TIMERS, settings.load.expiry),
            copy: VecMap::new(),
        }
    }

    /// Waits until the next turn, unless it was the last one.
    pub fn rest(&mut self, ctx: &mut Context) {
        self.session.rest(ctx);
    }

    pub(crate) fn on(&mut self, input: Input<'_, EtcdService>, ctx: &mut Context) {
        match self.session.on(input, ctx) {
            SessionEvent::Start => self.rest(ctx),
            SessionEvent::Timer(Timer::Turn) => self.turn(ctx),
            SessionEvent::Replica(_, EtcdReply::Store(reply)) => self.on_news(reply, ctx),
            SessionEvent::Ended(_, op, reply) => self.on_end(op, reply, ctx),
            _ => {}
        }
    }

    fn turn(&mut self, ctx: &mut Context) {
        self.session.turns += 1;
        let op = match self.session.watch.seen() {
            Some(seen) => self.draw(seen, ctx),
            None => StoreOp::Range { keys: all(), at: 0 },
        };
        self.session.call(EtcdOp::Store(op), ctx);
    }

    /// Draws the client's next operation. `seen` is the newest revision that it knows.
    fn draw(&self, seen: u64, ctx: &mut Context) -> StoreOp {
        // Draw the kind of operation, and `pick`, a number that selects its keys and revisions.
        let key = |at: u64| format!("config/{}", at % u64::from(self.session.load().keys.max(1)));
        let pick = ctx.rng().below(1 << 20);
        let kind = ctx.rng().below(28);

        // Prepare the parts of a transaction. The value is unique, so that no value is written twice.
        let value = format!("{}.{}", ctx.id(), self.session.turns);
        let put = |key| Edit::Put { key, value: value.clone(), lease: 0 };
        let txn = |when, then| StoreOp::Txn { when, then, get: key(pick) };

        match kind {
            // Write a key that no client watches.
            0 => txn(Vec::new(), vec![put("configs".to_owned())]),

            // Write one or two keys unconditionally.
            1..=5 => txn(Vec::new(), vec![put(key(pick))]),
            6..=9 if self.session.load().keys > 1 => {
                txn(Vec::new(), vec![put(key(pick)), put(key(pick + 1))])
            }

            // Write a key if it has not changed since the client copied it, or delete it.
            6..=13 => {
                let changed = self.copy.get(&key(pick)).map_or(0, |entry| entry.changed);
                txn(vec![Compare::Changed(key(pick), changed)], vec![put(key(pick))])
            }
            14 | 15 => txn(Vec::new(), vec![Edit::Delete(key(pick))]),

            // Compact the store, or read at a past revision. Some revisions are deliberately in the future.
            16 => StoreOp::Compact { revision: seen.saturating_sub(pick % 5).max(1) },
            17..=19 => StoreOp::Range { keys: all(), at: seen.saturating_sub(pick % 10).max(1) },
            20 => StoreOp::Range { keys: Keys::One(key(pick)), at: seen + ctx.rng().below(3) },
            21 if pick.is_multiple_of(4) => StoreOp::Compact { revision: seen + 2 },

            // Write one key and delete another, if both were created when the copy says.
            21 | 22 => {
                // The store refuses this if both keys are the same.
                let keys = [key(pick), key(pick / 7)];
                let when = keys.clone().map(|key| {
                    let created = self.copy.get(&key).map_or(0, |entry| entry.created);
                    Compare::Created(key, created)
                });
                let [written, deleted] = keys;
                txn(when.into(), vec![put(written), Edit::Delete(deleted)])
            }

            // Get a lease. Then revoke it, renew it, or attach a key to it.
            _ => match (self.session.id, ctx.rng().below(6)) {
                (None, _) => StoreOp::Grant { ttl: self.session.load().expiry },
                (Some(lease), 0) => StoreOp::Revoke { lease },
                (Some(lease), 1 | 2) => StoreOp::KeepAlive { lease },
                (Some(lease), _) => {
                    txn(Vec::new(), vec![Edit::Put { key: key(pick), value, lease }])
                }
            },
        }
    }

    fn on_end(&mut self, op: EtcdOp, reply: Option<EtcdReply>, ctx: &mut Context) {
        let Some(EtcdReply::Store(reply)) = reply else { return self.rest(ctx) };
        match (op, reply.result) {
            (EtcdOp::Store(StoreOp::Range { at: 0, .. }), StoreResult::Found(found)) => {
                self.copy = found.into_iter().collect();
                self.session.watch.start(all(), reply.revision, ctx);
            }
            (_, StoreResult::Lease(lease)) => self.session.id = Some(lease),
            (_, StoreResult::WasAlive(false)) => self.session.id = None,
            _ => {}
        }
        self.rest(ctx);
    }

    fn on_news(&mut self, reply: &StoreReply, ctx: &mut Context) {
        match self.session.watch.on_answer(reply, ctx) {
            News::Changes(changes) => {
                for change in changes {
                    match change.entry {
                        Some(entry) => drop(self.copy.insert(change.key, entry)),
                        None => drop(self.copy.remove(&change.key)),
                    }
                }
            }
            News::Compacted if self.session.load().bugs.on(Bug::ResumesWithoutReading) => {
                self.session.watch.start(all(), reply.revision, ctx);
            }
            // The next turn reads all keys.
            News::Compacted => {}
        }
    }
}

/// The keys that are copied.
fn all() -> Keys {
    Keys::Prefix("config/".to_owned())
}
