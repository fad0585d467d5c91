//! The committed offsets of `kafka`. A consumer that resumes from them must not skip a message that no client has
//! processed. They may be too low: a consumer then only gets messages again.

use super::{Json, Op};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(crate) struct Commits {
    /// For each log, the offsets of its acknowledged messages, and the highest one that a client tried to commit.
    sent: BTreeMap<String, BTreeSet<i64>>,
    committed: BTreeMap<String, i64>,
    /// How many offsets nodes have listed.
    pub listed: u64,
}

impl Commits {
    pub(crate) fn on_request(&mut self, body: &Value) {
        if body["type"] == "commit_offsets" {
            for (key, offset) in offsets(&body["offsets"]) {
                let highest = self.committed.entry(key.clone()).or_insert(offset);
                *highest = offset.max(*highest);
            }
        }
    }

    /// Returns what is wrong with the result of an operation.
    pub(crate) fn on_result(&mut self, op: &Op, result: &Json) -> Option<String> {
        match op {
            Op::Send { key, .. } => {
                self.sent.entry(key.to_string()).or_default().extend(result.value().as_i64());
                None
            }
            Op::Assign(_) | Op::Resume(_) => offsets(&result.value()).find_map(|(key, listed)| {
                self.listed += 1;
                let skipped = self.sent.get(key)?.range(..listed).next_back()?;
                (Some(skipped) > self.committed.get(key)).then(|| {
                    format!(
                        "got the committed offset {listed} for key {key}. It skips the message at offset {skipped}, \
                         which no client has committed"
                    )
                })
            }),
            _ => None,
        }
    }
}

fn offsets(map: &Value) -> impl Iterator<Item = (&String, i64)> {
    map.as_object().into_iter().flatten().filter_map(|(key, offset)| Some((key, offset.as_i64()?)))
}
