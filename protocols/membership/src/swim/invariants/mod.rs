//! The checks and measures of SWIM. They compare each member's list with its past and with what really happened.

mod detection;
mod probes;
mod updates;

pub use detection::Detection;
pub use probes::Probes;
pub use updates::Updates;

use super::Swim;
use super::message::{Belief, Message};
use sim_core::{Cause, NodeId, Process, Step, VecMap};

/// A process that is or contains a member of SWIM.
pub trait Member: Process {
    /// The member.
    fn swim(&self) -> &Swim;
    /// The part of a message that is for the member.
    fn swim_message(message: &Self::Message) -> Option<&Message>;
}

impl Member for Swim {
    fn swim(&self) -> &Swim {
        self
    }
    fn swim_message(message: &Message) -> Option<&Message> {
        Some(message)
    }
}

/// A changed entry of a list.
struct Change {
    member: NodeId,
    old: Belief,
    new: Belief,
}

/// A copy of each node's list, with the number of its changes.
#[derive(Default)]
struct Lists(VecMap<NodeId, (u64, Vec<Belief>)>);

impl Lists {
    /// The entries that this step has changed.
    fn changes<P: Process>(&mut self, swim: &Swim, step: &Step<'_, P>) -> Vec<Change> {
        if matches!(step.cause, Cause::Boot) {
            self.0.remove(&step.node);
        }
        let first = || (0, vec![Belief::default(); swim.list.len()]);
        let (seen, copy) = self.0.entry(step.node).or_insert_with(first);
        if std::mem::replace(seen, swim.changes) == swim.changes {
            return Vec::new();
        }
        let changed = swim.list.iter().zip(copy).filter(|((_, new), old)| **new != **old);
        changed
            .map(|((&member, &new), old)| Change { member, old: std::mem::replace(old, new), new })
            .collect()
    }
}
