//! How a node joins the group through a seed member, and how it leaves.
//!
//! In a group with changes, incarnation numbers start at 1, as in memberlist. [`Belief::UNKNOWN`] then stands for a
//! node of which a member has never heard, and each update overrides it.

use super::bugs::Bug;
use super::churn::Churn;
use super::message::{Belief, Body, Status, Timer, Update};
use super::{Config, Swim};
use serde::Serialize;
use sim_core::{Context, NodeId, Span, SpanRange, Time};

const FIRST: Belief = Belief { incarnation: 1, status: Status::Alive };

/// Where a node stands in relation to the group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(super) enum Phase {
    /// It sends nothing, and ignores all messages.
    Outside,
    /// It acts as a member, but its seed has not answered yet. None if the cluster has no such seed.
    Joining(Option<NodeId>),
    #[default]
    Member,
    /// It has announced that it leaves, and still gossips and answers.
    Leaving,
}

/// What the operator has planned for a node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Agenda {
    /// The coming changes with the phases that they start, the next one last.
    coming: Vec<(SpanRange, Phase)>,
    retry_join: Span,
    leave_delay: Span,
}

impl Swim {
    /// Starts a node of a group with changes. After a restart, a change counts as done once its range has begun.
    pub(super) fn boot_with(config: &Config, churn: &Churn, ctx: &mut Context<Self>) -> Swim {
        // Split the changes into the last one that is done and those to come. The next one is last.
        let mut coming = Vec::new();
        let mut last_change = None;
        for change in churn.of(ctx.id()) {
            let phase = match change.join {
                Some(_) => Phase::Joining(churn.seed(change, ctx.nodes())),
                None => Phase::Leaving,
            };
            if Time::ZERO + change.at.from < ctx.now() {
                last_change = Some(phase);
            } else {
                coming.insert(0, (change.at, phase));
            }
        }

        // Build the first list. Founders, which are members from the start, know each other until their first change.
        // Any other node knows none.
        let is_founder = |node| churn.of(node).next().is_none_or(|first| first.leave.is_some());
        let is_in = last_change.is_none() && is_founder(ctx.id());
        let entry = |node| (node, if is_in && is_founder(node) { FIRST } else { Belief::UNKNOWN });
        let list = (0..ctx.nodes()).map(NodeId).map(entry).collect();
        let mut swim = Swim::new(ctx.id(), config, config.mechanisms, list);
        let Churn { retry_join, leave_delay, .. } = *churn;
        swim.agenda = Some(Agenda { coming, retry_join, leave_delay });

        // Join again after an earlier join, start as a founder, or stay outside. Then wait for the next change.
        match last_change {
            Some(Phase::Joining(seed)) => swim.enter(seed, ctx),
            _ if is_in => swim.start(ctx),
            _ => swim.phase = Phase::Outside,
        }
        swim.await_change(ctx);
        swim
    }

    /// Whether it will still join, leave or stop.
    pub(super) fn has_plans(&self) -> bool {
        let has_changes = self.agenda.as_ref().is_some_and(|agenda| !agenda.coming.is_empty());
        has_changes || self.phase == Phase::Leaving
    }

    fn await_change(&self, ctx: &mut Context<Self>) {
        if let Some((at, _)) = self.agenda.as_ref().and_then(|agenda| agenda.coming.last()) {
            let at = Time::ZERO + at.draw(ctx.rng());
            ctx.set_timer(Timer::Change, at.since(ctx.now()));
        }
    }

    pub(super) fn change(&mut self, ctx: &mut Context<Self>) {
        let Some(agenda) = &mut self.agenda else { return };
        match agenda.coming.pop() {
            Some((_, Phase::Joining(seed))) => self.enter(seed, ctx),
            _ => {
                ctx.set_timer(Timer::Stop, agenda.leave_delay);
                self.phase = Phase::Leaving;
                if !self.has(Bug::LeavesSilently) {
                    self.announce_leave(self.list[&self.id].incarnation, ctx);
                }
            }
        }
        self.await_change(ctx);
    }

    /// A joining node is a new process. It knows only its seed, and has forgotten its last incarnation number.
    fn enter(&mut self, seed: Option<NodeId>, ctx: &mut Context<Self>) {
        let list = self.list.keys().map(|node| (*node, Belief::UNKNOWN)).collect();
        let new = Swim::new(self.id, &self.config, self.mechanisms, list);
        let agenda = self.agenda.take();
        let joins = self.joins + 1;
        *self = Swim { agenda, joins, phase: Phase::Joining(seed), ..new };
        self.revive(self.id, FIRST.incarnation, ctx);
        self.start(ctx);
        ctx.set_timer(Timer::Join, Span::ZERO);
    }

    pub(super) fn ask_seed(&self, ctx: &mut Context<Self>) {
        if let (Phase::Joining(Some(seed)), Some(agenda)) = (self.phase, &self.agenda) {
            self.send_list(seed, Body::PushPull, ctx);
            if !self.has(Bug::JoinsOnce) {
                ctx.set_timer(Timer::Join, agenda.retry_join);
            }
        }
    }

    pub(super) fn announce_leave(&mut self, incarnation: u32, ctx: &mut Context<Self>) {
        let belief = Belief { incarnation, status: Status::Left };
        self.adopt(Update { member: self.id, belief, source: self.id }, ctx);
    }
}
