//! The kinds of line that nodes have printed, and which of them have matched a pattern.

use crate::json::printable;
use crate::server::spec::patterns::{Pattern, Statement};
use sim_core::sorted::VecMap;
use sim_core::{CompactSort, NodeId, Time};
use std::cmp::Reverse;

/// The most kinds of line that are kept, that are listed, and that are shown beside a pattern.
const MAX_KINDS: usize = 500;
const LISTED: usize = 30;
const SIMILAR: usize = 3;
/// A larger number is a time or a hash, and no position in a log.
const MAX_SLOTS: u32 = 1_000_000;

#[derive(Default)]
pub(crate) struct Statements {
    /// By their words without digits.
    kinds: VecMap<String, Kind>,
    pub matched: Vec<Statement>,
    /// Whether a pattern has matched after a fault.
    pub has_met_fault: bool,
    /// When each node last printed a line that matched no pattern.
    pub other_lines: VecMap<usize, Time>,
    pub slots: Slots,
    /// A command that has ended with the code 0, which it does not do without faults.
    pub unexpected_end: Option<NodeId>,
    /// A name in `{leader}` whose node is unknown.
    pub unknown_leader: Option<String>,
    /// The transactions to which a line without a name may or may not belong, each with the node and the kind of line.
    pub doubts: VecMap<String, (NodeId, Statement)>,
    /// The last line of each terminal, if it has no line break.
    pub prompts: VecMap<NodeId, String>,
    /// For the only transaction: the time of a node's last input when it logged its vote or a step, and whether it has
    /// logged one again after new input.
    pub starts: VecMap<(NodeId, String), Time>,
    pub has_repeated_start: bool,
}

/// What `{slot}` has captured.
#[derive(Default)]
pub(crate) struct Slots {
    pub has_number: bool,
    pub are_names: bool,
    /// Whether any name was independent of its value. A request's own name always has the same value.
    pub has_own_name: bool,
}

impl Slots {
    pub(crate) fn observe(&mut self, slot: &str, value: &str) {
        if slot.parse::<u32>().is_ok_and(|number| number < MAX_SLOTS) {
            self.has_number = true;
        } else {
            self.are_names = true;
            self.has_own_name |= !slot.contains(value) && !value.contains(slot);
        }
    }
}

struct Kind {
    number: usize,
    first: String,
    count: u64,
}

impl Statements {
    pub(crate) fn on_line(&mut self, node: NodeId, line: &str) {
        let words = line.split(|letter: char| !letter.is_alphanumeric());
        let shape = String::from_iter(
            words.filter(|word| word.len() > 1 && word.chars().all(char::is_alphabetic)).take(8),
        );
        let number = self.kinds.len();
        if let Some(kind) = self.kinds.get_mut(&shape) {
            kind.count += 1;
        } else if number < MAX_KINDS && !line.starts_with("  ") {
            self.kinds.insert(
                shape,
                Kind { number, first: format!("{node} | {}", printable(line, 160)), count: 1 },
            );
        }
    }

    /// Whether this node, or else any, has printed a line since this time that matched no pattern.
    pub(crate) fn has_other_line(&self, node: Option<NodeId>, since: Time) -> bool {
        let is_asked = |index: &usize| node.is_none_or(|node| node.index() == *index);
        self.other_lines.iter().any(|(index, at)| is_asked(index) && *at >= since)
    }

    pub(crate) fn count_kinds(&self) -> usize {
        self.kinds.len()
    }

    /// An example of each kind, in the order of their first lines.
    pub(crate) fn list(&self) -> Vec<String> {
        let mut all = Vec::from_iter(self.kinds.values());
        all.compact_sort_by_key(|kind| kind.number);
        let mut lines = Vec::from_iter(
            all.iter().take(LISTED).map(|kind| format!("{:>5}× {}", kind.count, kind.first)),
        );
        if !all.is_empty() {
            lines.insert(
                0,
                "Each kind of printed line, with its count and its first example:".into(),
            );
        }
        if all.len() > LISTED {
            lines.push(format!(
                "and {} more kinds of line; the HTML report (--report FILE) has all lines",
                all.len() - LISTED
            ));
        } else if all.is_empty() && self.prompts.is_empty() {
            lines.push(
                "No node printed a line. If they write log files, add log = \".log\" to [server]."
                    .into(),
            );
        }
        lines.extend(self.list_prompts());
        lines
    }

    fn list_prompts(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (node, prompt) in &self.prompts {
            lines.push(format!(
                "{node} has printed `{}` without a line break. If it waits for input, answer it with `typing`.",
                printable(prompt.trim(), 160)
            ));
        }
        lines
    }

    /// The lines that are most like a pattern which never matched, each with what differs if that is known.
    pub(crate) fn similar(&self, pattern: &Pattern) -> Vec<String> {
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
            return self.list();
        }

        let mut lines = Vec::new();
        for (_, example) in all.iter().take(SIMILAR) {
            lines.push(format!("similar line: {example}"));
            let why =
                example.split_once(" | ").and_then(|(_, line)| pattern.explain_mismatch(line));
            lines.extend(why.map(|why| format!("  {why}")));
        }
        lines.extend(self.list_prompts());
        lines
    }
}
