//! How a violation of real servers happened: faults, leaders and the operations involved, with log lines between them.

use super::follow_value::Trail;
use super::rest;
use super::subject::Counterexample;
use crate::colour::NAME;
use crate::counterexample::causal_past::involved;
use crate::layout::Layout;
use crate::steps::fault_sentences;
use crate::typical::line;
use crate::words::{count, cut, wrap};
use Weight::{Minor, Named, Usual};
use results::fault::{FaultKind, FaultPhase};
use results::logs::{self, has_value};
use results::sorted::{VecMap, VecSet};
use results::summary::SeedViolation;
use results::trace::{Highlight, Trace, TraceCause, TraceEffect, TraceStep};
use results::{CompactSort, Fact, NodeId, Span, Time};
use std::borrow::Cow;
use std::cmp::Reverse;

/// The maximum numbers of events and of log lines, and the length of one.
const MAX_EVENTS: usize = 24;
const MAX_LOG_LINES: usize = 14;
const MAX_LENGTH: usize = 170;
/// The maximum numbers of minor faults, and of lines of the tests.
const MAX_MINOR: usize = 5;
const MAX_OF_TESTS: usize = 3;
/// The maximum number of log lines between two events.
const MAX_IN_A_ROW: usize = 3;
/// A value that more lines contain is there by chance.
pub(super) const MAX_WITH_VALUE: usize = 6;
/// With fewer events near the lines of a value, others are added. A fault can do its harm long before or after them.
const MIN_EVENTS: usize = 14;
/// A minor fault counts like a major one that is this much further from the subject.
const MINOR_DISTANCE: Span = Span::secs(2);
/// The fewest and the most faults in the counterexample of a subject, and the distance from it at which they stop to
/// matter.
const MIN_NEAR: usize = 2;
const MAX_NEAR: usize = 5;
const NEAR: Span = Span::secs(3);

/// The kinds of highlight that only say what the latest fault of connections has done.
const REMARKS: [(&str, FaultKind); 2] =
    [("resets", FaultKind::Reset), ("held messages", FaultKind::HoldConnection)];

pub(super) struct Row {
    pub at: Time,
    pub text: String,
    weight: Weight,
    /// The index of the step in which the fault occurs that it is about.
    fault: Option<usize>,
    /// Whether it is a fault that a step of a node has set off.
    pub is_reaction: bool,
}

impl Row {
    fn new(at: Time, text: String, weight: Weight) -> Row {
        Row { at, text, weight, fault: None, is_reaction: false }
    }

