//! Compares the final reads of a set. An element is lost only if no node has it.

use super::{Op, Requests};
use histories::Checked;
use sim_core::history::Operation;
use sim_core::sorted::{VecMap, VecSet};
use sim_core::words::join;
use sim_core::{Ending, NodeId, RequestId};

/// The final read of one node.
struct Replica {
    node: NodeId,
    read: RequestId,
    elements: VecSet<i64>,
}

/// The elements that a successful operation has added or read.
fn elements_of(operation: &Operation<Requests>) -> VecSet<i64> {
    match (&operation.op, &operation.returned) {
        (Op::Add(element) | Op::Broadcast(element), Some((_, Ending::Ok(_)))) => {
            VecSet::from_iter([*element])
        }
        (_, Some((_, Ending::Ok(result)))) => result
            .value()
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|element| element.as_i64())
            .collect(),
        _ => VecSet::new(),
    }
}

/// Corrects the figures of the checker, which calls an element lost if any final read lacks it. If some node has each
/// element, nothing is lost, and this returns a sentence about the node that is behind.
pub(crate) fn correct(
    checked: &mut Checked,
    operations: &[Operation<Requests>],
    final_reads: &VecMap<NodeId, RequestId>,
) -> Option<String> {
    let mut replicas = Vec::new();
    for (node, read) in final_reads {
        let operation = operations.iter().find(|operation| operation.id == *read)?;
        replicas.push(Replica { node: *node, read: *read, elements: elements_of(operation) });
    }

    // Find the node that is behind. The checker cites the operation that made an element known, and a final read
    // without it.
    let cited = |index: usize| operations.get(checked.conflict.get(index)?.line as usize - 1);
    let (proof, read) = cited(0).zip(cited(1))?;
    let behind = replicas.iter().find(|replica| replica.read == read.id)?;

    // Count the writes of elements that no node has.
    let is_lost =
        |element: &i64| replicas.iter().all(|replica| !replica.elements.contains(element));
    let mut has_loss = false;
    let mut lost_writes = 0;
    for operation in operations {
        if elements_of(operation).iter().any(is_lost) {
            has_loss = true;
            lost_writes += u64::from(!operation.op.is_read());
        }
    }

    // Replace the figures of the checker with this count.
    for figure in &mut checked.figures {
        match &*figure.name {
            "lost" => figure.value = lost_writes,
            "lost-unacknowledged" => figure.value = 0,
            _ => {}
        }
    }
    if has_loss {
        return None;
    }

    // Nothing is lost, so name an element that the node lacks, and the nodes that have it.
    let element = *elements_of(proof).iter().find(|element| !behind.elements.contains(element))?;
    let holders = replicas.iter().filter(|replica| replica.elements.contains(&element));
    let holders = Vec::from_iter(holders.map(|replica| replica.node.to_string()));
    let have = if holders.len() == 1 { "has" } else { "have" };
    Some(format!(
        "not-converged: {} never caught up. Its final read ({}) lacks {element} ({}), but {} {have} it",
        behind.node,
        behind.read,
        proof.id,
        join(&holders)
    ))
}
