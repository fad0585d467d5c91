//! A trace as JSON lines: a header, then every step and every lost message, in the order of time.

use crate::json::line;
use results::json::trace::{Header, Line, Lost, Step};
use results::trace::{Trace, TraceCause, TraceEffect, TraceLost, TraceStep};
use results::{Fact, NodeId};
use serde_json::{Map, Value};
use std::io::{self, Write};

/// Writes the trace with one object in each line. The first line is a header.
///
/// # Errors
///
/// If `out` fails.
pub fn write(trace: &Trace, out: &mut dyn Write) -> io::Result<()> {
    let mut write = |record: Line| writeln!(out, "{}", line(&record));
    write(Line::Header(Header {
        schema: "splitbrain.trace/1".into(),
        steps: trace.steps.len() as u64,
        lost: trace.lost.len() as u64,
    }))?;

    let mut lost = trace.lost.iter().peekable();
    for step in &trace.steps {
        while let Some(lost) = lost.next_if(|lost| lost.at < step.at) {
            write(Line::Lost(gone(lost)))?;
        }
        write(Line::Step(taken(step)))?;
    }
    lost.try_for_each(|lost| write(Line::Lost(gone(lost))))
}

fn gone(lost: &TraceLost) -> Lost {
    Lost {
        lost: lost.event,
        at: lost.at,
        at_ns: lost.at.0,
        from: lost.from.to_string(),
        to: lost.to.to_string(),
        why: lost.why.into(),
    }
}

fn taken(step: &TraceStep) -> Step {
    Step {
        step: step.number,
        at: step.at,
        at_ns: step.at.0,
        node: step.node.as_ref().map(NodeId::to_string),
        event: step.event,
        next_event: step.next_event,
        cause: cause(&step.cause),
        effects: step.effects.iter().map(effect).collect(),
    }
}

/// An object that says what it is, and what belongs to it.
fn object<const N: usize>(is: &str, fields: [(&str, Value); N]) -> Value {
    let mut map = Map::new();
    map.insert("is".into(), is.into());
    map.extend(fields.into_iter().map(|(name, value)| (name.to_owned(), value)));
    Value::Object(map)
}

fn name(node: &NodeId) -> Value {
    Value::String(node.to_string())
}

fn text(text: &str) -> Value {
    Value::String(text.to_owned())
}

fn cause(cause: &TraceCause) -> Value {
    match cause {
        TraceCause::Boot => object("boot", []),
        TraceCause::Message { from, kind, text: says } => {
            object("message", [("from", name(from)), ("kind", text(kind)), ("text", text(says))])
        }
        TraceCause::Request { client, text: says } => {
            object("request", [("from", name(client)), ("text", text(says))])
        }
        TraceCause::Answer { from, text: says } => {
            object("answer", [("from", name(from)), ("text", text(says))])
        }
        TraceCause::Timer { text: says } => object("timer", [("text", text(says))]),
        TraceCause::Synced => object("synced", []),
        TraceCause::Killed => object("killed", []),
        TraceCause::Client => object("client", []),
        TraceCause::Fault { id, kind, phase, hit, text: says } => object(
            "fault",
            [
                ("id", text(id)),
                ("kind", text(kind.name())),
                ("phase", text(phase.name())),
                ("hit", Value::Array(hit.iter().map(name).collect())),
                ("text", text(says)),
            ],
        ),
    }
}

fn effect(effect: &TraceEffect) -> Value {
    match effect {
        TraceEffect::Send { to, kind, text: says } => {
            let to = to.as_ref().map_or(text("peers"), name);
            object("send", [("to", to), ("kind", text(kind)), ("text", text(says))])
        }
        TraceEffect::Reply { client, text: says } => {
            object("reply", [("to", name(client)), ("text", text(says))])
        }
        TraceEffect::Claim { fact } => claim(fact),
        TraceEffect::Write { text: says } => object("write", [("text", text(says))]),
        TraceEffect::Sync => object("sync", []),
        TraceEffect::File { text: says, lost } => {
            object("file", [("text", text(says)), ("lost", Value::Bool(*lost))])
        }
        TraceEffect::Log { text: says } => object("log", [("text", text(says))]),
        TraceEffect::Timer { text: says } => object("timer", [("text", text(says))]),
        TraceEffect::Invoke { text: says } => object("invoke", [("text", text(says))]),
        TraceEffect::Ask { to, text: says } => {
            object("ask", [("to", name(to)), ("text", text(says))])
        }
        TraceEffect::Return { text: says, ok } => {
            object("return", [("text", text(says)), ("ok", Value::Bool(*ok))])
        }
    }
}

/// A fact by its event's name, with its numbers. Hashes fill 64 bits, more than a JSON reader may keep, so they
/// are written as digits.
fn claim(fact: &Fact) -> Value {
    let mut map = Map::new();
    map.insert("is".into(), "claim".into());
    map.insert("fact".into(), fact.name().into());
    let fields = serde_json::to_value(fact).unwrap_or_default();
    if let Some(Value::Object(fields)) = fields.as_object().and_then(|fact| fact.values().next()) {
        for (name, value) in fields {
            let value = match value.as_u64() {
                Some(hash) if name == "value" || name == "state" => crate::json::hex(hash).into(),
                _ => value.clone(),
            };
            map.insert(name.clone(), value);
        }
    }
    Value::Object(map)
}
