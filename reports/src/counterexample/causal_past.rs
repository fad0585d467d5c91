//! The causal past of a violation, and the few steps of it that explain the violation.
//!
//! The past is Lamport's happened-before relation ("Time, Clocks, and the Ordering of Events in a Distributed System",
//! 1978): a step follows the previous step of its node, and the step that sent its message. For each node, the past
//! contains all steps up to a certain one. One number for each node is therefore enough.

mod changes;
mod choice;
mod deciding;
mod faults;
mod ordered;
mod relate;
mod repeated_writes;
mod suspects;

pub(crate) use relate::{facts, involved, is_of, kept_operations, sends};
pub(crate) use repeated_writes::repeated_write;

use super::chain::{self, Reason};
use crate::steps::acts::Acts;
use crate::steps::json_body;
use relate::contradict;
use results::sorted::VecMap;
use results::summary::SeedViolation;
use results::trace::{Trace, TraceCause, TraceEffect, TraceStep};
use results::{Fact, NodeId, Time};
use std::collections::BTreeMap;

/// The maximum number of steps in a counterexample, unless it has many faults.
const MAX_ROWS: usize = 14;
/// How many messages are followed back from an important step.
const MAX_HOPS: usize = 6;
/// How many messages are shown before foreign code wakes up.
const MAX_LAST_MESSAGES: usize = 3;
/// How many restarts with lost files are more important than messages.
const MAX_LOSSES: usize = 2;

/// The steps that explain a violation, and their nodes.
pub(crate) struct RelevantSteps {
    /// The steps in the order of time.
    pub(crate) rows: Vec<Row>,
    /// Nodes by number, then clients.
    pub(crate) columns: Vec<NodeId>,
}

/// An important step.
#[derive(Clone, Debug)]
pub(crate) struct Row {
    /// The index of the step at which it stands in the counterexample.
    pub(crate) step: usize,
    /// The index of the step that received its message or timer.
    pub(crate) origin: usize,
    /// The indices of the steps in which its effects happen. The first one names its act.
    pub(crate) indices: Vec<usize>,
    /// Its cause with all its effects, also those that have waited for a sync.
    pub(crate) whole: TraceStep,
    /// The important message that it sent: the receiver and the kind.
    pub(crate) arrow: Option<(NodeId, String)>,
    /// How often its node has done the same before, without a change and without a row.
    pub(crate) repeats: usize,
    pub(crate) part: Part,
    /// Whether a later restart shows that the node has forgotten what it did here.
    pub(crate) is_undone: bool,
    /// Set in an exact order of events. The counterexample then leaves nothing out.
    pub(crate) event: Option<ordered::Event>,
}

/// Which part of an act matters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    Whole,
    /// Only that the node restarts.
    Restart,
    /// Only the messages that the scenario disturbs.
    DisturbedMessages,
    /// The violation, when a sync releases the effects of earlier rows.
    EndOfSync,
}

impl Row {
    /// The row of an act.
    pub(crate) fn of(acts: &Acts<'_>, act: usize) -> Row {
        Row {
            step: act,
            origin: acts.senders.origin(act),
            indices: acts.indices(act),
            whole: acts.whole(act),
            arrow: None,
            repeats: 0,
            part: Part::Whole,
            is_undone: false,
            event: None,
        }
    }
}

/// Why a step is important. The most important reasons come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    Violation,
    Reason,
    Loss,
    Subject,
    Chain,
    Struck,
    Role,
    Request,
    Receipt,
    Change,
    OtherRole,
    Besides,
}

/// Picks the steps that explain a violation.
pub(crate) fn relevant_steps(trace: &Trace, violation: &SeedViolation) -> RelevantSteps {
    match end_of(trace, violation) {
        Some(end) => {
            let acts = Acts::until(trace, end);
            relevant_acts(&acts, violation, &chain::reasons(&acts, violation))
        }
        None => RelevantSteps { rows: Vec::new(), columns: Vec::new() },
    }
}

