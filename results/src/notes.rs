//! What a reader should know about the runs of a program, whatever their verdict.

use crate::words::join;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The most notes, and the most nodes that one of them names.
const MAX_NOTES: usize = 10;
const MAX_NODES: usize = 3;
/// These entries have lists in the place of nodes. Their spaces put them before all sentences.
const REACHED: &str = " reached crash points";
const TRIED: &str = " tried crash points";
/// Each element is a kind of request, a tab, and an action.
const POSSIBLE_PAIRS: &str = " possible faults at requests";
const TRIED_PAIRS: &str = " tried faults at requests";
/// The name of the algorithm that a program implements, and its promises that some run has checked or left unchecked.
const ALGORITHM: &str = " algorithm";
const CHECKED: &str = " checked promises";
const UNCHECKED: &str = " unchecked promises";
/// What the fault-free run has shown about the nodes, in sentences.
const SET_UP: &str = " set-up";
/// The keys of the log patterns that have matched.
const MATCHED: &str = " matched patterns";
/// The kinds of request that have occurred before, during and after the time for faults.
const PERIODS: [&str; 3] =
    [" requests before faults", " requests during faults", " requests after faults"];

/// Each text with the nodes that it is about. The result does not depend on the order in which they are added.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Notes(BTreeMap<String, BTreeSet<String>>);

fn is_list(text: &str) -> bool {
    [REACHED, TRIED, POSSIBLE_PAIRS, TRIED_PAIRS].contains(&text)
        || [ALGORITHM, CHECKED, UNCHECKED, SET_UP, MATCHED].contains(&text)
        || PERIODS.contains(&text)
}

impl Notes {
    /// Adds a sentence without its full stop. With nodes, it continues a sentence that starts with their names.
    pub fn add(&mut self, text: &str, nodes: impl IntoIterator<Item = String>) {
        self.0.entry(text.to_owned()).or_default().extend(nodes);
        if self.0.len() > MAX_NOTES + self.0.keys().filter(|text| is_list(text)).count() {
            self.0.pop_last();
        }
    }

    /// The kinds of request that no run has sent in its time for faults.
    fn undisturbed(&self) -> Vec<String> {
        let none = BTreeSet::new();
        let [before, during, after] = PERIODS.map(|period| self.0.get(period).unwrap_or(&none));
        let late = Vec::from_iter(after.difference(during));
        let early = Vec::from_iter(before.difference(during).filter(|kind| !after.contains(*kind)));

        let mut sentences = Vec::new();
        for (kinds, when) in [(late, "after"), (early, "before")] {
            if kinds.is_empty() || !self.0.contains_key(POSSIBLE_PAIRS) {
                continue;
            }
            let mut names = Vec::from_iter(kinds.iter().map(|name| format!("`{name}`")));
            if names.len() > MAX_NODES + 1 {
                names.splice(MAX_NODES.., [format!("{} more", kinds.len() - MAX_NODES)]);
            }
            sentences.push(format!(
                "no fault hit these requests, because they were sent only {when} the faults: {}",
                join(&names)
            ));
        }
        sentences
    }

    /// Adds those of other runs.
    pub fn merge(&mut self, other: &Notes) {
        other.0.iter().for_each(|(text, nodes)| self.add(text, nodes.iter().cloned()));
    }

    /// Whether there is none.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The sentences, without their full stops.
    pub fn sentences(&self) -> Vec<String> {
        let sentence = |(text, nodes): (&String, &BTreeSet<String>)| {
            let mut names = Vec::from_iter(nodes.iter().cloned());
            if names.len() > MAX_NODES {
                names.splice(
                    MAX_NODES - 1..,
                    [format!("{} more nodes", nodes.len() + 1 - MAX_NODES)],
                );
            }
            format!("{} {text}", join(&names)).trim_start().to_owned()
        };
        self.0
            .iter()
            .filter(|(text, _)| !is_list(text))
            .map(sentence)
            .chain(self.count_of_unchecked_promises())
            .chain(self.crash_points())
            .chain(self.requests())
            .chain(self.undisturbed())
            .collect()
    }
}

#[doc(hidden)]
impl Notes {
    /// What a fault can do at a request, in the order of reports.
    pub const ACTIONS: &[&str] = &[
        "sender killed",
        "sender stopped",
        "sender stalled",
        "sender loses power",
        "peer killed",
        "peer stopped",
        "peer stalled",
        "peer loses power",
        "request reset",
        "request held",
        "answer reset",
        "answer held",
        "fails repeatedly",
    ];

    /// Counts a moment that a program has reached, and whether a crash has hit it there.
    pub fn add_crash_point(&mut self, name: &str, is_tried: bool) {
        self.add(REACHED, Some(name.to_owned()));
        self.add(TRIED, is_tried.then(|| name.to_owned()));
    }

    /// Records a crash point that was reached in a run without crashes at points.
    pub fn add_reached_point(&mut self, name: &str) {
        self.add(REACHED, Some(name.to_owned()));
    }

    fn list(&self, name: &str) -> Vec<String> {
        Vec::from_iter(self.0.get(name).into_iter().flatten().cloned())
    }