    pub(crate) fn named(at: Time, text: String) -> Row {
        Row::new(at, text, Named)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    /// An event of an operation or a holder that the violation names.
    Named,
    Usual,
    /// A fault of single messages, or of a speed.
    Minor,
}

/// The events of the counterexample, without the log lines that state no fact.
pub(crate) fn moments(violation: &SeedViolation, trace: &Trace) -> Vec<(Time, String)> {
    if let Some(counterexample) = Counterexample::of(violation, trace) {
        return counterexample.moments();
    }
    chosen(violation, trace).0.into_iter().map(|row| (row.at, row.text)).collect()
}

/// Returns the faults and other events that are nearest to these times, each with all its rows, and whether these are
/// all. If the cluster `is_stalled`, even a distant one may be the cause.
pub(super) fn events_near(
    violation: &SeedViolation,
    trace: &Trace,
    times: &[Time],
    is_stalled: bool,
) -> (Vec<Row>, bool) {
    let end = violation.at.unwrap_or(Time::NEVER);
    let steps = &trace.steps[..trace.steps.partition_point(|step| step.at <= end)];
    let mut rows = Vec::from_iter((0..steps.len()).flat_map(|index| events(trace, index, &[])));
    rows.retain(|row| row.fault.is_some());
    rows.extend(highlights(trace, end, &|kind| kind != "transactions in doubt"));

    // Group the rows by their faults.
    rows.compact_sort_by_key(|row| (row.fault, row.at));
    let mut groups = Vec::<Vec<Row>>::new();
    for row in rows {
        match groups.last_mut() {
            Some(group) if row.fault.is_some() && group[0].fault == row.fault => group.push(row),
            _ => groups.push(vec![row]),
        }
    }

    // A fault that lasts at one of the times has no distance. A minor one must be much nearer than a major one.
    let distance = |group: &Vec<Row>| {
        let from = group[0].at;
        let to = if group.len() == 1 && group[0].fault.is_some() {
            end
        } else {
            group[group.len() - 1].at
        };
        let nearest =
            times.iter().map(|at| from.since(*at).max(at.since(to))).min().unwrap_or_default();
        (if group[0].weight == Minor { nearest + MINOR_DISTANCE } else { nearest }, Reverse(from))
    };

    // A crash between the first and the last time can destroy what the subject needs, so it comes before all others.
    let is_crash = |group: &Vec<Row>| {
        let cause = group[0].fault.map(|index| &trace.steps[index].cause);
        matches!(cause, Some(TraceCause::Fault { kind, .. }) if kind.is_crash())
    };
    let is_within = |at: Time| times.iter().any(|it| *it <= at) && times.iter().any(|it| at <= *it);
    groups.compact_sort_by_key(|group| {
        (!(is_crash(group) && is_within(group[0].at)), distance(group))
    });

    // What a crash has destroyed stays lost, but an old partition rarely matters. A shrunk run needs all its faults.
    let all = groups.len();
    let mut rows = Vec::new();
    let mut chosen = 0;
    for group in groups {
        let may_matter =
            is_stalled || is_crash(&group) || distance(&group).0 <= NEAR || chosen < MIN_NEAR;
        if may_matter && chosen < MAX_NEAR || trace.details.is_shrunk {
            rows.extend(group);
            chosen += 1;
        }
    }
    rows.compact_sort_by_key(|row| (row.at, row.fault));
    (rows, chosen == all)
}

/// How far a time is from the likely cause.
fn distance(focus: Time, at: Time) -> u64 {
    if at < focus { (focus.0 - at.0).saturating_mul(4) } else { at.0 - focus.0 }
}

/// Chooses the events of the timeline. Returns them, the number of all events, and the time of the likely cause.
fn chosen(violation: &SeedViolation, trace: &Trace) -> (Vec<Row>, usize, Time) {
    let end = violation.at.unwrap_or(Time::NEVER);
    let steps = &trace.steps[..trace.steps.partition_point(|step| step.at <= end)];
    let mut rows = all_rows(violation, trace, steps, end);
    let all_events = rows.len();

    // Find the time of the cause. The best clue is the trail: the log lines with a value that the violation names.
    let likely = likely_cause(violation, trace, &rows, steps, end);
    let trail = Trail::of(violation, trace, &lines_of_servers(trace, steps.len()));
    let focus = trail.as_ref().map_or(likely, |trail| trail.from);

    // Drop the events far from the trail, which would only hide the cause. If no event is near it, the cause came
    // later, so ignore the trail.
    let is_met =
        |trail: &Trail| rows.iter().any(|row| row.weight != Minor && trail.is_near(row.at));
    let trail = trail.filter(is_met);
    if let Some(trail) = &trail {
        rows = near_trail(rows, trail, end);
    }

    // Sort the events by their weight, then by their distance from the cause, then the latest first.
    let distance = |at| trail.as_ref().map_or(distance(focus, at), |trail| trail.distance(at));
    rows.compact_sort_by_key(|row| (row.weight, distance(row.at), Reverse(row.at)));
    promote_events_of_failed_node(violation, &mut rows);

    // Keep the most important events and a few minor ones, in the order of time.
    rows.compact_sort_by_key(|row| row.weight);
    let important = rows.partition_point(|row| row.weight < Minor);
    rows.truncate(MAX_EVENTS.min(important + MAX_MINOR));

    // A restart or a remark makes no sense without its fault.
    for index in Vec::from_iter(rows.iter().filter_map(|row| row.fault)) {
        let at = trace.steps[index].at;
        if !rows.iter().any(|row| row.fault == Some(index) && row.at == at) {
            rows.splice(..0, events(trace, index, &[]));
        }
    }
    rows.compact_sort_by_key(|row| row.at);
    (rows, all_events, focus)
}

/// Raises the weight of the events of a node that has panicked or not recovered, so that later faults at other nodes
/// do not hide them.
fn promote_events_of_failed_node(violation: &SeedViolation, rows: &mut [Row]) {
    if !["nodes-recover", "no-panic"].contains(&violation.property.as_str()) {
        return;
    }
    let node = &violation.involved.subject;
    let own = rows.iter_mut().filter(|row| row.text.split([' ', ',']).any(|word| word == node));
    for row in own.take(MAX_EVENTS / 2) {
        row.weight = Named;
    }
}

/// All events of these steps that a counterexample could show. `end` is the time of the violation.
fn all_rows(violation: &SeedViolation, trace: &Trace, steps: &[TraceStep], end: Time) -> Vec<Row> {
    let requests = involved(violation);
    let mut rows =
        Vec::from_iter((0..steps.len()).flat_map(|index| events(trace, index, &requests)));

    let named = &violation.involved.nodes;
    rows.extend(named.iter().filter_map(|client| last_grant(steps, *client)));

    for (property, at, text) in &trace.details.requests {
        if *property == violation.property {
            rows.push(Row::new(*at, text.clone(), Named));
        }
    }

    rows.extend(highlights(trace, end, &|_| true));
    rows
}

/// Estimates the time of the cause from the events alone.
fn likely_cause(
    violation: &SeedViolation,
    trace: &Trace,
    rows: &[Row],
    steps: &[TraceStep],
    end: Time,
) -> Time {
    // The cause is most likely soon after the first operation involved, or else soon before the end.
    let focus =
        rows.iter().filter(|row| row.weight == Named).map(|row| row.at).fold(end, Time::min);
    let focus = last_seen(violation, steps).map_or(focus, |at| at.max(focus));

    // Without any other clue, look at the time when a stuck node was last ready.
    let stuck =
        trace.highlights.iter().find(|event| event.kind == "last readiness" && focus == end);
    stuck.map_or(focus, |event| event.at.min(end))
}

/// Keeps the events near a trail, those at the `end` and the named ones. Others fill the list up to its minimum.
fn near_trail(rows: Vec<Row>, trail: &Trail, end: Time) -> Vec<Row> {
    let is_near = |row: &Row| trail.is_near(row.at) || row.at == end || row.weight == Named;
    let (near, mut far): (Vec<Row>, Vec<Row>) = rows.into_iter().partition(is_near);

    far.compact_sort_by_key(|row| (row.weight, trail.distance(row.at)));
    far.truncate(MIN_EVENTS.saturating_sub(near.len()));
    far.compact_sort_by_key(|row| row.at);
    far.into_iter().chain(near).collect()
}

/// When a read last had the element that was lost.
fn last_seen(violation: &SeedViolation, steps: &[TraceStep]) -> Option<Time> {
    let element = violation.involved.lost_element.as_deref()?;
    let has_it = |effect: &TraceEffect| match effect {
        TraceEffect::Return { text, .. } => {
            text.split_once('[').is_some_and(|(_, list)| has_value(list, element))
        }
        _ => false,
    };
    steps.iter().rfind(|step| step.effects.iter().any(has_it)).map(|step| step.at)
}

/// The highlights of the wanted kinds until this time. Those with the same text are one row.
fn highlights(trace: &Trace, end: Time, is_wanted: &dyn Fn(&str) -> bool) -> Vec<Row> {
    let mut equal = VecMap::<&String, Vec<&Highlight>>::new();
    for event in fault_sentences::other_highlights(trace) {
        if event.at <= end && is_wanted(event.kind) {
            equal.entry(&event.text).or_default().push(event);
        }
    }

    let mut rows = Vec::new();
    for (text, events) in equal {
        let Highlight { at, kind, .. } = *events[0];
        let more = events[1..]
            .last()
            .map(|last| format!(" ({} times, until {})", events.len(), last.at.short()));
        let cause = REMARKS.iter().find(|(remark, _)| *remark == kind);
        let fault =
            cause.and_then(|(_, cause)| last_fault(trace, at, &|_, kind, _| kind == *cause));
        rows.push(Row { fault, ..Row::new(at, text.clone() + &more.unwrap_or_default(), Usual) });
    }
    rows
}

/// Whether a fault with this id, this kind and these nodes is the one that is searched for.
type IsFault<'a> = &'a dyn Fn(&str, FaultKind, &[NodeId]) -> bool;

/// The index of the last step until this time in which such a fault occurs.
fn last_fault(trace: &Trace, until: Time, fits: IsFault<'_>) -> Option<usize> {
    let steps = &trace.steps[..trace.steps.partition_point(|step| step.at <= until)];
    steps.iter().rposition(|step| match &step.cause {
        TraceCause::Fault { id, kind, phase: FaultPhase::Starts, hit, .. } => fits(id, *kind, hit),
        _ => false,
    })
}

/// Says where the lines are that a counterexample leaves out, and how to get rid of needless faults.
pub(super) fn where_to_look(has_all_events: bool, layout: Layout) -> String {
    let mut text = "All log lines are in the `.log` file next to the failure file.".to_owned();
    if !has_all_events {
        text += " Some events are omitted; `shrink` finds the faults that this failure needs.";
    }
    wrap(&text, layout.width - 2).iter().map(|line| format!("  {line}\n")).collect()
}

/// Writes the timeline of a violation: the chosen events, with the most telling log lines between them.
pub(super) fn text(violation: &SeedViolation, trace: &Trace, layout: Layout) -> String {
    let (mut rows, all_events, focus) = chosen(violation, trace);
    let until = trace.steps.partition_point(|step| step.at <= violation.at.unwrap_or(Time::NEVER));
    let lines = lines_of_servers(trace, until);
    let all_lines = lines.len();

    // The trail has the log lines with a value that the violation names. Its summary comes first.
    let trail = Trail::of(violation, trace, &lines);
    let mut log = choose_log_lines(violation, trace, lines, &rows, trail.as_ref(), focus);
    let mut out = trail.map_or(String::new(), |trail| trail.text(trace, until, layout));

    // The heading has figures only for what the timeline shows in part.
    let mut parts = Vec::new();
    for (shown, all, what) in
        [(rows.len(), all_events, "events"), (log.len(), all_lines, "log lines")]
    {
        if (1..all).contains(&shown) {
            parts.push(format!(" {shown} of {} {what}", count(all as u64)));
        }
    }
    out += &format!("\n{}{}\n", layout.colour.paint(NAME, "How it happened:"), parts.join(", and"));

    // Merge the events and the log lines by their time.
    let has_left_out = rows.len() < all_events;
    log.append(&mut rows);
    log.compact_sort_by_key(|row| row.at);
    out.extend(log.iter().map(|row| line(row.at, &with_own_paths(&row.text), layout)));

    out + &where_to_look(!has_left_out, layout)
}

/// Chooses the log lines that stand between the events. `focus` is the time of the likely cause.
fn choose_log_lines(
    violation: &SeedViolation,
    trace: &Trace,
    mut lines: Vec<Line<'_>>,
    events: &[Row],
    trail: Option<&Trail>,
    focus: Time,
) -> Vec<Row> {
    let tester = trace.details.tester;
    let usual = usual_shapes(trace);

    // Without a trail, prefer the lines that have a number of the violation, and those near the likely cause.
    let Some(trail) = trail else {
        let values = rare_numbers(violation, &lines);
        let is_named = |(_, _, text): &Line<'_>| values.iter().any(|value| has_value(text, value));
        return log_lines(&lines, events, tester, &usual, &is_named, &|at| distance(focus, at));
    };

    // Otherwise, prefer the lines of the trail and their neighbours.
    let neighbours = trail.neighbours(&lines);
    let is_named = |line: &Line<'_>| {
        let (_, _, text) = line;
        trail.has(text) || trail.has_other(text) || neighbours.iter().any(|other| other == line)
    };

