//! The searches for an order of the operations, which the models share.

pub(crate) mod machine;
mod sequential;

use crate::history::{NEVER, Operation, Status};
use crate::models::{Finding, Task};
use checkers::linearizable::watched;
use checkers::model::Model;
use results::outcome::Verdict;
use sim_core::history::Operation as Typed;
use sim_core::{Ending, NodeId, RequestId, Time};

/// An operation for the checkers. Without a reply, its end is unknown. The number of its id is its line.
pub(crate) fn typed<S: Model>(
    operation: &Operation,
    op: S::Op,
    reply: Option<S::Reply>,
) -> Typed<S> {
    let ending = match (operation.status, reply) {
        (Status::Fail, _) => Ending::Fail,
        (Status::Unknown, _) | (_, None) => Ending::Unknown,
        (_, Some(reply)) => Ending::Ok(reply),
    };
    Typed {
        id: RequestId { client: NodeId::client(operation.client), number: operation.line },
        op,
        invoked: Time::ZERO,
        returned: Some((Time::ZERO, ending)),
        call: operation.call.into(),
        ret: if operation.ret() == NEVER { u64::MAX } else { operation.ret().into() },
    }
}

/// Searches an order at the level of the task. `operations` are those of its history, in the same order.
pub(crate) fn order<S: Model>(task: &Task<'_>, initial: &S, operations: &[Typed<S>]) -> Finding {
    if task.level.is_real_time() {
        let found =
            watched::check(initial, operations, !task.options.no_explain, task.is_cancelled);
        let verdict = found.verdict;
        let conflict = found.conflict;
        let order = found.order;
        return Finding { verdict, conflict, order, why: found.sentence, ..Finding::default() };
    }
    // Linearizability implies the weaker levels, and is usually much easier to decide.
    let turns = std::cell::Cell::new(0);
    let briefly = |ordered| {
        turns.replace(turns.get() + 1) >= 100 + operations.len() || (task.is_cancelled)(ordered)
    };
    if task.real_time_suffices()
        && watched::check(initial, operations, false, &briefly).verdict == Verdict::Holds
    {
        return Finding::default();
    }
    sequential::judge(task, initial, operations)
}
