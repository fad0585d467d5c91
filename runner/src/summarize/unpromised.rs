//! Why the runs of a scenario have no promise that says anything about the protocol.

use crate::run::Runner;
use sim_core::fault::FaultKind;
use sim_core::summary::PropertyCounts;
use sim_core::words::join;
use std::collections::BTreeSet;

/// Gives the properties their reason, if none but `no-panic` is promised. `uncovered_faults` are the faults that lifted
/// promises.
pub(super) fn explain(
    properties: &mut [PropertyCounts],
    uncovered_faults: &BTreeSet<FaultKind>,
    sizes: &BTreeSet<u32>,
    runner: &Runner<'_>,
) {
    if properties.iter().any(|counts| {
        counts.promised && !["no-panic", "leader-again"].contains(&counts.property.as_str())
    }) {
        return;
    }
    let why = too_many_byzantine_nodes(uncovered_faults, sizes, runner)
        .unwrap_or_else(|| reason(uncovered_faults, runner));
    for counts in properties.iter_mut().filter(|counts| !counts.promised && counts.not_judged == 0)
    {
        counts.why_not.clone_from(&why);
    }
}

/// Says why the protocol promises nothing here, as the part of a sentence after "because".
fn reason(uncovered_faults: &BTreeSet<FaultKind>, runner: &Runner<'_>) -> String {
    let name = runner.protocol().model(runner.options()).unwrap_or(runner.protocol()).name();

    // The network may be slower than the protocol assumes.
    let network = &runner.scenario.network;
    let handling = harness::run::handling_time(&runner.scenario.costs);
    let longest = network.longest_delay() + handling;
    if let Some((bound, option)) = runner.protocol().contract(runner.options()).max_delay
        && longest > bound
    {
        let key = match (&network.sites, &network.topology) {
            (Some(_), _) => "round-trips",
            (None, Some(_)) => "topology",
            (None, None) => "delay",
        };
        let costs = if handling.0 > 0 { " and costs.message" } else { "" };
        let limit = if option.is_empty() { name.to_owned() } else { format!("{name}.{option}") };
        return format!(
            "messages take up to {} (network.{key}{costs}), but {limit} allows only {}",
            longest.short(),
            bound.short()
        );
    }

    // Otherwise, the faults or the options are the reason.
    let kinds: Vec<String> = uncovered_faults.iter().map(|kind| format!("`{kind}`")).collect();
    let promises = runner.protocol().contract(runner.options()).promises();
    if kinds.is_empty() || promises.iter().all(|promise| promise.property == "no-panic") {
        format!("{name} makes no other promise with these options")
    } else {
        format!("the fault model of {name} does not include {}", join(&kinds))
    }
}

/// The reason if the protocol tolerates these kinds of fault, but only in fewer nodes.
fn too_many_byzantine_nodes(
    uncovered_faults: &BTreeSet<FaultKind>,
    sizes: &BTreeSet<u32>,
    runner: &Runner<'_>,
) -> Option<String> {
    let protocol = runner.protocol();
    let options = runner.options();
    let tolerated = protocol.contract(options).tolerated_faults();
    let is_only_the_number =
        |kind: &FaultKind| protocol.info().is_byzantine(*kind) && tolerated.contains(kind);
    if uncovered_faults.is_empty() || !uncovered_faults.iter().all(is_only_the_number) {
        return None;
    }
    let mut why = format!("more nodes were Byzantine than {} tolerates", protocol.name());
    if let [nodes] = Vec::from_iter(sizes)[..] {
        why +=
            &format!(" (at most {} of {nodes})", protocol.contract(options).max_byzantine(*nodes));
    }
    Some(why)
}