    // Drop the later attempts of a test, because each quotes the value again.
    if violation.property == "eventually" {
        lines.retain(|(at, node, _)| tester != Some(*node) || trail.is_near(*at));
    }

    // Of the other lines, keep only the errors from the first event to the end of the trail.
    let first = events.first().map_or(Time::NEVER, |event| event.at);
    lines.retain(|line| {
        let (at, _, text) = line;
        let is_covered = trail.is_near(*at) || (first..trail.from).contains(at);
        is_named(line) || (is_covered && weight(text, &usual) == logs::Weight::Error)
    });
    log_lines(&lines, events, tester, &usual, &is_named, &|at| trail.distance_to_ends(at))
}

/// The numbers of a violation of the history that are rare enough to find its log lines.
fn rare_numbers<'a>(violation: &'a SeedViolation, lines: &[Line<'_>]) -> Vec<&'a str> {
    let numbers = violation.involved.numbers.iter().filter(|_| violation.involved.is_of_history);
    let mut values = Vec::from_iter(numbers.map(String::as_str));

    // The values of registers are single digits, which any line can have.
    values.retain(|value| value.len() > 1 || violation.property != "linearizable");
    values.retain(|value| {
        lines.iter().filter(|line| has_value(&line.2, value)).count() <= MAX_WITH_VALUE
    });
    values
}

/// Programs see the user's folder under a fixed path. The names of crash points have no numbers.
pub(super) fn with_own_paths(text: &str) -> String {
    let mut text = text.replace("`sim-host/4/3/2/1/here`", "`.`");
    for folder in ["/sim-host/4/3/2/1/here/", "sim-host/4/3/2/1/here/", "/sim-host/*/*/*/*/here/"] {
        text = text.replace(folder, "");
    }
    text
}

/// Returns the events of the step at this index: a fault, a restart, a new leader, a lost file, or one of the
/// `requests`.
fn events(trace: &Trace, index: usize, requests: &[String]) -> Vec<Row> {
    let step = &trace.steps[index];
    let row = |text, weight| Row::new(step.at, text, weight);

    // The end of a crash is left out, because the restart shows it.
    if let TraceCause::Fault { id, kind, phase, .. } = &step.cause {
        let text = match *phase {
            FaultPhase::Starts => fault_sentences::occurs(trace, index),
            FaultPhase::Heals if !kind.is_crash() => fault_sentences::heals(trace, index),
            _ => return Vec::new(),
        };
        let text = if id == "0" { text } else { format!("fault {id}: {text}") };
        let weight = if fault_sentences::is_major(*kind) { Usual } else { Minor };
        let fault = match *phase {
            FaultPhase::Starts => Some(index),
            _ => last_fault(trace, step.at, &|other, _, _| other == id),
        };
        let mut at_once = trace.steps[..index].iter().rev().take_while(|other| other.at == step.at);
        let is_reaction = fault == Some(index) && at_once.any(|other| other.node.is_some());
        return vec![Row { fault, is_reaction, ..row(text, weight) }];
    }

    let Some(node) = step.node else { return Vec::new() };
    let crash =
        || last_fault(trace, step.at, &|_, kind, hit| kind.is_crash() && hit.contains(&node));
    let mut rows = Vec::new();
    if step.cause == TraceCause::Boot && step.at > Time::ZERO {
        rows.push(Row { fault: crash(), ..row(format!("{node} restarts"), Usual) });
    }

    // Add a row for each notable effect. A request gets one only if it is among the `requests`.
    for effect in &step.effects {
        let event = match effect {
            TraceEffect::Claim { fact: Fact::Leads { .. } } => {
                Some((format!("{node} becomes the leader"), Usual))
            }
            TraceEffect::File { text, lost: true } => {
                rows.push(Row { fault: crash(), ..row(format!("{node} {text}"), Usual) });
                None
            }
            TraceEffect::Invoke { text } => describe_request(requests, text, &|id| {
                let mut asked = trace.details.programs.asked.iter();
                let known =
                    asked.find(|(known, _)| known.client == node && known.to_string() == id);
                known.map_or("starts:".into(), |(_, server)| format!("asks {server}:"))
            }),
            TraceEffect::Return { text, .. } => {
                describe_request(requests, text, &|_| "ends:".into())
            }
            _ => None,
        };
        rows.extend(event.map(|(text, weight)| row(text, weight)));
    }
    rows
}

/// Returns the words and the weight for the start or the end of a request, if it is one of the `requests`.
fn describe_request(
    requests: &[String],
    text: &str,
    verb: &dyn Fn(&str) -> String,
) -> Option<(String, Weight)> {
    requests.iter().find_map(|id| {
        let operation = cut(rest(text, id)?, 60);
        Some((format!("{id} {} {operation}", verb(id)), Named))
    })
}

fn last_grant(steps: &[TraceStep], client: NodeId) -> Option<Row> {
    let enters =
        |effect: &TraceEffect| matches!(effect, TraceEffect::Claim { fact: Fact::Enters { .. } });
    let step =
        steps.iter().rfind(|step| step.node == Some(client) && step.effects.iter().any(enters))?;
    Some(Row::new(step.at, format!("{client} gets the lock"), Named))
}

pub(super) type Line<'a> = (Time, NodeId, Cow<'a, str>);

