//! The failure detector: one probe in each period, first directly and then through relays.

use super::Swim;
use super::bugs::Bug;
use super::config::{SLOWEST, Targets};
use super::fallback::Unanswered;
use super::mechanisms::Stretches;
use super::message::{Belief, Body, Probe, Status, Timer, Update};
use serde::Serialize;
use sim_core::{Context, NodeId, Span, Time};

/// The probe of this period, until it is answered.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Pending {
    pub probe: Probe,
    /// The target's incarnation at the start. A failure says nothing about a later one.
    incarnation: u32,
    /// The relays that have not answered. None if no relay was asked.
    silent: Option<Vec<NodeId>>,
    pub tcp: Option<Unanswered>,
    /// When the period ends if the target answers, if that is earlier than its deadline.
    usual_end: Option<Time>,
}

impl Swim {
    pub(super) fn next_period(&mut self, ctx: &mut Context<Self>) {
        if let Some(failed) = self.pending.take() {
            self.accuse(failed, ctx);
        }
        self.period += 1;
        ctx.set_timer(Timer::Period, self.config.period * self.slowness);
        let Some(target) = self.next_target(ctx) else { return };
        let probe = Probe { origin: self.id, period: self.period, target };
        let incarnation = self.list[&target].incarnation;
        let stretches_all = self.mechanisms.health_stretches == Stretches::PeriodAndTimeout;
        let usual_end =
            (self.slowness > 1 && !stretches_all).then(|| ctx.now() + self.config.period);
        self.pending = Some(Pending { probe, incarnation, silent: None, tcp: None, usual_end });
        self.send(target, Body::Ping(probe), ctx);
        let timeout =
            if self.has(Bug::TimeoutIsPeriod) { self.config.period } else { self.config.timeout };
        ctx.set_timer(Timer::Ping, timeout * if stretches_all { self.slowness } else { 1 });
    }

    fn next_target(&mut self, ctx: &mut Context<Self>) -> Option<NodeId> {
        if self.config.targets == Targets::Random || self.has(Bug::ShuffleEachPeriod) {
            self.round.clear();
        }
        while let Some(member) = self.round.pop() {
            if self.list[&member].status < Status::Dead {
                return Some(member);
            }
        }
        self.round = ctx.rng().choose(&self.peers(), usize::MAX);
        self.round.pop()
    }

    pub(super) fn ask_relays(&mut self, ctx: &mut Context<Self>) {
        let Some(mut pending) = self.pending.take() else { return };
        let mut others = self.peers();
        others.retain(|member| *member != pending.probe.target);
        let wanted = if self.has(Bug::NoIndirectProbe) { 0 } else { self.config.relays };
        for relay in ctx.rng().choose(&others, wanted as usize) {
            self.send(relay, Body::PingReq(pending.probe), ctx);
            pending.silent.get_or_insert_default().push(relay);
        }
        self.pending = Some(pending);
        self.connect(ctx);
    }

    pub(super) fn on_ping_req(&mut self, probe: Probe, ctx: &mut Context<Self>) {
        self.send(probe.target, Body::Ping(probe), ctx);
        if self.has(Bug::RelayAlwaysAcks) {
            self.send(probe.origin, Body::Ack(probe), ctx);
        }
        if self.config.lifeguard {
            // An early nack arrives before the origin's period ends.
            let left = self.config.timeout.min(self.config.period - self.config.timeout);
            self.relayed.insert(probe.origin, probe);
            let wait = if self.mechanisms.early_nacks {
                Span(left.0 / 5 * 4)
            } else {
                self.config.timeout
            };
            ctx.set_timer(Timer::Relay(probe.origin), wait);
        }
    }

    pub(super) fn on_relay_timeout(&mut self, origin: NodeId, ctx: &mut Context<Self>) {
        if let Some(probe) = self.relayed.remove(&origin) {
            self.send(origin, Body::Nack(probe), ctx);
        }
    }

    pub(super) fn on_ack(&mut self, probe: Probe, ctx: &mut Context<Self>) {
        if probe.origin != self.id {
            self.relayed.retain(|_, relayed| *relayed != probe);
            self.send(probe.origin, Body::Ack(probe), ctx);
        } else if let Some(pending) = self.pending.as_ref().filter(|pending| pending.probe == probe)
        {
            if let Some(end) = pending.usual_end {
                ctx.set_timer(Timer::Period, end.since(ctx.now()));
            }
            self.succeed(ctx);
        }
    }

    /// The target of the pending probe has answered.
    pub(super) fn succeed(&mut self, ctx: &mut Context<Self>) {
        if !self.has(Bug::AckNotRecorded) {
            self.pending = None;
        }
        self.slowness = (self.slowness - 1).max(1);
        ctx.cancel_timer(Timer::Ping);
    }

    pub(super) fn on_nack(&mut self, relay: NodeId, answered: Probe) {
        if let Some(Pending { probe, silent: Some(silent), .. }) = &mut self.pending
            && *probe == answered
        {
            silent.retain(|other| *other != relay);
        }
    }

    fn accuse(&mut self, failed: Pending, ctx: &mut Context<Self>) {
        // If the relays are silent too, the problem is probably here.
        self.doubt_own_health(failed.silent.map_or(1, |silent| silent.len() as u64));
        let at_once = self.config.suspicion == 0 || self.has(Bug::SuspectIsDead);
        let status = if at_once { Status::Dead } else { Status::Suspect };
        let belief = Belief { incarnation: failed.incarnation, status };
        self.learn(Update { member: failed.probe.target, belief, source: self.id }, ctx);
    }

    pub(super) fn doubt_own_health(&mut self, signs: u64) {
        if self.config.lifeguard {
            self.slowness = (self.slowness + signs).min(SLOWEST);
        }
    }
}
