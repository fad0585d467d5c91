//! Executes the requests of clients.
//!
//! The store has no sessions. So it refuses a write only if the write cannot take effect later. After other errors
//! it does not answer, and the result is unknown to the client.

use crate::app::OpenRaft;
use crate::state_machine::StateMachine;
use crate::types::{Raft, node_id, raft_id};
use openraft::error::{ClientWriteError, RaftError};
use splitbrain::node::NodeSet;
use splitbrain::prelude::{Kv, KvOp, KvReply, Service};
use splitbrain::tokio::{Node, Request, Result};
use std::collections::BTreeSet;

enum Outcome {
    Done(KvReply),
    NoEffect,
    Unknown,
}

/// Executes each request in a task of its own.
pub async fn serve(mut node: Node<OpenRaft>, raft: Raft, machine: StateMachine) -> Result {
    let read_index = node.config.read_index;
    loop {
        let request = node.request().await;
        tokio::spawn(answer(request, raft.clone(), machine.clone(), read_index));
    }
}

async fn answer(request: Request<Kv>, raft: Raft, machine: StateMachine, read_index: bool) {
    let leads = raft.metrics().borrow().state.is_leader();
    let outcome = match request.op {
        _ if !leads => Outcome::NoEffect,
        KvOp::Get { key } if read_index => match raft.ensure_linearizable().await {
            Ok(_) => Outcome::Done(machine.get(key)),
            Err(_) => Outcome::NoEffect,
        },
        KvOp::Members { nodes } => change_members(&raft, nodes).await,
        op => match raft.client_write(op).await {
            Ok(written) => Outcome::Done(written.data),
            Err(_) if Kv::is_read(&op) => Outcome::NoEffect,
            // `ForwardToLeader` also means that this node has dropped the entry. Another node can still commit it.
            Err(_) => Outcome::Unknown,
        },
    };
    match outcome {
        Outcome::Done(reply) => request.reply(reply),
        Outcome::NoEffect => request.refuse(raft.current_leader().await.map(node_id)),
        Outcome::Unknown => {}
    }
}

/// A change has two entries: the joint configuration, and the final one. Clients see only the second.
async fn change_members(raft: &Raft, nodes: NodeSet) -> Outcome {
    let voters: BTreeSet<u64> = nodes.iter().map(raft_id).collect();
    // Removed voters stay as learners, so that a later change can add them again.
    match raft.change_membership(voters, true).await.map(|written| written.membership) {
        Ok(Some(members)) if members.get_joint_config().len() == 1 => Outcome::Done(KvReply::Done),
        // Another change has interfered, so this one has not written its final configuration.
        Ok(_) | Err(RaftError::APIError(ClientWriteError::ChangeMembershipError(_))) => {
            Outcome::NoEffect
        }
        Err(_) => Outcome::Unknown,
    }
}
