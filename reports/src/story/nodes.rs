//! The nodes at the time of a violation: their states, and in a stall what each of them waits for.

use super::outline::Outline;
use super::space_time_diagram::Words;
use crate::colour::NAME;
use crate::layout::Layout;
use crate::small::tables::STATE;
use crate::steps::debug_text::{self, plain};
use crate::steps::node_states::Lives;
use crate::steps::state_fields;
use crate::words::{cut, wrap};
use results::stored_text;
use results::summary::SeedViolation;
use results::trace::{Trace, TraceBlame, TraceCause, TraceEffect, TraceStep};
use results::{CompactSort, NodeId, Span, Time};

/// The maximum number of nodes beside captions, the same in a stall, and beside full sentences.
const FEW_NODES: usize = 4;
const FEW_STALLED_NODES: usize = 3;
const MOST_NODES: usize = 9;
/// The kinds of message that are quoted for a node, and the length of each.
const MOST_KINDS: usize = 3;
const QUOTED: usize = 80;
/// What a node has done for this long before a stall was found shows what it waits for.
const RECENT: Span = Span::secs(2);

/// The nodes that matter, at the time of a violation.
pub(crate) struct States {
    pub title: &'static str,
    pub rows: Vec<(NodeId, String)>,
}

impl States {
    /// Returns the states of the nodes at a violation, or what each of them waits for if the cluster has stalled.
    pub fn of(violation: &SeedViolation, outline: &Outline<'_>, words: Words) -> States {
        let trace = outline.acts.trace;

        // A violation without a step is a stall, unless a checker has found it in the history of the clients.
        let is_blamed = |blame: &TraceBlame| stored_text::quotes(&violation.why, &blame.sentence);
        let is_of_history =
            violation.property == "serializable" || trace.blame.iter().any(is_blamed);
        let is_stall = violation.step.is_none() && !is_of_history;
        let stalled = if is_stall { violation.at } else { None };
        let title = if stalled.is_some() {
            "What each node waits for"
        } else {
            "The nodes at the violation"
        };

        // List nothing for foreign code, whose states and timers explain nothing, or if there is nothing to show.
        let mut rows: Vec<(NodeId, String)> = Vec::new();
        let is_foreign = trace.details.causes.is_none();
        let has_content = stalled.is_some() || trace.is_showing();
        if is_foreign || !has_content {
            return States { title, rows };
        }

        // Replay the steps up to the time of a stall, or up to the step of any other violation.
        let until = match stalled {
            Some(at) => trace.steps.partition_point(|step| step.at <= at),
            None => outline.acts.end + 1,
        };
        let steps = &trace.steps[..until];
        let mut lives = Lives::default();
        for step in steps {
            lives.advance(step);
        }

        let most = match (words, stalled) {
            (Words::Sentences, _) => MOST_NODES,
            (Words::Captions, None) => FEW_NODES,
            (Words::Captions, Some(_)) => FEW_STALLED_NODES,
        };
        for node in shown(violation, outline, &lives, most) {
            if lives.of(node).is_down {
                rows.push((node, "is down".to_owned()));
                continue;
            }

            // Show the parts of the state that have changed. In a stall, add the timers and the last messages.
            let own = steps.iter().filter(|step| step.node == Some(node));
            let states = Vec::from_iter(own.filter_map(|step| step.state.as_ref()));
            let mut parts = Vec::new();
            if let (Some(start), Some(state)) = (states.first(), states.last()) {
                parts.push(cut(&state_fields::without_constants(state, start), STATE));
            }
            if let Some(at) = stalled {
                parts.push(timers(trace, until, node));
                parts.push(traffic(steps, node, at, words));
            }

            if !parts.is_empty() {
                rows.push((node, parts.join("; ")));
            }
        }
        States { title, rows }
    }

    pub fn text(&self, layout: Layout) -> String {
        if self.rows.is_empty() {
            return String::new();
        }

        let mut out = format!("\n{}\n", layout.colour.paint(NAME, self.title));
        for (place, (node, text)) in self.rows.iter().enumerate() {
            // A text leaves out much of a state, so equal texts do not prove equal states.
            let same = self.rows[..place]
                .iter()
                .find(|(_, known)| known == text && !text.contains('…') && text.len() > QUOTED);
            let text = &same.map_or(text.clone(), |(other, _)| format!("looks like {other}"));

            let mut name = node.to_string();
            for line in wrap(text, layout.width - 8) {
                out += &format!("  {:<4} {line}\n", std::mem::take(&mut name));
            }
        }
        out
    }
}

