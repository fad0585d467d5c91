//! The Byzantine behaviour of replicas (OSDI, section 2: an adversary that can do anything except forge
//! signatures). A Byzantine replica runs the protocol but changes the messages that it sends.
//!
//! Some changes work only if several receivers get the same false message. These are derived from the
//! original message instead of the random generator.

use super::bugs::{Bug, Bugs};
use super::checkpoint::Snapshot;
use super::decision::Rules;
use super::message::{
    Ack, Digest, Entry, Message, NewView, PrePrepare, SealedViewChange, Seq, ViewChange, Vote,
};
use super::quorums::Quorums;
use super::{Pbft, exchange, malformed};
use common::session::Sessions;
use sim_core::drive::replay::stable_hash;
use sim_core::seal::ByzantineNode;
use sim_core::{CompactSort, NodeId, Service};
use std::sync::Arc;

/// The kinds of Byzantine behaviour, with their descriptions.
pub(super) const LIES: &[(&str, &str)] = &[
    (
        "equivocate-preprepare",
        "the primary proposes different batches to different replicas and votes for both",
    ),
    ("forged-digest", "proposals and votes contain a digest that matches no batch"),
    ("forged-request", "the primary proposes a request that the client did not send"),
    ("wrong-view", "proposals and votes name the previous or the next view"),
    ("seq-gap", "the primary skips a sequence number"),
    ("seq-exhaust", "the primary jumps to a sequence number far ahead"),
    (
        "lying-viewchange",
        "VIEW-CHANGE messages contain a prepared batch or a state that does not exist",
    ),
    (
        "overtaking-viewchange",
        "VIEW-CHANGE messages claim a stable checkpoint that is later than every prepared batch",
    ),
    (
        "hiding-viewchange",
        "VIEW-CHANGE messages hide everything after the stable checkpoint, including later \
         checkpoints",
    ),
    ("needless-viewchange", "a replica leaves its view again and again, without a reason"),
    ("bad-newview", "NEW-VIEW messages omit required messages or choose the null request"),
    ("bad-checkpoint", "CHECKPOINT messages contain the digest of a wrong state"),
    ("bad-state-transfer", "a replica that is asked for its state sends a wrong one"),
    ("changed-lists", "a list in a message has repeated, missing or moved elements"),
    (
        "out-of-range",
        "messages contain numbers just outside their valid range, or come from a replica in the wrong role",
    ),
    (
        exchange::NAME,
        "messages contain parts of other messages, for example a batch under the digest of another \
         one, or one replica's VIEW-CHANGE message under the name of another",
    ),
];

/// Returns the messages that replace an original message; `None` if this behaviour does not change it.
pub(super) fn lie<S: Service>(
    lie: &str,
    message: &Message<S>,
    to: NodeId,
    byzantine: &mut ByzantineNode<'_>,
) -> Option<Vec<Message<S>>> {
    match (lie, message) {
        // False proposals and votes.
        ("equivocate-preprepare", Message::PrePrepare(proposal)) => Some(equivocate(proposal, to)),
        ("forged-digest", _) => on_vote(message, |vote| vote.digest.hash ^= 1),
        ("forged-request", Message::PrePrepare(proposal)) => Some(vec![forge(proposal, byzantine)]),
        ("wrong-view", _) => {
            let goes_up = byzantine.rng().below(2) == 0;
            on_vote(message, |vote| {
                vote.view = if goes_up || vote.view == 0 { vote.view + 1 } else { vote.view - 1 };
            })
        }
        ("seq-gap", Message::PrePrepare(_)) => on_vote(message, |vote| vote.seq += 1),
        ("seq-exhaust", Message::PrePrepare(_)) => {
            let jump = 1 << byzantine.rng().below(40);
            on_vote(message, |vote| vote.seq += jump)
        }

        // False reports in a view change.
        ("lying-viewchange", Message::ViewChange(change)) => {
            Some(leave(distort(&change.content), byzantine))
        }
        ("overtaking-viewchange", Message::ViewChange(change)) => {
            Some(leave(overtake(&change.content), byzantine))
        }
        ("hiding-viewchange", Message::ViewChange(change)) => {
            Some(leave(hide(change.content.clone()), byzantine))
        }

        // Next to one true vote in eight, a view change without a reason, one or two views ahead.
        ("needless-viewchange", Message::Prepare(vote) | Message::Commit(vote))
            if stable_hash(vote) % 8 == 0 =>
        {
            let view = vote.view + 1 + stable_hash(vote) / 8 % 2;
            let empty_change = ViewChange {
                view,
                replica: byzantine.id(),
                stable: 0,
                checkpoints: Vec::new(),
                prepared: Vec::new(),
                pre_prepared: Vec::new(),
            };
            Some([leave(empty_change, byzantine), vec![message.clone()]].concat())
        }

        // A false start of a view, or a false state.
        ("bad-newview", Message::NewView(new)) => {
            Some(vec![Message::NewView(Arc::new(misread(new, byzantine)))])
        }
        ("bad-checkpoint", Message::Checkpoint { seq, .. }) => {
            // The digest of a state that `bad-state-transfer` may send.
            let state =
                Snapshot::<S> { seq: *seq, state: S::default(), sessions: forgotten::<S>() };
            Some(vec![Message::Checkpoint { seq: *seq, digest: state.digest() }])
        }

        ("bad-state-transfer", Message::State(snapshot)) => {
            // Forge the sessions (0), the state of the service (1), or both.
            let mut forged = (**snapshot).clone();
            let variant = byzantine.rng().below(3);
            if variant != 0 {
                forged.state = S::default();
            }
            if variant != 1 {
                forged.sessions = forgotten::<S>();
            }
            Some(vec![Message::State(Arc::new(forged))])
        }

        // Messages that test the validation at the receiver.
        ("changed-lists", _) => malformed::with_changed_list(message, byzantine),
        ("out-of-range", _) => malformed::out_of_range(message, byzantine),
        (exchange::NAME, Message::ViewChange(change)) => {
            exchange::with_other_sets(&change.content, to, byzantine)
        }
        (exchange::NAME, Message::NewView(new)) => exchange::under_other_names(new, byzantine)
            .map(|new| vec![Message::NewView(Arc::new(new))]),
        _ => None,
    }
}

