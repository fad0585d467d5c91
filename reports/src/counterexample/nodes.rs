//! The nodes at the time of a violation: their states, and in a stall what each of them waits for.

use super::caption::records;
use super::causal_past::facts;
use super::outline::Outline;
use super::space_time_diagram::Words;
use crate::colour::NAME;
use crate::layout::Layout;
use crate::small::tables::STATE;
use crate::steps::debug_text::{self, plain};
use crate::steps::disks::Disk;
use crate::steps::node_states::Incarnations;
use crate::steps::phrases::is_narrated;
use crate::steps::state_fields;
use crate::words::{counted, cut, wrap};
use results::fact::Number;
use results::fault::Role;
use results::summary::SeedViolation;
use results::trace::{Label, Tone, Trace, TraceCause, TraceEffect, TraceStep};
use results::{CompactSort, Fact, NodeId, Span, Time};

/// The maximum number of nodes beside captions, the same in a stall, and beside full sentences.
const FEW_NODES: usize = 4;
const FEW_STALLED_NODES: usize = 3;
const MAX_NODES: usize = 9;
/// The kinds of message that are quoted for a node, and the length of each.
const MAX_KINDS: usize = 3;
const QUOTED: usize = 80;
/// What a node has done for this long before a stall was found shows what it waits for.
const RECENT: Span = Span::secs(2);

/// The nodes that matter, at the time of a violation.
pub(crate) struct States {
    pub title: &'static str,
    pub rows: Vec<State>,
}

/// One node.
pub(crate) struct State {
    pub node: NodeId,
    /// What the playground shows beside the node. It can be empty.
    pub label: Label,
    /// Its variables or its disk.
    pub text: String,
}

impl States {
    /// Returns the states of the nodes at a violation, or what each of them waits for if the cluster has stalled.
    pub(crate) fn of(violation: &SeedViolation, outline: &Outline<'_>, words: Words) -> States {
        let trace = outline.acts.trace;

        // A violation without a step is a stall, unless a checker has found it in the history of the clients.
        let is_of_history =
            violation.property == "serializable" || violation.involved.is_of_history;
        let is_stall = violation.step.is_none() && !is_of_history;
        let stalled = if is_stall { violation.at } else { None };
        let title = if stalled.is_some() {
            "What each node waits for"
        } else {
            "The nodes at the violation"
        };

        // List nothing for foreign code, whose states and timers explain nothing, or if there is nothing to show.
        let mut rows = Vec::new();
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
        let mut incarnations = Incarnations::default();
        for step in steps {
            incarnations.advance(step);
        }

        let max = match (words, stalled) {
            (Words::Sentences, _) => MAX_NODES,
            (Words::Captions, None) => FEW_NODES,
            (Words::Captions, Some(_)) => FEW_STALLED_NODES,
        };
        for node in shown(violation, outline, &incarnations, max) {
            let disk = Disk::before(&outline.acts, node, until).unwrap_or_default();
            if incarnations.of(node).is_down {
                let label = Label::new(Tone::Blocked, format_args!("down"));
                rows.push(State { node, label, text: stored(&disk) });
                continue;
            }

            // Show the state, and what a crash could still lose. In a stall, add the timers and the last messages.
            let mut parts = variables(trace, steps, node, words);
            if !disk.unsynced.is_empty() {
                parts.push(format!("not yet synced: {}", records(&disk.unsynced)));
            }
            if let Some(at) = stalled {
                parts.push(timers(trace, until, node));
                parts.push(traffic(steps, node, at, words));
            }

            let label = label(trace, steps, node, &incarnations);
            if !parts.is_empty() || !label.words.is_empty() {
                rows.push(State { node, label, text: parts.join("; ") });
            }
        }
        States { title, rows }
    }

    pub(crate) fn text(&self, layout: Layout) -> String {
        if self.rows.is_empty() {
            return String::new();
        }

        let mut out = format!("\n{}\n", layout.colour.paint(NAME, self.title));
        let texts = Vec::from_iter(self.rows.iter().map(State::line));
        for (index, text) in texts.iter().enumerate() {
            // A text leaves out much of a state, so equal texts do not prove equal states.
            let is_long = !text.contains('…') && text.len() > QUOTED;
            let same = texts[..index].iter().position(|known| is_long && known == text);
            let text =
                &same.map_or(text.clone(), |other| format!("looks like {}", self.rows[other].node));

            let mut name = self.rows[index].node.to_string();
            for line in wrap(text, layout.width - 8) {
                out += &format!("  {:<4} {line}\n", std::mem::take(&mut name));
            }
        }
        out
    }
}

