//! Which node has which value of a key, for the whole run: also where the page has no room for the steps.
//!
//! A replica shows its keys in its state as `x = 1; y = 2`. States of any other form have no keys.

use super::columns::{Lanes, rounded};
use results::trace::Trace;
use serde::Serialize;
use std::collections::BTreeMap;

/// Maximum number of keys.
const KEYS: usize = 64;
/// Maximum size of all changes before compression, in bytes, and the size of one without its value.
const ROOM: usize = 700_000;
const CHANGE: usize = 20;

/// The changes of values, as columns. `web/src/run/format.ts` describes each field.
#[derive(Default, Serialize)]
pub(super) struct Replicas<'a> {
    keys: Names<'a>,
    values: Names<'a>,
    at: Vec<u64>,
    lane: Vec<usize>,
    key: Vec<usize>,
    value: Vec<Option<usize>>,
    until: Option<u64>,
}

/// Texts, numbered in the order of their first use.
#[derive(Default, Serialize)]
#[serde(transparent)]
struct Names<'a> {
    list: Vec<&'a str>,
    #[serde(skip)]
    indices: BTreeMap<&'a str, usize>,
    #[serde(skip)]
    bytes: usize,
}

impl<'a> Names<'a> {
    fn index(&mut self, text: &'a str) -> usize {
        *self.indices.entry(text).or_insert_with(|| {
            self.bytes += text.len();
            self.list.push(text);
            self.list.len() - 1
        })
    }
}

impl<'a> Replicas<'a> {
    /// None if no node shows a key.
    pub(crate) fn of(trace: &'a Trace, lanes: &Lanes) -> Option<Self> {
        let mut replicas = Replicas::default();
        let mut known: BTreeMap<usize, BTreeMap<&str, &str>> = BTreeMap::new();
        for step in &trace.steps {
            let (Some(node), Some(state)) = (step.node, &step.state) else { continue };
            let at = rounded(step.at);
            let lane = lanes.of(node);
            if replicas.at.len() * CHANGE + replicas.values.bytes > ROOM {
                replicas.until = Some(at);
                break;
            }

            // Record only the keys that have changed or are gone.
            let before = known.entry(lane).or_default();
            let now = keys(state);
            let gone = before.keys().filter(|key| !now.contains_key(*key));
            for key in now.keys().filter(|key| before.get(*key) != now.get(*key)).chain(gone) {
                replicas.push(at, lane, key, now.get(key).copied());
            }
            *before = now;
        }
        (!replicas.at.is_empty()).then_some(replicas)
    }

    fn push(&mut self, at: u64, lane: usize, key: &'a str, value: Option<&'a str>) {
        if self.keys.list.len() < KEYS || self.keys.indices.contains_key(key) {
            self.at.push(at);
            self.lane.push(lane);
            self.key.push(self.keys.index(key));
            self.value.push(value.map(|value| self.values.index(value)));
        }
    }
}

/// The keys of a state with their values.
fn keys(state: &str) -> BTreeMap<&str, &str> {
    let is_name = |key: &str| (1..=40).contains(&key.len()) && !key.contains([' ', '"', '{']);
    let pairs = state.split("; ").filter_map(|part| part.split_once(" = "));
    pairs.filter(|(key, _)| is_name(key)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_single_word_is_a_key() {
        let found = keys("x = a [1,0] | b [0,1]; 2 hints; y = 3");
        assert_eq!(found, [("x", "a [1,0] | b [0,1]"), ("y", "3")].into());
        assert!(keys("leader of term 2, commit = 7").is_empty());
    }
}
