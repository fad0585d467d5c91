//! `--strict`: the promises that the user did not name must be tested too, and so must the faults that they cover.

use runner::explore::Exploration;
use runner::run::Runner;
use sim_core::fault::FaultKind;
use sim_core::judge::{Check, Source, State};
use sim_core::summary::{Expectation, Summary};
use sim_core::words::join;
use std::ops::Range;

/// Adds what `--strict` requires to the expectations of a summary, so that every format shows it.
pub fn require(summary: &mut Summary, runner: &Runner<'_>) {
    // Real servers get few seeds. Whether a short fault meets one of their messages is then a matter of chance.
    let has_servers = runner.protocol().info().adapter.runs_servers();
    let is_sample =
        has_servers && runner.scenario.nemesis.as_ref().is_some_and(|nemesis| nemesis.swarm);
    let never = if is_sample && !summary.fault_counts.is_empty() {
        Vec::new()
    } else {
        summary.never.clone()
    };
    require_with(summary, &never);
}

/// The kinds of fault that can occur in a search. Drawn settings can exclude a kind, so this asks several seeds.
pub fn possible_faults(runner: &Runner<'_>, seeds: Range<u64>) -> Vec<FaultKind> {
    let drawn = seeds.take(32).flat_map(|seed| runner.allowed_in(seed));
    let mut kinds: Vec<FaultKind> = drawn.collect();
    kinds.sort_unstable();
    kinds.dedup();
    kinds
}

/// `never` has the kinds of random fault that should have occurred, even if the scenario does not name them.
fn require_with(summary: &mut Summary, never: &[FaultKind]) {
    if summary.seeds.run == 0 {
        return;
    }

    // Even a few seeds must test the scenario's own faults, planted bugs and settings.
    summary.stop_waiting();

    let never = Vec::from_iter(never.iter().map(ToString::to_string));
    let faults =
        if never.is_empty() { String::new() } else { format!("never occurred: {}", join(&never)) };
    let is_unnamed = |check: &&Check| matches!(check.source, Source::Promise | Source::Coverage);
    let judgement = summary.judgement();
    let promises = judgement.with(State::Open).filter(is_unnamed);
    let promises = Vec::from_iter(promises.map(|check| format!("{}: {}", check.name, check.why)));

    summary.expectations.push(requirement("every fault has an effect", faults));
    summary.expectations.push(requirement("every promise is judged", promises.join("; ")));
}

/// A requirement of `--strict`. It stays open if anything is missing.
fn requirement(text: &str, missing: String) -> Expectation {
    Expectation {
        scope: "strict".into(),
        text: text.into(),
        met: missing.is_empty().then_some(true),
        measured: missing,
        ..Expectation::default()
    }
}

/// The same for `explore`, and that each bound has an effect. A search that has ended early cannot show this.
pub fn require_of_search(result: &mut Exploration) {
    if result.stopped.is_none() && result.violation.is_none() {
        let never = result.summary.never.clone();
        require_with(&mut result.summary, &never);
        let bounds = requirement("every bound has an effect", join(&result.idle_bounds));
        result.summary.expectations.push(bounds);
        result.conclude();
    }
}
