//! What was checked: the promises of the protocol, and the expectations of the scenario.

use super::well_known::{Prominence, general, is_general, prominence};
use super::{Details, Runs, of_runs};
use crate::colour::{BAD, GOOD, WARN};
use crate::columns::Row;
use crate::text::violations::is_meant;
use crate::words::{count, counted};
use anstyle::Style;
use results::CompactSort;
use results::outcome::RuleKind;
use results::sorted::VecSet;
use results::stored_text::{self, Measured};
use results::summary::{Expectation, PropertyCounts, Summary};

/// Up to this many details get a row each, because a common row would say less in almost as much room.
const LISTED: usize = 2;

pub(super) const OWN: &str = "Your tests and assertions";
pub(super) const REQUIRED: &str = "Expectations of the scenario";

const HELD_WHERE_CHECKED: &str = "held where checked";
const MET: &str = "met";
const NOT_MET: &str = "not met";

/// Rows under one heading.
pub(super) struct Section {
    pub(super) heading: String,
    pub(super) rows: Vec<Row>,
    /// Explanations below the rows.
    pub(super) notes: Vec<String>,
    /// Example violations below the rows, with the commands that replay them.
    pub(super) examples: Vec<(String, String)>,
}

/// Returns all sections that have something to say.
pub(super) fn sections(summary: &Summary, details: &Details<'_>) -> Vec<Section> {
    // Divide the properties into the user's own assertions, the promises of the protocol, and the rest.
    let mut counts = Vec::from_iter(&summary.properties);
    counts.retain(|counts| !is_meant(summary, &counts.property) && summary.applies(counts));
    counts.compact_sort_by_key(|counts| prominence(counts));
    let (promised, unpromised): (Vec<_>, Vec<_>) =
        counts.into_iter().partition(|counts| counts.promised);
    let (rules, promised): (Vec<_>, Vec<_>) =
        promised.into_iter().partition(|counts| counts.rule.is_some());

    // Make the rows of the rules: the failures first, then the warnings, then what held.
    let mut own = Vec::from_iter(rules.iter().map(|counts| rule(summary, counts)));
    own.compact_sort_by_key(|row| (row.style == GOOD, row.style == WARN));
    let promise_rows = promises(summary, details, &promised);

    // Make the rows of what is not promised: the warnings first.
    let mut others =
        Vec::from_iter(unpromised.iter().filter_map(|counts| beyond(summary, details, counts)));
    others.compact_sort_by_key(|row| row.style != WARN);

    // A built-in scenario's expectations that need more runs get only a note at the end of the report.
    let hides_pending = summary.has_built_in_expectations && !details.verbose;
    let mut required = Vec::new();
    for expectation in &summary.expectations {
        let is_pending = expectation.scope == "all" && expectation.needs.is_some();
        if !(hides_pending && is_pending) {
            required.push(expected(expectation, summary.seeds.run));
        }
    }

    // Put the rows under their headings, and drop the sections that stay empty.
    let protocol = guarantor(summary);
    let mut sections = vec![
        Section { heading: OWN.to_owned(), rows: own, notes: Vec::new(), examples: Vec::new() },
        Section {
            heading: format!("Promises: what {protocol} guarantees under these faults"),
            rows: promise_rows,
            notes: if promised.is_empty() { vec!["none".to_owned()] } else { Vec::new() },
            examples: Vec::new(),
        },
        Section {
            heading: "Also checked, but not promised under these faults".to_owned(),
            rows: others,
            notes: Vec::new(),
            examples: examples(summary, details.verbose),
        },
        Section {
            heading: REQUIRED.to_owned(),
            rows: required,
            notes: Vec::new(),
            examples: Vec::new(),
        },
    ];

    sections.retain(|section| {
        !section.rows.is_empty() || !section.notes.is_empty() || !section.examples.is_empty()
    });
    sections
}

