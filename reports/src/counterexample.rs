//! How a violation happened: the property, the reason, the operations involved, and the steps that led to it.
//!
//! - It is built from data, never guessed from the text of messages. A protocol supplies its voters and its terms
//!   through `Reporting`. A built-in one writes its captions with `narrate!`, where a node decides, so a caption cannot
//!   give a reason that the code did not have.
//! - The choice of steps does not know which bug was planted. It must work just as well for an unknown bug.

pub(crate) mod arrows;
pub(crate) mod caption;
pub(crate) mod causal_past;
pub(crate) mod chain;
mod follow_value;
pub(crate) mod nodes;
pub(crate) mod outline;
pub(crate) mod properties;
pub(crate) mod server_timeline;
mod services;
pub(crate) mod space_time_diagram;
mod subject;

pub use properties::{choose_lead, further, further_text, lead, lead_of_seed};

use self::causal_past::{involved, repeated_write};
use self::nodes::States;
use self::outline::Outline;
use self::space_time_diagram::{Words, draw};
use crate::colour::{BAD, DIM, NAME, WARN};
use crate::layout::Layout;
use crate::words::{self, count, counted, cut, instant, width, wrap};
use results::summary::SeedViolation;
use results::trace::{Highlight, Topic, Trace, TraceEffect, TraceOperation, TraceStep};
use results::{CompactSort, NodeId, Time, stored_text};
use std::fmt::Write;

/// The maximum number of operations that are listed.
const MAX_OPERATIONS: usize = 12;
const MAX_HIGHLIGHTS: usize = 4;
const MAX_LOG_LINES: usize = 10;

/// The counterexample of a violation, and the command that replays it. `about_property` says in one line what the
/// property means.
pub fn counterexample(
    violation: &SeedViolation,
    about_property: &str,
    trace: &Trace,
    layout: impl Into<Layout>,
) -> String {
    let layout = layout.into();
    let mut out = without_replay(violation, about_property, trace, layout);
    if !violation.replay.is_empty() {
        let _ = writeln!(out, "\nReplay it:  {}", layout.colour.paint(NAME, &violation.replay));
    }
    out
}

/// The counterexample of a violation alone, as [`text::run`](crate::text::run) takes it.
pub fn without_replay(
    violation: &SeedViolation,
    about_property: &str,
    trace: &Trace,
    layout: impl Into<Layout>,
) -> String {
    text(violation, about_property, trace, false, layout.into())
}

/// Returns the counterexample of a violation as text. If it `is_verbose`, each step has its full sentence instead of
/// its caption.
pub fn text(
    violation: &SeedViolation,
    about: &str,
    trace: &Trace,
    is_verbose: bool,
    layout: Layout,
) -> String {
    let mut out = head(violation, about, trace, layout);
    if trace.is_of_servers && !trace.steps.is_empty() {
        return out + &of_servers(violation, trace, layout);
    }
    let Some(outline) = Outline::of(violation, trace) else {
        return out + "\nNo steps were recorded.\n";
    };

    // A run in an exact order is as short as possible, so all its events are shown.
    let heading = layout.colour.paint(NAME, "How it happened:");
    if let Some(until) = trace.details.ordered_until {
        out += &format!("\n{heading} all events, numbered in order\n");
        out += &draw(&outline, &violation.property, Words::Sentences, layout);
        if until != Time::NEVER {
            out += &(wrap(LATER, layout.width).join("\n") + "\n");
        }
        return out;
    }

    // The chain of reasons comes first, and then the heading of the diagram. If something has failed to happen, no
    // step "led to" the violation.
    out += &chain::text(&outline, layout);
    let has_cause = violation.step.is_some() || !involved(violation).is_empty();
    let how = if has_cause { "led to" } else { "before" };
    let past = &trace.steps[..=outline.acts.end];
    let shown = count(outline.steps.len() as u64);
    let all = counted(past[outline.acts.end].number, "step");
    out += &format!("\n{heading} {shown} of {all} {how} the violation\n");

    // Draw the diagram. A difference that belongs to none of its rows stands below it.
    let words = if is_verbose { Words::Sentences } else { Words::Captions };
    out += &draw(&outline, &violation.property, words, layout);
    if let Some(difference) = &outline.difference
        && difference.index.is_none()
    {
        for line in wrap(&difference.text, layout.width - 4) {
            out += &format!("  {}\n", layout.colour.paint(WARN, &line));
        }
    }

    if trace.details.needs_repeated_write.contains(&violation.property) {
        out += &repeated_write_note(&outline, layout);
    }

    // The states that matter follow: those of the clients, and those of the nodes. A chain of reasons has the states
    // and the earlier events that matter, so it leaves the others to `--verbose`.
    out += &operations_text(violation, trace, layout);
    let has_room = is_verbose || outline.chain.is_empty();
    if has_room {
        out += &States::of(violation, &outline, words).text(layout);
    }
    if trace.details.causes.is_none() {
        out += &services::text(violation, trace, layout);
    }

    // The clues, the earlier events and the log come last.
    out += &clues(violation, trace, layout);
    if has_room {
        out += &events("Earlier in this run", &highlights(violation, trace), layout);
    }
    out + &log(past, &outline.columns, layout)
}

