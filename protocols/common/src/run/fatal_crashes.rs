//! Asks a protocol after which crashes of a plan it could never make progress again.

use super::simulation::Simulation;
use super::{Job, RunOutput, panics};
use crate::catalogue::{Entry, additions};
use sim_core::fault::FaultId;
use std::sync::{Arc, OnceLock};

struct Question {
    first_fault: u32,
    answer: Arc<OnceLock<Vec<FaultId>>>,
}

/// Returns the crashes, from the fault with this number on, that a job must leave out so that its cluster can recover.
/// This runs the job until its faults have healed, because the answer depends on the state of the nodes at each crash.
pub fn fatal_crashes(entry: &dyn Entry, job: &Job<'_>, first_fault: u32) -> Vec<FaultId> {
    let answer = Arc::new(OnceLock::new());
    let added =
        additions::added(job.options).with(Question { first_fault, answer: answer.clone() });
    let options = &additions::join(additions::plain(job.options), added);
    entry.run(&Job { options, digest: false, ..job.clone() });
    answer.get().cloned().unwrap_or_default()
}

/// None if the job is an ordinary run.
pub(super) fn answer(sim: &mut dyn Simulation, job: &Job<'_>) -> Option<RunOutput> {
    let added = additions::added(job.options);
    let Question { first_fault, answer } = added.find()?;

    // The real run will report a panic or a flood of messages.
    sim.skip_fatal_crashes(*first_fault);
    panics::catch(&mut || {
        sim.start();
        sim.advance(job.plan.heal, job.limit.min(MOST_EVENTS));
    });

    answer.get_or_init(|| sim.skipped_crashes());
    Some(RunOutput { outcome: Default::default(), trace: None, recording: None, written: None })
}

/// Later crashes stay in the plan.
const MOST_EVENTS: u64 = 5_000_000;
