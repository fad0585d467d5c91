//! All that the programs have logged, sent or been given, in one list.

use crate::counterexample::server_timeline::{is_event, lines_of_servers, shape};
use crate::words::{count, cut, join};
use results::trace::Trace;
use results::trace::programs::{Fate, Message, Quote, Subject};
use results::{CompactSort, NodeId, Span, Time, logs};

/// The most characters of a log line, and of a message.
const MAX_LINE: usize = 170;
const MAX_MESSAGE: usize = 130;
/// A program that sends the same bytes to several nodes needs at most this time for it.
const BROADCAST: Span = Span::millis(50);
/// The number of earlier messages among which a broadcast is continued.
const RECENT: usize = 32;
/// A message that takes longer is late, or is lost if it has not arrived.
const TRIP: Span = Span::millis(300);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Typed,
    Line,
    Message,
    /// A `connect` that has failed.
    Connect,
}

#[derive(Clone)]
pub(super) struct Item {
    pub at: Time,
    /// The node that has written or sent it, or into which it was typed.
    pub node: NodeId,
    pub kind: Kind,
    pub text: String,
    /// Items with the same shape come from the same code.
    pub shape: String,
    pub receivers: Vec<Receiver>,
    /// Whether a fact about the subject was read from it, or one about a leader.
    pub is_fact: bool,
    pub is_of_leader: bool,
    /// Whether the counterexample must show it.
    pub is_key: bool,
    /// Whether it names the subject, and whether it names another one of that kind.
    pub is_named: bool,
    pub names_other: bool,
    /// Whether the counterexample lists it among what its node keeps doing.
    pub is_routine: bool,
    /// Whether it is among the last things that a node has sent or received before it fell silent.
    pub is_last: bool,
    /// Whether it is an example for items with other numbers.
    pub has_variants: bool,
    /// How often it occurs in a row, and until when.
    pub repeats: Option<(u64, Time)>,
}

#[derive(Clone, Copy)]
pub(super) struct Receiver {
    pub node: NodeId,
    pub fate: Fate,
    /// Whether it has had the time to arrive, but has not.
    pub is_lost: bool,
}

impl Item {
    pub(crate) fn new(at: Time, node: NodeId, kind: Kind, text: &str) -> Item {
        Item {
            at,
            node,
            kind,
            text: text.to_owned(),
            shape: shape(text),
            receivers: Vec::new(),
            is_fact: false,
            is_of_leader: false,
            is_key: false,
            is_named: false,
            names_other: false,
            is_routine: false,
            is_last: false,
            has_variants: false,
            repeats: None,
        }
    }

    /// When it has reached this node.
    pub(crate) fn arrival(&self, node: NodeId) -> Option<Time> {
        match self.receivers.iter().find(|receiver| receiver.node == node)?.fate {
            Fate::Arrived(at) => Some(at),
            _ => None,
        }
    }

    pub(crate) fn receivers_in_words(&self) -> String {
        let mut nodes = Vec::from_iter(self.receivers.iter().map(|receiver| receiver.node));
        nodes.compact_sort_by(Ord::cmp);
        Vec::from_iter(nodes.iter().map(NodeId::to_string)).join(", ")
    }

    fn short_text(&self) -> String {
        cut(&self.text, if self.kind == Kind::Message { MAX_MESSAGE } else { MAX_LINE })
    }

    /// What has gone wrong on its way, in words.
    fn mishaps(&self) -> Vec<String> {
        let lost = self.receivers.iter().filter(|receiver| receiver.is_lost);
        let lost = Vec::from_iter(lost.map(|receiver| receiver.node.to_string()));
        if self.kind == Kind::Connect {
            let is_refused = self.receivers.iter().any(|receiver| receiver.fate == Fate::Refused);
            return vec![if is_refused { "refused" } else { "no answer" }.into()];
        }

        let mut all = Vec::new();
        if !lost.is_empty() {
            all.push(format!("never reaches {}", join(&lost)));
        }
        for Receiver { node, fate, .. } in &self.receivers {
            if let Fate::Arrived(at) = fate
                && at.since(self.at) > TRIP
            {
                all.push(format!("reaches {node} at {}", at.short()));
            }
        }
        all
    }

