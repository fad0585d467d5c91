//! A node with `failover = "sentinel"`: a server, a sentinel, or both. They share its disk and its timer.

use super::config::Config;
use super::config_file::Record;
use super::packet::Packet;
use super::sentinel::Sentinel;
use super::server::Server;
use super::{Redis, View};
use crate::locks::key::Command;
use serde::Serialize;
use sim_core::{Context, NodeId, RequestId, Span, Time};
use std::fmt::{Display, Formatter, Result};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) struct Host {
    pub server: Option<Server>,
    pub sentinel: Option<Sentinel>,
    /// The time for which the timer is set.
    alarm: Time,
}

impl Host {
    pub(crate) fn boot(options: &Config, disk: &[Record], ctx: &mut Context<Redis>) -> Host {
        let layout = options.layout(ctx.nodes());
        let me = ctx.id();
        let server = layout.has_server(me).then(|| Server::boot(options, disk, ctx));
        let has_sentinel = layout.sentinel_nodes().any(|node| node == me);
        let sentinel = has_sentinel.then(|| Sentinel::boot(options, disk, ctx));
        let mut host = Host { server, sentinel, alarm: Time::NEVER };
        host.on_timer(ctx);
        host
    }

    /// A sentinel names the primary that it knows. A replica only refuses, and the client asks the next node.
    pub(crate) fn on_command(
        &mut self,
        id: RequestId,
        command: &Command,
        ctx: &mut Context<Redis>,
    ) {
        if !self.server.as_mut().is_some_and(|server| server.execute(id, command, ctx)) {
            ctx.refuse(id, self.sentinel.as_ref().map(|sentinel| sentinel.view.primary));
        }
        self.set_timer(ctx);
    }

    pub(crate) fn on_timer(&mut self, ctx: &mut Context<Redis>) {
        if let Some(server) = &mut self.server {
            server.on_timer(ctx);
        }
        if let Some(sentinel) =
            self.sentinel.as_mut().filter(|sentinel| ctx.now() >= sentinel.next_tick)
        {
            sentinel.tick(ctx);
        }
        self.alarm = Time::NEVER;
        self.set_timer(ctx);
    }

    pub(crate) fn on_packet(&mut self, from: NodeId, packet: &Packet, ctx: &mut Context<Redis>) {
        if let Some(server) = &mut self.server {
            server.on_packet(from, packet, ctx);
        }
        if let Some(sentinel) = &mut self.sentinel {
            sentinel.on_packet(from, packet, ctx);
        }
    }

    fn set_timer(&mut self, ctx: &mut Context<Redis>) {
        let server = self.server.as_ref().map_or(Time::NEVER, Server::next_timer);
        let next = self.sentinel.as_ref().map_or(server, |sentinel| sentinel.next_tick.min(server));
        if next < self.alarm {
            self.alarm = next;
            ctx.set_timer((), next.since(ctx.now()).max(Span::micros(1)));
        }
    }

    /// Whether its server and its sentinel both take this node for the primary.
    pub(crate) fn follows(&self, primary: NodeId) -> bool {
        self.server.as_ref().is_none_or(|server| server.follows == primary)
            && self.sentinel.as_ref().is_none_or(|sentinel| sentinel.view.primary == primary)
    }
}

impl Display for Host {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let server = self.server.iter().map(|server| match server.is_primary() {
            true => format!("primary, {}", server.key),
            false => format!("replica of {}, {}", server.follows, server.key),
        });
        let sentinel = self.sentinel.iter().map(|sentinel| {
            let View { epoch, primary } = sentinel.view;
            let down = if sentinel.misses_primary() { ", down" } else { "" };
            format!("sentinel: primary {primary} in epoch {epoch}{down}")
        });
        f.write_str(&server.chain(sentinel).collect::<Vec<_>>().join("; "))
    }
}
