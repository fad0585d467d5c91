//! The messages in a caption: what a node gets, what it sends, and what happens on the way.

use super::Captions;
use crate::counterexample::arrows::{self, Fate, Level, is_received_by_row};
use crate::counterexample::causal_past::{Part, Row, repeated_write};
use crate::steps::acts::{ANSWER, Delivery, REQUEST};
use crate::steps::phrases::{self, content, id_of, is_narrated};
use crate::steps::sentences::{in_brackets, names};
use crate::words::brief;
use results::fault::{FaultKind, FaultPhase, Trouble};
use results::trace::{TraceCause, TraceEffect, TraceStep};
use results::{NodeId, Span};

/// More receivers are only counted.
const NAMED: usize = 3;

impl Captions<'_> {
    /// Returns the message that has caused a row. None for a message of a node to itself that its actions explain.
    /// The content is left out if the `rest` of the caption repeats it.
    pub(super) fn receipt(&self, node: NodeId, index: usize, rest: &str) -> Option<String> {
        let trace = self.acts.trace;
        let row = &self.rows[index];
        let step = &trace.steps[row.origin];
        let sent = self.acts.received(row.indices[0]);

        // Say what the network or a Byzantine sender has done to the message: "gets n2's late vote".
        let how = match &sent {
            Some(sent) if sent.forged.is_some() && !sent.arrives_in(step) => "false ",
            Some(sent) if sent.receipts[0] != row.origin => "duplicated ",
            Some(sent) if delay(sent).is_some() => "late ",
            _ => "",
        };

        Some(match &step.cause {
            TraceCause::Message { from, kind, .. } if *from == node && is_narrated(trace, node) => {
                let has_actions = trace.details.narration.actions_of(row.origin).count() > 0;
                return (!has_actions).then(|| format!("gets its own {kind}"));
            }
            TraceCause::Message { from, kind, text } => {
                let whose = if *from == node { "its own".to_owned() } else { format!("{from}'s") };
                let content = content(trace, kind, text);
                let is_wanted = (!how.is_empty() || self.needs_content(node, index))
                    && !rest.contains(&content);
                format!(
                    "gets {whose} {how}{kind}{}",
                    in_brackets(if is_wanted { &content } else { "" })
                )
            }
            TraceCause::Request { text, .. }
                if repeated_write(trace, row, self.rows[..index].iter()).is_some() =>
            {
                format!("gets a second copy of request {}", phrases::request(trace, text))
            }
            TraceCause::Request { text, .. } if self.has_described(text, index) => {
                format!("gets {how}request {}", id_of(text))
            }
            TraceCause::Request { text, .. } => {
                format!("gets {how}request {}", phrases::request(trace, text))
            }
            TraceCause::Answer { from, text } => {
                let text = sent.map_or(text.as_str(), |sent| sent.text);
                format!(
                    "gets {from}'s {how}response to {}{}",
                    id_of(text),
                    in_brackets(&phrases::result(trace, text))
                )
            }
            _ => return None,
        })
    }

    /// Whether the caption must say what the message of a row contains. It need not if the sender's row has said that.
    fn needs_content(&self, node: NodeId, index: usize) -> bool {
        let trace = self.acts.trace;
        let Some(arrow) = arrows::incoming(self.acts, self.rows, index) else { return true };
        let Level::At(sender) = arrow.start else { return true };
        let sender = &self.rows[sender];

        // The row of the violation must be clear alone, and a reader cannot follow an arrow that others overtake.
        let is_violation = self.rows[index].step == self.acts.end;
        if is_violation || arrow.is_overtaken || !is_narrated(trace, node) {
            return true;
        }

        // The sender's row gives the content in the protocol's words, or because it has nothing else to say. A row
        // with only a part of its step may lack it.
        let has_words = trace.details.narration.actions_of(sender.origin).count() > 0;
        let says_content =
            sender.part == Part::Whole && (has_words || self.actions(sender).is_empty());

        // If it has sent different messages to this node, the reader cannot tell which one arrives here.
        let has_other_message = arrows::sent_by(self.acts, sender).into_iter().any(|other| {
            other.to == node
                && other.text != arrow.message.text
                && !content(trace, other.kind, other.text).is_empty()
        });
        !says_content || has_other_message
    }

    /// Whether a row before the one with this index has said what a request asks for.
    fn has_described(&self, request: &str, index: usize) -> bool {
        self.rows[..index].iter().filter(|row| row.part == Part::Whole).any(|row| {
            let starts = |effect: &TraceEffect| matches!(effect, TraceEffect::Invoke { text } if text == request);
            matches!(&row.whole.cause, TraceCause::Request { text, .. } if text == request)
                || row.whole.effects.iter().any(starts)
        })
    }

    /// Returns the clauses for a row's responses to clients, and for its other messages if they are to be named. Of
    /// those, only the last row names all, because any of them may be the violation.
    pub(super) fn sends(&self, node: NodeId, row: &Row, names_messages: bool) -> Vec<String> {
        let trace = self.acts.trace;
        let main = arrows::main_messages(self.acts, self.rows, row);
        let starts =
            row.whole.effects.iter().any(|effect| matches!(effect, TraceEffect::Invoke { .. }));

        let mut clauses = Vec::new();
        let mut kinds = Vec::new();
        for group in groups(arrows::sent_by(self.acts, row)) {
            let Delivery { kind, text, to, .. } = group[0];
            let is_main = main.iter().any(|message| (message.kind, message.text) == (kind, text));
            let is_wanted = is_main
                || row.part == Part::Whole
                    && !kinds.contains(&kind)
                    && (kind == ANSWER || row.step == self.acts.end);
            if !is_wanted {
                continue;
            }
            kinds.push(kind);

            if kind == ANSWER && to.is_client() {
                let (id, result) = (id_of(text), phrases::result(trace, text));
                clauses.push(if falsifies_replies(&trace.steps[..row.origin], node) {
                    format!("responds to {id}, but may falsify its result: {result}")
                } else {
                    format!("responds to {id}: {result}")
                });
            } else if kind == REQUEST && node.is_client() {
                // The start of a request has a clause of its own.
                if !starts {
                    let receivers = Vec::from_iter(group.iter().map(|message| message.to));
                    let request = phrases::request(trace, text);
                    clauses.push(format!("sends {} its request {request}", names(&receivers)));
                }
            } else if names_messages {
                // A row that receives the message says what it contains.
                let is_shown = group.iter().any(|message| is_received_by_row(message, self.rows));
                let is_quoted = is_main && (!is_shown || is_narrated(trace, node));
                let content = if is_quoted { content(trace, kind, text) } else { String::new() };
                let receivers = Vec::from_iter(group.iter().map(|message| message.to));
                clauses.push(format!(
                    "sends {kind}{} to {}",
                    in_brackets(&content),
                    self.receivers(node, &receivers)
                ));
            }
        }
        clauses
    }

    /// Says what happens to the main messages of a row on their ways: "its vote to n2 is lost".
    pub(super) fn troubles(&self, node: NodeId, row: &Row) -> Vec<String> {
        let mut notes = Vec::new();
        for group in groups(arrows::main_messages(self.acts, self.rows, row)) {
            let mut all: Vec<(String, Vec<NodeId>)> = Vec::new();
            for message in &group {
                // The diagram shows which of several receivers are down.
                let is_obvious =
                    group.len() > 1 && message.loss.is_some_and(|lost| lost.why == "crash");
                let Some(words) =
                    self.trouble(message).filter(|_| message.is_listed || !is_obvious)
                else {
                    continue;
                };

                let has_room = all.is_empty() || message.is_listed;
                match all.iter_mut().find(|(known, _)| *known == words) {
                    Some((_, receivers)) => receivers.push(message.to),
                    None if has_room => all.push((words, vec![message.to])),
                    None => {}
                }
            }

            for (words, receivers) in all {
                notes.push(format!(
                    "its {} to {} {words}",
                    group[0].name(),
                    self.receivers(node, &receivers)
                ));
            }
        }
        notes
    }

    fn receivers(&self, sender: NodeId, receivers: &[NodeId]) -> String {
        let mut others = self.acts.senders.nodes().filter(|node| *node != sender);
        match receivers.len() {
            2.. if others.all(|node| receivers.contains(&node)) => "all".to_owned(),
            ..=NAMED => names(receivers),
            many => format!("{many} nodes"),
        }
    }

    /// What goes wrong with a message, such as "is cut off". None if it arrives normally.
    fn trouble(&self, sent: &Delivery<'_>) -> Option<String> {
        let late = delay(sent).map(|delay| format!("is {} late", brief(delay)));
        Some(match arrows::fate(self.acts, sent) {
            Fate::Arrives => return None,

            Fate::Lost if sent.loss.is_none() => "never arrives".to_owned(),
            Fate::Lost if late.is_some() => late? + ", and then lost",
            Fate::Lost => match sent.loss?.why {
                "cut" if sent.loss?.at > self.acts.trace.steps[sent.index].at => {
                    "is cut off on its way".to_owned()
                }
                "cut" => "is cut off".to_owned(),
                "crash" => "is lost in a crash".to_owned(),
                "corrupt" => "is damaged".to_owned(),
                _ => "is lost".to_owned(),
            },

            // Only a stream delivers a message that was lost.
            Fate::Late => late.unwrap_or_else(|| "is lost, and sent again".to_owned()),
            Fate::Twice => {
                late.map_or("is duplicated".to_owned(), |late| late + ", and duplicated")
            }

            Fate::Changed => self.describe_forgery(sent)?,
        })
    }

    /// Says whether a Byzantine sender has replaced a message or has sent a false one beside it. The row that receives
    /// the false one quotes it, if there is such a row.
    fn describe_forgery(&self, sent: &Delivery<'_>) -> Option<String> {
        let trace = self.acts.trace;
        let forged = sent.forged?;
        let TraceCause::Message { kind, text, .. } = &trace.steps[forged].cause else {
            return None;
        };

        let is_added = sent.receipts.iter().any(|index| sent.arrives_in(&trace.steps[*index]));
        let how = if is_added { "comes with a false" } else { "is replaced by a false" };
        let what = if *kind == sent.kind { "one" } else { kind };
        let is_shown = self.rows.iter().any(|row| row.origin == forged);
        let content = if is_shown { String::new() } else { content(trace, kind, text) };
        Some(format!("{how} {what}{}", in_brackets(&content)))
    }
}

