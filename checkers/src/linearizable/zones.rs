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
use sim_core::Service;

/// The result for one key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Zones {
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
    /// The zone of a write without any reads. The write of the initial value has no position.
    fn of_write(position: Option<usize>, call: u64, ret: u64) -> Zone {
        Zone {
            write: position,
            written: call,
            first_return: (ret, position),
            last_call: (call, position),
        }
    }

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
fn after(index: u64) -> u64 {
    index.saturating_add(1)
}

/// Decides one key by its zones.
pub(crate) fn judge<S: Model>(initial: &S, ops: &[KeyOp<'_, S>]) -> Zones {
    let Some((mut zones, zone_of_value)) = open_zones(initial, ops) else {
        return Zones::DoNotApply;
    };

    // Add each read to the zone of its value. The value must have a write that started before the read returned.
    for (position, op) in ops.iter().enumerate() {
        let Some(value) = op.act.reply else { continue };
        if S::access(op.act.op) != Access::Read {
            continue;
        }
        let Some(number) = zone_of_value.get(value) else {
            return Zones::Broken(vec![position]);
        };
        let zone = &mut zones[*number as usize];
        if after(op.ret) < zone.written {
            return Zones::Broken(zone.write.into_iter().chain([position]).collect());
        }
        zone.add(op.call, op.ret, Some(position));
    }

    verdict(&zones)
}

/// The index of the zone of each value.
type ZoneOfValue<S> = FxHashMap<<S as Service>::Reply, u32>;

/// Opens a zone for each written value, and for the initial value if there is a read. Returns none if zones do not
/// apply to these operations.
#[inline(always)]
fn open_zones<S: Model>(initial: &S, ops: &[KeyOp<'_, S>]) -> Option<(Vec<Zone>, ZoneOfValue<S>)> {
    // Reserve the table, because growing it would take much of the time for a long history.
    let mut zone_of_value = ZoneOfValue::<S>::default();
    zone_of_value.reserve(ops.len() / 2);
    let mut zones = Vec::new();

    let mut initial_is_known = false;
    let mut state = initial.clone();
    for (position, op) in ops.iter().enumerate() {
        let (value, zone) = match S::access(op.act.op) {
            // Learn the initial value by applying the first read to the initial state.
            Access::Read if initial_is_known => continue,
            Access::Read => {
                initial_is_known = true;
                (initial.clone().apply(op.act.op), Zone::of_write(None, 0, 0))
            }

            // Zones ignore the reply of a write. So apply the write twice, to check that the reply is the right one
            // both before and after it.
            Access::Write(value) => {
                if let Some(reply) = op.act.reply {
                    for _ in 0..2 {
                        let answer = state.apply(op.act.op);
                        if answer != *reply {
                            return None;
                        }
                    }
                }
                (value, Zone::of_write(Some(position), after(op.call), after(op.ret)))
            }
            Access::MayWrite(_) | Access::Other => return None,
        };

        // Each value may be written only once.
        let earlier = zone_of_value.insert(value, zones.len() as u32);
        if earlier.is_some() {
            return None;
        }
        zones.push(zone);
    }
    Some((zones, zone_of_value))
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
