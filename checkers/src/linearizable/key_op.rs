//! The operations on one key, reduced to what limits their order.

use crate::model::{Act, Model};
use sim_core::Ending;
use sim_core::history::Operation;
use std::collections::BTreeMap;

/// An operation that limits the order of its key. It is required if it returned. Otherwise it is optional at any time
/// after its call.
pub(crate) struct KeyOp<'a, S: Model> {
    /// What was asked and, for a required operation, the answer.
    pub act: Act<'a, S>,
    /// The position of its call among all calls and returns.
    pub call: u64,
    /// The position of its return, or [`u64::MAX`] if it is optional.
    pub ret: u64,
    /// Its index in the history.
    pub index: usize,
}

impl<S: Model> Clone for KeyOp<'_, S> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<S: Model> Copy for KeyOp<'_, S> {}

impl<'a, S: Model> KeyOp<'a, S> {
    /// None if the operation does not limit the order. This is the case if it failed, or if its end is unknown and it
    /// could not have changed anything.
    fn of(index: usize, operation: &'a Operation<S>) -> Option<KeyOp<'a, S>> {
        let reply = match &operation.returned {
            Some((_, Ending::Fail)) => return None,
            Some((_, Ending::Ok(reply))) => Some(reply),
            Some((_, Ending::Unknown)) | None => None,
        };
        let act = Act { op: &operation.op, reply };
        let ret = if reply.is_some() { operation.ret } else { u64::MAX };
        let key_op = KeyOp { act, call: operation.call, ret, index };
        (reply.is_some() || !S::inert(act)).then_some(key_op)
    }

    /// Whether every order must contain it.
    pub(crate) fn required(&self) -> bool {
        self.ret != u64::MAX
    }

    /// The same operation, as if its end were unknown. A linearizable history stays linearizable when an operation is
    /// relaxed. So if a history is still not linearizable with this operation relaxed, the operation is not needed to
    /// show it.
    pub(crate) fn relaxed(self) -> Option<KeyOp<'a, S>> {
        let act = Act { op: self.act.op, reply: None };
        (!S::inert(act)).then_some(KeyOp { act, ret: u64::MAX, ..self })
    }
}

/// The operations on each key, by call. Failed operations and reads without a known end are left out.
pub(crate) fn by_key<S: Model>(history: &[Operation<S>]) -> Vec<Vec<KeyOp<'_, S>>> {
    let position = |index| KeyOp::of(index, &history[index]).map(|op| (S::key(op.act.op), op.call));
    let mut keys = Vec::new();
    for indices in &group(history.len(), &position) {
        let mut ops = Vec::with_capacity(indices.len());
        for &(_, index) in indices {
            ops.push(KeyOp::of(index, &history[index]).expect("it has a place"));
        }
        keys.push(ops);
    }
    keys
}

/// The calls and indices of the operations on each key. `position` gives the key and the call of an operation.
fn group(count: usize, position: &dyn Fn(usize) -> Option<(u64, u64)>) -> Vec<Vec<(u64, usize)>> {
    let mut keys = BTreeMap::<u64, Vec<_>>::new();
    for index in 0..count {
        if let Some((key, call)) = position(index) {
            keys.entry(key).or_default().push((call, index));
        }
    }
    keys.values_mut().for_each(|list| list.sort_unstable());
    keys.into_values().collect()
}

/// The call and the return of an operation, for code without the service's type.
#[derive(Clone, Copy)]
pub(crate) struct Interval {
    pub call: u64,
    pub ret: u64,
}

/// The intervals of these operations.
#[inline(never)]
pub(crate) fn intervals<S: Model>(ops: &[KeyOp<'_, S>]) -> Vec<Interval> {
    ops.iter().map(|op| Interval { call: op.call, ret: op.ret }).collect()
}

/// The same operations, of which those at some positions are relaxed.
#[inline(never)]
pub(crate) fn relax<'a, S: Model>(
    ops: &[KeyOp<'a, S>],
    which: &dyn Fn(usize) -> bool,
) -> Vec<KeyOp<'a, S>> {
    let mut result = Vec::new();
    for (position, op) in ops.iter().enumerate() {
        if let Some(op) = if which(position) { op.relaxed() } else { Some(*op) } {
            result.push(op);
        }
    }
    result
}

/// The operations up to a position. Those that returned later are relaxed, and those that were called later are left
/// out.
pub(crate) fn until<'a, S: Model>(ops: &[KeyOp<'a, S>], index: u64) -> Vec<KeyOp<'a, S>> {
    let begun = ops.iter().take_while(|op| op.call <= index).count();
    relax(&ops[..begun], &|position| ops[position].ret > index)
}
