//! The operations of the clients as a Jepsen history. The start and the end of an operation are two events. Processes
//! have numbers, and a process gets a new number after an operation with an unknown result.
//!
//! | service | form |
//! |---|---|
//! | keys and values | `:read`, `:write`, `:cas` and `:append` with `[key value]`, as in `jepsen.independent` |
//! | lists in transactions | `:txn` with `[[:append 6 1] [:r 6 [1]]]`, as Elle reads them |
//! | accounts | `:transfer` with `{:from 1, :to 2, :amount 5}` and `:read` with all balances, as in the bank test |
//!
//! The loads of programs and servers have the forms of Maelstrom. The name of any other operation is its first word.

use super::Shown;
use crate::collect_btree::tree;
use results::Time;
use results::sorted::VecMap;
use results::trace::{TraceEffect, TraceOperation};
use serde_json::json;
use std::collections::BTreeMap;
use std::fmt::Write;

const LEVELS: &str = "splitbrain-levels";

/// A value in EDN. In JSON, a keyword is a text.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Value {
    Nil,
    Number(i64),
    /// A truth value, or another number.
    Other(serde_json::Value),
    Text(String),
    Keyword(&'static str),
    List(Vec<Value>),
    Map(Vec<(Value, Value)>),
}

/// One event of a history.
struct Event {
    is: &'static str,
    f: String,
    value: Value,
    process: u64,
    at: Time,
    /// Whether it ends a swap that found another value. A plain failure would not show what the swap saw.
    is_mismatch: bool,
    is_final: bool,
}

pub(super) fn edn(shown: &Shown<'_>) -> String {
    let mut out = String::new();
    for (index, event) in events(shown).into_iter().enumerate() {
        let Event { is, f, value, process, at, is_mismatch, is_final } = event;
        let last = if is_final { ", :final? true" } else { "" };
        let error = if is_mismatch { ", :error :mismatch" } else { "" };
        let levels = levels(shown, index)
            .map_or(String::new(), |all| format!(", :{LEVELS} {}", all.in_edn()));
        let _ = writeln!(
            out,
            "{{:type :{is}, :f :{f}, :value {}, :process {process}, :time {}, \
             :index {index}{error}{last}{levels}}}",
            value.in_edn(),
            at.0
        );
    }
    out
}

pub(super) fn json(shown: &Shown<'_>) -> String {
    let line = |(index, event): (usize, Event)| {
        let Event { is, f, value, process, at, is_mismatch, is_final } = event;
        let mut event = json!({ "type": is, "f": f, "value": value.in_json(), "process": process,
                            "time": at.0, "index": index });
        if is_mismatch {
            event["error"] = "mismatch".into();
        }
        if is_final {
            event["final?"] = true.into();
        }
        if let Some(levels) = levels(shown, index) {
            event[LEVELS] = levels.in_json();
        }
        event.to_string()
    };
    let lines: Vec<String> = events(shown).into_iter().enumerate().map(line).collect();
    format!("[{}]\n", lines.join(",\n "))
}

/// The first event of a workload has the consistency that it demands, or `check` would demand the strictest.
fn levels(shown: &Shown<'_>, index: usize) -> Option<Value> {
    if index > 0 || shown.trace.details.recorded.is_empty() {
        return None;
    }
    // A workload that demands more than a level records this under the number 0, which no request has.
    if let Some((_, demands)) = shown.trace.details.recorded.iter().find(|(id, _)| id.number == 0) {
        return Some(Value::of(&demands.values[0]));
    }

    let is_level = |name: &&String| {
        ["eventual", "serializable", "isolation", "committed"].iter().any(|end| name.ends_with(end))
    };
    let names = shown.outcome.findings.iter().map(|finding| &finding.property).filter(is_level);
    let names = Vec::from_iter(names.cloned().map(Value::Text));
    (!names.is_empty()).then_some(Value::List(names))
}

