//! What was checked: the promises of the protocol, and the requirements of the scenario.

use super::{Details, Runs, of_runs};
use crate::collect_btree::tree;
use crate::colour::{BAD, GOOD, WARN};
use crate::columns::Row;
use crate::text::violations::is_meant;
use crate::words::{count, counted, join};
use anstyle::Style;
use results::CompactSort;
use results::outcome::RuleKind;
use results::sorted::VecSet;
use results::stored_text::{self, Measured};
use results::summary::{Expectation, PropertyTally, Summary};

/// The maximum number of examples for properties that are not promised.
const EXAMPLES: usize = 3;

pub(super) const OWN: &str = "Your tests and rules";
pub(super) const REQUIRED: &str = "Required by the scenario";

/// Rows under one heading.
pub(super) struct Section {
    pub(super) heading: String,
    pub(super) rows: Vec<Row>,
    /// Explanations below the rows.
    pub(super) notes: Vec<String>,
    /// Example violations below the rows, with the commands that replay them.
    pub(super) examples: Vec<(String, String)>,
}

/// What a part of all values means, by the name that scenario files use.
const PARTS: [(&str, &str); 4] = [
    ("p50", "half of the values are at most this large"),
    ("p90", "90 % of the values are at most this large"),
    ("p99", "99 % of the values are at most this large"),
    ("p999", "99.9 % of the values are at most this large"),
];

/// Returns all sections that have something to say.
pub(super) fn sections(summary: &Summary, details: &Details<'_>) -> Vec<Section> {
    // Divide the properties into the user's own rules, the promises of the protocol, and the rest.
    let tallies = summary
        .properties
        .iter()
        .filter(|tally| !is_meant(summary, &tally.property) && summary.applies(tally));
    let (promised, mut unpromised): (Vec<_>, Vec<_>) = tallies.partition(|tally| tally.promised);
    let (rules, promised): (Vec<_>, Vec<_>) =
        promised.into_iter().partition(|tally| tally.rule.is_some());

    // Make the rows of the rules: the failures first, then the warnings, then what held.
    let mut own = Vec::from_iter(rules.iter().map(|tally| rule(summary, tally)));
    own.compact_sort_by_key(|row| (row.style == GOOD, row.style == WARN));
    let promise_rows = promises(summary, details, &promised);

    // Make the rows of what is not promised: the warnings first, and within each style the general properties.
    unpromised.compact_sort_by_key(|tally| !is_general(&tally.property));
    let mut others =
        Vec::from_iter(unpromised.iter().filter_map(|tally| beyond(summary, details, tally)));
    others.compact_sort_by_key(|row| row.style != WARN);

    let run = summary.seeds.run;
    let required = summary.expectations.iter().map(|expectation| expected(expectation, run));

    // Put the rows under their headings, and drop the sections that stay empty.
    let protocol = match summary.protocol.as_str() {
        "" => "the protocol",
        "program" => "the program",
        name => name,
    };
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
            rows: required.collect(),
            notes: notes(&summary.expectations),
            examples: Vec::new(),
        },
    ];

    sections.retain(|section| {
        !section.rows.is_empty() || !section.notes.is_empty() || !section.examples.is_empty()
    });
    sections
}

/// Returns one row for each property that a user of the protocol knows or that failed, and common rows for the rest.
fn promises(summary: &Summary, details: &Details<'_>, promised: &[&PropertyTally]) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut held = Vec::new();
    let mut open = Vec::new();
    for tally in promised {
        let runs = Runs::of(summary, tally);

        // Set aside the internal properties that never failed, for the common rows.
        let has_never_failed = runs.held + runs.not_judged == runs.all;
        if has_never_failed && !is_seen(tally) && !details.verbose {
            let group = if runs.is_open() { &mut open } else { &mut held };
            group.push((*tally, runs));
            continue;
        }

        // If some runs were not covered or not judged, the row says so in place of the meaning.
        let (result, style) = result(&runs);
        let about = if runs.unpromised > 0 && runs.broken == 0 {
            let failed = counted(runs.unpromised, "run");
            format!("failed in {failed}, under faults that the promise does not cover")
        } else if runs.not_judged == 0 {
            meaning(tally, summary, details)
        } else if runs.is_open() {
            format!("not judged: {}", tally.why_not)
        } else {
            not_judged_in(runs.not_judged, tally)
        };
        rows.push(Row { cells: [tally.property.clone(), about, result], style });
    }

    // Sort the failures first, then the warnings, then what held. The common rows come last.
    rows.compact_sort_by_key(|row| (row.style == GOOD, row.style == WARN));
    rows.extend([open, held].iter().filter_map(|rules| together(summary, details, rules)));
    rows
}

