//! The power switch. It gets its orders over the network, but cuts the power through a line of its own.

use super::bugs::Bug;
use super::{Config, GRANTOR, Message, Node, Timer};
use serde::Serialize;
use sim_core::{Context, NodeId};

/// The power switch. It carries out one order at a time, and has no disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Switch {
    config: Box<Config>,
    /// The order that it is carrying out, and its target.
    busy: Option<(u64, NodeId)>,
    confirmed: Option<u64>,
}

impl Switch {
    pub(super) fn new(config: &Config) -> Switch {
        Switch { config: Box::new(config.clone()), busy: None, confirmed: None }
    }

    pub(super) fn on_order(&mut self, order: u64, target: NodeId, ctx: &mut Context<Node>) {
        if ctx.rng().chance(self.config.switch_ignores) {
            return;
        }
        if self.confirmed == Some(order) {
            // The confirmation was lost, or is still on its way.
            ctx.send(GRANTOR, Message::Confirmed { order });
        } else if self.busy.is_none() {
            self.busy = Some((order, target));
            let takes = self.config.switch_time.draw(ctx.rng());
            ctx.set_timer(Timer::Switch, takes);
            if self.config.has(Bug::SwitchConfirmsEarly) {
                ctx.send(GRANTOR, Message::Confirmed { order });
            }
        }
    }

    /// The confirmation needs time to arrive, and the power goes off at once.
    pub(super) fn on_timer(&mut self, ctx: &mut Context<Node>) {
        let Some((order, target)) = self.busy.take() else { return };
        self.confirmed = Some(order);
        ctx.send(GRANTOR, Message::Confirmed { order });
        if !ctx.rng().chance(self.config.false_success) {
            ctx.send(target, Message::PowerCut(self.config.reboot_time));
        }
    }

    pub(super) fn state_summary(&self) -> String {
        match self.busy {
            Some((_, target)) => format!("power switch: switches {target} off"),
            None => "power switch: waits for an order".to_owned(),
        }
    }
}
