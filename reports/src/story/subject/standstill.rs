//! What a live node does while a promise is overdue: what it keeps sending and logging, or since when it is silent.

use super::items::{Item, Kind};
use crate::words::count;
use results::trace::{Trace, TraceCause};
use results::{CompactSort, NodeId, Span, Time};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The most kinds of item that are listed for one node.
const MAX_ROUTINES: usize = 3;
/// The number of the last messages that a silent node has received, for the timeline.
const LAST_RECEIVED: usize = 2;

/// Describes a node at the `end` of a run, and marks the items that belong to that. What it keeps doing matters only if
/// the whole cluster `is_stalled`.
pub(super) fn describe(
    items: &mut [Item],
    trace: &Trace,
    node: NodeId,
    end: Time,
    is_stalled: bool,
) -> Vec<String> {
    // Look at the second half of the time without faults, when the reactions to them are over.
    let is_fault = |cause: &TraceCause| matches!(cause, TraceCause::Fault { .. });
    let last_fault = trace.steps.iter().rfind(|step| step.at < end && is_fault(&step.cause));
    let calm = last_fault.map_or(Time::ZERO, |step| step.at);
    let from = calm + Span(end.since(calm).0 / 2);

    let is_sent = |item: &Item| item.node == node && item.kind >= Kind::Message;
    let last_sent = items.iter().rposition(is_sent);
    let mut facts = Vec::new();
    match last_sent {
        Some(place) if items[place].at >= from => {}
        Some(place) => {
            facts.push(format!("has sent nothing since {}", items[place].at.short()));
            items[place].is_last = true;
            let received = items.iter_mut().rev().filter(|item| item.arrival(node).is_some());
            received.take(LAST_RECEIVED).for_each(|item| item.is_last = item.at < from);
        }
        None => facts.push("has never sent a message".into()),
    }

    if is_stalled {
        facts.extend(routines(items, node, from));
    }
    facts
}

/// Describes the kinds of item that a node repeats most often after this time, each by its last one.
fn routines(items: &mut [Item], node: NodeId, from: Time) -> Vec<String> {
    let mut kinds = BTreeMap::<(Kind, String), Vec<usize>>::new();
    for (place, item) in items.iter().enumerate() {
        if item.node == node && item.at >= from && item.kind != Kind::Typed && !item.is_fact {
            kinds.entry((item.kind.clone(), item.shape.clone())).or_default().push(place);
        }
    }
    let mut kinds = Vec::from_iter(kinds.into_values().filter(|places| places.len() > 1));
    kinds.compact_sort_by_key(|places| Reverse(places.len()));
    kinds.truncate(MAX_ROUTINES);
    kinds.compact_sort_by_key(|places| places[places.len() - 1]);

    let mut facts = Vec::new();
    for places in kinds {
        facts.push(describe_routine(items, &places));
        places.iter().for_each(|place| items[*place].is_routine = true);
    }
    facts
}

fn describe_routine(items: &[Item], places: &[usize]) -> String {
    // Take the last one whose fate is known, with the receivers of all.
    let mut example = items[places[places.len() - 2]].clone();
    for receiver in places.iter().flat_map(|place| &items[*place].receivers) {
        if example.receivers.iter().all(|known| known.node != receiver.node) {
            example.receivers.push(*receiver);
        }
    }
    example.receivers.compact_sort_by_key(|receiver| receiver.node);

    let varies = places.iter().any(|place| items[*place].text != example.text);
    let text = example.short_text();
    let to = example.receivers_in_words();
    let action = match (&example.kind, varies) {
        (Kind::Connect, _) => format!("keeps connecting to {to}"),
        (Kind::Message, false) => format!("keeps sending to {to}: {text}"),
        (Kind::Message, true) => format!("keeps sending to {to}, such as: {text}"),
        (_, false) => format!("keeps logging: {text}"),
        (_, true) => format!("keeps logging, such as: {text}"),
    };

    // Only a loss of the example is typical of the others, and its delay is not.
    example.at = Time::NEVER;
    let mut notes = example.mishaps();
    notes.push(format!(
        "{} times since {}",
        count(places.len() as u64),
        items[places[0]].at.short()
    ));
    format!("{action} [{}]", notes.join("; "))
}
