//! What orchestrators, services and the store must do when a message or a timer arrives.

use crate::saga::orchestrator::{Orchestrator, Stage};
use crate::saga::steps::point_of_no_return;
use crate::saga::{Message, Order, Record, Row, Saga, SagaId, Sagas, Timer, Verdict};
use harness::conduct::{self, Due, must};
use sim_core::{Cause, NodeId, Time, VecMap, VecSet};

type Turn<'a, S> = conduct::Turn<'a, Saga<S>>;

/// An orchestrator before its step.
#[derive(Default)]
pub(crate) struct Duties {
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
    let duty = "answer as its state says";

    match (message, &node.store) {
        // A service answers every request. It confirms a release only when the saga holds no more locks.
        (Message::Command(_) | Message::Compensate(_) | Message::Query { .. }, _) => {
            must(duty, turn.sends(from, &|_| true))
        }
        (Message::Release { saga }, _) => {
            let is_released = node.marks().all(|holder| holder != *saga);
            must(duty, turn.sends(from, &|_| is_released))
        }

        // An event that led to a transaction is acknowledged, and then leaves its sender's outbox.
        (Message::Event(event), _) if turn.records().next().is_some() => {
            turn.must_send(duty, from, &Message::Ack { number: event.number })
        }
        (Message::Ack { number }, _) => {
            let outbox = &node.outbox;
            let is_kept = outbox.rows.contains_key(number) || outbox.dead.contains_key(number);
            must("remove the event", !is_kept)
        }
        (Message::Inquiry(order), _) => follow_inquiry(order, turn),

        // The store grants an epoch together with its whole log. It refuses only if it has reached that epoch already.
        (&Message::Acquire { epoch, life }, Some(store)) => {
            let is_granted = store.epoch == epoch && store.holder == Some((from, life));
            let is_right = |sent: &Message<S>| match sent {
                Message::Acquired { log, .. } => {
                    is_granted && log.iter().map(|(saga, entries)| (saga, entries)).eq(&store.log)
                }
                _ => !is_granted && store.epoch >= epoch,
            };
            must(duty, turn.sends(from, &is_right))
        }

        // The store confirms an entry exactly if it is of the newest epoch.
        (Message::Append { epoch, .. }, Some(store)) => {
            let is_newest = *epoch == store.epoch;
            let is_right =
                |sent: &Message<S>| matches!(sent, Message::Appended { .. }) == is_newest;
            must(duty, turn.sends(from, &is_right))
        }
        _ => Ok(()),
    }
}