/// Returns who makes the promises: the protocol, or the algorithm that an unmodified program implements.
pub(crate) fn guarantor(summary: &Summary) -> &str {
    match summary.protocol.as_str() {
        _ if !summary.algorithm.is_empty() => &summary.algorithm,
        "" => "the protocol",
        "program" => "the program",
        "server" => "the cluster",
        name => name,
    }
}

/// Returns one row for each property that a user of the protocol knows or that failed, and common rows for the rest.
fn promises(summary: &Summary, details: &Details<'_>, promised: &[&PropertyCounts]) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut held = Vec::new();
    let mut open = Vec::new();
    for counts in promised {
        let runs = Runs::of(summary, counts);

        // Set aside the details that never failed, for the common rows.
        let has_never_failed = runs.held + runs.not_judged == runs.all;
        if has_never_failed && prominence(counts) == Prominence::Detail && !details.verbose {
            let group = if runs.is_open() { &mut open } else { &mut held };
            group.push((*counts, runs));
            continue;
        }

        rows.push(promise(summary, details, counts, &runs));
    }

    // Sort the failures first, then the warnings, then what held. The common rows come last.
    rows.compact_sort_by_key(|row| (row.style == GOOD, row.style == WARN));
    for group in [open, held] {
        if group.len() > LISTED {
            rows.push(together(summary, &group));
            continue;
        }
        for (counts, runs) in &group {
            rows.push(promise(summary, details, counts, runs));
        }
    }
    rows
}

/// Returns the row of one promise.
fn promise(summary: &Summary, details: &Details<'_>, counts: &PropertyCounts, runs: &Runs) -> Row {
    // If some runs were not covered or not judged, the row says so after the meaning. If all were, it says only that.
    let (result, style) = result(summary, runs);
    let mut parts = vec![meaning(counts, summary, details)];
    if runs.is_open() {
        parts = vec![counts.why_not.clone()];
    } else if runs.unpromised > 0 && runs.broken == 0 {
        let failed = counted(runs.unpromised, "run");
        parts.push(format!("failed in {failed}, under faults that the promise does not cover"));
    } else if runs.not_judged > 0 {
        parts.push(not_judged_in(runs.not_judged, counts));
    }

    parts.retain(|part| !part.is_empty());
    let about = parts.join("; ");
    Row { cells: [counts.property.clone(), about, result], style }
}

/// An assertion or a test of an application.
fn rule(summary: &Summary, counts: &PropertyCounts) -> Row {
    let runs = Runs::of(summary, counts);
    let (mut result, style) = result(summary, &runs);
    let mut about = String::from_iter(counts.rule.iter().map(ToString::to_string));
    // One run is enough for the other kinds.
    let is_for_each_run = counts
        .rule
        .as_ref()
        .is_some_and(|rule| matches!(rule.kind, RuleKind::Test | RuleKind::Always));
    if runs.is_open() {
        about += &format!("; {}", counts.why_not);
    } else if runs.not_judged > 0 && is_for_each_run {
        about += &format!("; {}", not_judged_in(runs.not_judged, counts));
    } else if result == HELD_WHERE_CHECKED {
        // For an assertion such as `sometimes`, the number of runs shows how hard it is to reach.
        result = format!("held in {}", of_runs(runs.held, summary.seeds.run));
    }
    Row { cells: [counts.property.clone(), about, result], style }
}

/// A tally keeps only the reason of its lowest seed.
fn not_judged_in(runs: u64, counts: &PropertyCounts) -> String {
    let because = if runs > 1 { "for example because" } else { "because" };
    format!("not judged in {}, {because} {}", counted(runs, "run"), counts.why_not)
}

/// One row for several details, which all held or were all not judged.
fn together(summary: &Summary, group: &[(&PropertyCounts, Runs)]) -> Row {
    let (_, runs) = &group[0];
    let (mut result, style) = result(summary, runs);
    let is_partial = group.iter().any(|(_, runs)| runs.held < summary.seeds.run);
    if !runs.is_open() && is_partial {
        result = HELD_WHERE_CHECKED.to_owned();
    }

    let name = format!("{} more checks", count(group.len() as u64));
    let about = "mostly internal invariants; --verbose lists them".to_owned();
    Row { cells: [name, about, result], style }
}

