//! The order of the properties that have failed in one run: one has the counterexample, and each further one takes a
//! line.

use crate::colour::NAME;
use crate::layout::Layout;
use crate::text::{fame, is_general, is_internal, is_seen};
use crate::verdict::{named, unpromised_properties};
use crate::words::cut;
use results::outcome::{Finding, Outcome, Verdict};
use results::summary::{PropertyCounts, SeedViolation, Summary};
use results::trace::Trace;
use results::{CompactSort, Time, stored_text};

/// The violation with which each output of a run starts. Unless the trace names it, this is the first violation of a
/// promise: it is the most likely cause of the others.
pub fn lead<'a>(outcome: &'a Outcome, trace: &Trace) -> Option<&'a Finding> {
    let failed = outcome.findings.iter().filter(|finding| finding.verdict == Verdict::Broken);
    failed.min_by_key(|finding| {
        let is_named = trace.details.lead.as_ref() == Some(&finding.property);
        let index_in_expected =
            trace.details.breaks.iter().position(|name| *name == finding.property);
        let is_expected = index_in_expected.is_some();

        // Prefer the one that the trace names, then a promise, then one that the scenario expects, then the earliest.
        let rank = (!is_named, !finding.promised, !is_expected, when(finding));

        // Break a tie by the order of the scenario's expectations, and then by name.
        (rank, index_in_expected, &finding.property)
    })
}

/// Names the violation in the trace with which the outputs start, so that they agree with the verdict of the `summary`.
///
/// An internal invariant usually fails first, and so it is the one that a search saves and shrinks. But a reader wants
/// to know the harm, so a well-known promise that fails in the same run takes its place.
pub fn choose_lead(outcome: &Outcome, trace: &mut Trace, summary: &Summary) {
    let Some(first) = lead(outcome, trace) else { return };
    let details = &mut trace.details;

    // A lesson knows best what it shows, and an exact order of events is made for one property.
    if details.breaks.contains(&first.property) || details.ordered_until.is_some() {
        return;
    }
    let failed = outcome.findings.iter().filter(|finding| finding.verdict == Verdict::Broken);

    let better = if !first.promised && details.lead.as_ref() != Some(&first.property) {
        // No violation counts, so take the one that the verdict names.
        let named = unpromised_properties(summary);
        let index = |name: &str| named.iter().position(|counts| counts.property == name);
        let placed = failed.filter_map(|finding| Some((index(&finding.property)?, finding)));
        placed.min_by_key(|(index, _)| *index).map(|(_, finding)| finding)
    } else if is_internal(&first.property, &summary.properties) {
        failed
            .filter(|finding| finding.promised && fame(&finding.property).is_some())
            .filter(|finding| !details.breaks.contains(&finding.property))
            .min_by_key(|finding| (when(finding), fame(&finding.property)))
    } else {
        None
    };

    if let Some(better) = better {
        details.lead = Some(better.property.clone());
        details.first_violation = first.step.filter(|_| first.promised);
    }
}

/// The violation that [`choose_lead`] prefers in the run of the first failure of a summary. None if that failure leads.
pub fn lead_of_seed(summary: &Summary) -> Option<&SeedViolation> {
    let first = summary.failures().next()?;
    if !is_internal(&first.property, &summary.properties) {
        return None;
    }

    summary
        .failures()
        .filter(|other| other.seed == first.seed && other.promised)
        .filter(|other| fame(&other.property).is_some())
        .min_by_key(|other| (moment(other.at, other.step), fame(&other.property)))
}

/// The internal invariant with which a run has started to fail, if a well-known property leads in its place.
pub(crate) fn first_invariant<'a>(
    outcome: &'a Outcome,
    trace: &Trace,
    counts: &[PropertyCounts],
) -> Option<&'a Finding> {
    fame(&lead(outcome, trace)?.property)?;

    let failed = outcome.findings.iter().filter(|finding| finding.verdict == Verdict::Broken);
    let first = failed.min_by_key(|finding| {
        (when(finding), !is_internal(&finding.property, counts), &finding.property)
    })?;
    is_internal(&first.property, counts).then_some(first)
}

/// The other violations of a run: the invariant that failed first, and then those that clients can see.
pub fn further<'a>(
    outcome: &'a Outcome,
    trace: &Trace,
    counts: &[PropertyCounts],
) -> Vec<&'a Finding> {
    let lead = lead(outcome, trace);
    let first = first_invariant(outcome, trace, counts);

    let mut all = Vec::from_iter(&outcome.findings);
    all.retain(|finding| finding.verdict == Verdict::Broken && Some(*finding) != lead);
    all.compact_sort_by_key(|finding| {
        let is_first = Some(*finding) == first;
        (!is_first, !finding.promised, depth(&finding.property, counts), when(finding))
    });
    all
}

/// A line for each of the [`further`] violations.
pub fn further_text(
    outcome: &Outcome,
    trace: &Trace,
    counts: &[PropertyCounts],
    layout: Layout,
) -> String {
    let first = first_invariant(outcome, trace, counts);

    let mut lines = Vec::new();
    for finding in further(outcome, trace, counts) {
        let mut when = match finding.at {
            _ if Some(finding) == first => " first".to_owned(),
            Some(at) => format!(" at {}", at.short()),
            None => String::new(),
        };
        if !finding.promised {
            when += " (not promised)";
        }
        lines.push(line(&finding.property, &when, &finding.why()));
    }
    list("Also in this run", &lines, layout)
}

/// `agreement failed at 2s: …`.
pub(crate) fn line(property: &str, place: &str, why: &str) -> String {
    format!("{} failed{place}: {}", named(property), stored_text::headline(why))
}

/// These lines under a heading, each cut to the width. Empty if there are none.
pub(crate) fn list(heading: &str, lines: &[String], layout: Layout) -> String {
    if lines.is_empty() {
        return String::new();
    }

    let mut out = format!("\n{}\n", layout.colour.paint(NAME, heading));
    for line in lines {
        out += &format!("  {}\n", cut(line, layout.width - 2));
    }
    out
}

/// How far a property is from what clients can see.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Depth {
    EveryService,
    ThisService,
    InsideProtocol,
}

pub(crate) fn depth(property: &str, counts: &[PropertyCounts]) -> Depth {
    if is_general(property) {
        Depth::EveryService
    } else if counts.iter().any(|counts| counts.property == property && is_seen(counts)) {
        Depth::ThisService
    } else {
        Depth::InsideProtocol
    }
}

fn when(finding: &Finding) -> (Time, u64) {
    moment(finding.at, finding.step)
}

pub(crate) fn moment(at: Option<Time>, step: Option<u64>) -> (Time, u64) {
    (at.unwrap_or(Time::NEVER), step.unwrap_or(u64::MAX))
}