/// Returns the steps that explain a violation, from the acts up to it: those of the `reasons`, the faults, and the most
/// important others. The choice knows nothing of planted bugs.
pub(crate) fn relevant_acts(
    acts: &Acts<'_>,
    violation: &SeedViolation,
    reasons: &[Reason],
) -> RelevantSteps {
    let Acts { trace, end, .. } = *acts;
    if let Some(until) = trace.details.ordered_until {
        return ordered::steps(trace, until);
    }

    // Find the causal past: the acts that could influence the violation. Each call below then gives some of them a
    // weight, which decides whether the counterexample shows them.
    let named = &violation.involved.nodes;
    let mut past = Past::new(acts);
    past.look_back(end, named, violation.step.is_some());

    // Weigh what the violation is about.
    let is_own_step = is_own_step(violation, &trace.steps[end]);
    past.weigh_violation(end, is_own_step);

    // If a restart is the violation, only the steps that it undoes matter, and not what the node has done since.
    if is_own_step && past.weigh_undone(end) {
        past.add_needed_columns();
        return past.pick(named, reasons);
    }

    past.weigh_last_promises(named);
    let requests = involved(violation);
    past.weigh_operations(&requests);
    past.weigh_repeated_writes(&violation.involved.numbers, &requests);
    past.weigh_transactions(&violation.involved);
    past.weigh_last_acts(named, is_own_step);
    past.weigh_last_news(named);
    past.weigh_roles(named);

    // Weigh the faults around it, and give their nodes a column.
    past.weigh_faults();
    past.add_needed_columns();
    past.weigh_losses();
    past.weigh_restarts();
    past.weigh_refusals(!requests.is_empty());
    past.weigh_unwritten_change();
    past.weigh_first_violation();
    past.forget_early_roles();

    // In a reduced run, almost everything plays a part, so also weigh harmed messages and changes of state.
    if trace.details.is_shrunk {
        past.weigh_victims();
        past.weigh_retries();
        past.weigh_last_changes(named);
        past.weigh_changes();
    }

    past.pick(named, reasons)
}

/// Whether this step, the last of a counterexample, is the violation. A deadline can pass in the step of any node.
pub(crate) fn is_own_step(violation: &SeedViolation, step: &TraceStep) -> bool {
    let named = &violation.involved.nodes;
    let is_named = named.is_empty() || step.node.is_none_or(|node| named.contains(&node));
    violation.step.is_some() && (is_named || facts(step).next().is_some())
}

/// The step of the violation. If it is not known: the last step before the violation, if possible of a node or client
/// that the violation names.
pub(crate) fn end_of(trace: &Trace, violation: &SeedViolation) -> Option<usize> {
    let steps = &trace.steps;
    if let Some(number) = violation.step {
        let after = steps.partition_point(|step| step.number <= number);
        return after.checked_sub(1);
    }
    let by = violation.at.unwrap_or(Time::NEVER);
    let after = steps.partition_point(|step| step.at <= by);
    let named = &violation.involved.nodes;
    let is_named = |step: &TraceStep| step.node.is_some_and(|node| named.contains(&node));
    steps[..after].iter().rposition(is_named).or(after.checked_sub(1))
}

struct Past<'a> {
    trace: &'a Trace,
    end: usize,
    /// The last step of each node that could influence the violation.
    known: VecMap<NodeId, usize>,
    acts: &'a Acts<'a>,
    /// The keys of both tables are acts.
    weights: BTreeMap<usize, Weight>,
    arrows: VecMap<usize, (NodeId, String)>,
    /// The nodes that the counterexample is about, in the order in which they were found.
    about: Vec<NodeId>,
    /// The acts whose results a restart has lost.
    undone: Vec<usize>,
}

impl<'a> Past<'a> {
    fn new(acts: &'a Acts<'a>) -> Self {
        Past {
            trace: acts.trace,
            end: acts.end,
            known: VecMap::new(),
            acts,
            weights: BTreeMap::new(),
            arrows: VecMap::new(),
            about: Vec::new(),
            undone: Vec::new(),
        }
    }

