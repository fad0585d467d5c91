//! The facts that several checks cite for their counterexamples.

use super::super::message::{Message, Seq, StateDigest, View, Vote};
use sim_core::premises::Steps;
use sim_core::{Past, Service};

/// The steps in which replicas accept this batch: with a PRE-PREPARE, a PREPARE, or the start of a view.
pub(super) fn acceptances<S: Service>(past: &Past, vote: Vote) -> Steps<'_> {
    past.sent(|message: &Message<S>| match message {
        Message::Prepare(its) => *its == vote,
        Message::PrePrepare(it) => {
            (it.view, it.seq, it.digest) == (vote.view, vote.seq, vote.digest)
        }
        Message::NewView(new) => {
            new.view == vote.view && new.chosen.contains(&(vote.seq, vote.digest))
        }
        _ => false,
    })
}

/// Cites the replicas that have sent COMMIT for the batch with this hash.
pub(super) fn commits<S: Service>(past: &Past, seq: Seq, hash: u64) {
    let commits = past.sent(|message: &Message<S>| {
        matches!(message, Message::Commit(vote) if (vote.seq, vote.digest.hash()) == (seq, hash))
    });
    commits.each_node(format!("has prepared a batch at number {seq}, and sends COMMIT"));
}

/// The steps in which replicas leave their views for this one.
pub(super) fn view_changes<S: Service>(past: &Past, view: View) -> Steps<'_> {
    past.sent(|message: &Message<S>| matches!(message, Message::ViewChange(change) if change.content.view == view))
}

/// Cites the replicas that have reported a checkpoint to the replica of the violating step.
pub(super) fn checkpoints<S: Service>(past: &Past, seq: Seq, digest: StateDigest) {
    let reports = |is_same: bool| {
        let all = past.sent(|message: &Message<S>| match *message {
            Message::Checkpoint { seq: its, digest: state } => {
                its == seq && (state == digest) == is_same
            }
            _ => false,
        });
        all.with(past.node())
    };
    reports(true).each_node(format!("reports this state after {seq}"));
    reports(false).each_node(format!("reports another state after {seq}"));
}
