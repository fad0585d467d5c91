//! What orchestrators, services and the store must do when a message or a timer arrives.

use crate::saga::orchestrator::{Orchestrator, Stage};
use crate::saga::steps::point_of_no_return;
use crate::saga::{Message, Record, Row, Saga, SagaId, Sagas, Timer, Verdict};
use common::conduct::{self, Due, must};
use sim_core::{Cause, NodeId, Time, VecMap, VecSet};

type Turn<'a, S> = conduct::Turn<'a, Saga<S>>;

/// An orchestrator before its step.
#[derive(Default)]
pub struct Duties {
    was_active: bool,
    /// The open sagas, each with its number of log entries, and since when it has them.
    open: VecMap<SagaId, (u32, Time)>,
}

impl<S: Sagas> conduct::Duties<Saga<S>> for Duties {
    fn check(&mut self, turn: &Turn<'_, S>) -> Due {
        let node = turn.node;

        // A node may lose only records that make it repeat a message.
        let is_forced =
            |record: &Record<S>| !matches!(record, Record::Published { .. } | Record::Freed { .. });
        must("sync before it sent a message", turn.forces(&is_forced))?;

        if let Cause::Message { from, message } = *turn.cause {
            serve(from, message, turn)?;
        }

        // In a choreography, the first service answers for the sagas that it has started.
        let is_unanswered = |record: &Record<S>| matches!(record, Record::Over { saga, .. } if !turn.replies(*saga));
        must("answer the client", !turn.records().any(is_unanswered))?;
        must("watch its open sagas", node.origin.open.is_empty() || turn.awaits(Timer::Watch))?;

        release_locks(turn)?;
        relay(turn)?;
        match &node.orchestrator {
            Some(orchestrator) => self.orchestrate(orchestrator, turn),
            None => Ok(()),
        }
    }
}

/// A node must ask for the release of a completed saga's locks until all hosts have confirmed it.
fn release_locks<S: Sagas>(turn: &Turn<'_, S>) -> Due {
    let node = turn.node;
    must(
        "time the release of locks",
        node.freeing.is_empty() || turn.keeps(Timer::Free, true, node.config.redelivery),
    )?;

    if matches!(turn.cause, Cause::Boot | Cause::Timer(Timer::Free)) {
        for (&saga, hosts) in &node.freeing {
            must(
                "ask for the release of locks",
                hosts.iter().all(|to| turn.sends(*to, &|sent| *sent == Message::Release { saga })),
            )?;
        }
    }
    Ok(())
}

/// Checks how a service or the store reacts to a message.
fn serve<S: Sagas>(from: NodeId, message: &Message<S>, turn: &Turn<'_, S>) -> Due {
    let node = turn.node;
    let answers = |is_right: &dyn Fn(&Message<S>) -> bool| {
        must("answer as its state says", turn.sends(from, is_right))
    };

    match (message, &node.store) {
        // A service answers every request.
        (Message::Command(_) | Message::Compensate(_) | Message::Query { .. }, _) => {
            answers(&|_| true)
        }
        (Message::Release { saga }, _) => answers(&|_| node.marks().all(|holder| holder != *saga)),

        // An event that led to a transaction is acknowledged, and then leaves its sender's outbox.
        (Message::Event(event), _) if turn.records().next().is_some() => {
            turn.must_send("answer as its state says", from, &Message::Ack { number: event.number })
        }
        (Message::Ack { number }, _) => must(
            "remove the event",
            !node.outbox.rows.contains_key(number) && !node.outbox.dead.contains_key(number),
        ),

        // The watchdog's inquiry ends a saga that has not reached this step, and otherwise follows the saga.
        (Message::Inquiry(order), _) => {
            let steps = S::steps(&order.op, node.layout.services);
            let row = node.host.fence.get(&(order.saga, order.step, 0));
            must(
                "decline a step that has not run",
                row.is_some() || order.step > point_of_no_return(&steps),
            )?;
            let goes_on = row == Some(&Row::Tried) && (order.step as usize) < steps.len();
            must(
                "forward the inquiry",
                !goes_on
                    || turn.sends(node.layout.owner(&steps, order.step + 1), &|sent| {
                        matches!(sent, Message::Inquiry(_))
                    }),
            )
        }

        // The store grants an epoch with its whole log, and accepts entries only in the newest epoch.
        (&Message::Acquire { epoch, life }, Some(store)) => {
            let holds = (store.epoch, store.holder) == (epoch, Some((from, life)));
            answers(&|sent| match sent {
                Message::Acquired { log, .. } => {
                    holds && log.iter().map(|(saga, entries)| (saga, entries)).eq(&store.log)
                }
                _ => !holds && store.epoch >= epoch,
            })
        }
        (Message::Append { epoch, .. }, Some(store)) => {
            answers(&|sent| matches!(sent, Message::Appended { .. }) == (*epoch == store.epoch))
        }
        _ => Ok(()),
    }
}

/// The relay must send the oldest event for each receiver and key, and repeat it in time.
fn relay<S: Sagas>(turn: &Turn<'_, S>) -> Due {
    let rows = &turn.node.outbox.rows;
    let wait = turn.node.config.redelivery;
    must("time its outbox", rows.is_empty() || turn.keeps(Timer::Relay, true, wait))?;

    // An event that follows a new dead letter may have been sent before, and then waits for the next round.
    let is_due =
        matches!(turn.cause, Cause::Timer(Timer::Relay)) && turn.records().next().is_none();
    let mut busy = VecSet::new();
    // The oldest events stand for all, so that a long outbox does not slow down each step.
    for row in rows.values().take(8).filter(|row| busy.insert((row.to, row.key))) {
        must(
            "send the next event of its outbox",
            row.sent > 0 && !(is_due && row.last + wait <= turn.now()),
        )?;
    }
    Ok(())
}

