//! S9 (one vote), and validity: checks of the messages that honest replicas send.

use super::super::Pbft;
use super::super::message::{Digest, Message, Record, SealedRequest, Seq, View, Vote};
use super::{Ghost, PerMachine, premises};
use crate::pbft::promises::{ONE_VOTE, VALIDITY};
use sim_core::context::Kinds;
use sim_core::{
    Authentication, Cause, Effect, Invariant, NodeId, Nodes, Service, Step, Violation, because,
};

/// S9: an honest replica votes for one batch per sequence number and view, and never in a view that it left.
/// This also holds after a crash, so a vote must be on disk before it is sent.
#[derive(Clone, Debug, Default)]
pub struct OneVote(PerMachine<CastVotes>);

/// The votes of a replica.
#[derive(Clone, Debug, Default)]
struct CastVotes {
    votes: Ghost<(Seq, View), Digest>,
    /// The highest view that it has moved to.
    left_for: View,
}

impl CastVotes {
    fn wrong<S: Service>(&mut self, vote: Vote) -> Option<String> {
        let Vote { view, seq, digest } = vote;
        if view < self.left_for {
            let left_for = self.left_for;
            because(move |past| {
                let changes = premises::view_changes::<S>(past, left_for).by(past.node());
                changes.first(format!("leaves its view for view {left_for}"));
                past.now(format!("votes at number {seq} in the older view {view}"));
            });
            return Some(format!(
                "voted at {seq} in view {view}, although it had left that view for view {}",
                self.left_for
            ));
        }
        let first = self.votes.first((seq, view), digest);
        (first != digest).then(|| {
            because(move |past| {
                let earlier = Vote { view, seq, digest: first };
                premises::acceptances::<S>(past, earlier).by(past.node()).first(format!("accepts {earlier}"));
                past.now(format!("votes for {digest} at the same number in the same view"));
            });
            format!(
                "voted for {digest} as number {seq} in view {view}, but had already voted for {first}"
            )
        })
    }
}

impl<S: Service> Invariant<Pbft<S>> for OneVote {
    const PROPERTIES: &'static [&'static str] = &[ONE_VOTE.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::SENDS);

    fn check(&mut self, nodes: &Nodes<Pbft<S>>, step: &Step<'_, Pbft<S>>) -> Result<(), Violation> {
        let cast = self.0.of(nodes, step.machine);
        for effect in step.effects {
            let Effect::Send { message, .. } = effect else { continue };
            let wrong = unwritten(nodes, step, message).or_else(|| match message {
                Message::ViewChange(change) => {
                    cast.left_for = cast.left_for.max(change.content.view);
                    None
                }
                Message::Prepare(vote) | Message::Commit(vote) => cast.wrong::<S>(*vote),
                Message::PrePrepare(proposal) => {
                    let view = proposal.view;
                    let seq = proposal.seq;
                    let digest = proposal.digest;
                    cast.wrong::<S>(Vote { view, seq, digest })
                }
                _ => None,
            });

            if let Some(wrong) = wrong {
                let why = format!("{} {wrong}", step.node);
                return Err(ONE_VOTE.violation(why));
            }
        }
        Ok(())
    }
}

/// Explains that a replica sends a vote that is not on its disk, if it does. Votes below the stable
/// checkpoint need no record.
fn unwritten<S: Service>(
    nodes: &Nodes<Pbft<S>>,
    step: &Step<'_, Pbft<S>>,
    message: &Message<S>,
) -> Option<String> {
    let (vote, verb) = match message {
        Message::Prepare(vote) => (vote, "agreed to"),
        Message::Commit(vote) => (vote, "reported as prepared"),
        _ => return None,
    };

    if vote.seq <= nodes.process(step.machine)?.stable() {
        return None;
    }

    // Look for a record of the vote, from this view or a later one. The journal keeps only the last view in which each
    // batch was pre-prepared, and the last prepared batch at each sequence number.
    let is_same_batch = |known: &Vote| {
        (known.seq, known.digest) == (vote.seq, vote.digest) && known.view >= vote.view
    };
    let is_replacement = |known: &Vote| known.seq == vote.seq && known.view > vote.view;
    let covers_vote = |record: &Record<S>| match (record, message) {
        (Record::Prepared(known), Message::Commit(_)) => {
            is_same_batch(known) || is_replacement(known)
        }
        (Record::PrePrepared { vote: known, .. } | Record::Vouched(known), Message::Prepare(_)) => {
            is_same_batch(known)
        }
        _ => false,
    };

    if nodes.durable(step.machine).rev().any(covers_vote) {
        return None;
    }
    Some(format!("{verb} {vote} before this was on its disk"))
}

/// A reader for which every client's code is valid. Codes can be invalid only for the nodes 0 to 63.
const ANYBODY: NodeId = NodeId(64);

/// An honest replica accepts only requests that the named client sent, and a batch only under its own digest. Only
/// Byzantine replicas send a batch under the digest of another one, but any replica may be asked for a batch.
#[derive(Clone, Debug, Default)]
pub struct Validity;

impl<S: Service> Invariant<Pbft<S>> for Validity {
    const PROPERTIES: &'static [&'static str] = &[VALIDITY.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::WRITES);

    /// Checks each batch that the replica writes to disk as pre-prepared.
    fn check(&mut self, nodes: &Nodes<Pbft<S>>, step: &Step<'_, Pbft<S>>) -> Result<(), Violation> {
        // Compute a digest again only where the batch may not match it.
        let is_doubtful = match &step.cause {
            Cause::Message { message: Message::Batch(_), .. } => true,
            Cause::Message { from, .. } => nodes.is_byzantine(from.0),
            _ => false,
        };

        for effect in step.effects {
            let Effect::Append { record: Record::PrePrepared { vote, batch }, .. } = effect else {
                continue;
            };

            // The batch must have the digest for which the replica votes.
            if is_doubtful && Digest::of(batch) != vote.digest {
                let why = format!(
                    "{} accepted a batch at {} under the digest of another batch, {}",
                    step.node, vote.seq, vote.digest
                );
                return Err(VALIDITY.violation(why));
            }

            // Each request must carry the seal of its client.
            let is_from_client = |sealed: &SealedRequest<S>| {
                let client = sealed.request.id.client;
                sealed.seal.convinces(ANYBODY, Authentication::Macs, client, &sealed.request)
            };
            if let Some(invented) = batch.iter().find(|sealed| !is_from_client(sealed)) {
                let why = format!(
                    "{} accepted {invented:?} at {}, which the client had not sent",
                    step.node, vote.seq
                );
                return Err(VALIDITY.violation(why));
            }
        }
        Ok(())
    }
}
