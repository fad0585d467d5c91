//! What real programs do at the time of a violation: which are down, which wait in vain, and what they wrote last.

use super::server_timeline::{Line, is_event, lines_of_servers};
use crate::colour::NAME;
use crate::layout::Layout;
use crate::words::{cut, wrap};
use results::cause::{Awaits, Silence};
use results::fault::{FaultKind, FaultPhase};
use results::logs::StackReader;
use results::summary::SeedViolation;
use results::trace::{Trace, TraceCause, TraceStep};
use results::{CompactSort, NodeId, Span, Time};

const MAX_NODES: usize = 9;
/// The most entries of each kind for one node.
const MAX: usize = 3;
const MAX_BLOCKED: usize = 2;
const LAST_LINES: usize = 2;
const QUOTED: usize = 170;
/// A shorter silence is normal.
const LONG: Span = Span::secs(1);

/// Lists what is known about each program at the time of a violation. Empty if nothing is.
pub(super) fn text(violation: &SeedViolation, trace: &Trace, layout: Layout) -> String {
    let at = violation.at.or(trace.steps.last().map(|step| step.at)).unwrap_or_default();
    let steps = steps_until(trace, at);
    let lines = lines_of_servers(trace, steps.len());
    let named = &violation.involved.nodes[..violation.involved.main_nodes];

    // Collect the facts of each node.
    let mut blocks = Vec::new();
    for node in nodes(trace) {
        // Say if the node is down, and which of its connections are silent. Most nodes have a dead connection after a
        // crash, so list those only for a named node, or after a failed test, which can concern any node.
        let is_named = named.contains(&node);
        let mut facts = Vec::from_iter(down(trace, steps, node));
        if is_named || trace.details.tester.is_some() {
            facts.extend(silences(trace, node, at));
        }

        let own_lines = Vec::from_iter(lines.iter().filter(|(_, writer, _)| *writer == node));
        let is_service = trace.details.tester != Some(node);
        if is_service {
            facts.extend(stack_trace(&own_lines));
        }

        // Add the threads and the last lines. Every server has them, so they do not make a node stand out.
        let stands_out = !facts.is_empty();
        if trace.is_of_servers && is_service {
            facts.extend(describe_threads(violation, trace, node));
            facts.extend(last_lines(&own_lines));
        }

        if !facts.is_empty() {
            blocks.push(Block { node, facts, is_named, stands_out });
        }
    }
    write_blocks(blocks, layout)
}

/// The nodes of a run. All of them have started at time zero.
pub(super) fn nodes(trace: &Trace) -> Vec<NodeId> {
    let first = trace.steps.iter().take_while(|step| step.at == Time::ZERO);
    let boots = first.filter(|step| step.cause == TraceCause::Boot);
    boots.filter_map(|step| step.node).filter(|node| !node.is_client()).collect()
}

fn steps_until(trace: &Trace, at: Time) -> &[TraceStep] {
    &trace.steps[..trace.steps.partition_point(|step| step.at <= at)]
}

pub(super) fn is_up(trace: &Trace, node: NodeId, at: Time) -> bool {
    down(trace, steps_until(trace, at), node).is_none()
}

/// Says what is wrong with a node at this time. What it waits for matters only if something `is_overdue`.
pub(super) fn troubles(trace: &Trace, node: NodeId, at: Time, is_overdue: bool) -> Vec<String> {
    let steps = steps_until(trace, at);
    let mut facts = Vec::from_iter(down(trace, steps, node).filter(|_| is_overdue));
    if is_overdue && facts.is_empty() {
        facts.extend(silences(trace, node, at));
        let blocked = trace.details.programs.blocked.iter().filter(|(owner, _)| *owner == node);
        facts.extend(blocked.take(MAX_BLOCKED).map(|(_, text)| cut(text, QUOTED)));
    }

    let lines = lines_of_servers(trace, steps.len());
    facts.extend(stack_trace(&Vec::from_iter(lines.iter().filter(|line| line.1 == node))));
    facts
}

/// What is known about one node.
struct Block {
    node: NodeId,
    facts: Vec<String>,
    is_named: bool,
    stands_out: bool,
}

/// Says what the first threads of a node do at the end of the run, unless the violation quotes that already.
fn describe_threads(violation: &SeedViolation, trace: &Trace, node: NodeId) -> Vec<String> {
    let threads = trace.details.threads.iter().filter(|(owner, _)| *owner == node).take(MAX);
    let unquoted = threads.filter(|(_, text)| !violation.involved.quoted.contains(text));
    unquoted.map(|(_, text)| format!("at the end of the run, {text}")).collect()
}

