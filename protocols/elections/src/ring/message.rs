//! The messages on the ring.

use serde::Serialize;
use sim_core::NodeId;
use std::fmt;
use std::sync::Arc;

/// A message.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub enum Message {
    /// A message that goes around the ring. It is acknowledged, so that the sender notices a dead neighbour
    /// and skips it.
    Pass {
        /// The content.
        token: Token,
        /// The sender's number for this message.
        number: u64,
    },
    /// The acknowledgement.
    Ack {
        /// The sender's number for the message.
        number: u64,
    },
    /// To all nodes: I still lead.
    Heartbeat {
        /// The election in which it became leader.
        epoch: u64,
    },
}

/// The content of a message that goes around the ring.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub struct Token {
    /// The number of its election.
    pub epoch: u64,
    /// Number of times that it has been sent on.
    pub hops: u32,
    /// What it says.
    pub says: Says,
}

/// What a message on the ring says.
#[derive(Clone, PartialEq, Eq, Hash, Serialize)]
pub enum Says {
    /// ELECTION with a list of live nodes. The first node on the list started the election.
    Up(Arc<[NodeId]>),
    /// COORDINATOR: this node is the leader. The message ends after as many hops as the list has nodes.
    Leads {
        /// The leader.
        leader: NodeId,
        /// The nodes on the list.
        list: Arc<[NodeId]>,
    },
    /// ELECTION of Chang and Roberts, with the highest name so far.
    Name(NodeId),
    /// ELECTED: this node is the leader. The message ends at the node that sent it.
    Elected(NodeId),
}

impl Message {
    /// The names of all kinds of message.
    pub const KINDS: &'static [&'static str] = &["election", "coordinator", "ack", "heartbeat"];

    /// The position of this message's kind in `KINDS`.
    pub fn kind(&self) -> usize {
        match self {
            Message::Pass { token, .. } => match token.says {
                Says::Up(_) | Says::Name(_) => 0,
                Says::Leads { .. } | Says::Elected(_) => 1,
            },
            Message::Ack { .. } => 2,
            Message::Heartbeat { .. } => 3,
        }
    }

    /// Approximate size in bytes. Lists grow with the ring.
    pub fn size(&self) -> u32 {
        let list = match self {
            Message::Pass { token: Token { says: Says::Up(list), .. }, .. }
            | Message::Pass { token: Token { says: Says::Leads { list, .. }, .. }, .. } => {
                list.len()
            }
            _ => 0,
        };
        48 + 4 * list as u32
    }
}

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.says {
            Says::Up(list) => write!(f, "election {} {list:?}", self.epoch),
            Says::Leads { leader, .. } => write!(f, "coordinator {} {leader}", self.epoch),
            Says::Name(name) => write!(f, "election {} {name}", self.epoch),
            Says::Elected(leader) => write!(f, "elected {} {leader}", self.epoch),
        }
    }
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Pass { token, .. } => token.fmt(f),
            Message::Ack { number } => write!(f, "ack #{number}"),
            Message::Heartbeat { epoch } => write!(f, "heartbeat {epoch}"),
        }
    }
}
