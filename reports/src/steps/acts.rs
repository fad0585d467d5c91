//! What a node does in reaction to one event, and what becomes of the messages that it sends.
//!
//! Effects that wait for a sync appear in a later step of the trace, mixed with those of other steps. An *act* gives
//! them back to the step that requested them. It has the place of that step.

use crate::steps::senders::Senders;
use results::NodeId;
use results::fault::Trouble;
use results::trace::{Trace, TraceCause, TraceEffect, TraceLost, TraceStep};

/// The kinds of message from and to clients.
pub(crate) const REQUEST: &str = "request";
pub(crate) const ANSWER: &str = "answer";

/// The acts of a run, up to one of its steps.
pub(crate) struct Acts<'a> {
    pub trace: &'a Trace,
    pub senders: Senders<'a>,
    /// The index of the last step.
    pub end: usize,
    /// By act: the effects that have waited for a sync, as the indices of their step and of the effect in it.
    released: Vec<Vec<(usize, usize)>>,
    /// By sending step: the steps that receive its messages, and the messages that are lost.
    receipts: Vec<Vec<usize>>,
    losses: Vec<Vec<&'a TraceLost>>,
}

/// A message to one receiver.
#[derive(Clone, Debug)]
pub(crate) struct Delivery<'a> {
    /// The act that sent it, and the index of the step in which it left its node.
    pub act: usize,
    pub index: usize,
    pub to: NodeId,
    pub kind: &'static str,
    pub text: &'a str,
    /// The indices of the steps that receive it or a copy. They can lie after the last step.
    pub receipts: Vec<usize>,
    pub loss: Option<&'a TraceLost>,
    /// What the network did to it.
    pub troubles: &'a [Trouble],
    /// Whether the scenario names this message.
    pub is_listed: bool,
    /// The first step that receives something else in its place, from a Byzantine sender.
    pub forged: Option<usize>,
}

impl<'a> Acts<'a> {
    /// Indexes the effects, the receipts and the losses of the acts up to the step at `end`.
    pub(crate) fn until(trace: &'a Trace, end: usize) -> Acts<'a> {
        let senders = Senders::of(trace, end + 1);

        let mut released = vec![Vec::new(); trace.steps.len()];
        for index in 0..=end {
            for (effect, origin) in senders.origins(index).iter().enumerate() {
                released[*origin].push((index, effect));
            }
        }

        let mut receipts = vec![Vec::new(); trace.steps.len()];
        for index in 0..trace.steps.len() {
            if let Some(sender) = trace.sender(index).filter(|sender| *sender <= end) {
                receipts[sender].push(index);
            }
        }

        let mut losses = vec![Vec::new(); trace.steps.len()];
        for lost in &trace.lost {
            if let Some(sender) = sending_step(trace, lost.event) {
                losses[sender].push(lost);
            }
        }

        Acts { trace, senders, end, released, receipts, losses }
    }

    /// The main act of the step at this index. Foreign code does not say what waits for a sync, so each of its steps
    /// is an act.
    pub(crate) fn of_step(&self, index: usize) -> usize {
        if self.senders.origins(index).is_empty() { index } else { self.senders.origin(index) }
    }

    /// The act that has requested the effect at this position of a step, or else the step's main act.
    pub(crate) fn of_effect(&self, index: usize, position: Option<usize>) -> usize {
        let origin = position.and_then(|position| self.senders.origins(index).get(position));
        origin.copied().unwrap_or_else(|| self.of_step(index))
    }

    /// The indices of the steps in which the effects of an act happen.
    pub(crate) fn indices(&self, act: usize) -> Vec<usize> {
        let mut indices = vec![act];
        indices.extend(self.released[act].iter().map(|(index, _)| *index));
        indices.dedup();
        indices
    }

    /// An act as one step, with all its effects.
    pub(crate) fn whole(&self, act: usize) -> TraceStep {
        let mut whole = self.trace.steps[act].clone();
        whole.cause = self.trace.steps[self.senders.origin(act)].cause.clone();

        for (index, effect) in &self.released[act] {
            whole.effects.extend(self.trace.steps[*index].effects.get(*effect).cloned());
        }
        whole
    }

    /// The messages that an act has sent.
    pub(crate) fn sent(&self, act: usize) -> Vec<Delivery<'a>> {
        let mut all = Vec::new();
        for index in self.indices(act) {
            all.extend(self.sent_in_step(index).into_iter().filter(|sent| sent.act == act));
        }
        all
    }

