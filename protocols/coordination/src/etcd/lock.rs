//! A lock with an expiry, and workers that hold it while they make a payment.
//!
//! A worker gets a lease and creates the key of the lock with it. If the key exists, the worker watches it until it is
//! deleted, and tries again. It renews its lease, and stops using the lock when the lease may have ended.
//!
//! This is as safe as a lock with an expiry can be, and not safe enough. A process can pause between any check and the
//! write that depends on it. Only the system that receives the write can refuse it, by its fencing token. The token is
//! the revision that created the key.

use super::copies::Copier;
use super::watcher::{LISTEN, News, Watcher};
use crate::bugs::{Bug, Bugs};
use crate::resources::payments::{Database, Pay};
use crate::services::site::{Site, SiteOp, SiteReply};
use crate::services::store::{Compare, Edit, Keys, Outcome, StoreOp, StoreReply};
use checkers::client::{Caller, Ended, Patience, Sends};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{
    Answer, Client, ClientContext, ClientSettings, Ending, Fact, NodeId, Request, RequestId, Span,
    SpanRange, Time,
};

/// The options of the clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Load {
    /// What the clients do.
    pub recipe: Recipe,
    /// The time after which the lock is free if its holder does not renew it.
    pub expiry: Span,
    /// How long a worker holds the lock before it pays.
    pub work: SpanRange,
    /// Whether the database refuses payments with old fencing tokens.
    pub fenced: bool,
    /// The number of keys that clients copy.
    pub keys: u32,
    /// The planted bugs, from the options of the protocol.
    #[serde(skip)]
    pub bugs: Bugs,
}

/// What the clients do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Recipe {
    /// They take a lock, and pay while they hold it.
    #[default]
    Lock,
    /// They keep copies of keys, and change the keys.
    Copies,
}

impl Default for Load {
    fn default() -> Self {
        Load {
            recipe: Recipe::Lock,
            expiry: Span::secs(30),
            work: SpanRange::millis(200, 500),
            fenced: true,
            keys: 3,
            bugs: Bugs::default(),
        }
    }
}

/// The lock in facts. There is only one.
pub const LOCK: u64 = 1;
/// The clock drift that the recipe tolerates, in parts per million. A worker gives up its lease this much earlier.
pub const DRIFT: u32 = 10_000;

const KEY: &str = "lock";

/// The timers of a worker. Lower numbers belong to its caller.
const NEXT: u32 = u32::MAX;
const WORK: u32 = u32::MAX - 2;
const RENEW: u32 = u32::MAX - 3;
const LAPSE: u32 = u32::MAX - 4;

/// A client. With a lock, the last one is the database, and all others are workers.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Participant {
    /// A worker.
    Worker(Box<Worker>),
    /// The database.
    Database(Database),
    /// A client that keeps a copy of some keys.
    Copier(Box<Copier>),
}

/// A client that pays while it holds the lock.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Worker {
    settings: ClientSettings<Load>,
    caller: Caller<Site>,
    database: NodeId,
    /// How often it has tried to get the lock. `operations` limits this.
    turns: u32,
    lease: Option<u64>,
    /// When the last request started that granted or renewed the lease.
    asked: Time,
    /// When the lease may end.
    lapses: Time,
    /// The fencing token, while the worker believes that it holds the lock.
    token: Option<u64>,
    /// It watches the key while it waits for the lock.
    watcher: Watcher,
}

impl Worker {
    fn new(settings: &ClientSettings<Load>, database: NodeId) -> Worker {
        Worker {
            settings: settings.alone(),
            caller: Caller::new(Patience::of(settings)),
            database,
            turns: 0,
            lease: None,
            asked: Time::ZERO,
            lapses: Time::ZERO,
            token: None,
            watcher: Watcher::new(Keys::One(KEY.to_owned())),
        }
    }

    fn has(&self, bug: Bug) -> bool {
        self.settings.load.bugs.on(bug)
    }

    fn ask(&mut self, op: StoreOp, ctx: &mut ClientContext<Site>) {
        self.caller.call(SiteOp::Store(op), Sends::ToLeader, ctx);
    }

    /// Waits until the next turn, unless it was the last one.
    fn rest(&mut self, ctx: &mut ClientContext<Site>) {
        self.lease = None;
        self.watcher.stop(ctx);
        [RENEW, LAPSE, WORK].into_iter().for_each(|timer| ctx.cancel_timer(timer));
        if let Some(pause) = super::pause(&self.settings, self.turns, ctx.now(), ctx.rng()) {
            ctx.set_timer(NEXT, pause);
        }
    }

