//! The client library under every recipe: it keeps a session alive, and sends the calls and watches of the program.
//!
//! Calls go through the log one at a time. A call whose result is unknown therefore takes effect before the next one,
//! or never.

use super::bugs::Bug;
use super::coordinator::{Call, Coordinator, Outcome, Watch};
use super::load::Load;
use super::note::Note;
use super::programs::{Action, Api, Event, Program};
use super::{Op, Recipes, Reply};
use crate::clients::reliable;
use checkers::client::{Caller, Ended, Patience, Sends};
use serde::Serialize;
use sim_core::{
    Answer, ClientContext, ClientSettings, Ending, NodeId, Request, RequestId, Span, Time,
};
use std::collections::VecDeque;

/// The timers. Lower numbers belong to the caller.
const ALARM: u32 = u32::MAX;
const TICK: u32 = u32::MAX - 1;
const LISTEN: u32 = u32::MAX - 2;
const RENEW: u32 = u32::MAX - 3;
const LAPSE: u32 = u32::MAX - 4;

/// Watches and notes are not part of the history. Their requests have numbers of their own, from here on.
const FIRST_LOCAL: u32 = 1 << 30;
/// A watch is opened again after this time, at the next replica. This covers lost answers and crashes.
const SILENCE: Span = Span::secs(1);

type Context<C> = ClientContext<Recipes<C>>;

/// A program with its connection.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Session<C: Coordinator> {
    settings: ClientSettings<Load>,
    workers: u32,
    program: Program,
    turns: u32,
    caller: Caller<Recipes<C>>,
    id: Option<u64>,
    /// When the session may end.
    lapses: Time,
    queue: VecDeque<Call>,
    /// When the open call started.
    busy: Option<Time>,
    /// The open request to the outside system, if the program still waits for it.
    outside: Option<RequestId>,
    /// The revision of the last read.
    revision: u64,
    /// The watch, and the last request number before it was first opened.
    watch: Option<(Watch, u32)>,
    replica: u32,
    last_local: u32,
}

impl<C: Coordinator> Session<C> {
    pub fn new(settings: &ClientSettings<Load>, index: u32, workers: u32) -> Self {
        Session {
            settings: settings.alone(),
            workers,
            program: Program::new(&settings.load, index, workers),
            turns: 0,
            caller: Caller::new(Patience::of(settings)),
            id: None,
            lapses: Time::NEVER,
            queue: VecDeque::new(),
            busy: None,
            outside: None,
            revision: 0,
            watch: None,
            replica: index,
            last_local: FIRST_LOCAL,
        }
    }

    pub fn start(&mut self, ctx: &mut Context<C>) {
        self.queue.push_back(Call::Open(self.settings.load.expiry));
        self.send_next(ctx);
    }

    pub fn on_note(&mut self, from: NodeId, note: &Note, ctx: &mut Context<C>) {
        self.run(Event::Heard(from, note), ctx);
        self.send_next(ctx);
    }

    pub fn on_timer(&mut self, timer: u32, ctx: &mut Context<C>) {
        match timer {
            // A check of the session here would not help: the process could pause right after it.
            ALARM => self.run(Event::Alarm, ctx),
            TICK => self.run(Event::Tick, ctx),
            LISTEN => self.open_watch(ctx),
            RENEW => self.id.into_iter().for_each(|id| self.queue.push_front(Call::Renew(id))),
            LAPSE => self.check_time(ctx),
            _ => {
                if let Some(ended) = self.caller.on_timer(timer, ctx) {
                    self.on_end(ended, ctx);
                }
            }
        }
        self.send_next(ctx);
    }

    pub fn on_answer(
        &mut self,
        from: NodeId,
        id: RequestId,
        answer: &Answer<Reply>,
        ctx: &mut Context<C>,
    ) {
        self.check_time(ctx);
        if let Some(ended) = self.caller.on_answer(from, id, answer, ctx) {
            self.on_end(ended, ctx);
        } else if let Answer::Done(Reply::Call(outcome)) = answer
            && self.watch.take_if(|(_, before)| id.number > *before).is_some()
        {
            self.run(Event::Woken { changed: *outcome == Outcome::Changed }, ctx);
        }
        self.send_next(ctx);
    }

    fn send_next(&mut self, ctx: &mut Context<C>) {
        if self.busy.is_none()
            && let Some(call) = self.queue.pop_front()
        {
            self.busy = Some(ctx.now());
            self.caller.call(Op::Call(call), Sends::ToLeader, ctx);
        }
    }

    fn on_end(&mut self, ended: Ended<Recipes<C>>, ctx: &mut Context<C>) {
        let reply = if let Ending::Ok(reply) = ended.ending { Some(reply) } else { None };
        match (ended.op, reply) {
            (Op::Call(call), Some(Reply::Call(outcome))) => {
                self.on_outcome(call, Some(outcome), ctx)
            }
            (Op::Call(call), _) => self.on_outcome(call, None, ctx),
            (_, reply) if self.outside == Some(ended.id) => {
                self.run(Event::Outside(reply.as_ref()), ctx)
            }
            _ => {}
        }
    }