/// Lists the nodes that the violation names first, then those that stand out.
fn write_blocks(mut blocks: Vec<Block>, layout: Layout) -> String {
    if blocks.is_empty() {
        return String::new();
    }
    blocks.compact_sort_by_key(|block| (!block.is_named, !block.stands_out));
    let mut out = format!("\n{}\n", layout.colour.paint(NAME, "The nodes at this time"));
    for Block { node, facts, .. } in blocks.iter().take(MAX_NODES) {
        out += &format!("  {node}\n");
        for fact in facts {
            out += &format!("    {}\n", wrap(fact, layout.width - 6).join("\n      "));
        }
    }
    if blocks.len() > MAX_NODES {
        out += &format!("  and {} more\n", blocks.len() - MAX_NODES);
    }
    out
}

fn down(trace: &Trace, steps: &[TraceStep], node: NodeId) -> Option<String> {
    let mut healed = Vec::new();
    for step in steps.iter().rev() {
        match &step.cause {
            TraceCause::Boot if step.node == Some(node) => return None,
            TraceCause::Fault { id, phase: FaultPhase::Heals, .. } => healed.push(id),
            TraceCause::Fault { id, kind, phase: FaultPhase::Starts, hit, .. }
                if hit.contains(&node) && !healed.contains(&id) =>
            {
                let state = match *kind {
                    // The other processes of the node still run.
                    FaultKind::Freeze if trace.details.frozen_programs.contains_key(id) => continue,
                    FaultKind::Pause | FaultKind::Freeze => "paused",
                    FaultKind::Stop => "stopped",
                    _ if kind.is_crash() => "down",
                    _ => continue,
                };
                return Some(format!("is still {state}, since fault {id} at {}", step.at.short()));
            }
            _ => {}
        }
    }
    None
}

/// Describes the connections on which a node has long waited in vain at this time.
fn silences(trace: &Trace, node: NodeId, at: Time) -> Vec<String> {
    // Keep one silence for each peer and kind of wait. Prefer one that a fault explains, and then the oldest.
    let lasts = |silence: &&Silence| {
        silence.node == node && silence.since + LONG <= at && at <= silence.until
    };
    let mut all = Vec::from_iter(trace.details.silences.iter().filter(lasts));
    all.compact_sort_by_key(|silence| {
        (silence.awaits, silence.peer, silence.lost_in.is_none(), silence.since)
    });
    all.dedup_by_key(|silence| (silence.awaits, silence.peer));

    all.iter().filter_map(|silence| describe(silence, at)).take(MAX).collect()
}

/// A silence in words. An idle connection is mentioned only if the peer has lost its end.
fn describe(silence: &Silence, at: Time) -> Option<String> {
    let Silence { peer, port, .. } = silence;
    let since = silence.since.short();
    let request = silence.request.as_ref().map_or("its request".into(), |name| format!("[{name}]"));
    let lost = silence.lost_in.filter(|(_, lost)| *lost <= at).map(|(id, lost)| {
        format!("{peer} lost its end of the connection in fault {id} at {}", lost.short())
    });
    let unanswered =
        format!("has had no response from {peer}, port {port}, to {request} since {since}");

    match (silence.awaits, lost) {
        (Awaits::Answer, Some(lost)) => Some(format!("{unanswered}. {lost}")),
        (Awaits::Answer, None) => Some(unanswered),
        (Awaits::Acceptance, _) => Some(format!(
            "has had no response to its `connect` to {peer}, port {port}, since {since}"
        )),
        (_, lost) => Some(format!("keeps an idle connection with {peer}, port {port}. {}", lost?)),
    }
}

fn stack_trace(lines: &[&Line<'_>]) -> Option<String> {
    let mut reader = StackReader::default();
    let mut written = Time::ZERO;
    for (at, _, text) in lines.iter().filter(|line| !line.2.starts_with('(')) {
        if reader.read(text) {
            written = *at;
        }
    }

    reader.last.frames.truncate(MAX + 1);
    let (innermost, callers) = reader.last.frames.split_first()?;
    let callers = if callers.is_empty() {
        String::new()
    } else {
        format!(", called from {}", callers.join(" < "))
    };
    Some(format!(
        "wrote its last stack trace at {}: `{}` at {innermost}{callers}",
        written.short(),
        cut(&reader.last.error, QUOTED)
    ))
}

fn last_lines(lines: &[&Line<'_>]) -> Vec<String> {
    let mut last = Vec::from_iter(lines.iter().filter(|line| is_event(&line.2)).rev());
    last.dedup_by(|line, next| line.2 == next.2);
    last.truncate(LAST_LINES);
    let mut texts = Vec::from_iter(
        last.iter().rev().map(|(at, _, text)| format!("{} | {}", at.short(), cut(text, QUOTED))),
    );
    if let Some(text) = texts.last_mut() {
        *text += " (the last line that it logged)";
    }
    texts
}
