//! A plain list of all steps in a part of a run.

pub(crate) mod acts;
pub(crate) mod debug_text;
pub(crate) mod disks;
pub(crate) mod fault_sentences;
pub(crate) mod json_body;
pub(crate) mod node_states;
pub(crate) mod phrases;
pub(crate) mod senders;
pub(crate) mod sentences;
pub(crate) mod state_fields;
pub(crate) mod variables;

use crate::collect_btree::tree;
use crate::colour::{BAD, DIM, NAME};
use crate::layout::Layout;
use crate::steps::debug_text::{message, plain};
use crate::words::{count, width, wrap};
use anstyle::Style;
use results::fault::FaultPhase;
use results::sorted::VecMap;
use results::trace::{Trace, TraceCause, TraceEffect, TraceStep};
use results::{Fact, NodeId, Span, Time};
use std::fmt::Write;

/// Where the text of a step starts, behind the time, the number and the node.
const LEFT: usize = 29;

/// The steps from `from` until `until`, both included: the time, the number of the step, the node, what it received
/// (`◄`), and what it did (`►` for what it sent).
pub fn steps(trace: &Trace, from: Time, until: Time, layout: impl Into<Layout>) -> String {
    list(trace, from, until, false, layout.into())
}

/// Lists the steps and the lost messages between two times. `with_states` adds the new state of the node to each step
/// that has changed it.
pub fn list(trace: &Trace, from: Time, until: Time, with_states: bool, layout: Layout) -> String {
    let first = trace.steps.partition_point(|step| step.at < from);
    let after = trace.steps.partition_point(|step| step.at <= until).max(first);
    let mut lost = trace.lost.iter().filter(|lost| lost.at >= from && lost.at <= until).peekable();

    let mut out = String::new();
    for (index, step) in (first..).zip(&trace.steps[first..after]) {
        while let Some(lost) = lost.next_if(|lost| lost.at < step.at) {
            out.push_str(&gone(lost, layout));
        }
        out.push_str(&one_step(trace, index, with_states, layout));
    }
    for lost in lost {
        out.push_str(&gone(lost, layout));
    }

    if out.is_empty() {
        let all = count(trace.steps.len() as u64);
        return format!("no step from {from} to {until}; the run has {all} steps\n");
    }
    out
}

fn one_step(trace: &Trace, index: usize, with_state: bool, layout: Layout) -> String {
    let step = &trace.steps[index];
    let who = step.node.as_ref().map_or("fault".to_owned(), NodeId::to_string);
    let style = if step.node.is_none() { BAD } else { NAME };
    let before = format!("{:>13} {:>7}  ", clock(step.at), step.number);
    let mut text = describe(step, trace.details.timers_of(index));
    if let Some(state) = step.state.as_ref().filter(|_| with_state) {
        let _ = write!(text, "\nstate: {}", plain(state));
    }
    line(&before, &who, style, &text, layout)
}

/// Returns the states of the nodes before the step at this index of the trace, and then that step.
pub fn states_before(trace: &Trace, index: usize, nodes: u32, layout: Layout) -> String {
    // Replay the earlier steps to find the last state of each node.
    let mut incarnations = crate::steps::node_states::Incarnations::default();
    let mut states = vec![None; nodes as usize];
    for step in &trace.steps[..index] {
        incarnations.advance(step);
        if let Some(node) = step.node
            && let Some(state) = &step.state
            && node.0 < nodes
        {
            states[node.0 as usize] = Some(state);
        }
    }

    // Describe each node. Only its first line shows its name.
    let heading = format!("The nodes before step {}", trace.steps[index].number);
    let mut out = layout.colour.paint(NAME, &heading) + "\n";
    for (node, state) in (0..).map(NodeId).zip(states) {
        let text = match state {
            _ if !incarnations.knows(node) => "has not started".to_owned(),
            _ if incarnations.of(node).is_down => "is down".to_owned(),
            Some(state) => plain(state).to_string(),
            None => "runs, and shows no state".to_owned(),
        };
        let mut name = node.to_string();
        for line in wrap(&text, layout.width - 8) {
            let _ = writeln!(out, "  {:<4} {line}", std::mem::take(&mut name));
        }
    }

    format!(
        "{out}\n{}\n{}",
        layout.colour.paint(NAME, "This step"),
        one_step(trace, index, true, layout)
    )
}

/// Which events a [`log`] has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Logged {
    /// The messages that nodes and clients receive.
    pub received: bool,
    /// The lines that foreign code writes to its log.
    pub written: bool,
    /// The messages that nodes and clients send.
    pub sent: bool,
}

/// One line for each such event of a run.
pub fn log(trace: &Trace, logged: Logged) -> impl Iterator<Item = String> {
    trace.steps.iter().flat_map(move |step| {
        let is_receipt = matches!(
            step.cause,
            TraceCause::Message { .. } | TraceCause::Request { .. } | TraceCause::Answer { .. }
        );
        let cause = (logged.received && is_receipt).then(|| caused(&step.cause));
        let effects = step.effects.iter().filter_map(move |effect| match effect {
            TraceEffect::Log { text } => logged.written.then(|| text.clone()),
            TraceEffect::Send { .. } | TraceEffect::Reply { .. } | TraceEffect::Ask { .. } => {
                logged.sent.then(|| show(effect))
            }
            _ => None,
        });

        let start = move |text| {
            format!(
                "{:>13} {:<4} {text}",
                clock(step.at),
                step.node.unwrap_or_default().to_string()
            )
        };
        cause.into_iter().chain(effects).map(start)
    })
}