    fn step(&self, index: usize) -> &'a TraceStep {
        &self.trace.steps[index]
    }

    /// Chooses the message that the row of a step shows, unless it has one.
    fn point(&mut self, index: usize, to: NodeId, kind: &str) {
        self.arrows.entry(self.acts.of_step(index)).or_insert_with(|| (to, kind.to_owned()));
    }

    fn weigh(&mut self, index: usize, weight: Weight) {
        let known = self.weights.entry(self.acts.of_step(index)).or_insert(weight);
        *known = weight.min(*known);
        if weight <= Weight::Chain
            && let Some(node) = self.step(index).node
        {
            self.concerns(node);
        }
    }

    fn concerns(&mut self, node: NodeId) {
        if !self.about.contains(&node) {
            self.about.push(node);
        }
    }

    /// The last step of a node before an index.
    fn before(&self, node: NodeId, index: usize) -> impl Iterator<Item = usize> + '_ {
        self.acts.senders.before(node, index)
    }

    /// Marks all steps that could influence the violation. When the step of the violation is not known, these are the
    /// steps that could influence the nodes that the violation names.
    fn look_back(&mut self, end: usize, named: &[NodeId], is_exact: bool) {
        let ends: Vec<NodeId> = match (is_exact, self.step(end).node) {
            (true, Some(node)) => vec![node],
            (_, node) => named.iter().copied().chain(node).collect(),
        };
        for node in ends {
            let last = self.before(node, end + 1).next();
            if let Some(last) = last {
                self.known.insert(node, last);
            }
        }

        // Walk backwards: a message that a known step has received makes its sender known, too.
        for index in (0..=end).rev() {
            let Some(node) = self.step(index).node else { continue };
            if self.knows(index)
                && let Some(sender) = self.trace.sender(index)
                && let Some(from) = self.step(sender).node
                && from != node
            {
                let last = self.known.entry(from).or_insert(sender);
                *last = sender.max(*last);
            }
        }
    }

    fn knows(&self, index: usize) -> bool {
        let node = self.step(index).node;
        node.and_then(|node| self.known.get(&node)).is_some_and(|last| index <= *last)
    }

    /// The act that sent the message of a step, and the kind of message. None when there was no message.
    fn sender(&self, index: usize) -> Option<(usize, &'static str)> {
        let (step, kind) = self.acts.senders.sender(index)?;
        Some((self.acts.received(index).map_or(step, |sent| sent.act), kind))
    }

    /// The step whose work a step continues.
    fn origin(&self, index: usize) -> usize {
        self.acts.senders.origin(index)
    }

    /// Follows messages and timers back from an important step.
    fn chain(&mut self, mut index: usize, weight: Weight) {
        self.weigh(index, weight);

        for _ in 0..MAX_HOPS {
            let origin = self.origin(index);
            if let (Some((sender, kind)), Some(to)) = (self.sender(origin), self.step(index).node) {
                self.point(sender, to, kind);
                index = sender;
            } else if let Some(setter) =
                self.acts.timer_setter(origin).filter(|act| self.starts_wait(*act))
            {
                index = setter;
            } else {
                return self.last_messages(origin);
            }
            self.weigh(index, Weight::Chain);
        }
    }

    /// Foreign code that wakes up may work on any of its last messages.
    fn last_messages(&mut self, index: usize) {
        let Some(node) = self.step(index).node.filter(|_| self.acts.is_wake_up(index)) else {
            return;
        };

        let received = self.before(node, index).filter_map(|earlier| self.sender(earlier));
        for (sender, kind) in Vec::from_iter(received.take(MAX_LAST_MESSAGES)) {
            self.point(sender, node, kind);
            self.weigh(sender, Weight::Role);
        }
    }

    /// Whether an act sets a timer for new work. A heartbeat only renews one that has been running.
    fn starts_wait(&self, act: usize) -> bool {
        let step = self.step(act);
        let Some(node) = step.node.filter(|_| step.cause != TraceCause::Boot) else { return false };
        let timers = self.trace.details.timers_of(act);
        let is_same =
            |name: &String| timers.iter().any(|(_, own, length)| own == name && length.is_some());

        for earlier in self.before(node, act + 1) {
            let changes = self.trace.details.timers_of(earlier).iter();
            match (
                changes.rev().find(|(_, name, _)| earlier < act && is_same(name)),
                &self.step(earlier).cause,
            ) {
                (Some((.., length)), _) => return length.is_none() || facts(step).next().is_some(),
                (_, TraceCause::Timer { text }) if is_same(text) => return earlier < act,
                (_, TraceCause::Boot) => break,
                _ => {}
            }
        }
        true
    }

    fn weigh_violation(&mut self, end: usize, is_exact: bool) {
        if let TraceCause::Fault { hit, .. } = &self.step(end).cause {
            self.about.extend(hit);
        }
        if !is_exact {
            return self.chain(end, Weight::Chain);
        }

        // One sync can release the effects of several acts, and each that has changed the node may be the violation.
        self.chain(end, Weight::Violation);
        for act in self.acts.senders.origins(end) {
            if self.is_change(*act) {
                self.weigh(*act, Weight::Chain);
            }
        }

        for rival in self.rivals(end) {
            self.chain(rival, Weight::Chain);
            self.weigh_votes(rival);
        }
        self.weigh_votes(end);
    }

    /// Earlier steps with a fact that contradicts a fact of this step.
    fn rivals(&self, end: usize) -> Vec<usize> {
        let mut found = Vec::new();
        let step = self.step(end);
        for fact in facts(step) {
            let contradicts = |index: &usize| {
                let other = self.step(*index);
                let is_other = other.node != step.node;
                facts(other).any(|earlier| contradict(earlier, fact, is_other))
            };
            let rival = match fact {
                Fact::Decides { .. } => (0..end).find(contradicts),
                _ => (0..end).rev().find(contradicts),
            };
            found.extend(rival.filter(|rival| !found.contains(rival)));
        }
        found
    }

    /// Weighs the steps in which the requests of the violation start and end, and those in which nodes answer them.
    fn weigh_operations(&mut self, requests: &[String]) {
        if requests.is_empty() {
            return;
        }

        // Of a large conflict, keep only the first request. All would leave no room for the faults.
        let requests = if requests.len() > MAX_ROWS { &requests[..1] } else { requests };

        let mut answering = Vec::new();
        for index in 0..=self.end {
            let step = self.step(index);

            // Find out whether the step starts or ends one of the requests, and point its arrow at such a message.
            let is_named = |text: &str| requests.iter().any(|request| is_of(text, request));
            let mut client_acts = false;
            let mut messages = Vec::new();
            for effect in &step.effects {
                match effect {
                    TraceEffect::Invoke { text } | TraceEffect::Return { text, .. } => {
                        client_acts |= is_named(text)
                    }
                    TraceEffect::Ask { to, text } if is_named(text) => {
                        messages.push((*to, "request"))
                    }
                    TraceEffect::Reply { client, text } if is_named(text) => {
                        messages.push((*client, "answer"))
                    }
                    _ => {}
                }
            }
            if let Some(&(to, kind)) = messages.first() {
                self.point(index, to, kind);
            }
            let replies = !messages.is_empty() && step.node.is_some_and(|node| !node.is_client());

            // The start and the end of a request weigh most, then an answer, and a refusal least.
            if client_acts {
                self.weigh(index, Weight::Chain);
                self.reply_to_library(index);
            } else if replies && self.trace.details.refusals.contains(&index) {
                self.weigh(index, Weight::Besides);
            } else if replies {
                self.weigh(index, Weight::Struck);
                self.message_to_program(index);
                answering.extend(step.node);
            }
        }

        // Add the answering nodes to a counterexample about clients alone, or it would show no crash and no lost write.
        if self.about.iter().all(|node| node.is_client()) {
            for node in answering {
                self.concerns(node);
            }
        }
    }

    /// The message that made a program answer at this index, such as the answer of a service. A program claims no
    /// facts, so nothing else shows where its answer comes from.
    fn message_to_program(&mut self, index: usize) {
        let TraceStep { node: Some(node), cause: TraceCause::Message { text, .. }, .. } =
            self.step(index)
        else {
            return;
        };
        if let Some((sender, kind)) =
            self.sender(index).filter(|_| json_body::fields(text).is_some())
        {
            self.point(sender, *node, kind);
            self.weigh(sender, Weight::Request);
        }
    }

    /// The message from which a client library has made the result at this index.
    fn reply_to_library(&mut self, index: usize) {
        let origin = self.origin(index);
        if origin != index
            && let (Some((sender, kind)), Some(client)) =
                (self.sender(origin), self.step(index).node)
        {
            self.point(sender, client, kind);
            self.weigh(sender, Weight::Request);
            self.step(sender).node.into_iter().for_each(|node| self.concerns(node));
        }
    }

    /// The last restarts at which nodes missed some of their files.
    fn weigh_losses(&mut self) {
        let has_lost = |index: &usize| {
            let step = self.step(*index);
            step.effects.iter().any(|effect| matches!(effect, TraceEffect::File { lost: true, .. }))
                && step.node.is_some_and(|node| self.about.contains(&node))
        };
        let indices: Vec<usize> = (0..=self.end).rev().filter(has_lost).take(MAX_LOSSES).collect();
        indices.into_iter().for_each(|index| self.weigh(index, Weight::Loss));
    }

    /// Elections and other changes of roles that could influence the violation.
    fn weigh_roles(&mut self, named: &[NodeId]) {
        for node in named {
            self.concerns(*node);
        }

        for index in 0..=self.end {
            let step = self.step(index);
            let Some(node) = step.node else { continue };
            let is_about = self.about.contains(&node);
            if !self.knows(index) && !is_about {
                continue;
            }

            let weight = facts(step).filter_map(|fact| match fact {
                Fact::Campaigns { .. } | Fact::Leads { .. } if is_about => Some(Weight::Role),
                Fact::Campaigns { .. } | Fact::Leads { .. } => Some(Weight::OtherRole),
                Fact::Truncates { .. } | Fact::Installs { .. } | Fact::Transfers { .. } => {
                    Some(Weight::OtherRole)
                }
                Fact::Follows { .. } if is_about => Some(Weight::Besides),
                _ => None,
            });
            if let Some(weight) = weight.min() {
                self.weigh(index, weight);
            }
        }
    }

    /// Leaves out the elections before the first fault. The line of the fault says which node was the leader.
    fn forget_early_roles(&mut self) {
        let first = self.weights.iter().find(|(_, weight)| **weight <= Weight::Struck);
        let Some(first) = first.map(|(index, _)| *index) else { return };
        for (_, weight) in self.weights.range_mut(..first) {
            *weight = Weight::Besides;
        }
    }
}
