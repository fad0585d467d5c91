//! Follows a value of a violated rule, such as an order, through the logs to the faults that met it.

use super::server_timeline::{Line, MAX_WITH_VALUE, is_event};
use crate::colour::NAME;
use crate::layout::Layout;
use crate::steps::fault_sentences;
use results::fault::{Disturbs, FaultPhase};
use results::logs::has_value;
use results::summary::SeedViolation;
use results::trace::{Trace, TraceCause};
use results::{CompactSort, NodeId, Span, Time};

/// A value that more lines contain is no id.
const MAX_LINES: usize = 60;
/// A shorter value counts only in lines that have its key before it.
const DISTINCT: usize = 5;
const MAX_FAULTS: usize = 4;
/// The maximum number of lines without the value that a counterexample adds, and their maximum distance to one with it.
const MAX_NEIGHBOURS: usize = 4;
const NEIGHBOURHOOD: Span = Span::millis(100);
/// Work on a value can go on for this time after its last line.
const SILENT_WORK: Span = Span::secs(1);
/// A service can notice a fault this long after its end.
const LATE_ERROR: Span = Span::millis(300);

pub(super) struct Trail {
    key: String,
    value: String,
    /// Further ids in the details of the rule, such as the value that was expected in its place.
    others: Vec<String>,
    /// The times of its first and its last line.
    pub from: Time,
    to: Time,
    /// When and where each of its lines was written.
    lines: Vec<(Time, NodeId)>,
}

