//! Choreography: each service runs its step when it receives the event of the previous step.
//!
//! The event of a completed step goes to the service of the next step. The event of the last step goes to the
//! service of the first step, which answers the client. If a step is declined, its event goes to the service
//! of the previous step. That service undoes its step and sends an event to the service before it.
//!
//! **The watchdog.** An event can be lost only by becoming a dead letter, but a saga may still hang. The
//! first service therefore asks about sagas that take too long. This inquiry follows the saga from step to
//! step:
//!
//! - A service that has handled its step sends the saga's dead letters again and forwards the inquiry.
//! - A service that has not heard of the saga declines its step, if the step may be declined. Its fence row
//!   makes this final. The earlier steps can then be undone safely, even if the missing event still arrives.
//! - After the pivot, no step may be declined. The event that is sent again completes the saga.

use super::bugs::Bug;
use super::host::Row;
use super::message::{Event, Message, Order, SagaId, Verdict};
use super::record::{Act, Record, SagaEnding, What};
use super::steps::{Sagas, Why, point_of_no_return};
use super::{Saga, Timer, number, words};
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, Request, Time, VecSet, narrate};
use std::collections::BTreeMap;

/// A saga whose first step was handled at this node.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Begun<S: Sagas> {
    op: S::Op,
    /// Time of the watchdog's last check.
    watched: Time,
    pub outcome: Option<SagaEnding>,
}

/// The sagas that started at a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Origin<S: Sagas> {
    pub sagas: BTreeMap<SagaId, Begun<S>>,
    /// The sagas that have not ended.
    pub open: VecSet<SagaId>,
    is_armed: bool,
}

impl<S: Sagas> Saga<S> {
    /// Starts a saga with its first step when a client requests it. A repeated request is answered from the
    /// table.
    pub(super) fn begin_by_first_step(&mut self, request: &Request<S>, ctx: &mut Context<Self>) {
        // Only the service of the first step starts a saga.
        let saga = request.id;
        let op = request.op.clone();
        let steps = S::steps(&op, self.layout.services);
        let first = self.layout.owner(&steps, 1);
        if first != self.id {
            return ctx.refuse(saga, Some(first));
        }

        // Run the step of a repeated request again if the scenario's design is weak: a step that is not idempotent,
        // or that accepts late requests, does not recognise the repetition.
        let is_repeated = self.origin.sagas.contains_key(&saga);
        let is_weak = self.design.step(1).is_some_and(|step| !step.idempotent || step.accepts_late);
        if is_repeated && is_weak {
            self.try_step(&Order { saga, op: op.clone(), step: 1, key: 0 }, ctx);
            self.publish(ctx);
        }

        // Start no saga twice. If it has already ended, repeat its answer.
        match self.origin.sagas.get(&saga) {
            Some(Begun { outcome: Some(outcome), .. }) => {
                return self.answer_again(saga, &op, *outcome, ctx);
            }
            Some(_) => return,
            None => {}
        }

        // Run the first step. If it cannot run yet, refuse the request, and stop waiting for a lock: the client may
        // never try again.
        let order = Order { saga, op, step: 1, key: 0 };
        let verdict = self.try_step(&order, ctx);
        if verdict == Verdict::NotNow {
            self.stop_waiting(saga, ctx);
            return ctx.refuse(saga, None);
        }

        // Send the step's event, which continues the saga, and start the watchdog in case the saga hangs.
        self.record_start(saga, &order.op, ctx.now());
        self.publish(ctx);
        self.watch(ctx);
    }

    /// Records that a saga has started. Any transaction for its first step starts it.
    pub(super) fn record_start(&mut self, saga: SagaId, op: &S::Op, now: Time) {
        if self.origin.sagas.contains_key(&saga) {
            return;
        }
        self.origin.sagas.insert(saga, Begun { op: op.clone(), watched: now, outcome: None });
        self.origin.open.insert(saga);
    }

    /// Handles an event. The service acknowledges it only after it has handled it.
    pub(super) fn on_event(&mut self, from: NodeId, event: &Event<S>, ctx: &mut Context<Self>) {
        let number = event.number;
        let early = self.bugs.on(Bug::OffsetCommitBeforeProcessing);
        if early {
            ctx.send(from, Message::Ack { number });
        }
        let verdict = self.handle_event(event, ctx);
        self.publish(ctx);
        if verdict != Verdict::NotNow && !early {
            ctx.send(from, Message::Ack { number });
        }
    }