    fn on_outcome(&mut self, call: Call, outcome: Option<Outcome>, ctx: &mut Context<C>) {
        let asked = self.busy.take().unwrap_or_default();
        // The program waits only for its last call.
        let is_awaited = self.queue.iter().all(|next| matches!(next, Call::Renew(_)));
        match (&call, outcome) {
            (_, Some(Outcome::Opened(id))) => {
                self.id = Some(id);
                self.renewed(asked, ctx);
                self.run(Event::Connected, ctx);
            }
            (Call::Open(_), None) => self.queue.push_front(call),
            _ if self.id.is_none() => {}
            (_, Some(Outcome::Expired)) if !self.is_blind() => self.lose(ctx),
            (Call::Renew(_), Some(Outcome::Done)) => self.renewed(asked, ctx),
            (Call::Renew(_), Some(_)) => ctx.set_timer(RENEW, SILENCE),
            (Call::Renew(_), None) => self.queue.push_front(call),
            _ if !is_awaited => {}
            (Call::Edit(..), None) => self.run(Event::Unknown, ctx),
            (_, None) => self.queue.push_back(call),
            (_, Some(Outcome::Found(revision, entries))) => {
                self.revision = revision;
                self.run(Event::Found(&entries), ctx);
            }
            (_, Some(Outcome::Done)) => self.run(Event::Done, ctx),
            (_, Some(_)) => self.run(Event::Conflict, ctx),
        }
    }

    fn renewed(&mut self, asked: Time, ctx: &mut Context<C>) {
        let expiry = self.settings.load.expiry;
        self.lapses = asked + reliable(expiry);
        ctx.set_timer(LAPSE, self.lapses.since(ctx.now()));
        ctx.set_timer(RENEW, (asked + Span(expiry.0 / 3)).since(ctx.now()));
    }

    /// A planted bug: a client that waits for a lock does not look at its session.
    fn is_blind(&self) -> bool {
        self.settings.load.bugs.on(Bug::OwnKeyNotChecked) && self.program.waits_for_lock()
    }

    fn check_time(&mut self, ctx: &mut Context<C>) {
        let ignores = self.settings.load.bugs.on(Bug::SuspensionIgnored) || self.is_blind();
        if ctx.now() >= self.lapses && !ignores {
            self.lose(ctx);
        }
    }

    /// Gives up the session, because it has ended or may end at any time, and opens a new one.
    fn lose(&mut self, ctx: &mut Context<C>) {
        let Some(id) = self.id.take() else { return };
        (self.watch, self.outside, self.lapses) = (None, None, Time::NEVER);
        [ALARM, RENEW, LAPSE].into_iter().for_each(|timer| ctx.cancel_timer(timer));
        self.queue = [Call::Close(id), Call::Open(self.settings.load.expiry)].into();
        self.send_local(NodeId::client(self.workers), Op::Note(Note::LosesSession), ctx);
        self.run(Event::Lost, ctx);
    }

    /// Lets the program handle an event, and does what it asks for.
    fn run(&mut self, event: Event<'_>, ctx: &mut Context<C>) {
        let mut api = Api {
            settings: &self.settings,
            load: &self.settings.load,
            me: ctx.id(),
            workers: self.workers,
            session: self.id.unwrap_or(0),
            now: ctx.now(),
            rng: ctx.rng(),
            turns: &mut self.turns,
            actions: Vec::new(),
        };
        self.program.on(event, &mut api);
        for action in api.actions {
            match (action, self.id) {
                (Action::Call(_) | Action::Watch(_), None) => {}
                (Action::Call(call), Some(_)) => {
                    self.watch = None;
                    self.queue.push_back(call);
                }
                (Action::Watch(until), Some(session)) => {
                    self.watch =
                        Some((Watch { session, until, after: self.revision }, self.last_local));
                    self.open_watch(ctx);
                }
                (Action::Outside(op), _) => {
                    let to = Sends::To(NodeId::client(self.workers));
                    self.outside = Some(self.caller.call(op, to, ctx));
                }
                (Action::Send(to, note), _) => self.send_local(to, Op::Note(note), ctx),
                (Action::Claim(fact), _) => ctx.claim(fact),
                (Action::Alarm(after), _) => ctx.set_timer(ALARM, after),
                (Action::Tick(after), _) => ctx.set_timer(TICK, after),
            }
        }
    }

    fn open_watch(&mut self, ctx: &mut Context<C>) {
        let Some((watch, _)) = self.watch.clone() else { return };
        self.replica = (self.replica + 1) % ctx.nodes();
        self.send_local(NodeId(self.replica), Op::Watch(Some(watch)), ctx);
        ctx.set_timer(LISTEN, SILENCE);
    }

    fn send_local(&mut self, to: NodeId, op: Op, ctx: &mut Context<C>) {
        self.last_local += 1;
        let id = RequestId { client: ctx.id(), number: self.last_local };
        ctx.ask(to, Request { id, oldest: id.number, op });
    }
}
