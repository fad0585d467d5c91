//! S1 to S3: checks of committed, prepared and accepted batches.

use super::super::Pbft;
use super::super::message::{Digest, Message, PrePrepare, Seq, View, Vote};
use super::{Ghost, premises};
use crate::pbft::promises::{AGREEMENT, PREPARED_UNIQUENESS, VIEW_CHANGE_PRESERVATION};
use checkers::safety::cite_decision;
use sim_core::context::Kinds;
use sim_core::{Effect, Fact, Invariant, NodeId, Nodes, Service, Step, Violation, because};

/// S1: a sequence number has the same committed batch at all correct replicas, whatever the view.
#[derive(Clone, Debug, Default)]
pub struct CommitAgreement(Ghost<Seq, (NodeId, View, u64)>);

impl<S: Service> Invariant<Pbft<S>> for CommitAgreement {
    const PROPERTIES: &'static [&'static str] = &[AGREEMENT.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    fn check(&mut self, _: &Nodes<Pbft<S>>, step: &Step<'_, Pbft<S>>) -> Result<(), Violation> {
        for fact in step.facts() {
            let Fact::Decides { slot, epoch, value, .. } = *fact else { continue };
            let (first, before, other) = self.0.first(slot, (step.node, epoch, value));
            if other != value {
                cite_decision(first, slot);
                let why = format!(
                    "{} committed a different batch at {slot} in view {epoch} than {first} had in \
                     view {before}",
                    step.node
                );
                return Err(AGREEMENT.violation(why));
            }
        }
        Ok(())
    }
}

/// S2: within a view, honest replicas never prepare different batches at the same sequence number. A batch
/// counts as prepared when the replica sends COMMIT. If the replica crashes before that, it does not count.
#[derive(Clone, Debug, Default)]
pub struct PreparedUniqueness(Ghost<(Seq, View), (NodeId, Digest)>);

impl<S: Service> Invariant<Pbft<S>> for PreparedUniqueness {
    const PROPERTIES: &'static [&'static str] = &[PREPARED_UNIQUENESS.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::SENDS);

    fn check(&mut self, _: &Nodes<Pbft<S>>, step: &Step<'_, Pbft<S>>) -> Result<(), Violation> {
        for effect in step.effects {
            let Effect::Send { message: Message::Commit(vote), .. } = effect else { continue };
            let Vote { view, seq, digest } = *vote;
            let (first, other) = self.0.first((seq, view), (step.node, digest));
            if other != digest {
                because(move |past| {
                    let earlier = Vote { view, seq, digest: other };
                    let commits =
                        past.sent(|message: &Message<S>| *message == Message::Commit(earlier));
                    commits.by(first).first(format!("prepares {earlier}"));
                    past.now(format!("prepares {digest} at the same number in the same view"));
                });
                let why = format!(
                    "{} prepared {digest} as number {seq} in view {view}, but {first} had prepared \
                     {other} there",
                    step.node
                );
                return Err(PREPARED_UNIQUENESS.violation(why));
            }
        }
        Ok(())
    }
}

/// S3: after a batch was committed in a view, honest replicas accept no other batch at its sequence number in
/// a later view.
#[derive(Clone, Debug, Default)]
pub struct ViewChangePreservation {
    /// The lowest view in which a batch was committed.
    committed: Ghost<Seq, (View, u64)>,
    /// The batch that was accepted in the latest view.
    accepted: Ghost<Seq, (View, u64)>,
}

impl ViewChangePreservation {
    fn contradicted(&self, seq: Seq) -> Option<(Seq, View, View)> {
        let (committed, value) = self.committed.get(seq)?;
        let (accepted, other) = self.accepted.get(seq)?;
        (accepted > committed && other != value).then_some((seq, committed, accepted))
    }

    fn commit(&mut self, seq: Seq, view: View, value: u64) {
        let (first, _) = self.committed.first(seq, (view, value));
        if view < first {
            self.committed.0.insert(seq, (view, value));
        }
    }

    /// A replica accepts a batch if it proposes it, sends PREPARE for it, or starts a view with it.
    fn hear<S: Service>(&mut self, message: &Message<S>) -> Option<(Seq, View, View)> {
        match message {
            Message::Prepare(vote) => self.accept(*vote),
            Message::PrePrepare(PrePrepare { view, seq, digest, .. }) => {
                self.accept(Vote { view: *view, seq: *seq, digest: *digest })
            }
            Message::NewView(new) => new.chosen.iter().find_map(|(seq, digest)| {
                self.accept(Vote { view: new.view, seq: *seq, digest: *digest })
            }),
            _ => None,
        }
    }

    fn accept(&mut self, vote: Vote) -> Option<(Seq, View, View)> {
        let (latest, _) = self.accepted.first(vote.seq, (vote.view, vote.digest.hash()));
        if vote.view > latest {
            self.accepted.0.insert(vote.seq, (vote.view, vote.digest.hash()));
        }
        self.contradicted(vote.seq)
    }
}

impl<S: Service> Invariant<Pbft<S>> for ViewChangePreservation {
    const PROPERTIES: &'static [&'static str] = &[VIEW_CHANGE_PRESERVATION.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS.and(Kinds::SENDS));

    fn check(&mut self, _: &Nodes<Pbft<S>>, step: &Step<'_, Pbft<S>>) -> Result<(), Violation> {
        for effect in step.effects {
            let contradicted = match effect {
                Effect::Send { message, .. } => self.hear(message),
                Effect::Claim(claim) => {
                    let Fact::Decides { slot, epoch, value, .. } = claim.fact else { continue };
                    self.commit(slot, epoch, value);
                    self.contradicted(slot)
                }
                _ => continue,
            };

            if let Some((seq, committed, accepted)) = contradicted {
                because(move |past| {
                    let commits = past.claimed(|fact| match *fact {
                        Fact::Decides { slot, epoch, .. } => (slot, epoch) == (seq, committed),
                        _ => false,
                    });
                    commits.first(format!("commits number {seq} in view {committed}"));
                    premises::view_changes::<S>(past, accepted)
                        .each_node(format!("asks for view {accepted}"));
                    let accepts = past.sent(|message: &Message<S>| match message {
                        Message::NewView(new) => {
                            new.view == accepted && new.chosen.iter().any(|(its, _)| *its == seq)
                        }
                        Message::PrePrepare(it) => (it.view, it.seq) == (accepted, seq),
                        Message::Prepare(vote) => (vote.view, vote.seq) == (accepted, seq),
                        _ => false,
                    });
                    accepts
                        .first(format!("accepts another batch at number {seq} in view {accepted}"));
                });
                let why = format!(
                    "the batch that was committed at {seq} in view {committed} was replaced by \
                     another one in view {accepted}; {} showed it",
                    step.node
                );
                return Err(VIEW_CHANGE_PRESERVATION.violation(why));
            }
        }
        Ok(())
    }
}
