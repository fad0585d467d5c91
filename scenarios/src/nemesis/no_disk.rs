//! The crashes of programs that store nothing. Such a node stays down, so only a few may crash.

use super::ClusterInfo;
use crate::format::Scenario;
use sim_core::fault::{Disturbs, FaultKind, Lasts, PlannedFault, Target};
use sim_core::random::{Rng, Stream, key};

/// Whether a server can start again after this fault, although it is no crash.
pub(super) fn restarts(kind: FaultKind) -> bool {
    kind == FaultKind::Stop || !kind.is_crash() && kind.disturbs() == Disturbs::Disk
}

/// Makes crashes last for ever if the program has no disk, and removes those that the cluster cannot tolerate.
pub(crate) fn apply(
    faults: &mut Vec<PlannedFault>,
    scenario: &Scenario,
    cluster: &ClusterInfo<'_>,
    seed: u64,
) {
    if !cluster.services().has_no_disk {
        return;
    }

    // Count how many nodes may stay down.
    let model = cluster.words.model(cluster.options).unwrap_or(cluster.words);
    let tolerated =
        (1..cluster.nodes).take_while(|down| model.info().tolerating(*down) <= cluster.nodes);
    let max = if scenario.needs_all_nodes() { 0 } else { tolerated.count().max(1) };

    // Take all crashes out and shuffle them. Put those first for which a pattern has chosen a node to stay down.
    let crashes = Vec::from_iter(faults.extract_if(.., |planned| planned.fault.kind().is_crash()));
    let rng = &mut Rng::named(key(seed, Stream::Nemesis), u64::MAX - 34);
    let mut indices = rng.choose(&Vec::from_iter(0..crashes.len()), crashes.len());
    indices.sort_by_key(|index| crashes[*index].lasts != Lasts::Forever);

    // Put the first ones back, each for ever and at a single node.
    for index in indices.into_iter().take(max) {
        let mut crash = PlannedFault { lasts: Lasts::Forever, ..crashes[index].clone() };
        crash.fault.each_targets(&mut |targets| {
            targets.truncate(1);
            if matches!(targets[..], [Target::All | Target::Minority | Target::Majority]) {
                *targets = vec![Target::Random];
            }
        });
        faults.push(crash);
    }
}
