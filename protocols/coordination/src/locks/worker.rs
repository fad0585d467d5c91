//! Workers that take the lock, extend it while they work, pay, and release it. The last client is their database.

use super::bugs::{Bug, Bugs};
use super::key::{Command, Owner};
use super::majority::Round;
use super::{Kind, Lock, Op, Reply};
use crate::clients::lock::LOCK;
use crate::clients::{pause, reliable, short_expiry};
use crate::resources::payments::{Database, Pay};
use checkers::client::{Caller, Patience, Sends};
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
    /// The time after which the lock is free if its holder does not extend it.
    pub expiry: Span,
    /// How long a worker holds the lock before it pays.
    pub work: SpanRange,
    /// Whether the database refuses payments with old fencing tokens. Redis and Redlock have no such tokens.
    pub fenced: bool,
    /// The planted bugs, from the options of the protocol.
    #[serde(skip)]
    pub bugs: Bugs,
}

impl Default for Load {
    fn default() -> Self {
        Load {
            expiry: Span::secs(30),
            work: SpanRange::millis(200, 500),
            fenced: true,
            bugs: Bugs::default(),
        }
    }
}

/// The timers of a worker. Lower numbers belong to its caller.
const NEXT: u32 = u32::MAX;
const WORK: u32 = u32::MAX - 1;
const EXTEND: u32 = u32::MAX - 2;
const LAPSE: u32 = u32::MAX - 3;
const ROUND: u32 = u32::MAX - 4;
/// The requests of rounds have numbers of their own, from here on.
const FIRST_ROUND: u32 = 1 << 20;

type Context<K> = ClientContext<Lock<K>>;

/// A client that pays while it holds the lock.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Worker<K: Kind> {
    settings: ClientSettings<Load>,
    database: NodeId,
    caller: Caller<Lock<K>>,
    round: Option<Round>,
    rounds: u32,
    owner: Owner,
    /// When its last command started.
    asked: Time,
    /// Its token, while it believes that it holds the lock.
    token: Option<u64>,
}

impl<K: Kind> Worker<K> {
    fn has(&self, bug: Bug) -> bool {
        self.settings.load.bugs.on(bug)
    }

    /// The random pause also keeps rivals from splitting the instances between them again.
    fn rest(&mut self, ctx: &mut Context<K>) {
        if let Some(pause) = pause(&self.settings, self.owner.1, ctx.now(), ctx.rng()) {
            ctx.set_timer(NEXT, pause);
        }
    }

    fn send(&mut self, command: Command, ctx: &mut Context<K>) {
        self.asked = ctx.now();
        if !K::INDEPENDENT {
            self.caller.call(Op::Lock(command), Sends::ToLeader, ctx);
            return;
        }
        self.rounds += 1;
        let round = Round::start(FIRST_ROUND + self.rounds, command, self.settings.load.bugs, ctx);
        if let Some(old) = self.round.replace(round) {
            ctx.ret(old.id, Ending::Unknown);
        }
        ctx.set_timer(ROUND, self.settings.timeout);
    }

    fn end_round(&mut self, ending: Ending<Reply>, ctx: &mut Context<K>) {
        let Some(round) = self.round.take() else { return };
        ctx.cancel_timer(ROUND);
        ctx.ret(round.id, ending.clone());
        self.on_end(&Op::Lock(round.command), &ending, ctx);
    }

    fn on_end(&mut self, op: &Op, ending: &Ending<Reply>, ctx: &mut Context<K>) {
        match (op, ending) {
            (Op::Pay(pay), _) if self.token != Some(pay.token) => {}
            (Op::Lock(Command::Extend(owner)), _)
                if *owner != self.owner || self.token.is_none() => {}
            (Op::Lock(Command::Release(_) | Command::Delete), _) => self.rest(ctx),
            (_, Ending::Ok(Reply::Yes(grants))) => self.hold(*grants, ctx),
            (Op::Lock(extend @ Command::Extend(_)), Ending::Unknown) => self.send(*extend, ctx),
            (Op::Lock(Command::Take(..)), Ending::Ok(_)) if !K::INDEPENDENT => self.rest(ctx),
            // After a failed attempt, some servers may still have its key.
            _ => self.release(ctx),
        }
    }