/// A rule or a test of an application.
fn rule(summary: &Summary, tally: &PropertyTally) -> Row {
    let runs = Runs::of(summary, tally);
    let (result, style) = result(&runs);
    let mut about = String::from_iter(tally.rule.iter().map(ToString::to_string));
    // One run is enough for the other kinds.
    let is_for_each_run = tally
        .rule
        .as_ref()
        .is_some_and(|rule| matches!(rule.kind, RuleKind::Test | RuleKind::Always));
    if runs.is_open() {
        about += &format!("; {}", tally.why_not);
    } else if runs.not_judged > 0 && is_for_each_run {
        about += &format!("; {}", not_judged_in(runs.not_judged, tally));
    }
    Row { cells: [tally.property.clone(), about, result], style }
}

/// A tally keeps only the reason of its lowest seed.
fn not_judged_in(runs: u64, tally: &PropertyTally) -> String {
    let first = if runs > 1 { "; in the first" } else { "" };
    format!("not judged in {}{first}: {}", counted(runs, "run"), tally.why_not)
}

/// One row for several rules inside the protocol, which all held or were all not judged.
fn together(
    summary: &Summary,
    details: &Details<'_>,
    rules: &[(&PropertyTally, Runs)],
) -> Option<Row> {
    let ((first, runs), others) = rules.split_first()?;
    let (mut result, style) = result(runs);
    if !runs.is_open() && others.iter().any(|(_, other)| other != runs) {
        result = "held where judged".to_owned();
    }

    let (name, about) = match others {
        [] if runs.not_judged > 0 => {
            (first.property.clone(), format!("not judged: {}", first.why_not))
        }
        [] => (first.property.clone(), meaning(first, summary, details)),
        _ => (
            format!("{} other rules", count(rules.len() as u64)),
            format!("inside the protocol, such as {}; --verbose lists them", first.property),
        ),
    };
    Some(Row { cells: [name, about, result], style })
}

fn result(runs: &Runs) -> (String, Style) {
    match (runs.broken, runs.unknown) {
        (0, 0) if runs.is_open() => ("not judged".to_owned(), WARN),
        (0, 0) if runs.unpromised > 0 => (of_runs(runs.held, runs.all), WARN),
        (0, 0) => (of_runs(runs.held, runs.all), GOOD),
        (0, unknown) => (format!("undecided in {}", of_runs(unknown, runs.all)), WARN),
        (broken, _) => (format!("failed in {}", of_runs(broken, runs.all)), BAD),
    }
}

/// A property that is not promised under the faults of the scenario, if it failed, if users of the protocol know it,
/// or if everything is listed.
fn beyond(summary: &Summary, details: &Details<'_>, tally: &PropertyTally) -> Option<Row> {
    let runs = Runs::of(summary, tally);
    let failed = runs.unpromised + runs.broken;
    let (result, style) = match failed {
        0 if !details.verbose && !is_seen(tally) => return None,
        0 if !details.verbose && runs.is_open() && !is_general(&tally.property) => return None,
        0 if runs.unknown > 0 => {
            (format!("undecided in {}", of_runs(runs.unknown, runs.all)), WARN)
        }
        0 if runs.is_open() => ("not judged".to_owned(), Style::new()),
        0 => (of_runs(runs.held, runs.all), Style::new()),
        _ => (format!("failed in {}", of_runs(failed, runs.all)), WARN),
    };

    // Name the faults that have put the failures outside of the promise.
    let violations = summary
        .broken
        .iter()
        .filter(|violation| !violation.promised && violation.property == tally.property);
    let kinds: VecSet<_> = tree(violations.flat_map(|violation| violation.beyond.iter().copied()));
    let kinds: Vec<String> = kinds.iter().map(ToString::to_string).collect();
    let about = match kinds.is_empty() || tally.is_never_promised {
        true => meaning(tally, summary, details),
        false => format!("not promised under {}", join(&kinds)),
    };
    Some(Row { cells: [tally.property.clone(), about, result], style })
}

/// The first violation of each property that is not promised, with the command that replays it.
fn examples(summary: &Summary, all: bool) -> Vec<(String, String)> {
    let mut seen = VecSet::new();
    let violations = summary.broken.iter().filter(|violation| !violation.promised);
    let violations = violations.filter(|violation| !is_meant(summary, &violation.property));
    let first = violations.filter(|violation| seen.insert(&violation.property));
    let examples = first.take(if all { usize::MAX } else { EXAMPLES }).map(|violation| {
        let at = violation.at.map(|at| format!(" at {}", at.short())).unwrap_or_default();
        let why = stored_text::headline(&violation.why);
        let text = format!("{} failed in seed {}{at}: {why}", violation.property, violation.seed);
        (text, violation.replay.clone())
    });
    examples.collect()
}

/// Whether users of a protocol can see a property fail. The others are rules inside the protocol.
pub(crate) fn is_seen(tally: &PropertyTally) -> bool {
    is_general(&tally.property)
        || tally.rule.is_some()
        || !tally.is_internal && (!tally.detail.is_empty() || tally.evidence.is_some())
}

/// Whether a property means the same for every protocol.
pub(crate) fn is_general(property: &str) -> bool {
    general(property).is_some()
}

