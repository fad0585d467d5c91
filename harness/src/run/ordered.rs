//! What `explore` needs of a protocol: its handlers, and runs with an exact order of events.

use super::build::{Build, with_simulation};
use crate::{Configured, Job, Options, Protocol};
use sim_core::drive::handlers::{Handlers, handlers};
use sim_core::drive::order::{Happening, Order};
use sim_core::fault::Plan;
use sim_core::settings::{Costs, Delay};
use sim_core::{Settings, Span, SpanRange, World};

/// The delays of a run that continues an order. They are below the limit of any protocol.
const QUICK: SpanRange = SpanRange { from: Span::micros(100), to: Span::micros(400) };

/// A protocol for `explore`.
#[derive(Clone, Copy)]
pub struct Explorable {
    /// Its code with these options, on this many nodes, and with one request of each client.
    pub code: fn(&Options, u32, &[String]) -> Code,
    pub(crate) build: Build,
}

/// The code of a cluster.
pub struct Code {
    /// The handlers of its nodes.
    pub handlers: Box<dyn Handlers>,
    /// How many nodes must give a client the same reply.
    pub matching: u32,
    /// Why its clients are more than single requests, if they are.
    pub refusal: Option<&'static str>,
}

impl Explorable {
    /// The functions of this protocol.
    pub const fn of<P: Protocol>() -> Explorable {
        Explorable {
            code: code::<P>,
            build: |request| {
                let follow: super::simulation::Follow<P> = (World::follow, World::ask_again);
                with_simulation(request.info, request.job, Some(follow), &mut |sim| {
                    (request.then)(sim)
                });
            },
        }
    }
}

fn code<P: Protocol>(options: &Options, nodes: u32, requests: &[String]) -> Code {
    let config = options.get::<P::Config>();
    let matching = (P::describe(Configured::new(config)).contract.matching)(nodes).replies;
    let has_own_clients = !<P::Service as checkers::Model>::promises().is_empty();
    let refusal = has_own_clients
        .then_some("the promises of its service depend on its clients and their clocks");
    Code { handlers: handlers::<P>(config, nodes, requests), matching, refusal }
}

/// The job for an exact order of events: without faults, costs and written requests, because the order has those.
pub(crate) fn plain<'a>(job: &Job<'a>, order: &Order) -> Job<'a> {
    let nodes = job.settings.nodes;
    let clients = order.requests.len() as u32;
    let costs = Costs { message: Span::ZERO, ..Costs::default() };
    let mut settings = Settings { nodes, clients, costs, ..Settings::default() };
    let mut seed = job.seed;
    let mut plan = Plan::default();

    // After its last event, an order can continue as a normal run. That has a quick network, and a seed of its own.
    if let Some(turn) = order.continuation() {
        let is_ordered = turn.event == Happening::Continue { ordered: true };
        settings.network.delay =
            Delay::Uniform(if is_ordered { SpanRange::exactly(QUICK.to) } else { QUICK });
        seed = turn.draws;
        plan.heal = order.end(nodes);
    }

    let mut job = Job { seed, settings, plan, ..job.clone() };
    job.clients.iter_mut().for_each(|clients| clients.written = None);
    job
}
