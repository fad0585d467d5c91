//! The conditions under which the patterns of the table apply to a scenario.

use super::crash_points::{self, CrashPoints};
use super::draft::Setup;
use super::{UNBOUNDED, requests};
use sim_core::fault::FaultKind;

pub(super) fn swarm_with(setup: &Setup<'_>, nodes: u32, kinds: &[FaultKind]) -> bool {
    setup.nemesis.swarm && setup.cluster.nodes >= nodes && setup.allows(kinds)
}

/// Whether real servers have a swarm, and the scenario leaves the form of its faults open.
pub(super) fn is_free(setup: &Setup<'_>) -> bool {
    let is_prescribed = setup.partitions.is_some() || setup.crash_points == Some(CrashPoints::All);
    setup.has_servers() && setup.nemesis.swarm && !is_prescribed && !setup.targets().is_empty()
}

/// Whether faults may wait for crash points beside others.
pub(super) fn has_points(setup: &Setup<'_>) -> bool {
    setup
        .crash_points
        .map_or(setup.nemesis.swarm && setup.has_servers(), |how| how == CrashPoints::Some)
}

/// Whether the scenario wants crash points in each seed that has crashes.
pub(super) fn needs_points(setup: &Setup<'_>) -> bool {
    matches!(setup.crash_points, Some(CrashPoints::Some | CrashPoints::All)) && has_crashes(setup)
}

pub(super) fn has_crashes(setup: &Setup<'_>) -> bool {
    !setup.allowed_of(&crash_points::KINDS).is_empty()
}

pub(super) fn can_try(setup: &Setup<'_>, actions: &[requests::Action]) -> bool {
    let has_requests = setup.cluster.nodes > 1 || !setup.callers().is_empty();
    is_free(setup) && has_points(setup) && has_requests && !setup.actions(actions).is_empty()
}

/// Other servers have crash points and requests, which their runs choose themselves.
pub(super) fn can_aim_at_servers(setup: &Setup<'_>) -> bool {
    let services = setup.cluster.services();
    is_free(setup)
        && has_points(setup)
        && (services.algorithm.is_some() || !services.facts.is_empty())
}

pub(super) fn has_algorithm(setup: &Setup<'_>, kinds: &[FaultKind]) -> bool {
    let is_named = setup.cluster.services().algorithm.is_some();
    is_named && is_free(setup) && setup.has_default_times() && swarm_with(setup, 2, kinds)
}

/// Whether one node is enough, and faults can find the leader.
pub(super) fn can_lose_most_nodes(Setup { cluster, .. }: &Setup<'_>) -> bool {
    let needs_one =
        cluster.words.model(cluster.options).is_some_and(|model| model.info().tolerating(2) == 3);
    needs_one && cluster.nodes >= 3 && !cluster.roles().is_empty()
}

pub(super) fn can_lose_node(setup: &Setup<'_>) -> bool {
    let services = setup.cluster.services();
    let replicates = !services.facts.is_empty() || !setup.cluster.roles().is_empty();
    let is_allowed = setup.nemesis.forever != Some(false);
    let has_equal_nodes = services.labels.is_empty() && replicates || services.algorithm.is_some();
    is_allowed && has_equal_nodes && !services.needs_all_nodes && setup.has_default_times()
}

pub(super) fn has_drift_bound(Setup { cluster, .. }: &Setup<'_>) -> bool {
    (cluster.drift_ppm + 1..UNBOUNDED)
        .contains(&cluster.words.contract(cluster.options).max_drift())
}

pub(super) fn exchanges_json(setup: &Setup<'_>) -> bool {
    setup.cluster.words.info().adapter.has_unknown_messages()
}
