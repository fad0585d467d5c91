//! The steps in which a mistake is likely: votes, the steps of a transaction, and the last acts of a node.

use super::relate::transaction_of;
use super::{Past, Weight, facts};
use crate::collect_btree::tree;
use results::fact::Number;
use results::stored_text;
use results::trace::{TraceCause, TraceEffect, TraceStep};
use results::{Fact, NodeId};
use std::collections::BTreeSet;

/// How many steps of a node are searched for the messages that it may have counted.
const MAX_RECENT: usize = 40;
/// With more transactions, their steps would fill the story.
const MAX_KEPT: usize = 3;
/// The last acts are shown for this many nodes, and for this many kinds of cause.
const MAX_SUSPECTS: usize = 2;
const MAX_CAUSES: usize = 3;

impl Past<'_> {
    /// The last message from each voter of a new leader, if its protocol names them. For another step: the last ones of
    /// the kind that caused it, which it may have counted. The story only quotes them.
    pub(super) fn votes(&mut self, place: usize) {
        let origin = self.origin(place);
        let (Some(node), TraceCause::Message { kind, .. }) =
            (self.step(place).node, &self.step(origin).cause)
        else {
            return;
        };
        let voters = self.trace.details.voters.get(&place);
        let recent = Vec::from_iter(self.before(node, origin + 1).take(MAX_RECENT));

        // If the state shows which messages were counted, the others play no part.
        let is_counted = |earlier: &usize| {
            let cause = &self.step(*earlier).cause;
            let is_alike =
                matches!(cause, TraceCause::Message { kind: its_kind, .. } if its_kind == kind);
            *earlier < origin && is_alike && self.is_change(*earlier)
        };
        let shows_counts = voters.is_none() && recent.iter().any(is_counted);

        // The same message may have been counted before.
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
            if let TraceCause::Message { from, kind: its_kind, .. } = &step.cause
                && its_kind == kind
                && voters.is_none_or(|voters| voters.contains(from))
                && (!shows_counts || earlier == origin || self.is_change(earlier))
                && !senders.contains(from)
                && let Some((vote, _)) = self.sender(earlier)
            {
                senders.push(*from);
                self.point(vote, node, kind);
                self.weigh(vote, Weight::Role);
            }
            if facts(step).any(|fact| matches!(fact, Fact::Campaigns { .. })) {
                return self.weigh(earlier, Weight::Chain);
            }
        }
    }

    /// If the violation is about a state, and not about its own step: how its nodes got there, and what they have
    /// been doing since.
    pub(super) fn last_acts(&mut self, named: &[NodeId], is_own_step: bool) {
        let end = self.step(self.end);
        let is_timer = matches!(end.cause, TraceCause::Timer { .. });
        // A step that claims something or starts a node explains itself, unless a timer has caused it.
        if is_own_step
            && !is_timer
            && (facts(end).next().is_some() || end.cause == TraceCause::Boot)
        {
            return;
        }

        // A violation that names no node is about the cluster, and so about the nodes that clients have asked last.
        let nodes = match named.is_empty() && !is_own_step {
            true => self.last_asked(),
            false => Vec::from_iter(named.iter().copied().filter(|node| !node.is_client())),
        };

        for node in nodes.into_iter().take(MAX_SUSPECTS) {
            // The last restart or claim shows how the node has got into its state.
            let is_turn = |place: &usize| {
                self.step(*place).cause == TraceCause::Boot
                    || facts(self.step(*place)).next().is_some()
            };
            let turn = self.before(node, self.end).find(is_turn);
            if let Some(place) = turn {
                self.weigh(place, Weight::Chain);
            }

            self.last_causes(node, if is_own_step && !is_timer { 1 } else { MAX_CAUSES });
        }
    }

    /// Adds the last request that each of a few nodes has received, and returns these nodes.
    fn last_asked(&mut self) -> Vec<NodeId> {
        let mut nodes = Vec::new();
        let steps = self.trace.steps[..=self.end].iter().enumerate().rev();
        let asked = steps.filter(|(_, step)| matches!(step.cause, TraceCause::Request { .. }));
        for (place, step) in asked.take(MAX_RECENT) {
            if let Some(node) = step.node
                && nodes.len() < MAX_SUSPECTS
                && !nodes.contains(&node)
            {
                nodes.push(node);
                self.weigh(place, Weight::Chain);
            }
        }
        nodes
    }

    /// Adds the last act of a node for at most this many kinds of cause. They show the loop in which it is stuck.
    fn last_causes(&mut self, node: NodeId, most: usize) {
        let mut causes = Vec::new();
        for place in Vec::from_iter(self.before(node, self.end).take(MAX_RECENT)) {
            let cause = match &self.step(place).cause {
                TraceCause::Message { kind, .. } => *kind,
                TraceCause::Timer { text } => text,
                TraceCause::Request { .. } => "",
                TraceCause::Boot => break,
                _ => continue,
            };

            // If there is room for only one act, it must have sent something.
            if causes.len() < most
                && !causes.contains(&cause)
                && (most > 1 || has_sent(&self.acts.whole(place)))
            {
                causes.push(cause);
                self.concerns(node);
                self.weigh(place, Weight::Struck);
            }
        }
    }

    /// What the first node of a violation should have known: the last message from the second node, or before a
    /// restart its last write.
    pub(super) fn last_news(&mut self, named: &[NodeId]) {
        let (Some(node), end) =
            (named.first().filter(|node| !node.is_client()), self.step(self.end))
        else {
            return;
        };
        let is_news = |place: &usize| match (&self.step(*place).cause, named.get(1)) {
            (_, None) if end.cause == TraceCause::Boot => self
                .step(*place)
                .effects
                .iter()
                .any(|effect| matches!(effect, TraceEffect::Write { .. })),
            (TraceCause::Message { from, .. }, Some(other)) => {
                from == other && end.cause != TraceCause::Boot && facts(end).next().is_none()
            }
            _ => false,
        };
        let news = self.before(*node, self.end).take(MAX_RECENT).find(is_news);
        if let Some(place) = news {
            self.weigh(place, Weight::Chain);
        }
    }

    fn next_crash(&mut self, node: NodeId, after: usize) {
        let crashes = |place: &usize| {
            matches!(&self.step(*place).cause, TraceCause::Fault { kind, phase: "strikes", hit, .. }
                if crate::steps::node_states::is_crash(kind) && hit.contains(&node))
        };
        if let Some(crash) = (after..=self.end).find(crashes) {
            self.weigh(crash, Weight::Loss);
        }
    }

    /// What nodes did with the transactions that the violation names, or else with that of its step.
    pub(super) fn transactions(&mut self, why: &str) {
        let words = Vec::from_iter(stored_text::words(why));
        let is_named =
            |number: &u64| *number >> 32 > 0 && words.contains(&&*Number(*number).to_string());

        // A node that restarts claims its old work again.
        let steps = &self.trace.steps;
        let claims = |place: usize| {
            facts(&steps[place]).filter(move |_| steps[place].cause != TraceCause::Boot)
        };
        let of = |place: usize| claims(place).filter_map(transaction_of);

        // Take the transactions that the violation names by their number.
        let mut wanted: BTreeSet<_> = tree((0..=self.end).flat_map(of));
        // Each transaction that shrinking has kept plays a part.
        if !self.trace.details.is_reduced || wanted.len() > MAX_KEPT {
            wanted.retain(is_named);
        }

        // It may also name a transaction by the number that its node has given it.
        for (place, step) in steps[..=self.end].iter().enumerate() {
            for fact in claims(place) {
                if let (
                    Fact::Does { transaction, local, .. }
                    | Fact::Undoes { transaction, local, .. }
                    | Fact::Declines { transaction, local, .. },
                    Some(node),
                ) = (fact, step.node)
                    && stored_text::quotes(why, &format!("transaction {local} of {node} "))
                {
                    wanted.insert(*transaction);
                    self.next_crash(node, place);
                }
            }
        }

        if wanted.is_empty() {
            wanted.extend(of(self.end).take(1));
        }

        // Each step of these transactions is part of the subject.
        let is_wanted = |place: &usize| of(*place).any(|transaction| wanted.contains(&transaction));
        for place in Vec::from_iter((0..=self.end).filter(is_wanted)) {
            self.weigh(place, Weight::Subject);
        }
    }
}

fn has_sent(step: &TraceStep) -> bool {
    step.effects.iter().any(|effect| matches!(effect, TraceEffect::Send { .. }))
}