/// Returns the events in the order of the run.
fn events(shown: &Shown<'_>) -> Vec<Event> {
    let operations = &shown.trace.operations;
    let by_id: BTreeMap<String, &TraceOperation> =
        tree(operations.iter().map(|operation| (operation.id.to_string(), operation)));
    let last_client = operations.iter().map(|operation| operation.id.client.index()).max();
    let clients = last_client.unwrap_or(0) as u64 + 1;

    // Each client starts as the process with its own number.
    let mut processes: VecMap<usize, u64> = VecMap::new();
    let mut events = Vec::new();
    for step in &shown.trace.steps {
        for effect in &step.effects {
            // Only the start and the end of an operation are events. Their text begins with its id.
            let (text, is_end) = match effect {
                TraceEffect::Invoke { text } => (text, false),
                TraceEffect::Return { text, .. } => (text, true),
                _ => continue,
            };
            let id = text.split(' ').next().unwrap_or_default();
            let Some(operation) = by_id.get(id) else { continue };
            let client = operation.id.client.index();
            let process = processes.entry(client).or_insert(client as u64);
            let event = event_of(shown, operation, is_end, *process, step.at);

            // An operation with an unknown result may still be running, so its client continues as a new process.
            if event.is == "info" {
                *process += clients;
            }
            events.push(event);
        }
    }
    events
}

/// Returns the event for the start or the end of an operation.
fn event_of(
    shown: &Shown<'_>,
    operation: &TraceOperation,
    is_end: bool,
    process: u64,
    at: results::Time,
) -> Event {
    // An operation whose condition was not met has changed nothing, so for Jepsen it has failed.
    let recorded = shown.trace.details.recorded.get(&operation.id);
    let is_idle = match recorded {
        Some(recorded) => recorded.is_mismatch,
        None => has_changed_nothing(operation),
    };
    let is = match (is_end, operation.done) {
        (false, _) => "invoke",
        (true, Some(true)) if !is_idle => "ok",
        (true, Some(_)) => "fail",
        (true, None) => "info",
    };

    // Jepsen calls the name `f`. A recorded operation has two values: without its result, and with it.
    let is_ok = is == "ok";
    let (f, value) = match recorded {
        Some(recorded) => {
            (recorded.name.to_owned(), Value::of(&recorded.values[usize::from(is_ok)]))
        }
        None => name_and_value(operation, is_ok),
    };

    let is_mismatch = is == "fail" && f == "cas" && is_idle;
    let is_final = recorded.is_some_and(|recorded| recorded.is_final);
    Event { is, f, value, process, at, is_mismatch, is_final }
}

/// Whether the reply says that a condition was not met, so that the operation has changed nothing: a swap that found
/// another value, or a transfer without enough money.
fn has_changed_nothing(operation: &TraceOperation) -> bool {
    match operation.op.split(' ').next() {
        Some("cas") => operation.reply == "false",
        Some("transfer") => operation.reply == "declined",
        _ => false,
    }
}

/// Returns the name and the value of an operation in Jepsen's form. The value includes the result if the operation
/// `is_ok`.
fn name_and_value(operation: &TraceOperation, is_ok: bool) -> (String, Value) {
    let words: Vec<&str> = operation.op.split(' ').collect();
    let pair = |key: &str, value: Value| Value::List(vec![Value::word(key), value]);
    let reply = || if is_ok { Value::words(&operation.reply) } else { Value::Nil };

    match words.as_slice() {
        // A transaction on lists has numbers as its keys.
        ["append" | "read", key, ..] if key.trim_end_matches(',').parse::<u64>().is_ok() => {
            ("txn".into(), transaction(&operation.op, is_ok.then_some(operation.reply.as_str())))
        }

        // These are the operations on accounts.
        ["transfer", from, to, amount] => {
            let parts = [("from", from), ("to", to), ("amount", amount)];
            let parts = parts.map(|(name, word)| (Value::Keyword(name), Value::word(word)));
            ("transfer".into(), Value::Map(parts.into()))
        }
        ["audit", _] => {
            let balances = match reply() {
                Value::List(list) => Value::Map((1..).map(Value::Number).zip(list).collect()),
                other => other,
            };
            ("read".into(), balances)
        }

        // These are the operations on keys and values.
        ["get", key] => ("read".into(), pair(key, reply())),
        ["put", key, value] => ("write".into(), pair(key, Value::word(value))),
        ["append", key, value] => ("append".into(), pair(key, Value::word(value))),
        ["cas", key, old, new] => {
            ("cas".into(), pair(key, Value::List(vec![Value::word(old), Value::word(new)])))
        }

        // Any other operation keeps its first word as its name, and the other words as its value.
        [f, rest @ ..] => {
            let mut value: Vec<Value> = rest.iter().map(|text| Value::word(text)).collect();
            if is_ok {
                value.push(reply());
            }
            (keyword(f), Value::List(value))
        }
        [] => (String::new(), Value::Nil),
    }
}

