//! Orchestration: one node calls the services, one step after another, and keeps a log of each saga. A user's
//! saga can also have steps that run side by side (`parallel.rs`).
//!
//! The log alone determines the next request. After a crash, or at another orchestrator, a saga therefore
//! continues where it stopped: the current step is requested again with the same idempotency key. A
//! successful saga of n steps takes n + 2 log entries: one for its start, one for each step, and one for its
//! end.
//!
//! If a step is refused, the earlier steps are undone in reverse order. If a step is not answered in time,
//! the orchestrator does not know whether it was done. It then first requests the compensation of that step,
//! which undoes it or makes sure that it is never done. If that step is the pivot, the service may answer
//! that it is too late to undo it, and the saga continues.

use super::bugs::{Bug, Bugs};
use super::choreography::reply_of;
use super::message::{Message, Order, SagaId, Verdict};
use super::parallel::StepSet;
use super::record::{Cause, Entry, Record, SagaEnding};
use super::steps::{Sagas, Steps, Why, point_of_no_return};
use super::{Saga, Timer, number, words};
use serde::Serialize;
use sim_core::{Context, Fact, Request, Time, VecSet, narrate};
use smallvec::{SmallVec, smallvec};
use std::collections::BTreeMap;

/// The stage of a saga.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) enum Stage {
    /// It is not in the log yet.
    New,
    /// This step is next. If the number is higher than that of the last step, all steps are done.
    Doing(u32),
    /// This step is to be undone; 0 if all are.
    Undoing(u32),
    /// It has ended.
    Over(SagaEnding),
}

/// The state of a saga according to its log, and its current request.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Progress<S: Sagas> {
    pub op: S::Op,
    /// Number of log entries.
    pub entries: u32,
    pub stage: Stage,
    /// The step that was not done, if there is one.
    pub cause: Option<Cause>,
    /// Of several steps that run side by side: those without an answer, and those that need no compensation.
    pub running: StepSet,
    pub left_out: StepSet,
    /// Whether its semantic locks are released.
    freed: bool,
    /// When it reached its stage, and when the current request was last sent.
    since: Time,
    pub asked: Time,
    /// Number of times that the current request was sent.
    attempts: u64,
    /// The entry that the store was asked to append.
    pub pending: Option<Entry<S>>,
}

/// The state of an orchestrator.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub(super) struct Orchestrator<S: Sagas> {
    /// Whether it is active, or else the standby.
    pub is_active: bool,
    /// The newest epoch that it knows.
    pub epoch: u64,
    /// The epoch that it requested from the store.
    pub wanted: Option<u64>,
    pub sagas: BTreeMap<SagaId, Progress<S>>,
    /// The sagas that have not ended.
    pub open: VecSet<SagaId>,
    pub is_armed: bool,
    /// The number of this start, if the log is at the store.
    pub life: u32,
    /// The time of this start, from which a planted bug makes new idempotency keys.
    born: u64,
}

impl<S: Sagas> Progress<S> {
    pub(crate) fn new(op: S::Op, now: Time) -> Progress<S> {
        Progress {
            op,
            entries: 0,
            stage: Stage::New,
            cause: None,
            running: StepSet::default(),
            left_out: StepSet::default(),
            freed: false,
            since: now,
            asked: now,
            attempts: 0,
            pending: None,
        }
    }

    /// The steps whose answers it awaits in the stage of this step.
    fn awaited(&self, first: u32) -> SmallVec<[u32; 4]> {
        if !S::IS_LISTED || self.running.is_empty() {
            smallvec![first]
        } else {
            self.running.iter().collect()
        }
    }

