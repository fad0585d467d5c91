//! What happened in a typical run: a few lines about one run, for a report of runs that passed.
//!
//! The lines come from facts that all protocols share, from the faults, and from the answers that clients received.
//! They therefore describe every protocol, also those of users.

mod events;

use crate::colour::{DIM, NAME};
use crate::layout::Layout;
use crate::words::{count, counted, wrap};
use events::{Event, events};
use results::outcome::Outcome;
use results::sorted::VecMap;
use results::trace::Trace;
use results::{CompactSort, Fact, Time};
use serde::Serialize;

/// The most events in the timeline of a replay or a verbose report, of a default report, and of a brief one.
const MAX: usize = 12;
const MAX_IN_SUMMARY: usize = 8;
const MAX_IN_BRIEF: usize = 6;
/// An event after the centre of the timeline counts like one that is this many times as far before it.
const AFTER: u64 = 4;
/// Where the words start, behind the time.
const LEFT: usize = 13;

/// What is known about each run when the typical one is chosen.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Candidate {
    /// How many properties failed that the scenario is meant to violate.
    pub violations: u64,
    /// How many leaders there were.
    pub elections: u64,
    /// The longest time in which clients waited and received no answer, in nanoseconds.
    pub unavailable: u64,
    /// The seed.
    pub seed: u64,
}

impl Candidate {
    /// The candidate for a run in which these properties are meant to fail.
    pub fn of(outcome: &Outcome, breaks: &[String]) -> Candidate {
        let failed = |property: &&String| {
            let finding = outcome.finding(property);
            finding.is_some_and(|finding| finding.verdict == results::outcome::Verdict::Broken)
        };
        let longest = outcome.samples.get("unavailable").and_then(|samples| samples.0.first());
        Candidate {
            violations: breaks.iter().filter(failed).count() as u64,
            elections: outcome.counts.get("elections").copied().unwrap_or_default(),
            unavailable: longest.copied().unwrap_or_default(),
            seed: outcome.seed,
        }
    }
}

/// The seed of the typical run: among the runs with the most frequent numbers of violations and of leaders, the one
/// with the median longest outage. The order of the candidates does not matter.
pub fn choose(candidates: &[Candidate]) -> Option<u64> {
    let mut frequent = VecMap::<(u64, u64), u64>::new();
    for candidate in candidates {
        *frequent.entry((candidate.violations, candidate.elections)).or_default() += 1;
    }

    // Of numbers that are equally frequent, the smallest counts.
    let (kind, _) = frequent.into_iter().rev().max_by_key(|(_, runs)| *runs)?;
    let mut alike: Vec<&Candidate> = candidates
        .iter()
        .filter(|candidate| (candidate.violations, candidate.elections) == kind)
        .collect();
    alike.compact_sort_by_key(|candidate| (candidate.unavailable, candidate.seed));
    alike.get((alike.len() - 1) / 2).map(|candidate| candidate.seed)
}

/// The description of a run. `runs` is the number of runs from which it was chosen, `replay` the command that repeats
/// it.
pub fn text(
    outcome: &Outcome,
    trace: &Trace,
    (runs, replay): (u64, &str),
    layout: impl Into<Layout>,
) -> String {
    with_events(MAX, outcome, trace, (runs, replay), layout.into())
}

/// Describes a typical run for the default report of many runs, which must also have room for the checks.
pub fn short(outcome: &Outcome, trace: &Trace, source: (u64, &str), layout: Layout) -> String {
    with_events(MAX_IN_SUMMARY, outcome, trace, source, layout)
}

/// Describes a typical run with half as many events as usual.
pub fn brief(outcome: &Outcome, trace: &Trace, source: (u64, &str), layout: Layout) -> String {
    with_events(MAX_IN_BRIEF, outcome, trace, source, layout)
}

