//! ZooKeeper's lock: clients queue up, and each watches only the one before it.
//!
//! **Source.** ZooKeeper Recipes and Solutions, "Locks".
//!
//! A client creates an ephemeral sequential node. The client with the lowest number has the lock. Each of the others
//! watches the node with the next lower number, and lists the queue again when this node is gone. To release the lock,
//! a client deletes its node.
//!
//! The number is also the fencing token. As with every lock with an expiry, only the system that receives a write can
//! refuse a late one.

use super::keeper_clients::Load;
use super::lock::LOCK;
use crate::resources::payments::Pay;
use crate::services::keeper::{Keeper, KeeperOp, KeeperReply};
use crate::services::tree::{Ask, Change, Edit, Outcome, Refusal, TreeOp, TreeReply};
use crate::tree_bugs::Bug;
use checkers::client::{Caller, Ended, Patience, Sends};
use serde::Serialize;
use sim_core::{
    Answer, ClientContext, ClientSettings, Ending, Fact, NodeId, Request, RequestId, Span, Time,
};

/// The node whose children are the queue.
const QUEUE: &str = "/lock";

/// The timers of a worker. Lower numbers belong to its caller.
const NEXT: u32 = u32::MAX;
const LISTEN: u32 = u32::MAX - 1;
const WORK: u32 = u32::MAX - 2;
const PING: u32 = u32::MAX - 3;
const LAPSE: u32 = u32::MAX - 4;

/// Watches and reads at a replica are not part of the history. Their requests have numbers of their own, from here on.
const FIRST_LOCAL: u32 = 1 << 30;
/// A worker repeats such a request after this time, at the next replica. This covers lost answers and crashes.
const SILENCE: Span = Span::secs(1);

/// The session and the number in the name of a node in the queue.
pub fn place(name: &str) -> Option<(u64, u64)> {
    let (session, number) = name.split_once('-')?;
    Some((session.parse().ok()?, number.parse().ok()?))
}

/// What a worker does now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
enum Stage {
    /// It does not need the lock.
    Resting,
    /// It creates the node whose children are the queue.
    Founding,
    /// It creates its own node.
    Joining,
    /// It finds out which place it has.
    Listing,
    /// It watches the node before its own.
    Waiting,
    /// It has the lock.
    Holding,
    /// It deletes its node.
    Releasing,
}

/// A client that pays while it holds the lock.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Worker {
    settings: ClientSettings<Load>,
    caller: Caller<Keeper>,
    database: NodeId,
    /// How often it has tried to get the lock. `operations` limits this.
    turns: u32,
    stage: Stage,
    session: Option<u64>,
    /// Whether a request in this session is open. There is only one at a time, so they take effect in order.
    busy: bool,
    /// When the last request in this session started.
    asked: Time,
    /// When the session may end.
    lapses: Time,
    /// The name of its node in the queue.
    node: Option<String>,
    /// The fencing token, while the worker believes that it holds the lock.
    token: Option<u64>,
    /// The highest zxid that it has seen.
    seen: u64,
    /// The path that it watches, and the zxid at which it was in the queue.
    watched: Option<(String, u64)>,
    /// How many watches and reads it has sent to a replica.
    opened: u32,
    /// The session before this one. Only a planted bug uses it.
    last_session: Option<u64>,
}

impl Worker {
    /// A worker that has no session yet.
    pub fn new(settings: &ClientSettings<Load>, database: NodeId) -> Worker {
        let mut patience = Patience::of(settings);
        // ZooKeeper's client gives up a connection after two thirds of the expiry. Its requests then end as unknown.
        patience.patience = patience.patience.min(Span(settings.load.expiry.0 / 3 * 2));
        Worker {
            settings: settings.alone(),
            caller: Caller::new(patience),
            database,
            turns: 0,
            stage: Stage::Resting,
            session: None,
            busy: false,
            asked: Time::ZERO,
            lapses: Time::ZERO,
            node: None,
            token: None,
            seen: 0,
            watched: None,
            opened: 0,
            last_session: None,
        }
    }

    fn has(&self, bug: Bug) -> bool {
        self.settings.load.bugs.on(bug)
    }

