//! Well-formed messages of Byzantine replicas whose contents do not belong together. Each part is true by itself, but
//! comes from another message: a batch under the digest of another batch, or the words of one replica under the name of
//! another.
//!
//! Every choice follows from the original message, so that several receivers can get the same false message.

use super::bugs::Bugs;
use super::decision::Rules;
use super::lies::leave;
use super::message::{Ack, Message, NewView, SealedRequest, SealedViewChange, ViewChange, Vote};
use super::quorums::Quorums;
use sim_core::drive::replay::stable_hash;
use sim_core::seal::ByzantineNode;
use sim_core::{NodeId, Service};
use std::sync::Arc;

/// The name of this behaviour.
pub(super) const NAME: &str = "exchanged-contents";

/// Returns a message that contains a part of an earlier one of the same kind, or `None` to send the true message.
pub(super) fn with_earlier<S: Service>(
    message: &Message<S>,
    earlier: &Message<S>,
    to: NodeId,
) -> Option<Vec<Message<S>>> {
    // Change half of the messages, each for about half of the receivers. The hash of the message serves as the random
    // number: its lowest bits choose the message and the variant, and each receiver has one of the higher bits.
    let draw = stable_hash(message);
    let is_chosen = draw % 4 < 2;
    let variant = draw / 4 % 8;
    let receiver_bit = 8 + to.index() % 48;
    let is_spared = (draw >> receiver_bit) & 1 == 1;
    if !is_chosen || is_spared {
        return None;
    }

    let mixed = match (message, earlier) {
        // The proposal gets the earlier digest (variant 0), both digest and batch (1), or the earlier batch.
        (Message::PrePrepare(now), Message::PrePrepare(old)) => {
            let mut now = now.clone();
            if variant != 0 {
                now.batch = old.batch.clone();
            }
            if variant < 2 {
                now.digest = old.digest;
            }
            Message::PrePrepare(now)
        }

        // Votes and reports get the digest of the earlier message.
        (Message::Prepare(now), Message::Prepare(old)) => Message::Prepare(vote(*now, *old)),
        (Message::Commit(now), Message::Commit(old)) => Message::Commit(vote(*now, *old)),
        (Message::Committed(now), Message::Committed(old)) => Message::Committed(vote(*now, *old)),
        (Message::Checkpoint { seq, .. }, Message::Checkpoint { digest, .. }) => {
            Message::Checkpoint { seq: *seq, digest: *digest }
        }
        (Message::ViewChangeAck(now), Message::ViewChangeAck(old)) => {
            Message::ViewChangeAck(Ack { digest: old.digest, ..*now })
        }

        // A request gets the earlier seal. A fetched batch or state gets the earlier contents.
        (Message::Request(now), Message::Request(old)) => {
            let request = now.request.clone();
            let seal = old.seal;
            Message::Request(SealedRequest { request, seal })
        }
        (Message::Batch(_), Message::Batch(old)) => Message::Batch(old.clone()),
        (Message::State(now), Message::State(old)) => {
            let mut now = (**now).clone();
            now.state = old.state.clone();
            Message::State(Arc::new(now))
        }

        _ => return None,
    };
    Some(vec![mixed])
}

/// A vote for this sequence number with the digest of another one.
fn vote(now: Vote, old: Vote) -> Vote {
    Vote { digest: old.digest, ..now }
}

/// A VIEW-CHANGE message whose sets P and Q are exchanged, or whose batches have each other's sequence numbers. Only
/// some receivers get it, so no quorum can confirm it.
pub(super) fn with_other_sets<S: Service>(
    change: &ViewChange,
    to: NodeId,
    byzantine: &ByzantineNode<'_>,
) -> Option<Vec<Message<S>>> {
    if stable_hash(change).wrapping_add(to.index() as u64).is_multiple_of(2) {
        return None;
    }

    // Try one change after the other, until the message differs from the true one.
    let mut forged = change.clone();
    if stable_hash(&change.prepared).is_multiple_of(2) {
        std::mem::swap(&mut forged.prepared, &mut forged.pre_prepared);
        forged.prepared.dedup_by_key(|entry| entry.seq);
    }
    if forged == *change {
        let mut next = change.prepared.last()?.digest;
        for entry in &mut forged.prepared {
            entry.digest = std::mem::replace(&mut next, entry.digest);
        }
    }
    if forged == *change {
        forged.prepared.clear();
    }
    Some(leave(forged, byzantine))
}

/// A NEW-VIEW message in which one replica's VIEW-CHANGE message, the one with the fewest prepared batches, stands
/// under the names of all others too. Each keeps the signature of its real author. The start of the view follows from
/// these messages, so only their authors are wrong.
pub(super) fn under_other_names(new: &NewView, byzantine: &ByzantineNode<'_>) -> Option<NewView> {
    let min = new.changes.iter().min_by_key(|change| change.content.prepared.len())?;
    let renamed = |change: &Arc<SealedViewChange>| {
        let content = ViewChange { replica: change.content.replica, ..min.content.clone() };
        Arc::new(SealedViewChange { content, seal: change.seal })
    };
    let changes: Vec<_> = new.changes.iter().map(renamed).collect();

    let contents: Vec<&ViewChange> = changes.iter().map(|change| &change.content).collect();
    let quorums = Quorums::of(byzantine.nodes());
    let rules =
        Rules { quorums, log_size: super::lies::guessed_log_size(new), bugs: Bugs::default() };
    let decision = rules.decide(&contents)?;
    Some(NewView { view: new.view, changes, start: decision.start, chosen: decision.chosen })
}