/// Checks that the watchdog's inquiry ends a saga that has not reached this step, and otherwise follows the saga.
fn follow_inquiry<S: Sagas>(order: &Order<S>, turn: &Turn<'_, S>) -> Due {
    let node = turn.node;
    let steps = S::steps(&order.op, node.layout.services);
    let row = node.host.fence.get(&(order.saga, order.step, 0));
    let is_settled = row.is_some() || order.step > point_of_no_return(&steps);
    must("decline a step that has not run", is_settled)?;

    let goes_on = row == Some(&Row::Tried) && (order.step as usize) < steps.len();
    if !goes_on {
        return Ok(());
    }
    let next = node.layout.owner(&steps, order.step + 1);
    must("forward the inquiry", turn.sends(next, &|sent| matches!(sent, Message::Inquiry(_))))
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
        // Check the timers of fail-over, if there is a store: the active node sends heartbeats, and the other waits.
        let config = &turn.node.config;
        if turn.node.layout.store().is_some() {
            let times_heartbeats = turn.keeps(Timer::Heartbeat, own.is_active, config.heartbeat);
            must("time its heartbeats", times_heartbeats)?;
            let times_takeover = turn.keeps(Timer::Takeover, !own.is_active, config.takeover);
            must("wait for `takeover` exactly while it stands by", times_takeover)?;
        }

        let has_open_sagas = !own.open.is_empty();
        if has_open_sagas {
            must("time its open sagas", turn.keeps(Timer::Resend, has_open_sagas, config.resend))?;
        }

        // Forget the sagas when the node becomes active, or stops being so.
        let has_new_role = self.was_active != own.is_active;
        self.was_active = own.is_active;
        if has_new_role {
            self.open.clear();
        }

        // Check all open sagas after a new role or the timer, and one saga after a request or a message.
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
        // Find the saga that the message concerns, and the stage of it that the message ends.
        let (saga, ended_stage) = match *message {
            // A service's final answer ends a stage of its saga.
            Message::Reply { saga, step, verdict } if verdict != Verdict::NotNow => {
                (saga, Some(Stage::Doing(step)))
            }
            Message::Compensated { saga, step, verdict } if verdict != Verdict::NotNow => {
                (saga, Some(Stage::Undoing(step)))
            }

            // The store's confirmation counts only for the entry for which the saga waits.
            Message::Appended { epoch, saga, at } => {
                if let Some(&(entries_before, _)) = self.open.get(&saga) {
                    let entries = own.sagas.get(&saga).map_or(0, |progress| progress.entries);
                    let is_awaited = epoch == own.epoch && at == entries_before;
                    let continues = entries > entries_before;
                    must("continue exactly when its entry is in the log", continues == is_awaited)?;
                }
                (saga, None)
            }

            // These messages concern the orchestrator's role, and no saga.
            Message::Fenced { epoch, holder } => {
                let is_own_epoch = epoch == own.epoch && holder == Some(turn.me);
                if is_own_epoch && !own.is_active {
                    must("replace its own earlier epoch", own.wanted.is_some())?;
                }
                return must("adopt the newer epoch", own.epoch >= epoch);
            }
            Message::Heartbeat { epoch } if epoch >= own.epoch => {
                return must("stand by", turn.sets(Timer::Takeover).is_some());
            }
            _ => return Ok(()),
        };

        // Check that the saga has left that stage, or waits for the store to confirm its log entry.
        if let Some(progress) = own.sagas.get(&saga) {
            let has_moved_on = Some(progress.stage) != ended_stage;
            must("log the answer", has_moved_on || progress.pending.is_some())?;
        }
        self.advance(saga, own, turn)
    }

    /// Checks that a saga gets a message after each new log entry, and after each `resend` without one.
    fn advance<S: Sagas>(&mut self, id: SagaId, own: &Orchestrator<S>, turn: &Turn<'_, S>) -> Due {
        let Some(progress) = own.sagas.get(&id) else { return Ok(()) };
        let config = &turn.node.config;
        let now = turn.now();

        // A saga that has just ended, or whose client asks again, needs an answer.
        if let Stage::Over(_) = progress.stage {
            let has_just_ended = self.open.remove(&id).is_some();
            let needs_answer = has_just_ended || matches!(turn.cause, Cause::Request(_));
            return must("answer the client", !needs_answer || turn.replies(id));
        }

        // After a new log entry, the saga needs its next request, to a service or to the store.
        let unchanged = self.open.get(&id).filter(|(entries, _)| *entries == progress.entries);
        let Some(&(_, unchanged_since)) = unchanged else {
            self.open.insert(id, (progress.entries, now));
            let is_request = |sent: &Message<S>| match sent {
                Message::Command(order) | Message::Compensate(order) => order.saga == id,
                Message::Append { saga, .. } => *saga == id,
                _ => false,
            };
            return must("continue a saga", turn.peers().any(|to| turn.sends(to, &is_request)));
        };

        // Without a new entry, only the timer has duties. It repeats an overdue request.
        if !matches!(turn.cause, Cause::Timer(_)) {
            return Ok(());
        }
        must("repeat a request after `resend`", now < progress.asked + config.resend)?;

        // But it must not repeat a step whose time is over, unless the step is past the pivot and cannot be given up.
        let has_repeated = progress.asked == now && progress.pending.is_none();
        if has_repeated
            && now >= unchanged_since + config.step_timeout
            && let Stage::Doing(step) = progress.stage
        {
            let pivot = point_of_no_return(&S::steps(&progress.op, turn.node.layout.services));
            return must("undo a saga after `step-timeout`", step > pivot);
        }
        Ok(())
    }
}
