//! Workers that take the lock, extend it while they work, pay, and release it. The last client is their database.

use super::bugs::{Bug, Bugs};
use super::key::{Command, Owner, Reply};
use super::majority::Round;
use super::service::{Kind, Lock, Op};
use crate::resources::payments::{Database, Pay};
use crate::session::{
    Input, Session, SessionEvent, Timer, TimerOrder, forward_inputs, reliable, short_expiry,
};
use checkers::client::Sends;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::{
    Answer, Client, ClientContext, ClientSettings, Ending, NodeId, Request, RequestId, Span,
    SpanRange,
};

common::with_defaults! {
/// The options of the clients.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub struct Load {
    /// The time after which the lock expires if its holder does not extend it.
    pub expiry: Span = Span::secs(30),
    /// How long a worker holds the lock before it makes a payment, which is the write that the lock protects.
    pub work: SpanRange = SpanRange::millis(200, 500),
    /// Whether the database refuses payments with outdated fencing tokens. Redis and Redlock have no such tokens, so
    /// `true` is an error for them. Default: true for `lock-service`, otherwise false.
    pub fenced: bool = true,
    /// The planted bugs, from the options of the protocol.
    #[serde(skip)]
    pub bugs: Bugs = Bugs::default(),
}
}

const TIMERS: TimerOrder = [Timer::Turn, Timer::Work, Timer::Renew, Timer::Lapse, Timer::Silence];
/// The requests of rounds have numbers of their own, from here on.
const FIRST_ROUND: u32 = 1 << 20;
/// The pause between attempts within `acquire-timeout`, without `backoff`. redis-py has the same.
const RETRY: Span = Span::millis(100);
/// A worker recognises late answers to this many attempts.
const REMEMBERED: usize = 16;

type Context<K> = ClientContext<Lock<K>>;

/// A client that pays while it holds the lock.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Worker<K: Kind> {
    session: Session<Lock<K>, Load>,
    database: NodeId,
    round: Option<Round>,
    rounds: u32,
    /// The last rounds that tried to take the lock.
    takes: Vec<(RequestId, Owner)>,
    owner: Owner,
    /// Whether it tries again, because `acquire-timeout` has not passed yet.
    is_waiting: bool,
    /// The attempts that have failed in a row.
    failures: u32,
}

impl<K: Kind> Worker<K> {
    fn has(&self, bug: Bug) -> bool {
        self.session.load().bugs.on(bug)
    }

    /// The random pause also keeps rivals from splitting the instances between them again.
    fn rest(&mut self, ctx: &mut Context<K>) {
        let backoff = ctx.policy().backoff;
        let retry = (self.failures > 0).then(|| backoff.pause(self.failures, ctx.rng())).flatten();
        let has_turns = self.session.rest(ctx);
        if let Some(pause) = retry.or(self.is_waiting.then_some(RETRY)).filter(|_| has_turns) {
            self.session.set(Timer::Turn, pause, ctx);
        }
    }

    fn start(&mut self, ctx: &mut Context<K>) {
        self.round.take().into_iter().for_each(|round| ctx.ret(round.id, Ending::Unknown));
        (self.takes, self.is_waiting, self.failures) = (Vec::new(), false, 0);
        self.rest(ctx);
    }

    fn attempt(&mut self, ctx: &mut Context<K>) {
        if !self.is_waiting && self.session.application.acquire_timeout.is_some() {
            self.is_waiting = true;
            self.session.begin_wait(ctx);
        }
        (self.session.turns, self.failures) = (self.session.turns + 1, self.failures + 1);
        self.owner.1 = self.session.turns;
        self.send(Command::Take(self.owner, self.session.load().expiry), ctx);
    }

    /// Ends the turn. An attempt that is on its way can still succeed.
    fn give_up(&mut self, ctx: &mut Context<K>) {
        (self.is_waiting, self.failures) = (false, 0);
        if self.round.is_none() && self.session.caller.is_idle() {
            self.session.cancel(&[Timer::Turn], ctx);
            self.rest(ctx);
        }
    }

