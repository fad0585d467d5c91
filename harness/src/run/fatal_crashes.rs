//! Finds the crashes of a plan after which a protocol could never make progress again.

use super::build::with_simulation;
use super::panics;
use super::simulation::Simulation;
use crate::{Extras, Job, Protocol, ProtocolInfo};
use sim_core::fault::FaultId;

/// Crashes after this many events stay in the plan.
const MAX_EVENTS: u64 = 5_000_000;

/// See [`DynProtocol::fatal_crashes`](crate::DynProtocol::fatal_crashes). This runs the job until its faults have
/// healed, because the answer depends on the state of the nodes at each crash.
pub(crate) fn fatal_crashes<P: Protocol>(
    info: &'static ProtocolInfo,
    job: &Job<'_>,
    first_fault: u32,
) -> Vec<FaultId> {
    let job = &Job { extras: Extras::attempt(), ..job.clone() };
    let mut fatal = Vec::new();
    with_simulation::<P>(info, job, None, &mut |sim| {
        let Some(can_make_progress) = sim.description.can_make_progress else { return };
        sim.world.skip_fatal_crashes(first_fault, can_make_progress);

        // The real run will report a panic or a flood of messages.
        panics::catch(&mut || {
            sim.start();
            sim.advance(job.plan.heal, job.limits.steps.min(MAX_EVENTS));
        });
        fatal = sim.world.skipped_crashes().to_vec();
    });
    fatal
}