/// A proposal of another request under the same view and sequence number. The primary cannot invent a request, so it
/// takes one that waits, or else the null request.
pub(super) fn rival<S: Service>(primary: &Pbft<S>, message: &Message<S>) -> Option<Message<S>> {
    let Message::PrePrepare(proposal) = message else { return None };

    let mut waiting = primary.waiting.queue.values().map(|awaited| &awaited.sealed);
    let batch = match waiting.find(|sealed| !proposal.batch.contains(sealed)) {
        Some(other) => vec![other.clone()],
        None if proposal.batch.is_empty() => return None,
        None => Vec::new(),
    };

    let digest = Digest::of(&batch);
    Some(Message::PrePrepare(PrePrepare { digest, batch: batch.into(), ..*proposal }))
}

fn forgotten<S: Service>() -> Sessions<S::Reply> {
    Sessions::default()
}

/// Sends the original batch to some replicas, and to the others a batch with the same requests twice, whose
/// signatures are also valid. Adds matching PREPARE and COMMIT messages. Each proposal divides the replicas
/// differently.
fn equivocate<S: Service>(proposal: &PrePrepare<S>, to: NodeId) -> Vec<Message<S>> {
    let mut proposal = proposal.clone();
    let sides = stable_hash(&(proposal.view, proposal.seq, proposal.digest));
    if sides >> (to.index() % 64) & 1 == 1 {
        proposal.batch = proposal.batch.iter().chain(proposal.batch.iter()).cloned().collect();
        proposal.digest = Digest::of(&proposal.batch);
    }
    let PrePrepare { view, seq, digest, .. } = proposal;
    let vote = Vote { view, seq, digest };
    vec![Message::PrePrepare(proposal), Message::Prepare(vote), Message::Commit(vote)]
}

/// Changes the requests in a proposal: either their numbers, or the lowest number that the client still waits
/// for.
fn forge<S: Service>(proposal: &PrePrepare<S>, byzantine: &mut ByzantineNode<'_>) -> Message<S> {
    let mut proposal = proposal.clone();
    let mut batch = proposal.batch.to_vec();
    let renames = byzantine.rng().below(2) == 0;
    for sealed in &mut batch {
        match renames {
            true => sealed.request.id.number += 1,
            false => sealed.request.oldest = 0,
        }
    }
    (proposal.digest, proposal.batch) = (Digest::of(&batch), batch.into());
    Message::PrePrepare(proposal)
}

