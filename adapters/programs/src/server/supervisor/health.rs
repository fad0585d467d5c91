//! When a server with a health check or an image counts as ready.

use super::{START, Supervisor, Task};
use crate::json::quoted;
use crate::server::computer::Computer;
use crate::server::options::OnExit;
use crate::server::process::{Ctx, Step, Stop};
use crate::server::progress;
use native::{End, Signal};
use sim_core::{Span, Time};

/// How long a container may take to open a port: one that names ports, and one that names none.
pub const PORT_TIME: Span = Span::secs(5);
const WORKER_TIME: Span = Span::secs(2);
/// How often it looks whether a check is due after the faults.
const POLL: Span = Span::millis(500);
/// The time that is left for the last check and its repetitions.
const LAST_LOOK: Span = Span::secs(5);
/// The timeout of a check whose result no longer counts.
const OUTDATED: Span = Span::secs(2);
/// A server that has failed this often since the faults is in a crash loop, until it lives twice as long as before.
const LOOP: u32 = 3;

#[derive(Default)]
pub struct Health {
    pub check: Task,
    /// Whether the server has opened a port since its start.
    pub has_listened: bool,
    /// The true times at which the last check began, and the last one that has passed.
    begun: Time,
    passed: Option<Time>,
    /// After what time the running check was killed.
    killed_after: Option<Span>,
    /// The true time of the last step.
    seen: Time,
    /// How often its server has failed since the faults without a long life in between, and its last lifetime.
    failures: u32,
    life: Span,
}

impl Supervisor {
    /// Whether the rules of this file apply.
    pub(super) fn is_watched(&self) -> bool {
        self.role.on_exit != OnExit::Done
            && (self.role.health.is_some() || self.role.docker.is_some())
    }

    /// Only a check after this time shows a recovery. A service may notice only late that another one has restarted.
    fn proof_time(&self) -> Time {
        progress::with(|it| {
            let half = it.healed + Span(it.settle.0 / 2);
            match it.runs_to_the_end && self.health.seen >= half {
                true => half,
                false => (it.healed.max(it.last_start) + START).min(half),
            }
        })
    }

    /// A check of a heartbeat fails only long after a hang, so one more runs near the end. It counts if it ends.
    fn last_look(&self) -> Option<Time> {
        progress::with(|it| {
            it.runs_to_the_end
                .then(|| it.healed + Span(it.settle.0 - (it.settle.0 / 4).min(LAST_LOOK.0)))
        })
    }

    /// Decides whether it is ready, and starts a check if one is due. Returns when it needs the next step.
    pub(super) fn watch_health(
        &mut self,
        computer: &mut Computer,
        ctx: &mut Ctx,
    ) -> Result<Time, Stop> {
        let (role, now) = (self.role.clone(), ctx.now());
        let serves = self.service.job.is_some()
            && self.past(|past| past.is_set_up)
            && self.orders.kill_at.is_none();
        if !serves || !self.is_watched() {
            return Ok(Time::NEVER);
        }
        self.health.seen = ctx.true_now();
        if now > self.service.start + self.health.life * 2 + START {
            self.health.failures = 0;
        }
        let later =
            now + Span(progress::with(|it| it.healed).since(ctx.true_now()).0 / 2).max(POLL);
        let patience = if role.docker.as_ref().is_some_and(|it| it.has_ports) {
            PORT_TIME
        } else {
            WORKER_TIME
        };
        let Some(check) = &role.health else {
            let is_worker = role.ready.is_none() && !self.past(|past| past.has_listened);
            self.is_ready |= is_worker && now >= self.service.start + patience;
            return Ok(if is_worker && !self.is_ready {
                self.service.start + patience
            } else {
                later
            });
        };
        if let Some(job) = self.health.check.job {
            // A check that hangs since the faults cannot show a recovery, and must not keep the next one waiting.
            let is_outdated =
                self.health.begun < self.proof_time() && self.proof_time() <= ctx.true_now();
            let timeout = if is_outdated { check.timeout.min(OUTDATED) } else { check.timeout };
            let end = self.health.check.start + timeout;
            if end <= now {
                self.health.killed_after = Some(timeout);
                computer.machine.signal(job, Signal::Kill);
            }
            return Ok(end.clamp(now, later));
        }
        let proof = self
            .last_look()
            .filter(|at| *at <= ctx.true_now())
            .unwrap_or_else(|| self.proof_time());
        if self.is_ready && (ctx.true_now() < proof || self.health.passed >= Some(proof)) {
            return Ok(later);
        }
        // Entry scripts run a server without a port for a moment, which an early check would take for the real one.
        let first = if self.health.has_listened {
            Time::ZERO
        } else {
            self.service.start + check.interval.min(patience)
        };
        let due = first.max(self.health.check.start);
        if due <= now {
            self.health.check.begin(computer.spawn(&check.command, false)?, now);
            (self.health.begun, self.health.killed_after) = (ctx.true_now(), None);
        }
        Ok(due.max(now))
    }

    /// Before its server starts again by itself.
    pub(super) fn see_exit(&mut self, life: Span, has_succeeded: bool, now: Time) {
        let (healed, settle) = progress::with(|it| (it.healed, it.settle));
        self.health.failures += u32::from(now > healed && !has_succeeded);
        self.health.life = life;
        // A late exit leaves too little time to judge the next start.
        self.has_recovered &= !self.is_watched() || now > healed + Span(settle.0 / 2);
    }

    pub(super) fn check_ended(&mut self, end: &End, ctx: &mut Ctx) -> Step {
        let is_current =
            self.service.job.is_some() && self.health.check.start >= self.service.start;
        self.is_ready =
            self.health.check.finish(end, ctx) && is_current && self.orders.kill_at.is_none();
        self.health.passed = self.is_ready.then_some(self.health.begun);
        if let Some(timeout) = self.health.killed_after.filter(|_| !self.is_ready) {
            self.health.check.failure = Some(format!("did not end within {timeout}"));
        }
        match matches!(end, End::Exited(126 | 127)) && !self.past(|past| past.was_ready) {
            true => {
                Err(format!("{} cannot run its health check. {}", self.id, self.last_check())
                    .into())
            }
            false => Ok(()),
        }
    }

    /// A sentence about its last check, or about its server if no check has failed.
    pub(super) fn last_check(&self) -> String {
        let has_run = self.health.check.failure.is_some() || self.health.check.job.is_some();
        if self.health.failures >= LOOP {
            return format!(
                "Each start ends like the last one, in which its server {}",
                self.service.state()
            );
        }
        let has_exited = self.service.job.is_none()
            || self.service.failure.is_some() && !self.health.has_listened;
        let Some(check) = self.role.health.as_ref().filter(|_| has_run && !has_exited) else {
            return format!("Its server {}", self.service.state());
        };
        let words = match &check.command.args[..] {
            [flag, text] if check.command.bin.ends_with("sh") && flag.ends_with('c') => {
                text.clone()
            }
            args => format!("{} {}", check.command.bin, args.join(" ")),
        };
        format!("The check {} {}", quoted(words.trim()), self.health.check.state())
    }

    /// What it has not done since the faults. It keeps the details for the verdict.
    pub(super) fn unhealthy(&self) -> Option<String> {
        let (has_passed, what) = match self.role.health {
            _ if self.health.failures >= LOOP => (false, "stay up"),
            Some(_) => (self.health.passed >= Some(self.proof_time()), "pass its health check"),
            None => (true, "become ready"),
        };
        (!has_passed || !self.has_recovered).then(|| {
            let details = self.last_check();
            self.past(|past| past.illness = Some(details));
            format!("{} did not {what} again", self.id)
        })
    }
}
