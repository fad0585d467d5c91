//! Points to a declaration that may be missing, if a user's code fails where it may assume more than it has said.

use super::{Case, Extras, Runner};
use scenarios::plan::first_random;
use sim_core::fault::{FaultKind, Lasts};
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::trace::Trace;
use std::collections::BTreeSet;

pub(super) fn add_notes(runner: &Runner<'_>, case: &Case<'_>, outcome: &mut Outcome) {
    if runner.replaces_leader(case) {
        outcome.notes.add("it has no leader, so a fault of the leader hits a random node", None);
    }

    let has_model =
        runner.protocol().info().is_built_in || runner.protocol().model(&case.options).is_some();
    if !has_model && outcome.verdict() == Verdict::Broken {
        timely_messages(runner, case, outcome);
        all_nodes(runner, case, outcome);
    }
}

/// Finds the violations that need a repeated write, by a control run in which clients send each write once. Most
/// protocols recognise a repeated write, so its second arrival alone says nothing.
pub(super) fn needs_repeated_write(
    runner: &Runner<'_>,
    case: &Case<'_>,
    outcome: &Outcome,
    trace: &Trace,
) -> Vec<String> {
    let protocol = runner.protocol();
    let mut violated = runner.failures(outcome);
    violated.retain(|finding| {
        finding.verdict == Verdict::Broken
            && !protocol.info().endings.contains(&finding.property.as_str())
    });

    let arrivals = &trace.details.write_arrivals;
    let has_repetition = BTreeSet::from_iter(arrivals.values()).len() < arrivals.len();
    if protocol.info().is_built_in || violated.is_empty() || !has_repetition {
        return Vec::new();
    }

    let mut job = case.job(Extras::default());
    if let Some(clients) = &mut job.clients {
        clients.policy.sends_writes_once = true;
    }
    let control = protocol.run(&job, &()).outcome;
    violated.retain(|finding| {
        control.finding(&finding.property).is_some_and(|same| same.verdict == Verdict::Holds)
    });
    violated.into_iter().map(|finding| finding.property).collect()
}

/// Adds a note if a run only failed to recover, and a random crash lasted for ever.
fn all_nodes(runner: &Runner<'_>, case: &Case<'_>, outcome: &mut Outcome) {
    let first = first_random(&case.scenario);
    let mut random = case.plan.faults.iter().filter(|planned| planned.id.fault >= first);

    // A violation without a step is a deadline that has passed.
    let is_late = |finding: &Finding| finding.step.is_none() && finding.at > Some(case.plan.heal);
    if random.any(|planned| planned.lasts == Lasts::Forever && planned.fault.kind().is_crash())
        && outcome.findings.iter().filter(|finding| finding.verdict == Verdict::Broken).all(is_late)
    {
        let remedy = if runner.external().is_some() {
            "write `forever = false` in [nemesis]"
        } else {
            "say so with `Description::can_make_progress`"
        };
        let note = format!(
            "a run did not recover after the swarm had crashed one node forever. If the system needs all its nodes, \
             {remedy}"
        );
        outcome.notes.add(&note, None);
    }
}

/// Adds a note if a failed promise does not cover delays, and the protocol declares no limit for them.
fn timely_messages(runner: &Runner<'_>, case: &Case<'_>, outcome: &mut Outcome) {
    let protocol = runner.protocol();
    if protocol.contract(&case.options).max_delay.is_some() {
        return;
    }

    let has_failed = |name: &str| {
        outcome.finding(name).is_some_and(|finding| finding.verdict == Verdict::Broken)
    };
    if protocol
        .contract(&case.options)
        .promises()
        .iter()
        .any(|promise| has_failed(promise.property) && !promise.under.contains(&FaultKind::Delay))
    {
        let note = format!(
            "messages took up to {} in a failed run, and the promise does not cover `delay`. If the protocol needs \
             faster messages, declare their limit with `Description::max_delay`",
            case.scenario.network.longest_delay().short()
        );
        outcome.notes.add(&note, None);
    }
}
