//! Finds commits without a vote in log lines, which do not list the participants of a transaction.

use super::{EVERY_YES, Transactions};
use crate::json::quoted;
use crate::workload::facts::promises::LATE_LINE;
use crate::workload::facts::terms::{Baseline, include};
use crate::workload::facts::{Algorithm, Incarnations, Terms};
use sim_core::{NodeId, Time, Violation};

impl Transactions {
    /// Records a yes, or a step of a saga, which counts like one.
    pub(crate) fn takes_part(&mut self, node: NodeId, name: &str) {
        let number = self.number(name);
        let transaction = &mut self.all[number as usize - 1];

        // A commit that came before the request cannot rest on this yes.
        let arrival = self.requests.arrival(node, name);
        let is_after_commit = transaction.committed_by.is_some_and(|committer| committer != node);
        if is_after_commit && !transaction.yes.contains(&node) {
            match arrival {
                Some(at) if at > transaction.ended => self.late_votes.push((node, number)),
                None if self.now > transaction.ended + LATE_LINE => {
                    self.late_lines.push((node, number))
                }
                _ => {}
            }
        }

        transaction.yes.push(node);
        transaction.yes_times.push(self.now);
        include(&mut self.voters, node);
    }

    /// Takes a vote of one of these nodes that came too late for its commit. Returns the name of the transaction, and a
    /// description.
    pub(crate) fn take_late_vote(&mut self, nodes: &[NodeId]) -> Option<(String, String)> {
        let index = self.late_votes.iter().position(|(node, _)| nodes.contains(node))?;
        let vote = self.late_votes.remove(index);
        let why = self.describe_late(vote, "had received any message about it")?;
        Some((self.numbers.name(vote.1).to_owned(), why))
    }

    /// Describes a vote of one of these nodes that may have come too late. A fault of a node can delay its lines.
    pub(crate) fn doubtful_vote(
        &self,
        nodes: &[NodeId],
        incarnations: &Incarnations,
    ) -> Option<String> {
        let delayed =
            self.late_lines.iter().filter(|(node, _)| !incarnations.disturbed.contains(node));
        let vote = self.late_votes.iter().chain(delayed).find(|(node, _)| nodes.contains(node))?;
        self.describe_late(*vote, "logged its part in it")
    }

    fn describe_late(&self, (node, number): (NodeId, u64), event: &str) -> Option<String> {
        let committer = self.all[number as usize - 1].committed_by?;
        let name = quoted(self.numbers.name(number));
        Some(format!("{committer} committed transaction {name} before {node} {event}"))
    }

    /// Checks the votes after a line about a commit. A node that votes on other transactions must have voted yes on
    /// each that it commits.
    pub(crate) fn check_own_votes(
        &mut self,
        name: &str,
        terms: &Terms,
        incarnations: &Incarnations,
    ) -> Option<Violation> {
        let number = self.number(name);
        let transaction = &self.all[number as usize - 1];
        let Baseline { voters, coordinators, .. } = &terms.baseline;
        let is_voter = |node: &NodeId| voters.contains(node) || self.voters.contains(node);

        // Find the voters that have concluded this transaction without a yes.
        let mut suspects = transaction.concluded.clone();
        suspects.retain(|node| is_voter(node) && !transaction.yes.contains(node));

        // Excuse the first suspect if it may be the coordinator, which need not vote. A voter coordinates if the nodes
        // take turns, or if it has replaced the usual coordinator.
        let take_turns = coordinators.iter().filter(|node| is_voter(node)).count() > 1;
        let is_replaced = !coordinators.is_empty() && transaction.concluded.iter().all(is_voter);
        let excused = if take_turns || is_replaced { 1 } else { 0 };
        for &node in suspects.iter().skip(excused) {
            if !self.unvoted.contains(&(node, number)) {
                self.unvoted.push((node, number));
            }

            // Each stop of a node excuses one missing line.
            let missing_lines = self.unvoted.iter().filter(|(other, _)| *other == node).count();
            let is_another_excused =
                suspects.iter().any(|other| *other != node && incarnations.stops(*other) > 0);
            if missing_lines > incarnations.stops(node) && !is_another_excused {
                let why =
                    format!("{node} committed transaction {}, but had not voted yes", quoted(name));
                return Some(EVERY_YES.violation(why));
            }
        }
        None
    }

    /// A commit from the time of the faults in which one of these nodes has not taken part.
    pub(crate) fn absence(
        &self,
        nodes: &[NodeId],
        terms: &Terms,
        incarnations: &Incarnations,
    ) -> Option<String> {
        Some(self.find_absence(nodes, terms, incarnations)?.1)
    }

    /// Returns the name of such a commit, and its description.
    pub(crate) fn find_absence(
        &self,
        nodes: &[NodeId],
        terms: &Terms,
        incarnations: &Incarnations,
    ) -> Option<(&str, String)> {
        let omission = match terms.algorithm {
            Some(Algorithm::Saga) => "did no step of it",
            _ => "never voted yes",
        };
        for &node in nodes {
            let mut lines = 0;
            for (number, transaction) in (1..).zip(&self.all) {
                let Some(committer) = transaction.committed_by else { continue };
                if transaction.ended > terms.healed || transaction.yes.contains(&node) {
                    continue;
                }
                lines += 1;
                if lines > incarnations.stops(node) {
                    let name = self.numbers.name(number);
                    let shown = quoted(name);
                    let why =
                        format!("{committer} committed transaction {shown}, but {node} {omission}");
                    return Some((name, why));
                }
            }
        }
        None
    }

    /// Such a commit that one of these nodes has never named. After a hidden vote, it would learn the outcome.
    pub(crate) fn unknown_commit(&self, nodes: &[NodeId], terms: &Terms) -> Option<String> {
        for (number, transaction) in (1..).zip(&self.all) {
            let Some(committer) = transaction.committed_by else { continue };
            let is_unaware = |node: &&NodeId| {
                terms.baseline.deciders.contains(node)
                    && !transaction.yes.contains(node)
                    && !transaction.concluded.contains(node)
            };
            if let Some(node) = nodes.iter().find(is_unaware).filter(|_| !transaction.is_late) {
                let name = quoted(self.numbers.name(number));
                return Some(format!(
                    "{committer} committed transaction {name}, but {node} never named it"
                ));
            }
        }
        None
    }

    /// All lines about the transactions that have ended until `settled` are known.
    pub(crate) fn describe(&self, settled: Time, baseline: &mut Baseline) {
        baseline.commits = self.commits;
        baseline.aborts = self.aborts;
        let conclusions: usize =
            self.all.iter().map(|transaction| transaction.concluded.len()).sum();
        baseline.has_repeated_outcomes = self.outcomes > conclusions as u64;
        baseline.voters = self.voters.clone();
        baseline.do_all_vote = self.commits > 0;

        for transaction in self.all.iter().filter(|transaction| transaction.committed_by.is_some())
        {
            let have_all_voted = self.voters.iter().all(|node| transaction.yes.contains(node));
            baseline.do_all_vote &= have_all_voted || transaction.ended > settled;
            for node in transaction.concluded.iter().filter(|node| !transaction.yes.contains(node))
            {
                include(&mut baseline.coordinators, *node);
            }
        }
    }
}