    /// Records a promise of the algorithm that a program implements, and whether the run has a finding for it.
    pub fn add_promise(&mut self, algorithm: &str, property: &str, has_finding: bool) {
        self.add(ALGORITHM, Some(algorithm.to_owned()));
        self.add(if has_finding { CHECKED } else { UNCHECKED }, Some(property.to_owned()));
    }

    /// The promises of the algorithm for which no run has a finding.
    pub fn unobservable_promises(&self) -> Vec<String> {
        let checked = self.list(CHECKED);
        let mut names = self.list(UNCHECKED);
        names.retain(|name| !checked.contains(name));
        names
    }

    /// The sentence that names these promises, for a verbose report. None if there are none.
    pub fn unchecked_promises(&self) -> Option<String> {
        let names = self.unobservable_promises();
        (!names.is_empty()).then(|| format!("the log lines cannot show {}", join(&names)))
    }

    fn count_of_unchecked_promises(&self) -> Option<String> {
        let algorithm = self.0.get(ALGORITHM)?.first()?;
        let promises = match self.unobservable_promises().len() {
            0 => return None,
            1 => "1 further promise".to_owned(),
            count => format!("{count} further promises"),
        };
        Some(format!(
            "the log lines do not show enough to check {promises} of {algorithm}; --verbose names them"
        ))
    }

    /// Records what the checks assume about the nodes of a program, in whole sentences.
    pub fn add_set_up(&mut self, sentences: &str) {
        self.add(SET_UP, Some(sentences.to_owned()));
    }

    /// These assumptions, followed by the log patterns that have matched. Empty if the checks assume nothing.
    pub fn set_up(&self) -> String {
        let mut sentences = self.list(SET_UP);
        let matched = self.list(MATCHED);
        if !sentences.is_empty() && !matched.is_empty() {
            sentences.push(format!("Log patterns that matched: {}.", matched.join(", ")));
        }
        sentences.join(" ")
    }

    /// Records that the log pattern with this key has matched.
    pub fn add_matched_pattern(&mut self, key: &str) {
        self.add(MATCHED, Some(key.to_owned()));
    }

    pub fn has_matched_pattern(&self, key: &str) -> bool {
        self.0.get(MATCHED).is_some_and(|keys| keys.contains(key))
    }

    /// Counts an action that a swarm could try at a kind of request.
    pub fn add_possible_action(&mut self, request: &str, action: &str) {
        self.add(POSSIBLE_PAIRS, Some(format!("{request}\t{action}")));
    }

    /// Counts an action that has occurred at a kind of request.
    pub fn add_tried_action(&mut self, request: &str, action: &str) {
        self.add(TRIED_PAIRS, Some(format!("{request}\t{action}")));
    }

    /// Says in which periods a service has sent a kind of request: before, during and after the time for faults.
    pub fn add_periods(&mut self, request: &str, has_occurred: [bool; 3]) {
        for (period, _) in PERIODS.iter().zip(has_occurred).filter(|pair| pair.1) {
            self.add(period, Some(request.to_owned()));
        }
    }

    /// Each kind of request with each possible action, and whether it was tried. They are sorted by request.
    pub fn actions_at_requests(&self) -> Vec<(&str, &str, bool)> {
        let mut all = Vec::new();
        let tried = self.0.get(TRIED_PAIRS);
        for pair in self.0.get(POSSIBLE_PAIRS).into_iter().flatten() {
            if let Some((request, action)) = pair.split_once('\t') {
                all.push((request, action, tried.is_some_and(|tried| tried.contains(pair))));
            }
        }
        all
    }

    fn requests(&self) -> Option<String> {
        let pairs = self.actions_at_requests();
        let all = pairs.len();
        let tried = pairs.iter().filter(|pair| pair.2).count();
        let percent = (100 * tried).checked_div(all)?;
        let kinds = pairs.chunk_by(|pair, next| pair.0 == next.0).count();
        let s = if kinds == 1 { "" } else { "s" };
        Some(format!(
            "of {all} possible faults at {kinds} kind{s} of request, the runs tried {tried} ({percent}%); \
             the HTML report of `run --report FILE` lists them"
        ))
    }

    /// The names of the crash points that were passed.
    pub fn reached_crash_points(&self) -> Option<&BTreeSet<String>> {
        self.0.get(REACHED)
    }

    /// The number of crash points that no crash has hit.
    pub fn untried_crash_points(&self) -> usize {
        let count = |key| self.0.get(key).map_or(0, BTreeSet::len);
        count(REACHED).saturating_sub(count(TRIED))
    }

    fn crash_points(&self) -> Option<String> {
        let reached = self.0.get(REACHED)?;
        let tried = self.0.get(TRIED)?;
        let left = reached.iter().filter(|point| !tried.contains(*point));
        let left = Vec::from_iter(left.take(MAX_NODES).map(|name| format!("`{name}`")));
        let reached = reached.len();
        let tried = tried.len();
        let such = if reached > tried + MAX_NODES { "ones include" } else { "so far:" };
        Some(match left.is_empty() {
            true => format!(
                "crashes were tried at all {reached} crash points that the programs reached during the faults"
            ),
            false => format!(
                "crashes were tried at {tried} of {reached} crash points; untried {such} {}",
                join(&left)
            ),
        })
    }
}
