//! Random operations. They include those of Maelstrom, and the seeds and keys vary what Maelstrom fixes.

use super::load::{Load, Workload};
use super::op::{Op, Step};
use sim_core::CompactSort;
use sim_core::Rng;

/// Each operation with an unknown result can double the search for an order, so a register takes only this many.
const UNKNOWN: u32 = 8;

/// What all clients have drawn.
#[derive(Default)]
pub(crate) struct Drawn {
    seed: u64,
    /// The values of a set.
    values: Values,
    /// The keys that are in use.
    keys: Vec<Key>,
    next_key: i64,
    /// Whether the store has only reads and writes.
    pub lacks_cas: bool,
}

struct Key {
    name: i64,
    writes_left: u32,
    unknown: u32,
    values: Values,
    /// The two values that were drawn last.
    last: [i64; 2],
}

/// The values that are written to one place.
#[derive(Default)]
enum Values {
    /// 0 to 4 in any order, as in Jepsen's registers.
    #[default]
    Few,
    /// Each number once, from this one on.
    Rising(i64),
    /// Each number once, in any order within a block: what is left of this block, and the start of the next one.
    Shuffled(Vec<i64>, i64),
}

impl Values {
    fn next(&mut self, rng: &mut Rng) -> i64 {
        const BLOCK: i64 = 8;
        match self {
            Values::Few => rng.below(5) as i64,
            Values::Rising(next) => std::mem::replace(next, *next + 1),
            Values::Shuffled(left, start) => {
                if left.is_empty() {
                    left.extend(*start..*start + BLOCK);
                    *start += BLOCK;
                }
                left.swap_remove(rng.index(left.len()))
            }
        }
    }
}

impl Drawn {
    pub(crate) fn new(seed: u64) -> Drawn {
        let values = match seed % 2 {
            0 => Values::Shuffled(Vec::new(), 0),
            _ => Values::Rising(0),
        };
        Drawn { seed, values, ..Drawn::default() }
    }

    /// Draws the next operation of a client. `reads` asks for a read, and `is_assigned` says that it has logs to poll.
    pub(crate) fn op(&mut self, load: &Load, reads: bool, is_assigned: bool, rng: &mut Rng) -> Op {
        while self.keys.len() < self.key_count(load) {
            let key = self.new_key(load);
            self.keys.push(key);
        }

        // Give each third seed large numbers, with which two mistakes in a sum rarely cancel each other.
        let max = if self.seed % 3 == 2 { 100 } else { 5 };

        match load.workload {
            Workload::Echo => Op::Echo(format!("Please echo {}", rng.below(128))),
            Workload::UniqueIds => Op::Generate,
            Workload::Lock => Op::Acquire,
            Workload::LinKv if reads => Op::Get { key: self.key(load, rng) },
            Workload::LinKv => self.on_register(load, rng),
            Workload::Kafka => self.on_logs(load, reads, is_assigned, rng),
            Workload::TxnListAppend | Workload::TxnRwRegister => {
                let length = 1 + rng.below(load.max_txn_length.into());
                Op::Txn((0..length).map(|_| self.step(load, rng)).collect())
            }

            // The queue grows, so that it has jobs to lose when a fault occurs.
            Workload::Queue if reads && rng.below(4) > 0 => Op::Dequeue,
            // A client could mistake the job 0 for none.
            Workload::Queue => Op::Enqueue(1 + self.values.next(rng)),

            // The remaining workloads all have the same read, and one kind of update.
            _ if reads => Op::Read,
            Workload::Bank => transfer(load, rng),
            Workload::Broadcast => Op::Broadcast(self.values.next(rng)),
            Workload::GSet => Op::Add(self.values.next(rng)),
            Workload::GCounter => Op::Add(rng.below(max) as i64),
            Workload::PnCounter => Op::Add(rng.below(2 * max) as i64 - max as i64),
        }
    }

    /// Notes that the result of an operation is unknown.
    pub(crate) fn doubt(&mut self, op: &Op) {
        if let Op::Write { key, .. } | Op::Cas { key, .. } = op
            && let Some(key) = self.keys.iter_mut().find(|known| known.name == *key)
        {
            key.unknown += 1;
        }
    }

    fn key_count(&self, load: &Load) -> usize {
        let by_seed = match load.workload {
            Workload::LinKv => [2, 1, 1, 3],
            Workload::Kafka => [4, 10, 1, 10],
            _ => [10, 10, 2, 5],
        };
        load.key_count.unwrap_or(by_seed[self.seed as usize % 4]) as usize
    }

    fn new_key(&mut self, load: &Load) -> Key {
        let name = self.next_key;
        let turn = self.seed.wrapping_add(self.next_key as u64);
        self.next_key += 1;
        // Each read of a list returns all of it.
        let long = if load.workload.has_transactions() { 64 } else { 256 };
        let writes_left =
            load.max_writes_per_key.unwrap_or(if turn.is_multiple_of(7) { long } else { 16 });
        // Only a register may get a value twice: the other checkers find a write by its value.
        let values = match (load.workload, turn % 2) {
            (Workload::LinKv, 0) => Values::Few,
            (Workload::LinKv, _) | (_, 0) => Values::Shuffled(Vec::new(), 0),
            _ => Values::Rising(1),
        };
        Key { name, writes_left, unknown: 0, values, last: [0; 2] }
    }

