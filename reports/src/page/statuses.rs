//! What nodes store and what clients are, hold and write, for the live page.

use super::columns::{Lanes, rounded};
use crate::counterexample::causal_past::facts;
use results::Fact;
use results::trace::{Row, Trace};
use serde::Serialize;
use std::collections::BTreeMap;

/// The statuses of a run. `web/src/play/format.ts` describes each field.
#[derive(Default, Serialize)]
pub(super) struct Statuses<'a> {
    /// Each row once: most rows stay the same from one status to the next.
    rows: Vec<(&'a str, &'a str, &'a str, &'a str, bool)>,
    changes: Vec<Change<'a>>,
    writes: Vec<(usize, u64, String, bool)>,
}

#[derive(Serialize)]
struct Change<'a> {
    lane: usize,
    at: u64,
    role: &'a str,
    words: &'a str,
    rows: Vec<usize>,
    more: usize,
    expires: Option<u64>,
}

impl<'a> Statuses<'a> {
    /// Collects each change of a status, and each write of a client with a token, whether it was made or refused.
    pub(crate) fn of(trace: &'a Trace, lanes: &Lanes) -> Self {
        let mut all = Statuses::default();

        // Equal rows are stored once, and a change refers to them by their index.
        let mut indices: BTreeMap<&Row, usize> = BTreeMap::new();
        for change in trace.statuses() {
            let status = &change.status;
            let index = |row: &'a Row| {
                *indices.entry(row).or_insert_with(|| {
                    all.rows.push((row.group, &row.key, &row.value, &row.note, row.is_warning));
                    all.rows.len() - 1
                })
            };
            all.changes.push(Change {
                lane: lanes.of(change.node),
                at: rounded(change.at),
                role: status.role,
                words: &status.words,
                rows: status.rows.iter().map(index).collect(),
                more: status.more,
                expires: status.expires.map(|end| end.0),
            });
        }

        all.add_writes(trace, lanes);
        all
    }

    /// Adds the writes that clients claim to have made, or that were refused.
    fn add_writes(&mut self, trace: &Trace, lanes: &Lanes) {
        for step in &trace.steps {
            let Some(client) = step.node.filter(|node| node.is_client()) else { continue };
            for fact in facts(step) {
                if let Fact::Writes { token, .. } | Fact::Rejects { token, .. } = fact {
                    let is_made = matches!(fact, Fact::Writes { .. });
                    let lane = lanes.of(client);
                    let at = rounded(step.at);
                    self.writes.push((lane, at, token.to_string(), is_made));
                }
            }
        }
    }
}
