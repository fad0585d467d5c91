//! An agent checks the instances on its node, and reports them until the catalog agrees (anti-entropy).

use super::message::{Rpc, Timer};
use super::{Agent, RETRY};
use crate::consul::api::{Direct, Registry, Reply, unnumbered};
use crate::consul::bugs::Bug;
use crate::consul::config::Check;
use sim_core::{Context, NodeId, RequestId};

impl Agent {
    pub(super) fn on_instance(&mut self, id: RequestId, request: Direct, ctx: &mut Context<Self>) {
        let instance = id.client;
        match request {
            Direct::Hello => ctx.reply(id, Reply::Options(Box::new(self.config.clone()))),
            Direct::Register if self.config.check == Check::Passive => {
                self.set(instance, true, ctx)
            }
            // A new instance is critical until its first check succeeds.
            Direct::Register if !self.registry.contains_key(&instance) => {
                self.set(instance, false, ctx);
                self.start_check(instance, ctx);
            }
            Direct::Pass(started) if started == self.checked => self.set(instance, true, ctx),
            _ => {}
        }
    }

    /// Ends an interval: checks that have not succeeded fail. Then starts the next checks.
    pub(super) fn next_checks(&mut self, ctx: &mut Context<Self>) {
        self.checked = ctx.now();
        for instance in self.registry.clone().into_keys() {
            if !self.passed.remove(&instance) && !self.config.has(Bug::TimeoutKeepsStatus) {
                self.set(instance, false, ctx);
            }
            self.start_check(instance, ctx);
        }
        ctx.set_timer(Timer::Check, self.config.check_interval);
    }

    /// Nodes cannot call clients, so a check travels as a further reply to the registration.
    fn start_check(&self, instance: NodeId, ctx: &mut Context<Self>) {
        if self.config.check != Check::Passive {
            ctx.reply(unnumbered(instance), Reply::Check(self.checked));
        }
    }

    fn set(&mut self, instance: NodeId, passes: bool, ctx: &mut Context<Self>) {
        self.passed.extend(passes.then_some(instance));
        // A second report could overtake the first, so a further change waits for the next attempt.
        if self.registry.insert(instance, passes) != Some(passes) && !self.is_reporting {
            self.report(ctx);
        }
    }

    pub(super) fn report(&mut self, ctx: &mut Context<Self>) {
        if !self.config.has(Bug::ReportsOnce) {
            self.is_reporting = true;
            ctx.set_timer(Timer::Report, RETRY);
        }
        self.route(Rpc::Report(ctx.id(), self.registry.clone()), 0, ctx);
    }

    /// The catalog agrees. A delayed older report can still overwrite it, so the agent compares again later.
    pub(super) fn on_listed(&mut self, listed: &Registry, ctx: &mut Context<Self>) {
        if *listed == self.registry && !self.config.has(Bug::ReportsOnce) {
            self.is_reporting = false;
            ctx.set_timer(Timer::Report, self.config.anti_entropy);
        }
    }
}
