//! The time that a benchmark measures: from the end of the warm-up to the end of `duration`.

use super::is_served;
use crate::run::Case;
use sim_core::outcome::Outcome;
use sim_core::requests::{Call, Requests};
use sim_core::{Span, Time};
use std::collections::BTreeSet;
use std::ops::Range;

pub(crate) fn of(case: &Case<'_>, outcome: &Outcome) -> Range<Time> {
    let Requests { calls, first_fault, first_healing, .. } = &outcome.details.requests;
    let end = case.plan.heal.min(Time::ZERO + outcome.duration);

    // Each written operation counts. So does the whole wait for a cluster that never starts.
    let has_load =
        case.scenario.clients.random(case.scenario.operations.as_deref()).next().is_some();
    let started = outcome.details.waits_ended.get("start-up").filter(|at| has_load && **at < end);
    let Some(&started) = started else { return Time::ZERO..end };

    let warm = end_of_warm_up(calls, started..end).min(first_fault.unwrap_or(Time::NEVER));

    // A fault that has begun with the run, and has healed, may be the reason for the late start.
    let was_delayed = first_healing.is_some_and(|healed| healed < warm);
    if was_delayed || calls.iter().all(|call| call.ended <= warm) {
        return Time::ZERO..end;
    }
    warm..end
}

/// Whether clients waited for their first answer for more than a second, and a quarter of the run.
pub(super) fn has_slow_start(outcome: &Outcome, window: &Range<Time>) -> bool {
    let waited = outcome.samples.get("start-up").and_then(|samples| samples.0.first());
    waited.is_some_and(|waited| *waited > Span::secs(1).0.max(window.end.0 / 4))
}

/// After the first answer, the requests of the start-up still queue, and each client has to find its node for reads
/// and for writes. This may take a quarter of the remaining time.
fn end_of_warm_up(calls: &[Call], serving: Range<Time>) -> Time {
    let limit = serving.start + Span((serving.end - serving.start).0 / 4);
    let mut served = BTreeSet::new();
    let mut warm = serving.start;

    for call in calls.iter().take_while(|call| call.ended <= limit).filter(|call| is_served(call)) {
        if call.called < serving.start || served.insert((call.client, call.is_read)) {
            warm = warm.max(call.ended);
        }
    }
    warm
}
