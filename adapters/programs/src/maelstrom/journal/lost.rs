//! The way of a value that a final read lacks: where it was last sent, and what dropped it.

use super::{Blamed, Entry, Journal};
use crate::maelstrom::address::Address;
use crate::workload::operations::Op;
use serde_json::Value;
use sim_core::fault::FaultPhase;
use sim_core::trace::{Highlight, Trace, TraceCause};
use sim_core::{Ending, NodeId, Time};
use std::collections::BTreeSet;

/// Returns the highlights that show where a lost value has gone. None if no value is lost.
pub(crate) fn clues(journal: &Journal, trace: &Trace) -> Option<Vec<Highlight>> {
    let (value, read) = lost(journal)?;
    let node = *journal.asked.get(&read.id)?;
    let (end, _) = *read.returned.as_ref()?;

    // Find the messages that have carried the value until the end of the read.
    let carries_value = carries(journal, value);
    let is_relevant = |entry: &&Entry| entry.at <= end && carries_value(entry);
    let received = Vec::from_iter(journal.read.iter().filter(is_relevant));
    let sent = Vec::from_iter(journal.sent.iter().filter(is_relevant));
    let to_node = sent.iter().filter(|entry| entry.message.dest == Address::Id(node));

    // Start the counterexample where a node first received the value.
    let mut clues = Vec::from_iter(received.first().map(|entry| describe_receipt(entry, value)));
    let mut ending = String::new();
    if let Some(last) = received.iter().rfind(|entry| entry.node == node) {
        // The node has had the value, so a crash may have taken it.
        clues.push(describe_receipt(last, value));
        let crash = first_crash(last, end, trace);
        if crash.is_none() {
            ending = ", although it has received it".into();
        }
        clues.extend(crash);
    } else if let Some(last) = to_node.clone().next_back() {
        // The value was sent to the node, but never arrived.
        let how_often = match to_node.count() {
            1 => format!("No other message to {node} has it"),
            tries => format!("It is the last of {tries} messages to {node} that have it"),
        };
        clues.push(describe_send(last, value, &how_often));
        clues.extend(dropped(last, trace));
    } else {
        // No message to the node has the value, so show where it was seen last.
        if let Some(last) = sent.last() {
            clues.push(describe_send(last, value, "It is the last message with this value"));
            clues.extend(dropped(last, trace));
        } else if let Some(holder) = received.first() {
            clues.extend(first_crash(holder, end, trace));
        }
        // Say "shows" and not "has", because a program may encode its values.
        ending = format!("; no message to {node} shows this value");
    }

    clues.push((end, format!("{node} answers {} without {value}{ending}", read.id)));
    clues.dedup();
    let clue = |(at, text)| Highlight { at, text, kind: "Where the value was lost" };
    Some(clues.into_iter().map(clue).collect())
}

/// Describes the arrival of a message with the value.
fn describe_receipt(Entry { at, node, message }: &Entry, value: i64) -> (Time, String) {
    (*at, format!("{node} receives {value} from {}, in `{}`", message.src, message.kind))
}

/// Describes the sending of a message with the value, followed by a remark.
fn describe_send(entry: &Entry, value: i64, remark: &str) -> (Time, String) {
    let from = entry.sender();
    let to = entry.message.dest;
    let kind = &entry.message.kind;
    (entry.at, format!("{from} sends {value} to {to}, in `{kind}`. {remark}"))
}

/// The value, and the read that lacks it. The other operation of the violation has added it, or read it.
fn lost(journal: &Journal) -> Option<(i64, &Blamed)> {
    let [known, read] = journal.blamed.as_slice() else { return None };
    let values = |blamed: &Blamed| {
        let mut all = BTreeSet::new();
        match (&blamed.op, &blamed.returned) {
            (Op::Broadcast(value) | Op::Add(value), _) => _ = all.insert(*value),
            (_, Some((_, Ending::Ok(result)))) => all
                .extend(result.value().as_array().into_iter().flatten().filter_map(Value::as_i64)),
            _ => {}
        }
        all
    };
    let value = *values(known).difference(&values(read)).next()?;
    journal.added.contains_key(&value).then_some((value, read))
}

/// Says whether a message has the value. Counters and clocks reach the same number, so a field counts only if it never
/// has a number that is not a value yet.
fn carries(journal: &Journal, value: i64) -> impl Fn(&Entry) -> bool {
    let mut others = BTreeSet::new();
    for entry in &journal.sent {
        numbers(&entry.message.fields(), &entry.message.kind, &mut |field, number| {
            if journal.added.get(&number).is_none_or(|added| *added > entry.at)
                && !others.contains(field)
            {
                others.insert(field.to_owned());
            }
        });
    }
    move |entry| {
        let mut has_value = false;
        numbers(&entry.message.fields(), &entry.message.kind, &mut |field, number| {
            has_value |= number == value && !others.contains(field);
        });
        has_value
    }
}

/// Visits each whole number in a value, with the name of its field. The keys of a map can be numbers, too.
fn numbers(value: &Value, field: &str, visit: &mut dyn FnMut(&str, i64)) {
    match value {
        Value::Object(fields) => {
            for (name, value) in fields {
                match name.parse() {
                    _ if name == "msg_id" || name == "in_reply_to" => {}
                    Ok(number) => {
                        visit(field, number);
                        numbers(value, &format!("{field}.*"), visit);
                    }
                    Err(_) => numbers(value, &format!("{field}.{name}"), visit),
                }
            }
        }
        Value::Array(items) => {
            for item in items {
                match item.as_array().filter(|tuple| tuple.len() <= 3) {
                    Some(tuple) => (tuple.iter().enumerate()).for_each(|(index, item)| {
                        numbers(item, &format!("{field}.{index}"), visit)
                    }),
                    None => numbers(item, field, visit),
                }
            }
        }
        _ => value.as_i64().into_iter().for_each(|number| visit(field, number)),
    }
}

/// When and why a message was lost, if it was.
fn dropped(sent: &Entry, trace: &Trace) -> Option<(Time, String)> {
    let Address::Id(to) = sent.message.dest else { return None };
    let lost = trace.lost.iter().find(|lost| {
        let step = trace.maker(lost.event).map(|index| &trace.steps[index]);
        (lost.from, lost.to) == (sent.node, to) && step.is_some_and(|step| step.at == sent.at)
    })?;
    let ends = if lost.why == "cut" { vec![sent.node, to] } else { vec![to] };
    let hit = if ["cut", "crash"].contains(&lost.why) { ends.as_slice() } else { &[] };
    let cause = match faults(lost.why, hit, trace).take_while(|(at, _)| *at <= lost.at).last() {
        Some((at, fault)) => format!("{fault}, since {}", at.short()),
        None => format!("the network's `{}`", lost.why),
    };
    Some((lost.at, format!("the message is dropped by {cause}")))
}

/// The first crash of a node after it has received a message.
fn first_crash(received: &Entry, until: Time, trace: &Trace) -> Option<(Time, String)> {
    faults("crash", &[received.node], trace).find(|(at, _)| (received.at..=until).contains(at))
}

/// The faults of such a kind that hit all these nodes, each with its time and its text.
fn faults(such: &str, nodes: &[NodeId], trace: &Trace) -> impl Iterator<Item = (Time, String)> {
    trace.steps.iter().filter_map(move |step| match &step.cause {
        TraceCause::Fault { id, kind, phase: FaultPhase::Starts, hit, text }
            if kind.name().ends_with(such) && nodes.iter().all(|node| hit.contains(node)) =>
        {
            Some((step.at, format!("fault {id} ({text})")))
        }
        _ => None,
    })
}