/// The nodes that the violation names, then those of the last steps, then any others.
fn shown(
    violation: &SeedViolation,
    outline: &Outline<'_>,
    lives: &Lives,
    most: usize,
) -> Vec<NodeId> {
    let mut wanted = stored_text::nodes(&violation.why);
    wanted.extend(outline.steps.iter().rev().filter_map(|step| step.row.whole.node));
    wanted.extend((0..most as u32).map(NodeId));

    let mut all = Vec::new();
    for node in wanted {
        if all.len() < most && !node.is_client() && lives.knows(node) && !all.contains(&node) {
            all.push(node);
        }
    }
    all.compact_sort_by(Ord::cmp);
    all
}

/// The timers of a node that run after this many steps.
fn timers(trace: &Trace, until: usize, node: NodeId) -> String {
    let mut running: Vec<(&String, Span)> = Vec::new();
    for (place, step) in
        trace.steps[..until].iter().enumerate().filter(|(_, step)| step.node == Some(node))
    {
        match &step.cause {
            TraceCause::Boot => running.clear(),
            TraceCause::Timer { text } => running.retain(|(name, _)| *name != text),
            _ => {}
        }
        for (_, timer, length) in trace.details.timers_of(place) {
            running.retain(|(name, _)| *name != timer);
            running.extend(length.map(|length| (timer, length)));
        }
    }

    let all = Vec::from_iter(
        running.iter().map(|(name, length)| format!("{} ({})", plain(name), length.short())),
    );
    if all.is_empty() {
        "no timer is set".to_owned()
    } else {
        cut(&format!("timers: {}", all.join(", ")), STATE)
    }
}

/// Returns the last message of each kind that a node has sent and received shortly before this time.
fn traffic(steps: &[TraceStep], node: NodeId, at: Time, words: Words) -> String {
    let mut sent = Last::default();
    let mut received = Last::default();
    let recent = steps.iter().rev().take_while(|step| at.since(step.at) <= RECENT);
    for step in recent.filter(|step| step.node == Some(node)) {
        // Messages of the node to itself are left out.
        match &step.cause {
            TraceCause::Message { from, kind, text } if *from != node => {
                received.add(kind, text, &format!("from {from}"))
            }
            TraceCause::Request { client, text } => {
                received.add("request", text, &format!("from {client}"))
            }
            _ => {}
        }

        for effect in &step.effects {
            match effect {
                TraceEffect::Send { to: None, kind, text } => sent.add(kind, text, "to all"),
                TraceEffect::Send { to: Some(to), kind, text } if *to != node => {
                    sent.add(kind, text, &format!("to {to}"))
                }
                TraceEffect::Reply { client, text } => {
                    sent.add("response", text, &format!("to {client}"))
                }
                _ => {}
            }
        }
    }

    if sent.kinds.is_empty() && received.kinds.is_empty() {
        return format!("no messages in the last {RECENT}");
    }
    format!(
        "in the last {RECENT}, it sent {}; it received {}",
        sent.text(words),
        received.text(words)
    )
}

/// One message of each kind.
#[derive(Default)]
struct Last {
    kinds: Vec<&'static str>,
    texts: Vec<String>,
}

impl Last {
    fn add(&mut self, kind: &'static str, text: &str, peer: &str) {
        if !self.kinds.contains(&kind) {
            self.kinds.push(kind);
            self.texts.push(match self.texts.len() {
                ..MOST_KINDS => {
                    format!("`{}` {peer}", cut(&debug_text::message(kind, text), QUOTED))
                }
                _ => format!("{kind} {peer}"),
            });
        }
    }

    fn text(&self, words: Words) -> String {
        match words {
            _ if self.kinds.is_empty() => "nothing".to_owned(),
            Words::Captions => self.kinds.join(", "),
            Words::Sentences => self.texts.join(", "),
        }
    }
}