/// Describes a run with at most this many events, its totals, and the command for its page.
fn with_events(
    max: usize,
    outcome: &Outcome,
    trace: &Trace,
    (runs, replay): (u64, &str),
    layout: Layout,
) -> String {
    let colour = layout.colour;
    let with_details = false;
    let events = events(trace, outcome, with_details);
    let in_all = in_all(outcome, &events, trace);
    let (shown, left_out) = pick(events, max);

    // The heading says if events are left out.
    let seed = outcome.seed;
    let mut heading = match runs {
        1 => format!("What happened (seed {seed})"),
        _ => format!("What happened in a typical run (seed {seed})"),
    };
    if left_out > 0 {
        heading += &format!(": {} of {} events", shown.len(), shown.len() + left_out);
    }

    // Write the events, then the totals, then the command.
    let mut out = format!("{}\n", colour.paint(NAME, &heading));
    for event in &shown {
        out += &line(event.at, &event.words, layout);
    }
    for line in wrap(&in_all, layout.width - 2) {
        out.push_str(&format!("  {line}\n"));
    }
    if !replay.is_empty() {
        let command = colour.paint(NAME, &format!("{replay} --report run.html"));
        out.push_str(&format!("  HTML report of this run:  {command}\n"));
    }
    out
}

/// A time, and what happened then.
pub(crate) fn line(at: Time, words: &str, layout: Layout) -> String {
    let time = format!("{:>LABEL$}  ", at.short(), LABEL = LEFT - 2);
    let mut out = String::new();
    for (index, line) in wrap(words, layout.width - LEFT).iter().enumerate() {
        let before = if index == 0 { layout.colour.paint(DIM, &time) } else { " ".repeat(LEFT) };
        out.push_str(format!("{before}{line}").trim_end());
        out.push('\n');
    }
    out
}

/// What happened at one moment, for a page.
#[derive(Serialize)]
pub(crate) struct Sentence {
    /// When it happened, in nanoseconds.
    at: u64,
    words: String,
}

/// All events of a run, in the order of time, with or without details such as those of transactions.
pub(crate) fn sentences(trace: &Trace, outcome: &Outcome, details: bool) -> Vec<Sentence> {
    let events = events(trace, outcome, details).into_iter();
    events.map(|event| Sentence { at: event.at.0, words: event.words }).collect()
}

/// The events to show in the order of time, and the number of all others. Of many events, the violations and the
/// longest outage are shown, and then the events next to the first of these. Events before it count more: they may be
/// the cause. Events about the subject of the protocol get at least half of the lines.
fn pick(events: Vec<Event>, lines: usize) -> (Vec<Event>, usize) {
    let all = events.len();
    let (subjects, mut events): (Vec<_>, Vec<_>) =
        events.into_iter().partition(|event| event.subject.is_some());
    let max = lines - subjects.len().min(lines / 2);

    // Keep the other events that are nearest to the most important one.
    if events.len() > max {
        let first = events.iter().min_by_key(|event| (event.weight, event.at));
        let centre = first.map(|event| event.at).unwrap_or_default();
        let distance = |event: &Event| match event.at <= centre {
            true => (centre - event.at).0,
            false => (event.at - centre).0.saturating_mul(AFTER),
        };
        events.compact_sort_by_key(|event| (event.rank(), distance(event)));
        events.truncate(max);
    }

    // Fill the remaining lines with events about the subject, around the most important trouble.
    let cause = events
        .iter()
        .filter(|event| event.is_trouble())
        .min_by_key(|event| (event.weight, event.at));
    let centre = cause.map(|event| event.at).unwrap_or_default();
    events.extend(around(subjects, centre, lines - events.len()));
    events.compact_sort_by_key(|event| (event.at, event.index));
    let left_out = all - events.len();
    (events, left_out)
}

/// Of each kind in turn: the first event from `centre` on, the last one before it, and then later ones.
fn around(events: Vec<Event>, centre: Time, max: usize) -> Vec<Event> {
    let mut kinds = VecMap::<_, Vec<Event>>::new();
    events.into_iter().for_each(|event| kinds.entry(event.subject).or_default().push(event));
    let mut ranked = Vec::new();
    for events in kinds.into_values() {
        let next = events.partition_point(|event| event.at < centre);
        let rank = |index: usize| if index < next { 3 * (next - index) - 2 } else { index - next };
        ranked.extend(events.into_iter().enumerate().map(|(index, event)| (rank(index), event)));
    }
    ranked.compact_sort_by_key(|(rank, event)| (*rank, event.at));
    ranked.into_iter().take(max).map(|(_, event)| event).collect()
}

