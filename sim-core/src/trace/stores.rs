//! Records the disks and the logs of nodes.

use super::{DiskState, LogEntry, Trace, TraceEffect};
use crate::nodes::Nodes;
use crate::observe::Machine;
use crate::process::Process;
use crate::{NodeId, Time};
use std::fmt::Debug;

/// How many records of each file get a text.
const NEWEST: usize = 3;
/// Later steps only count the records: the texts of snapshots would fill the memory.
const STEPS_WITH_TEXTS: usize = 50_000;

/// Records a machine's disk after the last step of the trace, or after a sync that has ended since then.
#[inline(never)]
pub(super) fn add_disk<P: Process>(
    trace: &mut Trace,
    nodes: &Nodes<P>,
    machine: Machine,
    synced: Option<Time>,
) {
    // Clients have no disk, and a twin's disk is not that of its node.
    if !trace.wants_states() || machine as usize >= nodes.len() {
        return;
    }
    let Some(state) = begin_disk(trace, NodeId(machine), synced) else { return };
    let Some(extras) = &nodes.list[machine as usize].extras else { return };

    state.unsynced += extras.disk.unsynced();
    for file in extras.disk.readable_files() {
        state.records += file.len();
        for record in &file[file.len().saturating_sub(NEWEST)..] {
            add_record(state, record);
        }
    }
}

fn begin_disk(trace: &mut Trace, node: NodeId, synced: Option<Time>) -> Option<&mut DiskState> {
    let mut state = DiskState::default();
    state.node = node;
    state.at = synced.unwrap_or(trace.steps.last()?.at);
    state.index = trace.steps.len() - 1;
    state.is_sync = synced.is_some();

    // Observers see a step before its writes reach the disk's buffer.
    if !state.is_sync {
        state.unsynced = last_writes(trace);
    }

    trace.details.disks.push(state);
    trace.details.disks.last_mut()
}

fn add_record(state: &mut DiskState, record: &dyn Debug) {
    if state.index < STEPS_WITH_TEXTS {
        state.newest.push(format!("{record:?}"));
    }
}

/// The number of writes in the last step.
pub(super) fn last_writes(trace: &Trace) -> usize {
    let effects = trace.steps.last().map_or(&[][..], |step| &step.effects);
    effects.iter().filter(|effect| matches!(effect, TraceEffect::Write { .. })).count()
}

/// Records a node's log for the next step, if it has changed.
pub(super) fn add_log(trace: &mut Trace, node: NodeId, label: &'static str, log: Vec<LogEntry>) {
    trace.details.log_label = label;

    let changes = trace.details.logs.entry(node).or_default();
    if changes.last().is_none_or(|(_, before)| *before != log) {
        changes.push((trace.steps.len(), log));
    }
}
