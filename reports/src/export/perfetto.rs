//! Every step and message in the Trace Event Format of Chrome. Each node is a process, each message a flow, and each
//! role a slice of a second thread.
//!
//! The slices of one thread must nest. Faults and operations can overlap in any way, so they are asynchronous events.

use super::Shown;
use crate::steps;
use crate::steps::node_states::Incarnations;
use crate::steps::senders::Senders;
use results::fault::{FaultPhase, Role};
use results::sorted::{VecMap, VecSet};
use results::trace::{Trace, TraceCause, TraceOperation, TraceStep};
use results::{NodeId, Span, Time};
use serde::Serialize;
use std::io::{self, Write};

/// The threads of a process.
const STEPS: u32 = 1;
const ROLES: u32 = 2;
/// The process that shows the faults.
const FAULTS: u32 = 1_000_000;
/// A step takes no time, but a slice needs a length to be visible.
const STEP_LENGTH: Span = Span::micros(1);

/// One event. The fields have the names of the format, and times are in microseconds.
#[derive(Default, Serialize)]
struct Event<'a> {
    /// The type, such as `X` for a slice.
    ph: &'static str,
    cat: &'static str,
    name: &'a str,
    pid: u32,
    tid: u32,
    ts: f64,
    #[serde(skip_serializing_if = "Option::is_none")]
    dur: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<Id<'a>>,
    /// `e` binds a flow to the slice that encloses it.
    #[serde(skip_serializing_if = "Option::is_none")]
    bp: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    args: Option<Args<'a>>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum Id<'a> {
    Number(u64),
    Text(&'a str),
}

#[derive(Serialize)]
#[serde(untagged)]
enum Args<'a> {
    Process { name: &'a str },
    Step { step: u64, did: Vec<String> },
}

/// Writes the whole run as one JSON object.
pub(super) fn write(shown: &Shown<'_>, out: &mut dyn Write) -> io::Result<()> {
    let trace = shown.trace;
    let title = serde_json::to_string(shown.title)?;
    write!(out, r#"{{"displayTimeUnit":"ms","otherData":{{"title":{title}}},"traceEvents":["#)?;

    let mut writer = Writer {
        out,
        buffer: Vec::new(),
        named: VecSet::new(),
        incarnations: Incarnations::default(),
        roles: VecMap::new(),
        faults: VecMap::new(),
    };
    writer.name_process(FAULTS, "faults")?;

    let ends = ends_of_steps(trace);
    let senders = Senders::of(trace, trace.steps.len());
    for (index, step) in trace.steps.iter().enumerate() {
        writer.incarnations.advance(step);
        writer.fault(step)?;

        let Some(node) = step.node else { continue };
        writer.step(node, step, ends[index])?;
        if let Some((sender, _)) = senders.sender(index) {
            writer.flow(&trace.steps[sender], step)?;
        }
        writer.role(node, step.at)?;
    }

    // All that still lasts ends with the run.
    let end = trace.steps.last().map_or(Time::ZERO, |step| step.at);
    for (id, name) in std::mem::take(&mut writer.faults) {
        writer.write(&fault("e", id, name, end))?;
    }
    for (node, (role, since)) in std::mem::take(&mut writer.roles) {
        writer.write(&slice(node, ROLES, &role, since, end))?;
    }
    for operation in &trace.operations {
        writer.operation(operation, end)?;
    }
    writeln!(writer.out, "]}}")
}

struct Writer<'a> {
    out: &'a mut dyn Write,
    /// The last event; empty before the first.
    buffer: Vec<u8>,
    named: VecSet<NodeId>,
    incarnations: Incarnations,
    /// The role of each node, and since when it has it.
    roles: VecMap<NodeId, (String, Time)>,
    /// The names of the faults that have started and not healed, by id.
    faults: VecMap<&'a str, &'a str>,
}

impl<'a> Writer<'a> {
    fn write(&mut self, event: &Event<'_>) -> io::Result<()> {
        let is_first = self.buffer.is_empty();
        self.buffer.clear();
        if !is_first {
            self.buffer.push(b',');
        }
        serde_json::to_writer(&mut self.buffer, event)?;
        self.out.write_all(&self.buffer)
    }

    fn name_process(&mut self, pid: u32, name: &str) -> io::Result<()> {
        let args = Some(Args::Process { name });
        self.write(&Event {
            ph: "M",
            cat: "__metadata",
            name: "process_name",
            pid,
            args,
            ..Event::default()
        })
    }

    /// Writes a step of a node as a short slice. The first one also names the process.
    fn step(&mut self, node: NodeId, step: &TraceStep, end: Time) -> io::Result<()> {
        if self.named.insert(node) {
            self.name_process(process(node), &node.to_string())?;
        }

        let name = steps::caused(&step.cause);
        let did = step.effects.iter().map(steps::show).collect();
        let args = Some(Args::Step { step: step.number, did });
        self.write(&Event { cat: "step", args, ..slice(node, STEPS, &name, step.at, end) })
    }

    /// Writes the start (`s`) and the end (`f`) of the arrow for a message between two different nodes.
    fn flow(&mut self, sent: &TraceStep, received: &TraceStep) -> io::Result<()> {
        let (Some(from), Some(to)) = (sent.node, received.node) else { return Ok(()) };
        if from == to {
            return Ok(());
        }

        // The tools of Chrome connect the end of a flow with the slice of the same category at that time.
        for (ph, node, at) in [("s", from, sent.at), ("f", to, received.at)] {
            self.write(&Event {
                ph,
                cat: "step",
                name: "message",
                pid: process(node),
                tid: STEPS,
                ts: micros(at.0),
                id: Some(Id::Number(received.event)),
                bp: Some("e"),
                ..Event::default()
            })?;
        }
        Ok(())
    }

    /// Writes the event of a step in which a fault starts or heals.
    fn fault(&mut self, step: &'a TraceStep) -> io::Result<()> {
        let TraceCause::Fault { id, kind, phase, text, .. } = &step.cause else { return Ok(()) };
        let event = match *phase {
            FaultPhase::Starts if kind.lasts() => {
                self.faults.insert(id, text);
                fault("b", id, text, step.at)
            }
            // The end of a span must have the same name as its beginning.
            FaultPhase::Heals => {
                fault("e", id, self.faults.remove(&id.as_str()).unwrap_or(text), step.at)
            }
            // A fault without a duration, or without a node to hit, is a single moment.
            _ => fault("n", id, text, step.at),
        };
        self.write(&event)
    }

    /// If the role of a node has changed, writes the slice of the old one.
    fn role(&mut self, node: NodeId, at: Time) -> io::Result<()> {
        if node.is_client() || node.as_service().is_some() {
            return Ok(());
        }

        let incarnation = self.incarnations.of(node);
        let current = match incarnation.role {
            Role::Follower => format!("follows {}", incarnation.epoch),
            Role::Candidate => format!("campaigns {}", incarnation.epoch),
            Role::Leader => format!("leads {}", incarnation.epoch),
        };
        if self.roles.get(&node).is_some_and(|(known, _)| *known == current) {
            return Ok(());
        }
        match self.roles.insert(node, (current, at)) {
            Some((old, since)) => self.write(&slice(node, ROLES, &old, since, at)),
            None => Ok(()),
        }
    }

    /// Writes the beginning and the end of an operation. One that has not returned lasts until `end`.
    fn operation(&mut self, operation: &TraceOperation, end: Time) -> io::Result<()> {
        let id = &operation.id.to_string();
        let name = &match operation.done {
            Some(true) => format!("{} = {}", operation.op, operation.reply),
            Some(false) => format!("{} failed", operation.op),
            None => format!("{} ?", operation.op),
        };

        let until = operation.returned.unwrap_or(end).max(operation.invoked);
        for (ph, at) in [("b", operation.invoked), ("e", until)] {
            self.write(&Event {
                ph,
                cat: "operation",
                name,
                pid: process(operation.id.client),
                tid: ROLES,
                ts: micros(at.0),
                id: Some(Id::Text(id)),
                ..Event::default()
            })?;
        }
        Ok(())
    }
}

/// When the slice of each step ends: no later than the next step of its node.
fn ends_of_steps(trace: &Trace) -> Vec<Time> {
    let mut next_of_node = VecMap::new();
    let mut ends = vec![Time::ZERO; trace.steps.len()];
    for (index, step) in trace.steps.iter().enumerate().rev() {
        let next = next_of_node.insert(step.node, step.at).unwrap_or(Time::NEVER);
        ends[index] = next.min(step.at + STEP_LENGTH);
    }
    ends
}

/// The number of a process: nodes first, then clients.
fn process(node: NodeId) -> u32 {
    if node.is_client() { 10_000 + node.index() as u32 } else { 1 + node.index() as u32 }
}

/// The beginning (`b`) or the end (`e`) of a fault, or a single moment (`n`).
fn fault<'a>(ph: &'static str, id: &'a str, name: &'a str, at: Time) -> Event<'a> {
    let id = Some(Id::Text(id));
    Event {
        ph,
        cat: "fault",
        name,
        pid: FAULTS,
        tid: STEPS,
        ts: micros(at.0),
        id,
        ..Event::default()
    }
}

fn slice(node: NodeId, tid: u32, name: &str, from: Time, until: Time) -> Event<'_> {
    let (ts, dur) = (micros(from.0), Some(micros(until.0 - from.0)));
    Event { ph: "X", cat: "span", name, pid: process(node), tid, ts, dur, ..Event::default() }
}

fn micros(nanos: u64) -> f64 {
    nanos as f64 / 1_000.0
}
