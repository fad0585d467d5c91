//! A lock with an expiry, and workers that hold it while they make a payment.
//!
//! A worker gets a lease and creates the key of the lock with it. If the key exists, the worker watches it until it is
//! deleted, and tries again. It renews its lease, and stops using the lock when the lease may have ended. With
//! `mutex = "queue"`, each worker creates a key of its own, and watches the newest key that is older.
//!
//! This is as safe as a lock with an expiry can be, and not safe enough. A process can pause between any check and the
//! write that depends on it. Only the system that receives the write can refuse it, by its fencing token. The token is
//! the revision that created the key.

use super::bugs::Bug;
use super::load::Load;
use super::service::{Context, EtcdOp, EtcdReply, EtcdService};
use super::store::{Compare, Edit, Entry, Keys, StoreOp, StoreReply, StoreResult};
use super::watch::News;
use crate::resources::payments::Pay;
use crate::session::{Input, Session, SessionEvent, TIMERS, Timer};
use checkers::client::Sends;
use consensus::raft::etcd::Mutex;
use serde::Serialize;
use sim_core::{ClientSettings, NodeId, RequestId};

const KEY: &str = "lock";

/// A client that pays while it holds the lock.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Worker {
    session: Session<EtcdService, Load>,
    database: NodeId,
    mutex: Mutex,
    /// The read of the queue that it waits for.
    listing: Option<RequestId>,
    /// Its time for acquiring ended before it had a lease. It revokes the lease when it gets it.
    is_late: bool,
}

impl Worker {
    pub(super) fn new(settings: &ClientSettings<Load>, database: NodeId) -> Worker {
        Worker {
            session: Session::new(settings, TIMERS, settings.load.expiry),
            database,
            mutex: Mutex::Race,
            listing: None,
            is_late: false,
        }
    }

    /// Handles an input of the worker: a timer, news from its watch, or the end of a request.
    pub(crate) fn on(&mut self, input: Input<'_, EtcdService>, ctx: &mut Context) {
        match self.session.on(input, ctx) {
            SessionEvent::Start => {
                self.mutex = if ctx.policy().queues_for_lock { Mutex::Queue } else { Mutex::Race };
                self.rest(ctx);
            }

            // Without a lease, the worker has nothing to give back yet. It leaves when the lease arrives.
            SessionEvent::AcquireTimeout if self.session.id.is_none() => self.is_late = true,
            SessionEvent::AcquireTimeout => self.leave(ctx),

            // A turn starts with a new lease.
            SessionEvent::Timer(Timer::Turn) => {
                self.session.turns += 1;
                self.session.begin_wait(ctx);
                let ttl = self.session.load().expiry;
                self.session.call_renewing(EtcdOp::Store(StoreOp::Grant { ttl }), ctx);
            }

            // The work is done, so the holder pays with its fencing token.
            SessionEvent::Timer(Timer::Work) => {
                let Some(token) = self.session.token else { return };
                let pay = Pay { token, fenced: self.session.load().fenced };
                self.session.caller.call(EtcdOp::Pay(pay), Sends::To(self.database), ctx);
            }

            // The worker keeps its lease alive, and leaves when the lease may have ended.
            SessionEvent::Timer(Timer::Renew) => self.renew(ctx),
            SessionEvent::Timer(Timer::Lapse) if !self.ignores_loss() => self.leave(ctx),

            // Of several listings of the queue, only the one that the worker waits for counts.
            SessionEvent::Replica(_, EtcdReply::Store(reply)) => self.on_news(reply, ctx),
            SessionEvent::Ended(id, EtcdOp::Store(StoreOp::Range { .. }), _)
                if self.listing != Some(id) => {}
            SessionEvent::Ended(_, op, reply) => self.on_end(op, reply, ctx),
            _ => {}
        }
    }

    pub(super) fn view(&self) -> sim_core::Status {
        self.session.view("worker")
    }

