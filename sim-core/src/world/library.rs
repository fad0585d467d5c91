//! Client libraries: [foreign code](crate::foreign) between a client and the network.
//!
//! The client still chooses the operations and records them. Its requests go to the library on its own machine, which
//! exchanges messages with the nodes and then answers. Events for a library have the client's address as their machine.

use super::effects::Expiry;
use super::{Event, World};
use crate::context::{Context, Effect, Target};
use crate::foreign::hooks;
use crate::nodes::Alarm;
use crate::observe::{Cause, Observer};
use crate::process::{NodeId, Process};
use crate::random::Rng;
use crate::seal::Spoiled;
use crate::service::{ClientEffect, Request};
use crate::sorted::VecMap;
use crate::time::Time;

#[derive(Clone, Debug)]
pub(super) struct Library<P: Process> {
    pub process: P,
    rng: Rng,
    timers: Vec<Alarm<P::Timer>>,
    /// By the number of a request: the node that the client asked last.
    asked: VecMap<u32, NodeId>,
}

impl<P: Process> Library<P> {
    /// The node that the client asked last for this request.
    pub(crate) fn asked(&self, request: u32) -> Option<NodeId> {
        self.asked.get(&request).copied()
    }

    /// Takes the requests to nodes out of the effects of the client, and returns them.
    pub(crate) fn intercept(
        &mut self,
        effects: &mut Vec<ClientEffect<P::Service>>,
    ) -> Vec<Request<P::Service>> {
        let mut requests = Vec::new();
        effects.retain(|effect| match effect {
            ClientEffect::Ask { to, request } if !to.is_client() => {
                self.asked.insert(request.id.number, *to);
                requests.push(request.clone());
                false
            }
            ClientEffect::Return { id, .. } => {
                self.asked.remove(&id.number);
                true
            }
            _ => true,
        });
        requests
    }

    fn alarm(&mut self, timer: P::Timer) -> &mut Alarm<P::Timer> {
        let index =
            self.timers.iter().position(|alarm| alarm.timer == timer).unwrap_or_else(|| {
                let deadline = Time::NEVER;
                let queued = Time::NEVER;
                self.timers.push(Alarm { timer, deadline, queued, expired: false });
                self.timers.len() - 1
            });
        &mut self.timers[index]
    }
}

impl<P: Process> Event<P> {
    /// The client whose library gets this event.
    pub(super) fn library(&self) -> Option<NodeId> {
        match self {
            Event::Message { to, .. }
            | Event::Request { to, .. }
            | Event::Timer { node: to, .. } => Some(NodeId(*to)).filter(|to| to.is_client()),
            _ => None,
        }
    }
}

impl<P: Process> World<P> {
    pub(super) fn boot_library(&mut self, client: NodeId, observer: &mut dyn Observer<P>) {
        // The library draws without changing the operations that the client draws.
        let incarnation = self.env.clients[client.index()].incarnation;
        let rng =
            Rng::named(self.env.client_streams[client.index()].position(), incarnation.into());
        let mut ctx = self.library_context(client, rng);
        let Some(process) = (hooks::<P>().boot_library)(&self.nodes.config, &mut ctx) else {
            return;
        };
        let library =
            Library { process, rng: Rng::at(0), timers: Vec::new(), asked: VecMap::new() };
        self.clients[client.index()].library = Some(Box::new(library));
        self.end_library_step(ctx, 0, Cause::Boot, observer);
    }

    pub(super) fn call_library(&mut self, request: Request<P::Service>) {
        let to = request.id.client.0;
        let spoiled = Spoiled::default();
        self.push(self.env.now, Event::Request { to, request, spoiled });
    }

    /// Whether an event from the queue is due. A timer may have been moved or cancelled.
    pub(super) fn is_due_at_library(&mut self, client: NodeId, event: &Event<P>, at: Time) -> bool {
        let Some(library) = &mut self.clients[client.index()].library else { return false };
        let Event::Timer { node, timer } = *event else { return true };
        let expiry = library.alarm(timer).expire(at);
        if let Expiry::Later(later) = expiry {
            self.push(later, Event::Timer { node, timer });
        }
        matches!(expiry, Expiry::Due)
    }

    /// Passes an event to the library of a client.
    pub(super) fn library_step(
        &mut self,
        client: NodeId,
        event_id: u64,
        event: &Event<P>,
        observer: &mut dyn Observer<P>,
    ) {
        // The step uses the random numbers of the library, and not those of its client.
        let mut ctx = self.library_context(client, Rng::at(0));
        let Some(library) = &mut self.clients[client.index()].library else { return };
        ctx.rng = library.rng.clone();

        // Run the handler. Ignore a request that the client has ended, and a timer that was cancelled.
        let cause = match event {
            Event::Message { from, message, .. } => {
                library.process.on_message(*from, message, &mut ctx);
                Cause::Message { from: *from, message }
            }
            Event::Request { request, .. } => {
                let Some(to) = library.asked(request.id.number) else { return };
                (hooks::<P>().on_call)(&mut library.process, to, request, &mut ctx);
                Cause::Request(request)
            }
            Event::Timer { timer, .. } => {
                let is_expired = std::mem::take(&mut library.alarm(*timer).expired);
                if !is_expired {
                    return;
                }
                library.process.on_timer(*timer, &mut ctx);
                Cause::Timer(*timer)
            }
            _ => return,
        };

        self.end_library_step(ctx, event_id, cause, observer);
    }

    /// The clocks of clients are exact.
    fn library_context(&mut self, client: NodeId, rng: Rng) -> Box<Context<P>> {
        let mut ctx = self.context.take().unwrap_or_else(|| Context::new(self.env.settings.nodes));
        (ctx.id, ctx.now, ctx.wall) = (client, self.env.now, self.env.now + self.env.epoch);
        ctx.rng = rng;
        self.prepare_foreign(&mut ctx);
        ctx
    }

    /// Shows a step of a library to the observers, carries out its effects, and takes the context back.
    fn end_library_step(
        &mut self,
        mut ctx: Box<Context<P>>,
        event: u64,
        cause: Cause<'_, P>,
        observer: &mut dyn Observer<P>,
    ) {
        let client = ctx.id;
        let now = self.env.now;
        self.show_aside(client, event, cause, &ctx.effects, observer);

        for effect in ctx.effects.drain(..) {
            let Some(library) = &mut self.clients[client.index()].library else { return };
            match effect {
                Effect::Send { to: Target::One(to), message } => {
                    self.send_foreign(client, to, message, now, observer);
                }
                // The library runs on the machine of its client, so the answer arrives at once.
                Effect::Reply { id, answer } => {
                    let index = client.index() as u32;
                    self.push(now, Event::Answer { client: index, from: client, id, answer });
                }

                Effect::SetTimer { timer, after } => {
                    let needs_event = library.alarm(timer).set(now + after);
                    if needs_event {
                        self.push(now + after, Event::Timer { node: client.0, timer });
                    }
                }
                Effect::CancelTimer { timer } => {
                    library.alarm(timer).set(Time::NEVER);
                }
                Effect::Foreign(effect) => self.apply_foreign(client.0, *effect),

                // A library has no peers and no disk, and its claims prove nothing about the nodes.
                _ => {}
            }
        }

        // The library keeps its random numbers for its next step.
        if let Some(library) = &mut self.clients[client.index()].library {
            library.rng = ctx.rng.clone();
        }
        ctx.files = None;
        self.context = Some(ctx);
    }
}