/// Explains why a write reaches the cluster twice, if the diagram shows that.
fn repeated_write_note(outline: &Outline<'_>, layout: Layout) -> String {
    let rows = outline.steps.iter().map(|step| &step.row);
    let repeated =
        rows.clone().find_map(|row| repeated_write(outline.acts.trace, row, rows.clone()));
    let Some(write) = repeated else { return String::new() };

    let note = format!(
        "The write {write} arrived twice, and the same run passes if each write arrives only once. A protocol must \
         recognise a repeated write, or declare `writes_sent_once`."
    );
    String::from_iter(wrap(&note, layout.width - 4).iter().map(|line| format!("  {line}\n")))
}

/// The steps of real servers explain little, so their counterexample quotes what they have logged and sent.
fn of_servers(violation: &SeedViolation, trace: &Trace, layout: Layout) -> String {
    let mut out = String::new();
    if let Some(counterexample) = subject::Counterexample::of(violation, trace) {
        out += &counterexample.text(layout);
    } else {
        out += &operations_text(violation, trace, layout);
        out += &server_timeline::text(violation, trace, layout);
        out += &services::text(violation, trace, layout);
    }

    for (_, sentence) in trace.details.needs.iter().filter(|need| need.0 == violation.property) {
        let _ = writeln!(out, "\n{}", wrap(sentence, layout.width).join("\n"));
    }
    out
}

const LATER: &str = "After the last event, messages in flight are lost, a node that is down stays down, and the \
    other nodes run on without faults. Rows marked `later`, if any, are their first distinct steps.";

/// An exact order of events in which a node claims this fact.
pub fn reached(fact: &str, trace: &Trace, layout: Layout) -> String {
    let heading = layout.colour.paint(NAME, &format!("How `{fact}` can happen:"));
    let outline = Outline::of(&SeedViolation::default(), trace);
    let diagram = outline.map(|outline| draw(&outline, "", Words::Sentences, layout));
    format!("{heading} all events, numbered in order\n{}", diagram.unwrap_or_default())
}

/// Events under a heading. Empty if there are none.
fn events(heading: &str, events: &[&Highlight], layout: Layout) -> String {
    if events.is_empty() {
        return String::new();
    }

    let lines = events.iter().map(|event| crate::typical::line(event.at, &event.text, layout));
    format!("\n{}\n{}", layout.colour.paint(NAME, heading), String::from_iter(lines))
}

/// The events that explain a wrong history, if the violation is about it.
fn clues(violation: &SeedViolation, trace: &Trace, layout: Layout) -> String {
    let Some(first) = trace.clues.first().filter(|_| violation.involved.is_of_history) else {
        return String::new();
    };
    events(first.kind, &Vec::from_iter(&trace.clues), layout)
}