    /// Runs the next step or compensation that follows from an event, or ends the saga.
    fn handle_event(&mut self, event: &Event<S>, ctx: &mut Context<Self>) -> Verdict {
        let last = S::steps(&event.op, self.layout.services).len() as u32;
        let order = |step| Order { saga: event.saga, op: event.op.clone(), step, key: 0 };
        match event.what {
            // After a step, the saga moves forward.
            What::Done if event.step == last => {
                self.conclude_here(event.saga, SagaEnding::Completed, ctx);
                Verdict::Done
            }
            What::Done => self.try_step(&order(event.step + 1), ctx),

            // After a refusal or a compensation, it moves backward.
            What::Failed(cause) | What::Undone(cause) if event.step == 1 => {
                self.conclude_here(event.saga, SagaEnding::Rejected(cause), ctx);
                Verdict::Done
            }
            What::Failed(cause) | What::Undone(cause) => {
                self.undo_step(&order(event.step - 1), cause, ctx)
            }
        }
    }

    /// Ends a saga that started at this node, and answers the client.
    fn conclude_here(&mut self, saga: SagaId, outcome: SagaEnding, ctx: &mut Context<Self>) {
        let Some(op) = self.record_outcome(saga, outcome) else { return };
        ctx.append(Record::Over { saga, outcome });
        ctx.sync();
        self.claim_outcome(saga, outcome, ctx);
        ctx.reply(saga, reply_of::<S>(&op, outcome));
        if outcome == SagaEnding::Completed {
            self.free(saga, &op, ctx);
        }
    }

    /// Records the outcome of a saga. Returns its operation if it had not ended before.
    pub(super) fn record_outcome(&mut self, saga: SagaId, outcome: SagaEnding) -> Option<S::Op> {
        let begun = self.origin.sagas.get_mut(&saga)?;
        self.origin.open.remove(&saga).then(|| {
            begun.outcome = Some(outcome);
            begun.op.clone()
        })
    }

    /// Reports the outcome of a saga to observers, and reports it again after each restart.
    pub(super) fn claim_outcome(&self, saga: SagaId, outcome: SagaEnding, ctx: &mut Context<Self>) {
        let transaction = number(saga);
        let commits = outcome == SagaEnding::Completed;
        ctx.claim(Fact::Concludes { transaction, commits });
        ctx.claim(Fact::Ends { transaction });
    }

    /// Repeats the answer to a request that was answered before.
    pub(super) fn answer_again(
        &self,
        saga: SagaId,
        op: &S::Op,
        outcome: SagaEnding,
        ctx: &mut Context<Self>,
    ) {
        let client = saga.client.index() as u32;
        let number = saga.number;
        ctx.claim(Fact::Deduplicates { client, number });
        ctx.reply(saga, reply_of::<S>(op, outcome));
    }

    /// Sets the watchdog timer if there are open sagas.
    pub(super) fn watch(&mut self, ctx: &mut Context<Self>) {
        if self.origin.open.is_empty()
            || self.origin.is_armed
            || self.bugs.on(Bug::ChoreoMissedEventNoTimeout)
        {
            return;
        }
        self.origin.is_armed = true;
        ctx.set_timer(Timer::Watch, self.config.watch_every());
    }

    /// Asks about sagas that take too long.
    pub(super) fn inquire_about_slow_sagas(&mut self, ctx: &mut Context<Self>) {
        self.origin.is_armed = false;
        let now = ctx.now();
        let patience = self.config.watchdog;
        let mut late = Vec::new();
        for saga in &self.origin.open {
            let Some(begun) = self.origin.sagas.get_mut(saga) else { continue };
            if now.since(begun.watched) >= patience {
                begun.watched = now;
                late.push(Order { saga: *saga, op: begun.op.clone(), step: 1, key: 0 });
            }
        }
        for order in &late {
            self.on_inquiry(order, ctx);
        }
        self.watch(ctx);
    }

    /// Handles the watchdog's inquiry about a step.
    pub(super) fn on_inquiry(&mut self, order: &Order<S>, ctx: &mut Context<Self>) {
        let steps = S::steps(&order.op, self.layout.services);
        match self.host.fence.get(&(order.saga, order.step, 0)) {
            // A step after the pivot may not be declined, so it waits for its event.
            None if order.step > point_of_no_return(&steps) => {}
            None => {
                narrate!(
                    ctx,
                    Refusal,
                    "gives up {}, because its event has not arrived in time",
                    words::step(order.saga, order.step)
                );
                self.commit(order, Act::Decline(Why::Late), ctx);
                self.publish(ctx);
            }
            // The step was handled here, so the saga may hang at this service's event or at a later step.
            Some(row) => {
                let goes_on = *row == Row::Tried && (order.step as usize) < steps.len();
                self.resend_dead_letters(order.saga, ctx);
                if goes_on {
                    let next = Order { step: order.step + 1, ..order.clone() };
                    ctx.send(self.layout.owner(&steps, next.step), Message::Inquiry(next));
                }
            }
        }
    }
}

/// The reply to the client for an outcome.
pub(super) fn reply_of<S: Sagas>(op: &S::Op, outcome: SagaEnding) -> S::Reply {
    match outcome {
        SagaEnding::Completed => S::completed(op),
        SagaEnding::Rejected(cause) => S::rejected(op, cause.step, cause.why),
    }
}