    fn start_turn(&mut self, ctx: &mut ClientContext<Site>) {
        self.turns += 1;
        self.asked = ctx.now();
        self.ask(StoreOp::Grant { ttl: self.settings.load.expiry }, ctx);
    }

    fn renew(&mut self, ctx: &mut ClientContext<Site>) {
        let Some(lease) = self.lease else { return };
        self.asked = ctx.now();
        self.ask(StoreOp::KeepAlive { lease }, ctx);
    }

    /// The lease lasts at least until its expiry has passed since the worker sent the request. The leader's clock may
    /// run faster than that of the worker.
    fn lasts(&mut self, ctx: &mut ClientContext<Site>) {
        let expiry = self.settings.load.expiry;
        self.lapses = self.asked + super::reliable(expiry);
        ctx.set_timer(LAPSE, self.lapses.since(ctx.now()));
        ctx.set_timer(RENEW, Span(expiry.0 / 3));
    }

    /// Creates the key, if it does not exist.
    fn try_lock(&mut self, ctx: &mut ClientContext<Site>) {
        let Some(lease) = self.lease else { return };
        self.watcher.stop(ctx);
        let (key, value) = (KEY.to_owned(), ctx.id().to_string());
        let is_free = Compare::Created(key.clone(), 0);
        let when = if self.has(Bug::LockOverwrites) { Vec::new() } else { vec![is_free] };
        let then = vec![Edit::Put { key: key.clone(), value, lease }];
        self.ask(StoreOp::Txn { when, then, get: key }, ctx);
    }

    fn enter(&mut self, token: u64, ctx: &mut ClientContext<Site>) {
        self.token = Some(token);
        self.watcher.stop(ctx);
        ctx.claim(Fact::Enters { lock: LOCK, token });
        let work = self.settings.load.work.draw(ctx.rng());
        ctx.set_timer(WORK, work);
    }

    /// Stops using the lock, and releases it. Also does so if the lease may have ended, in case it has not.
    fn leave(&mut self, ctx: &mut ClientContext<Site>) {
        if let Some(token) = self.token.take() {
            ctx.claim(Fact::Leaves { lock: LOCK, token });
        }
        if self.has(Bug::UnlocksForOthers) {
            let (when, then) = (Vec::new(), vec![Edit::Delete(KEY.to_owned())]);
            self.ask(StoreOp::Txn { when, then, get: KEY.to_owned() }, ctx);
        } else if let Some(lease) = self.lease {
            self.ask(StoreOp::Revoke { lease }, ctx);
        }
        self.rest(ctx);
    }

    /// An answer to its watch.
    fn on_news(&mut self, reply: &StoreReply, ctx: &mut ClientContext<Site>) {
        let is_free = match self.watcher.on_answer(reply, ctx) {
            News::Changes(changes) => changes.last().is_some_and(|change| change.entry.is_none()),
            // Only another attempt shows whether the lock is free.
            News::Compacted => true,
        };
        match is_free {
            true if self.has(Bug::EntersWhenFree) => self.enter(reply.revision, ctx),
            true => self.try_lock(ctx),
            false => {}
        }
    }

