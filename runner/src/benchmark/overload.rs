//! Whether requests came faster than they were answered. A latency then shows the length of the run.

use super::{is_answered, median};
use crate::run::Case;
use sim_core::outcome::Outcome;
use sim_core::requests::Call;
use sim_core::{Span, Time};
use std::ops::Range;

/// Fewer requests have no reliable median.
const FEWEST: usize = 30;

pub(super) fn add(case: &Case<'_>, window: &Range<Time>, outcome: &mut Outcome) {
    let requests = &outcome.details.requests;
    let healthy = window.start..window.end.min(requests.first_fault.unwrap_or(Time::NEVER));

    if case.scenario.clients.interval.is_some() && has_growing_queue(&requests.calls, healthy) {
        let note = "the cluster is overloaded: requests arrive faster than it responds, so latencies \
             grow with `duration`";
        outcome.notes.add(note, None);
    } else if requests.overloaded.is_some() {
        outcome.notes.add(
            "the CPU of a node was overloaded, so latencies include the time in its queue",
            None,
        );
    }
}

/// Whether each third of this time ends with clearly more unanswered requests, while their waits grow.
fn has_growing_queue(calls: &[Call], time: Range<Time>) -> bool {
    let third = Span(time.end.since(time.start).0 / 3);
    let mut queues = Vec::new();
    for part in 0..=3 {
        let at = time.start + third * part;
        let waiting = calls
            .iter()
            .filter(|call| call.called <= at && (call.ended > at || !is_answered(call)));
        queues.push(waiting.count());
    }

    if queues[3] < queues[0] + FEWEST || queues.windows(2).any(|pair| pair[1] * 10 <= pair[0] * 11)
    {
        return false;
    }

    // Requests also pile up at a site that is cut off. Then the answered ones stay fast.
    let mut latencies = Vec::new();
    for call in calls.iter().filter(|call| is_answered(call) && call.ended <= time.end) {
        latencies.push((call.ended - call.called).0);
    }
    let late = latencies.split_off(latencies.len() * 2 / 3);
    latencies.truncate(late.len());
    median(late).zip(median(latencies)).is_some_and(|(late, early)| late * 2 > early * 3)
}
