//! The votes on transactions, and their outcomes.

mod requests;
mod votes;

use super::{Incarnations, Numbers};
use crate::json::quoted;
use checkers::safety::AtomicCommitment;
use sim_core::{Fact, NodeId, Property, Time, Violation};

pub(crate) const EVERY_YES: Property = Property::safety(
    "commit-needs-every-yes",
    "a transaction commits only if every participant voted yes",
);

#[derive(Default)]
pub(crate) struct Transactions {
    checker: AtomicCommitment,
    numbers: Numbers,
    all: Vec<Transaction>,
    /// The yes votes from the time of the faults whose nodes have stated no outcome.
    doubts: Vec<(NodeId, u64)>,
    /// Those that their nodes have not stated again after a restart.
    forgotten: Vec<Forgotten>,
    /// Whether all faults have healed.
    pub is_late: bool,
    pub now: Time,
    pub has_clients: bool,
    /// Whether a report has a diagram, which shows transactions by their numbers.
    pub shows_numbers: bool,
    pub votes: u64,
    pub outcomes: u64,
    /// The numbers of transactions.
    pub commits: usize,
    pub aborts: usize,
    pub last_commit: Time,
    /// Of those that have begun after the faults.
    pub has_late_commit: bool,
    pub late_aborts: usize,
    /// The nodes that have voted yes on any transaction.
    voters: Vec<NodeId>,
    /// Their commits without a yes of their own.
    unvoted: Vec<(NodeId, u64)>,
    pub requests: requests::Requests,
    /// The votes of nodes that first heard of the transaction after its commit.
    late_votes: Vec<(NodeId, u64)>,
    /// The votes that were printed long after the commit, by nodes whose messages do not show their requests.
    late_lines: Vec<(NodeId, u64)>,
}

struct Forgotten {
    vote: (NodeId, u64),
    /// Whether a commit was stated before the node stopped, so that the node may have stored it.
    may_know_commit: bool,
}

#[derive(Default)]
struct Transaction {
    yes: Vec<NodeId>,
    no: Vec<NodeId>,
    concluded: Vec<NodeId>,
    committed_by: Option<NodeId>,
    /// The time of each entry of `yes`, and of the first outcome.
    yes_times: Vec<Time>,
    ended: Time,
    is_late: bool,
}

impl Transaction {
    fn first_yes(&self, node: NodeId) -> Option<Time> {
        Some(self.yes_times[self.yes.iter().position(|voter| *voter == node)?])
    }

