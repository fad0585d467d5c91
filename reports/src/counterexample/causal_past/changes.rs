//! Acts that change a node, and acts that only repeat earlier ones. Neither needs any knowledge of the protocol.

use super::{Past, Weight, facts};
use crate::steps::phrases::is_narrated;
use crate::steps::variables;
use results::trace::{TraceCause, TraceEffect};
use results::{Fact, NodeId, Time};

/// How many of its last changes are shown for the node to blame.
const LAST_CHANGES: usize = 2;

impl Past<'_> {
    /// Weighs the steps that show how the node to blame has reached its state, and what it did with the messages of
    /// the important acts. A node that wrongly ignores a message leaves no other trace.
    pub(super) fn weigh_last_changes(&mut self, named: &[NodeId]) {
        let mut suspects = named.iter().copied().chain(self.step(self.end).node);
        let Some(node) = suspects.find(|node| !node.is_client()) else { return };

        for receipt in self.important_receipts(node) {
            self.weigh(receipt, Weight::Receipt);
        }

        // Add its last changes.
        let changes = self
            .before(node, self.acts.of_step(self.end))
            .filter(|act| self.is_visible_change(*act));
        let mut last = Vec::from_iter(changes.take(LAST_CHANGES));

        // Add the last step in which it drops or replaces its log, because much can go wrong there.
        let replaces = |fact: &Fact| {
            matches!(fact, Fact::Installs { .. } | Fact::Truncates { .. } | Fact::Compacts { .. })
        };
        let replacement =
            self.before(node, self.end).find(|index| facts(self.step(*index)).any(replaces));
        last.extend(replacement);

        for act in last {
            self.weigh(act, Weight::Struck);
        }
    }

    /// Returns the steps up to the violation in which a node receives a message from an important act of another node.
    fn important_receipts(&self, node: NodeId) -> Vec<usize> {
        let mut receipts = Vec::new();
        for (act, _) in self.weights.iter().filter(|(_, weight)| **weight <= Weight::Role) {
            for sent in self.acts.sent(*act) {
                if sent.to == node && self.step(sent.act).node != Some(node) {
                    receipts.extend(sent.receipts);
                }
            }
        }

        // A message that only stops a timer, such as an acknowledgement, was not ignored.
        let stops_timer = |receipt: usize| {
            let timers = self.trace.details.timers_of(receipt);
            let only_timers =
                !timers.is_empty() && timers.len() == self.step(receipt).effects.len();
            only_timers
                && !self.is_change(receipt)
                && timers.iter().all(|(.., length)| length.is_none())
        };
        receipts.retain(|receipt| *receipt <= self.end && !stops_timer(*receipt));
        receipts.retain(|receipt| !self.is_change(*receipt) || self.is_visible_change(*receipt));
        receipts
    }

    /// The changes that could influence the violation, at the nodes that the counterexample is about. They fill the
    /// room that more important steps have left.
    pub(super) fn weigh_changes(&mut self) {
        for index in 0..=self.end {
            let is_about = self.step(index).node.is_some_and(|node| self.about.contains(&node));
            let is_own = self.acts.peer(index) == self.step(index).node;
            if is_about && !is_own && self.knows(index) && self.is_visible_change(index) {
                self.weigh(index, Weight::Change);
            }
        }
    }

    /// Whether a node changes its state or its disk in this step. Its first start is no change.
    pub(super) fn is_change(&self, index: usize) -> bool {
        let step = self.step(index);
        let writes = step.effects.iter().any(|effect| matches!(effect, TraceEffect::Write { .. }));
        step.at > Time::ZERO && (step.state.is_some() || writes)
    }

    /// Whether a caption has something to say about the change in this step. It has not if a node only updates what it
    /// knows of others, which is no part of the variables that its protocol names.
    fn is_visible_change(&self, index: usize) -> bool {
        let Some(node) = self.step(index).node.filter(|_| self.is_change(index)) else {
            return false;
        };
        !is_narrated(self.trace, node)
            || self.trace.details.narration.actions_of(index).count() > 0
            || facts(&self.acts.whole(index)).next().is_some()
            || !variables::changes(self.acts, node, index).is_empty()
    }

    /// Whether two acts of a node have the same cause, the same kinds of effects, and the same result. Heartbeats
    /// and retries are like that.
    pub(super) fn is_repeat(&self, act: usize, other: usize) -> bool {
        let step = self.step(act);
        let same_cause = match (&step.cause, &self.step(other).cause) {
            (TraceCause::Timer { text }, TraceCause::Timer { text: other }) => text == other,
            // Without states, two equal messages may have had different effects.
            (message @ (TraceCause::Message { .. } | TraceCause::Request { .. }), other) => {
                self.trace.is_showing() && self.trace.details.causes.is_some() && message == other
            }
            _ => false,
        };

        same_cause
            && step.node == self.step(other).node
            && step.state == self.step(other).state
            && self.outline(act) == self.outline(other)
    }

    /// The effects of an act without its timers, the contents of its messages, and epochs that counterexamples do not
    /// show.
    fn outline(&self, act: usize) -> Vec<TraceEffect> {
        let has_epochs = self.trace.details.wording.epoch.is_some();

        let mut effects = Vec::new();
        for effect in &self.acts.whole(act).effects {
            match *effect {
                TraceEffect::Timer { .. } => {}
                TraceEffect::Claim { fact: Fact::Campaigns { .. } } if !has_epochs => {}
                TraceEffect::Send { to, kind, .. } => {
                    effects.push(TraceEffect::Send { to, kind, text: String::new() })
                }
                _ => effects.push(effect.clone()),
            }
        }
        effects
    }
}
