//! The messages in a caption and in its diagram: what a node gets, what it sends, and what happens on the way.

use super::{Captions, Clause, Need, QUOTED};
use crate::steps::acts::{ANSWER, Delivery, REQUEST, is_copy};
use crate::steps::json_body;
use crate::steps::sentences::{in_brackets, names, quote, quote_with_id};
use crate::story::causal_past::Row;
use crate::words::{brief, cut, join};
use results::fault::Trouble;
use results::trace::{TraceCause, TraceEffect};
use results::{NodeId, Span};
use serde::Serialize;

/// More receivers are only counted.
const NAMED: usize = 3;
/// The maximum length of the content of a message.
const CONTENT: usize = 76;
/// A message that was sent less than this time before the end of the run may still be on its way.
const OVERDUE: Span = Span::millis(400);

/// A message in a diagram.
#[derive(Clone, Debug)]
pub(crate) struct Arrow {
    pub from: NodeId,
    pub to: NodeId,
    pub kind: &'static str,
    pub fate: Fate,
}

/// What happens to a message on its way.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Fate {
    Arrives,
    Lost,
    Late,
    Twice,
    Changed,
}

impl Captions<'_> {
    /// Returns the message that has caused a row. Its content stands here, unless an earlier caption has quoted it.
    pub(super) fn receipt(&self, node: NodeId, row: &Row) -> Option<String> {
        let step = &self.acts.trace.steps[row.origin];
        let sent = self.acts.received(row.places[0]);

        // Say what the network or a Byzantine sender has done to the message: "gets n2's late vote".
        let how = match &sent {
            Some(sent) if sent.forged.is_some() && !sent.arrives_in(step) => "false ",
            Some(sent) if sent.receipts[0] != row.origin => "duplicated ",
            Some(sent) if delay(sent).is_some() => "late ",
            _ => "",
        };

        Some(match &step.cause {
            TraceCause::Message { from, kind, text } => {
                let whose = if *from == node { "its own".to_owned() } else { format!("{from}'s") };
                let is_last = row.step == self.acts.end;
                let omits_content = self.is_quoted(*from, kind, text) && how.is_empty() && !is_last;
                if omits_content {
                    format!("gets {whose} {kind}")
                } else {
                    format!("gets {whose} {how}{kind}{}", content(kind, text))
                }
            }
            TraceCause::Request { text, .. } => {
                format!("gets {how}request {}", quote_with_id(text))
            }
            TraceCause::Answer { from, text } => {
                format!(
                    "gets {from}'s {how}response ({})",
                    quote_with_id(sent.map_or(text, |sent| sent.text))
                )
            }
            _ => return None,
        })
    }

    /// Whether a reader knows this message by its sender and its kind: it is the last quoted one, or the only such one.
    fn is_quoted(&self, from: NodeId, kind: &str, text: &str) -> bool {
        let is_alike =
            |(sender, known, _): &&(NodeId, &str, String)| *sender == from && *known == kind;
        let alike = Vec::from_iter(self.quoted.iter().filter(is_alike));

        self.quoted.last().is_some_and(|last| is_alike(&last) && last.2 == text)
            || !alike.is_empty() && alike.iter().all(|(.., known)| known == text)
    }

    /// The caption and the arrows of a row that has only the messages which the scenario disturbs.
    pub(super) fn disturbed(&self, node: NodeId, row: &Row) -> (String, Vec<Arrow>) {
        let mut parts = Vec::new();
        let mut arrows = Vec::new();
        for sent in self.acts.sent(row.places[0]).into_iter().filter(|sent| sent.is_listed) {
            let Delivery { to, kind, .. } = sent;
            parts.push(format!("{kind} to {to} [{}]", self.trouble(&sent).unwrap_or_default()));
            arrows.push(Arrow { from: node, to, kind, fate: self.fate(&sent) });
        }
        (format!("{node} sends {}", join(&parts)), arrows)
    }

    /// Returns a clause for each different message of a row, and the arrows of the main one. That one has its content
    /// if there is `room` for its words.
    pub(super) fn sends(
        &mut self,
        node: NodeId,
        row: &Row,
        room: usize,
    ) -> (Vec<Clause>, Vec<Arrow>) {
        let mut all = match row.event {
            Some(_) => self.acts.sent_in_step(row.step),
            None => self.acts.sent(row.places[0]),
        };

        // Drop the messages that a model sends to itself to learn of its syncs, unless the story follows one.
        let is_foreign = self.acts.trace.details.causes.is_none();
        all.retain(|sent| sent.to != node || Self::is_followed(row, sent) || is_foreign);

        // Equal messages to several receivers form a group, which gets one clause.
        let mut groups: Vec<Vec<Delivery<'_>>> = Vec::new();
        for sent in all {
            let is_equal =
                |other: &Delivery<'_>| other.kind == sent.kind && other.text == sent.text;
            match groups.iter_mut().find(|group| is_equal(&group[0])) {
                Some(group) => group.push(sent),
                None => groups.push(vec![sent]),
            }
        }

        // If the node sends nothing, draw the message that it receives.
        let Some(main) = self.choose_main_group(row, &groups) else {
            return (Vec::new(), self.incoming(node, row));
        };
        let clauses = self.clauses_of_groups(node, row, &groups, main, room);

        let mut arrows = Vec::new();
        for sent in groups[main].iter().filter(|sent| sent.to != node) {
            arrows.push(Arrow { from: node, to: sent.to, kind: sent.kind, fate: self.fate(sent) });
        }
        (clauses, arrows)
    }

    /// Whether this is the message of the row that the story follows.
    fn is_followed(row: &Row, sent: &Delivery<'_>) -> bool {
        row.arrow.as_ref().is_some_and(|(to, kind)| *to == sent.to && kind == sent.kind)
    }

    /// Returns the place of the group with the main message. That is the one that the story follows, or else a
    /// disturbed one, the first that changes its receiver, or the longest.
    fn choose_main_group(&self, row: &Row, groups: &[Vec<Delivery<'_>>]) -> Option<usize> {
        let changes = |receipt: &usize| self.acts.trace.steps[*receipt].state.is_some();
        let rank = |sent: &Delivery<'_>| {
            let is_forged = sent.forged.is_some();
            let has_arrived = !sent.receipts.is_empty();
            let weight =
                if sent.receipts.iter().any(changes) { usize::MAX } else { sent.text.len() };
            (Self::is_followed(row, sent), sent.is_listed, is_forged, has_arrived, weight)
        };

        // Search backwards, so that the first of equal groups wins.
        (0..groups.len()).rev().max_by_key(|place| groups[*place].iter().map(rank).max())
    }

    /// Returns the clauses for groups of equal messages. The `main` group and the disturbed ones always get one. Any
    /// other group gets one only if it is of another kind than the main one.
    fn clauses_of_groups(
        &mut self,
        node: NodeId,
        row: &Row,
        groups: &[Vec<Delivery<'_>>],
        main: usize,
        room: usize,
    ) -> Vec<Clause> {
        let mut clauses = Vec::new();
        for (place, group) in groups.iter().enumerate() {
            let Delivery { kind, text, .. } = group[0];
            let whole = self.send(node, row, group, &content(kind, text));
            let is_needed = place == main || group.iter().any(|sent| sent.is_listed);
            let is_other_kind = kind != groups[main][0].kind;

            if is_needed && whole.split(' ').count() <= room {
                // The caption of the receiver then need not quote the content again.
                clauses.push(Need::Always.clause(whole));
                self.quoted.push((node, kind, text.to_owned()));
            } else if is_needed {
                clauses.push(Need::Always.clause(self.send(node, row, group, "")));
            } else if is_other_kind && row.step == self.acts.end {
                // In the last step, name each kind of message once, because any of them may be the violation.
                if groups[..place].iter().all(|earlier| earlier[0].kind != kind) {
                    clauses.push(Need::Always.clause(self.send(node, row, group, "")));
                }
            } else if is_other_kind {
                let need = if kind == ANSWER { Need::High } else { Need::Low };
                clauses.push(need.clause(whole));
            }
        }
        clauses
    }

    /// The arrow of a row that sends nothing.
    fn incoming(&self, to: NodeId, row: &Row) -> Vec<Arrow> {
        let Some(sent) = self.acts.received(row.places[0]) else { return Vec::new() };
        let from = self.acts.trace.steps[sent.act].node.filter(|from| *from != to);
        Vec::from_iter(from.map(|from| Arrow { from, to, kind: sent.kind, fate: self.fate(&sent) }))
    }

    /// One message with its receivers.
    fn send(&self, node: NodeId, row: &Row, group: &[Delivery<'_>], content: &str) -> String {
        let Delivery { kind, text, to, .. } = group[0];
        let receivers = Vec::from_iter(group.iter().map(|sent| sent.to));
        let is_reply = group.len() == 1 && to != node && self.acts.peer(row.origin) == Some(to);
        let starts =
            row.whole.effects.iter().any(|effect| matches!(effect, TraceEffect::Invoke { .. }));

        let words = match kind {
            ANSWER if to.is_client() => {
                format!("responds to {}", quote_with_id(text).replacen(' ', ": ", 1))
            }
            REQUEST if node.is_client() && starts => format!("asks {to}"),
            REQUEST if node.is_client() => format!("sends request {} to {to}", quote_with_id(text)),
            _ if is_reply => format!("sends back {kind}{content}"),
            _ => format!("sends {kind}{content} to {}", self.receivers(node, &receivers)),
        };
        words + &self.troubles(node, group)
    }

    fn receivers(&self, sender: NodeId, receivers: &[NodeId]) -> String {
        let mut others = self.acts.senders.nodes().filter(|node| *node != sender);
        match receivers.len() {
            1 if receivers[0] == sender => "itself".to_owned(),
            2.. if others.all(|node| receivers.contains(&node)) => "all".to_owned(),
            ..=NAMED => names(receivers),
            many => format!("{many} nodes"),
        }
    }

    /// What happens to a message on its ways: ` [to n2: lost]`.
    fn troubles(&self, sender: NodeId, group: &[Delivery<'_>]) -> String {
        let mut all: Vec<(String, Vec<NodeId>)> = Vec::new();
        for sent in group {
            // The diagram shows which of several receivers are down.
            if group.len() > 1
                && !sent.is_listed
                && sent.loss.is_some_and(|lost| lost.why == "crash")
            {
                continue;
            }

            let Some(words) = self.trouble(sent) else { continue };
            let has_room = all.is_empty() || sent.is_listed;
            match all.iter_mut().find(|(known, _)| *known == words) {
                Some((_, receivers)) => receivers.push(sent.to),
                None if has_room => all.push((words, vec![sent.to])),
                None => {}
            }
        }

        let mut text = String::new();
        for (words, receivers) in all {
            text += &match receivers.len() == group.len() {
                true => format!(" [{words}]"),
                false => format!(" [to {}: {words}]", self.receivers(sender, &receivers)),
            };
        }
        text
    }

    /// What has gone wrong with a message, such as "cut off" or "40ms late". None if it has arrived normally.
    fn trouble(&self, sent: &Delivery<'_>) -> Option<String> {
        let late = delay(sent).map(|delay| format!("{} late", brief(delay)));
        Some(match self.fate(sent) {
            Fate::Arrives => return None,

            Fate::Lost if sent.loss.is_none() => "not received".to_owned(),
            Fate::Lost if late.is_some() => late? + ", then lost",
            Fate::Lost => match sent.loss?.why {
                "cut" => "cut off".to_owned(),
                "crash" => "lost in a crash".to_owned(),
                "corrupt" => "damaged".to_owned(),
                _ => "lost".to_owned(),
            },

            // Only a stream delivers a message that was lost.
            Fate::Late => late.unwrap_or_else(|| "lost, and sent again".to_owned()),
            Fate::Twice => late.map_or("duplicated".to_owned(), |late| late + ", duplicated"),

            Fate::Changed => self.describe_forgery(sent)?,
        })
    }

    /// Says whether a Byzantine sender has replaced a message or has sent a false one beside it, and quotes that one.
    fn describe_forgery(&self, sent: &Delivery<'_>) -> Option<String> {
        let steps = &self.acts.trace.steps;
        let TraceCause::Message { kind, text, .. } = &steps[sent.forged?].cause else {
            return None;
        };
        let false_kind = if *kind == sent.kind { String::new() } else { format!("{kind} ") };
        let is_added = sent.receipts.iter().any(|place| sent.arrives_in(&steps[*place]));
        let how = if is_added { "with a false" } else { "forged as" };
        Some(format!("{how} {false_kind}{}", cut(&quote(kind, text), QUOTED)))
    }

    fn fate(&self, sent: &Delivery<'_>) -> Fate {
        // A Byzantine sender can withhold a message, and a paused receiver can crash before it reads it.
        let trace = self.acts.trace;
        let is_overdue = sent.is_missing()
            && sent.troubles.is_empty()
            && trace.details.causes.is_some()
            && self.acts.senders.has_acted(sent.to)
            && trace.steps.last().is_some_and(|last| last.at > trace.steps[sent.act].at + OVERDUE);

        if sent.loss.is_some() || is_overdue {
            Fate::Lost
        } else if sent.troubles.iter().any(is_copy) {
            Fate::Twice
        } else if !sent.troubles.is_empty() {
            Fate::Late
        } else if sent.forged.is_some() {
            Fate::Changed
        } else {
            Fate::Arrives
        }
    }
}

/// The content of a message in brackets.
fn content(kind: &str, text: &str) -> String {
    in_brackets(&json_body::fields(text).unwrap_or_else(|| cut(&quote(kind, text), CONTENT)))
}

/// By how much the network has delayed a message.
fn delay(sent: &Delivery<'_>) -> Option<Span> {
    let delays = sent.troubles.iter().filter_map(|trouble| match trouble {
        Trouble::Late(delay) | Trouble::HeldBack(delay) => Some(*delay),
        _ => None,
    });
    delays.reduce(|sum, delay| sum + delay)
}