    /// A node may answer a repeated request differently, so any yes of it counts.
    fn lacks_yes(&self, name: &str, participants: &[NodeId]) -> Option<Violation> {
        let node = self.committed_by?;
        let other = self
            .no
            .iter()
            .chain(participants)
            .find(|participant| !self.yes.contains(participant))?;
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

    pub(crate) fn votes(
        &mut self,
        node: NodeId,
        name: &str,
        yes: bool,
    ) -> (Option<Fact>, Option<Violation>) {
        self.votes += 1;
        let transaction = self.number(name);
        if yes {
            self.takes_part(node, name);
        } else {
            self.all[transaction as usize - 1].no.push(node);
        }

        let state = &self.all[transaction as usize - 1];
        let is_open = !state.concluded.contains(&node);
        if yes && is_open && !state.is_late {
            self.doubts.push((node, transaction));
            self.forgotten.retain(|forgotten| forgotten.vote != (node, transaction));
        }
        (is_open.then_some(Fact::Votes { transaction, yes }), state.lacks_yes(name, &[]))
    }

    /// Records that a node commits or aborts a transaction. Returns the fact if it is new, and its violations.
    pub(crate) fn concludes(
        &mut self,
        node: NodeId,
        name: &str,
        commits: bool,
        participants: &[NodeId],
    ) -> (Option<Fact>, Vec<Violation>) {
        self.outcomes += 1;
        let transaction = self.number(name);
        let state = &mut self.all[transaction as usize - 1];

        // The first outcome ends the transaction.
        if state.concluded.is_empty() {
            state.ended = self.now;
            if commits {
                self.commits += 1;
                self.last_commit = self.now;
                self.has_late_commit |= state.is_late;
            } else {
                self.aborts += 1;
                self.late_aborts += usize::from(state.is_late);
            }
        }

        // This node is no longer in doubt.
        let is_new = !state.concluded.contains(&node);
        if is_new {
            state.concluded.push(node);
        }
        if commits {
            state.committed_by.get_or_insert(node);
        }
        self.doubts.retain(|doubt| *doubt != (node, transaction));
        self.forgotten.retain(|forgotten| forgotten.vote != (node, transaction));

        // Check that the outcomes agree, and that a commit has each yes.
        let shown = match self.shows_numbers {
            true => quoted(&format!("{name} (number {transaction})")),
            false => quoted(name),
        };
        let conflicts = self.checker.violations_named(node, transaction, &shown, commits);
        let violations = conflicts.into_iter().chain(state.lacks_yes(name, participants)).collect();
        (is_new.then_some(Fact::Concludes { transaction, commits }), violations)
    }

    /// The node may have stored an outcome just before its crash, so its silence is no violation.
    pub(crate) fn forget(&mut self, node: NodeId) {
        for &vote in self.doubts.iter().filter(|(voter, _)| *voter == node) {
            let may_know_commit = self.is_committed(vote.1);
            self.forgotten.push(Forgotten { vote, may_know_commit });
        }
        self.doubts.retain(|(voter, _)| *voter != node);
    }

    pub(crate) fn has_ended(&self, name: &str) -> bool {
        self.numbers.index(name).is_some_and(|index| !self.all[index].concluded.is_empty())
    }

    pub(crate) fn has_newer(&self, name: &str) -> bool {
        self.numbers.index(name).is_some_and(|index| index + 1 < self.all.len())
    }

    fn is_committed(&self, transaction: u64) -> bool {
        self.all[transaction as usize - 1].committed_by.is_some()
    }

    /// Whether a restarted node has not stated a commit that it voted for. To forget an abort is harmless.
    pub(crate) fn has_unstated_commit(&self) -> bool {
        self.forgotten.iter().any(|forgotten| self.is_committed(forgotten.vote.1))
    }

    /// Whether such a commit was first stated after the node had stopped. This is very likely a bug.
    pub(crate) fn has_lost_vote(&self) -> bool {
        self.forgotten
            .iter()
            .any(|forgotten| !forgotten.may_know_commit && self.is_committed(forgotten.vote.1))
    }

    /// Whether the run should wait for a line about an unstated commit. Clients can check the data instead.
    pub(crate) fn awaits_commit(&self) -> bool {
        if self.has_clients { self.has_lost_vote() } else { self.has_unstated_commit() }
    }

    /// Describes a lost vote, unless its node has stopped again when it may have stored the commit.
    pub(crate) fn missed_commit(&self, incarnations: &Incarnations) -> Option<String> {
        let is_missed = |&&Forgotten { vote: (node, number), may_know_commit }: &&Forgotten| {
            let ended = self.all[number as usize - 1].ended;
            self.is_committed(number)
                && !may_know_commit
                && incarnations.stops_after_input(node, ended) == 0
        };
        let (node, transaction) = self.forgotten.iter().find(is_missed)?.vote;
        Some(format!(
            "{node} voted yes on transaction {} and stopped. Another node committed it, but {node} never stated that",
            quoted(self.numbers.name(transaction))
        ))
    }

    /// A lost vote whose node got no message before it stopped. So it cannot have stored the commit without a line.
    fn find_lost_vote(&self, incarnations: &Incarnations) -> Option<(NodeId, u64)> {
        for &Forgotten { vote: (node, number), .. } in &self.forgotten {
            let voted = self.all[number as usize - 1].first_yes(node)?;
            let may_know = incarnations.stops_after_input(node, voted) > 0
                || incarnations.may_coordinate(node);
            if self.is_committed(number) && !may_know {
                return Some((node, number));
            }
        }
        None
    }

    pub(crate) fn surely_lost_vote(&self, incarnations: &Incarnations) -> Option<String> {
        let (node, number) = self.find_lost_vote(incarnations)?;
        let name = quoted(self.numbers.name(number));
        Some(format!(
            "{node} voted yes on transaction {name} and restarted. It committed elsewhere, but not at {node}"
        ))
    }

    /// The name of the transaction that violates `all-end`.
    pub(crate) fn unended(&self, incarnations: &Incarnations) -> Option<&str> {
        let (_, number) =
            self.doubts.first().copied().or_else(|| self.find_lost_vote(incarnations))?;
        Some(self.numbers.name(number))
    }

    /// The name of the first transaction that has begun after the faults, or else of the last one.
    pub(crate) fn first_after_faults(&self) -> Option<&str> {
        let first = self.all.iter().position(|transaction| transaction.is_late);
        Some(self.numbers.name(first.or(self.all.len().checked_sub(1))? as u64 + 1))
    }

    pub(crate) fn names(&self) -> Vec<String> {
        self.numbers.names()
    }

    /// The first node that is in doubt, since when, and whether the transaction has committed.
    pub(crate) fn first_doubt(&self) -> Option<(NodeId, Time, bool)> {
        let &(node, number) = self.doubts.first()?;
        Some((node, self.all[number as usize - 1].first_yes(node)?, self.is_committed(number)))
    }

    pub(crate) fn in_doubt(&self) -> Option<String> {
        let (node, transaction) = self.doubts.first()?;
        Some(format!(
            "{node} had voted yes on transaction {}, but stated no outcome",
            quoted(self.numbers.name(*transaction))
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The voter votes (v), restarts (r) or states the outcome (o). The coordinator states it too (c).
    #[test]
    fn in_no_order_of_events_a_missed_commit_counts_as_ended() {
        let coordinator = NodeId(0);
        let voter = NodeId(1);
        for (number, commits) in (0..4096).flat_map(|number| [(number, true), (number, false)]) {
            let event = |index: usize| ['v', 'r', 'o', 'c'][(number >> (2 * index)) & 3];
            let events = String::from_iter((0..6).map(event));
            let mut all = Transactions::default();
            for event in events.chars() {
                match event {
                    'v' => _ = all.votes(voter, "a", true),
                    'r' => all.forget(voter),
                    'o' => _ = all.concludes(voter, "a", commits, &[]),
                    _ => _ = all.concludes(coordinator, "a", commits, &[]),
                }
            }
            let Some((before, after)) = events.rsplit_once('v') else { continue };
            let is_silent = !events.contains('o');
            assert_eq!(all.in_doubt().is_some(), is_silent && !after.contains('r'), "{events}");
            let is_missed = commits && is_silent && events.contains('c') && after.contains('r');
            assert_eq!(all.has_unstated_commit(), is_missed, "{events}");
            let is_lost = is_missed && !before.contains('c') && after.starts_with('r');
            assert_eq!(all.has_lost_vote(), is_lost, "{events}");
            assert_eq!(all.missed_commit(&Incarnations::default()).is_some(), is_lost, "{events}");
            assert_eq!(all.awaits_commit(), is_missed, "{events}");
            all.has_clients = true;
            assert_eq!(all.awaits_commit(), is_lost, "{events}");
        }
    }
}
