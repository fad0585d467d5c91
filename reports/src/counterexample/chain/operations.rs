//! The facts behind a history without a valid order: where the blamed operations took effect, and who answered them.

use super::Reason;
use crate::counterexample::causal_past::{facts, is_of};
use crate::counterexample::in_words;
use crate::steps::acts::Acts;
use results::summary::SeedViolation;
use results::trace::{Topic, TraceCause, TraceEffect, TraceOperation};
use results::{Fact, NodeId, RequestId};

/// Of a conflict of more operations, the chain has only the one whose result is wrong.
const MAX_OPERATIONS: usize = 4;
/// A client that waits for equal answers gets them from at most this many nodes in the chain.
const MAX_ANSWERS: usize = 7;

pub(super) fn reasons(acts: &Acts<'_>, violation: &SeedViolation) -> Vec<Reason> {
    let trace = acts.trace;
    let mut blamed = Vec::from_iter(&trace.operations);
    blamed.retain(|operation| violation.involved.requests.contains(&operation.id));

    // Foreign code does not say where an operation takes effect, so the chain would only repeat the operations.
    if trace.details.causes.is_none() {
        return Vec::new();
    }
    if blamed.len() > MAX_OPERATIONS {
        blamed.retain(|operation| operation.returned == violation.at);
    }

    let mut all = Vec::new();
    if let Some(write) = missed_write(acts, &blamed) {
        add_executions(acts, write, &mut all);
    }
    for operation in blamed {
        add_executions(acts, operation, &mut all);
        add_answers(acts, operation, &mut all);
    }
    add_elections(acts, &mut all);
    all
}

/// If only reads are blamed: the write that the first has seen, or should have seen.
fn missed_write<'a>(acts: &Acts<'a>, blamed: &[&TraceOperation]) -> Option<&'a TraceOperation> {
    let trace = acts.trace;
    let is_write = |operation: &TraceOperation| trace.details.writes.contains(&operation.id);
    if blamed.iter().any(|operation| is_write(operation)) {
        return None;
    }

    let read = blamed.iter().min_by_key(|operation| operation.invoked)?;
    let is_earlier = |write: &&TraceOperation| match (write.position, read.position) {
        (Some(position), Some(of_read)) => position < of_read,
        (position, _) => position.is_some() && write.point <= read.returned,
    };
    let writes = trace.operations.iter().filter(|it| it.key == read.key && is_write(it));
    writes.filter(is_earlier).max_by_key(|write| write.position)
}

/// `c1#2 (append 25 to y)`.
fn name(acts: &Acts<'_>, TraceOperation { id, op, .. }: &TraceOperation) -> String {
    format!("{id} ({})", in_words(acts.trace, Topic::Request, &id.to_string(), op))
}

/// Adds the first execution of an operation at each slot.
fn add_executions(acts: &Acts<'_>, operation: &TraceOperation, all: &mut Vec<Reason>) {
    let mut slots = Vec::new();
    for index in shown(acts) {
        for (position, effect) in acts.trace.steps[index].effects.iter().enumerate() {
            if let TraceEffect::Claim { fact: Fact::Executes { slot, client, number } } = *effect
                && operation.id == (RequestId { client: NodeId::client(client), number })
                && !slots.contains(&slot)
            {
                slots.push(slot);
                let words = format!("executes {} at slot {slot}", name(acts, operation));
                all.push(Reason::new(acts.of_effect(index, Some(position)), words));
            }
        }
    }
}

/// Adds the result of an operation, and the answers from which its client has made it.
fn add_answers(acts: &Acts<'_>, operation: &TraceOperation, all: &mut Vec<Reason>) {
    let trace = acts.trace;
    let id = operation.id.to_string();
    let returns = |index: &usize| {
        let mut effects = trace.steps[*index].effects.iter();
        effects.any(|it| matches!(it, TraceEffect::Return { text, ok: true } if is_of(text, &id)))
    };
    let Some(end) = shown(acts).find(returns) else { return };

    // Find the last answer of each node that has the same result.
    let answer = format!("{id} {}", operation.reply);
    let mut answers: Vec<(NodeId, usize)> = Vec::new();
    for index in acts.senders.before(operation.id.client, end + 1) {
        if let TraceCause::Answer { from, text } = &trace.steps[index].cause
            && *text == id
            && let Some(sent) =
                acts.received(index).filter(|sent| sent.text == answer || index == end)
            && answers.len() < MAX_ANSWERS
            && answers.iter().all(|(node, _)| node != from)
        {
            answers.push((*from, sent.act));
        }
    }

    // A read can be decided when it arrives, and answered much later.
    if let [(node, act)] = answers[..]
        && !trace.details.writes.contains(&operation.id)
    {
        let arrives = |index: &usize| match &trace.steps[*index].cause {
            TraceCause::Request { text, .. } => is_of(text, &id),
            _ => false,
        };
        let arrival = acts.senders.before(node, act + 1).find(arrives);
        all.extend(
            arrival.map(|index| Reason::new(index, format!("gets {}", name(acts, operation)))),
        );
    }

    let result = in_words(trace, Topic::Response, &id, &operation.reply);
    for (_, act) in answers {
        all.push(Reason::new(act, format!("answers {id}: {result}")));
    }
    all.push(Reason::new(end, format!("gets that result of {}", name(acts, operation))));
}

/// Adds the last election between the facts, if its winner makes one of the later ones.
fn add_elections(acts: &Acts<'_>, all: &mut Vec<Reason>) {
    let trace = acts.trace;
    let Some(first) = all.iter().map(|reason| reason.act).min() else { return };

    for index in (first..=acts.end).rev() {
        let step = &trace.steps[index];
        let has_later_fact =
            |reason: &Reason| reason.act > index && trace.steps[reason.act].node == step.node;
        for fact in facts(step) {
            if let Fact::Leads { epoch } = fact
                && all.iter().any(has_later_fact)
            {
                let wording = &trace.details.wording;
                let of = wording.of_epoch(*epoch).map(|epoch| format!(" of {epoch}"));
                let words = format!("becomes the {}{}", wording.leader, of.unwrap_or_default());
                return all.push(Reason::new(acts.of_step(index), words));
            }
        }
    }
}

/// The indices of the steps that a counterexample can show.
fn shown(acts: &Acts<'_>) -> std::ops::Range<usize> {
    let detailed = acts.trace.detailed();
    detailed.start..detailed.end.min(acts.end + 1)
}