    fn call(&mut self, op: TreeOp, ctx: &mut ClientContext<Keeper>) {
        self.busy = true;
        self.asked = ctx.now();
        self.caller.call(KeeperOp::Tree(op), Sends::ToLeader, ctx);
    }

    /// Sends the next request of this stage, unless one is open.
    fn proceed(&mut self, ctx: &mut ClientContext<Keeper>) {
        let Some(session) = self.session.filter(|_| !self.busy) else { return };
        let what = match (self.stage, &self.node) {
            (Stage::Founding, _) => create(QUEUE.to_owned(), false, ctx.id()),
            (Stage::Joining, _) => create(format!("{QUEUE}/{session}-"), true, ctx.id()),
            // Only a read through the log excludes that an unanswered `create` takes effect after it.
            (Stage::Listing, Some(_)) if self.settings.load.local_reads => {
                return self.ask_replica(ctx);
            }
            (Stage::Listing, _) => Ask::Children(QUEUE.to_owned()),
            (Stage::Releasing, Some(name)) => {
                Ask::Edit(vec![Edit::Delete { path: format!("{QUEUE}/{name}"), version: None }])
            }
            _ => return,
        };
        self.call(TreeOp::Ask { session, what }, ctx);
    }

    /// Waits until the next turn. After the last one, the worker closes its session.
    pub fn rest(&mut self, ctx: &mut ClientContext<Keeper>) {
        self.stage = Stage::Resting;
        if let Some(pause) = super::pause(&self.settings, self.turns, ctx.now(), ctx.rng()) {
            ctx.set_timer(NEXT, pause);
        } else {
            self.close(ctx);
        }
    }

    fn start_turn(&mut self, ctx: &mut ClientContext<Keeper>) {
        if !self.caller.is_idle() {
            // The end of the last session is not certain yet, or a ping is on the way.
            return ctx.set_timer(NEXT, Span::millis(10));
        }
        self.turns += 1;
        self.stage = Stage::Joining;
        match self.session {
            Some(_) => self.proceed(ctx),
            None => self.call(TreeOp::Connect { timeout: self.settings.load.expiry }, ctx),
        }
    }

    /// The session lasts at least until its expiry has passed since the worker sent the last request that was answered.
    /// The leader's clock may run faster than that of the worker.
    fn lasts(&mut self, ctx: &mut ClientContext<Keeper>) {
        let expiry = self.settings.load.expiry;
        self.lapses = self.asked + super::reliable(expiry);
        ctx.set_timer(LAPSE, self.lapses.since(ctx.now()));
        ctx.set_timer(PING, Span(expiry.0 / 3));
    }

    fn ping(&mut self, ctx: &mut ClientContext<Keeper>) {
        if let Some(session) = self.session.filter(|_| !self.busy) {
            self.call(TreeOp::Ask { session, what: Ask::Ping }, ctx);
        }
    }

    /// Takes the lock if its node is the first one. Otherwise watches the one before it.
    fn on_list(&mut self, names: &[String], zxid: u64, ctx: &mut ClientContext<Keeper>) {
        let places = names.iter().filter_map(|name| Some((place(name)?, name)));
        let mut queue: Vec<((u64, u64), &String)> = places.collect();
        if self.has(Bug::SortsWholeNames) {
            queue.sort_by_key(|(_, name)| *name);
        } else {
            queue.sort_by_key(|((_, number), _)| *number);
        }
        if self.node.is_none() {
            // The answer to `create` was lost. The names show whether it took effect.
            let sessions = [self.session, self.last_session];
            let own = queue.iter().find(|((session, _), _)| sessions.contains(&Some(*session)));
            self.node = own.map(|(_, name)| (*name).clone());
        }
        let Some(at) = queue.iter().position(|(_, name)| Some(*name) == self.node.as_ref()) else {
            self.node = None;
            self.stage = Stage::Joining;
            return;
        };
        if at == 0 {
            return self.enter(queue[0].0.1, ctx);
        }
        let before = if self.has(Bug::WatchesHolder) { 0 } else { at - 1 };
        self.stage = Stage::Waiting;
        self.watched = Some((format!("{QUEUE}/{}", queue[before].1), zxid));
        self.ask_replica(ctx);
    }