impl Duties {
    /// Checks one step of an orchestrator.
    fn orchestrate<S: Sagas>(&mut self, own: &Orchestrator<S>, turn: &Turn<'_, S>) -> Due {
        // Each timer runs in the role that needs it. Only fail-over has heartbeats.
        let config = &turn.node.config;
        if turn.node.layout.store().is_some() {
            must(
                "time its heartbeats",
                turn.keeps(Timer::Heartbeat, own.is_active, config.heartbeat),
            )?;
            must(
                "wait for `takeover` exactly while it stands by",
                turn.keeps(Timer::Takeover, !own.is_active, config.takeover),
            )?;
        }
        must(
            "time its open sagas",
            own.open.is_empty() || turn.keeps(Timer::Resend, true, config.resend),
        )?;

        let has_new_role = std::mem::replace(&mut self.was_active, own.is_active) != own.is_active;
        if has_new_role {
            self.open.clear();
        }

        // A new role and the timer concern all open sagas. A request or a message concerns one.
        match *turn.cause {
            Cause::Message { message: Message::Acquired { life, .. }, .. } if *life != own.life => {
                must("ignore a grant from before its restart", !has_new_role)
            }
            _ if has_new_role || matches!(turn.cause, Cause::Timer(Timer::Resend)) => {
                own.open.iter().try_for_each(|saga| self.advance(*saga, own, turn))
            }
            Cause::Request(request) => self.advance(request.id, own, turn),
            Cause::Message { message, .. } => self.receive(message, own, turn),
            _ => Ok(()),
        }
    }

    /// Checks how an orchestrator reacts to a message.
    fn receive<S: Sagas>(
        &mut self,
        message: &Message<S>,
        own: &Orchestrator<S>,
        turn: &Turn<'_, S>,
    ) -> Due {
        let (saga, answered) = match *message {
            // A service's final answer ends a stage of its saga.
            Message::Reply { saga, step, verdict } if verdict != Verdict::NotNow => {
                (saga, Some(Stage::Doing(step)))
            }
            Message::Compensated { saga, step, verdict } if verdict != Verdict::NotNow => {
                (saga, Some(Stage::Undoing(step)))
            }

            // The store's confirmation counts only for the entry for which the saga waits.
            Message::Appended { epoch, saga, at } => {
                let before = self.open.get(&saga).map_or(0, |(entries, _)| *entries);
                let now = own.sagas.get(&saga).map_or(0, |progress| progress.entries);
                let is_awaited = (epoch, at) == (own.epoch, before);
                must(
                    "continue exactly when its entry is in the log",
                    !self.open.contains_key(&saga) || is_awaited == (now > before),
                )?;
                (saga, None)
            }

            // These messages concern the orchestrator's role, and no saga.
            Message::Fenced { epoch, holder } => {
                let is_vacant = !own.is_active && (epoch, holder) == (own.epoch, Some(turn.me));
                must("replace its own earlier epoch", !is_vacant || own.wanted.is_some())?;
                return must("adopt the newer epoch", own.epoch >= epoch);
            }
            Message::Heartbeat { epoch } if epoch >= own.epoch => {
                return must("stand by", turn.sets(Timer::Takeover).is_some());
            }
            _ => return Ok(()),
        };

        // The saga has left the stage that was answered, or waits for the store.
        let progress = own.sagas.get(&saga);
        must(
            "log the answer",
            progress.is_none_or(|saga| saga.pending.is_some() || Some(saga.stage) != answered),
        )?;
        self.advance(saga, own, turn)
    }

    /// A saga needs a message after each new log entry, and after each `resend` without one.
    fn advance<S: Sagas>(&mut self, id: SagaId, own: &Orchestrator<S>, turn: &Turn<'_, S>) -> Due {
        let Some(progress) = own.sagas.get(&id) else { return Ok(()) };
        let config = &turn.node.config;
        let now = turn.now();

        // A saga that has just ended, or whose client asks again, needs an answer.
        if let Stage::Over(_) = progress.stage {
            let is_asked =
                self.open.remove(&id).is_some() || matches!(turn.cause, Cause::Request(_));
            return must("answer the client", !is_asked || turn.replies(id));
        }

        // After a new entry, the saga needs its next request.
        let unchanged = self.open.get(&id).filter(|(entries, _)| *entries == progress.entries);
        let Some((_, since)) = unchanged else {
            self.open.insert(id, (progress.entries, now));
            let continues = |sent: &Message<S>| match sent {
                Message::Command(order) | Message::Compensate(order) => order.saga == id,
                _ => matches!(sent, Message::Append { saga, .. } if *saga == id),
            };
            return must("continue a saga", turn.peers().any(|to| turn.sends(to, &continues)));
        };

        // Without a new entry, only the timer has duties: it repeats the request, or gives up a step up to the pivot.
        if !matches!(turn.cause, Cause::Timer(_)) {
            return Ok(());
        }

        must("repeat a request after `resend`", now < progress.asked + config.resend)?;
        let is_late = progress.asked == now
            && progress.pending.is_none()
            && now >= *since + config.step_timeout;
        let pivot = || point_of_no_return(&S::steps(&progress.op, turn.node.layout.services));
        must(
            "undo a saga after `step-timeout`",
            !matches!(progress.stage, Stage::Doing(step) if is_late && step <= pivot()),
        )
    }
}