    /// The message that has caused an act.
    pub(crate) fn received(&self, act: usize) -> Option<Delivery<'a>> {
        let index = self.senders.origin(act);
        let sender = self.trace.sender(index)?;
        self.sent_in_step(sender).into_iter().find(|sent| sent.receipts.contains(&index))
    }

    /// The messages that the scenario disturbs one by one.
    pub(crate) fn listed(&self) -> Vec<Delivery<'a>> {
        let events = self.trace.details.listed_troubles.iter();
        let mut indices =
            Vec::from_iter(events.filter_map(|(event, _)| sending_step(self.trace, *event)));
        indices.retain(|index| *index <= self.end);
        indices.dedup();

        let all = indices.into_iter().flat_map(|index| self.sent_in_step(index));
        all.filter(|sent| sent.is_listed).collect()
    }

    /// The act that has set the timer which causes this act.
    pub(crate) fn timer_setter(&self, act: usize) -> Option<usize> {
        let step = &self.trace.steps[act];
        let TraceCause::Timer { text } = &step.cause else { return None };

        self.senders.before(step.node?, act).find(|earlier| {
            self.trace.details.timers_of(*earlier).iter().any(|(_, name, _)| name == text)
        })
    }

    /// Whether foreign code continues in this step. Its adapter has one timer for timeouts, threads and work in
    /// progress, so the real cause is not known.
    pub(crate) fn is_wake_up(&self, index: usize) -> bool {
        let TraceCause::Timer { text } = &self.trace.steps[index].cause else { return false };
        self.trace.details.causes.is_none() && text.eq_ignore_ascii_case("wake")
    }

    /// The node from which the step at this index has a message.
    pub(crate) fn peer(&self, index: usize) -> Option<NodeId> {
        match self.trace.steps[index].cause {
            TraceCause::Message { from, .. } => Some(from),
            _ => None,
        }
    }

    /// The state of a node before the step at this index.
    pub(crate) fn state_before(&self, node: NodeId, index: usize) -> Option<&'a str> {
        self.senders.before(node, index).find_map(|step| self.trace.steps[step].state.as_deref())
    }

    /// Returns the messages that leave a node in the step at this index, with what has become of each.
    pub(crate) fn sent_in_step(&self, index: usize) -> Vec<Delivery<'a>> {
        let mut all = self.messages(index);

        // Assign each receipt to an equal message. If there is none, a Byzantine sender has changed the message.
        let mut changed = Vec::new();
        for &receipt in &self.receipts[index] {
            let step = &self.trace.steps[receipt];
            let same = all.iter_mut().filter(|sent| sent.arrives_in(step));
            match same.min_by_key(|sent| sent.receipts.len()) {
                Some(sent) => {
                    sent.receipts.push(receipt);
                    self.add_troubles(sent, step.event);
                }
                None => changed.push(receipt),
            }
        }

        for receipt in changed {
            self.assign_changed_receipt(&mut all, receipt);
        }

        // A loss belongs to the first message on its link that is still missing.
        for &lost in &self.losses[index] {
            if let Some(sent) = all.iter_mut().find(|sent| sent.to == lost.to && sent.is_missing())
            {
                sent.loss = Some(lost);
                self.add_troubles(sent, lost.event);
            }
        }

        // Mark the delayed messages that are still on their way when the run ends.
        for &(event, to) in &self.trace.details.listed_troubles {
            let is_sent_here = sending_step(self.trace, event) == Some(index);
            let is_marked = all.iter().any(|sent| sent.to == to && sent.is_listed);
            if !is_sent_here || is_marked {
                continue;
            }
            if let Some(sent) = all.iter_mut().find(|sent| sent.to == to && sent.is_missing()) {
                self.add_troubles(sent, event);
            }
        }
        all
    }

    /// Assigns a changed message to the most similar one on its link: of the same kind, with the fewest receipts.
    fn assign_changed_receipt(&self, all: &mut [Delivery<'a>], receipt: usize) {
        let step = &self.trace.steps[receipt];
        let kind = match step.cause {
            TraceCause::Message { kind, .. } => Some(kind),
            _ => None,
        };
        let on_link = all.iter_mut().filter(|sent| Some(sent.to) == step.node);
        let nearest = on_link.min_by_key(|sent| (Some(sent.kind) != kind, sent.receipts.len()));
        let Some(sent) = nearest else { return };

        sent.receipts.push(receipt);
        if kind.is_some() && sent.forged.is_none() {
            sent.forged = Some(receipt);
        }
        self.add_troubles(sent, step.event);
    }

    /// Returns the messages of a step, before anything is known of their way.
    fn messages(&self, index: usize) -> Vec<Delivery<'a>> {
        let step = &self.trace.steps[index];
        let peers = || self.senders.nodes().filter(|node| Some(*node) != step.node).collect();

        let mut all = Vec::new();
        for (number, effect) in step.effects.iter().enumerate() {
            // A message without a receiver goes to all other nodes.
            let (receivers, kind, text) = match effect {
                TraceEffect::Send { to: None, kind, text } => (peers(), *kind, text),
                TraceEffect::Send { to: Some(to), kind, text } => (vec![*to], *kind, text),
                TraceEffect::Ask { to, text } => (vec![*to], REQUEST, text),
                TraceEffect::Reply { client, text } if !client.names_a_leader() => {
                    (vec![*client], ANSWER, text)
                }
                _ => continue,
            };

            // An effect that has waited for a sync belongs to the act that requested it.
            let act = self.senders.origins(index).get(number).copied().unwrap_or(index);
            all.extend(receivers.into_iter().map(|to| Delivery {
                act,
                index,
                to,
                kind,
                text,
                receipts: Vec::new(),
                loss: None,
                troubles: &[],
                is_listed: false,
                forged: None,
            }));
        }
        all
    }

    fn add_troubles(&self, sent: &mut Delivery<'a>, event: u64) {
        let details = &self.trace.details;

        // The copy of a message is the event before it, and can be the only one that arrives.
        let has_copy =
            |event| details.troubles.get(&event).is_some_and(|all| all.iter().any(is_copy));
        let event = if has_copy(event + 1) { event + 1 } else { event };

        if let Some(troubles) = details.troubles.get(&event) {
            sent.troubles = troubles;
            sent.is_listed |= details.listed_troubles.contains(&(event, sent.to));
        }
    }
}

