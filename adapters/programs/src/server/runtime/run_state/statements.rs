//! The kinds of line that nodes have printed, and when they have stated facts.

use crate::json::printable;
use crate::server::spec::patterns::{Pattern, Statement};
use crate::workload::facts::Facts;
use sim_core::sorted::{VecMap, VecSet};
use sim_core::{CompactSort, NodeId, Time};
use std::cmp::Reverse;

/// The most kinds of line that are kept, that are listed, and that are shown beside a pattern.
const MOST_KINDS: usize = 500;
const LISTED: usize = 30;
const SIMILAR: usize = 3;

#[derive(Default)]
pub struct Statements {
    /// By their words without digits.
    kinds: VecMap<String, Kind>,
    pub matched: Vec<Statement>,
    /// Whether a pattern has matched after a fault.
    pub has_met_fault: bool,
    /// The same for any decision or outcome.
    pub has_result_after_fault: bool,
    pub results: u64,
    pub misses_commit: bool,
    /// Up to two of the values that `decides` has matched.
    pub values: Vec<String>,
    /// The nodes that have stated one.
    pub deciders: VecSet<NodeId>,
    /// A command that has ended with the code 0, which it does not do without faults.
    pub unexpected_end: Option<NodeId>,
    /// The slots and transactions that have a result, and when the last one got it.
    pub finished: usize,
    pub last_finished: Time,
    /// A name in `{leader}` whose node is unknown.
    pub unknown_leader: Option<String>,
}

struct Kind {
    number: usize,
    first: String,
    count: u64,
}

impl Statements {
    pub fn see_line(&mut self, node: NodeId, line: &str) {
        let words = line.split(|letter: char| !letter.is_alphanumeric());
        let shape = String::from_iter(
            words.filter(|word| word.len() > 1 && word.chars().all(char::is_alphabetic)).take(8),
        );
        let number = self.kinds.len();
        if let Some(kind) = self.kinds.get_mut(&shape) {
            kind.count += 1;
        } else if number < MOST_KINDS && !line.starts_with("  ") {
            self.kinds.insert(
                shape,
                Kind { number, first: format!("{node} | {}", printable(line, 160)), count: 1 },
            );
        }
    }

    pub fn see_facts(&mut self, node: NodeId, facts: &Facts, has_faults: bool, now: Time) {
        if facts.results() > self.results {
            self.deciders.insert(node);
        }
        self.misses_commit = facts.transactions.misses_commit();
        self.has_result_after_fault |= has_faults && facts.results() > self.results;
        if facts.finished() > self.finished {
            self.last_finished = now;
        }
        (self.results, self.finished) = (facts.results(), facts.finished());
    }

    /// An example of each kind, in the order of their first lines.
    pub fn list(&self) -> Vec<String> {
        let mut all = Vec::from_iter(self.kinds.values());
        all.compact_sort_by_key(|kind| kind.number);
        let mut lines = Vec::from_iter(
            all.iter().take(LISTED).map(|kind| format!("{:>5}× {}", kind.count, kind.first)),
        );
        if all.len() > LISTED {
            lines.push(format!(
                "and {} more kinds; the page of --report has all lines",
                all.len() - LISTED
            ));
        } else if all.is_empty() {
            lines.push(
                "No node printed a line. If they write log files, add log = \".log\" to [server]."
                    .into(),
            );
        }
        lines
    }

    pub fn similar(&self, pattern: &Pattern) -> Vec<String> {
        let wanted = pattern.text.to_lowercase();
        let mut all = Vec::new();
        for Kind { first, .. } in self.kinds.values() {
            let line = first.to_lowercase();
            let shared = wanted
                .as_bytes()
                .windows(3)
                .filter(|part| line.as_bytes().windows(3).any(|own| own == *part));
            all.push((Reverse(shared.count()), first));
        }
        all.compact_sort_by(Ord::cmp);
        if all.is_empty() {
            self.list()
        } else {
            all.iter().take(SIMILAR).map(|one| format!("similar: {}", one.1)).collect()
        }
    }
}
