//! Steps that take time. A service works on each copy of a request by itself, and a crash loses that work.

use super::{Event, Message, Saga, Sagas, Timer, What};
use serde::Serialize;
use sim_core::{Context, NodeId, Request, Span, narrate};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) enum Work<S: Sagas> {
    Message(NodeId, Message<S>),
    /// The first step of a choreographed saga.
    Request(Request<S>),
}

impl<S: Sagas> Saga<S> {
    pub(super) fn begin_work(&mut self, work: Work<S>, ctx: &mut Context<Self>) {
        let step = match &work {
            Work::Request(_) if self.layout.host(0) == self.id => 1,
            Work::Message(_, Message::Command(order)) => order.step,
            Work::Message(_, Message::Event(Event { what: What::Done, step, .. })) => step + 1,
            _ => 0,
        };
        let Some(step) = self.design.step(step).filter(|step| step.duration.to > Span::ZERO) else {
            return self.finish_work(work, ctx);
        };
        let free = (0..).zip(self.working.keys()).take_while(|(index, used)| index == *used).count()
            as u32;
        let takes = step.duration.draw(ctx.rng());
        narrate!(ctx, Routine, "starts to work on \"{}\"", step.name);
        ctx.set_timer(Timer::EndOfWork(free), takes);
        self.working.insert(free, work);
    }

    pub(super) fn finish_work(&mut self, work: Work<S>, ctx: &mut Context<Self>) {
        match work {
            Work::Message(from, message) => self.handle(from, &message, ctx),
            Work::Request(request) => self.begin_by_first_step(&request, ctx),
        }
    }
}
