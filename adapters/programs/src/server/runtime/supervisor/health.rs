//! Whether a server stays up, and when one with a health check or an image counts as ready.

use super::task::{Failure, Task};
use super::{START, Supervisor};
use crate::json::quoted;
use crate::server::runtime::computer::Computer;
use crate::server::runtime::deadlines::Deadlines;
use crate::server::runtime::fault_free_run::Question;
use crate::server::runtime::first_exits;
use crate::server::runtime::life_cycle::{Event, State, Status};
use crate::server::runtime::process::{Ctx, Step, Stop};
use crate::server::runtime::run_state::{RunState, Suspect};
use crate::server::runtime::shared_start::Phase;
use crate::server::spec::containers::HealthCheck;
use crate::server::spec::policy::Readiness;
use crate::workload::NODES_RECOVER;
use native::{End, Signal};
use sim_core::reason::Reason;
use sim_core::{Span, Time};

/// How often it looks whether a check is due after the faults.
const POLL: Span = Span::millis(500);
/// The timeout of a check whose result no longer counts.
const OUTDATED: Span = Span::secs(2);
/// A server that has failed this often in a row is in a crash loop, until it lives twice as long as before.
pub(crate) const LOOP: u32 = 3;
/// A first check that still fails after this time is shown at once.
const SLOW_START: Span = Span::secs(10);

#[derive(Default)]
pub(crate) struct Health {
    pub check: Task,
    /// The true times at which the last check began, and the last one that has passed.
    begun: Time,
    passed: Option<Time>,
    /// When its server first opened a port after its last start.
    pub port_opened: Time,
    /// Whether it was healthy until it exited with 0 near the end. Its next start cannot be judged.
    is_recycling: bool,
    /// After what time the running check was killed.
    killed_after: Option<Span>,
    /// The true time of the last step.
    seen: Time,
    /// How often its server has failed since the faults without a long life in between, and its last lifetime.
    failures: u32,
    incarnation: Span,
    /// The number of these failures together with those during the faults.
    pub streak: u32,
}

impl Supervisor {
    /// Only a check after this time shows a recovery. A service may notice only late that another one has restarted.
    fn proof_time(&self, shared: &RunState) -> Time {
        let Deadlines { healed, half_time, .. } = shared.settings.deadlines;
        match shared.settings.runs_to_the_end && self.health.seen >= half_time {
            true => half_time,
            false => (healed.max(shared.last_start) + START).min(half_time),
        }
    }

    /// Decides whether the server is ready, and starts a check if one is due. Returns when it needs the next step.
    pub(super) fn watch_health(
        &mut self,
        computer: &mut Computer,
        ctx: &mut Ctx<'_>,
    ) -> Result<Time, Stop> {
        let role = self.role.clone();
        let now = ctx.now();
        let state = self.past(ctx.shared).state();
        if !matches!(state, State::Starting | State::Ready) {
            return Ok(Time::NEVER);
        }

        // Forget the crash loop of a server that has outlived its last life by far.
        let stable = self.service.start + self.health.incarnation * 2 + START;
        if now >= stable {
            self.health.failures = 0;
            self.health.streak = 0;
            self.past_mut(ctx.shared).keeps_failing = false;
        }
        if !role.policy.has_health() {
            return Ok(if self.health.streak > 0 { stable } else { Time::NEVER });
        }

        // Look again after half of the time until the faults heal. A start that several runs share must not depend on
        // that time, so it polls.
        self.health.seen = ctx.true_now();
        let later = if ctx.shared.start.phase == Phase::Own {
            let until_healed = ctx.shared.settings.deadlines.healed.since(ctx.true_now());
            now + Span(until_healed.0 / 2).max(POLL)
        } else {
            now + POLL
        };
        match &role.health {
            Some(check) => self.run_check(check, later, computer, ctx),
            None => Ok(self.wait_for_port(ctx).unwrap_or(later)),
        }
    }

