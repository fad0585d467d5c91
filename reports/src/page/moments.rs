//! What happened, in sentences: the events of the whole run, and for real servers those that led to the violation.

use crate::counterexample::server_timeline;
use crate::steps::fault_sentences;
use crate::typical::{self, Sentence};
use results::Time;
use results::fault::FaultPhase;
use results::outcome::Outcome;
use results::summary::SeedViolation;
use results::trace::{Trace, TraceCause, TraceEffect, TraceStep};
use serde::Serialize;

/// What happened, in sentences.
#[derive(Serialize)]
pub(super) struct Moments {
    /// The protocol's word for an epoch, such as `term`.
    epoch: &'static str,
    /// The steps that led to the first violation, in the order of time.
    causes: Vec<Cause>,
    /// The events of the run, in the order of time.
    events: Vec<Sentence>,
    /// The number of later events that were left out.
    more: usize,
}

/// The maximum number of events in a page.
const MAX_EVENTS: usize = 1_000;

#[derive(Serialize)]
struct Cause {
    /// The number of the step in the run.
    step: u64,
    at: u64,
    words: String,
    /// Whether it is a crash, a cut, a loss of files or a similar fault. A short form of the counterexample keeps
    /// these.
    major: bool,
}

impl Moments {
    pub(crate) fn of(trace: &Trace, outcome: &Outcome, violation: Option<&SeedViolation>) -> Self {
        let violation = violation.filter(|_| trace.is_of_servers);
        let causes = violation.map_or_else(Vec::new, |violation| causes(trace, violation));

        let mut events = typical::sentences(trace, outcome, false);
        let more = events.len().saturating_sub(MAX_EVENTS);
        events.truncate(MAX_EVENTS);
        Moments { epoch: trace.details.wording.epoch.unwrap_or("epoch"), causes, events, more }
    }
}

fn causes(trace: &Trace, violation: &SeedViolation) -> Vec<Cause> {
    let cause = |(at, words): (Time, String)| {
        let then = &trace.steps[trace.steps.partition_point(|step| step.at < at)..];
        let major = then.iter().take_while(|step| step.at == at).find(|step| is_major(step));
        let step = major.or(then.first()).map_or(0, |step| step.number);
        Cause { step, at: at.0, words, major: major.is_some() }
    };
    server_timeline::moments(violation, trace).into_iter().map(cause).collect()
}

fn is_major(step: &TraceStep) -> bool {
    matches!(step.cause, TraceCause::Fault { kind, phase: FaultPhase::Starts, .. } if fault_sentences::is_major(kind))
        || step.effects.iter().any(|effect| matches!(effect, TraceEffect::File { lost: true, .. }))
}
