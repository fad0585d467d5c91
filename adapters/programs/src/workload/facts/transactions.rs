//! The votes on transactions, and their outcomes.

use super::Numbers;
use crate::json::quoted;
use checkers::safety::AtomicCommitment;
use sim_core::{Fact, NodeId, Property, Violation};

pub const EVERY_YES: Property = Property::safety(
    "commit-needs-every-yes",
    "a transaction commits only if every participant voted yes",
);

#[derive(Default)]
pub struct Transactions {
    checker: AtomicCommitment,
    numbers: Numbers,
    all: Vec<Transaction>,
    /// The yes votes from the time of the faults whose nodes have stated no outcome.
    doubts: Vec<(NodeId, u64)>,
    /// Whether all faults have healed.
    pub is_late: bool,
    pub votes: u64,
    pub outcomes: u64,
    pub finished: usize,
}

#[derive(Default)]
struct Transaction {
    yes: Vec<NodeId>,
    no: Vec<NodeId>,
    concluded: Vec<NodeId>,
    committed_by: Option<NodeId>,
    is_late: bool,
}

impl Transaction {
    /// A node may answer a repeated request differently, so any yes of it counts.
    fn lacks_yes(&self, name: &str, participants: &[NodeId]) -> Option<Violation> {
        let node = self.committed_by?;
        let other = self.no.iter().chain(participants).find(|one| !self.yes.contains(one))?;
        let how = if self.no.contains(other) { "voted no" } else { "had not voted" };
        Some(
            EVERY_YES.violation(format!(
                "{node} committed transaction {}, but {other} {how}",
                quoted(name)
            )),
        )
    }
}

impl Transactions {
    fn number(&mut self, name: &str) -> u64 {
        let number = self.numbers.of(name);
        if number as usize > self.all.len() {
            self.all.push(Transaction { is_late: self.is_late, ..Transaction::default() });
        }
        number
    }

    pub fn votes(
        &mut self,
        node: NodeId,
        name: &str,
        yes: bool,
    ) -> (Option<Fact>, Option<Violation>) {
        self.votes += 1;
        let transaction = self.number(name);
        let it = &mut self.all[transaction as usize - 1];
        if yes { &mut it.yes } else { &mut it.no }.push(node);
        let is_open = !it.concluded.contains(&node);
        if yes && is_open && !it.is_late {
            self.doubts.push((node, transaction));
        }
        (is_open.then_some(Fact::Votes { transaction, yes }), it.lacks_yes(name, &[]))
    }

    pub fn concludes(
        &mut self,
        node: NodeId,
        name: &str,
        commits: bool,
        participants: &[NodeId],
    ) -> (Option<Fact>, Vec<Violation>) {
        self.outcomes += 1;
        let transaction = self.number(name);
        let it = &mut self.all[transaction as usize - 1];
        self.finished += usize::from(it.concluded.is_empty());
        let is_new = !it.concluded.contains(&node);
        it.concluded.extend(is_new.then_some(node));
        it.committed_by = it.committed_by.or(commits.then_some(node));
        self.doubts.retain(|doubt| *doubt != (node, transaction));
        // Diagrams have only the number.
        let shown = quoted(&format!("{name} (number {transaction})"));
        let conflicts =
            self.checker.violations_named(node, (transaction, &shown), commits).into_iter();
        (
            is_new.then_some(Fact::Concludes { transaction, commits }),
            conflicts.chain(it.lacks_yes(name, participants)).collect(),
        )
    }

    /// The node may have stored an outcome just before its crash.
    pub fn forget(&mut self, node: NodeId) {
        self.doubts.retain(|(voter, _)| *voter != node);
    }

    /// Whether a node is in doubt about a transaction that another one has committed.
    pub fn misses_commit(&self) -> bool {
        self.doubts.iter().any(|(_, number)| self.all[*number as usize - 1].committed_by.is_some())
    }

    pub fn in_doubt(&self) -> Option<String> {
        let (node, transaction) = self.doubts.first()?;
        Some(format!(
            "{node} had voted yes on transaction {}, but stated no outcome",
            quoted(self.numbers.name(*transaction))
        ))
    }
}