/// A copy of the message with a changed vote.
fn on_vote<S: Service>(
    message: &Message<S>,
    change: impl Fn(&mut Vote),
) -> Option<Vec<Message<S>>> {
    let mut message = message.clone();
    match &mut message {
        Message::Prepare(vote) | Message::Commit(vote) | Message::Committed(vote) => change(vote),
        Message::PrePrepare(PrePrepare { view, seq, digest, .. }) => {
            let mut vote = Vote { view: *view, seq: *seq, digest: *digest };
            change(&mut vote);
            (*view, *seq, *digest) = (vote.view, vote.seq, vote.digest);
        }
        _ => return None,
    }
    Some(vec![message])
}

/// A VIEW-CHANGE message of the Byzantine replica, and its own acknowledgement of it.
pub(super) fn leave<S: Service>(
    content: ViewChange,
    byzantine: &ByzantineNode<'_>,
) -> Vec<Message<S>> {
    let ViewChange { view, replica, .. } = content;
    let ack = Ack { view, replica, digest: stable_hash(&content) };
    let seal = byzantine.seal(&content);
    let change = Arc::new(SealedViewChange { content, seal });
    vec![Message::ViewChange(change), Message::ViewChangeAck(ack)]
}

fn hide(mut change: ViewChange) -> ViewChange {
    change.checkpoints.truncate(1);
    change.prepared.clear();
    change.pre_prepared.clear();
    change
}

/// The last sequence number with a prepared batch, or the first possible one.
fn highest(change: &ViewChange) -> Seq {
    change.prepared.last().map_or(change.stable + 1, |entry| entry.seq)
}

/// A VIEW-CHANGE message that claims a later stable checkpoint and omits everything else. All receivers get
/// the same one.
fn overtake(change: &ViewChange) -> ViewChange {
    let draw = stable_hash(change);
    let seq = highest(change) + draw % 8;
    let mut change = change.clone();
    change.stable = seq;
    change.checkpoints = vec![(seq, draw)];
    hide(change)
}

/// A VIEW-CHANGE message with invented content. All receivers get the same one.
pub(super) fn distort(change: &ViewChange) -> ViewChange {
    let draw = stable_hash(change);
    let highest = highest(change) + draw / 4 % 2;
    let mut change = change.clone();
    if draw % 4 == 3 {
        change.checkpoints.iter_mut().for_each(|(_, digest)| *digest ^= 1);
        return change;
    }
    // A batch that exists: one from another sequence number, or the null request.
    let mut others = change.pre_prepared.iter().filter(|entry| entry.seq != highest);
    let other = others.next_back().filter(|_| draw.is_multiple_of(2)).map(|entry| entry.digest);
    let digest = other.unwrap_or_else(Digest::null);
    let entry = Entry { seq: highest, digest, view: change.view.saturating_sub(1) };
    change.prepared.retain(|entry| entry.seq != highest);
    change.prepared.push(entry);
    change.pre_prepared.push(entry);
    change
}

/// A false NEW-VIEW message. It depends on the VIEW-CHANGE messages with the fewest prepared batches, or on
/// one message too few, or its choice does not follow from its messages.
fn misread(new: &NewView, byzantine: &mut ByzantineNode<'_>) -> NewView {
    let mut new = new.clone();
    let quorums = Quorums::of(byzantine.nodes());

    // Replace the chosen batches by empty ones, or drop them.
    let draw = byzantine.rng().below(4);
    if draw > 1 {
        new.chosen.iter_mut().for_each(|(_, digest)| *digest = Digest::null());
        new.chosen.truncate(if draw == 2 { new.chosen.len() } else { 0 });
        return new;
    }

    // Decide again from the messages with the fewest prepared batches.
    let short = draw == 1;
    let bugs = if short { Bugs::of(&[Bug::VcOneShort]) } else { Bugs::default() };
    let mut changes = new.changes.clone();
    changes.compact_sort_by_key(|change| change.content.prepared.len());
    changes.truncate(quorums.quorum - usize::from(short));
    let contents: Vec<&ViewChange> = changes.iter().map(|change| &change.content).collect();
    let rules = Rules { quorums, log_size: guessed_log_size(&new), bugs };
    if let Some(decision) = rules.decide(&contents) {
        (new.start, new.chosen, new.changes) = (decision.start, decision.chosen, changes);
    }
    new
}

/// A Byzantine node does not know L. Without any bound, it would list all numbers up to one that `seq-exhaust` has
/// chosen.
pub(super) fn guessed_log_size(new: &NewView) -> u64 {
    new.start.0.saturating_add(new.chosen.len() as u64 + 4_096)
}
