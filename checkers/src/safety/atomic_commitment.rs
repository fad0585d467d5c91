//! All nodes that decide the outcome of a transaction decide the same one and never change it. These are AC1 and AC2
//! of Bernstein, Hadzilacos and Goodman, "Concurrency Control and Recovery in Database Systems", 1987, section 7.3.

use crate::properties::{OUTCOME_STANDS, OUTCOMES_AGREE};
use sim_core::context::Kinds;
use sim_core::fact::Number;
use sim_core::{Evidence, Fact, Invariant, NodeId, Nodes, Process, Step, Violation, because};
use std::collections::BTreeMap;

/// How many outcomes are remembered. Outcomes of older transactions are not checked.
const CONCLUSIONS: usize = 1 << 16;

/// The outcome of each transaction at each node.
#[derive(Clone, Debug, Default)]
pub struct AtomicCommitment {
    /// By transaction and node: whether the node committed it. The first outcome of a node is kept.
    concluded: BTreeMap<(u64, NodeId), bool>,
    checked: u64,
    /// The violations that have not been reported yet.
    found: Vec<Violation>,
}

fn outcome(commits: bool) -> &'static str {
    if commits { "committed" } else { "aborted" }
}

/// Cites that the node of the violating step `commits` a transaction, or aborts it, unlike the node `other`.
#[cold]
fn cite_outcomes(other: NodeId, transaction: u64, name: String, commits: bool) {
    because(move |past| {
        let [now, before] = if commits { ["commits", "aborts"] } else { ["aborts", "commits"] };
        let opposite = Fact::Concludes { transaction, commits: !commits };
        past.claimed(|fact| *fact == opposite)
            .by(other)
            .first(format!("{before} transaction {name}"));
        past.now(format!("{now} transaction {name}"));
    });
}

impl AtomicCommitment {
    /// A node commits or aborts a transaction. Returns a violation if this node or another one has decided the
    /// opposite, even before a restart.
    pub fn conclude(&mut self, node: NodeId, transaction: u64, commits: bool) -> Option<Violation> {
        self.violations(node, transaction, commits).into_iter().next()
    }

    /// Like [`conclude`](Self::conclude), but returns a violation for each property that fails.
    #[doc(hidden)]
    pub fn violations(&mut self, node: NodeId, transaction: u64, commits: bool) -> Vec<Violation> {
        self.violations_named(node, transaction, &Number(transaction), commits)
    }

    /// Like [`violations`](Self::violations), for a transaction that has a name.
    #[doc(hidden)]
    pub fn violations_named(
        &mut self,
        node: NodeId,
        transaction: u64,
        name: &dyn std::fmt::Display,
        commits: bool,
    ) -> Vec<Violation> {
        self.checked += 1;

        // Each opposite outcome is a violation: of `outcome-stands` at the same node, and of `outcomes-agree` at
        // another.
        let all = (transaction, NodeId(0))..=(transaction, NodeId(u32::MAX));
        let mut found: Vec<Violation> = Vec::new();
        for ((_, other), other_commits) in self.concluded.range(all) {
            if *other_commits == commits {
                continue;
            }
            let before = outcome(!commits);
            let now = outcome(commits);
            let decision = format!("{node} {now} transaction {name}");
            cite_outcomes(*other, transaction, name.to_string(), commits);
            let violation = if *other == node {
                OUTCOME_STANDS.violation(format!("{decision}, but it had {before} it earlier"))
            } else {
                OUTCOMES_AGREE.violation(format!("{decision}, but {other} had {before} it"))
            };

            // Report each property only once.
            if found.iter().all(|known| known.property != violation.property) {
                found.push(violation);
            }
        }

        // Remember the first outcome of each node, for a limited number of transactions.
        self.concluded.entry((transaction, node)).or_insert(commits);
        if self.concluded.len() > CONCLUSIONS {
            self.concluded.pop_first();
        }
        found
    }
}

impl<P: Process> Invariant<P> for AtomicCommitment {
    const PROPERTIES: &'static [&'static str] = &[OUTCOMES_AGREE.name, OUTCOME_STANDS.name];
    const CONCERNS: Option<Kinds> = Some(Kinds::CLAIMS);

    #[inline]
    fn check(&mut self, _: &Nodes<P>, step: &Step<'_, P>) -> Result<(), Violation> {
        for fact in step.facts() {
            if let Fact::Concludes { transaction, commits } = *fact {
                let mut found = self.violations(step.node, transaction, commits);
                self.found.append(&mut found);
            }
        }
        Invariant::<P>::next_violation(self).map_or(Ok(()), Err)
    }

    fn next_violation(&mut self) -> Option<Violation> {
        (!self.found.is_empty()).then(|| self.found.remove(0))
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        <Self as Invariant<P>>::PROPERTIES
            .contains(&property)
            .then(|| Evidence::new(self.checked, "outcomes of transactions"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn different_outcomes_of_two_nodes_and_of_one_node_are_two_violations() {
        let mut checker = AtomicCommitment::default();
        assert_eq!(checker.conclude(NodeId(1), 7, true), None);
        assert_eq!(checker.conclude(NodeId(1), 7, true), None, "again, after a crash");
        assert_eq!(checker.conclude(NodeId(1), 8, false), None);
        let found = checker.conclude(NodeId(2), 7, false).unwrap();
        assert_eq!(found.property, "outcomes-agree");
        assert_eq!(found.why, "n3 aborted transaction 7, but n2 had committed it");
        let found = checker.conclude(NodeId(1), 8, true).unwrap();
        assert_eq!(found.property, "outcome-stands");
    }
}
