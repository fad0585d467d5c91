//! The messages between nodes.

use serde::Serialize;
use std::fmt;

/// A message.
///
/// Elections are numbered, so that a node recognises messages of earlier elections: see
/// [`Bully::new_number`](super::Bully).
#[derive(Clone, Copy, PartialEq, Eq, Hash, Serialize)]
pub enum Message {
    /// To all higher nodes: I am starting an election.
    Election,
    /// To a lower node: I am alive and take over the election.
    Ok,
    /// To all lower nodes: I am the new leader.
    Coordinator {
        /// The number of the leader's election.
        epoch: u64,
    },
    /// To all nodes: I still lead. The original variant sends [`Ask::AreYouNormal`] instead, which is
    /// answered.
    Heartbeat {
        /// The number of the leader's election.
        epoch: u64,
    },
    /// A request of the original variant. Every request is answered.
    Ask {
        /// The request.
        what: Ask,
        /// The number of the election.
        number: u64,
    },
    /// The answer to a request.
    Answer {
        /// The request.
        what: Ask,
        /// The number of the election.
        number: u64,
        /// Whether the node agrees.
        yes: bool,
    },
}

/// The requests of the original variant (Garcia-Molina 1982, section III, with its names).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Ask {
    /// Are you up?
    AreYouThere,
    /// Are you in normal operation, with me as your coordinator?
    AreYouNormal,
    /// Stop your work, because I am running an election.
    Halt,
    /// I am the new coordinator.
    NewCoordinator,
    /// The new task is defined. It is identified by the number of the election.
    Ready,
}

impl Message {
    common::message_kinds! {
        Message::Election => "election",
        Message::Ok => "ok",
        Message::Coordinator { .. } => "coordinator",
        Message::Heartbeat { .. } => "heartbeat",
        Message::Ask { what: Ask::AreYouThere, .. } => "are-you-there",
        Message::Ask { what: Ask::AreYouNormal, .. } => "are-you-normal",
        Message::Ask { what: Ask::Halt, .. } => "halt",
        Message::Ask { what: Ask::NewCoordinator, .. } => "new-coordinator",
        Message::Ask { what: Ask::Ready, .. } => "ready",
        Message::Answer { .. } => "answer",
    }
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(Message::KINDS[self.kind()])?;
        match self {
            Message::Election | Message::Ok => Ok(()),
            Message::Coordinator { epoch } | Message::Heartbeat { epoch } => write!(f, " {epoch}"),
            Message::Ask { number, .. } => write!(f, " {number}"),
            Message::Answer { what, number, yes } => {
                let to = Message::Ask { what: *what, number: *number };
                write!(f, "{} to {to:?}", if *yes { " yes" } else { " no" })
            }
        }
    }
}