impl Delivery<'_> {
    /// The word for its kind. A trace calls a response to a client an answer.
    pub(crate) fn name(&self) -> &'static str {
        if self.kind == ANSWER && self.to.is_client() { "response" } else { self.kind }
    }

    /// Whether it has neither arrived nor been lost.
    pub(crate) fn is_missing(&self) -> bool {
        self.receipts.is_empty() && self.loss.is_none()
    }

    /// Whether a step receives exactly this message.
    pub(crate) fn arrives_in(&self, step: &TraceStep) -> bool {
        let is_same = match &step.cause {
            TraceCause::Message { kind, text, .. } => *kind == self.kind && text == self.text,
            TraceCause::Request { text, .. } => text == self.text,
            // The client's step has only the name of the request.
            TraceCause::Answer { text, .. } => self.text.split(' ').next() == Some(text),
            _ => false,
        };
        is_same && step.node == Some(self.to)
    }
}

/// Whether the network delivers a message twice.
pub(crate) fn is_copy(trouble: &Trouble) -> bool {
    matches!(trouble, Trouble::Again(_) | Trouble::Stale(_))
}

/// The step that sent the message of an event. A fault that the same step has caused can stand between them.
fn sending_step(trace: &Trace, event: u64) -> Option<usize> {
    trace.steps[..=trace.maker(event)?].iter().rposition(|step| step.node.is_some())
}
