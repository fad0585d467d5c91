//! The longest waits for a disk or for the bandwidth of a link. Reports name them as causes.

use crate::process::NodeId;
use crate::time::{Span, Time};

/// A wait for a disk or a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Holdup {
    /// The node that syncs or sends.
    pub node: NodeId,
    /// The receiver of the message. None for a sync.
    pub to: Option<NodeId>,
    /// When the wait starts.
    pub at: Time,
    /// How long it takes.
    pub takes: Span,
}

/// The longest wait of a run, and the longest that starts after all faults have healed.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Longest([Option<Holdup>; 2]);

impl Longest {
    pub(crate) fn note(&mut self, wait: Holdup, heal: Option<Time>) {
        let indices = 1 + usize::from(heal.is_none_or(|heal| wait.at >= heal));
        for longest in &mut self.0[..indices] {
            if longest.is_none_or(|longest| longest.takes < wait.takes) {
                *longest = Some(wait);
            }
        }
    }

    pub(crate) fn get(&self, after_faults: bool) -> Option<Holdup> {
        self.0[usize::from(after_faults)]
    }
}