    fn on_end(&mut self, ended: Ended<Site>, ctx: &mut ClientContext<Site>) {
        let reply = match ended.ending {
            Ending::Ok(reply) => Some(reply),
            Ending::Fail | Ending::Unknown => None,
        };
        match (ended.op, reply) {
            (SiteOp::Pay(pay), _) if self.token == Some(pay.token) => self.leave(ctx),
            (SiteOp::Store(op), Some(SiteReply::Store(reply))) => self.on_reply(&op, reply, ctx),
            (SiteOp::Store(StoreOp::Grant { .. }), None) => self.rest(ctx),
            (SiteOp::Store(StoreOp::KeepAlive { lease }), None) if self.lease == Some(lease) => {
                self.renew(ctx);
            }
            (SiteOp::Store(op @ StoreOp::Txn { .. }), None) if self.is_own(&op) => {
                self.try_lock(ctx);
            }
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
        self.token.is_none() && lease.is_some() && lease == self.lease
    }

    fn on_reply(&mut self, op: &StoreOp, reply: StoreReply, ctx: &mut ClientContext<Site>) {
        match (op, reply.result) {
            (StoreOp::Grant { .. }, Outcome::Lease(lease)) => {
                self.lease = Some(lease);
                self.lasts(ctx);
                self.try_lock(ctx);
            }
            (StoreOp::KeepAlive { lease }, Outcome::WasAlive(alive))
                if self.lease == Some(*lease) =>
            {
                match alive {
                    true => self.lasts(ctx),
                    false if self.has(Bug::LeaseNotWatched) => {}
                    false => self.leave(ctx),
                }
            }
            (StoreOp::Txn { .. }, Outcome::Txn { entry, .. }) if self.is_own(op) => match entry {
                // The answer may have taken longer than the lease.
                _ if ctx.now() >= self.lapses && !self.has(Bug::LeaseNotWatched) => self.leave(ctx),
                // This also covers an earlier attempt whose answer was lost.
                Some(entry) if Some(entry.lease) == self.lease => self.enter(entry.created, ctx),
                Some(_) => self.watcher.start(reply.revision, ctx),
                None => self.leave(ctx),
            },
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: u32, ctx: &mut ClientContext<Site>) {
        match timer {
            NEXT => self.start_turn(ctx),
            // A check of the lease here would not help: the process could pause right after it.
            WORK => {
                let Some(token) = self.token else { return };
                let op = SiteOp::Pay(Pay { token, fenced: self.settings.load.fenced });
                self.caller.call(op, Sends::To(self.database), ctx);
            }
            RENEW => self.renew(ctx),
            LAPSE if self.has(Bug::LeaseNotWatched) => {}
            LAPSE => self.leave(ctx),
            LISTEN => self.watcher.open(ctx),
            _ => {
                if let Some(ended) = self.caller.on_timer(timer, ctx) {
                    self.on_end(ended, ctx);
                }
            }
        }
    }

    fn on_answer(
        &mut self,
        from: NodeId,
        id: RequestId,
        answer: &Answer<SiteReply>,
        ctx: &mut ClientContext<Site>,
    ) {
        if Watcher::owns(id) {
            if let Answer::Done(SiteReply::Store(reply)) = answer {
                self.on_news(reply, ctx);
            }
        } else if let Some(ended) = self.caller.on_answer(from, id, answer, ctx) {
            self.on_end(ended, ctx);
        }
    }
}

impl Client for Participant {
    type Service = Site;
    type Load = Load;

    fn loads() -> Vec<(&'static str, Load)> {
        let copies = Load { recipe: Recipe::Copies, ..Load::default() };
        vec![("lock", Load::default()), ("copies", copies)]
    }
    fn load_complaint(load: &Load) -> Option<String> {
        super::short_expiry(load.expiry)
    }
    fn plant(load: &mut Load, bugs: &[String]) {
        load.bugs = Bugs::named(bugs);
    }
    fn new(settings: &ClientSettings<Load>, index: u32, count: u32) -> Participant {
        if settings.load.recipe == Recipe::Copies {
            return Participant::Copier(Box::new(Copier::new(settings)));
        }
        if index + 1 == count {
            return Participant::Database(Database::new(settings.load.bugs));
        }
        let database = NodeId::client(count - 1);
        Participant::Worker(Box::new(Worker::new(settings, database)))
    }
    fn start(&mut self, ctx: &mut ClientContext<Site>) {
        match self {
            Participant::Worker(worker) => worker.rest(ctx),
            Participant::Copier(copier) => copier.rest(ctx),
            Participant::Database(_) => {}
        }
    }
    fn on_answer(
        &mut self,
        from: NodeId,
        id: RequestId,
        answer: &Answer<SiteReply>,
        ctx: &mut ClientContext<Site>,
    ) {
        match self {
            Participant::Worker(worker) => worker.on_answer(from, id, answer, ctx),
            Participant::Copier(copier) => copier.on_answer(from, id, answer, ctx),
            Participant::Database(_) => {}
        }
    }
    fn on_timer(&mut self, timer: u32, ctx: &mut ClientContext<Site>) {
        match self {
            Participant::Worker(worker) => worker.on_timer(timer, ctx),
            Participant::Copier(copier) => copier.on_timer(timer, ctx),
            Participant::Database(_) => {}
        }
    }
    fn on_request(&mut self, request: &Request<Site>, ctx: &mut ClientContext<Site>) {
        if let Participant::Database(database) = self {
            database.on_request(request, ctx);
        }
    }
}