    /// Updates the state with a log entry.
    fn take(&mut self, entry: &Entry<S>, order: impl Fn(&S::Op) -> UndoOrder) {
        self.entries += 1;
        match entry {
            Entry::Started { .. } => self.stage = Stage::Doing(1),
            Entry::Done { step } => self.stage = Stage::Doing(step + 1),
            Entry::Failed(cause) => {
                self.cause = Some(*cause);
                self.stage = Stage::Undoing(order(&self.op).first(cause.step, false));
            }
            Entry::Aborting { step } => {
                self.cause = Some(Cause { step: *step, why: Why::Late });
                self.stage = Stage::Undoing(order(&self.op).first(*step, true));
            }
            Entry::Undone { step } => {
                let failed = self.cause.map_or(0, |cause| cause.step);
                self.stage = Stage::Undoing(order(&self.op).next(*step, failed));
            }
            Entry::Ended { outcome } => self.stage = Stage::Over(*outcome),
            Entry::Freed => self.freed = true,
        }
    }
}

/// The order in which steps are undone: in reverse, except with planted bugs.
#[derive(Clone, Copy)]
struct UndoOrder {
    forward: bool,
    with_failed: bool,
    without_late: bool,
    point: u32,
    past_point: bool,
}

impl UndoOrder {
    fn of(steps: &Steps, bugs: &Bugs) -> UndoOrder {
        UndoOrder {
            forward: bugs.on(Bug::CompensateForwardOrder),
            with_failed: bugs.on(Bug::CompensateIncludesFailedStep),
            without_late: bugs.on(Bug::TimeoutIsFailureNoFence),
            past_point: bugs.on(Bug::RetryAfterPivotAborts),
            point: point_of_no_return(steps),
        }
    }

    /// The first step to undo after step `failed` was declined, or was perhaps done.
    fn first(self, failed: u32, may_be_done: bool) -> u32 {
        if self.past_point && failed > self.point {
            return self.point - 1;
        }
        let includes = if may_be_done { !self.without_late } else { self.with_failed };
        let last = if includes { failed } else { failed - 1 };
        if self.forward { last.min(1) } else { last }
    }

    /// The step to undo after this one.
    fn next(self, step: u32, failed: u32) -> u32 {
        match self.forward {
            false => step.saturating_sub(1),
            true if step + 1 < failed => step + 1,
            true => 0,
        }
    }
}

impl<S: Sagas> Orchestrator<S> {
    pub(crate) fn new(now: Time) -> Orchestrator<S> {
        Orchestrator {
            is_active: false,
            epoch: 0,
            wanted: None,
            sagas: BTreeMap::new(),
            open: VecSet::new(),
            is_armed: false,
            life: 0,
            born: now.0,
        }
    }
}

impl<S: Sagas> Saga<S> {
    /// Starts a saga that a client requests.
    pub(super) fn begin_by_log(&mut self, request: &Request<S>, ctx: &mut Context<Self>) {
        let other = self.layout.other(self.id);
        let Some(orchestrator) = &mut self.orchestrator else { return };
        if !orchestrator.is_active {
            return ctx.refuse(request.id, (orchestrator.epoch > 0).then_some(other));
        }

        // A repeated request starts nothing. It is answered if its saga has ended.
        if let Some(progress) = orchestrator.sagas.get(&request.id) {
            if let Stage::Over(outcome) = progress.stage {
                self.answer_again(request.id, &request.op, outcome, ctx);
            }
            return;
        }

        // The first step is requested when the start is in the log.
        let progress = Progress::new(request.op.clone(), ctx.now());
        orchestrator.sagas.insert(request.id, progress);
        orchestrator.open.insert(request.id);
        self.log(request.id, Entry::Started { op: request.op.clone() }, ctx);
        self.arm(ctx);
    }

    /// Appends an entry to a saga's log, at this node or at the store. The saga continues when the entry is
    /// in the log.
    pub(super) fn log(&mut self, saga: SagaId, entry: Entry<S>, ctx: &mut Context<Self>) {
        if self.layout.store().is_some() {
            return self.ask_store(saga, entry, ctx);
        }
        ctx.append(Record::Logged { saga, entry: entry.clone() });
        ctx.sync();
        self.on_logged(saga, &entry, ctx);
    }

