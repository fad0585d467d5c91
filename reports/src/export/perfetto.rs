//! Every step and message in the Trace Event Format of Chrome. Each node is a process, each message a flow, each
//! operation a slice, and each role a slice of a second thread.

use super::Shown;
use crate::steps;
use crate::steps::node_states::Incarnations;
use crate::steps::senders::Senders;
use results::fault::{FaultPhase, Role};
use results::sorted::{VecMap, VecSet};
use results::trace::{TraceCause, TraceOperation, TraceStep};
use results::{NodeId, Time};
use serde_json::{Value, json};

/// The threads of a process.
const STEPS: u32 = 1;
const ROLES: u32 = 2;
/// The process that shows the faults.
const FAULTS: u32 = 1_000_000;

/// Writes the whole run as one JSON object.
pub(super) fn write(shown: &Shown<'_>) -> String {
    let senders = Senders::of(shown.trace, shown.trace.steps.len());
    let mut events: Vec<Value> = vec![named(FAULTS, "faults")];
    let mut known: VecSet<NodeId> = VecSet::new();
    let mut incarnations = Incarnations::default();
    let mut roles: VecMap<NodeId, (String, Time)> = VecMap::new();
    // Faults that have started and not healed, with their names.
    let mut open: VecMap<&str, &str> = VecMap::new();

    for (index, step) in shown.trace.steps.iter().enumerate() {
        incarnations.advance(step);
        events.extend(fault_event(step, &mut open));

        // Show each step of a node as a short slice (`X`). The first one also names the process.
        let Some(node) = step.node else { continue };
        let pid = process(node);
        if known.insert(node) {
            events.push(named(pid, &node.to_string()));
        }
        let did: Vec<_> = step.effects.iter().map(steps::show).collect();
        events.push(json!({
            "ph": "X", "cat": "step", "name": steps::caused(&step.cause), "pid": pid,
            "tid": STEPS, "ts": micros(step.at), "dur": 1,
            "args": { "step": step.number, "did": did }
        }));

        if let Some((sender, _)) = senders.sender(index) {
            add_flow(&mut events, &shown.trace.steps[sender], step);
        }

        role(&mut events, &mut roles, node, &incarnations, step.at);
    }

    // Faults and roles that still last end with the run.
    let end = shown.trace.steps.last().map_or(Time::ZERO, |step| step.at);
    events.extend(open.into_iter().map(|(id, name)| fault("e", id, name, end)));
    for (node, (role, since)) in roles {
        events.push(slice(process(node), ROLES, &role, since, end));
    }

    events.extend(shown.trace.operations.iter().map(|operation| operation_slice(operation, end)));

    let title = shown.title;
    json!({ "traceEvents": events, "displayTimeUnit": "ms", "otherData": { "title": title } })
        .to_string()
        + "\n"
}

/// Adds the start (`s`) and the end (`f`) of the arrow for a message between two different nodes.
fn add_flow(events: &mut Vec<Value>, sent: &TraceStep, received: &TraceStep) {
    let (Some(from), Some(to)) = (sent.node, received.node) else { return };
    if from == to {
        return;
    }
    for (phase, node, at) in [("s", from, sent.at), ("f", to, received.at)] {
        // The tools of Chrome connect the end of a flow with the slice of the same category at that time.
        events.push(json!({
            "ph": phase, "cat": "step", "name": "message", "id": received.event, "bp": "e",
            "pid": process(node), "tid": STEPS, "ts": micros(at)
        }));
    }
}

/// The event of a step in which a fault starts or heals. It updates the faults that are `open`.
fn fault_event<'a>(step: &'a TraceStep, open: &mut VecMap<&'a str, &'a str>) -> Option<Value> {
    let TraceCause::Fault { id, kind, phase, text, .. } = &step.cause else { return None };

    // A fault without a duration, or without a node to hit, is a single moment.
    let lasts = kind.lasts();
    Some(match *phase {
        FaultPhase::Starts if lasts => {
            open.insert(id, text);
            fault("b", id, text, step.at)
        }
        // The end of a span must have the same name as its beginning.
        FaultPhase::Heals => fault("e", id, open.remove(&id.as_str()).unwrap_or(text), step.at),
        _ => fault("n", id, text, step.at),
    })
}

/// The slice of an operation of a client. An operation that has not returned lasts until `end`.
fn operation_slice(operation: &TraceOperation, end: Time) -> Value {
    let until = operation.returned.unwrap_or(end);
    let name = match operation.done {
        Some(true) => format!("{} = {}", operation.op, operation.reply),
        Some(false) => format!("{} failed", operation.op),
        None => format!("{} ?", operation.op),
    };
    slice(process(operation.id.client), ROLES, &name, operation.invoked, until)
}

/// The number of a process: nodes first, then clients.
fn process(node: NodeId) -> u32 {
    if node.is_client() { 10_000 + node.index() as u32 } else { 1 + node.index() as u32 }
}

fn named(pid: u32, name: &str) -> Value {
    json!({ "ph": "M", "cat": "__metadata", "name": "process_name", "pid": pid, "tid": 0, "ts": 0,
            "args": { "name": name } })
}

/// The beginning (`b`) or the end (`e`) of a fault, or a single moment (`n`).
fn fault(is: &str, id: &str, name: &str, at: Time) -> Value {
    json!({ "ph": is, "cat": "fault", "id": id, "name": name, "pid": FAULTS, "tid": STEPS,
            "ts": micros(at) })
}

fn slice(pid: u32, tid: u32, name: &str, from: Time, until: Time) -> Value {
    json!({ "ph": "X", "cat": "span", "name": name, "pid": pid, "tid": tid, "ts": micros(from),
            "dur": micros(until) - micros(from) })
}

fn micros(at: Time) -> f64 {
    at.0 as f64 / 1_000.0
}

/// When the role of a node has changed: ends the slice of the old role and starts the next.
fn role(
    events: &mut Vec<Value>,
    roles: &mut VecMap<NodeId, (String, Time)>,
    node: NodeId,
    incarnations: &Incarnations,
    at: Time,
) {
    if node.is_client() || node.as_service().is_some() {
        return;
    }

    let incarnation = incarnations.of(node);
    let current = match incarnation.role {
        Role::Follower => format!("follows {}", incarnation.epoch),
        Role::Candidate => format!("campaigns {}", incarnation.epoch),
        Role::Leader => format!("leads {}", incarnation.epoch),
    };

    match roles.get(&node) {
        Some((known, _)) if *known == current => {}
        Some((known, since)) => {
            events.push(slice(process(node), ROLES, known, *since, at));
            roles.insert(node, (current, at));
        }
        None => drop(roles.insert(node, (current, at))),
    }
}
