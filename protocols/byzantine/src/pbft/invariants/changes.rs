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
    /// same, and a backup if it has received it itself or `f + 1` others have (TOCS, on view changes).
    pub(super) fn check_authors<S: Service>(
        &self,
        nodes: &Nodes<Pbft<S>>,
        step: &Step<'_, Pbft<S>>,
        new: &NewView,
    ) -> Option<String> {
        let me = step.node;
        let quorums = Quorums::of(nodes.len() as u32);
        let is_signed = nodes.process(step.machine)?.config.authentication != Authentication::Macs;
        let is_primary = new.view % u64::from(quorums.replicas) == u64::from(me.0);

        for change in new.changes.iter().filter(|change| change.content.replica != me) {
            // Find the replicas that have sent or received the message. Skip it if they are forgotten.
            let author = change.content.replica;
            let Some(known) = self.known.senders(key(change)) else { continue };

            // Without signatures, a backup that has not received the message needs `f + 1` acknowledgements.
            let needs_acks = !is_signed && !is_primary && !known.contains(me);
            if needs_acks && let Some(why) = self.check_acks(change, me, quorums) {
                return Some(why);
            }

            // An honest author must have sent the message. A Byzantine author's message must have reached enough
            // replicas, unless it is signed.
            let witnesses = known.or(byzantine(nodes));
            let is_proven = if !nodes.is_byzantine(author.0) {
                known.contains(author)
            } else if is_signed {
                true
            } else if is_primary {
                witnesses.or(NodeSet::of(me)).len() >= quorums.quorum
            } else {
                known.contains(me) || witnesses.len() >= quorums.weak
            };
            if !is_proven {
                return Some(format!(
                    "which shows a VIEW-CHANGE message of {author} that only {known} can know"
                ));
            }
        }
        None
    }

    /// Explains that fewer than `f + 1` replicas have acknowledged a VIEW-CHANGE message to `me`, if that is so.
    fn check_acks(
        &self,
        change: &SealedViewChange,
        me: NodeId,
        quorums: Quorums,
    ) -> Option<String> {
        let author = change.content.replica;
        let senders = self.acknowledged.senders((key(change), me))?;
        if senders.len() >= quorums.weak {
            None
        } else if senders.is_empty() {
            Some(format!("whose VIEW-CHANGE of {author} no node has acknowledged"))
        } else {
            Some(format!("whose VIEW-CHANGE of {author} only {senders} have acknowledged"))
        }
    }
}
