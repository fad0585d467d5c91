//! A node's disk at a step, as the engine has recorded it.

use crate::steps::acts::Acts;
use crate::steps::phrases::record;
use results::NodeId;
use results::trace::{DiskState, TraceEffect};
use serde::Serialize;

/// The content of a disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(crate) struct Disk {
    /// The number of stored records, and the last few of them.
    pub records: usize,
    pub newest: Vec<String>,
    /// The writes that a crash could still lose.
    pub unsynced: Vec<String>,
}

impl Disk {
    /// The disk just before the step at this index.
    pub(crate) fn before(acts: &Acts<'_>, node: NodeId, index: usize) -> Option<Disk> {
        Disk::last(acts, node, &|state| state.index < index)
    }

    /// The disk just after the step at this index.
    pub(crate) fn after(acts: &Acts<'_>, node: NodeId, index: usize) -> Option<Disk> {
        Disk::last(acts, node, &|state| {
            state.index < index || state.index == index && !state.is_sync
        })
    }

    fn last(acts: &Acts<'_>, node: NodeId, is_past: &dyn Fn(&DiskState) -> bool) -> Option<Disk> {
        let all = &acts.trace.details.disks;
        let state = all[..all.partition_point(is_past)].iter().rfind(|state| state.node == node)?;

        // The engine counts the unsynced writes. They are the last ones of the node.
        let steps = acts.senders.before(node, state.index + 1);
        let effects = steps.flat_map(|index| acts.trace.steps[index].effects.iter().rev());
        let writes = effects.filter_map(|effect| match effect {
            TraceEffect::Write { text } => Some(record(acts.trace, text)),
            _ => None,
        });
        let mut unsynced = Vec::from_iter(writes.take(state.unsynced));
        unsynced.reverse();

        let newest = state.newest.iter().map(|text| record(acts.trace, text)).collect();
        Some(Disk { records: state.records, newest, unsynced })
    }
}