    /// Lists the queue or opens the watch, each time at the next replica.
    fn ask_replica(&mut self, ctx: &mut ClientContext<Keeper>) {
        let Some(session) = self.session else { return };
        let op = match (self.stage, self.watched.clone()) {
            (Stage::Listing, _) => {
                let what = Ask::Children(QUEUE.to_owned());
                TreeOp::Read { session, what, after: self.seen, answered: false }
            }
            (Stage::Waiting, Some((path, after))) => {
                TreeOp::Watch { session, path, change: Change::Node, after, fired: false }
            }
            _ => return,
        };
        self.opened += 1;
        let number = FIRST_LOCAL + self.opened;
        let id = RequestId { client: ctx.id(), number };
        let replica = NodeId(self.opened % ctx.nodes());
        ctx.ask(replica, Request { id, oldest: number, op: KeeperOp::Tree(op) });
        ctx.set_timer(LISTEN, SILENCE);
    }

    fn stop_watching(&mut self, ctx: &mut ClientContext<Keeper>) {
        self.watched = None;
        ctx.cancel_timer(LISTEN);
    }

    /// The answer of a replica. Those to earlier requests can still arrive.
    fn on_local(&mut self, number: u32, reply: &TreeReply, ctx: &mut ClientContext<Keeper>) {
        match (&reply.result, &self.watched) {
            (Outcome::Children(names), _)
                if self.stage == Stage::Listing && number == FIRST_LOCAL + self.opened =>
            {
                self.stop_watching(ctx);
                self.on_list(names, reply.zxid, ctx);
                self.proceed(ctx);
            }
            (Outcome::Event { path, .. }, Some((watched, _))) if path == watched => {
                self.stop_watching(ctx);
                let own = self.node.as_ref().and_then(|name| place(name));
                match own.filter(|_| self.has(Bug::EntersWithoutCheck)) {
                    Some((_, number)) => self.enter(number, ctx),
                    // The client before this one may have left the queue without having had the lock.
                    None => {
                        self.stage = Stage::Listing;
                        self.proceed(ctx);
                    }
                }
            }
            _ => {}
        }
    }

    fn enter(&mut self, token: u64, ctx: &mut ClientContext<Keeper>) {
        // The answer may have taken longer than the session.
        if ctx.now() >= self.lapses && !self.has(Bug::SuspensionIgnored) {
            return self.lose(ctx);
        }
        self.stage = Stage::Holding;
        self.token = Some(token);
        ctx.claim(Fact::Enters { lock: LOCK, token });
        let work = self.settings.load.work.draw(ctx.rng());
        ctx.set_timer(WORK, work);
    }

    /// Stops using the lock.
    fn leave(&mut self, ctx: &mut ClientContext<Keeper>) {
        ctx.cancel_timer(WORK);
        if let Some(token) = self.token.take() {
            ctx.claim(Fact::Leaves { lock: LOCK, token });
        }
    }

    /// Gives up the session, because it has ended or may end at any time.
    fn lose(&mut self, ctx: &mut ClientContext<Keeper>) {
        self.leave(ctx);
        self.close(ctx);
        if self.stage != Stage::Resting {
            self.rest(ctx);
        }
    }

    fn close(&mut self, ctx: &mut ClientContext<Keeper>) {
        self.stop_watching(ctx);
        [PING, LAPSE].into_iter().for_each(|timer| ctx.cancel_timer(timer));
        let Some(session) = self.session.take() else { return };
        self.node = None;
        if self.has(Bug::AdoptsOldNode) {
            self.last_session = Some(session);
        } else {
            self.call(TreeOp::Ask { session, what: Ask::Close }, ctx);
        }
        self.busy = false;
    }

    fn on_end(&mut self, ended: Ended<Keeper>, ctx: &mut ClientContext<Keeper>) {
        let reply = match ended.ending {
            Ending::Ok(KeeperReply::Tree(reply)) => Some(reply),
            _ => None,
        };
        match ended.op {
            KeeperOp::Pay(pay) if self.token == Some(pay.token) => {
                self.leave(ctx);
                self.stage = Stage::Releasing;
                self.proceed(ctx);
            }
            KeeperOp::Tree(TreeOp::Connect { .. }) => {
                self.busy = false;
                let Some(TreeReply { result: Outcome::Connected(session), .. }) = reply else {
                    return self.rest(ctx);
                };
                self.session = Some(session);
                if self.last_session.is_some() {
                    self.stage = Stage::Listing;
                }
                self.lasts(ctx);
                self.proceed(ctx);
            }
            KeeperOp::Tree(TreeOp::Ask { session, what }) if self.session == Some(session) => {
                self.busy = false;
                match reply {
                    Some(reply) if reply.result != Outcome::SessionExpired => {
                        self.lasts(ctx);
                        self.on_reply(&what, &reply, ctx);
                    }
                    Some(_) if self.has(Bug::SuspensionIgnored) && self.token.is_some() => {}
                    Some(_) => return self.lose(ctx),
                    None => self.on_silence(&what, ctx),
                }
                self.proceed(ctx);
            }
            _ => {}
        }
    }

