//! The transactional outbox, and the relay that sends its events.
//!
//! A transaction writes its event to the outbox as part of the same record, so neither exists without the
//! other. The relay sends the event to the service that needs it, and repeats this until the service has
//! acknowledged it (**at-least-once delivery**). Events about the same item reach a service in order: each
//! one is sent after the previous one was acknowledged (**first in, first out for each key**). There is no
//! message broker. Each outbox acts as its own topic, and its relay delivers the events.
//!
//! An event that was sent too often becomes a **dead letter**. It no longer delays the events after it. It is
//! sent again when the watchdog asks about its saga.

use super::bugs::Bug;
use super::message::{Event, Message};
use super::record::{Act, Cause, Lacks, Local, Record, What};
use super::steps::Sagas;
use super::{Saga, SagaId, Timer, words};
use serde::Serialize;
use sim_core::{Context, Fact, NodeId, Time, VecMap, VecSet, narrate};

/// An event that is not acknowledged.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Row<S: Sagas> {
    pub to: NodeId,
    /// The item that it is about.
    pub key: u64,
    event: Event<S>,
    /// Number of times that it was sent.
    pub sent: u32,
    /// When it was last sent.
    pub last: Time,
}

/// The unacknowledged events of a node, by number.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Outbox<S: Sagas> {
    pub rows: VecMap<u64, Row<S>>,
    pub dead: VecMap<u64, Row<S>>,
    is_armed: bool,
}

impl<S: Sagas> Outbox<S> {
    /// The first event of each key for each service. Only these may be sent now.
    fn heads(&self) -> Vec<u64> {
        let mut seen = VecSet::new();
        let first = |(_, row): &(&u64, &Row<S>)| seen.insert((row.to, row.key));
        self.rows.iter().filter(first).map(|(number, _)| *number).collect()
    }
}

impl<S: Sagas> Saga<S> {
    /// Adds the event of a transaction to the outbox. After a completed step, it goes to the service of the
    /// next step. After a declined or undone step, it goes to the service of the previous one. At the end of
    /// the saga, it goes to the first service.
    pub(super) fn add_event(&mut self, local: &Local<S>, now: Time) {
        let Local { number, saga, op, step, act, .. } = local;
        let steps = S::steps(op, self.layout.services);
        let (what, towards) = match *act {
            Act::Do if *step as usize == steps.len() => (What::Done, 1),
            Act::Do => (What::Done, step + 1),
            Act::Decline(why) => {
                (What::Failed(Cause { step: *step, why }), step.saturating_sub(1).max(1))
            }
            Act::Undo(cause) | Act::Skip(cause) => {
                (What::Undone(cause), step.saturating_sub(1).max(1))
            }
        };

        let event = Event { number: *number, saga: *saga, op: op.clone(), step: *step, what };
        let to = self.layout.owner(&steps, towards);
        let key = S::aggregate(op, *step);
        self.outbox.rows.insert(*number, Row { to, key, event, sent: 0, last: now });
    }

    /// Sends the events that are ready and were not sent yet.
    pub(super) fn publish(&mut self, ctx: &mut Context<Self>) {
        let ready: Vec<u64> = match self.bugs.on(Bug::OutboxParallelRelay) {
            true => self.outbox.rows.keys().copied().collect(),
            false => self.outbox.heads(),
        };
        for number in ready {
            if let Some(row) = self.outbox.rows.get_mut(&number).filter(|row| row.sent == 0) {
                (row.sent, row.last) = (1, ctx.now());
                ctx.send(row.to, Message::Event(row.event.clone()));
            }
        }

        if !self.outbox.rows.is_empty() && !self.outbox.is_armed {
            self.outbox.is_armed = true;
            ctx.set_timer(Timer::Relay, self.config.redelivery);
        }
    }

