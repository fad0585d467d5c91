//! The types that openraft is used with, and their equivalents in splitbrain.

use openraft::{EmptyNode, TokioRuntime};
use splitbrain::prelude::{KvOp, KvReply, NodeId};
use std::io::Cursor;

openraft::declare_raft_types!(
    pub Types:
        D = KvOp,
        R = KvReply,
        NodeId = u64,
        Node = EmptyNode,
        Entry = openraft::Entry<Types>,
        SnapshotData = Cursor<Vec<u8>>,
        AsyncRuntime = TokioRuntime
);

pub type Raft = openraft::Raft<Types>;
pub type Entry = openraft::Entry<Types>;
pub type LogId = openraft::LogId<u64>;
pub type Vote = openraft::Vote<u64>;
pub type SnapshotMeta = openraft::SnapshotMeta<u64, EmptyNode>;
pub type Members = openraft::StoredMembership<u64, EmptyNode>;
pub type Stored<T> = Result<T, openraft::StorageError<u64>>;

/// The maximum number of nodes. [`epoch`] has one digit for them.
pub const MAX_NODES: u32 = 9;

/// openraft's id of a node: 1 for `n1`.
pub fn raft_id(node: NodeId) -> u64 {
    u64::from(node.0) + 1
}

/// The inverse of [`raft_id`].
pub fn node_id(id: u64) -> NodeId {
    NodeId(id as u32 - 1)
}

/// openraft allows several leaders in a term, ordered by their ids. So epoch 32 is term 3 of `n2`.
pub fn epoch(leader: &openraft::LeaderId<u64>) -> u64 {
    leader.term * 10 + leader.node_id
}