impl Trail {
    /// The trail of the most distinctive value of a violation. None if the logs have none of its values.
    pub(crate) fn of(
        violation: &SeedViolation,
        trace: &Trace,
        lines: &[Line<'_>],
    ) -> Option<Trail> {
        let values = trace.details.values.get(&violation.property)?.iter();
        let mut trails = Vec::from_iter(
            values.filter_map(|(key, value)| Trail::follow(key, value, trace, lines)),
        );

        // A word without a digit is more often a state, such as "committed", than an id.
        let rank = |Trail { value, .. }: &Trail| {
            (value.len() >= DISTINCT && value.contains(|c: char| c.is_ascii_digit()), value.len())
        };
        let best = (0..trails.len()).rev().max_by_key(|index| rank(&trails[*index]))?;
        let mut trail = trails.remove(best);

        // Other values help only if they are distinctive and rare.
        trails.retain(|other| other.value.len() >= DISTINCT && other.lines.len() <= MAX_WITH_VALUE);
        trail.others.extend(trails.into_iter().map(|other| other.value));
        Some(trail)
    }

    /// The trail of one value. None if no line has the value, or if too many have it.
    fn follow(key: &str, value: &str, trace: &Trace, lines: &[Line<'_>]) -> Option<Trail> {
        let trail = Trail {
            key: key.to_owned(),
            value: value.to_owned(),
            others: Vec::new(),
            from: Time::ZERO,
            to: Time::ZERO,
            lines: Vec::new(),
        };

        // The last tests only quote the value.
        let has_value =
            |(_, node, text): &&Line<'_>| trace.details.tester != Some(*node) && trail.has(text);
        let found = Vec::from_iter(lines.iter().filter(has_value));

        let from = found.first()?.0;
        let to = found.last()?.0;
        let lines = found.iter().map(|(at, node, _)| (*at, *node)).collect();
        (found.len() <= MAX_LINES).then_some(Trail { from, to, lines, ..trail })
    }

    pub(crate) fn has(&self, line: &str) -> bool {
        let follows_key = |(at, _)| {
            let before = line[..at].trim_end_matches(|c: char| !c.is_alphanumeric()).to_lowercase();
            !self.key.is_empty()
                && before.ends_with(&self.key.to_lowercase())
                && !line[at + self.value.len()..].starts_with(char::is_alphanumeric)
        };
        match self.value.len() {
            DISTINCT.. => line.contains(&self.value) && has_value(line, &self.value),
            _ => line.match_indices(&self.value).any(follows_key),
        }
    }

    pub(crate) fn has_other(&self, line: &str) -> bool {
        self.others.iter().any(|value| has_value(line, value))
    }

    /// To the nearest line. A value can wait in a queue for a long time, in which few faults concern it.
    pub(crate) fn distance(&self, at: Time) -> u64 {
        self.lines.iter().map(|(line, _)| line.0.abs_diff(at.0)).min().unwrap_or(0)
    }

    /// To the first or the last line. Of many lines, these show how the work began and how it ended.
    pub(crate) fn distance_to_ends(&self, at: Time) -> u64 {
        self.from.0.abs_diff(at.0).min(self.to.0.abs_diff(at.0))
    }

    /// The other lines that were written at almost the same time. They show what a request has raced with.
    pub(crate) fn neighbours<'a>(&self, lines: &[Line<'a>]) -> Vec<Line<'a>> {
        if self.lines.len() > MAX_WITH_VALUE {
            return Vec::new();
        }
        let is_neighbour = |(at, _, text): &&Line<'_>| {
            self.distance(*at) <= NEIGHBOURHOOD.0 && is_event(text) && !self.has(text)
        };
        let mut found = Vec::from_iter(lines.iter().filter(is_neighbour).cloned());
        found.compact_sort_by_key(|line| self.distance(line.0));
        found.truncate(MAX_NEIGHBOURS);
        found
    }

    pub(crate) fn is_near(&self, at: Time) -> bool {
        self.from <= at + SILENT_WORK && at <= self.to + SILENT_WORK * 2
    }

    /// Lists the faults that lasted while the value was worked on. Empty if there are none.
    pub(crate) fn text(&self, trace: &Trace, steps: usize, layout: Layout) -> String {
        let mut faults = self.faults(trace, steps);
        if faults.is_empty() {
            return String::new();
        }

        // Keep the most likely causes, and show them in the order of time.
        let all = faults.len();
        faults.truncate(MAX_FAULTS);
        faults.compact_sort_by_key(|(index, _)| *index);

        let subject = format!("{} {}", self.key, self.value);
        let heading = format!("Faults around the log lines with {}", subject.trim());
        let share =
            if all > MAX_FAULTS { format!(": {MAX_FAULTS} of {all}") } else { String::new() };
        let mut out = format!("\n{}{share}\n", layout.colour.paint(NAME, &heading));
        for (index, id) in faults {
            let words = format!("fault {id}: {}", fault_sentences::occurs(trace, index));
            out += &crate::typical::line(trace.steps[index].at, &words, layout);
        }
        out
    }

    /// Returns the index and the id of each fault that may have met the value. The most likely cause is first.
    fn faults<'a>(&self, trace: &'a Trace, steps: usize) -> Vec<(usize, &'a String)> {
        let mut found = Vec::new();
        let steps = trace.steps[..steps].iter().take_while(|step| step.at <= self.to + SILENT_WORK);
        for (index, step) in steps.enumerate() {
            let TraceCause::Fault { id, kind, phase, hit, .. } = &step.cause else { continue };

            if *phase == FaultPhase::Starts && (kind.lasts() || self.is_near(step.at)) {
                // Rank a fault that starts. Faults of clocks, minor faults, late faults and those at other nodes are
                // less likely causes.
                let is_of_clock = kind.disturbs() == Disturbs::Clock;
                let is_minor = !fault_sentences::is_major(*kind);
                let is_late = step.at > self.to + LATE_ERROR;
                let is_elsewhere =
                    !hit.is_empty() && !self.lines.iter().any(|(_, node)| hit.contains(node));
                let rank = (is_of_clock, is_minor, is_late, is_elsewhere, self.distance(step.at));
                found.push((rank, index, id));
            } else if step.at < self.from {
                // Drop a fault that has ended before the first log line with the value. Keep a recent major one,
                // because that line can be about an error that it has caused, but rank it like a late one.
                let is_recent =
                    fault_sentences::is_major(*kind) && self.from <= step.at + LATE_ERROR;
                found.retain(|(.., other)| *other != id || is_recent);
                for ((_, _, is_late, ..), _, other) in &mut found {
                    *is_late |= *other == id;
                }
            }
        }

        found.compact_sort_by(Ord::cmp);
        found.into_iter().map(|(_, index, id)| (index, id)).collect()
    }
}