/// How many nodes have led. One node can take over several times.
fn leaders(trace: &Trace, takeovers: u64) -> String {
    let mut nodes = Vec::new();
    for step in &trace.steps {
        let leads = crate::counterexample::causal_past::facts(step)
            .any(|fact| matches!(fact, Fact::Leads { .. }));
        if leads && !nodes.contains(&step.node) {
            nodes.push(step.node);
        }
    }
    let nodes = nodes.len() as u64;
    let leader = trace.details.wording.leader;
    let text = match leader.strip_suffix('y').filter(|_| nodes > 1) {
        Some(stem) => format!("{} {stem}ies", count(nodes)),
        None => counted(nodes, leader),
    };
    if nodes < takeovers { format!("{text} ({} elections won)", count(takeovers)) } else { text }
}

/// Describes the run in numbers: "In the whole run: 3 faults, …, 90 of 100 requests succeeded."
fn in_all(outcome: &Outcome, events: &[Event], trace: &Trace) -> String {
    let number = |name: &str| outcome.counts.get(name).copied().unwrap_or_default();
    let mut parts = match number("faults-struck") {
        0 => vec!["no faults".to_owned()],
        faults => vec![counted(faults, "fault")],
    };

    // Count the leaders. Their absence is news only if no request succeeded, because some protocols need none.
    let elections = number("elections");
    let campaigns = number("campaigns");
    let ok = number("ok");
    if elections == 1 {
        parts.push(format!("no change of {}", trace.details.wording.leader));
    } else if elections > 1 {
        parts.push(leaders(trace, elections));
    } else if campaigns > 0 && ok == 0 {
        parts.push(format!("no leader after {}", counted(campaigns, "attempt")));
    }

    // Count the requests and the transactions.
    let operations = number("operations");
    if operations > 0 {
        parts.push(format!("{} of {} requests succeeded", count(ok), count(operations)));
    }
    for result in ["committed", "aborted"] {
        if number(result) > 0 {
            parts.push(format!("{} {result}", counted(number(result), "transaction")));
        }
    }

    // Every run ends while some transactions are on their way. They count only if clients waited in vain.
    let open = number("transactions").saturating_sub(number("committed") + number("aborted"));
    let has_waited_in_vain = outcome.details.open_waits.contains_key("recovery")
        || outcome.details.open_waits.contains_key("latency");
    if open > 0 && has_waited_in_vain {
        parts.push(format!("{} unfinished", counted(open, "transaction")));
    }

    // Count the events that the checks have highlighted, by their kind.
    let mut subjects = VecMap::<&str, u64>::new();
    for kind in events.iter().filter_map(|event| event.subject) {
        *subjects.entry(kind).or_default() += 1;
    }
    // The counts may be too low, because a check keeps only the first events of a long run.
    let bound = if subjects.values().sum::<u64>() < 1_000 { "" } else { "at least " };
    for (kind, times) in subjects.into_iter().filter(|(_, times)| *times > 1) {
        parts.push(format!("{bound}{} {kind}", count(times)));
    }
    format!("In the whole run: {}.", parts.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(seed: u64, elections: u64, unavailable: u64) -> Candidate {
        Candidate { violations: 0, elections, unavailable, seed }
    }

    #[test]
    fn the_typical_run_is_the_median_of_the_most_frequent_kind() {
        let mut runs =
            vec![run(0, 2, 50), run(1, 2, 10), run(2, 7, 0), run(3, 2, 30), run(4, 7, 1)];
        assert_eq!(choose(&runs), Some(3));
        runs.reverse();
        assert_eq!(choose(&runs), Some(3));
        assert_eq!(choose(&[run(9, 1, 1), run(8, 2, 1)]), Some(9));
        assert_eq!(choose(&[]), None);
    }
}