/// The steps of a transaction on lists: `append 6 1, read 6`. The reply has the lists in the order of the reads.
fn transaction(op: &str, reply: Option<&str>) -> Value {
    let lists = reply.map(|reply| reply.split_inclusive(']').map(|list| Value::word(list.trim())));
    let mut lists = lists.into_iter().flatten();
    let steps = op.split(", ").map(|step| {
        let words: Vec<&str> = step.split(' ').collect();
        Value::List(match words.as_slice() {
            ["read", key] => {
                let list = lists.next().unwrap_or(Value::Nil);
                vec![Value::Keyword("r"), Value::word(key), list]
            }
            ["append", key, value] => {
                vec![Value::Keyword("append"), Value::word(key), Value::word(value)]
            }
            other => other.iter().map(|word| Value::word(word)).collect(),
        })
    });
    Value::List(steps.collect())
}

/// A word that is allowed behind a colon in EDN.
fn keyword(text: &str) -> String {
    let plain = |c: char| if c.is_ascii_alphanumeric() || c == '-' { c } else { '_' };
    text.chars().map(plain).collect()
}

impl Value {
    /// The names of steps become keywords, and the keys of logs numbers.
    fn of(json: &serde_json::Value) -> Value {
        use serde_json::Value as Json;
        match json {
            Json::Null => Value::Nil,
            Json::String(text) => {
                let step =
                    ["r", "w", "append", "send", "poll"].into_iter().find(|name| name == text);
                step.map_or_else(|| Value::Text(text.clone()), Value::Keyword)
            }
            Json::Array(list) => Value::List(list.iter().map(Value::of).collect()),
            Json::Object(map) => Value::Map(
                map.iter().map(|(key, value)| (Value::word(key), Value::of(value))).collect(),
            ),
            other => other.as_i64().map_or_else(|| Value::Other(other.clone()), Value::Number),
        }
    }

    /// A reply: one value, or the numbers of a list.
    fn words(text: &str) -> Value {
        let numbers: Option<Vec<i64>> = text.split(' ').map(|part| part.parse().ok()).collect();
        match numbers {
            Some(list) if list.len() > 1 => {
                Value::List(list.into_iter().map(Value::Number).collect())
            }
            _ => Value::word(text),
        }
    }

    /// A word as a value: a number, nil, a list of words, or a text.
    fn word(text: &str) -> Value {
        if text == "nil" {
            return Value::Nil;
        }
        if let Ok(number) = text.parse::<i64>() {
            return Value::Number(number);
        }
        let list = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
        match list {
            Some(list) => {
                let parts = list.split([',', ' ']).filter(|part| !part.is_empty());
                Value::List(parts.map(Value::word).collect())
            }
            None => Value::Text(text.into()),
        }
    }

    fn in_edn(&self) -> String {
        let joined = |list: &[Value]| list.iter().map(Value::in_edn).collect::<Vec<_>>().join(" ");
        match self {
            Value::Nil => "nil".into(),
            Value::Other(value) => value.to_string(),
            Value::Number(number) => number.to_string(),
            Value::Keyword(name) => format!(":{name}"),
            Value::List(list) => format!("[{}]", joined(list)),
            Value::Map(map) => {
                let pairs = map.iter().map(|(key, value)| joined(&[key.clone(), value.clone()]));
                format!("{{{}}}", pairs.collect::<Vec<_>>().join(", "))
            }
            Value::Text(text) => {
                let escaped = text.replace('\\', "\\\\").replace('"', "\\\"");
                format!("\"{}\"", escaped.replace('\n', "\\n"))
            }
        }
    }

    fn in_json(&self) -> serde_json::Value {
        match self {
            Value::Nil => serde_json::Value::Null,
            Value::Other(value) => value.clone(),
            Value::Number(number) => (*number).into(),
            Value::Keyword(name) => (*name).into(),
            Value::Text(text) => text.as_str().into(),
            Value::List(list) => list.iter().map(Value::in_json).collect(),
            Value::Map(map) => {
                let name = |key: &Value| match key {
                    Value::Keyword(name) => (*name).to_owned(),
                    Value::Text(text) => text.clone(),
                    other => other.in_edn(),
                };
                let pairs = map.iter().map(|(key, value)| (name(key), value.in_json()));
                serde_json::Value::Object(pairs.collect())
            }
        }
    }
}
