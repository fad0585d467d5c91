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
        let config = &turn.node.config;
        must(
            "sync before it sent a message",
            turn.forces(&|it| !matches!(it, Record::Published { .. } | Record::Freed { .. })),
        )?;
        if let Cause::Message { from, message } = *turn.cause {
            serve(from, message, turn)?;
        }
        must(
            "answer the client",
            turn.records()
                .all(|it| !matches!(it, Record::Over { saga, .. } if !turn.replies(*saga))),
        )?;
        must("watch its open sagas", node.origin.open.is_empty() || turn.awaits(Timer::Watch))?;
        must(
            "time the release of locks",
            node.freeing.is_empty() || turn.keeps(Timer::Free, true, config.redelivery),
        )?;
        if matches!(turn.cause, Cause::Boot | Cause::Timer(Timer::Free)) {
            for (&saga, hosts) in &node.freeing {
                must(
                    "ask for the release of locks",
                    hosts.iter().all(|to| turn.sends(*to, &|it| *it == Message::Release { saga })),
                )?;
            }
        }
        relay(turn)?;
        node.orchestrator
            .as_ref()
            .map_or(Ok(()), |orchestrator| self.orchestrate(orchestrator, turn))
    }
}

fn serve<S: Sagas>(from: NodeId, message: &Message<S>, turn: &Turn<'_, S>) -> Due {
    let node = turn.node;
    let answers = |is_it: &dyn Fn(&Message<S>) -> bool| {
        must("answer as its state says", turn.sends(from, is_it))
    };
    match (message, &node.store) {
        (Message::Command(_) | Message::Compensate(_) | Message::Query { .. }, _) => {
            answers(&|_| true)
        }
        (Message::Release { saga }, _) => answers(&|_| node.marks().all(|holder| holder != *saga)),
        (Message::Event(event), _) if turn.records().next().is_some() => {
            turn.must_send("answer as its state says", from, &Message::Ack { number: event.number })
        }
        (Message::Ack { number }, _) => must(
            "remove the event",
            !node.outbox.rows.contains_key(number) && !node.outbox.dead.contains_key(number),
        ),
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
                    || turn.sends(node.layout.owner(&steps, order.step + 1), &|it| {
                        matches!(it, Message::Inquiry(_))
                    }),
            )
        }
        (&Message::Acquire { epoch, life }, Some(store)) => {
            let holds = (store.epoch, store.holder) == (epoch, Some((from, life)));
            answers(&|it| match it {
                Message::Acquired { log, .. } => {
                    holds && log.iter().map(|(saga, entries)| (saga, entries)).eq(&store.log)
                }
                _ => !holds && store.epoch >= epoch,
            })
        }
        (Message::Append { epoch, .. }, Some(store)) => {
            answers(&|it| matches!(it, Message::Appended { .. }) == (*epoch == store.epoch))
        }
        _ => Ok(()),
    }
}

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
    fn orchestrate<S: Sagas>(&mut self, own: &Orchestrator<S>, turn: &Turn<'_, S>) -> Due {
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
        let is_new = std::mem::replace(&mut self.was_active, own.is_active) != own.is_active;
        if is_new {
            self.open.clear();
        }
        let message = match *turn.cause {
            Cause::Message { message: Message::Acquired { life, .. }, .. } if *life != own.life => {
                return must("ignore a grant from before its restart", !is_new);
            }
            _ if is_new => {
                return own.open.iter().try_for_each(|saga| self.advance(*saga, own, turn));
            }
            Cause::Timer(Timer::Resend) => {
                return own.open.iter().try_for_each(|saga| self.advance(*saga, own, turn));
            }
            Cause::Request(request) => return self.advance(request.id, own, turn),
            Cause::Message { message, .. } => message,
            _ => return Ok(()),
        };
        let (saga, answered) = match *message {
            Message::Reply { saga, step, verdict } if verdict != Verdict::NotNow => {
                (saga, Some(Stage::Doing(step)))
            }
            Message::Compensated { saga, step, verdict } if verdict != Verdict::NotNow => {
                (saga, Some(Stage::Undoing(step)))
            }
            Message::Appended { epoch, saga, at } => {
                let before = self.open.get(&saga).map_or(0, |it| it.0);
                let now = own.sagas.get(&saga).map_or(0, |it| it.entries);
                let is_awaited = (epoch, at) == (own.epoch, before);
                must(
                    "continue exactly when its entry is in the log",
                    !self.open.contains_key(&saga) || is_awaited == (now > before),
                )?;
                (saga, None)
            }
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
        must(
            "log the answer",
            own.sagas
                .get(&saga)
                .is_none_or(|it| it.pending.is_some() || Some(it.stage) != answered),
        )?;
        self.advance(saga, own, turn)
    }

    /// A saga needs a message after each new log entry, and after each `resend` without one.
    fn advance<S: Sagas>(&mut self, id: SagaId, own: &Orchestrator<S>, turn: &Turn<'_, S>) -> Due {
        let (Some(progress), config, now) = (own.sagas.get(&id), &turn.node.config, turn.now())
        else {
            return Ok(());
        };
        if let Stage::Over(_) = progress.stage {
            let is_asked =
                self.open.remove(&id).is_some() || matches!(turn.cause, Cause::Request(_));
            return must("answer the client", !is_asked || turn.replies(id));
        }
        let Some((_, since)) =
            self.open.get(&id).filter(|(entries, _)| *entries == progress.entries)
        else {
            self.open.insert(id, (progress.entries, now));
            let is_it = |it: &Message<S>| match it {
                Message::Command(order) | Message::Compensate(order) => order.saga == id,
                other => matches!(other, Message::Append { saga, .. } if *saga == id),
            };
            return must("continue a saga", turn.peers().any(|to| turn.sends(to, &is_it)));
        };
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
