//! Asks a protocol with which of its nodes it can go on. The nodes start, and nothing else runs.

use super::{Build, BuildRequest, panics};
use crate::{Job, ProtocolInfo};
use sim_core::NodeId;

/// See [`DynProtocol::quorums`](crate::DynProtocol::quorums). None also if the protocol panics.
pub(crate) fn quorums(
    info: &'static ProtocolInfo,
    build: Build,
    job: &Job<'_>,
    groups: &[Vec<NodeId>],
) -> Option<Vec<bool>> {
    if info.is_foreign {
        return None;
    }
    let mut job = job.clone();
    job.plan.faults.clear();

    let mut answers = None;
    let ask = &mut |sim: &mut dyn super::Simulation| {
        panics::catch(&mut || {
            sim.start();
            answers = Some(groups.iter().map(|group| sim.is_quorum(group)).collect());
        });
    };
    build(BuildRequest { job: &job, info, then: ask });
    answers
}
