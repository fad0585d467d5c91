//! Starts a node, and describes the store to splitbrain.

use crate::log_store::LogStore;
use crate::message::Message;
use crate::network::{self, Network};
use crate::on_majority::OnMajority;
use crate::options::Options;
use crate::requests;
use crate::state_machine::StateMachine;
use crate::types::{MAX_NODES, Raft, epoch, node_id, raft_id};
use openraft::ServerState;
use openraft::error::{InitializeError, RaftError};
use splitbrain::prelude::{Agreement, BugAbout, Fact, FaultKind, Kv, SingleLeader};
use splitbrain::tokio::{self as simulated, App, Node, Result, claim, claim_quorums};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::sync::Arc;

pub struct OpenRaft;

impl App for OpenRaft {
    type Service = Kv;
    type Config = Options;
    type Safety = (SingleLeader, Agreement, OnMajority);

    const ABOUT: &str = "a replicated key-value store on the crate openraft";
    const NODES: RangeInclusive<u32> = 1..=MAX_NODES;
    const CHANGES_MEMBERS: bool = true;

    async fn node(node: Node<Self>) -> Result {
        let config = Arc::new(node.config.for_raft().validate()?);
        let store = LogStore::open(node.config).await?;
        let machine = StateMachine::open(store.clone())?;
        let id = raft_id(node.id);
        let raft = Raft::new(id, config, Network::default(), store, machine.clone()).await?;
        let voters: BTreeSet<u64> = (1..=node.nodes.into()).collect();
        match raft.initialize(voters).await {
            // After a restart, the log already has the members.
            Err(RaftError::APIError(InitializeError::NotAllowed(_))) => {}
            result => result?,
        }
        tokio::try_join!(
            claim_roles(raft.clone()),
            network::serve(raft.clone()),
            requests::serve(node, raft, machine),
        )?;
        Ok(())
    }

    fn kind(message: simulated::Message<'_>) -> Option<Cow<'static, str>> {
        Some(Message::in_write(message.bytes)?.kind().into())
    }

    fn show(message: simulated::Message<'_>) -> String {
        match Message::in_write(message.bytes) {
            Some(message) => message.to_string(),
            None => format!("{} bytes of a message", message.bytes.len()),
        }
    }

    fn bugs() -> Vec<BugAbout> {
        let vote = BugAbout {
            id: "vote-not-synced",
            about: "the store does not sync a vote",
            origin: "the contract of openraft's `RaftLogStorage::save_vote`",
            breaks: &["agreement", "on-majority", "linearizable"],
            needs: &[FaultKind::Crash],
        };
        let log = BugAbout {
            id: "log-not-synced",
            about: "the store reports entries as flushed without a sync",
            origin: "the contract of openraft's `RaftLogStorage::append`",
            breaks: &["on-majority"],
            needs: &[],
        };
        vec![vote, log]
    }

    fn plant(options: &mut Options, bug: &str) -> bool {
        match bug {
            "vote-not-synced" => options.vote_not_synced = true,
            "log-not-synced" => options.log_not_synced = true,
            _ => return false,
        }
        true
    }
}

/// Reports each change of the node's role and voters. It fails if openraft stops.
async fn claim_roles(raft: Raft) -> Result {
    let (mut metrics, mut claimed) = (raft.metrics(), None);
    loop {
        let role = {
            let metrics = metrics.borrow_and_update();
            metrics.running_state.clone()?;
            let sets = metrics.membership_config.membership().get_joint_config().iter();
            claim_quorums(sets.map(|set| set.iter().copied().map(node_id).collect()));
            let epoch = epoch(&metrics.vote.leader_id);
            match metrics.state {
                ServerState::Leader => Fact::Leads { epoch },
                ServerState::Candidate => Fact::Campaigns { epoch },
                _ => Fact::Follows { epoch },
            }
        };
        if claimed.replace(role) != Some(role) {
            claim(role);
        }
        metrics.changed().await?;
    }
}