    fn send(&mut self, command: Command, ctx: &mut Context<K>) {
        self.session.asked = ctx.now();
        if !K::INDEPENDENT {
            self.session.call(Op::Lock(command), ctx);
            return;
        }
        self.rounds += 1;
        let round = Round::start(FIRST_ROUND + self.rounds, command, self.session.load().bugs, ctx);
        if let Command::Take(owner, _) = command {
            self.takes.insert(0, (round.id, owner));
            self.takes.truncate(REMEMBERED);
        }
        if let Some(old) = self.round.replace(round) {
            ctx.ret(old.id, Ending::Unknown);
        }
        self.session.set(Timer::Silence, self.session.settings.timeout, ctx);
    }

    fn end_round(&mut self, reply: Option<Reply>, ctx: &mut Context<K>) {
        let Some(round) = self.round.take() else { return };
        self.session.cancel(&[Timer::Silence], ctx);
        ctx.ret(round.id, reply.clone().map_or(Ending::Unknown, Ending::Ok));
        self.on_end(&Op::Lock(round.command), reply, ctx);
    }

    fn on_end(&mut self, op: &Op, reply: Option<Reply>, ctx: &mut Context<K>) {
        match (op, reply) {
            (Op::Pay(pay), _) if self.session.token != Some(pay.token) => {}
            (Op::Lock(Command::Extend(owner)), _)
                if *owner != self.owner || self.session.token.is_none() => {}
            (Op::Lock(Command::Release(_) | Command::Delete), _) => self.rest(ctx),
            (_, Some(Reply::Yes(grants))) => self.hold(grants, ctx),
            (Op::Lock(extend @ Command::Extend(_)), None) => self.send(*extend, ctx),
            (Op::Lock(Command::Extend(_)), _) if self.session.goes_on() => {}
            (Op::Lock(Command::Take(..)), Some(_)) if !K::INDEPENDENT => self.rest(ctx),
            // After a failed attempt, some servers may still have its key.
            _ => self.release(ctx),
        }
    }

    /// The lock was granted or extended. Its time has run since the command started.
    fn hold(&mut self, grants: u64, ctx: &mut Context<K>) {
        let expiry = self.session.load().expiry;
        let start = if self.has(Bug::TimeFromAnswer) { ctx.now() } else { self.session.asked };
        let end = start + if self.has(Bug::DriftIgnored) { expiry } else { reliable(expiry) };
        if ctx.now() >= end && self.session.application.renew && !self.session.goes_on() {
            return self.release(ctx);
        }
        self.session.extend(end, ctx.now() + Span(expiry.0 / 3), ctx);
        if self.session.token.is_none() {
            // Without fencing, the token is the time in milliseconds. It only lets the checks count late writes.
            let token = if K::AGREE { grants } else { ctx.now().0 / 1_000_000 };
            (self.is_waiting, self.failures) = (false, 0);
            self.session.enter(token, self.session.load().work, ctx);
        }
    }

    fn release(&mut self, ctx: &mut Context<K>) {
        self.session.cancel(&[Timer::Work, Timer::Renew, Timer::Lapse], ctx);
        self.session.leave(ctx);
        let is_blind = self.has(Bug::UnlocksForOthers);
        self.send(if is_blind { Command::Delete } else { Command::Release(self.owner) }, ctx);
    }

    /// The release may have overtaken the attempt. Such keys can block the instances in turn, and the lock forever.
    fn on_late_grant(&self, instance: NodeId, id: RequestId, ctx: &mut Context<K>) {
        let Some(&(_, owner)) = self.takes.iter().find(|(take, _)| *take == id) else { return };
        if owner != self.owner || self.session.token.is_none() {
            let id = RequestId { number: FIRST_ROUND, ..id };
            ctx.ask(
                instance,
                Request { id, oldest: FIRST_ROUND, op: Op::Lock(Command::Release(owner)) },
            );
        }
    }

