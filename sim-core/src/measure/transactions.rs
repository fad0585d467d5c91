//! The measures of transactions: how long nodes were in doubt, how long transactions waited for locks, and their
//! outcomes.

use crate::fact::Fact;
use crate::outcome::{Outcome, Samples};
use crate::process::NodeId;
use crate::time::Time;
use crate::{CompactSort, VecSet};
use rustc_hash::FxHashMap;

/// The part of a transaction at one node.
type Part = (NodeId, u64);

/// The transactions of a run.
#[derive(Clone, Debug, Default)]
pub struct Transactions {
    /// Whether each transaction took effect, as soon as any node knows. The first report counts.
    seen: FxHashMap<u64, Option<bool>>,
    /// Since when nodes are in doubt about a transaction: they voted yes and do not know the outcome. A crash does
    /// not end this.
    doubts: FxHashMap<Part, Time>,
    /// Since when transactions wait for locks at a node.
    waits: FxHashMap<Part, Time>,
    in_doubt: Vec<u64>,
    lock_wait: Vec<u64>,
    dirty_reads: u64,
    /// By node, transaction and local transaction. A node may report the same one again after a restart.
    dead_letters: VecSet<(NodeId, u64, u64)>,
}

impl Transactions {
    /// Records a fact. Facts that are not about transactions are ignored.
    pub fn note(&mut self, me: NodeId, at: Time, fact: &Fact) {
        match *fact {
            Fact::Begins { transaction } => {
                self.seen.entry(transaction).or_default();
            }
            Fact::Votes { transaction, yes: true } => {
                self.doubts.entry((me, transaction)).or_insert(at);
            }
            Fact::Votes { transaction, yes: false } => self.stop_waiting((me, transaction), at),
            Fact::Concludes { transaction, commits } => {
                self.seen.entry(transaction).or_default().get_or_insert(commits);
                self.stop_waiting((me, transaction), at);
                let since = self.doubts.remove(&(me, transaction));
                self.in_doubt.extend(since.map(|since| (at - since).0));
            }
            Fact::Waits { transaction } => {
                self.waits.entry((me, transaction)).or_insert(at);
            }
            Fact::Acquires { transaction } => self.stop_waiting((me, transaction), at),
            // The node that returned the data may not know the outcome of the transaction, but it is known here.
            Fact::Shows { transaction } => {
                let is_open = self.seen.get(&transaction).is_none_or(Option::is_none);
                self.dirty_reads += u64::from(is_open);
            }
            Fact::DeadLetters { transaction, local } => {
                self.dead_letters.insert((me, transaction, local));
            }
            _ => {}
        }
    }

    fn stop_waiting(&mut self, part: Part, at: Time) {
        let since = self.waits.remove(&part);
        self.lock_wait.extend(since.map(|since| (at - since).0));
    }

    /// Nodes crash, so no transaction waits for their locks any more.
    pub fn crash(&mut self, nodes: &[NodeId], at: Time) {
        let mut over: Vec<Part> =
            self.waits.keys().filter(|(node, _)| nodes.contains(node)).copied().collect();
        over.compact_sort_by(Ord::cmp);
        over.into_iter().for_each(|part| self.stop_waiting(part, at));
    }

    /// Writes the measures into an outcome. Waits and doubts that have not ended count until `end`.
    pub fn finish(self, end: Time, outcome: &mut Outcome) {
        let open = |parts: FxHashMap<Part, Time>| {
            let mut open: Vec<u64> = parts.into_values().map(|since| (end - since).0).collect();
            open.compact_sort_by(Ord::cmp);
            open
        };
        let ended = |how| self.seen.values().filter(|ended| **ended == Some(how)).count() as u64;
        let numbers = [
            ("transactions", self.seen.len() as u64),
            ("committed", ended(true)),
            ("aborted", ended(false)),
            ("dirty-reads", self.dirty_reads),
            ("dead-letters", self.dead_letters.len() as u64),
        ];
        outcome.counts.extend(numbers.map(|(name, n)| (name.to_owned(), n)));
        let waits =
            [("in-doubt", self.in_doubt, self.doubts), ("lock-wait", self.lock_wait, self.waits)];
        for (name, mut samples, parts) in waits {
            let (open, longest) = (open(parts), samples.iter().copied().max().unwrap_or(0));
            samples.extend(open.iter().filter(|waited| **waited <= longest));
            outcome.samples.insert(name.to_owned(), Samples(samples));
            outcome.add_overdue_waits(name, &open);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(secs: u64) -> Time {
        Time(secs * 1_000_000_000)
    }

    fn samples(outcome: &Outcome, name: &str) -> Vec<u64> {
        let list = &outcome.samples[name].0;
        list.iter().map(|nanos| nanos / 1_000_000_000).collect()
    }

    #[test]
    fn a_node_is_in_doubt_from_its_first_vote_to_the_outcome_even_if_it_crashes() {
        let mut transactions = Transactions::default();
        let yes = Fact::Votes { transaction: 7, yes: true };
        transactions.note(NodeId(1), at(1), &yes);
        transactions.crash(&[NodeId(1)], at(2));
        transactions.note(NodeId(1), at(3), &yes);
        transactions.note(NodeId(1), at(5), &Fact::Concludes { transaction: 7, commits: true });
        transactions.note(NodeId(2), at(6), &yes);
        let mut outcome = Outcome::default();
        transactions.finish(at(9), &mut outcome);
        assert_eq!(samples(&outcome, "in-doubt"), [4, 3]);
        assert_eq!((outcome.counts["committed"], outcome.counts["aborted"]), (1, 0));
    }

    #[test]
    fn a_lock_wait_ends_with_the_locks_the_transaction_or_a_crash() {
        let mut transactions = Transactions::default();
        for transaction in 1..=4 {
            transactions.note(NodeId(1), at(transaction), &Fact::Waits { transaction });
        }
        transactions.note(NodeId(1), at(5), &Fact::Acquires { transaction: 1 });
        transactions.note(NodeId(1), at(5), &Fact::Votes { transaction: 2, yes: false });
        transactions.note(NodeId(1), at(6), &Fact::Concludes { transaction: 3, commits: false });
        transactions.crash(&[NodeId(2)], at(7));
        transactions.crash(&[NodeId(1)], at(8));
        let mut outcome = Outcome::default();
        transactions.finish(at(9), &mut outcome);
        assert_eq!(samples(&outcome, "lock-wait"), [4, 3, 3, 4]);
        assert_eq!(outcome.counts["transactions"], 1, "the others never started");
    }
}
