//! The messages between nodes: their bytes on a TCP stream, and their names in reports.

use crate::types::{LogId, Types, Vote, epoch};
use openraft::error::InstallSnapshotError;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use serde::{Deserialize, Serialize};
use splitbrain::tokio::net::TcpStream;
use std::{fmt, io};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

#[derive(Serialize, Deserialize)]
pub enum Message {
    Vote(VoteRequest<u64>),
    VoteReply(VoteResponse<u64>),
    Append(AppendEntriesRequest<Types>),
    AppendReply(AppendEntriesResponse<u64>),
    Snapshot(InstallSnapshotRequest<Types>),
    SnapshotReply(Result<InstallSnapshotResponse<u64>, InstallSnapshotError>),
}

impl Message {
    /// Sends the length and the message in one write, because reports describe each write separately.
    pub async fn write(&self, stream: &mut TcpStream) -> io::Result<()> {
        let body = postcard::to_stdvec(self).map_err(io::Error::other)?;
        stream.write_all(&[&(body.len() as u32).to_be_bytes()[..], &body].concat()).await
    }

    pub async fn read(stream: &mut TcpStream) -> io::Result<Message> {
        let mut body = vec![0; stream.read_u32().await? as usize];
        stream.read_exact(&mut body).await?;
        postcard::from_bytes(&body).map_err(io::Error::other)
    }

    /// The message in the bytes of one write. None if they are only a part of a message.
    pub fn in_write(bytes: &[u8]) -> Option<Message> {
        let (length, body) = bytes.split_first_chunk()?;
        let is_whole = u32::from_be_bytes(*length) as usize == body.len();
        is_whole.then(|| postcard::from_bytes(body).ok())?
    }

    pub fn kind(&self) -> &'static str {
        match self {
            Message::Vote(_) => "vote",
            Message::VoteReply(_) => "vote-reply",
            Message::Append(_) => "append",
            Message::AppendReply(_) => "append-reply",
            Message::Snapshot(_) => "snapshot",
            Message::SnapshotReply(_) => "snapshot-reply",
        }
    }
}

/// Uses the slots and epochs that the checkers report.
impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let of = |vote: &Vote| format!("epoch {}", epoch(&vote.leader_id));
        let place = |id: &Option<LogId>| match id {
            Some(id) => format!("slot {} of epoch {}", id.index, epoch(&id.leader_id)),
            None => "the start".to_owned(),
        };
        match self {
            Message::Vote(ask) => {
                write!(f, "{}, log ends at {}", of(&ask.vote), place(&ask.last_log_id))
            }
            Message::VoteReply(reply) => {
                write!(f, "{}, {}", if reply.vote_granted { "yes" } else { "no" }, of(&reply.vote))
            }
            Message::Append(ask) => {
                let (count, after) = (ask.entries.len(), place(&ask.prev_log_id));
                let commit = ask.leader_commit.map_or(0, |id| id.index);
                write!(f, "{}, {count} after {after}, commit {commit}", of(&ask.vote))
            }
            Message::AppendReply(reply) => match reply {
                AppendEntriesResponse::Success => write!(f, "ok"),
                AppendEntriesResponse::PartialSuccess(id) => write!(f, "ok up to {}", place(id)),
                AppendEntriesResponse::Conflict => write!(f, "conflict"),
                AppendEntriesResponse::HigherVote(vote) => write!(f, "no, {}", of(vote)),
            },
            Message::Snapshot(ask) => {
                write!(f, "{}, up to {}", of(&ask.vote), place(&ask.meta.last_log_id))
            }
            Message::SnapshotReply(Ok(reply)) => write!(f, "{}", of(&reply.vote)),
            Message::SnapshotReply(Err(error)) => write!(f, "{error}"),
        }
    }
}
