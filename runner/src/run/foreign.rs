//! What the faults of a scenario mean for a program.

use harness::{Catalogue, DynProtocol, External, Options};
use scenarios::format::{FaultKinds, Scenario};
use sim_core::Span;
use sim_core::fault::FaultKind;

/// The kinds of fault that a scenario names.
fn named(scenario: &Scenario) -> Vec<FaultKind> {
    let mut kinds = Vec::from_iter(scenario.faults.iter().map(|line| line.what.kind()));
    if let Some(FaultKinds::These(these)) = scenario.nemesis.as_ref().map(|nemesis| &nemesis.kinds)
    {
        kinds.extend(these);
    }
    kinds.extend((scenario.clocks.skew != Span::ZERO).then_some(FaultKind::ClockJump));
    kinds.extend((scenario.clocks.drift_ppm != 0).then_some(FaultKind::ClockDrift));
    kinds
}

/// Why a program cannot take the faults of a scenario.
pub(super) fn refusal(
    scenario: &Scenario,
    protocol: &dyn DynProtocol,
    options: &Options,
    external: &External,
) -> Option<String> {
    let adapter = protocol.info().adapter;
    let lacks_client = adapter.runs_servers() && !adapter.services(options).has_client;
    if lacks_client && scenario.clients.count > 0 {
        let help = "name its program, or write clients.count = 0";
        return Some(format!("[server]: `client` is missing; {help}"));
    }

    let has_others = scenario
        .nemesis
        .as_ref()
        .is_some_and(|nemesis| !matches!(nemesis.kinds, FaultKinds::These(_)));
    if has_others && protocol.info().adapter.takes_only_named_faults() {
        let help = "list them in [nemesis], for example kinds = [\"cut\"]";
        return Some(format!("a Maelstrom node gets only the random faults that you name; {help}"));
    }

    let kinds = named(scenario);
    let (kind, why) = external.refused.iter().find(|(kind, _)| kinds.contains(kind))?;
    Some(format!("the fault `{kind}` cannot be injected into this program: {why}"))
}

/// The options of foreign code under the faults of a scenario, and with the model of its algorithm.
pub(super) fn fitted(
    mut options: Options,
    protocol: &dyn DynProtocol,
    scenario: &Scenario,
    catalogue: &Catalogue,
) -> Options {
    if scenario.nemesis.as_ref().is_some_and(|nemesis| nemesis.swarm) {
        options = protocol.info().adapter.under_swarm(&options);
    }
    protocol.with_model(options, catalogue)
}
