//! The workload `queue`: which jobs are still missing, and how long clients look for them. The checker of the history
//! has the verdict.

use super::operations::Delivery;
use super::recovery::RETRY;
use super::{Load, Op};
use crate::json::Json;
use sim_core::sorted::VecMap;
use sim_core::{Ending, RequestId, Span, Time};

/// The result of a dequeue that found no job.
pub(crate) const EMPTY: &str = "null";
/// The pause after a final dequeue that got a job for the second time. A queue may repeat it for ever.
const AFTER_REPEAT: Span = Span::millis(20);

#[derive(Default)]
pub(crate) struct Jobs {
    /// For each job: its successful enqueues, less its deliveries.
    owed: VecMap<i64, i64>,
    /// At the end of the recovery time: the last dequeue that found no job, and whether another one got a job.
    last_empty: Option<RequestId>,
    has_backlog: bool,
}

impl Jobs {
    /// After a final dequeue that has succeeded, it returns the pause before the next one at this node, if any.
    pub(crate) fn on_success(
        &mut self,
        id: RequestId,
        op: &Op,
        result: &Json,
        now: Time,
        last_try: Time,
    ) -> Option<Span> {
        let change = match op {
            Op::Enqueue(job) => Some((*job, 1)),
            Op::Dequeue | Op::FinalDequeue => result.value().as_i64().map(|job| (job, -1)),
            _ => None,
        };
        let was_owed = change.is_some_and(|(job, change)| {
            let owed = self.owed.entry(job).or_default();
            *owed += change;
            *owed >= 0
        });
        match (result.0 == EMPTY, now >= last_try) {
            _ if *op != Op::FinalDequeue => {}
            (true, true) => self.last_empty = Some(id),
            (false, true) => self.has_backlog = true,
            (true, false) => {
                let is_missing = self.owed.values().any(|owed| *owed > 0);
                return is_missing.then(|| RETRY.min(last_try.since(now)));
            }
            (false, false) => return Some(if was_owed { Span::ZERO } else { AFTER_REPEAT }),
        }
        None
    }

    /// Whether this dequeue shows that the missing jobs are lost, and not only late. Histories call it a `drain`.
    pub(crate) fn is_drain(&self, id: RequestId) -> bool {
        self.last_empty == Some(id) && !self.has_backlog
    }
}

/// How a dequeue ends if one of its requests has not succeeded. With a `job`, this request was its `ack`. `is_unsent`:
/// it has certainly not reached a node.
///
/// Each unknown result excuses one missing job, so there must be as few of them as possible.
pub(crate) fn after_failure(
    load: &Load,
    ending: Ending<Json>,
    job: Option<Json>,
    is_unsent: bool,
) -> Ending<Json> {
    match job {
        Some(job) if load.delivery == Delivery::AtLeastOnce => Ending::Ok(job),
        // The job may come again, and that must not count as a repeat.
        Some(_) => Ending::Unknown,
        None if load.acks || is_unsent => Ending::Fail,
        None => ending,
    }
}