    /// Continues a saga after an entry is in the log.
    pub(super) fn on_logged(&mut self, saga: SagaId, entry: &Entry<S>, ctx: &mut Context<Self>) {
        let before = self.stage_in_group(saga);
        self.take(saga, entry, ctx.now());

        // The other steps of the group have their requests already.
        if before.is_some() && self.stage_in_group(saga) == before {
            return;
        }
        match entry {
            Entry::Started { .. } => ctx.claim(Fact::Begins { transaction: number(saga) }),
            Entry::Ended { outcome } => self.claim_outcome(saga, *outcome, ctx),
            // The client already has its answer, and the saga needs no further request.
            Entry::Freed => {
                self.freeing.remove(&saga);
                return;
            }
            _ => {}
        }
        self.continue_saga(saga, ctx);
    }

    /// Updates a saga with a log entry, when it is written and when it is replayed.
    pub(super) fn take(&mut self, saga: SagaId, entry: &Entry<S>, now: Time) {
        let Some(orchestrator) = &mut self.orchestrator else { return };
        if let Entry::Started { op } = entry {
            orchestrator.sagas.entry(saga).or_insert_with(|| Progress::new(op.clone(), now));
        }

        // A log starts with the start of its saga.
        let Some(progress) = orchestrator.sagas.get_mut(&saga) else { return };

        let before = progress.stage;
        if S::IS_LISTED && matches!(before, Stage::Doing(_)) && !progress.running.is_empty() {
            progress.take_in_group(
                entry,
                &self.design,
                self.config.listed.waits_for_steps,
                self.bugs,
            );
            if progress.stage == before {
                return;
            }
        } else {
            progress
                .take(entry, |op| UndoOrder::of(&S::steps(op, self.layout.services), &self.bugs));
        }
        (progress.since, progress.asked, progress.attempts) = (now, now, 0);
        if S::IS_LISTED {
            progress.enter_group(&self.design);
        }

        // A step that only reads is passed over, unless it may still be on its way and must be barred.
        while S::IS_LISTED
            && let Stage::Undoing(step) = progress.stage
        {
            let may_be_on_its_way = progress.running.contains(step)
                || progress.running.is_empty() && matches!(entry, Entry::Aborting { .. });
            let is_needless = self.design.only_reads(step) && !may_be_on_its_way;
            if !is_needless && !progress.left_out.contains(step) {
                break;
            }
            progress.stage = Stage::Undoing(step - 1);
        }

        match progress.stage {
            Stage::Over(_) => orchestrator.open.remove(&saga),
            _ => orchestrator.open.insert(saga),
        };
    }

    /// Sends the request that follows from a saga's log.
    pub(super) fn continue_saga(&mut self, saga: SagaId, ctx: &mut Context<Self>) {
        let has_key_per_attempt = self.bugs.on(Bug::IdemKeyPerAttempt);
        let has_key_per_start = self.bugs.on(Bug::OrchestratorForgetsInflight);
        let Some(orchestrator) = &mut self.orchestrator else { return };
        let born = orchestrator.born;
        let Some(progress) = orchestrator.sagas.get_mut(&saga) else { return };
        let steps = S::steps(&progress.op, self.layout.services);

        // Every attempt has the same idempotency key, so that the service recognises it. Only planted bugs change it.
        let key = match (has_key_per_attempt, has_key_per_start) {
            (true, _) => progress.attempts,
            (_, true) => born,
            _ => 0,
        };

        progress.asked = ctx.now();
        progress.attempts += 1;

        let op = progress.op.clone();
        let order = |step| Order { saga, op: op.clone(), step, key };
        match progress.stage {
            Stage::New => {}

            // Forward: request the next step, or log the end after the last one.
            Stage::Doing(step) if step as usize > steps.len() => {
                self.log(saga, Entry::Ended { outcome: SagaEnding::Completed }, ctx);
            }
            Stage::Doing(first) => {
                for step in progress.awaited(first) {
                    narrate!(ctx, Routine, "requests {}", words::with_key(saga, step, key));
                    ctx.send(self.layout.owner(&steps, step), Message::Command(order(step)));
                }
            }

            // Backward: request the next compensation, or log the end after that of the first step.
            Stage::Undoing(0) => {
                let cause = progress.cause.unwrap_or(Cause { step: 1, why: Why::Late });
                self.log(saga, Entry::Ended { outcome: SagaEnding::Rejected(cause) }, ctx);
            }
            Stage::Undoing(step) => {
                narrate!(
                    ctx,
                    Routine,
                    "requests the compensation of {}",
                    words::with_key(saga, step, key)
                );
                ctx.send(self.layout.owner(&steps, step), Message::Compensate(order(step)));
            }

            // The end is in the log, so the client may learn it.
            Stage::Over(outcome) => {
                let frees = outcome == SagaEnding::Completed && !progress.freed;
                ctx.reply(saga, reply_of::<S>(&op, outcome));
                if frees {
                    self.free(saga, &op, ctx);
                }
            }
        }
    }

