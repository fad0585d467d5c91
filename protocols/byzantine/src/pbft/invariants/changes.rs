//! Checks that the VIEW-CHANGE messages in a NEW-VIEW message come from their authors.

use super::super::Pbft;
use super::super::message::{Message, NewView, SealedViewChange, View};
use super::super::quorums::Quorums;
use super::Ghost;
use super::certificates::byzantine;
use sim_core::drive::replay::stable_hash;
use sim_core::{Authentication, Cause, Effect, NodeId, NodeSet, Nodes, Service, Step};

/// Identifies a VIEW-CHANGE message: its view, its author and its digest.
type Key = (View, NodeId, u64);

#[derive(Clone, Debug, Default)]
pub(super) struct Changes {
    /// The replicas that have sent or received each message.
    known: Ghost<Key, NodeSet>,
    /// The replicas that have acknowledged a message to a receiver.
    acknowledged: Ghost<(Key, NodeId), NodeSet>,
}

fn key(change: &SealedViewChange) -> Key {
    (change.content.view, change.content.replica, stable_hash(&change.content))
}

impl Changes {
    pub(super) fn hear<S: Service>(&mut self, step: &Step<'_, Pbft<S>>) {
        if let Cause::Message { from, message: Message::ViewChange(change) } = &step.cause
            && change.content.replica == *from
        {
            self.known.note(key(change), step.node);
        }
        if let Cause::Message { from, message: Message::ViewChangeAck(ack) } = step.cause {
            self.acknowledged.note(((ack.view, ack.replica, ack.digest), step.node), from);
        }
        for effect in step.effects {
            if let Effect::Send { message: Message::ViewChange(change), .. } = effect
                && change.content.replica == step.node
            {
                self.known.note(key(change), step.node);
            }
        }
    }

    /// Explains which message of a new view its author has not sent, or has not sent to enough replicas. A Byzantine
    /// author may sign several messages. Without signatures, the primary may use one only if a quorum has received the
    /// same, and a backup if it has received it itself or `f + 1` others have (TOCS, section 4.4).
    pub(super) fn unproven<S: Service>(
        &self,
        nodes: &Nodes<Pbft<S>>,
        step: &Step<'_, Pbft<S>>,
        new: &NewView,
    ) -> Option<String> {
        let me = step.node;
        let quorums = Quorums::of(nodes.len() as u32);
        let by_codes = nodes.process(step.machine)?.config.authentication == Authentication::Macs;
        let is_primary = new.view % u64::from(quorums.replicas) == u64::from(me.0);

        new.changes.iter().filter(|change| change.content.replica != me).find_map(|change| {
            let author = change.content.replica;
            let known = self.known.senders(key(change))?;

            // Without signatures, a backup that has not received the message needs `f + 1` acknowledgements.
            if by_codes
                && !is_primary
                && !known.contains(me)
                && let Some(few) = self
                    .acknowledged
                    .senders((key(change), me))
                    .filter(|by| by.len() < quorums.weak)
            {
                if few.is_empty() {
                    return Some(format!("whose VIEW-CHANGE of {author} no node has acknowledged"));
                }
                return Some(format!("whose VIEW-CHANGE of {author} only {few} have acknowledged"));
            }

            // An honest author must have sent the message. A Byzantine author's message must have reached enough
            // replicas, unless it is signed.
            let witnesses = known.or(byzantine(nodes));
            let is_proven = match (nodes.is_liar(author.0), is_primary) {
                (false, _) => known.contains(author),
                (true, _) if !by_codes => true,
                (true, true) => witnesses.or(NodeSet::of(me)).len() >= quorums.quorum,
                (true, false) => known.contains(me) || witnesses.len() >= quorums.weak,
            };
            (!is_proven).then(|| {
                format!("which shows a VIEW-CHANGE message of {author} that only {known} can know")
            })
        })
    }
}