    /// Handles an input of the worker: an answer of a server, a timer, or the end of a request.
    fn on(&mut self, input: Input<'_, Lock<K>>, ctx: &mut Context<K>) {
        // Count an answer to the open round of Redlock, which asks all servers. It does not reach the session.
        if let Input::Answer(from, id, Answer::Done(reply)) = input
            && let Some(round) = &mut self.round
            && round.id == id
        {
            if let Some(reply) = round.count(from, reply) {
                self.end_round(Some(reply), ctx);
            } else if round.timed_out(ctx.nodes()).is_some() {
                // Wait only a short time for the other answers. Rivals that keep their keys while they wait for a
                // dead instance can block each other forever.
                let waited = ctx.now() - self.session.asked;
                let patience = (waited * 3).min(self.session.settings.timeout - waited);
                self.session.set(Timer::Silence, patience, ctx);
            }
            return;
        }

        if let Input::Answer(from, id, Answer::Done(Reply::Yes(_))) = input {
            self.on_late_grant(from, id, ctx);
        }

        match self.session.on(input, ctx) {
            SessionEvent::Start => self.start(ctx),
            SessionEvent::Timer(Timer::Turn) => self.attempt(ctx),
            SessionEvent::AcquireTimeout => self.give_up(ctx),

            // The application may choose not to renew the lock, or to go on after it has lapsed.
            SessionEvent::Timer(Timer::Renew) if !self.session.application.renew => {}
            SessionEvent::Timer(Timer::Lapse) if self.session.goes_on() => {}

            // The holder pays when its work is done. Until then it extends the lock, or leaves when the lock lapses.
            SessionEvent::Timer(Timer::Work) => {
                let Some(token) = self.session.token else { return };
                let pay = Pay { token, fenced: self.session.load().fenced };
                self.session.caller.call(Op::Pay(pay), Sends::To(self.database), ctx);
            }
            SessionEvent::Timer(Timer::Renew) => self.send(Command::Extend(self.owner), ctx),
            SessionEvent::Timer(Timer::Lapse) => self.release(ctx),

            // A round or a request has ended.
            SessionEvent::Timer(Timer::Silence) => {
                let reply = self.round.as_ref().and_then(|round| round.timed_out(ctx.nodes()));
                self.end_round(reply, ctx);
            }
            SessionEvent::Ended(_, op, reply) => self.on_end(&op, reply, ctx),
            _ => {}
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

    const BACKS_OFF: bool = true;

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
    fn can_crash(&self) -> bool {
        true
    }
    fn plant(load: &mut Load, bugs: &[String]) {
        load.bugs = Bugs::named(bugs);
    }
    fn new(settings: &ClientSettings<Load>, index: u32, count: u32) -> Self {
        if index + 1 == count {
            return Participant::Database(Database::default());
        }
        Participant::Worker(Box::new(Worker {
            session: Session::new(settings, TIMERS, settings.load.expiry),
            database: NodeId::client(count - 1),
            round: None,
            rounds: 0,
            takes: Vec::new(),
            owner: (NodeId::client(index), 0),
            is_waiting: false,
            failures: 0,
        }))
    }
    fn show_status(&self) -> Option<sim_core::Status> {
        Some(match self {
            Self::Worker(worker) => worker.session.view("worker"),
            Self::Database(_) => sim_core::Status::of("database"),
        })
    }
    forward_inputs!(Context<K>, Reply);
}

impl<K: Kind> Participant<K> {
    fn on(&mut self, input: Input<'_, Lock<K>>, ctx: &mut Context<K>) {
        match (self, input) {
            (Self::Worker(worker), input) => worker.on(input, ctx),
            (Self::Database(database), Input::Request(request)) => {
                database.on_request(request, ctx)
            }
            (Self::Database(_), _) => {}
        }
    }
}