    /// The state of a saga, unless it waits for the store.
    fn progress(&self, saga: SagaId) -> Option<&Progress<S>> {
        let orchestrator = self.orchestrator.as_ref().filter(|o| o.is_active)?;
        orchestrator.sagas.get(&saga).filter(|progress| progress.pending.is_none())
    }

    /// The stage of a saga that has several steps without an answer, or had them.
    fn stage_in_group(&self, saga: SagaId) -> Option<Stage> {
        let progress = self.orchestrator.as_ref().filter(|_| S::IS_LISTED)?.sagas.get(&saga)?;
        (!progress.running.is_empty()).then_some(progress.stage)
    }

    /// Handles a service's answer to a command.
    pub(super) fn on_reply(
        &mut self,
        saga: SagaId,
        step: u32,
        verdict: Verdict,
        ctx: &mut Context<Self>,
    ) {
        let Some(progress) = self.progress(saga) else { return };
        if !matches!(progress.stage, Stage::Doing(first) if progress.awaited(first).contains(&step))
        {
            return;
        }
        match verdict {
            Verdict::Done => self.log(saga, Entry::Done { step }, ctx),
            Verdict::Declined(why) => self.log(saga, Entry::Failed(Cause { step, why }), ctx),
            Verdict::NotNow if self.bugs.on(Bug::RetryAfterPivotAborts) => {
                self.log(saga, Entry::Failed(Cause { step, why: Why::Late }), ctx);
            }
            Verdict::NotNow | Verdict::Undone | Verdict::TooLate => {}
        }
    }

    /// Handles a service's answer to a compensation.
    pub(super) fn on_compensated(
        &mut self,
        saga: SagaId,
        step: u32,
        verdict: Verdict,
        ctx: &mut Context<Self>,
    ) {
        if self.progress(saga).is_none_or(|progress| progress.stage != Stage::Undoing(step)) {
            return;
        }
        match verdict {
            Verdict::Undone => self.log(saga, Entry::Undone { step }, ctx),
            Verdict::TooLate => self.log(saga, Entry::Done { step }, ctx),
            Verdict::NotNow if self.bugs.on(Bug::CompensationFailureIgnored) => {
                self.log(saga, Entry::Undone { step }, ctx);
            }
            Verdict::NotNow | Verdict::Done | Verdict::Declined(_) => {}
        }
    }

    /// Repeats requests without an answer, and undoes sagas with a step that takes too long.
    pub(super) fn check_sagas(&mut self, ctx: &mut Context<Self>) {
        let Some(orchestrator) = &mut self.orchestrator else { return };
        orchestrator.is_armed = false;
        if !orchestrator.is_active {
            return;
        }
        let now = ctx.now();
        for saga in orchestrator.open.clone() {
            self.check_saga(saga, now, ctx);
        }
        self.arm(ctx);
    }

