//! A candidate asks for the lease. While it has it, it leads, renews the lease, and writes to the storage.

use super::bugs::Bug;
use super::{Config, GRANTOR, Message, Node, Timer};
use crate::resources::LOCK;
use serde::Serialize;
use sim_core::{Context, Fact, Span, Time};

/// A candidate.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Candidate {
    pub(super) config: Config,
    /// Its epoch, while it believes that it leads.
    pub(super) leads: Option<u64>,
    lapses: Time,
}

impl Candidate {
    pub(super) fn new(config: &Config, ctx: &mut Context<Node>) -> Candidate {
        let first = ctx.rng().within(Span::ZERO, config.retry);
        ctx.set_timer(Timer::Ask, first);
        Candidate { config: config.clone(), leads: None, lapses: Time::ZERO }
    }

    /// The grantor's time started after the request was sent, so the leader counts from then.
    pub(super) fn on_granted(
        &mut self,
        epoch: u64,
        asked: Time,
        deadline: Time,
        ctx: &mut Context<Node>,
    ) {
        let start = if self.config.has(Bug::ExpiryFromAck) { ctx.now() } else { asked };
        let lapses = match self.config.has(Bug::AbsoluteDeadline) {
            true => ctx.now() + deadline.since(ctx.wall()),
            false => start + self.config.reliable(),
        };
        if lapses <= ctx.now().max(self.lapses) {
            return;
        }

        self.lapses = lapses;
        ctx.set_timer(Timer::Lapse, lapses - ctx.now());
        ctx.set_timer(Timer::Ask, (asked + Span(self.config.lease.0 / 3)).since(ctx.now()));

        // A grant with a new epoch starts a new term.
        if self.leads != Some(epoch) {
            self.step_down(ctx);
            self.leads = Some(epoch);
            ctx.claim(Fact::Leads { epoch });
            ctx.claim(Fact::Enters { lock: LOCK, token: epoch });
            self.work(ctx);
        }
    }

    pub(super) fn on_timer(&mut self, timer: Timer, ctx: &mut Context<Node>) {
        match (timer, self.leads) {
            (Timer::Ask, _) => {
                ctx.send(GRANTOR, Message::Acquire(ctx.now()));
                if !self.config.has(Bug::AsksOnce) {
                    ctx.set_timer(Timer::Ask, self.config.retry);
                }
            }
            // A check of the lease here would not help: the process could pause right after it.
            (Timer::Work, Some(epoch)) => {
                ctx.send(GRANTOR, Message::Write(epoch));
                self.work(ctx);
            }
            (Timer::Work, None) | (Timer::Switch, _) => {}
            (Timer::Lapse, _) => self.step_down(ctx),
        }
    }

    fn work(&self, ctx: &mut Context<Node>) {
        let work = self.config.work.draw(ctx.rng());
        ctx.set_timer(Timer::Work, work);
    }

    fn step_down(&mut self, ctx: &mut Context<Node>) {
        if let Some(epoch) = self.leads.take() {
            ctx.claim(Fact::Leaves { lock: LOCK, token: epoch });
            ctx.claim(Fact::Follows { epoch });
        }
    }
}
