//! Random operations. No value is written twice to a key, so that each read shows which write it saw.

use super::op::Step;
use super::{Load, Op, Workload};
use sim_core::Rng;

/// What all clients have drawn.
#[derive(Default)]
pub struct Drawn {
    values: i64,
    /// The keys that are in use, each with its number of writes.
    keys: Vec<(i64, i64)>,
    next_key: i64,
}

impl Drawn {
    /// The next operation of a client. `is_assigned`: it has logs to poll.
    pub fn op(&mut self, load: &Load, is_assigned: bool, rng: &mut Rng) -> Op {
        while self.keys.len() < load.key_count as usize {
            self.keys.push((self.next_key, 0));
            self.next_key += 1;
        }
        let reads = rng.below(2) == 0;
        match load.workload {
            Workload::Echo => Op::Echo(format!("Please echo {}", self.value())),
            Workload::UniqueIds => Op::Generate,
            Workload::LinKv if reads => Op::Get { key: self.key(rng) },
            Workload::LinKv => {
                let (key, value) = self.write(load, rng);
                // One of the last values, so that about half of them succeed.
                let from = value - 1 - rng.below(3) as i64 / 2;
                if rng.below(2) == 0 {
                    Op::Write { key, value }
                } else {
                    Op::Cas { key, from, to: value }
                }
            }
            Workload::Kafka => self.on_logs(load, reads, is_assigned, rng),
            Workload::TxnListAppend | Workload::TxnRwRegister => {
                let length = 1 + rng.below(load.max_txn_length.into());
                Op::Txn((0..length).map(|_| self.step(load, rng)).collect())
            }
            _ if reads => Op::Read,
            Workload::Broadcast => Op::Broadcast(self.value()),
            Workload::GSet => Op::Add(self.value()),
            Workload::GCounter => Op::Add(rng.below(5) as i64),
            Workload::PnCounter => Op::Add(rng.below(10) as i64 - 5),
        }
    }

    fn on_logs(&mut self, load: &Load, reads: bool, is_assigned: bool, rng: &mut Rng) -> Op {
        if !reads {
            let (key, message) = self.write(load, rng);
            return Op::Send { key, message };
        }
        if is_assigned && rng.below(8) > 0 {
            return Op::Poll;
        }
        let mut keys = Vec::from_iter((0..3).map(|_| self.key(rng)));
        keys.sort_unstable();
        keys.dedup();
        if rng.below(4) == 0 { Op::Resume(keys) } else { Op::Assign(keys) }
    }

    fn step(&mut self, load: &Load, rng: &mut Rng) -> Step {
        if rng.below(2) == 0 {
            return Step::Read(self.key(rng));
        }
        let (key, value) = self.write(load, rng);
        if load.workload == Workload::TxnListAppend {
            Step::Append(key, value)
        } else {
            Step::Write(key, value)
        }
    }

    fn value(&mut self) -> i64 {
        self.values += 1;
        self.values - 1
    }

    /// The first keys are used most, so that operations conflict even if there are many keys.
    fn place(&self, rng: &mut Rng) -> usize {
        rng.index(self.keys.len()).min(rng.index(self.keys.len()))
    }

    fn key(&self, rng: &mut Rng) -> i64 {
        self.keys[self.place(rng)].0
    }

    /// A key, and its next value.
    fn write(&mut self, load: &Load, rng: &mut Rng) -> (i64, i64) {
        let place = self.place(rng);
        if self.keys[place].1 >= load.max_writes_per_key.into() {
            self.keys[place] = (self.next_key, 0);
            self.next_key += 1;
        }
        self.keys[place].1 += 1;
        self.keys[place]
    }
}
