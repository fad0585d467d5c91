//! The grantor of the lease, and the storage that the leader writes to.

use super::bugs::Bug;
use super::{Config, Fencing, Message, Node, SWITCH};
use crate::resources::LOCK;
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, Time};

/// What the grantor keeps on disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Stored {
    pub(super) holder: Option<NodeId>,
    pub(super) epoch: u64,
    /// The newest epoch of an accepted write.
    newest: u64,
}

/// The grantor.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Grantor {
    pub(super) config: Config,
    pub(super) stored: Stored,
    ends: Time,
    /// When the last holder has no power any more, if this was ordered.
    off_at: Option<Time>,
    pub(super) has_switch: bool,
    order: Option<Order>,
}

/// The order to the switch for the next takeover.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Order {
    id: u64,
    repeat_at: Time,
    is_confirmed: bool,
}

impl Grantor {
    /// Renewals are not on disk, so after a restart the last holder gets a whole lease.
    pub(super) fn new(
        config: &Config,
        has_switch: bool,
        disk: &[Stored],
        ctx: &Context<Node>,
    ) -> Grantor {
        let mut stored = disk.last().cloned().unwrap_or_default();
        if config.has(Bug::TokenNotStored) {
            stored.newest = 0;
        }
        let may_run = stored.holder.is_some() && !config.has(Bug::GrantorForgets);
        let ends = if may_run { ctx.now() + config.lease } else { Time::ZERO };
        Grantor { config: config.clone(), stored, ends, off_at: None, has_switch, order: None }
    }

    pub(super) fn on_acquire(&mut self, from: NodeId, asked: Time, ctx: &mut Context<Node>) {
        if ctx.now() >= self.ends && self.is_holder_stopped(ctx) {
            self.stored.epoch += 1;
            (self.stored.holder, self.off_at, self.order) = (Some(from), None, None);
            self.store(ctx);
        } else if ctx.now() >= self.ends || self.stored.holder != Some(from) {
            return;
        }
        self.ends = ctx.now() + self.config.lease;
        let deadline = ctx.wall() + self.config.reliable();
        ctx.send(from, Message::Granted { epoch: self.stored.epoch, asked, deadline });
    }

    /// With STONITH, orders to power off the last holder, and waits for this.
    fn is_holder_stopped(&mut self, ctx: &mut Context<Node>) -> bool {
        let (Fencing::Stonith, Some(holder)) = (self.config.fencing, self.stored.holder) else {
            return true;
        };
        if self.has_switch {
            return self.is_confirmed(holder, ctx);
        }
        let off_at = *self.off_at.get_or_insert_with(|| {
            ctx.send(holder, Message::PowerOff);
            ctx.now() + self.config.power_off
        });
        ctx.now() >= off_at
    }

    /// Sends the order to the switch, and repeats it until the switch has confirmed it.
    fn is_confirmed(&mut self, target: NodeId, ctx: &mut Context<Node>) -> bool {
        let gives_up = self.order.is_some() && self.config.has(Bug::TakeoverUnconfirmed);
        let first = || Order { id: ctx.rng().bits(), repeat_at: Time::ZERO, is_confirmed: false };
        let order = self.order.get_or_insert_with(first);
        if order.is_confirmed || ctx.now() < order.repeat_at {
            return order.is_confirmed;
        }
        if !gives_up {
            order.repeat_at = ctx.now() + self.config.power_off;
            ctx.send(SWITCH, Message::Order { order: order.id, target });
        }
        gives_up
    }

    pub(super) fn on_confirmed(&mut self, id: u64) {
        if let Some(order) = self.order.as_mut().filter(|order| order.id == id) {
            order.is_confirmed = true;
        }
    }

    pub(super) fn on_write(&mut self, token: u64, ctx: &mut Context<Node>) {
        if self.config.fencing == Fencing::Token && token < self.stored.newest {
            return ctx.claim(Fact::Rejects { lock: LOCK, token });
        }
        if token > self.stored.newest {
            self.stored.newest = token;
            self.store(ctx);
        }
        ctx.claim(Fact::Writes { lock: LOCK, token });
    }

    fn store(&self, ctx: &mut Context<Node>) {
        ctx.append(self.stored.clone());
        ctx.sync();
    }

    pub(super) fn state_summary(&self) -> String {
        let Stored { holder: Some(holder), epoch, newest } = self.stored else {
            return "the lease is free".to_owned();
        };
        let waits = self.order.as_ref().is_some_and(|order| !order.is_confirmed);
        let waits = if waits { "; waits for the power switch" } else { "" };
        format!("granted epoch {epoch} to {holder}, last write from epoch {newest}{waits}")
    }
}
