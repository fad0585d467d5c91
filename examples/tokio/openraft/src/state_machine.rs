//! openraft's state machine: the keys and values. It reports what it applies to the checkers.

use crate::log_store::LogStore;
use crate::types::{Entry, LogId, Members, SnapshotMeta, Stored, Types, epoch, node_id};
use openraft::storage::RaftStateMachine;
use openraft::{EntryPayload, RaftSnapshotBuilder, Snapshot, StorageIOError};
use serde::{Deserialize, Serialize};
use splitbrain::prelude::{Fact, KvOp, KvReply};
use splitbrain::service::MEMBERS;
use splitbrain::simulation::replay::stable_hash;
use splitbrain::tokio::{claim, claim_members};
use std::collections::BTreeMap;
use std::io::Cursor;
use std::sync::{Arc, Mutex, MutexGuard};

/// The content of a snapshot.
#[derive(Default, Serialize, Deserialize)]
struct State {
    applied: Option<LogId>,
    /// The hash of the last applied entry.
    payload: u64,
    members: Members,
    values: BTreeMap<u32, Vec<u64>>,
}

impl State {
    fn apply(&mut self, entry: Entry) -> KvReply {
        (self.applied, self.payload) = (Some(entry.log_id), stable_hash(&entry.payload));
        let reply = match entry.payload {
            EntryPayload::Blank => KvReply::Done,
            EntryPayload::Normal(op) => self.execute(op),
            EntryPayload::Membership(members) => {
                self.change_members(entry.log_id.index, Members::new(Some(entry.log_id), members));
                KvReply::Done
            }
        };
        self.claim_decision();
        reply
    }

    /// This does not call `Kv::apply`: the checker uses that, and would share its mistakes.
    fn execute(&mut self, op: KvOp) -> KvReply {
        let list = self.values.entry(op.key()).or_default();
        match op {
            KvOp::Get { .. } => return KvReply::Value(list.as_slice().into()),
            KvOp::Put { value, .. } => *list = vec![value],
            KvOp::Append { value, .. } => list.push(value),
            KvOp::Cas { expect, new, .. } => {
                let swaps = list == expect.as_slice();
                if swaps {
                    *list = vec![new];
                }
                return KvReply::Swapped(swaps);
            }
            KvOp::Members { .. } => unreachable!("openraft has its own entries for members"),
        }
        KvReply::Done
    }

    /// Clients read the voters from a key. It is empty at first, and changes when a joint configuration ends.
    fn change_members(&mut self, slot: u64, members: Members) {
        if let [voters] = members.membership().get_joint_config().as_slice()
            && slot > 0
        {
            self.values.insert(MEMBERS, voters.iter().copied().collect());
            claim(Fact::Reconfigures { slot, members: voters.len() as u32 });
        }
        self.members = members;
        self.claim_members();
    }

    fn claim_members(&self) {
        if let Some(id) = self.members.log_id() {
            claim_members(id.index, self.members.membership().voter_ids().map(node_id).collect());
        }
    }

    /// Entry 0 is not a decision: each node writes it for itself.
    fn claim_decision(&self) {
        if let Some(id) = self.applied.filter(|id| id.index > 0) {
            let (slot, epoch) = (id.index, epoch(&id.leader_id));
            claim(Fact::Decides { slot, epoch, value: self.payload, state: stable_hash(self) });
        }
    }
}

#[derive(Clone)]
pub struct StateMachine {
    state: Arc<Mutex<State>>,
    store: LogStore,
}

impl StateMachine {
    /// Starts from the last snapshot. openraft applies the later entries again.
    pub fn open(store: LogStore) -> postcard::Result<StateMachine> {
        let state = match store.snapshot() {
            Some((_, data)) => postcard::from_bytes(&data)?,
            None => State::default(),
        };
        // Not `Installs`, which counts the snapshots that came from other nodes.
        state.claim_decision();
        state.claim_members();
        Ok(StateMachine { state: Arc::new(Mutex::new(state)), store })
    }

    /// The value of a key on this node. It can be stale.
    pub fn get(&self, key: u32) -> KvReply {
        KvReply::Value(self.state().values.get(&key).cloned().unwrap_or_default().into())
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("a panic ends the run")
    }
}

fn snapshot((meta, data): (SnapshotMeta, Vec<u8>)) -> Snapshot<Types> {
    Snapshot { meta, snapshot: Box::new(Cursor::new(data)) }
}

impl RaftSnapshotBuilder<Types> for StateMachine {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        let (meta, data) = {
            let state = self.state();
            let meta = SnapshotMeta {
                last_log_id: state.applied,
                last_membership: state.members.clone(),
                // Snapshots that end with the same entry have the same bytes.
                snapshot_id: state.applied.map(|id| id.to_string()).unwrap_or_default(),
            };
            (meta, postcard::to_stdvec(&*state).expect("the state can be serialized"))
        };
        self.store.save_snapshot(meta.clone(), data.clone()).await?;
        Ok(snapshot((meta, data)))
    }
}

impl RaftStateMachine<Types> for StateMachine {
    type SnapshotBuilder = StateMachine;

    async fn applied_state(&mut self) -> Stored<(Option<LogId>, Members)> {
        let state = self.state();
        Ok((state.applied, state.members.clone()))
    }

    async fn apply<I>(&mut self, entries: I) -> Stored<Vec<KvReply>>
    where
        I: IntoIterator<Item = Entry> + Send,
    {
        let mut state = self.state();
        Ok(entries.into_iter().map(|entry| state.apply(entry)).collect())
    }

    async fn get_snapshot_builder(&mut self) -> StateMachine {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<Cursor<Vec<u8>>>> {
        Ok(Box::default())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        data: Box<Cursor<Vec<u8>>>,
    ) -> Stored<()> {
        let state: State = postcard::from_bytes(data.get_ref())
            .map_err(|error| StorageIOError::read_snapshot(Some(meta.signature()), &error))?;
        self.store.save_snapshot(meta.clone(), data.into_inner()).await?;
        let slot = state.applied.map_or(0, |id| id.index);
        claim(Fact::Installs { slot, state: stable_hash(&state) });
        state.claim_members();
        *self.state() = state;
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
        Ok(self.store.snapshot().map(snapshot))
    }
}