    /// Starts the health check if it is due, and kills one that takes too long. Returns when it needs the next step,
    /// which is `later` if nothing is due.
    fn run_check(
        &mut self,
        check: &HealthCheck,
        later: Time,
        computer: &mut Computer,
        ctx: &mut Ctx<'_>,
    ) -> Result<Time, Stop> {
        let now = ctx.now();

        // Only a check that begins after this time shows that the server has recovered.
        let mut proof_time = self.proof_time(ctx.shared);

        // Wait for a check that still runs, and kill it at its timeout. One that began too early cannot show a
        // recovery, so it gets less time, and does not keep the next one waiting.
        if let Some(job) = self.health.check.job {
            let is_outdated = self.health.begun < proof_time && proof_time <= ctx.true_now();
            let timeout = if is_outdated { check.timeout.min(OUTDATED) } else { check.timeout };
            let end = self.health.check.start + timeout;
            if end <= now {
                self.health.killed_after = Some(timeout);
                computer.machine.signal(job, Signal::Kill);
            }
            return Ok(end.clamp(now, later));
        }

        // Check a ready server only to prove its recovery. A run that uses all its time proves it again at its end.
        let last_look = ctx.shared.settings.deadlines.last_look;
        if ctx.shared.settings.runs_to_the_end && last_look <= ctx.true_now() {
            proof_time = last_look;
        }
        let is_ready = self.past(ctx.shared).state() == State::Ready;
        let needs_proof = ctx.true_now() >= proof_time && self.health.passed < Some(proof_time);
        if is_ready && !needs_proof {
            return Ok(later);
        }

        // Delay the check until the server has a port. Entry scripts run a server without one for a moment, which an
        // early check would take for the real one.
        let earliest = if self.past(ctx.shared).listens() {
            Time::ZERO
        } else {
            self.service.start + check.interval.min(self.role.policy.port_time())
        };
        let due = earliest.max(self.health.check.start);
        if due <= now {
            let job = computer.spawn(&check.command, false, ctx)?;
            self.health.check.begin(job, now);
            self.health.begun = ctx.true_now();
            self.health.killed_after = None;
        }
        Ok(due.max(now))
    }

    /// A worker has no port, and is ready after some time. Returns when it needs the next step.
    fn wait_for_port(&self, ctx: &mut Ctx<'_>) -> Option<Time> {
        let past = self.past(ctx.shared);
        let policy = &self.role.policy;
        if past.is_ready() || past.listened_in.is_some() || policy.readiness != Readiness::Port {
            return None;
        }
        let due = self.service.start + policy.port_time();
        if ctx.now() < due {
            return Some(due);
        }
        if !(policy.has_ports && ctx.shared.fault_free_run.ask(Question::OpensPort(self.id))) {
            ctx.shared.apply(self.id, Event::Sign(Readiness::Port));
        }
        None
    }

    /// Whether the run must go on to show that its server stays up.
    pub(crate) fn may_fail_again(&self, shared: &RunState) -> bool {
        self.health.streak > 0 && self.is_up(shared) && !self.role.policy.is_job()
    }

    pub(super) fn is_in_crash_loop(&self) -> bool {
        self.health.failures >= LOOP && !self.role.policy.is_job()
    }

    /// Before its server starts again by itself.
    pub(super) fn on_exit(&mut self, incarnation: Span, status: Status, ctx: &mut Ctx<'_>) {
        let Deadlines { healed, half_time, .. } = ctx.shared.settings.deadlines;
        let now = ctx.true_now();

        // A server that goes to the background ends its container at once, with the code 0.
        let is_brief = self.past(ctx.shared).listens() && now < self.health.port_opened + START;
        let has_failed = status != Status::Success || is_brief;
        self.health.is_recycling = !has_failed && now > half_time && self.health.passed.is_some();
        self.health.failures += u32::from(now > healed && has_failed);
        self.health.streak += u32::from(has_failed);

        self.past_mut(ctx.shared).keeps_failing =
            now > half_time && has_failed && !self.role.policy.is_job();
        self.health.incarnation = incarnation;
        self.has_recovered &= now > half_time;
    }