/// The last lines that these nodes and clients have logged.
fn log(steps: &[TraceStep], nodes: &[NodeId], layout: Layout) -> String {
    let mut lines = Vec::new();
    for step in steps.iter().rev() {
        let Some(node) = step.node.filter(|node| nodes.contains(node)) else { continue };
        for effect in step.effects.iter().rev() {
            if let (TraceEffect::Log { text }, ..MAX_LOG_LINES) = (effect, lines.len()) {
                lines.insert(0, crate::typical::line(step.at, &format!("{node} {text}"), layout));
            }
        }
    }
    if lines.is_empty() {
        return String::new();
    }
    format!("\n{}\n{}", layout.colour.paint(NAME, "The end of the log"), lines.concat())
}

/// The last main events before the violation. If it names nodes or clients, only those about them.
pub(crate) fn highlights<'a>(violation: &SeedViolation, trace: &'a Trace) -> Vec<&'a Highlight> {
    let named = &violation.involved.nodes;
    let concerns = |text: &str| {
        named.is_empty()
            || trace.details.is_shrunk
            || stored_text::nodes(text).iter().any(|node| named.contains(node))
    };

    let mut all = Vec::from_iter(&trace.highlights);
    all.retain(|event| violation.at.is_none_or(|at| event.at <= at));
    all.retain(|event| concerns(&event.text) && !violation.involved.quoted.contains(&event.text));
    all.split_off(all.len().saturating_sub(MAX_HIGHLIGHTS))
}

/// Returns the first line of a counterexample, such as "linearizable failed in seed 7 at 1.2s, in step 345".
fn first_line(property: &str, violation: &SeedViolation, trace: &Trace, layout: Layout) -> String {
    // An exact order of events has no seed, and its times mean nothing.
    let mut place = " failed".to_owned();
    if trace.details.ordered_until.is_none() {
        // The file of a shrunk run has its own seed, which means nothing in the original scenario.
        if !trace.details.is_shrunk {
            let _ = write!(place, " in seed {}", violation.seed);
        }
        if let Some(at) = violation.at {
            let _ = write!(place, " at {}", at.short());
        }
        if let Some(step) = violation.step {
            let _ = write!(place, ", in step {}", count(step));
        }
    }

    // If both do not fit on one line, the place goes below the property.
    let mut out = layout.colour.paint(BAD, property);
    if width(property) + width(&place) > layout.width {
        for line in wrap(place.trim_start(), layout.width - 4) {
            let _ = write!(out, "\n  {line}");
        }
    } else {
        out += &place;
    }
    out + "\n"
}

/// Says which property failed, where, why, and what the property means.
fn head(violation: &SeedViolation, about: &str, trace: &Trace, layout: Layout) -> String {
    let property = cut(&crate::verdict::named(&violation.property), layout.width);
    let mut out = first_line(&property, violation, trace, layout);

    // The reason follows, and then the meaning of the property.
    for line in wrap(&violation.why, layout.width - 4) {
        let _ = writeln!(out, "{}", format!("  {line}").trim_end());
    }
    if !about.is_empty() {
        for line in wrap(&format!("{property} means: {about}"), layout.width - 4) {
            let _ = writeln!(out, "  {}", layout.colour.paint(DIM, &line));
        }
    }

    // The last lines say what has caused the failure, if that is known.
    for (id, about) in &trace.details.bugs {
        for line in wrap(&format!("Planted bug {id}: {about}"), layout.width - 4) {
            let _ = writeln!(out, "  {}", layout.colour.paint(WARN, &line));
        }
    }
    if !trace.details.is_shrunk && trace.details.needs_no_fault.contains(&violation.property) {
        let _ = writeln!(
            out,
            "  {}",
            layout.colour.paint(NAME, "This failure occurs without any injected fault.")
        );
    }
    out
}

fn operations_text(violation: &SeedViolation, trace: &Trace, layout: Layout) -> String {
    let lines = operations(violation, trace, layout);
    if lines.is_empty() {
        return lines;
    }

    let heading = layout.colour.paint(NAME, "Operations involved");
    format!("\n{heading}\n{lines}{}", order(violation, trace, layout))
}

