//! The library under every client of etcd, ZooKeeper, the recipes and the lock servers.
//!
//! A client passes each [`Input`] to its [`Session`], which repeats requests and reopens the watch. The client handles
//! the [`SessionEvent`] that is left.

pub(crate) mod application;
pub(crate) mod queue_lock;
mod renewal;
mod view;
pub(crate) mod watch;

use crate::resources::LOCK;
use checkers::client::{Caller, Ended, Patience, Sends};
use common::front::FIRST_RENEWAL;
use serde::Serialize;
use sim_core::policy::{Application, Renewals, SessionRules, Watches};
use sim_core::service::CONNECTION;
use sim_core::{
    Answer, ClientContext, ClientSettings, Ending, Fact, NodeId, Request, RequestId, Rng, Service,
    SettingWarning, Span, SpanRange, Time,
};
use watch::{FIRST_DIRECT, ReplicaWatch};

/// What the simulator passes to a client.
pub(crate) enum Input<'a, S: Service> {
    Start,
    /// It starts again after a crash.
    Restart,
    Timer(u32),
    Answer(NodeId, RequestId, &'a Answer<S::Reply>),
    Request(&'a Request<S>),
}

/// Implements the handlers of [`sim_core::Client`] by a method `on` that takes an [`Input`].
macro_rules! forward_inputs {
    ($context:ty, $reply:ty) => {
        fn start(&mut self, ctx: &mut $context) {
            self.on(Input::Start, ctx);
        }
        fn restart(&mut self, ctx: &mut $context) {
            self.on(Input::Restart, ctx);
        }
        fn on_timer(&mut self, timer: u32, ctx: &mut $context) {
            self.on(Input::Timer(timer), ctx);
        }
        fn on_answer(
            &mut self,
            from: sim_core::NodeId,
            id: sim_core::RequestId,
            answer: &sim_core::Answer<$reply>,
            ctx: &mut $context,
        ) {
            self.on(Input::Answer(from, id, answer), ctx);
        }
        fn on_request(&mut self, request: &sim_core::Request<Self::Service>, ctx: &mut $context) {
            self.on(Input::Request(request), ctx);
        }
    };
}
pub(crate) use forward_inputs;

/// The clock drift that locks tolerate, in parts per million. A client gives up its session this much earlier.
pub(crate) const DRIFT: u32 = 10_000;

/// What a client has to handle.
pub(crate) enum SessionEvent<'a, S: Service> {
    /// The client starts, or starts again without its memory.
    Start,
    Timer(Timer),
    /// The worker has waited for the lock as long as it may.
    AcquireTimeout,
    /// An operation has ended. Without a reply, it may have taken effect.
    Ended(RequestId, S::Op, Option<S::Reply>),
    /// A replica has answered the watch or the read with this request number.
    Replica(u32, &'a S::Reply),
    Request(&'a Request<S>),
    Nothing,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) enum Timer {
    /// The next turn starts.
    Turn,
    /// Requests that bypass the log have had their time.
    Silence,
    Work,
    Renew,
    /// The session may end from now on.
    Lapse,
}

/// Numbers the timers from `u32::MAX` down. Digests contain these numbers, so each client keeps its order.
pub(crate) type TimerOrder = [Timer; 5];
pub(crate) const TIMERS: TimerOrder =
    [Timer::Turn, Timer::Silence, Timer::Work, Timer::Renew, Timer::Lapse];

/// The timers that all clients number alike: for a renewal that bypasses the log, and for `acquire-timeout`.
const RESEND: u32 = u32::MAX - 5;
const ACQUIRE: u32 = u32::MAX - 6;

fn timer_number(order: TimerOrder, timer: Timer) -> u32 {
    u32::MAX - order.iter().take_while(|other| **other != timer).count() as u32
}

/// The connection of a client with the options `L` to the service `S`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Session<S: Service, L> {
    pub settings: ClientSettings<L>,
    pub caller: Caller<S>,
    pub watch: ReplicaWatch<S>,
    /// The number of the session or the lease.
    pub id: Option<u64>,
    expiry: Span,
    /// How many turns the client has started. `operations` limits this.
    pub turns: u32,
    /// When the last request started that can renew the session.
    pub asked: Time,
    /// When the session may end.
    pub lapses: Time,
    /// The fencing token, between `enter` and `leave`.
    pub token: Option<u64>,
    pub application: Application,
    timers: TimerOrder,
    rules: SessionRules,
    /// The open renewal that bypasses the log, with its server, and the number of such renewals.
    renewal: Option<(NodeId, S::Op)>,
    renewals: u32,
    /// How long the loops of the library had run when the run started.
    phase: Span,
}

impl<S: Service, L: Clone> Session<S, L> {
    pub(crate) fn new(settings: &ClientSettings<L>, timers: TimerOrder, expiry: Span) -> Self {
        Session {
            settings: settings.alone(),
            caller: Caller::new(Patience::of(settings)),
            watch: ReplicaWatch::new(timer_number(timers, Timer::Silence)),
            id: None,
            expiry,
            turns: 0,
            asked: Time::ZERO,
            lapses: Time::NEVER,
            token: None,
            application: Application::default(),
            timers,
            rules: SessionRules::default(),
            renewal: None,
            renewals: 0,
            phase: Span::ZERO,
        }
    }

    pub(crate) fn load(&self) -> &L {
        &self.settings.load
    }

    /// Handles an input as far as the library can, and returns the event that is left for the client.
    pub(crate) fn on<'a>(
        &mut self,
        input: Input<'a, S>,
        ctx: &mut ClientContext<S>,
    ) -> SessionEvent<'a, S> {
        if let Input::Answer(from, id, answer) = input {
            self.watch.hear(from, id, answer, ctx.now());
        }

        let ended = match input {
            Input::Start | Input::Restart => return self.start(ctx),
            Input::Request(request) => return SessionEvent::Request(request),
            Input::Timer(RESEND) => return self.on_renewal_silence(ctx),
            Input::Timer(ACQUIRE) => return SessionEvent::AcquireTimeout,

            // The number of a request shows what an answer belongs to: a renewal that bypasses the log, a watch or a
            // read at a replica, or a call.
            Input::Answer(from, id, answer)
                if id.number >= FIRST_RENEWAL || id.number == CONNECTION =>
            {
                self.caller.on_answer(from, id, answer, ctx);
                return self.on_renewal_answer(from, id, answer, ctx);
            }
            Input::Answer(_, id, Answer::Done(reply)) if id.number > FIRST_DIRECT => {
                return SessionEvent::Replica(id.number, reply);
            }
            Input::Answer(from, id, answer) => self.caller.on_answer(from, id, answer, ctx),

            // The session's timers count down from the highest number. All others belong to calls.
            Input::Timer(number) => match self.timers.get((u32::MAX - number) as usize) {
                Some(Timer::Silence) if self.watch.op.is_some() => {
                    self.watch.on_silence(ctx);
                    None
                }
                Some(timer) => return SessionEvent::Timer(*timer),
                None => self.caller.on_timer(number, ctx),
            },
        };

        // An answer or a timer may have ended a call.
        let Some(Ended { id, op, ending }) = ended else { return SessionEvent::Nothing };
        let reply = match ending {
            Ending::Ok(reply) => Some(reply),
            _ => None,
        };
        SessionEvent::Ended(id, op, reply)
    }

    /// Only the counters survive a crash. They stand for the random ids of a real client.
    fn start(&mut self, ctx: &mut ClientContext<S>) -> SessionEvent<'static, S> {
        (self.rules, self.application) = (ctx.policy().sessions, ctx.policy().application);
        self.caller.abandon(ctx);
        (self.id, self.token, self.lapses) = (None, None, Time::NEVER);
        (self.watch.op, self.renewal) = (None, None);
        let period = self.rules.deadline_check.max(self.rules.renewal_check);
        if period != Span::ZERO {
            self.phase = Span(ctx.rng().below(period.0));
        }
        let home = NodeId(ctx.id().index() as u32 % ctx.nodes());
        if self.rules.renewals == Renewals::Connected {
            self.caller.connect(home);
        }
        if let Watches::Stay(silence) = self.rules.watches {
            self.watch.stay(home, silence.unwrap_or(Span(self.expiry.0 / 3 * 2)));
        }
        SessionEvent::Start
    }

    /// Starts to wait for the lock, at most for `acquire-timeout`.
    pub(crate) fn begin_wait(&self, ctx: &mut ClientContext<S>) {
        self.application.acquire_timeout.into_iter().for_each(|time| ctx.set_timer(ACQUIRE, time));
    }

    pub(crate) fn end_wait(&self, ctx: &mut ClientContext<S>) {
        self.application.acquire_timeout.into_iter().for_each(|_| ctx.cancel_timer(ACQUIRE));
    }

    /// Whether it holds the lock, and will finish its work whatever happens to the lock.
    pub(crate) fn goes_on(&self) -> bool {
        self.token.is_some() && self.application.is_careless()
    }

    /// The time until clients may start.
    pub(crate) fn until_start(&self, now: Time) -> Span {
        (Time::ZERO + self.rules.start).since(now)
    }

    /// Sends an operation to the leader.
    pub(crate) fn call(&mut self, op: S::Op, ctx: &mut ClientContext<S>) {
        self.caller.call(op, Sends::ToLeader, ctx);
    }

    /// Sends a change of keys or nodes. Real servers would execute a second copy again, so their libraries leave a
    /// lost connection to the application: ZooKeeper's reports `ConnectionLoss`, and etcd's `Unavailable`.
    pub(crate) fn edit(&mut self, op: S::Op, ctx: &mut ClientContext<S>) {
        self.asked = ctx.now();
        self.caller.call_on_connection(op, ctx);
    }

    pub(crate) fn extend(&mut self, lapses: Time, renewal: Time, ctx: &mut ClientContext<S>) {
        self.lapses = lapses;
        self.set(Timer::Lapse, lapses.since(ctx.now()), ctx);
        self.set(Timer::Renew, renewal.since(ctx.now()), ctx);
    }

    /// Waits until the next turn. Returns false after the last one.
    pub(crate) fn rest(&self, ctx: &mut ClientContext<S>) -> bool {
        let pause = pause(&self.settings, self.turns, ctx.now(), ctx.rng());
        pause
            .inspect(|pause| self.set(Timer::Turn, *pause + self.until_start(ctx.now()), ctx))
            .is_some()
    }

    /// Starts to work under the lock. A check of the session at the end of the work would not help: the process could
    /// pause right after it.
    pub(crate) fn enter(&mut self, token: u64, work: SpanRange, ctx: &mut ClientContext<S>) {
        self.token = Some(token);
        self.end_wait(ctx);
        ctx.claim(Fact::Enters { lock: LOCK, token });
        self.set(Timer::Work, work.draw(ctx.rng()), ctx);
    }

    /// Stops using the lock.
    pub(crate) fn leave(&mut self, ctx: &mut ClientContext<S>) {
        if let Some(token) = self.token.take() {
            ctx.claim(Fact::Leaves { lock: LOCK, token });
        }
    }

    pub(crate) fn set(&self, timer: Timer, after: Span, ctx: &mut ClientContext<S>) {
        ctx.set_timer(timer_number(self.timers, timer), after);
    }

    pub(crate) fn cancel(&self, timers: &[Timer], ctx: &mut ClientContext<S>) {
        timers.iter().for_each(|timer| ctx.cancel_timer(timer_number(self.timers, *timer)));
    }
}