    fn on_register(&mut self, load: &Load, rng: &mut Rng) -> Op {
        let has_cas = !self.lacks_cas;
        let key = self.writable(load, rng);
        let [last, before] = key.last;
        let value = key.values.next(rng);
        key.last = [value, last];
        // Two clients that expect the same value compete, and an earlier value shows a stale comparison.
        let from = [last, last, before, before, rng.below(5) as i64][rng.index(5)];
        match rng.below(5) {
            2.. if has_cas => Op::Cas { key: key.name, from, to: value },
            _ => Op::Write { key: key.name, value },
        }
    }

    fn on_logs(&mut self, load: &Load, reads: bool, is_assigned: bool, rng: &mut Rng) -> Op {
        if !reads {
            let key = self.writable(load, rng);
            return Op::Send { key: key.name, message: key.values.next(rng) };
        }
        if is_assigned && rng.below(8) > 0 {
            return Op::Poll;
        }
        let mut keys = Vec::from_iter((0..3).map(|_| self.key(load, rng)));
        keys.compact_sort_by(Ord::cmp);
        keys.dedup();
        if rng.below(4) == 0 { Op::Resume(keys) } else { Op::Assign(keys) }
    }

    fn step(&mut self, load: &Load, rng: &mut Rng) -> Step {
        if rng.below(2) == 0 {
            return Step::Read(self.key(load, rng));
        }
        let writable = self.writable(load, rng);
        let key = writable.name;
        let value = writable.values.next(rng);
        if load.workload == Workload::TxnListAppend {
            Step::Append(key, value)
        } else {
            Step::Write(key, value)
        }
    }

    /// The first keys are used most, so that operations conflict even if there are many keys. In Elle, each key is used
    /// half as often as the one before.
    fn index(&self, load: &Load, rng: &mut Rng) -> usize {
        match load.workload {
            Workload::LinKv => rng.index(self.keys.len()).min(rng.index(self.keys.len())),
            _ => rng.bits().trailing_zeros() as usize % self.keys.len(),
        }
    }

    fn key(&self, load: &Load, rng: &mut Rng) -> i64 {
        self.keys[self.index(load, rng)].name
    }

    /// A key that takes another write.
    fn writable(&mut self, load: &Load, rng: &mut Rng) -> &mut Key {
        let index = self.index(load, rng);
        if self.keys[index].writes_left == 0 || self.keys[index].unknown >= UNKNOWN {
            self.keys[index] = self.new_key(load);
        }
        self.keys[index].writes_left -= 1;
        &mut self.keys[index]
    }
}

/// The amounts are large, so that an account often has too little.
fn transfer(load: &Load, rng: &mut Rng) -> Op {
    let accounts = u64::from(load.accounts);
    let from = rng.below(accounts);
    let to = (from + 1 + rng.below(accounts - 1)) % accounts;
    Op::Transfer {
        from: from as i64,
        to: to as i64,
        amount: 1 + rng.below(load.balance.into()) as i64,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    /// The values that 2 000 updates write to each key.
    fn written(load: &Load, seed: u64) -> BTreeMap<i64, Vec<i64>> {
        let mut drawn = Drawn::new(seed);
        let rng = &mut Rng::named(seed, 1);
        let mut all = BTreeMap::<i64, Vec<i64>>::new();
        for _ in 0..2_000 {
            let writes = match drawn.op(load, false, true, rng) {
                Op::Write { key, value } | Op::Send { key, message: value } => vec![(key, value)],
                Op::Broadcast(value) => vec![(0, value)],
                Op::Txn(steps) => Vec::from_iter(
                    steps.iter().filter_map(|step| Some((step.parts().1, step.parts().2?))),
                ),
                _ => Vec::new(),
            };
            writes.into_iter().for_each(|(key, value)| all.entry(key).or_default().push(value));
        }
        all
    }

    #[test]
    fn values_fall_and_include_zero_and_only_registers_repeat_them() {
        use Workload::*;
        for workload in [LinKv, Broadcast, Kafka, TxnListAppend, TxnRwRegister] {
            let all = written(&Load::of(workload), 0);
            assert!(all.values().any(|values| values.contains(&0) && !values.is_sorted()));
            let repeats =
                |values: &Vec<i64>| (1..values.len()).any(|at| values[..at].contains(&values[at]));
            assert_eq!(all.values().any(repeats), workload == LinKv);
        }
    }

    #[test]
    fn a_named_number_of_writes_applies_to_each_key() {
        let longest = |max_writes_per_key| {
            let load = Load { max_writes_per_key, ..Load::of(Workload::Kafka) };
            written(&load, 0).values().map(Vec::len).max()
        };
        assert_eq!([longest(None), longest(Some(16))], [Some(256), Some(16)]);
    }
}
