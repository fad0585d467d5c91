//! What the parts of an application share: its options, and its connection to the agent.

use super::{Ctx, Load};
use crate::consul::Config;
use crate::consul::api::{Call, Direct, Op, ServiceId, Terms, unnumbered};
use crate::consul::catalog::Catalog;
use crate::consul::layout::{Dc, Layout, host, service};
use crate::consul::rules::Token;
use checkers::client::{Caller, Patience, Sends};
use serde::Serialize;
use sim_core::{ClientSettings, NodeId, Request, RequestId, Span};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Connection {
    pub settings: ClientSettings<Load>,
    pub config: Config,
    pub services: u32,
    /// The service that it calls.
    pub callee: ServiceId,
    pub agent: NodeId,
    pub dc: Dc,
    pub database: Option<NodeId>,
    pub caller: Caller<Catalog>,
    /// The lookups and turns at the lock so far.
    turns: u32,
}

/// Sends a direct request once.
pub(super) fn send(to: NodeId, direct: Direct, ctx: &mut Ctx) {
    ctx.ask(to, Request { id: unnumbered(ctx.id()), oldest: 0, op: Op::Direct(direct) });
}

impl Connection {
    pub(crate) fn new(
        settings: &ClientSettings<Load>,
        config: &Config,
        database: Option<NodeId>,
        ctx: &Ctx,
    ) -> Connection {
        let agent = host(ctx.id(), ctx.nodes());
        let dc = Layout::new(config, ctx.nodes()).dc(agent);
        let services = config.tuning.services;

        let patience = settings.patience + settings.load.longest_wait();
        let caller = Caller::new(Patience { patience, ..Patience::of(settings) });

        Connection {
            settings: settings.clone(),
            config: config.clone(),
            services,
            callee: (service(ctx.id(), services) + 1) % services,
            agent,
            dc,
            database,
            caller,
            turns: 0,
        }
    }

    /// Calls the servers of a data center. Only the operator's calls use the management token.
    pub(crate) fn call(&mut self, dc: Dc, call: Call, ctx: &mut Ctx) -> RequestId {
        let token = if call.needs().is_some() { Token::Of(ctx.id()) } else { Token::Management };
        self.caller.call(Op::Call(dc, token, call), Sends::To(self.agent), ctx)
    }

    /// The terms of its sessions.
    pub(crate) fn terms(&self, ctx: &Ctx) -> Terms {
        let Config { session_checks: checks, session_ttl: ttl, lock_delay, .. } = self.config;
        Terms { owner: ctx.id(), node: self.agent, checks, ttl, lock_delay }
    }

    /// Sets a timer for the next lookup or turn at the lock.
    pub(crate) fn next_turn(&mut self, timer: u32, ctx: &mut Ctx) {
        let mut turns = self.turns;
        self.pause(timer, &mut turns, ctx);
        self.turns = turns;
    }

    /// Sets a timer for the next of these turns, unless the scenario allows no more.
    pub(crate) fn pause(&self, timer: u32, turns: &mut u32, ctx: &mut Ctx) {
        let ClientSettings { think, interval, operations, until, .. } = self.settings;
        let pause = interval.unwrap_or_else(|| think.draw(ctx.rng())).max(Span::micros(1));
        if ctx.now() + pause <= until && (operations == 0 || *turns < operations) {
            *turns += 1;
            ctx.set_timer(timer, pause);
        }
    }
}
