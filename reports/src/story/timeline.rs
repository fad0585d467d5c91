//! How a violation of real servers happened: faults, leaders and the operations involved, with log lines between them.

use super::rest;
use crate::colour::NAME;
use crate::faults;
use crate::layout::Layout;
use crate::lives::is_crash;
use crate::past::involved;
use crate::typical::line;
use crate::words::{self, count, cut};
use Weight::{Minor, Named, Usual};
use results::summary::SeedViolation;
use results::trace::{Trace, TraceCause, TraceEffect, TraceStep};
use results::{CompactSort, Fact, NodeId, Time};
use std::collections::BTreeSet;

/// The maximum numbers of events and of log lines, and the length of one.
const MAX_EVENTS: usize = 24;
const MAX_LOG_LINES: usize = 14;
const MAX_LENGTH: usize = 170;
/// The maximum number of log lines between two events.
const MAX_IN_A_ROW: usize = 3;
/// Log lines with one of these come first.
const TELLING: [&str; 14] = [
    "panic", "alert", "fatal", "error", "warn", "fail", "lost", "corrupt", "truncat", "expir",
    "elect", "promot", "recover", "restart",
];

struct Row {
    at: Time,
    text: String,
    weight: Weight,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    /// It is about an operation or a holder that the violation names.
    Named,
    Usual,
    /// A fault of single messages, or of a speed.
    Minor,
}

/// The events of the story, without log lines.
pub(crate) fn moments(breach: &SeedViolation, trace: &Trace) -> Vec<(Time, String)> {
    chosen(breach, trace).0.into_iter().map(|row| (row.at, row.text)).collect()
}

/// How far a time is from the likely cause.
fn distance(focus: Time, at: Time) -> u64 {
    if at < focus { (focus.0 - at.0).saturating_mul(4) } else { at.0 - focus.0 }
}

/// The events that are shown, the number of all, and the time of the likely cause.
fn chosen(breach: &SeedViolation, trace: &Trace) -> (Vec<Row>, usize, Time) {
    let end = breach.at.unwrap_or(Time::NEVER);
    let steps = &trace.steps[..trace.steps.partition_point(|step| step.at <= end)];
    let requests = involved(trace, breach);
    let mut rows =
        Vec::from_iter((0..steps.len()).flat_map(|place| events(trace, place, &requests)));
    rows.extend(
        words::named(&breach.why).into_iter().filter_map(|client| last_grant(steps, client)),
    );
    let highlights = trace.highlights.iter().filter(|one| one.at <= end);
    rows.extend(highlights.map(|one| Row { at: one.at, text: one.text.clone(), weight: Usual }));
    // The cause is most likely soon after the first operation involved, or else soon before the end.
    let focus =
        rows.iter().filter(|row| row.weight == Named).map(|row| row.at).fold(end, Time::min);
    let all_events = rows.len();
    rows.compact_sort_by_key(|row| (row.weight, distance(focus, row.at), !row.at.0));
    rows.truncate(MAX_EVENTS);
    rows.compact_sort_by_key(|row| row.at);
    (rows, all_events, focus)
}

pub(super) fn text(breach: &SeedViolation, trace: &Trace, layout: Layout) -> String {
    let (mut rows, all_events, focus) = chosen(breach, trace);
    let until = trace.steps.partition_point(|step| step.at <= breach.at.unwrap_or(Time::NEVER));
    let (mut log, all_lines) = log_lines(&trace.steps[..until], &rows, &|at| distance(focus, at));
    let heading = format!(
        "\n{} {} of {} events, and {} of {} log lines\n",
        layout.colour.paint(NAME, "How it happened:"),
        rows.len(),
        count(all_events as u64),
        log.len(),
        count(all_lines as u64),
    );
    log.append(&mut rows);
    log.compact_sort_by_key(|row| row.at);
    let lines = String::from_iter(log.iter().map(|row| line(row.at, &row.text, layout)));
    heading + &lines + "  `replay` with --report FILE or --dump DIR gives all log lines.\n"
}

