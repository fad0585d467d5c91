//! Steps that decide a run although no message leads from them to the violation: those whose result a crash undoes,
//! and those in which a node gives up, discards or refuses something.

use super::{Past, Weight};
use crate::steps::phrases::is_narrated;
use crate::steps::variables;
use results::NodeId;
use results::trace::{ActionKind, TraceCause, TraceEffect};

/// How many of the variables that a restart changes are followed back, and through how many steps.
const MAX_LOST: usize = 2;
const MAX_STEPS_BACK: usize = 2_000;
/// How many restarts are searched for lost state.
const MAX_RESTARTS: usize = 2;
/// How many different refusals are shown.
const MAX_REFUSALS: usize = 3;

impl Past<'_> {
    /// If the step at this index is a restart that has lost state, weighs the crash and the acts that had set this
    /// state. Returns whether the protocol says that the state must survive, so that its loss explains a violation.
    pub(super) fn weigh_undone(&mut self, restart: usize) -> bool {
        let step = self.step(restart);
        let (TraceCause::Boot, Some(node)) = (&step.cause, step.node) else { return false };

        // Without the words of the protocol, any part of the state may be one that it should have kept.
        let is_narrated = is_narrated(self.trace, node);
        let mut lost = variables::changes(self.acts, node, restart);
        lost.retain(|change| change.is_persistent || !is_narrated);

        let mut is_explained = false;
        for change in lost.iter().take(MAX_LOST) {
            let Some(act) = self.last_change_to(node, restart, change) else { continue };
            self.weigh(act, if is_narrated { Weight::Subject } else { Weight::Struck });
            self.undone.extend(is_narrated.then_some(act));
            is_explained |= is_narrated;

            // The sender of its message shows what the node had agreed to.
            if let Some((sender, kind)) = self.sender(act) {
                self.point(sender, node, kind);
                self.weigh(sender, Weight::Role);
            }
            self.weigh_next_crash(node, act);
        }
        is_explained
    }

    /// If the violation is the restart of a node that does not show its state, weighs the last message that it has sent
    /// to each of these nodes. That is what it may have forgotten.
    pub(super) fn weigh_last_promises(&mut self, named: &[NodeId]) {
        let step = self.step(self.end);
        let (TraceCause::Boot, Some(node)) = (&step.cause, step.node) else { return };

        for other in named.iter().filter(|other| **other != node) {
            let acts = Vec::from_iter(self.before(node, self.end).take(MAX_STEPS_BACK));
            let mut sent = acts.into_iter().flat_map(|act| self.acts.sent(act));
            if let Some(message) = sent.find(|message| message.to == *other) {
                self.point(message.act, message.to, message.kind);
                self.weigh(message.act, Weight::Subject);
            }
        }
    }

    /// The last step of a node before a restart that gave a variable the value which the restart has lost.
    fn last_change_to(
        &self,
        node: NodeId,
        restart: usize,
        lost: &variables::Change,
    ) -> Option<usize> {
        self.before(node, restart).take(MAX_STEPS_BACK).find(|index| {
            let changes = variables::changes(self.acts, node, *index);
            changes.iter().any(|change| change.name == lost.name && change.after == lost.before)
        })
    }

    /// Weighs what the nodes of the counterexample have lost in their last restarts.
    pub(super) fn weigh_restarts(&mut self) {
        let is_restart = |index: &usize| {
            let step = self.step(*index);
            let is_about = |node| self.about.contains(&node) && is_narrated(self.trace, node);
            step.cause == TraceCause::Boot && step.at.0 > 0 && step.node.is_some_and(is_about)
        };
        for restart in Vec::from_iter((0..self.end).rev().filter(is_restart).take(MAX_RESTARTS)) {
            if self.weigh_undone(restart) {
                self.weigh(restart, Weight::Subject);
            }
        }
    }

    /// Weighs the step in which an internal invariant has failed before the violation. That is usually the mistake.
    pub(super) fn weigh_first_violation(&mut self) {
        let Some(number) = self.trace.details.first_violation else { return };
        let index = self.trace.steps.partition_point(|step| step.number < number);
        if index >= self.end {
            return;
        }

        self.weigh(index, Weight::Subject);
        if let (Some((sender, kind)), Some(node)) =
            (self.sender(self.origin(index)), self.step(index).node)
        {
            self.point(sender, node, kind);
            self.weigh(sender, Weight::Chain);
        }
    }

    /// Weighs the latest refusals in the causal past of the violation, one for each wording.
    pub(super) fn weigh_refusals(&mut self, is_about_requests: bool) {
        // Much is refused between the requests of a long run, and little of it concerns them.
        let trace = self.trace;
        if is_about_requests && !trace.details.is_shrunk {
            return;
        }

        let mut wordings = Vec::new();
        for (index, action) in trace.details.narration.actions.iter().rev() {
            let Some(node) = self.step(*index).node else { continue };
            let is_past = *index <= self.end && self.knows(*index);
            if action.kind != ActionKind::Refusal || !is_past || wordings.contains(&&action.words) {
                continue;
            }

            // A node that gives up at a timeout has waited in vain, so show the last message that it has lost.
            if matches!(self.step(*index).cause, TraceCause::Timer { .. }) {
                self.weigh(*index, Weight::Subject);
                self.weigh_last_loss(node, *index);
            } else if self.refuses_main_line(*index) {
                self.weigh(*index, Weight::Role);
            } else {
                continue;
            }

            wordings.push(&action.words);
            if wordings.len() == MAX_REFUSALS {
                return;
            }
        }
    }

    /// Whether a refusal stops a message that leads to the violation, or may be why something has failed to happen.
    /// Most other refusals are those of a rival in an election, which changes nothing.
    fn refuses_main_line(&self, refusal: usize) -> bool {
        let weight = self.sender(refusal).and_then(|(sender, _)| self.weights.get(&sender));
        let is_stall = self.weights.get(&self.acts.of_step(self.end)) != Some(&Weight::Violation);
        is_stall || weight.is_some_and(|weight| *weight <= Weight::Chain)
    }

    /// Weighs the last step in which a node of the counterexample changes persistent state without a write. No correct
    /// step does that.
    pub(super) fn weigh_unwritten_change(&mut self) {
        let is_unwritten = |node: NodeId, index: usize| {
            let step = self.step(index);
            let writes =
                step.effects.iter().any(|effect| matches!(effect, TraceEffect::Write { .. }));
            let is_candidate = index <= self.end && step.cause != TraceCause::Boot && !writes;
            is_candidate
                && variables::changes(self.acts, node, index)
                    .iter()
                    .any(|change| change.is_persistent)
        };

        let mut last = None;
        for node in &self.about {
            let indices =
                self.trace.details.narration.changes(*node).iter().map(|(index, _)| *index);
            last = last
                .max(indices.rev().take(MAX_STEPS_BACK).find(|index| is_unwritten(*node, *index)));
        }
        if let Some(index) = last {
            self.weigh(index, Weight::Subject);
        }
    }

    /// Weighs the last act of a node before this index whose message has not arrived, unless one of its later messages
    /// has.
    fn weigh_last_loss(&mut self, node: NodeId, index: usize) {
        let mut acts = self.before(node, index).take(MAX_STEPS_BACK).map(|act| self.acts.sent(act));
        let last = acts.find(|sent| sent.iter().any(|message| !message.to.is_client()));
        drop(acts);

        if let Some(lost) = last.iter().flatten().find(|message| message.loss.is_some()) {
            self.point(lost.act, lost.to, lost.kind);
            self.weigh(lost.act, Weight::Chain);
        }
    }
}