    fn has(&self, bug: Bug) -> bool {
        self.session.load().bugs.on(bug)
    }

    fn ignores_loss(&self) -> bool {
        self.has(Bug::LeaseNotWatched) || self.session.goes_on()
    }

    /// The key that it creates with this lease.
    fn key(&self, lease: u64) -> String {
        match self.mutex {
            Mutex::Race => KEY.to_owned(),
            Mutex::Queue => format!("{KEY}/{lease}"),
        }
    }

    fn ask(&mut self, op: StoreOp, ctx: &mut Context) {
        self.session.call(EtcdOp::Store(op), ctx);
    }

    /// Waits until the next turn, unless it was the last one.
    fn rest(&mut self, ctx: &mut Context) {
        (self.session.id, self.listing, self.is_late) = (None, None, false);
        self.session.end_wait(ctx);
        self.session.watch.stop(ctx);
        self.session.cancel(&[Timer::Renew, Timer::Lapse, Timer::Work], ctx);
        self.session.rest(ctx);
    }

    fn renew(&mut self, ctx: &mut Context) {
        let renews = self.session.application.renew || self.session.token.is_none();
        let Some(lease) = self.session.id.filter(|_| renews) else { return };
        self.session.call_renewing(EtcdOp::Store(StoreOp::KeepAlive { lease }), ctx);
    }

    /// Creates the key, if it does not exist.
    fn try_lock(&mut self, ctx: &mut Context) {
        let Some(lease) = self.session.id else { return };
        self.session.watch.stop(ctx);
        let key = self.key(lease);
        let value = ctx.id().to_string();
        let is_free = Compare::Created(key.clone(), 0);
        let when = if self.has(Bug::LockOverwrites) { Vec::new() } else { vec![is_free] };
        let then = vec![Edit::Put { key: key.clone(), value, lease }];
        self.ask(StoreOp::Txn { when, then, get: key }, ctx);
    }

    /// Asks for the lock again, after something has changed.
    fn look(&mut self, ctx: &mut Context) {
        if self.mutex == Mutex::Race {
            return self.try_lock(ctx);
        }
        self.session.watch.stop(ctx);
        let list = StoreOp::Range { keys: Keys::Prefix(format!("{KEY}/")), at: 0 };
        self.listing = Some(self.session.caller.call(EtcdOp::Store(list), Sends::ToLeader, ctx));
    }

    fn on_queue(&mut self, queue: &[(String, Entry)], revision: u64, ctx: &mut Context) {
        let own = queue.iter().find(|(_, entry)| Some(entry.lease) == self.session.id);
        let own = match own {
            _ if ctx.now() >= self.session.lapses => return self.leave(ctx),
            Some((_, own)) => own,
            // This fails if the lease has ended.
            None => return self.try_lock(ctx),
        };
        let older = queue.iter().filter(|(_, entry)| entry.created < own.created);
        match older.max_by_key(|(_, entry)| entry.created) {
            Some((key, _)) => self.session.watch.start(Keys::One(key.clone()), revision, ctx),
            None => self.enter(own.created, ctx),
        }
    }

    fn enter(&mut self, token: u64, ctx: &mut Context) {
        self.session.watch.stop(ctx);
        self.session.enter(token, self.session.load().work, ctx);
    }

    /// Stops using the lock, and releases it. Also does so if the lease may have ended, in case it has not.
    fn leave(&mut self, ctx: &mut Context) {
        self.session.leave(ctx);
        if self.has(Bug::UnlocksForOthers) {
            let when = Vec::new();
            let then = vec![Edit::Delete(KEY.to_owned())];
            self.ask(StoreOp::Txn { when, then, get: KEY.to_owned() }, ctx);
        } else if let Some(lease) = self.session.id {
            self.ask(StoreOp::Revoke { lease }, ctx);
        }
        self.rest(ctx);
    }