fn events(trace: &Trace, place: usize, requests: &[String]) -> Vec<Row> {
    let step = &trace.steps[place];
    let row = |text, weight| Row { at: step.at, text, weight };
    if let TraceCause::Fault { id, kind, phase, hit, text } = &step.cause {
        let text = match *phase {
            "strikes" => faults::occurs(trace, place),
            "heals" if !is_crash(kind) => faults::ends(kind, hit, text),
            _ => return Vec::new(),
        };
        return vec![row(
            if id == "0" { text } else { format!("fault {id}: {text}") },
            if faults::is_major(kind) { Usual } else { Minor },
        )];
    }
    let Some(node) = step.node else { return Vec::new() };
    let of_request = |text: &str, verb: &str| {
        requests
            .iter()
            .find_map(|id| Some(row(format!("{id} {verb} {}", cut(rest(text, id)?, 60)), Named)))
    };
    let event = |effect: &TraceEffect| match effect {
        TraceEffect::Claim { fact: Fact::Leads { .. } } => {
            Some(row(format!("{node} becomes the leader"), Usual))
        }
        TraceEffect::File { text, lost: true } => Some(row(format!("{node} {text}"), Usual)),
        TraceEffect::Invoke { text } => of_request(text, "starts:"),
        TraceEffect::Return { text, .. } => of_request(text, "ends:"),
        _ => None,
    };
    let restarts = step.cause == TraceCause::Boot && step.at > Time::ZERO;
    let restart = restarts.then(|| row(format!("{node} restarts"), Usual));
    restart.into_iter().chain(step.effects.iter().filter_map(event)).collect()
}

fn last_grant(steps: &[TraceStep], client: NodeId) -> Option<Row> {
    let enters =
        |effect: &TraceEffect| matches!(effect, TraceEffect::Claim { fact: Fact::Enters { .. } });
    let step =
        steps.iter().rfind(|step| step.node == Some(client) && step.effects.iter().any(enters))?;
    Some(Row { at: step.at, text: format!("{client} gets the lock"), weight: Named })
}

/// The lines of the servers that are shown between these events, and the number of all their lines.
fn log_lines(
    steps: &[TraceStep],
    events: &[Row],
    distance: &dyn Fn(Time) -> u64,
) -> (Vec<Row>, usize) {
    let mut all = Vec::new();
    for step in steps {
        for effect in &step.effects {
            if let (TraceEffect::Log { text }, Some(node)) = (effect, step.node)
                && !node.is_client()
            {
                all.push((step.at, node, text));
            }
        }
    }
    // Lines that differ only in their numbers say the same. Plain ones before the first event are about the start.
    let shape = |text: &str| {
        String::from_iter(
            text.to_lowercase()
                .split(|c: char| !c.is_alphanumeric())
                .filter(|word| word.chars().all(char::is_alphabetic)),
        )
    };
    let (mut seen, mut ranked) = (BTreeSet::new(), Vec::new());
    for (place, (at, _, text)) in
        all.iter().enumerate().filter(|(_, (.., text))| !text.starts_with(['(', ' ']))
    {
        let (gap, shape) = (events.partition_point(|event| event.at < *at), shape(text));
        let is_plain = !TELLING.iter().any(|word| shape.contains(word));
        ranked.extend((gap > 0 || !is_plain || events.is_empty()).then_some((
            (is_plain, distance(*at)),
            place,
            gap,
            shape,
        )));
    }
    ranked.compact_sort_by_key(|(rank, place, ..)| (*rank, !*place));
    let (mut in_gap, mut chosen) = (vec![0; events.len() + 1], BTreeSet::new());
    for (_, place, gap, shape) in ranked {
        if chosen.len() < MAX_LOG_LINES && in_gap[gap] < MAX_IN_A_ROW && seen.insert(shape) {
            in_gap[gap] += 1;
            chosen.insert(place);
        }
    }
    let row = |(at, node, text): (Time, NodeId, &String)| Row {
        at,
        text: format!("{node} | {}", cut(text, MAX_LENGTH)),
        weight: Usual,
    };
    (chosen.into_iter().map(|place| row(all[place])).collect(), all.len())
}