/// The operations that a violation names: when each started and ended, and its result.
pub(crate) fn operations(violation: &SeedViolation, trace: &Trace, layout: Layout) -> String {
    let mut named = involved(violation);

    // The counterexample of real servers has no row for a request.
    if trace.is_of_servers {
        let mut others = causal_past::kept_operations(trace);
        others.retain(|request| !named.contains(request));
        named.append(&mut others);
    }

    let mut rows = Vec::new();
    for request in named.iter().take(MAX_OPERATIONS) {
        let (begun, ended) = start_and_end(trace, request);
        let Some((at, op)) = begun else { continue };
        let end = ended.map_or("never ended".to_owned(), |(at, how): (Time, &str)| {
            format!("{}  result: {}", instant(at), in_words(trace, Topic::Response, request, how))
        });
        rows.push((request, cut(in_words(trace, Topic::Request, request, op), 40), at, end));
    }

    let widest = rows.iter().map(|(_, op, ..)| width(op)).fold(26, usize::max);
    let mut out = String::new();
    for (request, op, at, end) in rows {
        let line =
            format!("  {request:<8} {}  {:>9} to {end}", words::pad(&op, widest), instant(at));
        let _ = writeln!(out, "{}", cut(&line, layout.width));
    }

    if named.len() > MAX_OPERATIONS {
        let _ = writeln!(out, "  and {} more", named.len() - MAX_OPERATIONS);
    }
    out
}

/// What a request asks for or returns, in the words of its service if that has any.
fn in_words<'a>(trace: &'a Trace, topic: Topic, request: &str, text: &'a str) -> &'a str {
    trace.details.narration.phrase(topic, &format!("{request} {text}")).unwrap_or(text)
}

/// When a request started and what it asked for, and when it ended and with which result.
fn start_and_end<'a>(trace: &'a Trace, request: &str) -> (Option<Moment<'a>>, Option<Moment<'a>>) {
    let mut begun = None;
    let mut ended = None;
    for step in &trace.steps {
        for effect in &step.effects {
            match effect {
                TraceEffect::Invoke { text } => {
                    begun = rest(text, request).map(|rest| (step.at, rest)).or(begun);
                }
                TraceEffect::Return { text, .. } => {
                    ended = rest(text, request).map(|rest| (step.at, rest)).or(ended);
                }
                _ => {}
            }
        }
    }
    (begun, ended)
}

/// The time and the text of the start or the end of a request.
type Moment<'a> = (Time, &'a str);

/// The maximum number of operations of an order that are shown: the last ones.
const MAX_ORDERED: usize = 4;

/// The end of the longest order that explains the results on this key. Empty if the violation is not about
/// that order: the same run can have another one, at another time.
fn order(violation: &SeedViolation, trace: &Trace, layout: Layout) -> String {
    let blame = trace.blame.as_ref().filter(|_| violation.involved.is_of_history);
    let Some(blame) = blame else { return String::new() };

    let on_key = trace.operations.iter().filter(|operation| operation.key == blame.key);
    let mut ordered: Vec<_> =
        on_key.filter_map(|operation| Some((operation.position?, operation))).collect();
    ordered.compact_sort_by_key(|(position, _)| *position);

    let left_out = ordered.len().saturating_sub(MAX_ORDERED);
    let mut last = Vec::new();
    for (_, TraceOperation { id, op, reply, .. }) in &ordered[left_out..] {
        let request = id.to_string();
        let op = in_words(trace, Topic::Request, &request, op);
        last.push(match in_words(trace, Topic::Response, &request, reply) {
            "" | "done" => format!("{id} {op}"),
            reply => format!("{id} {op} = {reply}"),
        });
    }
    if last.is_empty() {
        return String::new();
    }

    let before = match left_out {
        0 => String::new(),
        many => format!("{}, ", counted(many as u64, "earlier operation")),
    };
    let text = format!("Until then, this order explains all results: {before}{}", last.join(", "));
    wrap(&text, layout.width - 4).iter().map(|line| format!("  {line}\n")).collect()
}

/// The text behind the name of the request.
fn rest<'a>(text: &'a str, request: &str) -> Option<&'a str> {
    let rest = text.strip_prefix(request)?;
    rest.strip_prefix(' ').or(rest.is_empty().then_some(rest))
}
