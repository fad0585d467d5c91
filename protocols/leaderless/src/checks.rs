//! What the invariants of this crate share.

use sim_core::{Effect, Process, Step};

/// The records that a step appends to the disk.
pub fn appended<'a, P: Process>(step: &Step<'a, P>) -> impl Iterator<Item = &'a P::Record> {
    step.effects.iter().filter_map(|effect| match effect {
        Effect::Append { record, .. } => Some(record),
        _ => None,
    })
}
