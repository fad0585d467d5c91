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
use sim_core::seal::ByzantineNode;
use sim_core::{NodeId, Service};
use std::sync::Arc;

/// Returns the message with one of its lists changed. Digests, signatures and decisions fit the new list.
pub(super) fn with_changed_list<S: Service>(
    message: &Message<S>,
    byzantine: &ByzantineNode<'_>,
) -> Option<Vec<Message<S>>> {
    // The hash of the message serves as the random number.
    let draw = stable_hash(message) >> 16;

    let changed = match message {
        // Change the requests in one proposal in four, and in every fetched batch.
        Message::PrePrepare(proposal) if draw.is_multiple_of(4) => {
            let batch = ByzantineNode::change_list(&proposal.batch, draw);
            let digest = Digest::of(&batch);
            Message::PrePrepare(PrePrepare { digest, batch: batch.into(), ..*proposal })
        }
        Message::Batch(batch) => Message::Batch(ByzantineNode::change_list(batch, draw).into()),

        // Change one of the three lists. Mostly invent elements first, which do most harm if they count several times.
        Message::ViewChange(change) => {
            let keeps_content = (draw / 3).is_multiple_of(3);
            let mut change =
                if keeps_content { change.content.clone() } else { distort(&change.content) };
            match draw % 3 {
                0 => change.checkpoints = ByzantineNode::change_list(&change.checkpoints, draw),
                1 => change.prepared = ByzantineNode::change_list(&change.prepared, draw),
                _ => change.pre_prepared = ByzantineNode::change_list(&change.pre_prepared, draw),
            }
            return Some(leave(change, byzantine));
        }

        Message::NewView(new) => {
            Message::NewView(Arc::new(new_view((**new).clone(), draw, byzantine)))
        }
        _ => return None,
    };
    Some(vec![changed])
}

fn new_view(mut new: NewView, draw: u64, byzantine: &ByzantineNode<'_>) -> NewView {
    if draw.is_multiple_of(3) {
        return NewView { chosen: ByzantineNode::change_list(&new.chosen, draw), ..new };
    }
    new.changes = ByzantineNode::change_list(&new.changes, draw);
    let contents: Vec<&ViewChange> = new.changes.iter().map(|change| &change.content).collect();
    let rules = Rules {
        quorums: Quorums::of(byzantine.nodes()),
        log_size: u64::MAX,
        bugs: Bugs::default(),
    };
    if let Some(decision) = rules.decide(&contents) {
        (new.start, new.chosen) = (decision.start, decision.chosen);
    }
    new
}

/// Returns a message that its sender may not send, followed by the true one.
pub(super) fn out_of_range<S: Service>(
    message: &Message<S>,
    byzantine: &ByzantineNode<'_>,
) -> Option<Vec<Message<S>>> {
    // The hash of the message serves as the random number.
    let draw = stable_hash(message) >> 16;
    let empty_proposal = |view, seq| {
        Message::PrePrepare(PrePrepare { view, seq, digest: Digest::null(), batch: Arc::from([]) })
    };

    let mut messages = match message {
        // With one vote in eight, a backup proposes an empty batch at the next sequence number, or reports one as
        // committed.
        Message::Prepare(vote) if draw.is_multiple_of(8) => {
            vec![empty_proposal(vote.view, vote.seq + 1)]
        }
        Message::Commit(vote) if draw.is_multiple_of(8) => {
            vec![Message::Committed(Vote { seq: vote.seq + 1, digest: Digest::null(), ..*vote })]
        }

        Message::ViewChange(change) => leave(
            with_part_out_of_range(change.content.clone(), draw, byzantine.nodes()),
            byzantine,
        ),

        // The primary starts a later view of its own, and proposes a batch at a number that is already decided.
        Message::NewView(new) => {
            let later =
                NewView { view: new.view + u64::from(byzantine.nodes()), ..(**new).clone() };
            let (start, _) = new.start;
            let decided = start + draw % (new.chosen.len() as u64 + 1);
            vec![
                Message::NewView(Arc::new(later)),
                message.clone(),
                empty_proposal(new.view, decided),
            ]
        }
        _ => return None,
    };

    messages.push(message.clone());
    Some(messages)
}

/// Returns the message with one part out of range: an entry of P or Q, a checkpoint, or the author.
fn with_part_out_of_range(mut change: ViewChange, draw: u64, replicas: u32) -> ViewChange {
    let entry = |seq, view| Entry { seq, view, digest: Digest::null() };
    let changes_prepared = (draw / 5).is_multiple_of(2);
    let list = if changes_prepared { &mut change.prepared } else { &mut change.pre_prepared };

    match draw % 5 {
        // An entry at the stable checkpoint, or one of the view that has not started yet.
        0 => list.insert(0, entry(change.stable, 0)),
        1 => {
            let last = list.last().map_or(change.stable, |last| last.seq);
            list.push(entry(last + 1, change.view));
        }

        // A checkpoint below the stable one, or far above it.
        2 => change.checkpoints.insert(0, (change.stable.saturating_sub(1), draw)),
        3 => change.checkpoints.push((change.stable + (1 << 20), draw)),
        _ => change.replica = NodeId((change.replica.0 + 1) % replicas),
    }
    change
}