/// The log lines in the first steps, without those of clients and setups.
pub(super) fn lines_of_servers(trace: &Trace, steps: usize) -> Vec<Line<'_>> {
    let mut all = Vec::new();
    for step in &trace.steps[..steps] {
        let has_started = |node: &NodeId| {
            trace.details.started.get(node).is_none_or(|at| *at == Time::ZERO || *at < step.at)
        };
        let Some(node) = step.node.filter(|node| !node.is_client() && has_started(node)) else {
            continue;
        };
        for effect in &step.effects {
            if let TraceEffect::Log { text } = effect {
                all.push((step.at, node, logs::message(text)));
            }
        }
    }
    all
}

/// Our own lines start with a bracket. An indented one continues another, unless it starts with a time.
pub(super) fn is_event(line: &str) -> bool {
    !line.starts_with(['(', ' ']) || line.trim_start().starts_with(|c: char| c.is_ascii_digit())
}

/// Chooses the log lines that are shown between these events. It prefers those that the violation names.
fn log_lines(
    all: &[Line<'_>],
    events: &[Row],
    tester: Option<NodeId>,
    usual: &VecSet<String>,
    is_named: &dyn Fn(&Line<'_>) -> bool,
    distance: &dyn Fn(Time) -> u64,
) -> Vec<Row> {
    // Rank the lines: the named ones first, then by their weight, then by their distance from the cause. A `gap` is the
    // space between two events.
    let mut ranked = Vec::new();
    let mut alike = VecMap::<String, u64>::new();
    for (index, line) in all.iter().enumerate() {
        let (at, _, text) = line;
        if !is_event(text) {
            continue;
        }
        let gap = events.partition_point(|event| event.at < *at);
        let weight = weight(text, usual);
        let is_unnamed = !is_named(line);

        // Skip expected lines, those that an event quotes, and the plain ones about the start before the first event.
        let is_banner =
            gap == 0 && weight == logs::Weight::Plain && is_unnamed && !events.is_empty();
        if weight != logs::Weight::Expected && !is_banner && !is_quoted(text, events) {
            *alike.entry(shape(text)).or_default() += 1;
            ranked.push(((is_unnamed, weight, distance(*at)), index, gap));
        }
    }
    ranked.compact_sort_by_key(|(rank, index, _)| (*rank, Reverse(*index)));

    // Take the best lines within the limits: in all, for the tests, and for each gap.
    let mut in_gap = vec![0; events.len() + 1];
    let mut chosen = VecMap::new();
    let mut of_tests = 0;
    for ((is_unnamed, ..), index, gap) in ranked {
        let (at, node, text) = &all[index];
        let is_of_test = tester == Some(*node);
        let are_tests_full = is_of_test && of_tests == MAX_OF_TESTS;
        let is_gap_full = is_unnamed && in_gap[gap] >= MAX_IN_A_ROW;
        if chosen.len() == MAX_LOG_LINES || are_tests_full || is_gap_full {
            continue;
        }

        // Of the unnamed lines that are alike, show only the first, with the number of the rest.
        let more = match alike.remove(&shape(text)) {
            None if is_unnamed => continue,
            Some(many @ 3..) if is_unnamed => format!(" (and {} similar lines)", count(many - 1)),
            _ => String::new(),
        };

        in_gap[gap] += 1;
        of_tests += usize::from(is_of_test);
        let text = format!("{node} | {}{more}", cut(text, MAX_LENGTH));
        chosen.insert(index, Row::new(*at, text, Usual));
    }
    chosen.into_values().collect()
}

/// The shapes of the errors that the servers have logged before the first fault. The run without faults has them too.
pub(super) fn usual_shapes(trace: &Trace) -> VecSet<String> {
    let is_fault = |step: &TraceStep| matches!(step.cause, TraceCause::Fault { .. });
    let first_fault = trace.steps.iter().position(is_fault).unwrap_or_default();
    let first_short_read =
        trace.details.programs.short_reads.first().map_or(Time::NEVER, |read| read.0);

    let mut shapes = VecSet::new();
    for (at, _, text) in lines_of_servers(trace, first_fault) {
        if at < first_short_read && logs::weight(&text) == logs::Weight::Error {
            shapes.insert(shape(&text));
        }
    }
    shapes
}

/// How much a line says. An error that is `usual` without any fault does not explain a failure.
pub(super) fn weight(text: &str, usual: &VecSet<String>) -> logs::Weight {
    match logs::weight(text) {
        logs::Weight::Error if usual.contains(&shape(text)) => logs::Weight::Plain,
        weight => weight,
    }
}

/// Whether one of the events already quotes this log line.
fn is_quoted(text: &str, events: &[Row]) -> bool {
    let mut quotes = events.iter().filter_map(|event| event.text.split_once(" | "));
    quotes.any(|(_, quoted)| quoted.starts_with(text))
}

/// The words of a log line without its numbers. Lines with the same shape say the same.
pub(super) fn shape(text: &str) -> String {
    let words = text.split(|c: char| !c.is_alphanumeric());
    String::from_iter(words.filter(|word| word.chars().all(char::is_alphabetic)))
}