/// Returns "held" only if all runs have checked a property, and none has violated it.
fn held(summary: &Summary, runs: &Runs) -> String {
    if runs.unpromised > 0 {
        format!("held in {}", of_runs(runs.held, runs.all))
    } else if runs.held < summary.seeds.run {
        HELD_WHERE_CHECKED.to_owned()
    } else {
        "held".to_owned()
    }
}

fn result(summary: &Summary, runs: &Runs) -> (String, Style) {
    match (runs.broken, runs.unknown) {
        (0, 0) if runs.is_open() => ("not judged".to_owned(), WARN),
        (0, 0) if runs.unpromised > 0 => (held(summary, runs), WARN),
        (0, 0) => (held(summary, runs), GOOD),
        (0, unknown) => (format!("undecided in {}", of_runs(unknown, runs.all)), WARN),
        (broken, _) => (format!("failed in {}", of_runs(broken, runs.all)), BAD),
    }
}

/// A property that is not promised under the faults of the scenario, if it failed, if users of the protocol know it,
/// or if everything is listed.
fn beyond(summary: &Summary, details: &Details<'_>, counts: &PropertyCounts) -> Option<Row> {
    let runs = Runs::of(summary, counts);
    let failed = runs.unpromised + runs.broken;
    let (result, style) = match failed {
        0 if !details.verbose && prominence(counts) == Prominence::Detail => return None,
        0 if !details.verbose && runs.is_open() && !is_general(&counts.property) => return None,
        0 if runs.unknown > 0 => {
            (format!("undecided in {}", of_runs(runs.unknown, runs.all)), WARN)
        }
        0 if runs.is_open() => ("not judged".to_owned(), Style::new()),
        0 => (held(summary, &runs), Style::new()),
        _ => (format!("failed in {}", of_runs(failed, runs.all)), WARN),
    };

    Some(Row { cells: [counts.property.clone(), meaning(counts, summary, details), result], style })
}

/// The first violation of the best-known property that is not promised, with the command that replays it. With `all`,
/// that of each such property.
fn examples(summary: &Summary, all: bool) -> Vec<(String, String)> {
    let mut seen = VecSet::new();
    let mut firsts = Vec::from_iter(summary.broken.iter().filter(|violation| {
        let is_meant = is_meant(summary, &violation.property);
        !violation.promised && !is_meant && seen.insert(&violation.property)
    }));
    firsts.compact_sort_by_key(|violation| {
        let counts = summary.properties.iter().find(|counts| counts.property == violation.property);
        counts.map_or(Prominence::Detail, prominence)
    });
    if !all {
        firsts.truncate(1);
    }

    let mut examples = Vec::new();
    for violation in firsts {
        let at = violation.at.map(|at| format!(" at {}", at.short())).unwrap_or_default();
        let why = violation.headline();
        let text = format!("{} failed in seed {}{at}: {why}", violation.property, violation.seed);
        examples.push((text, violation.replay.clone()));
    }
    examples
}

/// Returns what a property means. A verbose report adds how often the runs exercised its check.
fn meaning(counts: &PropertyCounts, summary: &Summary, details: &Details<'_>) -> String {
    // The general description of a property takes precedence over that of the protocol, with two exceptions.
    let about = (details.about)(&counts.property);
    let about = match &*counts.property {
        "nodes-recover" if summary.max_clients() == 0 => {
            "each node is ready again after the faults"
        }
        "no-panic" if !about.is_empty() => about,
        name => general(name).unwrap_or(about),
    };

    if !details.verbose && !about.is_empty() {
        return about.to_owned();
    }

    // Without a detail of its own, a property shows how much was checked.
    let detail = if !counts.detail.is_empty() {
        counts.detail.clone()
    } else if counts.property == "linearizable" && summary.operations > 0 {
        format!("{} on {}", counted(summary.operations, "operation"), counted(summary.keys, "key"))
    } else if let Some(evidence) = &counts.evidence {
        format!("{}: {}", evidence.of, count(evidence.count))
    } else {
        String::new()
    };

    match (about.is_empty(), detail.is_empty()) {
        (_, true) => about.to_owned(),
        (true, _) => detail,
        _ => format!("{about} ({detail})"),
    }
}

