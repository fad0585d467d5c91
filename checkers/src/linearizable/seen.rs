//! The operations on one key, reduced to what limits their order.

use crate::model::{Act, Model};
use sim_core::Ending;
use sim_core::history::Operation;
use std::collections::BTreeMap;

/// An operation that limits the order of its key. It is required if it returned. Otherwise it is optional at any time
/// after its call.
pub struct Seen<'a, S: Model> {
    /// What was asked and, for a required operation, the answer.
    pub act: Act<'a, S>,
    /// The position of its call among all calls and returns.
    pub call: u64,
    /// The position of its return, or [`u64::MAX`] if it is optional.
    pub ret: u64,
    /// Its index in the history.
    pub index: usize,
}

impl<S: Model> Clone for Seen<'_, S> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<S: Model> Copy for Seen<'_, S> {}

impl<'a, S: Model> Seen<'a, S> {
    /// None if the operation does not limit the order. This is the case if it failed, or if its end is unknown and it
    /// could not have changed anything.
    fn of(index: usize, operation: &'a Operation<S>) -> Option<Seen<'a, S>> {
        let reply = match &operation.returned {
            Some((_, Ending::Fail)) => return None,
            Some((_, Ending::Ok(reply))) => Some(reply),
            Some((_, Ending::Unknown)) | None => None,
        };
        let act = Act { op: &operation.op, reply };
        let ret = if reply.is_some() { operation.ret } else { u64::MAX };
        let seen = Seen { act, call: operation.call, ret, index };
        (reply.is_some() || !S::inert(act)).then_some(seen)
    }

    /// Whether every order must contain it.
    pub fn required(&self) -> bool {
        self.ret != u64::MAX
    }

    /// The same operation, as if its end were unknown. A linearizable history stays linearizable when an operation is
    /// relaxed. So if a history is still not linearizable with this operation relaxed, the operation is not needed to
    /// show it.
    pub fn relaxed(self) -> Option<Seen<'a, S>> {
        let act = Act { op: self.act.op, reply: None };
        (!S::inert(act)).then_some(Seen { act, ret: u64::MAX, ..self })
    }
}

/// The operations on each key, by call. Failed operations and reads without a known end are left out.
pub fn by_key<S: Model>(history: &[Operation<S>]) -> BTreeMap<u64, Vec<Seen<'_, S>>> {
    let mut keys = BTreeMap::<u64, Vec<Seen<'_, S>>>::new();
    for (index, operation) in history.iter().enumerate() {
        if let Some(seen) = Seen::of(index, operation) {
            keys.entry(S::key(&operation.op)).or_default().push(seen);
        }
    }
    for list in keys.values_mut().filter(|list| !list.is_sorted_by_key(|seen| seen.call)) {
        list.sort_by_cached_key(|seen| seen.call);
    }
    keys
}

/// The operations up to a position. Those that returned later are relaxed, and those that were called later are left
/// out.
pub fn until<'a, S: Model>(seen: &[Seen<'a, S>], place: u64) -> Vec<Seen<'a, S>> {
    let begun = seen.iter().take_while(|seen| seen.call <= place);
    begun.filter_map(|seen| if seen.ret <= place { Some(*seen) } else { seen.relaxed() }).collect()
}