/// Equal messages to several receivers form a group.
fn groups(messages: Vec<Delivery<'_>>) -> Vec<Vec<Delivery<'_>>> {
    let mut groups: Vec<Vec<Delivery<'_>>> = Vec::new();
    for sent in messages {
        match groups
            .iter_mut()
            .find(|group| (group[0].kind, group[0].text) == (sent.kind, sent.text))
        {
            Some(group) => group.push(sent),
            None => groups.push(vec![sent]),
        }
    }
    groups
}

/// By how much the network has delayed a message.
fn delay(sent: &Delivery<'_>) -> Option<Span> {
    let delays = sent.troubles.iter().filter_map(|trouble| match trouble {
        Trouble::Late(delay) | Trouble::HeldBack(delay) => Some(*delay),
        _ => None,
    });
    delays.reduce(|sum, delay| sum + delay)
}

/// Whether a fault falsifies the node's responses after these steps. The trace has only the results before that change.
fn falsifies_replies(steps: &[TraceStep], node: NodeId) -> bool {
    let mut active = Vec::new();
    for step in steps {
        let TraceCause::Fault { id, kind, phase, hit, .. } = &step.cause else { continue };
        if *phase == FaultPhase::Heals {
            active.retain(|other| *other != id);
        } else if *kind == FaultKind::FalseReply && hit.contains(&node) {
            active.push(id);
        }
    }
    !active.is_empty()
}
