//! Messages and disk records.

use super::{Exchange, Replica};
use serde::Serialize;

/// A message between nodes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Message<R: Replica> {
    /// Direct mail: I made this update.
    Mail(R),
    /// Anti-entropy: I have these updates. Push: ask for what you lack. Pull: send what I lack.
    Digest(R::Digest, Exchange),
    /// Anti-entropy: you lack these updates.
    Repair(R),
    /// Send me your rumours.
    AnyRumours,
    /// Pass this update on.
    Rumour(R),
    /// Feedback: I already had this rumour.
    Known(R::Digest),
    /// To the node itself: what it learned is on disk. Traces show the end of a sync only if something waits for it.
    Stored,
}

/// The kinds of message, in the order of [`Message::kind`].
pub(super) const KINDS: &[&str] =
    &["mail", "digest", "repair", "any-rumours", "rumour", "known", "stored"];

impl<R: Replica> Message<R> {
    pub(super) fn kind(&self) -> usize {
        match self {
            Message::Mail(_) => 0,
            Message::Digest(..) => 1,
            Message::Repair(_) => 2,
            Message::AnyRumours => 3,
            Message::Rumour(_) => 4,
            Message::Known(_) => 5,
            Message::Stored => 6,
        }
    }

    /// The updates that it carries.
    #[inline]
    pub fn updates(&self) -> Option<&R> {
        match self {
            Message::Mail(updates) | Message::Repair(updates) | Message::Rumour(updates) => {
                Some(updates)
            }
            _ => None,
        }
    }

    /// Approximate size in bytes, with a header.
    #[inline]
    pub(super) fn size(&self) -> usize {
        32 + match self {
            Message::Digest(digest, _) | Message::Known(digest) => R::digest_size(digest),
            _ => self.updates().map_or(0, R::size),
        }
    }
}

/// A record of the journal.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Record<R> {
    /// An update that a client asked of this node.
    Own(R),
    /// What a message changed.
    Learned(R),
}
