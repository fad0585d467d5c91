//! The table of the bugs of a search: for the terminal, for JUnit, and as the first page of a report.

mod page;

pub use page::page;

use crate::colour::{BAD, DIM, GOOD, NAME, WARN};
use crate::junit::Case;
use crate::layout::Layout;
use crate::text::of_runs;
use crate::verdict::named;
use crate::words::{counted, cut, join, wrap};
use anstyle::Style;
use results::CompactSort;
use results::bug::{Bug, Status};
use results::stored_text;
use results::summary::Summary;

/// Where the lines of a row start: behind its status.
const INDENT: usize = 15;

/// The most bugs that a headline names.
const LEADING: usize = 2;

/// A bug, and the search that it belongs to.
#[derive(Clone, Copy)]
pub struct Row<'a> {
    /// The bug.
    pub bug: &'a Bug,
    /// The index of its summary.
    pub target: usize,
    summary: &'a Summary,
    /// Whether the table has other targets.
    is_among_others: bool,
}

/// The rows of the table, the most urgent first. There are none for a single bug without a corpus, because the report
/// above the table is all about that.
pub fn rows<'a>(summaries: &[&'a Summary]) -> Vec<Row<'a>> {
    let is_among_others = summaries.len() > 1;
    let mut rows = Vec::new();
    for (target, summary) in summaries.iter().enumerate() {
        rows.extend(summary.found.iter().map(|bug| Row { bug, target, summary, is_among_others }));
    }
    if matches!(rows[..], [only] if only.bug.status.is_none()) {
        return Vec::new();
    }
    rows.compact_sort_by_key(|row| row.bug.status.unwrap_or(Status::New));
    rows
}

impl Row<'_> {
    fn status(&self) -> (&'static str, Style) {
        match self.bug.status {
            None => ("FAILS", BAD),
            Some(Status::New) => ("NEW", BAD),
            Some(Status::StillFailing) => ("STILL FAILS", BAD),
            Some(Status::Undecided) => ("UNDECIDED", WARN),
            Some(Status::Accepted) => ("ACCEPTED", WARN),
            Some(Status::Fixed) => ("FIXED", GOOD),
        }
    }

    /// "agreement", or "no-panic 1417c5 of raft in raft/swarm".
    fn name(&self) -> String {
        let Summary { protocol, scenario, .. } = self.summary;
        let target = if self.is_among_others {
            format!(" of {protocol} in {scenario}")
        } else {
            String::new()
        };
        name_of(self.bug) + &target
    }

    /// When and how often it fails: "since 2027-01-06, in 3 of 100 runs".
    fn facts(&self) -> String {
        let Bug { status, since, fixed, runs, note, .. } = self.bug;
        let day = |time: &String| time.split('T').next().unwrap_or_default().to_owned();

        let mut facts = Vec::from_iter(fixed.iter().map(|time| format!("since {}", day(time))));
        if let Some(since) = since.as_ref().filter(|_| *status != Some(Status::New)) {
            let word = if fixed.is_some() { "first found on" } else { "since" };
            facts.push(format!("{word} {}", day(since)));
        }
        if *runs > 0 {
            facts.push(format!("in {}", of_runs(*runs, self.summary.seeds.run)));
        } else if self.bug.is_failing() {
            facts.push("only in a stored run".to_owned());
        }
        facts.join(", ") + if note.is_empty() { "" } else { "; " } + note
    }

    fn why(&self) -> &str {
        stored_text::headline(&self.bug.why)
    }

    /// Its case in a JUnit report. The name stays the same from build to build.
    pub fn case(&self) -> (String, Case) {
        let Summary { protocol, scenario, .. } = self.summary;
        let (status, _) = self.status();
        let text =
            format!("{status}: {}\n{}\nReplay it:  {}", self.facts(), self.why(), self.bug.replay);
        let case = match self.bug.status {
            Some(Status::Fixed) => Case::Noted(text),
            Some(Status::Accepted) => Case::Skipped(text),
            Some(Status::Undecided) => Case::Error(text),
            _ => Case::Failed(text),
        };
        (format!("{protocol} {scenario}: {}", name_of(self.bug)), case)
    }
}

fn name_of(bug: &Bug) -> String {
    let fingerprint = bug.id.fingerprint.as_ref().map(|print| format!(" {print}"));
    named(&bug.id.property) + &fingerprint.unwrap_or_default()
}

/// "Bugs: 1 new, 2 still failing".
fn heading(rows: &[Row<'_>]) -> String {
    let words = [
        (None, "found"),
        (Some(Status::New), "new"),
        (Some(Status::StillFailing), "still failing"),
        (Some(Status::Undecided), "undecided"),
        (Some(Status::Accepted), "accepted"),
        (Some(Status::Fixed), "fixed"),
    ];
    let mut counts = Vec::new();
    for (status, word) in words {
        match rows.iter().filter(|row| row.bug.status == status).count() {
            0 => {}
            count => counts.push(format!("{count} {word}")),
        }
    }
    format!("Bugs: {}", counts.join(", "))
}

/// The table for the terminal, after an empty line. Empty if it has no rows.
pub fn table(summaries: &[&Summary], layout: Layout) -> String {
    let rows = rows(summaries);
    if rows.is_empty() {
        return String::new();
    }

    let Layout { colour, width } = layout;
    let mut out = format!("\n{}\n", colour.paint(NAME, &heading(&rows)));
    for row in &rows {
        let (status, style) = row.status();
        let mut start = colour.paint(style, &format!("  {status:0$}", INDENT - 2));
        for line in wrap(&format!("{}: {}", row.name(), row.facts()), width - INDENT) {
            out += &format!("{start}{line}\n");
            start = " ".repeat(INDENT);
        }
        out += &format!("{start}{}\n", colour.paint(DIM, &cut(row.why(), width - INDENT)));
        if !row.bug.replay.is_empty() {
            out += &format!("{start}{}\n", row.bug.replay);
        }
    }
    out
}

/// Counts the bugs of a search for its headline: "3 bugs, 1 new: agreement and 2 others". None if no run has one.
pub(crate) fn in_headline(summary: &Summary) -> Option<String> {
    let failing = Vec::from_iter(summary.found.iter().filter(|bug| bug.is_failing()));
    let names = Vec::from_iter(failing.iter().map(|bug| named(&bug.id.property)));
    let are_distinct = names.first() != names.get(1);
    let mut names = match names.len() {
        0 => return None,
        ..=LEADING if are_distinct => join(&names),
        all => format!("{} and {}", names[0], counted(all as u64 - 1, "other")),
    };

    // The counterexample may show a better known consequence.
    let shown = summary.shrunk.as_ref().map(|shown| &shown.property);
    let is_later = |shown: &&String| failing.iter().all(|bug| bug.id.property != **shown);
    if let Some(shown) = shown.filter(|shown| failing.len() == 1 && is_later(shown)) {
        names += &format!(", and later {}", named(shown));
    }

    let all = counted(failing.len() as u64, "bug");
    let count = match failing.iter().filter(|bug| bug.status == Some(Status::New)).count() {
        _ if failing.iter().all(|bug| bug.status.is_none()) => all,
        0 => counted(failing.len() as u64, "old bug"),
        new if new == failing.len() => counted(new as u64, "new bug"),
        new => format!("{all}, {new} new"),
    };
    Some(format!("{count}: {names}"))
}