    /// The lock was granted or extended. Its time has run since the command started.
    fn hold(&mut self, grants: u64, ctx: &mut Context<K>) {
        let expiry = self.settings.load.expiry;
        let start = if self.has(Bug::TimeFromAnswer) { ctx.now() } else { self.asked };
        let end = start + if self.has(Bug::DriftIgnored) { expiry } else { reliable(expiry) };
        if ctx.now() >= end {
            return self.release(ctx);
        }
        ctx.set_timer(LAPSE, end - ctx.now());
        ctx.set_timer(EXTEND, Span(expiry.0 / 3));
        if self.token.is_none() {
            // Without fencing, the token is the time in milliseconds. It only lets the checks count late writes.
            let token = if K::AGREE { grants } else { ctx.now().0 / 1_000_000 };
            self.token = Some(token);
            ctx.claim(Fact::Enters { lock: LOCK, token });
            let work = self.settings.load.work.draw(ctx.rng());
            ctx.set_timer(WORK, work);
        }
    }

    fn release(&mut self, ctx: &mut Context<K>) {
        [WORK, EXTEND, LAPSE].into_iter().for_each(|timer| ctx.cancel_timer(timer));
        if let Some(token) = self.token.take() {
            ctx.claim(Fact::Leaves { lock: LOCK, token });
        }
        let is_blind = self.has(Bug::UnlocksForOthers);
        self.send(if is_blind { Command::Delete } else { Command::Release(self.owner) }, ctx);
    }

    fn on_timer(&mut self, timer: u32, ctx: &mut Context<K>) {
        match timer {
            NEXT => {
                self.owner.1 += 1;
                self.send(Command::Take(self.owner, self.settings.load.expiry), ctx);
            }
            // A check of the time here would not help: the process could pause right after it.
            WORK => {
                let Some(token) = self.token else { return };
                let pay = Pay { token, fenced: self.settings.load.fenced };
                self.caller.call(Op::Pay(pay), Sends::To(self.database), ctx);
            }
            EXTEND => self.send(Command::Extend(self.owner), ctx),
            LAPSE => self.release(ctx),
            ROUND => self.end_round(Ending::Unknown, ctx),
            _ => {
                if let Some(ended) = self.caller.on_timer(timer, ctx) {
                    self.on_end(&ended.op, &ended.ending, ctx);
                }
            }
        }
    }
}

/// A client.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Participant<K: Kind> {
    /// A worker.
    Worker(Box<Worker<K>>),
    /// The database.
    Database(Database),
}

impl<K: Kind> Client for Participant<K> {
    type Service = Lock<K>;
    type Load = Load;

    fn loads() -> Vec<(&'static str, Load)> {
        vec![("lock", Load { fenced: K::AGREE, ..Load::default() })]
    }
    fn load_complaint(load: &Load) -> Option<String> {
        if load.fenced && !K::AGREE {
            return Some(
                "Redis and Redlock have no fencing tokens; remove `fenced`, or run `lock-service`"
                    .into(),
            );
        }
        short_expiry(load.expiry)
    }
    fn plant(load: &mut Load, bugs: &[String]) {
        load.bugs = Bugs::named(bugs);
    }
    fn new(settings: &ClientSettings<Load>, index: u32, count: u32) -> Self {
        if index + 1 == count {
            return Participant::Database(Database::new(Default::default()));
        }
        Participant::Worker(Box::new(Worker {
            settings: settings.alone(),
            database: NodeId::client(count - 1),
            caller: Caller::new(Patience::of(settings)),
            round: None,
            rounds: 0,
            owner: (NodeId::client(index), 0),
            asked: Time::ZERO,
            token: None,
        }))
    }
    fn start(&mut self, ctx: &mut Context<K>) {
        if let Participant::Worker(worker) = self {
            worker.rest(ctx);
        }
    }
    fn on_answer(
        &mut self,
        from: NodeId,
        id: RequestId,
        answer: &Answer<Reply>,
        ctx: &mut Context<K>,
    ) {
        let Participant::Worker(worker) = self else { return };
        if let (Some(round), Answer::Done(reply)) = (&mut worker.round, answer)
            && round.id == id
        {
            if let Some(ending) = round.count(from, reply) {
                worker.end_round(ending, ctx);
            }
        } else if let Some(ended) = worker.caller.on_answer(from, id, answer, ctx) {
            worker.on_end(&ended.op, &ended.ending, ctx);
        }
    }
    fn on_timer(&mut self, timer: u32, ctx: &mut Context<K>) {
        if let Participant::Worker(worker) = self {
            worker.on_timer(timer, ctx);
        }
    }
    fn on_request(&mut self, request: &Request<Lock<K>>, ctx: &mut Context<K>) {
        if let Participant::Database(database) = self {
            database.on_request(request, ctx);
        }
    }
}
