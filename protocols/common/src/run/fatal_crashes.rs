//! Finds the crashes of a plan after which a protocol could never make progress again.

use super::simulation::Simulation;
use super::{Job, panics, with_world};
use crate::protocol::Protocol;
use sim_core::fault::FaultId;

/// Crashes after this many events stay in the plan.
const MOST_EVENTS: u64 = 5_000_000;

/// See [`Entry::fatal_crashes`](crate::Entry::fatal_crashes). This runs the job until its faults have healed, because
/// the answer depends on the state of the nodes at each crash.
pub(crate) fn fatal_crashes<P: Protocol>(job: &Job<'_>, first_fault: u32) -> Vec<FaultId> {
    with_world::<P, _>(&Job { digest: false, ..job.clone() }, None, |typed| {
        let Some(can_make_progress) = typed.description.can_make_progress else {
            return Vec::new();
        };
        typed.world.skip_fatal_crashes(first_fault, can_make_progress);

        // The real run will report a panic or a flood of messages.
        panics::catch(&mut || {
            typed.start();
            typed.advance(job.plan.heal, job.limit.min(MOST_EVENTS));
        });
        typed.world.skipped_crashes().to_vec()
    })
}