    /// Sends unacknowledged events again, and turns those that were sent too often into dead letters.
    pub(super) fn redeliver(&mut self, ctx: &mut Context<Self>) {
        self.outbox.is_armed = false;
        let now = ctx.now();
        let max_deliveries = self.config.deliveries;

        // Look only at the first event of each key, because the later ones wait for it.
        for number in self.outbox.heads() {
            let Some(row) = self.outbox.rows.get_mut(&number) else { continue };
            if row.sent == 0 || now.since(row.last) < self.config.redelivery {
                continue;
            }

            // Drop the event if the scenario limits the retries of the step that it triggers, and they are used up.
            let next_step =
                if row.event.what == What::Done { row.event.step + 1 } else { row.event.step - 1 };
            if self.design.is_exhausted(next_step, row.sent.into()) {
                narrate!(
                    ctx,
                    Refusal,
                    "discards the event of {}, because no attempt is left",
                    words::step(row.event.saga, row.event.step)
                );
                self.forget_event(number);
                ctx.append(Record::Published { number });
                continue;
            }

            // Set it aside after too many deliveries. Zero means no limit.
            if max_deliveries > 0 && row.sent >= max_deliveries {
                self.make_dead_letter(number, ctx);
                continue;
            }

            narrate!(
                ctx,
                Routine,
                "sends the event of {} again",
                words::step(row.event.saga, row.event.step)
            );
            row.sent += 1;
            row.last = now;
            ctx.send(row.to, Message::Event(row.event.clone()));
        }
        self.publish(ctx);
    }

    fn make_dead_letter(&mut self, number: u64, ctx: &mut Context<Self>) {
        if let Some(row) = self.outbox.rows.remove(&number) {
            ctx.append(Record::Dead { number });
            ctx.sync();
            let transaction = super::number(row.event.saga);
            ctx.claim(Fact::DeadLetters { transaction, local: number });
            self.outbox.dead.insert(number, row);
        }
    }

    /// A service has acknowledged an event.
    pub(super) fn on_ack(&mut self, number: u64, ctx: &mut Context<Self>) {
        if self.forget_event(number) {
            ctx.append(Record::Published { number });
        }
        self.publish(ctx);
    }

    /// Removes an acknowledged event. Returns whether it was still open.
    pub(super) fn forget_event(&mut self, number: u64) -> bool {
        let dead = self.outbox.dead.remove(&number);
        if self.bugs.on(Bug::OutboxGapSkip) {
            // The relay only remembers the highest number that it has sent.
            self.outbox.rows = self.outbox.rows.split_off(&(number + 1));
            return true;
        }
        let Some(row) = self.outbox.rows.remove(&number).or(dead) else { return false };
        if self.bugs.on(Bug::TerminalRedeliveryReruns) {
            self.host.fence.remove(&(row.event.saga, row.event.step, 0));
        }
        true
    }

    /// Replays from disk that an event became a dead letter; see [`make_dead_letter`](Self::make_dead_letter).
    pub(super) fn restore_dead_letter(&mut self, number: u64, ctx: &mut Context<Self>) {
        if let Some(row) = self.outbox.rows.remove(&number) {
            let transaction = super::number(row.event.saga);
            ctx.claim(Fact::DeadLetters { transaction, local: number });
            self.outbox.dead.insert(number, row);
        }
    }

    /// Sends the dead letters of a saga again.
    pub(super) fn resend_dead_letters(&mut self, saga: SagaId, ctx: &mut Context<Self>) {
        let of_saga = |row: &Row<S>| row.event.saga == saga;
        let numbers: Vec<u64> =
            self.outbox.dead.iter().filter(|(_, row)| of_saga(row)).map(|(n, _)| *n).collect();
        for number in numbers {
            if let Some(row) = self.outbox.dead.remove(&number) {
                self.outbox.rows.insert(number, Row { sent: 0, ..row });
            }
        }
        self.publish(ctx);
    }

    /// Restores the event of a transaction after a restart.
    pub(super) fn restore_event(&mut self, local: &Local<S>, now: Time) {
        if local.lacks != Lacks::Outbox {
            self.add_event(local, now);
        }
    }
}