    /// Repeats the current request of a saga if it is overdue, or gives the step up.
    fn check_saga(&mut self, saga: SagaId, now: Time, ctx: &mut Context<Self>) {
        let resend = self.config.resend;
        let timeout = self.config.step_timeout;
        let Some(orchestrator) = &mut self.orchestrator else { return };
        let Some(progress) = orchestrator.sagas.get_mut(&saga) else { return };
        if now.since(progress.asked) < resend {
            return;
        }

        // Send the last log entry again if the store has not confirmed it.
        if let Some(entry) = progress.pending.clone() {
            return self.ask_store(saga, entry, ctx);
        }

        // Abort a step whose time or retries are used up, but only up to the pivot. The step may have been done, so its
        // own compensation comes first.
        let pivot = point_of_no_return(&S::steps(&progress.op, self.layout.services));
        let is_overdue = now.since(progress.since) >= timeout;
        let is_exhausted = |step| self.design.is_exhausted(step, progress.attempts);
        let mut stage = progress.stage;
        if let Stage::Doing(first) = stage {
            let awaited = progress.awaited(first);
            stage = Stage::Doing(
                *awaited.iter().find(|step| is_exhausted(**step)).unwrap_or(&awaited[0]),
            );
        }
        match stage {
            Stage::Doing(step) if step <= pivot && (is_overdue || is_exhausted(step)) => {
                let why = if is_overdue { "it has taken too long" } else { "no attempt is left" };
                narrate!(ctx, Refusal, "gives up {}, because {why}", words::step(saga, step));
                self.log(saga, Entry::Aborting { step }, ctx);
            }

            // Go on without the answer if a later step or a compensation has used up its retries.
            Stage::Doing(step) if is_exhausted(step) => {
                narrate!(
                    ctx,
                    Refusal,
                    "skips {}, because no attempt is left",
                    words::step(saga, step)
                );
                self.log(saga, Entry::Done { step }, ctx);
            }
            Stage::Undoing(step) if is_exhausted(step) => {
                narrate!(
                    ctx,
                    Refusal,
                    "gives up compensating {}, because no attempt is left",
                    words::step(saga, step)
                );
                self.log(saga, Entry::Undone { step }, ctx);
            }

            _ => self.continue_saga(saga, ctx),
        }
    }

    /// Sets the timer if there are open sagas.
    pub(super) fn arm(&mut self, ctx: &mut Context<Self>) {
        let Some(orchestrator) = &mut self.orchestrator else { return };
        if !orchestrator.open.is_empty() && !orchestrator.is_armed {
            orchestrator.is_armed = true;
            ctx.set_timer(Timer::Resend, self.config.resend);
        }
    }

    /// Continues the sagas in the log, after a restart or a takeover.
    pub(super) fn continue_all(&mut self, ctx: &mut Context<Self>) {
        let Some(orchestrator) = &mut self.orchestrator else { return };

        // Report all sagas to the observers again, and find those that have ended.
        let mut over = Vec::new();
        let mut unfreed = Vec::new();
        for (saga, progress) in &orchestrator.sagas {
            ctx.claim(Fact::Begins { transaction: number(*saga) });
            let Stage::Over(outcome) = progress.stage else { continue };
            over.push((*saga, outcome));
            if outcome == SagaEnding::Completed && !progress.freed {
                unfreed.push((*saga, progress.op.clone()));
            }
        }

        // Finish what the crash interrupted: the release of locks, and the open sagas.
        let open = orchestrator.open.clone();
        over.into_iter().for_each(|(saga, outcome)| self.claim_outcome(saga, outcome, ctx));
        unfreed.into_iter().for_each(|(saga, op)| self.free(saga, &op, ctx));
        open.into_iter().for_each(|saga| self.continue_saga(saga, ctx));
        self.arm(ctx);
    }
}
