//! The checks and measures of SWIM. They compare each member's list with its past and with what really happened.

mod conduct;
mod detection;
mod probes;
mod roster;
mod updates;

pub(crate) use conduct::{Act, Conduct, Event};
pub(crate) use detection::Detection;
pub(crate) use probes::Probes;
pub(crate) use roster::Roster;
pub(crate) use updates::Updates;

use super::message::{Belief, Message, Status};
use super::{Config, Swim};
use sim_core::{Cause, NodeId, Process, Span, Step, VecMap};

/// The timers of a drifting clock are rounded.
const ROUNDING: Span = Span::micros(1);

/// Lists up to this size are compared without trust in the member's count of changes. Larger ones would be too slow.
const SMALL: usize = 12;

/// The override rule of section 4.2: the higher rank wins.
fn rank(belief: Belief) -> (u32, [bool; 3]) {
    (
        belief.incarnation,
        [Status::Left, Status::Dead, Status::Suspect].map(|status| belief.status == status),
    )
}

/// Whether this entry makes a node a target of probes.
fn is_in(belief: Belief) -> bool {
    matches!(belief.status, Status::Alive | Status::Suspect)
}

/// The size of the group in the eyes of a member: nodes that have left or never joined do not count.
fn size(swim: &Swim) -> usize {
    let left = || swim.list.values().filter(|belief| belief.status == Status::Left).count();
    (swim.list.len() - if swim.agenda.is_some() { left() } else { 0 }).max(1)
}

/// The time that a suspect must get.
fn min_suspicion(config: &Config, members: usize) -> Span {
    let periods = f64::from(config.suspicion) * libm::log10(members.max(10) as f64);
    Span((config.period.0 as f64 * periods) as u64)
}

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

/// A copy of each node's list, with the numbers of its joins and of its changes.
#[derive(Default)]
struct Lists(VecMap<NodeId, (u32, u64, Vec<Belief>)>);

impl Lists {
    /// The entries that this step has changed.
    fn changes<P: Member>(&mut self, swim: &Swim, step: &Step<'_, P>) -> Vec<Change> {
        let has_joined = self.0.get(&step.node).is_some_and(|(joins, ..)| *joins != swim.joins);
        if has_joined || matches!(step.cause, Cause::Boot) {
            self.0.remove(&step.node);
        }

        let first = || match swim.agenda {
            None => (0, 0, vec![Belief::default(); swim.list.len()]),
            // `planned-changes` checks the first list.
            Some(_) => (swim.joins, 0, swim.list.values().copied().collect()),
        };
        let (_, seen, copy) = self.0.entry(step.node).or_insert_with(first);

        let has_updates = matches!(step.cause, Cause::Message { message, .. }
 if P::swim_message(message).is_some_and(|message| !message.updates.is_empty()));
        let looks = copy.len() <= SMALL && (has_updates || matches!(step.cause, Cause::Timer(_)));
        if std::mem::replace(seen, swim.changes) == swim.changes && !looks {
            return Vec::new();
        }

        let changed = swim.list.iter().zip(copy).filter(|((_, new), old)| **new != **old);
        changed
            .map(|((&member, &new), old)| Change { member, old: std::mem::replace(old, new), new })
            .collect()
    }
}
