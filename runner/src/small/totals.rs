//! Adds up the messages and syncs of each cause, and selects what diagrams show.

use super::links::Message;
use super::split_id;
use super::walk::Walk;
use sim_core::fault::FaultPhase;
use sim_core::small::{Cause, Cost, SmallRun};
use sim_core::trace::{Arrow, Sequence, Trace, TraceCause, TraceEffect};
use sim_core::{Fact, Time};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the costs of a run by operation and by election, and the content of its diagram.
pub(super) fn of(walk: Walk<'_>) -> (SmallRun, Sequence) {
    let mut run = SmallRun::default();
    run.operations = walk.operations.rows();
    run.elections = walk.elections.rows.clone();
    run.costs = costs(&walk);

    // Charge each cost to its operations or its election.
    for cost in &run.costs {
        let messages: u64 = cost.messages.iter().map(|(_, count)| count).sum();
        let syncs: u64 = cost.syncs.iter().map(|(_, count)| count).sum();
        match &cost.cause {
            Cause::Operations(all) => {
                for (index, operation) in all.iter().enumerate() {
                    run.operations[*operation].messages += share(messages, index, all.len());
                    run.operations[*operation].syncs += share(syncs, index, all.len());
                }
            }
            Cause::Election(election) => {
                run.elections[*election].messages = messages;
                run.elections[*election].syncs = syncs;
            }
            _ => {}
        }
    }

    let sequence = sequence(&walk, &run);
    (run, sequence)
}

/// Divides a total into equal whole shares, and returns the one at this index. The first shares take the remainder.
fn share(total: u64, index: usize, shares: usize) -> u64 {
    (total + (shares - 1 - index) as u64) / shares as u64
}

/// Counts the messages and syncs of each cause.
fn costs(walk: &Walk<'_>) -> Vec<Cost> {
    let mut costs = BTreeMap::<&Cause, Cost>::new();

    // Count the messages by their kind. Those that a node sends to itself are free.
    for (message, mark) in walk.links.messages.iter().zip(&walk.messages) {
        if message.from == message.to {
            continue;
        }
        let cause = if message.is_withheld { &Cause::Withheld } else { walk.cause(*mark) };
        let cost = costs.entry(cause).or_default();
        if message.is_with_client() {
            count(&mut cost.with_clients, message.kind);
            continue;
        }

        // Count the kind that has arrived, because a Byzantine sender can replace a message by one of another kind.
        match message.received.map(|index| &walk.trace.steps[index].cause) {
            Some(TraceCause::Message { kind, .. }) => count(&mut cost.messages, kind),
            _ => count(&mut cost.messages, message.kind),
        }
        if message.is_lost {
            count(&mut cost.lost, message.kind);
        }
    }

    // Count the syncs by their node. A sync has the cause of the first message that waited for it.
    for (index, step) in walk.trace.steps.iter().enumerate() {
        for _ in step.effects.iter().filter(|effect| matches!(effect, TraceEffect::Sync)) {
            let mark = walk.awaited.get(&index).unwrap_or(&walk.steps[index]);
            let cost = costs.entry(walk.cause(*mark)).or_default();
            if walk.trace.details.answer_syncs.contains(&index) {
                count(&mut cost.with_clients, "sync");
            } else {
                count(&mut cost.syncs, &step.node.unwrap_or_default().to_string());
            }
        }
    }

    // Sort by length first, so that `n10` comes after `n9`.
    for (cause, cost) in &mut costs {
        cost.cause = (*cause).clone();
        cost.syncs.sort_by_key(|(node, _)| (node.len(), node.clone()));
    }
    costs.into_values().collect()
}

fn count(counts: &mut Vec<(String, u64)>, name: &str) {
    match counts.iter_mut().find(|(known, _)| known == name) {
        Some((_, count)) => *count += 1,
        None => counts.push((name.to_owned(), 1)),
    }
}