/// One step. A long text continues on the next lines, below where it started.
fn line(before: &str, who: &str, style: Style, text: &str, layout: Layout) -> String {
    let lines = wrap(text, layout.width - LEFT);
    let colour = layout.colour;
    let who = format!("{who:<LABEL$}", LABEL = LEFT - width(before));
    let mut out = format!("{}{}", colour.paint(DIM, before), colour.paint(style, &who));
    for (index, line) in lines.iter().enumerate() {
        if index > 0 {
            out.push_str(&" ".repeat(LEFT));
        }
        out.push_str(line);
        out.push('\n');
    }
    out
}

/// The cause of a step, and what the node did.
pub(crate) fn describe(step: &TraceStep, timers: &[(usize, String, Option<Span>)]) -> String {
    let mut text = caused(&step.cause);
    let is_listed =
        |effect: &&TraceEffect| timers.is_empty() || !matches!(effect, TraceEffect::Timer { .. });
    for effect in step.effects.iter().filter(is_listed) {
        let gap = if matches!(effect, TraceEffect::Log { .. }) { "\n" } else { "  " };
        let _ = write!(text, "{gap}{}", show(effect));
    }

    // Only the last change of each timer counts.
    let last: VecMap<_, _> = tree(timers.iter().map(|(_, name, length)| (plain(name), length)));
    let cancelled = last.iter().filter(|(_, length)| length.is_none());
    let cancelled = Vec::from_iter(cancelled.map(|(name, _)| name.to_string()));
    if !cancelled.is_empty() {
        let _ = write!(text, "  cancels timer {}", cancelled.join(", "));
    }
    for (name, length) in last.iter().filter_map(|(name, length)| Some((name, (**length)?))) {
        let _ = write!(text, "  sets timer {name} to {}", length.short());
    }
    text
}

fn gone(lost: &results::trace::TraceLost, layout: Layout) -> String {
    let before = format!("{:>13} {:>7}  ", clock(lost.at), "");
    let text = format!("✗ message to {} lost: {}", lost.to, lost.why);
    line(&before, &lost.from.to_string(), DIM, &text, layout)
}

/// The time in microseconds, because many steps happen within a millisecond.
fn clock(at: Time) -> String {
    if at.0 >= crate::words::LONG.0 {
        return Time(at.0 - at.0 % 1_000).to_string();
    }
    format!("{}.{:06}s", at.0 / 1_000_000_000, at.0 / 1_000 % 1_000_000)
}

pub(crate) fn caused(cause: &TraceCause) -> String {
    match cause {
        TraceCause::Boot => "starts".to_owned(),
        TraceCause::Message { from, kind, text } => format!("◄ {from} {}", message(kind, text)),
        TraceCause::Request { text, .. } => format!("◄ request {text}"),
        TraceCause::Answer { from, text } => format!("◄ {from} responds: {text}"),
        TraceCause::Timer { text } => format!("timer {}", plain(text)),
        TraceCause::Synced => "synced".to_owned(),
        TraceCause::Killed => "is killed".to_owned(),
        TraceCause::Client => "acts".to_owned(),
        TraceCause::Fault { id, phase: FaultPhase::Heals | FaultPhase::Starts, text, .. } => {
            format!("{id}  {text}")
        }
        TraceCause::Fault { id, phase, text, .. } => format!("{id}  {text} ({})", phase.name()),
    }
}

pub(crate) fn show(effect: &TraceEffect) -> String {
    match effect {
        TraceEffect::Send { to: Some(to), kind, text } => format!("► {to} {}", message(kind, text)),
        TraceEffect::Send { to: None, kind, text } => format!("► all {}", message(kind, text)),
        TraceEffect::Reply { client, text } => format!("► {client} {text}"),
        TraceEffect::Claim { fact } => format!("[{}]", claim(fact)),
        TraceEffect::Write { text } => format!("writes {}", plain(text)),
        TraceEffect::Sync => "syncs".to_owned(),
        TraceEffect::File { text, .. } => text.clone(),
        TraceEffect::Log { text } => format!("logs {text}"),
        TraceEffect::Timer { text } => format!("sets {}", plain(text)),
        TraceEffect::Invoke { text } => format!("starts {text}"),
        TraceEffect::Ask { to, text } => format!("► {to} {text}"),
        TraceEffect::Return { text, .. } => format!("result {text}"),
    }
}

/// A fact: the name of its event, and its epoch or slot: `leads 4`, `commits 7`.
pub(crate) fn claim(fact: &Fact) -> String {
    let event = fact.name();
    match fact {
        Fact::Campaigns { epoch } | Fact::Leads { epoch } | Fact::Follows { epoch } => {
            format!("{event} {epoch}")
        }
        Fact::Decides { slot, .. }
        | Fact::Installs { slot, .. }
        | Fact::Truncates { slot }
        | Fact::Compacts { slot }
        | Fact::Recovers { slot, .. }
        | Fact::Executes { slot, .. } => format!("{event} {slot}"),
        _ => event.to_owned(),
    }
}