    /// Handles the exit of a health check.
    pub(super) fn check_ended(&mut self, end: &End, ctx: &mut Ctx<'_>) -> Step {
        // Tell the life cycle. A check that began before the last start of the server says nothing about it.
        let is_current = self.health.check.start >= self.service.start;
        let has_succeeded = self.health.check.finish(end, ctx);
        let has_passed = has_succeeded && is_current;
        let event =
            if has_passed { Event::Sign(Readiness::HealthCheck) } else { Event::CheckFailed };
        ctx.shared.apply(self.id, event);

        // Keep the result for the verdict.
        if self.past(ctx.shared).is_ready() {
            self.health.passed = Some(self.health.begun);
            self.health.is_recycling = false;
        } else {
            if !self.health.is_recycling {
                self.health.passed = None;
            }
            if let Some(timeout) = self.health.killed_after {
                self.health.check.failure = Some(Failure::Timeout(timeout));
            }
        }
        self.report_slow_start(end, ctx)
    }

    /// Reports the last check of a server that is past its start period, and has never been ready.
    fn report_slow_start(&self, end: &End, ctx: &Ctx<'_>) -> Step {
        let past = self.past(ctx.shared);
        let check = self.role.health.as_ref();
        let is_early =
            check.is_some_and(|check| ctx.now() < self.service.start + check.start_period);
        if is_early || past.was_ready {
            return Ok(());
        }

        // End the run if the check cannot even be executed, which is a mistake of the scenario.
        if Status::of(end) == Status::NotExecuted {
            let (reason, _) = self.last_check(ctx.shared);
            return Err(format!("{} cannot run its health check. {reason}", self.id).into());
        }

        // Show the user why the first start takes so long.
        let is_slow = ctx.now() > self.service.start + SLOW_START;
        if is_slow && !past.is_ready() && !ctx.shared.has_faults {
            first_exits::show(ctx.shared.settings.service_of(self.id), &|| {
                let (reason, _) = self.last_check(ctx.shared);
                format!("{} is not healthy yet. {reason}", self.id)
            });
        }
        Ok(())
    }

    /// A sentence about its last check, or about its server if no check has failed; and that task.
    pub(super) fn last_check(&self, shared: &RunState) -> (Reason, &Task) {
        let has_run = self.health.check.has_run();
        if self.health.failures >= LOOP {
            let start = "Each start ends like the last one, in which its server ";
            let left = "exited with code 0 just after it had opened a port. It must stay in the foreground";
            let how = if self.service.failure.is_some() {
                self.service.state()
            } else {
                left.to_owned().into()
            };
            return (how.after(start), &self.service);
        }

        let has_exited = self.service.job.is_none()
            || self.service.failure.is_some() && !self.past(shared).listens();
        let Some(check) = self.role.health.as_ref().filter(|_| has_run && !has_exited) else {
            return (self.service.state().after("Its server "), &self.service);
        };
        let task = &self.health.check;
        (task.state().after(&format!("The check {} ", quoted(check.shown.trim()))), task)
    }

    /// What it has not done since the faults.
    pub(super) fn unhealthy(&self, shared: &RunState) -> Option<(String, Suspect)> {
        let is_in_crash_loop = self.is_in_crash_loop();
        let (has_passed, what) = match self.role.health {
            _ if is_in_crash_loop => (false, "stay up"),
            Some(_) => {
                (self.health.passed >= Some(self.proof_time(shared)), "pass its health check")
            }
            None => (true, "become ready"),
        };
        if has_passed && self.has_recovered {
            return None;
        }
        let (details, task) = self.last_check(shared);
        let hung = task.may_hang().then_some(self.id);
        let suspect = Suspect { property: NODES_RECOVER.name, hung, details: Some(details) };
        let text = match self.past(shared).owes_first_start {
            true => {
                format!("a fault interrupted the first start of {}, and it did not {what}", self.id)
            }
            false => format!("{} did not {what} again", self.id),
        };
        Some((text, suspect))
    }
}
