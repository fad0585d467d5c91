//! Compares a service with its specification, on the operations of a history.
//!
//! Both execute the same operations in the same order. A difference is a mistake of the service whatever the order is.
//! If they agree on an order that explains the history, the history is linearizable by the specification too.

use super::explain::{self, Explanation};
use super::key_op::KeyOp;
use super::witness::Witness;
use crate::model::Model;
use sim_core::Ending;
use sim_core::history::Operation;

/// Explains the first reply on one key that the specification forbids. `witnessed` is the order that the system claims,
/// as positions in `ops`.
pub(super) fn violation<S: Model>(
    history: &[Operation<S>],
    ops: &[KeyOp<'_, S>],
    witnessed: Option<&[usize]>,
    witness: &Witness,
) -> Option<Explanation> {
    let mut specification = S::specification()?;
    let mut service = S::default();

    // Take the claimed order. Without one, search for an order, and append the operations that it lacks.
    let order: Vec<usize> = match witnessed {
        Some(order) => order.iter().map(|position| ops[*position].index).collect(),
        None => {
            let offset = |op: &KeyOp<'_, S>| (witness.index(history[op.index].id), op.index);
            let found = explain::order(&service, ops);
            completed(found, ops.iter().map(offset).collect())
        }
    };

    // Execute the operations in this order, until the specification rejects a reply of the service.
    for (offset, index) in order.iter().enumerate() {
        let operation = &history[*index];
        let reply = service.apply(&operation.op);
        let Err(required) = specification.check(&operation.op, &reply) else { continue };

        // The client may not have received this reply. The sentence then says what the service would return.
        let (at, returned) = match &operation.returned {
            Some((at, Ending::Ok(received))) if *received == reply => (*at, "returned"),
            _ => (operation.invoked, "makes the service return"),
        };
        let who = S::cite(operation);
        let reply = S::show_reply(&reply);
        return Some(Explanation {
            key: S::key(&operation.op),
            operations: vec![operation.id],
            prefix: order[..offset].iter().map(|index| history[*index].id).collect(),
            at,
            sentence: format!(
                "{who} {returned} {reply}, but the specification requires {required}"
            ),
        });
    }
    None
}

/// An order that a search found, followed by the operations that it lacks. `all` has the index of each operation in
/// the witness. One without an index stays behind the operation that was called before it.
fn completed(mut found: Vec<usize>, all: Vec<(Option<u64>, usize)>) -> Vec<usize> {
    let known: rustc_hash::FxHashSet<usize> = found.iter().copied().collect();
    let mut rest = Vec::new();
    let mut last = 0;
    for (position, index) in all {
        last = position.unwrap_or(last);
        rest.extend((!known.contains(&index)).then_some((last, index)));
    }
    rest.sort_unstable();
    found.extend(rest.into_iter().map(|(_, index)| index));
    found
}
