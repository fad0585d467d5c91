//! The crate's own `MemoryStorage`, with a journal of its writes for the disk.

use crate::{Command, Prefix};
use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::storage::{StopSign, Storage, StorageOp, StorageOp::*, StorageResult};
use omnipaxos_storage::memory_storage::MemoryStorage;
use std::{cell::RefCell, rc::Rc};

pub type Writes = Vec<StorageOp<Command>>;

#[derive(Default)]
pub struct Journaled(pub MemoryStorage<Command>, pub Rc<RefCell<Writes>>);

macro_rules! storage {
    ($($write:ident($($a:ident: $A:ty),*) = $op:ident),*; $($read:ident($($b:ident),*) -> $R:ty),*) => {
        pub fn copy(writes: &Writes) -> Writes {
            writes.iter().map(|op| match op { $($op($($a),*) => $op($($a.clone()),*)),* }).collect()
        }
        impl Storage<Command> for Journaled {
            fn write_atomically(&mut self, writes: Writes) -> StorageResult<()> {
                self.1.borrow_mut().extend(copy(&writes));
                self.0.write_atomically(writes)
            }
            $(fn $write(&mut self, $($a: $A),*) -> StorageResult<()> { self.write_atomically(vec![$op($($a),*)]) })*
            $(fn $read(&self, $($b: usize),*) -> StorageResult<$R> { self.0.$read($($b),*) })*
        }
    };
}

storage! {
    append_entry(one: Command) = AppendEntry, append_entries(all: Vec<Command>) = AppendEntries,
    append_on_prefix(from: usize, all: Vec<Command>) = AppendOnPrefix, trim(index: usize) = Trim,
    set_promise(ballot: Ballot) = SetPromise, set_accepted_round(ballot: Ballot) = SetAcceptedRound,
    set_decided_idx(index: usize) = SetDecidedIndex, set_compacted_idx(index: usize) = SetCompactedIdx,
    set_snapshot(it: Option<Prefix>) = SetSnapshot, set_stopsign(it: Option<StopSign>) = SetStopsign;
    get_entries(from, to) -> Vec<Command>, get_suffix(from) -> Vec<Command>, get_log_len() -> usize,
    get_promise() -> Option<Ballot>, get_accepted_round() -> Option<Ballot>, get_decided_idx() -> usize,
    get_compacted_idx() -> usize, get_snapshot() -> Option<Prefix>, get_stopsign() -> Option<StopSign>
}