/// The time until the next turn of a client that has had this many. None if it has had its last one.
pub(crate) fn pause<L>(
    settings: &ClientSettings<L>,
    turns: u32,
    now: Time,
    rng: &mut Rng,
) -> Option<Span> {
    let pause = settings.think.draw(rng).max(Span::micros(1));
    let ClientSettings { operations, until, .. } = *settings;
    (now + pause <= until && (operations == 0 || turns < operations)).then_some(pause)
}

/// The common settings that clients with turns ignore, and those of these options that their load does not use.
pub(crate) fn unused_settings(options: &[(&str, bool)], has_reads: bool) -> Vec<SettingWarning> {
    let mut all = vec![
        SettingWarning::ignored(
            "clients.interval",
            "these clients start new work only after the previous work has ended",
        ),
        SettingWarning::ignored(".operations", "these clients choose their own operations"),
    ];
    for (key, _) in options.iter().filter(|(_, is_used)| !is_used) {
        all.push(SettingWarning::ignored(
            &format!("clients.{key}"),
            "this workload does not use it with these settings",
        ));
    }
    if !has_reads {
        all.push(SettingWarning::ignored(
            "reads",
            "the log treats all operations of this workload as writes",
        ));
    }
    all
}

/// An error if a lease or a session is too short to be renewed.
pub(crate) fn short_expiry(expiry: Span) -> Option<String> {
    (expiry < Span::millis(10))
        .then(|| format!("an expiry of {expiry} is too short; write \"10ms\" or more"))
}

/// How long a client relies on a lease or a session, from the start of the request that renewed it. The clock of the
/// server may run faster than its own.
pub(crate) fn reliable(expiry: Span) -> Span {
    Span(expiry.0 - expiry.0 / 1_000_000 * u64::from(DRIFT))
}
