//! The steps in which a mistake is likely: votes, the steps of a transaction, and the last acts of a node.

use super::{Past, Weight, facts};
use crate::collect_btree::tree;
use results::fault::FaultPhase;
use results::involved::Involved;
use results::sorted::VecSet;
use results::trace::{TraceCause, TraceEffect, TraceStep};
use results::{Fact, NodeId};

/// How many steps of a node are searched for the messages that it may have counted.
const MAX_RECENT: usize = 40;
/// With more transactions, their steps would fill the counterexample.
const MAX_KEPT: usize = 3;
/// The last acts are shown for this many nodes, and for this many kinds of cause.
const MAX_SUSPECTS: usize = 2;
const MAX_CAUSES: usize = 3;

impl Past<'_> {
    /// Weighs the last message from each voter of a new leader, if its protocol names them. For another step, it weighs
    /// the last messages of the kind that caused it, which the node may have counted. The counterexample only quotes
    /// them.
    pub(super) fn weigh_votes(&mut self, index: usize) {
        let origin = self.origin(index);
        let Some(node) = self.step(index).node else { return };
        let TraceCause::Message { kind, .. } = &self.step(origin).cause else { return };
        let voters = self.trace.details.voters.get(&index);
        let recent = Vec::from_iter(self.before(node, origin + 1).take(MAX_RECENT));

        // Without a list of voters, find out whether the node's state changes with each message that it counts.
        let is_counted = |earlier: &usize| {
            let cause = &self.step(*earlier).cause;
            let is_alike =
                matches!(cause, TraceCause::Message { kind: its_kind, .. } if its_kind == kind);
            *earlier < origin && is_alike && self.is_change(*earlier)
        };
        let shows_counts = voters.is_none() && recent.iter().any(is_counted);

        // Add an earlier copy of the same message, because the node may have counted it twice.
        let is_same = |earlier: &&usize| {
            **earlier < origin && self.step(**earlier).cause == self.step(origin).cause
        };
        if let Some(&first) = recent.iter().find(is_same) {
            self.weigh(first, Weight::Role);
        }

        // Walk back to the campaign, and quote the last message of each voter.
        let mut senders = Vec::new();
        for earlier in recent {
            let step = self.step(earlier);
            if let TraceCause::Message { from, kind: its_kind, .. } = &step.cause {
                let is_vote = its_kind == kind && voters.is_none_or(|voters| voters.contains(from));
                let is_ignored = shows_counts && earlier != origin && !self.is_change(earlier);
                let is_wanted = is_vote && !is_ignored && !senders.contains(from);
                if is_wanted && let Some((vote, _)) = self.sender(earlier) {
                    senders.push(*from);
                    self.point(vote, node, kind);
                    self.weigh(vote, Weight::Role);
                }
            }
            if facts(step).any(|fact| matches!(fact, Fact::Campaigns { .. })) {
                return self.weigh(earlier, Weight::Chain);
            }
        }
    }

    /// If the violation is about a state, and not about its own step, weighs how its nodes got there, and what they
    /// have been doing since.
    pub(super) fn weigh_last_acts(&mut self, named: &[NodeId], is_own_step: bool) {
        // A turning point is a step that starts a node or claims something.
        let is_turn = |step: &results::trace::TraceStep| {
            step.cause == TraceCause::Boot || facts(step).next().is_some()
        };

        // Stop if the violating step is one, because it explains itself. After a timeout, it does that only if it
        // contradicts an earlier step.
        let end = self.step(self.end);
        let is_timeout = matches!(end.cause, TraceCause::Timer { .. });
        let has_clear_cause = is_own_step && (!is_timeout || !self.rivals(self.end).is_empty());
        if has_clear_cause && is_turn(end) {
            return;
        }

        // A violation that names no node is about the cluster, and so about the nodes that clients have asked last.
        let nodes = if named.is_empty() && !is_own_step {
            self.last_asked()
        } else {
            Vec::from_iter(named.iter().copied().filter(|node| !node.is_client()))
        };

        // Add the last turning point of each node, and the causes of its last steps.
        let max_causes = if has_clear_cause { 1 } else { MAX_CAUSES };
        for node in nodes.into_iter().take(MAX_SUSPECTS) {
            let turn = self.before(node, self.end).find(|index| is_turn(self.step(*index)));
            if let Some(index) = turn {
                self.weigh(index, Weight::Chain);
            }
            self.weigh_last_causes(node, max_causes);
        }
    }

    /// Adds the last request that each of a few nodes has received, and returns these nodes.
    fn last_asked(&mut self) -> Vec<NodeId> {
        let mut nodes = Vec::new();
        let steps = self.trace.steps[..=self.end].iter().enumerate().rev();
        let asked = steps.filter(|(_, step)| matches!(step.cause, TraceCause::Request { .. }));
        for (index, step) in asked.take(MAX_RECENT) {
            if let Some(node) = step.node
                && nodes.len() < MAX_SUSPECTS
                && !nodes.contains(&node)
            {
                nodes.push(node);
                self.weigh(index, Weight::Chain);
            }
        }
        nodes
    }

    /// Adds the last act of a node for at most this many kinds of cause. They show the loop in which it is stuck.
    fn weigh_last_causes(&mut self, node: NodeId, max: usize) {
        let mut causes = Vec::new();
        for index in Vec::from_iter(self.before(node, self.end).take(MAX_RECENT)) {
            let cause = match &self.step(index).cause {
                TraceCause::Message { kind, .. } => *kind,
                TraceCause::Timer { text } => text,
                TraceCause::Request { .. } => "",
                TraceCause::Boot => break,
                _ => continue,
            };

            // If there is room for only one act, it must have sent something.
            if causes.len() < max
                && !causes.contains(&cause)
                && (max > 1 || has_sent(&self.acts.whole(index)))
            {
                causes.push(cause);
                self.concerns(node);
                self.weigh(index, Weight::Struck);
            }
        }
    }

    /// What the first node of a violation should have known: the last message from the second node, or before a
    /// restart its last write.
    pub(super) fn weigh_last_news(&mut self, named: &[NodeId]) {
        let (Some(node), end) =
            (named.first().filter(|node| !node.is_client()), self.step(self.end))
        else {
            return;
        };
        let is_news = |index: &usize| match (&self.step(*index).cause, named.get(1)) {
            (_, None) if end.cause == TraceCause::Boot => self
                .step(*index)
                .effects
                .iter()
                .any(|effect| matches!(effect, TraceEffect::Write { .. })),
            (TraceCause::Message { from, .. }, Some(other)) => {
                from == other && end.cause != TraceCause::Boot && facts(end).next().is_none()
            }
            _ => false,
        };
        let news = self.before(*node, self.end).take(MAX_RECENT).find(is_news);
        if let Some(index) = news {
            self.weigh(index, Weight::Chain);
        }
    }

    pub(super) fn weigh_next_crash(&mut self, node: NodeId, after: usize) {
        let crashes = |index: &usize| {
            matches!(&self.step(*index).cause, TraceCause::Fault { kind, phase: FaultPhase::Starts, hit, .. }
                if kind.is_crash() && hit.contains(&node))
        };
        if let Some(crash) = (after..=self.end).find(crashes) {
            self.weigh(crash, Weight::Loss);
        }
    }

    /// Weighs what nodes did with the transactions that the violation names, or else with that of its step.
    pub(super) fn weigh_transactions(&mut self, involved: &Involved) {
        // List the facts about transactions. Skip restarts, in which a node claims its old work again.
        let mut claims = Vec::new();
        for (index, step) in self.trace.steps[..=self.end].iter().enumerate() {
            if step.cause != TraceCause::Boot {
                claims.extend(facts(step).map(|fact| (index, fact)));
            }
        }

        // Take all transactions of a reduced run if they are few. Otherwise take those that the violation names.
        let mut wanted: VecSet<_> = tree(claims.iter().filter_map(|(_, fact)| fact.transaction()));
        if !self.trace.details.is_shrunk || wanted.len() > MAX_KEPT {
            wanted.retain(|number| involved.transactions.contains(number));
        }

        // Add those that it names by the number that their node has given them.
        for &(index, fact) in &claims {
            let Some(node) = self.step(index).node else { continue };
            let (Fact::Does { transaction, local, .. }
            | Fact::Undoes { transaction, local, .. }
            | Fact::Declines { transaction, local, .. }) = fact
            else {
                continue;
            };
            if involved.local_transactions.contains(&(node, *local)) {
                wanted.insert(*transaction);
                self.weigh_next_crash(node, index);
            }
        }

        // Fall back on the first transaction of the violating step.
        if wanted.is_empty() {
            let mut last_claims = claims.iter().filter(|(index, _)| *index == self.end);
            wanted.extend(last_claims.find_map(|(_, fact)| fact.transaction()));
        }

        // Weigh each step of these transactions once.
        claims.retain(|(_, fact)| fact.transaction().is_some_and(|id| wanted.contains(&id)));
        claims.dedup_by_key(|(index, _)| *index);
        for (index, _) in claims {
            self.weigh(index, Weight::Subject);
        }
    }
}

fn has_sent(step: &TraceStep) -> bool {
    step.effects.iter().any(|effect| matches!(effect, TraceEffect::Send { .. }))
}
