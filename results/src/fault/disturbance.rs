//! Disturbances: what happens to single messages.
//!
//! A run can record every message that was lost, damaged, delayed or duplicated, with its link and its time. A
//! replay of this list needs no probabilities and no faults on links, and shrinking can remove each entry on its
//! own. The list identifies a message by its time, not by its number on the link. If earlier messages disappear,
//! for example because a client sends fewer requests, an entry still finds its message or the one that replaces it.

use super::FaultKind;
use crate::id::NodeId;
use crate::time::{Span, Time};
use serde::{Deserialize, Serialize};
use std::fmt;

/// What happens to one message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Disturbance {
    /// The sender: a node or a client.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// Selects the first message on this link that is sent at this time or later.
    pub at: Time,
    /// Selects the second, third, … of these messages instead, because several can be sent at the same instant.
    /// From 1.
    #[serde(default = "first", skip_serializing_if = "is_first")]
    pub nth: u32,
    /// What happens to the message.
    pub what: Trouble,
}

fn first() -> u32 {
    1
}

fn is_first(nth: &u32) -> bool {
    *nth == 1
}

/// What can happen to a message. No delay is longer than the time until all faults heal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Trouble {
    /// It is lost. A stream sends it again after a while; if that is lost too, the list has another entry.
    Lost,
    /// It is damaged. The receiver's checksum detects this and drops it.
    Damaged,
    /// It takes this much longer.
    Late(Span),
    /// It is held back for this time, so that later messages arrive first.
    HeldBack(Span),
    /// It arrives a second time, this long after the first. Not on streams.
    Again(Span),
    /// The same, and the copy also counts as delayed. Not on streams.
    Stale(Span),
}

impl Trouble {
    /// The kind of fault that this counts as. `Stale` also counts as a delay.
    pub fn kind(self) -> FaultKind {
        match self {
            Trouble::Lost => FaultKind::Loss,
            Trouble::Damaged => FaultKind::Corrupt,
            Trouble::Late(_) => FaultKind::Delay,
            Trouble::HeldBack(_) => FaultKind::Reorder,
            Trouble::Again(_) | Trouble::Stale(_) => FaultKind::Duplicate,
        }
    }

    /// The delay of the message or of its copy; zero if there is none.
    pub fn span(self) -> Span {
        match self {
            Trouble::Lost | Trouble::Damaged => Span::ZERO,
            Trouble::Late(span) | Trouble::HeldBack(span) => span,
            Trouble::Again(span) | Trouble::Stale(span) => span,
        }
    }

    /// A copy with another delay.
    pub fn with_span(self, span: Span) -> Trouble {
        match self {
            Trouble::Lost | Trouble::Damaged => self,
            Trouble::Late(_) => Trouble::Late(span),
            Trouble::HeldBack(_) => Trouble::HeldBack(span),
            Trouble::Again(_) => Trouble::Again(span),
            Trouble::Stale(_) => Trouble::Stale(span),
        }
    }
}

impl fmt::Display for Disturbance {
    /// For example `n1 > n2 from 1.2s on, message 1: lost`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} > {} from {} on, message {}: ", self.from, self.to, self.at, self.nth)?;
        match self.what {
            Trouble::Lost => f.write_str("lost"),
            Trouble::Damaged => f.write_str("damaged"),
            Trouble::Late(by) => write!(f, "delayed by {by}"),
            Trouble::HeldBack(by) => write!(f, "held back by {by}"),
            Trouble::Again(after) => write!(f, "duplicated, {after} later"),
            Trouble::Stale(after) => write!(f, "duplicated and delayed, {after} later"),
        }
    }
}
