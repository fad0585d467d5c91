//! The order of the properties that have failed in one run: one has the story, and each further one takes a line.

use crate::colour::NAME;
use crate::layout::Layout;
use crate::text::{is_general, is_seen};
use crate::verdict::named;
use crate::words::cut;
use results::outcome::{Finding, Outcome, Verdict};
use results::summary::PropertyTally;
use results::trace::Trace;
use results::{CompactSort, Time, stored_text};

/// The violation with which each output of a run starts. Unless the trace names it, this is the first violation of a
/// promise: it is the most likely cause of the others.
pub fn lead<'a>(outcome: &'a Outcome, trace: &Trace) -> Option<&'a Finding> {
    let failed = outcome.findings.iter().filter(|finding| finding.verdict == Verdict::Broken);
    failed.min_by_key(|finding| {
        let is_named = trace.details.lead.as_ref() == Some(&finding.property);

        // A lesson starts with the first violation that it expects.
        let expected = trace.details.breaks.iter().position(|name| *name == finding.property);
        (
            !is_named,
            !finding.promised,
            expected.is_none(),
            when(finding),
            expected,
            &finding.property,
        )
    })
}

/// The other violations of a run. Those that clients can see come first.
pub fn further<'a>(
    outcome: &'a Outcome,
    trace: &Trace,
    tallies: &[PropertyTally],
) -> Vec<&'a Finding> {
    let lead = lead(outcome, trace);

    let mut all = Vec::from_iter(&outcome.findings);
    all.retain(|finding| finding.verdict == Verdict::Broken && Some(*finding) != lead);
    all.compact_sort_by_key(|finding| {
        (!finding.promised, depth(&finding.property, tallies), when(finding))
    });
    all
}

/// A line for each of these violations.
pub fn further_text(findings: &[&Finding], layout: Layout) -> String {
    let mut lines = Vec::new();
    for finding in findings {
        let mut place = finding.at.map_or(String::new(), |at| format!(" at {}", at.short()));
        if !finding.promised {
            place += " (not promised)";
        }
        lines.push(line(&finding.property, &place, &finding.why));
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

pub(crate) fn depth(property: &str, tallies: &[PropertyTally]) -> Depth {
    if is_general(property) {
        Depth::EveryService
    } else if tallies.iter().any(|tally| tally.property == property && is_seen(tally)) {
        Depth::ThisService
    } else {
        Depth::InsideProtocol
    }
}

fn when(finding: &Finding) -> (Time, u64) {
    (finding.at.unwrap_or(Time::NEVER), finding.step.unwrap_or(u64::MAX))
}
