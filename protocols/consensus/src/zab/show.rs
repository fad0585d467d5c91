//! How messages, records and states are printed: in one line each, without hashes. A zxid is `2:5`: epoch 2, counter 5.

use super::election::{Notification, Vote};
use super::log::{Txn, Zxid};
use super::message::{Frame, Message, Packet, Record};
use super::snapshot::Snapshot;
use super::{Phase, Role, Zab};
use sim_core::Service;
use sim_core::words::newest;
use std::fmt::{Debug, Formatter, Result};

impl Debug for Zxid {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "{}:{}", self.epoch(), self.counter())
    }
}

impl<S: Service> Debug for Txn<S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "{:?}", self.zxid)?;
        let request = self.request.as_ref();
        request.map_or(Ok(()), |request| write!(f, "({})", S::show_op(&request.op)))
    }
}

impl Debug for Vote {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let Vote { peer_epoch, zxid, leader } = self;
        write!(f, "vote {leader} (epoch {peer_epoch}, last {zxid:?})")
    }
}

impl Debug for Notification {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let state = match self.state {
            Role::Looking => "looking",
            Role::Following => "following",
            Role::Leading => "leading",
            Role::Observing => "observing",
        };
        write!(f, "{state}, {:?}, election {}", self.vote, self.round)
    }
}

impl<S: Service> Debug for Snapshot<S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let Snapshot { zxid, state, sessions, .. } = self;
        write!(f, "snapshot ..{zxid:?} {}, {} sessions", state.show_contents(), sessions.len())
    }
}

impl<S: Service> Debug for Packet<S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Packet::FollowerInfo { accepted_epoch } => write!(f, "accepted epoch {accepted_epoch}"),
            Packet::LeaderInfo { epoch } | Packet::NewLeader { epoch } => {
                write!(f, "epoch {epoch}")
            }
            Packet::AckEpoch { epoch, current_epoch, last_zxid } => {
                write!(f, "epoch {epoch}, ")?;
                match current_epoch {
                    Some(current) => write!(f, "current epoch {current}, last {last_zxid:?}"),
                    None => write!(f, "accepted before, last {last_zxid:?}"),
                }
            }
            Packet::Touch(sessions) => write!(f, "sessions {sessions:?}"),
            Packet::Diff | Packet::UpToDate => Ok(()),
            Packet::Trunc { zxid } => write!(f, "after {zxid:?}"),
            Packet::Snap(snapshot) => write!(f, "{snapshot:?}"),
            Packet::Proposal(txn) | Packet::Inform(txn) => write!(f, "{txn:?}"),
            Packet::Ack { zxid } | Packet::Commit { zxid } => write!(f, "{zxid:?}"),
            Packet::Request(request) => f.write_str(&S::show_op(&request.op)),
            Packet::Sync { ticket } | Packet::Synced { ticket } => write!(f, "read {ticket}"),
        }
    }
}

impl<S: Service> Debug for Frame<S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        write!(f, "{:?}", self.packet)
    }
}

impl<S: Service> Debug for Message<S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        f.write_str(Self::KINDS[self.kind()])?;
        match self {
            Message::Notification(notification) => write!(f, ": {notification:?}"),
            Message::Packet(Frame { packet: Packet::Diff | Packet::UpToDate, .. }) => Ok(()),
            Message::Packet(frame) => write!(f, ": {frame:?}"),
            Message::Ping { .. } | Message::Closed { .. } => Ok(()),
            Message::Logged { zxid } => write!(f, ": {zxid:?}"),
        }
    }
}

impl<S: Service> Debug for Record<S> {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Record::AcceptedEpoch(epoch) => write!(f, "accepted epoch {epoch}"),
            Record::CurrentEpoch(epoch) => write!(f, "current epoch {epoch}"),
            Record::Txn { index, txn } => write!(f, "{index}@{txn:?}"),
            Record::Truncated { after } => write!(f, "nothing after {after}"),
            Record::Snapshot(snapshot) => write!(f, "{snapshot:?}"),
        }
    }
}

/// The state of a server in one line.
pub(super) fn state_summary<S: Service>(zab: &Zab<S>) -> String {
    match zab.service.show_status() {
        Some(status) => format!("{}, {status}", without_service(zab)),
        None => format!("{}, {}", without_service(zab), zab.service.show_contents()),
    }
}

/// The summary of the server with the rows of its service. None if the service has no rows.
pub(super) fn status<S: Service>(zab: &Zab<S>) -> Option<sim_core::Status> {
    let mut status = zab.service.show_status()?;
    let comma = if status.words.is_empty() { "" } else { ", " };
    status.words = format!("{}{comma}{}", without_service(zab), status.words);
    Some(status)
}

fn without_service<S: Service>(zab: &Zab<S>) -> String {
    let Zab { accepted_epoch, current_epoch, log, committed, applied, .. } = zab;
    let leader = zab.leader.map_or(String::new(), |leader| format!(" {leader}"));
    let role = match (zab.role, zab.phase) {
        (Role::Looking, _) => format!("looks for a leader, {:?}", zab.election.vote),
        (Role::Leading, Phase::Broadcast) => "leads".to_owned(),
        (Role::Leading, _) => "was elected".to_owned(),
        (Role::Following, Phase::Broadcast) => format!("follows{leader}"),
        (Role::Observing, Phase::Broadcast) => format!("observes{leader}"),
        (Role::Following | Role::Observing, _) => format!("joins{leader}"),
    };

    let base = match log.base() {
        0 => String::new(),
        base => format!("..{:?} ", log.zxid_at(base).unwrap_or_default()),
    };
    let txns = newest(log.last_index() - log.base(), |skipped| {
        log.after(log.base() + skipped).map(|(_, txn)| txn)
    });

    format!(
        "{role}, epoch {current_epoch} (accepted {accepted_epoch}), history {base}{txns}, committed {committed}, \
         executed {applied}"
    )
}
