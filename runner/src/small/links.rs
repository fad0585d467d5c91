//! How the steps of a trace are linked: by messages, and by effects that waited for a sync.

use super::split_id;
use sim_core::NodeId;
use sim_core::trace::{Trace, TraceCause, TraceEffect};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// The kinds of message from and to clients.
pub(super) const REQUEST: &str = "request";
pub(super) const ANSWER: &str = "answer";
pub(super) const REFUSAL: &str = "refusal";

/// A message to one receiver.
pub(super) struct Message<'a> {
    /// The indices of the steps that sent and received it, and of its effect in the first one.
    pub sent: usize,
    pub received: Option<usize>,
    pub effect: usize,
    pub from: NodeId,
    pub to: NodeId,
    pub kind: &'static str,
    pub text: &'a str,
    /// Whether its sender was Byzantine, and it never reached the network.
    pub is_withheld: bool,
    /// Whether the network has dropped it. Other messages can still be on their way at the end.
    pub is_lost: bool,
}

impl Message<'_> {
    pub(crate) fn is_with_client(&self) -> bool {
        self.from.is_client() || self.to.is_client()
    }
}

#[derive(Default)]
pub(super) struct Links<'a> {
    pub messages: Vec<Message<'a>>,
    /// By step: the messages that it sent, and the one that it received.
    pub sent: Vec<Range<usize>>,
    pub received: Vec<Option<usize>>,
    /// For the end of a sync: the step that requested each of its effects.
    origins: BTreeMap<usize, Vec<usize>>,
}

impl<'a> Links<'a> {
    pub(crate) fn of(trace: &'a Trace, nodes: u32) -> Links<'a> {
        let mut links = Links { origins: trace.origins(), ..Links::default() };
        for index in 0..trace.steps.len() {
            let message = links.find_received(trace, index);
            if let Some(message) = message {
                links.messages[message].received.get_or_insert(index);
            }
            links.received.push(message);
            links.add_sent(trace, index, nodes);
        }
        links.mark_missing(trace);
        links
    }

    /// The step that requested an effect: its own, or an earlier one if the effect waited for a sync.
    pub(crate) fn origin(&self, step: usize, effect: usize) -> usize {
        self.origins.get(&step).and_then(|all| all.get(effect).copied()).unwrap_or(step)
    }

    /// Adds the messages that the step at the index `sent` sends, with requests and answers.
    fn add_sent(&mut self, trace: &'a Trace, sent: usize, nodes: u32) {
        let step = &trace.steps[sent];
        let first = self.messages.len();
        let from = step.node.unwrap_or_default();
        for (effect, traced) in step.effects.iter().enumerate() {
            let mut add = |to, kind, text| {
                self.messages.push(Message {
                    sent,
                    received: None,
                    effect,
                    from,
                    to,
                    kind,
                    text,
                    is_withheld: false,
                    is_lost: false,
                });
            };

            // A message without a receiver goes to all other nodes.
            match traced {
                TraceEffect::Send { to: Some(to), kind, text } => add(*to, *kind, text),
                TraceEffect::Send { to: None, kind, text } => {
                    for to in (0..nodes).map(NodeId).filter(|to| *to != from) {
                        add(to, kind, text);
                    }
                }
                TraceEffect::Ask { to, text } => add(*to, REQUEST, text),
                TraceEffect::Reply { client, text } if !client.names_a_leader() => {
                    let (_, answer) = split_id(text);
                    let refuses =
                        trace.details.refusals.contains(&sent) && answer.starts_with("refused");
                    add(*client, if refuses { REFUSAL } else { ANSWER }, text);
                }
                _ => {}
            }
        }

        self.sent.push(first..self.messages.len());
    }

    fn find_received(&self, trace: &Trace, position: usize) -> Option<usize> {
        let step = &trace.steps[position];
        let (from, kind, text) = match &step.cause {
            TraceCause::Message { from, kind, text } => (*from, *kind, text),
            TraceCause::Request { client, text } => (*client, REQUEST, text),
            TraceCause::Answer { from, text } => (*from, ANSWER, text),
            _ => return None,
        };

        let to = step.node?;
        let is_on_link =
            |index: &usize| (self.messages[*index].from, self.messages[*index].to) == (from, to);
        let is_same = |message: &Message<'_>| {
            message.text == text || to.is_client() && split_id(message.text).0 == text
        };

        // Take the most similar message of the sending step. A copy was received before, and a Byzantine sender can
        // change the text.
        let distance = |index: &usize| {
            let message = &self.messages[*index];
            (!is_same(message), message.kind != kind, message.received.is_some())
        };
        self.sent[trace.sender(position)?].clone().filter(is_on_link).min_by_key(distance)
    }

    fn mark_missing(&mut self, trace: &Trace) {
        let lost =
            BTreeSet::from_iter(trace.lost.iter().map(|loss| (trace.maker(loss.event), loss.to)));
        // Later messages may still have been on their way when the run ended.
        let last =
            self.messages.iter().rposition(|message| message.received.is_some()).unwrap_or(0);

        let mut byzantine_nodes: Vec<NodeId> = Vec::new();
        for (step, sent) in trace.steps.iter().zip(&self.sent) {
            if let TraceCause::Fault { kind, hit, .. } = &step.cause
                && kind.is_byzantine()
            {
                byzantine_nodes.extend(hit);
            }
            let may_withhold =
                sent.start < last && step.node.is_some_and(|node| byzantine_nodes.contains(&node));
            for message in
                self.messages[sent.clone()].iter_mut().filter(|message| message.received.is_none())
            {
                message.is_lost = lost.contains(&(Some(message.sent), message.to));
                message.is_withheld = may_withhold && !message.is_lost;
            }
        }
    }
}
