//! Messages of Byzantine replicas that test the validation at the receiver: lists with repeated, missing or moved
//! elements, numbers just outside of their range, and messages of another role.
//!
//! Every choice follows from the original message, so that several receivers get the same false message.

use super::bugs::Bugs;
use super::decision::Rules;
use super::lies::{distort, leave};
use super::message::{Digest, Entry, Message, NewView, PrePrepare, ViewChange, Vote};
use super::quorums::Quorums;
use sim_core::drive::replay::stable_hash;
use sim_core::seal::Liar;
use sim_core::{NodeId, Service};
use std::sync::Arc;

/// The message with one of its lists changed. Digests, signatures and decisions fit the new list.
pub(super) fn with_changed_list<S: Service>(
    message: &Message<S>,
    liar: &Liar<'_>,
) -> Option<Vec<Message<S>>> {
    let draw = stable_hash(message) >> 16;

    Some(vec![match message {
        Message::PrePrepare(proposal) if draw.is_multiple_of(4) => {
            let batch = Liar::change_list(&proposal.batch, draw);
            Message::PrePrepare(PrePrepare {
                digest: Digest::of(&batch),
                batch: batch.into(),
                ..*proposal
            })
        }

        Message::Batch(batch) => Message::Batch(Liar::change_list(batch, draw).into()),

        Message::ViewChange(change) => {
            // An invented element does most harm if it counts several times.
            let is_true = (draw / 3).is_multiple_of(3);
            let mut change =
                if is_true { change.content.clone() } else { distort(&change.content) };
            match draw % 3 {
                0 => change.checkpoints = Liar::change_list(&change.checkpoints, draw),
                1 => change.prepared = Liar::change_list(&change.prepared, draw),
                _ => change.pre_prepared = Liar::change_list(&change.pre_prepared, draw),
            }
            return Some(leave(change, liar));
        }

        Message::NewView(new) => Message::NewView(Arc::new(new_view((**new).clone(), draw, liar))),
        _ => return None,
    }])
}

fn new_view(mut new: NewView, draw: u64, liar: &Liar<'_>) -> NewView {
    if draw.is_multiple_of(3) {
        return NewView { chosen: Liar::change_list(&new.chosen, draw), ..new };
    }
    new.changes = Liar::change_list(&new.changes, draw);
    let contents: Vec<&ViewChange> = new.changes.iter().map(|change| &change.content).collect();
    let rules =
        Rules { quorums: Quorums::of(liar.nodes()), log_size: u64::MAX, bugs: Bugs::default() };
    if let Some(decision) = rules.decide(&contents) {
        (new.start, new.chosen) = (decision.start, decision.chosen);
    }
    new
}

/// A message that its sender may not send, followed by the true one.
pub(super) fn out_of_range<S: Service>(
    message: &Message<S>,
    liar: &Liar<'_>,
) -> Option<Vec<Message<S>>> {
    let draw = stable_hash(message) >> 16;
    let null = |view, seq| {
        Message::PrePrepare(PrePrepare { view, seq, digest: Digest::null(), batch: Arc::from([]) })
    };

    let mut messages = match message {
        // A backup proposes an empty batch, or reports one as committed, at the next sequence number.
        Message::Prepare(vote) if draw.is_multiple_of(8) => vec![null(vote.view, vote.seq + 1)],
        Message::Commit(vote) if draw.is_multiple_of(8) => {
            vec![Message::Committed(Vote { seq: vote.seq + 1, digest: Digest::null(), ..*vote })]
        }

        // One part of the message is out of range: an entry of P or Q, a checkpoint, or the author.
        Message::ViewChange(change) => {
            let mut change = change.content.clone();
            let entry = |seq, view| Entry { seq, view, digest: Digest::null() };
            let list = if (draw / 5).is_multiple_of(2) {
                &mut change.prepared
            } else {
                &mut change.pre_prepared
            };

            match draw % 5 {
                0 => list.insert(0, entry(change.stable, 0)),
                1 => list.push(entry(
                    list.last().map_or(change.stable, |last| last.seq) + 1,
                    change.view,
                )),
                2 => change.checkpoints.insert(0, (change.stable.saturating_sub(1), draw)),
                3 => change.checkpoints.push((change.stable + (1 << 20), draw)),
                _ => change.replica = NodeId((change.replica.0 + 1) % liar.nodes()),
            }
            leave(change, liar)
        }

        // The primary starts a later view of its own, and proposes a batch at a number that is already decided.
        Message::NewView(new) => {
            let later = NewView { view: new.view + u64::from(liar.nodes()), ..(**new).clone() };
            let settled = new.start.0 + draw % (new.chosen.len() as u64 + 1);
            vec![Message::NewView(Arc::new(later)), message.clone(), null(new.view, settled)]
        }
        _ => return None,
    };

    messages.push(message.clone());
    Some(messages)
}