/// Selects the messages and the steps that the diagram of a run shows.
fn sequence(walk: &Walk<'_>, run: &SmallRun) -> Sequence {
    let trace = walk.trace;
    let first_fault =
        trace.steps.iter().find(|step| is_fault(&step.cause)).map_or(Time::NEVER, |step| step.at);

    let is_shown = |cause: &Cause| shows_cause(run, cause, first_fault);

    // Each message with such a cause is an arrow, which needs the steps at both of its ends.
    let mut sequence = Sequence::default();
    let mut steps = BTreeSet::new();
    for (message, mark) in walk.links.messages.iter().zip(&walk.messages) {
        if message.from != message.to && is_shown(walk.cause(*mark)) {
            steps.extend([walk.links.origin(message.sent, message.effect), message.sent]);
            steps.extend(message.received);
            sequence.arrows.push(arrow(trace, message));
        }
    }

    steps.extend(notable_steps(walk, run, first_fault, &is_shown));
    sequence.elections.clone_from(&walk.elections.first_steps);
    sequence.steps = steps.into_iter().collect();
    sequence
}

/// Whether the diagram of a run shows the messages with this cause.
fn shows_cause(run: &SmallRun, cause: &Cause, first_fault: Time) -> bool {
    match cause {
        Cause::Operations(_) | Cause::Repair => true,

        // The first election is shown only if a fault took part in it, or if nothing else is shown.
        Cause::Election(index) => {
            let election = &run.elections[*index];
            let has_fault = election.won.is_none_or(|won| first_fault <= won);
            let is_all = run.operations.is_empty() && run.elections.len() == 1;
            !election.is_start_up || has_fault || is_all
        }

        // Acknowledgements would hide the election, but a new leader's first writes matter.
        Cause::BesideElection(index) => {
            let has_syncs =
                run.costs.iter().any(|cost| cost.cause == *cause && !cost.syncs.is_empty());
            !run.elections[*index].is_start_up && !run.operations.is_empty() && has_syncs
        }
        _ => false,
    }
}

fn is_fault(cause: &TraceCause) -> bool {
    matches!(cause, TraceCause::Fault { phase, .. } if *phase != FaultPhase::NoEffect)
}

/// Returns the steps that a diagram shows even without an arrow: faults, restarts, and steps with news.
fn notable_steps(
    walk: &Walk<'_>,
    run: &SmallRun,
    first_fault: Time,
    is_shown: &dyn Fn(&Cause) -> bool,
) -> Vec<usize> {
    let first_call =
        run.operations.first().and_then(|operation| operation.at).unwrap_or(Time::NEVER);
    let has_random_operations = run.costs.iter().any(|cost| cost.cause == Cause::RandomOperations);

    let mut indices = Vec::new();
    let mut leader = None;
    for (index, step) in walk.trace.steps.iter().enumerate() {
        // Notice a repeated claim to lead: several initiators of the first election can announce the same winner.
        let claims_to_lead = step
            .effects
            .iter()
            .any(|effect| matches!(effect, TraceEffect::Claim { fact: Fact::Leads { .. } }));
        let is_repeat = leader == step.node && step.at < first_fault;
        if claims_to_lead {
            leader = step.node;
        }

        // A claim can matter without a shown cause: a follower learns of a commit from a heartbeat.
        let is_news = |effect: &TraceEffect| match effect {
            TraceEffect::Claim { fact: Fact::Leads { .. } } if !is_repeat => true,
            TraceEffect::Claim { fact: Fact::Follows { .. } } if step.at > first_fault => true,
            TraceEffect::Claim { fact: Fact::Truncates { .. } } => true,
            TraceEffect::Claim { .. } if step.at >= first_call && !has_random_operations => true,
            TraceEffect::Timer { .. } => false,
            _ => is_shown(walk.cause(walk.steps[index])),
        };
        let restarts = step.cause == TraceCause::Boot && step.at > Time::ZERO;
        if is_fault(&step.cause) || restarts || step.effects.iter().any(is_news) {
            indices.push(index);
        }
    }
    indices
}

fn arrow(trace: &Trace, message: &Message<'_>) -> Arrow {
    let mut arrow = Arrow::default();
    arrow.sent = message.sent;
    arrow.received = message.received;
    arrow.from = message.from;
    arrow.to = message.to;
    arrow.kind = message.kind;
    arrow.text = message.text.to_owned();

    // Show what has arrived, which may differ from what was sent.
    if let Some(index) = message.received {
        if let TraceCause::Message { kind, text, .. } = &trace.steps[index].cause {
            (arrow.kind, arrow.text) = (kind, text.clone());
        } else if let Some(Some(answer)) =
            trace.details.causes.as_ref().and_then(|causes| causes.answers.get(&index))
        {
            arrow.text = format!("{} {answer}", split_id(message.text).0);
        }
    }
    arrow.is_false = message.is_withheld || arrow.text != message.text;
    arrow
}