/// The properties that mean the same for every protocol, in a few words.
fn general(property: &str) -> Option<&'static str> {
    Some(match property {
        "linearizable" => "one order of operations explains all answers",
        "writes-again" => "the cluster takes a write again after the faults",
        "nodes-recover" => "each node is ready and answers again after the faults",
        "serializable" => "transactions have the effect of one after the other",
        "live-again" => "clients are served again after the faults",
        "each-client-served" => "no client is left without answers after the faults",
        "catch-up" => "every node without a lasting fault catches up",
        "all-end" => "every transaction ends after the faults",
        "mutual-exclusion" => "a lock never has two holders that exclude each other",
        "fenced" => "no write with an old token follows one with a newer token",
        "started" => "the servers, the commands and the clients work",
        "no-panic" => "the code of the protocol does not panic",
        _ => return None,
    })
}

/// Returns what a property means, with the numbers that belong to it.
fn meaning(tally: &PropertyTally, summary: &Summary, details: &Details<'_>) -> String {
    // The general description of a property takes precedence over that of the protocol, with two exceptions.
    let about = (details.about)(&tally.property);
    let about = match &*tally.property {
        "nodes-recover" if summary.most_clients() == 0 => {
            "each node is ready again after the faults"
        }
        "no-panic" if summary.properties.iter().any(|other| other.property == "nodes-recover") => {
            about
        }
        name => general(name).unwrap_or(about),
    };

    // Without a detail of its own, a property shows how much was checked.
    let detail = if !tally.detail.is_empty() {
        tally.detail.clone()
    } else if tally.property == "linearizable" && summary.operations > 0 {
        format!("{} on {}", counted(summary.operations, "operation"), counted(summary.keys, "key"))
    } else if let Some(evidence) = &tally.evidence {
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

/// Returns the row of a requirement: what was measured, and whether it was met. `run` is the number of runs.
pub(super) fn expected(expectation: &Expectation, run: u64) -> Row {
    let in_runs = of_runs(expectation.seeds.min(run), run);
    let (about, result) = match (expectation.scope.as_str(), expectation.met) {
        // A requirement of `--strict` is met or not.
        ("strict", Some(false)) => (expectation.measured.clone(), "no".to_owned()),
        ("strict", _) => (String::new(), "yes".to_owned()),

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
        ("holds", Some(false)) if expectation.seeds == 0 && expectation.missed_by.is_none() => {
            (expectation.measured.clone(), "no".to_owned())
        }
        ("holds", None) => (expectation.measured.clone(), "not judged".to_owned()),
        ("holds", _) => {
            let about = match expectation.measured.as_str() {
                "" => "must hold in each run".to_owned(),
                partly => format!("must hold in each run; {partly}"),
            };
            (about, format!("{in_runs}{}", missed_in(expectation)))
        }

        // All other requirements are limits on measures.
        _ => describe_limit(expectation, &in_runs),
    };

    let style = match expectation.met {
        Some(true) => GOOD,
        Some(false) => BAD,
        None => WARN,
    };
    Row { cells: [expectation.text.clone(), about.trim_start().to_owned(), result], style }
}

/// Returns what was measured for a limit, and its result. `in_runs` says in how many runs it was met.
fn describe_limit(expectation: &Expectation, in_runs: &str) -> (String, String) {
    let measured = measured(expectation);
    let Some(met) = expectation.met else {
        let result = match expectation.needs {
            Some(_) => needs_more(expectation),
            None => "not judged".to_owned(),
        };
        return (measured, result);
    };

    let kind = stored_text::measured(&expectation.measured);
    let missed_in = missed_in(expectation);
    let answer = if met { "yes".to_owned() } else { format!("no{missed_in}") };
    match expectation.scope.as_str() {
        // A wait that never ended has no count of runs.
        "each" | "all" if kind == Measured::OpenWait => (measured, answer),
        "each" if kind == Measured::Runs => (measured, format!("{in_runs}{missed_in}")),
        "each" => (format!("{measured} in each run"), format!("{in_runs}{missed_in}")),
        "all" if met => (format!("{measured} in all runs together"), answer),
        "all" => (format!("{measured} in all runs together"), "no".to_owned()),
        _ => (measured, answer),
    }
}

/// Names the seed that has missed a requirement, if there is one.
fn missed_in(expectation: &Expectation) -> String {
    expectation.missed_by.map(|seed| format!(" (fails in seed {seed})")).unwrap_or_default()
}

/// Says how many runs a requirement needs for a verdict.
fn needs_more(expectation: &Expectation) -> String {
    match expectation.needs {
        Some(needs) => format!("needs {} runs", count(needs)),
        None => "needs more seeds".to_owned(),
    }
}

/// The meaning of `p99` and the like, where a requirement uses them.
fn notes(expectations: &[Expectation]) -> Vec<String> {
    let is_used = |part: &str| {
        let mut words =
            expectations.iter().flat_map(|expectation| expectation.text.split(['.', ' ']));
        words.any(|word| word == part)
    };
    let used = PARTS.iter().filter(|(part, _)| is_used(part));
    used.map(|(part, about)| format!("{part}: {about}.")).collect()
}