    /// Its row in the timeline. `who` is its node, and the others that have logged the same.
    pub(crate) fn row(&self, who: &str) -> String {
        let text = self.short_text();
        let mut row = match self.kind {
            Kind::Typed => format!("typed into {who}: {text}"),
            Kind::Line => format!("{who} | {text}"),
            Kind::Message => format!("{who} → {}: {text}", self.receivers_in_words()),
            Kind::Connect => format!("{who} connects to {}", self.receivers_in_words()),
        };

        let mut notes = self.mishaps();
        notes.extend(
            self.repeats.map(|(n, until)| format!("{} times until {}", count(n), until.short())),
        );
        notes.extend(self.has_variants.then(|| "the numbers vary".to_owned()));
        if !notes.is_empty() {
            row += &format!(" [{}]", notes.join("; "));
        }
        row
    }
}

/// The items of the whole run, in the order of time. `end` is the time of the violation.
pub(super) fn all(trace: &Trace, subject: &Subject, end: Time) -> Vec<Item> {
    let programs = &trace.details.programs;
    let typed =
        programs.typed.iter().map(|(at, node, text)| Item::new(*at, *node, Kind::Typed, text));
    let mut items = Vec::from_iter(typed);

    let mut lines = Vec::new();
    for (at, node, text) in lines_of_servers(trace, trace.steps.len()) {
        if is_event(&text) {
            lines.push(Item::new(at, node, Kind::Line, &text));
        }
    }
    for quote in subject.facts.iter().filter(|quote| quote.0 <= end) {
        mark_line(&mut lines, quote, &|line| line.is_fact = true);
    }
    for quote in subject.leaders.iter().filter(|quote| quote.0 <= end) {
        mark_line(&mut lines, quote, &|line| line.is_of_leader = true);
    }
    items.append(&mut lines);

    let last_step = trace.steps.last().map_or(end, |step| step.at);
    items.extend(messages(&programs.messages, last_step));
    items.compact_sort_by_key(|item| item.at);
    items
}

/// Marks the lines with this quote. It adds one if there is none, because a fact can also come from another file.
fn mark_line(lines: &mut Vec<Item>, (at, node, text): &Quote, mark: &dyn Fn(&mut Item)) {
    let text = logs::message(text).replace(char::is_control, " ");
    let is_it = |line: &Item| line.node == *node && line.text == text;
    let from = lines.partition_point(|line| line.at < *at);
    let mut to = lines.partition_point(|line| line.at <= *at);
    if !lines[from..to].iter().any(is_it) {
        lines.insert(to, Item::new(*at, *node, Kind::Line, &text));
        to += 1;
    }
    lines[from..to].iter_mut().filter(|line| is_it(line)).for_each(mark);
}

/// The same bytes to several nodes are one item.
fn messages(all: &[Message], last_step: Time) -> Vec<Item> {
    let mut items = Vec::<Item>::new();
    for Message { at, from, to, text, fate, .. } in all {
        let is_lost = *fate == Fate::Missing && last_step.since(*at) > TRIP;
        let receiver = Receiver { node: *to, fate: *fate, is_lost };
        if text.is_none() && *fate == Fate::Missing && !is_lost {
            continue;
        }

        // A program that has waited for an answer in between has not sent them at once.
        let arrivals = items.iter().rev().take(RECENT).filter_map(|item| item.arrival(*from));
        let last_arrival = arrivals.filter(|arrival| arrival <= at).max();
        let is_same = |item: &&mut Item| {
            item.node == *from
                && last_arrival <= Some(item.at)
                && text.as_ref() == Some(&item.text)
                && at.since(item.at) <= BROADCAST
                && !to.is_client()
                && item.receivers.iter().all(|other| other.node != *to && !other.node.is_client())
        };
        if let Some(broadcast) = items.iter_mut().rev().take(RECENT).find(is_same) {
            broadcast.receivers.push(receiver);
            continue;
        }

        let mut item = match text {
            Some(text) => Item::new(*at, *from, Kind::Message, text),
            None => Item { shape: to.to_string(), ..Item::new(*at, *from, Kind::Connect, "") },
        };
        item.receivers.push(receiver);
        items.push(item);
    }
    items
}