    fn on_reply(&mut self, what: &Ask, reply: &TreeReply, ctx: &mut ClientContext<Keeper>) {
        match (self.stage, what, &reply.result) {
            (Stage::Founding, Ask::Edit(_), _) => self.stage = Stage::Joining,
            (Stage::Joining, Ask::Edit(_), Outcome::Edited(paths)) => {
                let name = paths.iter().find_map(|path| path.rsplit_once('/'));
                self.node = name.map(|(_, name)| name.to_owned());
                self.stage = Stage::Listing;
            }
            (_, _, Outcome::Refused { why: Refusal::NoNode, .. })
                if self.stage != Stage::Releasing =>
            {
                self.stage = Stage::Founding;
            }
            (Stage::Listing, _, Outcome::Children(names)) => self.on_list(names, reply.zxid, ctx),
            (Stage::Releasing, Ask::Edit(_), _) => {
                self.node = None;
                self.rest(ctx);
            }
            _ => {}
        }
    }

    /// A request has ended, and it is unknown whether it took effect.
    fn on_silence(&mut self, what: &Ask, ctx: &mut ClientContext<Keeper>) {
        match (self.stage, what) {
            (Stage::Joining, Ask::Edit(_)) if !self.has(Bug::CreateRetriedBlindly) => {
                self.stage = Stage::Listing;
            }
            (Stage::Releasing, Ask::Edit(_)) if self.has(Bug::ReleaseNotRepeated) => {
                self.node = None;
                self.rest(ctx);
                self.ping(ctx);
            }
            (_, Ask::Ping) => self.ping(ctx),
            // The stage is the same, so the request is sent again.
            _ => {}
        }
    }

    /// Handles a timer.
    pub fn on_timer(&mut self, timer: u32, ctx: &mut ClientContext<Keeper>) {
        match timer {
            NEXT => self.start_turn(ctx),
            // A check of the session here would not help: the process could pause right after it.
            WORK => {
                let Some(token) = self.token else { return };
                let op = KeeperOp::Pay(Pay { token, fenced: self.settings.load.fenced });
                self.caller.call(op, Sends::To(self.database), ctx);
            }
            PING => self.ping(ctx),
            LAPSE if self.has(Bug::SuspensionIgnored) => {}
            LAPSE => self.lose(ctx),
            LISTEN => self.ask_replica(ctx),
            _ => {
                if let Some(ended) = self.caller.on_timer(timer, ctx) {
                    self.on_end(ended, ctx);
                }
            }
        }
    }

    /// Handles an answer.
    pub fn on_answer(
        &mut self,
        from: NodeId,
        id: RequestId,
        answer: &Answer<KeeperReply>,
        ctx: &mut ClientContext<Keeper>,
    ) {
        let Answer::Done(KeeperReply::Tree(reply)) = answer else {
            if let Some(ended) = self.caller.on_answer(from, id, answer, ctx) {
                self.on_end(ended, ctx);
            }
            return;
        };
        self.seen = self.seen.max(reply.zxid);
        if id.number > FIRST_LOCAL {
            self.on_local(id.number, reply, ctx);
        } else if let Some(ended) = self.caller.on_answer(from, id, answer, ctx) {
            self.on_end(ended, ctx);
        }
    }
}

/// A request that creates a node of the queue, or the queue itself.
fn create(path: String, in_queue: bool, client: NodeId) -> Ask {
    let data = if in_queue { client.to_string() } else { String::new() };
    Ask::Edit(vec![Edit::Create { path, data, ephemeral: in_queue, sequential: in_queue }])
}
