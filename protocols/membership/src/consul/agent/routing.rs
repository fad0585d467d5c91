//! The way of a request: from an agent to a server, on to another data center if it names one, and to the leader.

use super::Agent;
use super::message::{Message, Rpc, Timer};
use super::waiting::Held;
use crate::consul::api::{Op, Reply};
use crate::consul::bugs::Bug;
use crate::consul::catalog::Catalog;
use crate::consul::config::Reads;
use crate::consul::layout::{Dc, host};
use crate::consul::rules::Token;
use sim_core::{Answer, Context, NodeId, Request, RequestId, Service, Span};

/// The length of the longest way. Servers with outdated leaders must not pass a request on forever.
const HOPS: u8 = 3;

impl Agent {
    /// Takes a request one step towards a server that can answer it. `hops` is how often it was forwarded so far.
    pub(super) fn route(&mut self, mut rpc: Rpc, hops: u8, ctx: &mut Context<Self>) {
        // An agent without a server passes each request to a server of its data center.
        let Some(server) = &mut self.server else {
            return forward(self.live_server(self.dc, ctx), rpc, hops, ctx);
        };

        let is_read = matches!(&rpc, Rpc::Call(request) if Catalog::is_read(&request.op));

        // A call for another data center goes to one of its servers.
        if let Rpc::Call(Request { id, op: Op::Call(dc, token, _), .. }) = &mut rpc
            && *dc != self.dc
            && !self.config.has(Bug::AnswersForOtherDatacenter)
        {
            if self.config.has(Bug::ForwardsWithOwnToken) {
                *token = Token::Management;
            }

            match self.live_server(*dc, ctx) {
                None if is_read => answer(*id, Answer::Done(Reply::NoPath), ctx),
                remote => forward(remote, rpc, hops, ctx),
            }
            return;
        }

        // Handle the request here if this server leads, or if it may answer a read from an outdated catalog. After a
        // restart, the catalog is empty until a leader has said what is committed.
        let serves_stale = self.config.reads == Reads::Stale && server.raft.last_applied() > 0;
        let is_stale_read = is_read && serves_stale;
        if server.leads() || is_stale_read {
            let drops_calls = self.dc != Dc::PRIMARY && self.config.has(Bug::SecondaryDropsCalls);
            if drops_calls && matches!(rpc, Rpc::Call(_)) {
                return;
            }
            return server.handle(rpc, ctx);
        }

        // Without a leader, a server may hold a call until the election has ended.
        if let Rpc::Call(request) = &rpc
            && server.leader().is_none()
            && server.hold_timeout > Span::ZERO
        {
            if server.leaderless.0.is_empty() {
                retry_later(server.hold_timeout, ctx);
            }
            let until = ctx.now() + server.hold_timeout;
            server.leaderless.hold(Held { request: request.clone(), hops, until });
            return;
        }

        // Pass the request on to the leader.
        forward(server.leader(), rpc, hops, ctx);
    }

    /// Forwards the held calls if there is a leader now. Otherwise it refuses those whose time is over.
    pub(super) fn route_held(&mut self, ctx: &mut Context<Self>) {
        let Some(server) = &mut self.server else { return };
        let has_leader = server.leader().is_some();
        let now = ctx.now();
        let ready = server.leaderless.take(&|held| has_leader || now >= held.until);
        if !server.leaderless.0.is_empty() {
            retry_later(server.hold_timeout, ctx);
        }
        for Held { request, hops, .. } in ready {
            match has_leader {
                true => self.route(Rpc::Call(request), hops, ctx),
                false => answer(request.id, Answer::Refused(None), ctx),
            }
        }
    }

    /// A random server of a data center that SWIM does not list as dead.
    pub(super) fn live_server(&self, dc: Dc, ctx: &mut Context<Self>) -> Option<NodeId> {
        let pool = if dc == self.dc { &self.lan } else { self.wan.as_ref()? };
        let mut servers = self.layout.servers(dc);
        servers.retain(|server| !pool.is_dead(*server));
        ctx.rng().choose(&servers, 1).pop()
    }
}

/// Consul waits for a random time of up to a sixteenth of `rpc_hold_timeout` (`forward` in agent/consul/rpc.go).
fn retry_later(hold_timeout: Span, ctx: &mut Context<Agent>) {
    let after = ctx.rng().within(Span::ZERO, Span(hold_timeout.0 / 16));
    ctx.set_timer(Timer::Hold, after.max(Span::millis(1)));
}

fn forward(to: Option<NodeId>, rpc: Rpc, hops: u8, ctx: &mut Context<Agent>) {
    match (to.filter(|_| hops < HOPS), rpc) {
        (Some(to), rpc) => ctx.send(to, Message::Rpc(rpc, hops + 1)),
        (None, Rpc::Call(request)) => answer(request.id, Answer::Refused(None), ctx),
        (None, Rpc::Report(..)) => {}
    }
}

/// Answers a client through its own agent.
pub(super) fn answer(id: RequestId, answer: Answer<Reply>, ctx: &mut Context<Agent>) {
    let agent = host(id.client, ctx.nodes());
    match answer {
        _ if agent != ctx.id() => ctx.send(agent, Message::Answer(id, answer)),
        Answer::Done(reply) => ctx.reply(id, reply),
        Answer::Refused(_) => ctx.refuse(id, None),
        Answer::Expired => ctx.expire(id),
    }
}
