//! A program that a supervisor runs again and again: a server, a command or a health check.

use crate::server::runtime::computer::describe;
use crate::server::runtime::life_cycle::RETRY;
use crate::server::runtime::log::Log;
use crate::server::runtime::process::Ctx;
use native::{End, Job};
use sim_core::{Span, Time};

#[derive(Default)]
pub struct Task {
    pub job: Option<Job>,
    /// When it started, or may start again.
    pub start: Time,
    pub log: Log,
    /// A line about the last of its processes that has crashed.
    pub crash: String,
    /// How its last attempt failed.
    pub failure: Option<Failure>,
}

pub enum Failure {
    /// With its last output.
    Ended(End, String),
    Timeout(Span),
}

impl Task {
    pub fn begin(&mut self, job: Job, start: Time) {
        (self.job, self.start, self.log) = (Some(job), start, Log::default());
        self.crash.clear();
    }

    /// Returns whether it has succeeded.
    pub fn finish(&mut self, end: &End, ctx: &mut Ctx<'_>) -> bool {
        self.log.add(b"\n", ctx);
        (self.job, self.start, self.failure) = (None, ctx.now(), None);
        if *end != End::Exited(0) {
            self.failure = Some(Failure::Ended(end.clone(), self.log.last_output() + &self.crash));
            self.start = ctx.now() + RETRY;
        }
        self.failure.is_none()
    }

    pub fn has_run(&self) -> bool {
        self.job.is_some() || self.failure.is_some()
    }

    /// An exit code explains a failure better than the threads of the machine.
    pub fn may_hang(&self) -> bool {
        !matches!(self.failure, Some(Failure::Ended(End::Exited(_), _)))
    }

    /// The rest of a sentence about it.
    pub fn state(&self) -> String {
        match &self.failure {
            Some(Failure::Ended(end, output)) => describe(end) + output,
            Some(Failure::Timeout(timeout)) => format!("did not end within {timeout}"),
            None if self.job.is_none() => format!("is not running{}", self.log.last_output()),
            None => format!("has not ended{}", self.log.last_output()),
        }
    }
}
