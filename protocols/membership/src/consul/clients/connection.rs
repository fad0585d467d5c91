//! What the parts of an application share: its options, and its connection to the agent.

use super::{Ctx, Load};
use crate::consul::Config;
use crate::consul::api::{Call, Direct, Op, unnumbered};
use crate::consul::catalog::Catalog;
use crate::consul::layout::{Dc, Layout, host};
use crate::consul::rules::Token;
use checkers::client::{Caller, Patience, Sends};
use serde::Serialize;
use sim_core::{ClientSettings, NodeId, Request, RequestId, Span};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Connection {
    pub settings: ClientSettings<Load>,
    pub config: Config,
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
    pub fn new(
        settings: &ClientSettings<Load>,
        config: &Config,
        database: Option<NodeId>,
        ctx: &Ctx,
    ) -> Connection {
        let agent = host(ctx.id(), ctx.nodes());
        let dc = Layout::new(config, ctx.nodes()).dc(agent);
        let caller = Caller::new(Patience::of(settings));
        Connection {
            settings: settings.clone(),
            config: config.clone(),
            agent,
            dc,
            database,
            caller,
            turns: 0,
        }
    }

    /// Calls the servers of a data center. Only the operator's calls use the management token.
    pub fn call(&mut self, dc: Dc, call: Call, ctx: &mut Ctx) -> RequestId {
        let token = if call.needs().is_some() { Token::Of(ctx.id()) } else { Token::Management };
        self.caller.call(Op::Call(dc, token, call), Sends::To(self.agent), ctx)
    }

    /// Sets a timer for the next turn, unless the scenario allows no more.
    pub fn next_turn(&mut self, timer: u32, ctx: &mut Ctx) {
        let ClientSettings { think, interval, operations, until, .. } = self.settings;
        let pause = interval.unwrap_or_else(|| think.draw(ctx.rng())).max(Span::micros(1));
        if ctx.now() + pause <= until && (operations == 0 || self.turns < operations) {
            self.turns += 1;
            ctx.set_timer(timer, pause);
        }
    }
}
