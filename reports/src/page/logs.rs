//! The logs of the nodes at a step of a counterexample, in common columns.

use super::columns::Lanes;
use crate::collect_btree::tree;
use crate::counterexample::causal_past::facts;
use crate::counterexample::outline::Outline;
use crate::steps::sentences::value_name;
use results::sorted::VecSet;
use results::trace::{LogEntry, TraceCause};
use results::{Fact, NodeId};
use serde::Serialize;

/// The label of an entry that a snapshot has replaced.
const SNAPSHOT: &str = "S";

#[derive(Serialize)]
pub(super) struct Logs {
    about: String,
    columns: Vec<u64>,
    rows: Vec<Row>,
}

#[derive(Serialize)]
struct Row {
    lane: usize,
    cells: Vec<Option<Cell>>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Cell {
    label: String,
    is_committed: bool,
}

impl Logs {
    /// Returns the logs after the step at this index. None if all are empty.
    pub(crate) fn after(position: usize, outline: &Outline<'_>, lanes: &Lanes) -> Option<Logs> {
        let details = &outline.acts.trace.details;

        // Take the last log that each node has shown. If the protocol shows none, make one of the node's decisions.
        let mut logs = Vec::new();
        for node in outline.columns.iter().filter(|node| !node.is_client()) {
            let log = match details.logs.get(node) {
                Some(changes) => {
                    let last = changes.iter().rfind(|(step, _)| *step <= position);
                    last.map(|(_, log)| log.clone()).unwrap_or_default()
                }
                None => decisions(outline, *node, position),
            };
            logs.push((*node, log));
        }

        // Make columns of the highest indexes only. The trace keeps the end of each log, so a gap there is a real one.
        let indexes: VecSet<u64> =
            tree(logs.iter().flat_map(|(_, log)| log).map(|entry| entry.index));
        let mut columns = Vec::from_iter(indexes);
        columns.drain(..columns.len().saturating_sub(LogEntry::KEPT));

        // Fill a row for each node. An entry that is not in its log may be in its snapshot.
        let mut rows = Vec::new();
        for (node, log) in logs {
            let snapshot = end_of_snapshot(outline, node, position);
            let mut cells = Vec::new();
            for &index in &columns {
                let is_in_snapshot = snapshot.is_some_and(|end| index <= end);
                cells.push(match log.iter().find(|entry| entry.index == index) {
                    Some(entry) => {
                        Some(Cell { label: entry.label.clone(), is_committed: entry.is_committed })
                    }
                    None if is_in_snapshot => {
                        Some(Cell { label: SNAPSHOT.to_owned(), is_committed: true })
                    }
                    None => None,
                });
            }
            rows.push(Row { lane: lanes.of(node), cells });
        }

        // Explain the labels of the cells.
        let mut about = match details.log_label {
            "" => "each cell shows a decided value".to_owned(),
            label => format!("each cell shows its {label}"),
        };
        if rows.iter().flat_map(|row| &row.cells).flatten().any(|cell| cell.label == SNAPSHOT) {
            about += &format!("; {SNAPSHOT}: in a snapshot");
        }

        (!columns.is_empty()).then_some(Logs { about, columns, rows })
    }
}

/// The last entry in a node's snapshot at this index.
fn end_of_snapshot(outline: &Outline<'_>, node: NodeId, index: usize) -> Option<u64> {
    for act in outline.acts.senders.before(node, index + 1) {
        let step = outline.acts.whole(act);
        let slots = facts(&step).filter_map(|fact| match *fact {
            Fact::Compacts { slot } | Fact::Installs { slot, .. } | Fact::Recovers { slot, .. } => {
                Some(slot)
            }
            _ => None,
        });

        let last = slots.last();
        if last.is_some() || outline.acts.trace.steps[act].cause == TraceCause::Boot {
            return last;
        }
    }
    None
}

/// What a node has decided up to this index, the newest first. It stands for the log of a protocol that shows none.
fn decisions(outline: &Outline<'_>, node: NodeId, index: usize) -> Vec<LogEntry> {
    let mut all = Vec::new();
    for step in outline.acts.senders.before(node, index + 1) {
        for fact in facts(&outline.acts.trace.steps[step]) {
            if let Fact::Decides { slot, value, .. } = *fact
                && all.len() < LogEntry::KEPT
            {
                let name = value_name(outline.acts.trace, slot, value);
                all.push(LogEntry::new(slot, &format_args!("{name}"), true));
            }
        }
    }
    all
}
