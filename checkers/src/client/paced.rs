//! Clients that send one operation after another, at the pace that their settings define.

use super::{Agenda, Caller, Draws, Ended, Patience, Sends};
use serde::Serialize;
use sim_core::process::Data;
use sim_core::{
    Answer, Client, ClientContext, ClientSettings, Config, NodeId, RequestId, Service, Span,
    SpanRange,
};

/// What a client asks, one operation after another.
pub trait Workload: Data {
    /// The service that it asks.
    type Service: Service<Client = Paced<Self>>;
    /// The options of this workload that a scenario can set.
    type Load: Config;

    /// The loads that a scenario can name, each with the defaults of its options.
    fn loads() -> Vec<(&'static str, Self::Load)>;

    /// The workload of the client with this index, out of `count` clients.
    fn new(load: &Self::Load, index: u32, count: u32) -> Self;

    /// Whether all clients with a fixed interval start at the same time, and therefore stay in step.
    fn in_step(_load: &Self::Load) -> bool {
        false
    }

    /// The next operation.
    fn next(&mut self, ctx: &mut ClientContext<Self::Service>) -> <Self::Service as Service>::Op;

    /// Where the operation is sent.
    fn sends(&self, op: &<Self::Service as Service>::Op) -> Sends;

    /// Adds what the client remembers to a drawn or written operation, just before its call.
    fn prepare(
        &mut self,
        _op: &mut <Self::Service as Service>::Op,
        _ctx: &ClientContext<Self::Service>,
    ) {
    }

    /// Called when an operation has ended.
    fn learn(&mut self, _ended: Ended<Self::Service>) {}
}

/// A client with a workload.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(bound = "")]
pub struct Paced<W: Workload> {
    settings: ClientSettings<W::Load>,
    caller: Caller<W::Service>,
    invoked: u32,
    workload: W,
    draws: Draws,
    /// A fixed list of operations, which replaces those of the workload.
    agenda: Option<Agenda<W::Service>>,
}

/// The timer for the next operation. Lower numbers belong to the caller.
const NEXT: u32 = u32::MAX;

impl<W: Workload> Client for Paced<W> {
    type Service = W::Service;
    type Load = W::Load;

    const BACKS_OFF: bool = true;

    fn loads() -> Vec<(&'static str, W::Load)> {
        W::loads()
    }

    fn new(settings: &ClientSettings<W::Load>, index: u32, count: u32) -> Paced<W> {
        Paced {
            settings: settings.alone(),
            caller: Caller::new(Patience::of(settings)),
            invoked: 0,
            workload: W::new(&settings.load, index, count),
            draws: Draws::default(),
            agenda: Agenda::of(settings, index),
        }
    }

    /// The first operation starts after a random part of the first pause, so that clients do not stay in step unless
    /// the load asks for it.
    fn start(&mut self, ctx: &mut ClientContext<W::Service>) {
        self.draws = Draws::new(ctx);
        if let Some(agenda) = &mut self.agenda {
            agenda.start(ctx);
            return self.wait_for_next(ctx);
        }
        let pause = self.settings.interval.unwrap_or(self.settings.think.to);
        let from = if W::in_step(&self.settings.load) { pause } else { Span::ZERO };
        let after = SpanRange { from, to: pause }.draw(ctx.rng());
        ctx.set_timer(NEXT, after);
    }

    fn on_answer(
        &mut self,
        from: NodeId,
        id: RequestId,
        answer: &Answer<<W::Service as Service>::Reply>,
        ctx: &mut ClientContext<W::Service>,
    ) {
        if let Some(ended) = self.caller.on_answer(from, id, answer, ctx) {
            self.on_end(ended, ctx);
        }
    }

    fn direct(
        &mut self,
        next: Option<(<W::Service as Service>::Op, Option<NodeId>)>,
        draws: u64,
    ) -> Option<u32> {
        self.agenda = Some(Agenda::only(next, draws));
        Some(NEXT)
    }

    fn on_timer(&mut self, timer: u32, ctx: &mut ClientContext<W::Service>) {
        if timer == NEXT {
            let op = match &mut self.agenda {
                Some(agenda) => agenda.take(ctx),
                None => {
                    *ctx.rng() = self.draws.of_operation(self.invoked);
                    Some(self.workload.next(ctx))
                }
            };
            self.invoked += 1;
            if let Some(mut op) = op {
                self.workload.prepare(&mut op, ctx);
                let sends = self.workload.sends(&op);
                self.caller.call(op, sends, ctx);
            }
            if let Some(interval) = self.settings.interval {
                self.next_after(interval, ctx);
            }
        } else if let Some(ended) = self.caller.on_timer(timer, ctx) {
            self.on_end(ended, ctx);
        }
    }
}

impl<W: Workload> Paced<W> {
    fn next_after(&self, pause: Span, ctx: &mut ClientContext<W::Service>) {
        if self.agenda.is_some() {
            return self.wait_for_next(ctx);
        }
        let ClientSettings { operations, until, .. } = self.settings;
        let is_over = (operations != 0 && self.invoked >= operations) || ctx.now() + pause > until;
        if !is_over {
            ctx.set_timer(NEXT, pause);
        }
    }

    /// Sets the timer for the next operation of the fixed list.
    fn wait_for_next(&self, ctx: &mut ClientContext<W::Service>) {
        if let Some(wait) = self.agenda.as_ref().and_then(|agenda| agenda.wait(ctx.now())) {
            ctx.set_timer(NEXT, wait);
        }
    }

    fn on_end(&mut self, ended: Ended<W::Service>, ctx: &mut ClientContext<W::Service>) {
        self.workload.learn(ended);
        if self.settings.interval.is_none() {
            let pause = self.draws.pause_before(self.invoked, self.settings.think);
            self.next_after(pause.max(Span::micros(1)), ctx);
        }
    }
}