    /// An answer to its watch.
    fn on_news(&mut self, reply: &StoreReply, ctx: &mut Context) {
        let is_free = match self.session.watch.on_answer(reply, ctx) {
            News::Changes(changes) => changes.last().is_some_and(|change| change.entry.is_none()),
            // Only another attempt shows whether the lock is free.
            News::Compacted => true,
        };
        match is_free {
            true if self.has(Bug::EntersWhenFree) => self.enter(reply.revision, ctx),
            true => self.look(ctx),
            false => {}
        }
    }

    fn on_end(&mut self, op: EtcdOp, reply: Option<EtcdReply>, ctx: &mut Context) {
        let Session { id, token, .. } = self.session;
        match (op, reply) {
            (EtcdOp::Pay(pay), _) if token == Some(pay.token) => self.leave(ctx),
            (EtcdOp::Store(op), Some(EtcdReply::Store(reply))) => self.on_reply(&op, reply, ctx),
            (EtcdOp::Store(StoreOp::Grant { .. }), _) => self.rest(ctx),
            (EtcdOp::Store(StoreOp::KeepAlive { lease }), _) if id == Some(lease) => {
                self.renew(ctx)
            }
            (EtcdOp::Store(StoreOp::Range { .. }), _) => self.look(ctx),
            (EtcdOp::Store(op), _) if self.is_own(&op) => self.try_lock(ctx),
            _ => {}
        }
    }

    /// Whether the transaction creates the key with the current lease.
    fn is_own(&self, op: &StoreOp) -> bool {
        let StoreOp::Txn { then, .. } = op else { return false };
        let lease = then.iter().find_map(|edit| match edit {
            Edit::Put { lease, .. } => Some(*lease),
            Edit::Delete(_) => None,
        });
        self.session.token.is_none() && lease.is_some() && lease == self.session.id
    }

    /// Handles the store's reply to one of the worker's operations.
    fn on_reply(&mut self, op: &StoreOp, reply: StoreReply, ctx: &mut Context) {
        let Session { id: own_lease, lapses, .. } = self.session;
        match (op, reply.result) {
            // With its new lease, the worker asks for the lock, unless it has waited too long.
            (StoreOp::Grant { .. }, StoreResult::Lease(lease)) => {
                self.session.id = Some(lease);
                if self.is_late {
                    return self.leave(ctx);
                }
                self.session.renewed(self.session.load().expiry, ctx.now(), ctx);
                self.try_lock(ctx);
            }

            // Handle the answer to a renewal. A worker whose lease has ended leaves the lock.
            (StoreOp::KeepAlive { lease }, StoreResult::WasAlive(was_alive))
                if own_lease == Some(*lease) =>
            {
                if was_alive {
                    self.session.renewed(self.session.load().expiry, ctx.now(), ctx);
                } else if !self.ignores_loss() {
                    self.leave(ctx);
                }
            }

            // The worker has tried to create its key, and `entry` is what the key contains.
            (StoreOp::Txn { .. }, StoreResult::Txn { entry, .. }) if self.is_own(op) => {
                // Give up if the answer took longer than the lease.
                if ctx.now() >= lapses && !self.has(Bug::LeaseNotWatched) {
                    return self.leave(ctx);
                }
                let Some(entry) = entry else { return self.leave(ctx) };

                // List the queue, take the lock, or wait for its holder. The key may be from an earlier attempt.
                if self.mutex == Mutex::Queue {
                    self.look(ctx);
                } else if Some(entry.lease) == own_lease {
                    self.enter(entry.created, ctx);
                } else {
                    self.session.watch.start(Keys::One(KEY.into()), reply.revision, ctx);
                }
            }

            // The worker has listed the queue of the lock.
            (StoreOp::Range { .. }, StoreResult::Found(queue)) => {
                self.on_queue(&queue, reply.revision, ctx)
            }

            // The worker's lease has ended.
            (_, StoreResult::Refused(_)) if self.is_own(op) => self.leave(ctx),
            _ => {}
        }
    }
}