impl State {
    fn line(&self) -> String {
        let separator = if self.label.words.is_empty() || self.text.is_empty() { "" } else { "; " };
        format!("{}{separator}{}", self.label.words, self.text)
    }
}

/// The label of a node after these steps. As in the playground, a node without one shows its role.
fn label(trace: &Trace, steps: &[TraceStep], node: NodeId, incarnations: &Incarnations) -> Label {
    let changes = trace.details.labels.get(node.index()).map_or(&[][..], Vec::as_slice);
    let Some((_, own)) = changes.iter().rfind(|(index, _)| *index < steps.len()) else {
        return Label::default();
    };
    if !own.words.is_empty() {
        return own.clone();
    }

    // A coordinator forgets a transaction soon after its decision, but the decision is what matters.
    let wording = &trace.details.wording;
    for step in steps.iter().rev().filter(|step| step.node == Some(node)) {
        for fact in facts(step) {
            if let Fact::Concludes { transaction, commits } = *fact {
                let (tone, ended) =
                    if commits { (Tone::Done, "committed") } else { (Tone::Refused, "aborted") };
                return Label::new(tone, format_args!("has {ended} {}", Number(transaction)));
            }
        }
    }
    match incarnations.of(node).role {
        Role::Leader => Label::plain(format_args!("{}", wording.leader)),
        Role::Candidate => Label::plain(format_args!("{}", wording.candidate)),
        _ => Label::default(),
    }
}

/// The variables of a node after these steps. If its protocol names none, or all details are wanted, this is its
/// summary without the parts that have never changed.
fn variables(trace: &Trace, steps: &[TraceStep], node: NodeId, words: Words) -> Vec<String> {
    if words == Words::Captions && is_narrated(trace, node) {
        let all = trace.details.narration.variables_before(node, steps.len());

        // A label already says what a single volatile variable would.
        if matches!(all, [only] if !only.is_persistent) {
            return Vec::new();
        }
        return all
            .iter()
            .map(|variable| format!("{}: {}", variable.name, variable.value))
            .collect();
    }

    let own = steps.iter().filter(|step| step.node == Some(node));
    let states = Vec::from_iter(own.filter_map(|step| step.state.as_ref()));
    let (Some(start), Some(state)) = (states.first(), states.last()) else { return Vec::new() };
    vec![cut(&state_fields::without_constants(state, start), STATE)]
}

/// What a restart would find on a disk. Empty if the node has never stored anything.
fn stored(disk: &Disk) -> String {
    if disk.records == 0 {
        return String::new();
    }
    let older = disk.records.saturating_sub(disk.newest.len());
    let mut records = Vec::from_iter((older > 0).then(|| counted(older as u64, "older record")));
    records.extend(disk.newest.iter().cloned());
    cut(&format!("on its disk: {}", records.join(", ")), STATE)
}

/// The nodes that the violation names, then those of the last steps, then any others.
fn shown(
    violation: &SeedViolation,
    outline: &Outline<'_>,
    incarnations: &Incarnations,
    max: usize,
) -> Vec<NodeId> {
    let mut wanted = violation.involved.nodes.clone();
    wanted.extend(outline.steps.iter().rev().filter_map(|step| step.row.whole.node));
    wanted.extend((0..max as u32).map(NodeId));

    let mut all = Vec::new();
    for node in wanted {
        if all.len() < max && !node.is_client() && incarnations.knows(node) && !all.contains(&node)
        {
            all.push(node);
        }
    }
    all.compact_sort_by(Ord::cmp);
    all
}

/// The timers of a node that run after this many steps.
fn timers(trace: &Trace, until: usize, node: NodeId) -> String {
    let mut running: Vec<(&String, Span)> = Vec::new();
    for (index, step) in
        trace.steps[..until].iter().enumerate().filter(|(_, step)| step.node == Some(node))
    {
        match &step.cause {
            TraceCause::Boot => running.clear(),
            TraceCause::Timer { text } => running.retain(|(name, _)| *name != text),
            _ => {}
        }
        for (_, timer, length) in trace.details.timers_of(index) {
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
                ..MAX_KINDS => {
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
