//! The steps of an exact order of events. It is a shortest one, so each of them matters.

use super::{Part, RelevantSteps, Row};
use results::trace::{Trace, TraceCause, TraceEffect, TraceStep};
use results::{CompactSort, NodeId, Time};

/// The maximum number of steps that are shown of the run that continues an order.
const MAX_LATER: usize = 10;

/// A step in an exact order.
#[derive(Clone, Debug)]
pub(crate) struct Event {
    /// The number of its event, `start`, or `later`.
    pub label: String,
    /// The sender and the kind of what it receives.
    pub received: Option<(NodeId, &'static str)>,
}

/// Returns all steps before `until`, and the first different ones from then on.
pub(super) fn steps(trace: &Trace, until: Time) -> RelevantSteps {
    let mut rows = Vec::new();
    let mut number = 0;
    let mut later = Vec::new();
    for (index, step) in trace.steps.iter().enumerate() {
        // Steps at the same time belong to one numbered event, and so does a restart that follows at once.
        let before = &trace.steps[index.saturating_sub(1)];
        if step.at != before.at && !restarts_at_once(before, step) {
            number += 1_u32;
        }

        // Skip the step of a client, because the node that gets its request shows it.
        if step.cause == TraceCause::Client {
            continue;
        }

        let label = if step.at == Time::ZERO {
            "start".to_owned()
        } else if step.at < until {
            number.to_string()
        } else {
            // After the exact order, list only the first different steps in which a node does more than set timers.
            let is_refusal = trace.details.refusals.contains(&index);
            let only_sets_timers =
                step.effects.iter().all(|effect| matches!(effect, TraceEffect::Timer { .. }));
            let signature = (step.node, &step.cause, &step.effects);
            let is_repeat = later.contains(&signature);
            if later.len() == MAX_LATER || is_refusal || only_sets_timers || is_repeat {
                continue;
            }
            later.push(signature);
            "later".to_owned()
        };

        rows.push(row(index, step, label));
    }

    // Each node that acts or has sent a shown message gets a column.
    let mut columns = Vec::new();
    for row in &rows {
        columns.extend(trace.steps[row.step].node);
        if let Some(event) = &row.event
            && let Some((sender, _)) = event.received
        {
            columns.push(sender);
        }
    }
    columns.compact_sort_by(Ord::cmp);
    columns.dedup();
    RelevantSteps { rows, columns }
}

/// The row of the step at this index, as an event with this label.
fn row(index: usize, step: &TraceStep, label: String) -> Row {
    let received = match step.cause {
        TraceCause::Message { from, kind, .. } => Some((from, kind)),
        TraceCause::Request { client, .. } => Some((client, "request")),
        TraceCause::Answer { from, .. } => Some((from, "answer")),
        _ => None,
    };
    Row {
        step: index,
        origin: index,
        arrow: None,
        indices: vec![index],
        whole: step.clone(),
        repeats: 0,
        part: Part::Whole,
        is_undone: false,
        event: Some(Event { label, received }),
    }
}

fn restarts_at_once(before: &TraceStep, step: &TraceStep) -> bool {
    matches!((&before.cause, &step.cause), (TraceCause::Fault { kind, hit, .. }, TraceCause::Boot)
        if kind.is_crash() && hit.first() == step.node.as_ref())
}
