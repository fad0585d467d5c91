//! Registers to which no value was written twice: decided exactly, in `n log n`.
//!
//! Gibbons and Korach, "Testing shared memories", SIAM Journal on Computing 26 (1997). In any order, the write of a
//! value and all reads of it must be next to each other. Let `f` be the earliest return among them and `s` the latest
//! call. If `f < s`, the register certainly held the value from `f` to `s`. This is a *forward* zone. Otherwise all
//! of these operations overlap, and can take effect at one instant in the *backward* zone from `s` to `f`. An order
//! exists exactly when no two forward zones overlap and no backward zone lies inside a forward one.

use crate::linearizable::key_op::KeyOp;
use crate::model::{Access, Model};
use rustc_hash::FxHashMap;

/// The result for one key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Zones {
    /// Zones do not apply: the key is no register, a value was written twice, or a write has an unusual reply.
    DoNotApply,
    /// An order exists.
    Linearizable,
    /// No order exists, because of these operations alone. They are positions in `ops`.
    Broken(Vec<usize>),
}

/// The operations on one value. Positions are increased by one, so that position 0 is free for the write of the
/// initial value.
struct Zone {
    write: Option<usize>,
    written: u64,
    first_return: (u64, Option<usize>),
    last_call: (u64, Option<usize>),
}

impl Zone {
    fn add(&mut self, call: u64, ret: u64, position: Option<usize>) {
        self.first_return = self.first_return.min((after(ret), position));
        self.last_call = self.last_call.max((after(call), position));
    }

    fn is_forward(&self) -> bool {
        self.first_return.0 < self.last_call.0
    }

    fn operations(&self) -> impl Iterator<Item = usize> {
        [self.write, self.first_return.1, self.last_call.1].into_iter().flatten()
    }
}

/// A position, increased by one.
fn after(place: u64) -> u64 {
    place.saturating_add(1)
}

/// Decides one key by its zones.
pub fn judge<S: Model>(initial: &S, ops: &[KeyOp<'_, S>]) -> Zones {
    // `values` has the zone of each value. Growing this table would take much of the time for a long history.
    let mut values = FxHashMap::<S::Reply, u32>::default();
    values.reserve(ops.len() / 2);
    let mut zones = Vec::new();
    let write = |position, call: u64, ret: u64| Zone {
        write: position,
        written: call,
        first_return: (ret, position),
        last_call: (call, position),
    };

    // Open a zone for each written value. The first read opens one for the initial value.
    let mut initial_is_known = false;
    let mut state = initial.clone();
    for (position, op) in ops.iter().enumerate() {
        match S::access(op.act.op) {
            Access::Read if !initial_is_known => {
                let value = initial.clone().apply(op.act.op);
                if values.insert(value, zones.len() as u32).is_some() {
                    return Zones::DoNotApply;
                }
                zones.push(write(None, 0, 0));
                initial_is_known = true;
            }
            Access::Read => {}
            Access::Write(value) => {
                // Zones ignore the reply of a write. So it must be the right one, both before and after that write.
                let is_wrong = |reply: &S::Reply| (0..2).any(|_| state.apply(op.act.op) != *reply);
                if op.act.reply.is_some_and(is_wrong)
                    || values.insert(value, zones.len() as u32).is_some()
                {
                    return Zones::DoNotApply;
                }
                zones.push(write(Some(position), after(op.call), after(op.ret)));
            }
            Access::MayWrite(_) | Access::Other => return Zones::DoNotApply,
        }
    }

    // Add each read to the zone of its value. The value must have a write that started before the read returned.
    for (position, op) in ops.iter().enumerate() {
        // Only reads return a value. Writes are already in their zones.
        let Some(value) = op.act.reply.filter(|_| S::access(op.act.op) == Access::Read) else {
            continue;
        };
        let Some(zone) = values.get(value).map(|zone| &mut zones[*zone as usize]) else {
            return Zones::Broken(vec![position]);
        };
        if after(op.ret) < zone.written {
            return Zones::Broken(zone.write.into_iter().chain([position]).collect());
        }
        zone.add(op.call, op.ret, Some(position));
    }

    verdict(&zones)
}

/// The result for these zones, with the operations that define the two that exclude each other.
fn verdict(zones: &[Zone]) -> Zones {
    match clash(zones) {
        None => Zones::Linearizable,
        Some(pair) => {
            let mut operations: Vec<_> = pair.iter().flat_map(|zone| zone.operations()).collect();
            operations.sort_unstable();
            operations.dedup();
            Zones::Broken(operations)
        }
    }
}

/// The first two zones that exclude each other.
fn clash(zones: &[Zone]) -> Option<[&Zone; 2]> {
    let (mut forward, backward): (Vec<_>, Vec<_>) =
        zones.iter().partition(|zone| zone.is_forward());

    // Two forward zones must not overlap.
    forward.sort_unstable_by_key(|zone| zone.first_return.0);
    let overlap = forward.windows(2).find(|pair| pair[1].first_return.0 < pair[0].last_call.0);
    if let Some(pair) = overlap {
        return Some([pair[0], pair[1]]);
    }

    // A backward zone must not lie inside a forward one. Only the last one that starts before it can contain it.
    backward.into_iter().find_map(|zone| {
        let begun = forward.partition_point(|other| other.first_return.0 < zone.last_call.0);
        let around = *forward.get(begun.checked_sub(1)?)?;
        (around.last_call.0 > zone.first_return.0).then_some([around, zone])
    })
}