/// `measured 612ms`.
pub(crate) fn measured(expectation: &Expectation) -> String {
    match stored_text::measured(&expectation.measured) == Measured::Nothing
        || expectation.scope == "strict"
    {
        true => expectation.measured.clone(),
        false => format!("measured {}", expectation.measured),
    }
}

/// Returns the row of an expectation: what was measured, and whether it was met. `run` is the number of runs.
pub(super) fn expected(expectation: &Expectation, run: u64) -> Row {
    let in_runs = of_runs(expectation.seeds.min(run), run);
    let (about, result) = match (expectation.scope.as_str(), expectation.met) {
        // A condition of `--strict` is met or not.
        ("strict", None) => (expectation.measured.clone(), "not judged".to_owned()),
        ("strict", _) => (String::new(), MET.to_owned()),

        // A property is meant to fail.
        ("breaks", met) => {
            let result = match met {
                Some(true) => format!("failed in {in_runs}"),
                Some(false) => "never failed".to_owned(),
                None => needs_more(expectation),
            };
            ("is meant to fail".to_owned(), result)
        }

        // A property must hold in each run.
        ("holds", None) => (expectation.measured.clone(), "not judged".to_owned()),
        ("holds", _) => {
            let about = match expectation.measured.as_str() {
                "" => "must hold in each run".to_owned(),
                partly => format!("must hold in each run; {partly}"),
            };
            (about, met_in_runs(expectation, run))
        }

        // All other expectations are limits on metrics.
        _ => describe_limit(expectation, run),
    };

    let style = match expectation.met {
        Some(true) => GOOD,
        Some(false) => BAD,
        None => WARN,
    };
    Row { cells: [expectation.text.clone(), about.trim_start().to_owned(), result], style }
}

/// Returns what was measured for a limit, and its result. `run` is the number of runs.
fn describe_limit(expectation: &Expectation, run: u64) -> (String, String) {
    let measured = measured(expectation);
    let Some(met) = expectation.met else { return (measured, needs_more(expectation)) };

    let kind = stored_text::measured(&expectation.measured);
    let answer = if met { MET.to_owned() } else { format!("{NOT_MET}{}", missed_in(expectation)) };
    match expectation.scope.as_str() {
        // A wait that never ended has no count of runs.
        "each" | "all" if kind == Measured::OpenWait => (measured, answer),
        "each" if kind == Measured::Runs => (measured, met_in_runs(expectation, run)),
        "each" => (format!("{measured} in each run"), met_in_runs(expectation, run)),
        "all" if met => (format!("{measured} over all runs"), answer),
        "all" => (format!("{measured} over all runs"), NOT_MET.to_owned()),
        _ => (measured, answer),
    }
}

/// Returns "met" if all runs met an expectation. Otherwise, says how many did.
fn met_in_runs(expectation: &Expectation, run: u64) -> String {
    if expectation.met == Some(true) && expectation.seeds >= run {
        return MET.to_owned();
    }
    format!("{MET} in {}{}", of_runs(expectation.seeds.min(run), run), missed_in(expectation))
}

/// Names the seed that has missed an expectation, if there is one.
fn missed_in(expectation: &Expectation) -> String {
    expectation.missed_by.map(|seed| format!(" (fails in seed {seed})")).unwrap_or_default()
}

/// The result of an open expectation: how many runs it needs for a verdict, if more runs would give one.
fn needs_more(expectation: &Expectation) -> String {
    match expectation.needs {
        Some(needs) => format!("needs {} runs", count(needs)),
        None => "not judged".to_owned(),
    }
}
