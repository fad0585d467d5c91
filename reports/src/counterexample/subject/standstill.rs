//! What the live nodes do while a promise is overdue: what they keep sending and logging, or when they fell silent.

use super::items::{Item, Kind};
use results::sorted::VecMap;
use results::trace::{Trace, TraceCause};
use results::{CompactSort, NodeId, Span, Time};
use std::cmp::Reverse;

/// The most kinds of item that are listed for one node, and for all.
const MAX_OF_NODE: usize = 4;
const MAX_ROUTINES: usize = 10;
/// The number of the last messages that a silent node has received, for the timeline.
const LAST_RECEIVED: usize = 2;

/// When the second half of the time without faults begins, in which the reactions to them are over.
pub(super) fn calm_since(trace: &Trace, end: Time) -> Time {
    let is_fault = |cause: &TraceCause| matches!(cause, TraceCause::Fault { .. });
    let last_fault = trace.steps.iter().rfind(|step| step.at < end && is_fault(&step.cause));
    let calm = last_fault.map_or(Time::ZERO, |step| step.at);
    calm + Span(end.since(calm).0 / 2)
}

/// Describes a node that has sent nothing since this time, and marks the last messages that it has sent and received.
pub(super) fn silence(items: &mut [Item], node: NodeId, since: Time) -> Option<String> {
    let is_sent = |item: &Item| item.node == node && item.kind >= Kind::Message;
    let Some(last) = items.iter().rposition(is_sent) else {
        return Some("has never sent a message".into());
    };
    if items[last].at >= since {
        return None;
    }

    items[last].is_last = true;
    let received = items.iter_mut().rev().filter(|item| item.arrival(node).is_some());
    received.take(LAST_RECEIVED).for_each(|item| item.is_last = item.at < since);
    Some(format!("has sent nothing since {}", items[last].at.short()))
}

/// Finds and marks what the nodes repeat after this time. Returns an example of each kind, with their number.
pub(super) fn routines(items: &mut [Item], since: Time) -> Vec<(usize, Item)> {
    let mut kinds = VecMap::<(NodeId, Kind, String, String), Vec<usize>>::new();
    for (index, item) in items.iter().enumerate() {
        let is_progress = item.kind == Kind::Line && (item.is_fact || item.names_other);
        if item.at >= since && item.kind != Kind::Typed && !is_progress {
            let kind =
                (item.node, item.kind.clone(), item.shape.clone(), item.receivers_in_words());
            kinds.entry(kind).or_default().push(index);
        }
    }

    // Let each node have its most frequent kind before any has its second one.
    let mut kinds = Vec::from_iter(kinds.into_values().filter(|indices| indices.len() > 1));
    kinds.compact_sort_by_key(|indices| Reverse(indices.len()));
    let mut turns = VecMap::<NodeId, usize>::new();
    let mut ranked = Vec::new();
    for indices in kinds {
        let turn = turns.entry(items[indices[0]].node).or_default();
        *turn += 1;
        ranked.extend((*turn <= MAX_OF_NODE).then_some((*turn, indices)));
    }
    ranked.compact_sort_by_key(|(turn, _)| *turn);
    ranked.truncate(MAX_ROUTINES);

    // The example is the last but one, because the last may still be on its way.
    let example = |indices: &[usize]| indices[indices.len() - 2];
    ranked.compact_sort_by_key(|(_, indices)| example(indices));
    let mut all = Vec::new();
    for (_, indices) in ranked {
        let mut item = items[example(&indices)].clone();
        item.has_variants = indices.iter().any(|index| items[*index].text != item.text);
        all.push((indices.len(), item));
        indices.iter().for_each(|index| items[*index].is_routine = true);
    }
    all
}
