//! JUnit reports for continuous integration: one suite for each scenario and protocol, with one case for each property
//! and expectation. Regressions have their own suite, with one case for each file.
//!
//! Times are virtual, so the same runs give the same file. All cases of a suite are checked in the same runs, so each
//! has an equal share of their time.

use crate::data::xml_escape::escaped;
use crate::known::{Fate, Known};
use crate::text::{Runs, of_runs, warnings, what_was_measured};
use crate::words::{WIDTH, join};
use crate::{Colour, checked};
use results::Span;
use results::explored::Exploration;
use results::json::check::Checked;
use results::judge::{Check, Judgement, Source, State};
use results::outcome::{RuleKind, Verdict};
use results::summary::{Expectation, PropertyCounts, SeedViolation, Summary};
use std::fmt::Write as _;

const START: &str =
    "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"splitbrain\">\n";

/// The report. Each summary has the counterexamples of its failures.
pub fn report(known: &[Known], suites: &[(&Summary, Vec<(&SeedViolation, String)>)]) -> String {
    let mut report = Report::default();
    report.add_known(known);
    for (summary, counterexamples) in suites {
        report.add_summary(summary, counterexamples);
    }
    report.text()
}

/// The report of `explore`. Each search has its counterexample.
pub fn explored(all: &[(Exploration, String)]) -> String {
    let mut report = Report::default();
    for (result, counterexample) in all {
        report.add_search(result, counterexample);
    }
    report.text()
}

/// The report of `check`, with one case for each history. `unread` has the files that were refused, with the reason.
pub fn histories(all: &[Checked], unread: &[(String, String)]) -> String {
    Report(suite_of_histories(all, unread)).text()
}

/// The result of a case. The first line of its text is the message.
#[derive(Clone)]
#[non_exhaustive]
pub enum Case {
    /// It has passed.
    Passed,
    /// It has passed, and has something to say.
    Noted(String),
    /// A check has failed.
    Failed(String),
    /// It has no verdict.
    Error(String),
    /// It does not apply.
    Skipped(String),
}

/// A report that grows by suites.
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct Report(String);

impl Report {
    /// Adds the suites of another report.
    pub fn append(&mut self, other: Report) {
        self.0 += &other.0;
    }

    /// Adds the stored failures that ran again.
    pub fn add_known(&mut self, known: &[Known]) {
        if !known.is_empty() {
            regressions(&mut self.0, known);
        }
    }

    /// Adds the runs of a scenario, with the counterexamples of its failures.
    pub fn add_summary(&mut self, summary: &Summary, counterexamples: &[(&SeedViolation, String)]) {
        suite(&mut self.0, summary, counterexamples, None);
    }

    /// Adds the result of `explore`.
    pub fn add_search(&mut self, result: &Exploration, counterexample: &str) {
        let counterexamples = Vec::from_iter(
            result.summary.broken.iter().map(|violation| (violation, counterexample.to_owned())),
        );
        suite(&mut self.0, &result.summary, &counterexamples, Some((result, counterexample)));
    }

    /// Adds the expectations that compare the variants of a scenario.
    pub fn add_between(&mut self, scenario: &str, expectations: &[Expectation]) {
        let case = |expectation: &Expectation| match expectation.met {
            Some(true) => Case::Passed,
            Some(false) => Case::Failed(format!("not met: {}", what_was_measured(expectation))),
            None if expectation.needs.is_some() => Case::Skipped("not judged: too few runs".into()),
            None => Case::Error(format!("not judged: {}", expectation.measured)),
        };
        let cases = expectations
            .iter()
            .map(|expectation| (expectation_name(expectation), case(expectation)));
        self.add_cases(scenario, &Vec::from_iter(cases));
    }

    /// Adds checked histories, and the files that could not be read.
    pub fn add_histories(&mut self, all: &[Checked], unread: &[(String, String)]) {
        self.0 += &suite_of_histories(all, unread);
    }

    /// Adds a suite, unless it has no cases.
    pub fn add_cases(&mut self, suite: &str, cases: &[(String, Case)]) {
        let suite = escaped(suite);

        // Write the cases first, because the head of the suite needs their counts.
        let mut body = String::new();
        let mut failures = 0;
        let mut errors = 0;
        let mut skipped = 0;
        for (name, case) in cases {
            let _ = write!(body, "    <testcase classname=\"{suite}\" name=\"{}\"", escaped(name));
            let (tag, count, text) = match case {
                Case::Passed => {
                    body += "/>\n";
                    continue;
                }
                Case::Noted(text) => {
                    let _ =
                        writeln!(body, "><system-out>{}</system-out></testcase>", escaped(text));
                    continue;
                }
                Case::Failed(text) => ("failure", &mut failures, text),
                Case::Error(text) => ("error", &mut errors, text),
                Case::Skipped(text) => ("skipped", &mut skipped, text),
            };

            *count += 1;
            let message = escaped(text.lines().next().unwrap_or_default());
            let text = escaped(text);
            let _ = writeln!(body, "><{tag} message=\"{message}\">{text}</{tag}></testcase>");
        }

        if !cases.is_empty() {
            let _ = writeln!(
                self.0,
                "  <testsuite name=\"{suite}\" tests=\"{}\" failures=\"{failures}\" errors=\"{errors}\" \
                 skipped=\"{skipped}\">\n{body}  </testsuite>",
                cases.len()
            );
        }
    }

    // All texts are escaped, so `<` can only start a tag.
    /// Whether a case has failed.
    pub fn has_failure(&self) -> bool {
        self.0.contains("<failure ")
    }

    /// Whether a case has no verdict.
    pub fn has_error(&self) -> bool {
        self.0.contains("<error ")
    }

    /// The whole XML file.
    pub fn text(&self) -> String {
        format!("{START}{}</testsuites>\n", self.0)
    }
}

/// Returns the suite of `check`, with one case for each history. A file that could not be read is an error.
fn suite_of_histories(all: &[Checked], unread: &[(String, String)]) -> String {
    let with = |verdict| all.iter().filter(|history| history.verdict == verdict).count();
    let mut out = format!(
        "  <testsuite name=\"check\" tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"0\">\n",
        all.len() + unread.len(),
        with(Verdict::Broken),
        unread.len() + with(Verdict::Unknown) + with(Verdict::NotJudged),
    );

    // Write a case for each history, and then one for each unread file.
    let judged = all.iter().map(|history| (&history.file, result_of_history(history)));
    let unread = unread.iter().map(|(file, why)| (file, error(&escaped(why))));
    for (file, result) in judged.chain(unread) {
        let file = escaped(file);
        let _ =
            writeln!(out, "    <testcase classname=\"check\" name=\"{file}\">{result}</testcase>");
    }
    out + "  </testsuite>\n"
}

/// Returns the content of a history's case. Only a broken history has its whole report there.
fn result_of_history(history: &Checked) -> String {
    let why = escaped(&format!("{}: {}", checked::word(history.verdict), history.why));
    match history.verdict {
        Verdict::Holds => String::new(),
        Verdict::Unknown | Verdict::NotJudged => error(&why),
        Verdict::Broken => {
            let counterexample = escaped(&checked::text(history, Colour::Never, WIDTH));
            format!(
                "<failure type=\"{}\" message=\"{why}\">{counterexample}</failure>",
                history.level
            )
        }
    }
}

/// A case that could not run. Some services show only the message, and others only the body.
fn error(escaped: &str) -> String {
    format!("<error message=\"{escaped}\">{escaped}</error>")
}

/// The suite of known failures.
fn regressions(out: &mut String, known: &[Known]) {
    let all = |fate| known.iter().filter(|failure| failure.fate == fate).count();
    let _ = writeln!(
        out,
        "  <testsuite name=\"regressions\" tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"{}\">",
        known.len(),
        all(Fate::Broken),
        all(Fate::Unplayable) + all(Fate::Unknown) + all(Fate::NotJudged),
        all(Fate::Expected),
    );

    for failure in known {
        let Known { file, fate, property, why, replay, .. } = failure;
        let property = property.as_deref().unwrap_or_default();
        let file = escaped(file);
        let why = escaped(why);
        let _ = write!(out, "    <testcase classname=\"regressions\" name=\"{file}\"");
        let _ = match fate {
            Fate::Holds => writeln!(out, "/>"),
            Fate::Expected => writeln!(out, "><skipped>{why}</skipped></testcase>"),
            Fate::Unknown | Fate::Unplayable | Fate::NotJudged => {
                writeln!(out, ">{}</testcase>", error(&why))
            }
            Fate::Broken => writeln!(
                out,
                ">\n      <failure type=\"{0}\" message=\"{0}: {why}\">{0}: {why}\n\
                 Replay it:  {1}</failure>\n    </testcase>",
                escaped(property),
                escaped(replay),
            ),
        };
    }
    out.push_str("  </testsuite>\n");
}

/// Writes the suite of one scenario and protocol. `search` has the result and the counterexample, if it comes from
/// `explore`.
fn suite(
    out: &mut String,
    summary: &Summary,
    counterexamples: &[(&SeedViolation, String)],
    search: Option<(&Exploration, &str)>,
) {
    // What keeps the verdict from HOLDS is an error, so that the report agrees with the exit code.
    let judgement = summary.judgement();
    let verdict = search.map_or(judgement.verdict, |(result, _)| result.verdict);
    let is_error = |name: &str| {
        let mut checks = judgement.checks.iter();
        verdict == Verdict::NotJudged && checks.any(|check| check.name == name && check.withholds())
    };

    // Violations that the scenario is meant to show are cases of their own, among the expectations.
    let stopped = search.and_then(|(result, _)| result.stopped.as_deref());
    let mut cases = Vec::new();
    for counts in &summary.properties {
        if let Some(check) = summary.check(counts) {
            cases.push((counts, check.state));
        }
    }
    let expectations = &summary.expectations;
    let others = other_checks(summary, &judgement, &cases);
    let tests = usize::from(stopped.is_some()) + cases.len() + expectations.len() + others.len();

    // Write the cases first, because the head of the suite needs their counts. Each gets an equal share of the time.
    let name = escaped(&format!("{} {}", summary.protocol, summary.scenario));
    let share = seconds(Span(summary.virtual_time.0 / tests.max(1) as u64));
    let mut body = String::new();
    for check in &others {
        let case = escaped(&check.name);
        let why = escaped(&check.why);
        let result = match check.state {
            State::Failed => {
                let replay = escaped(&check.advice);
                format!("<failure message=\"{why}\">{why}\nReplay it:  {replay}</failure>")
            }
            _ if is_error(&check.name) => error(&format!("not judged: {why}")),
            _ => format!("<skipped>{why}</skipped>"),
        };
        let _ = writeln!(
            body,
            "    <testcase classname=\"{name}\" name=\"{case}\" time=\"{share}\">{result}</testcase>"
        );
    }
    if let Some(why) = stopped {
        let error = error(&escaped(why));
        let _ =
            writeln!(body, "    <testcase classname=\"{name}\" name=\"search\">{error}</testcase>");
    }
    for (counts, state) in cases {
        case(
            &mut body,
            summary,
            counts,
            state,
            is_error(&counts.property),
            counterexamples,
            &share,
        );
    }
    for expectation in expectations {
        expectation_case(
            &mut body,
            summary,
            expectation,
            is_error(&expectation.text),
            &name,
            &share,
        );
    }

    // All texts are escaped, so `<` can only start a tag.
    let [failures, errors, skipped] =
        ["<failure", "<error", "<skipped"].map(|tag| body.matches(tag).count());
    let _ = writeln!(
        out,
        "  <testsuite name=\"{name}\" tests=\"{tests}\" failures=\"{failures}\" errors=\"{errors}\" \
         skipped=\"{skipped}\" time=\"{}\">",
        seconds(summary.virtual_time),
    );

    out.push_str(&body);

    // Add the report for people as the output of the suite.
    let text = match search {
        Some((result, counterexample)) => {
            crate::explored::text(result, counterexample, Colour::Never)
        }
        None => system_out(summary),
    };
    let _ = writeln!(out, "    <system-out>{}</system-out>", escaped(&text));
    out.push_str("  </testsuite>\n");
}

/// The checks that need a case of their own: known failures, and what the runs have left open. Regressions have their
/// own suite.
fn other_checks(
    summary: &Summary,
    judgement: &Judgement,
    cases: &[(&PropertyCounts, State)],
) -> Vec<Check> {
    let mut open = judgement.checks.clone();
    open.retain(|check| match check.source {
        Source::Expectation | Source::Strict | Source::Regression => false,
        Source::Runs => check.state == State::Open || summary.untested.contains(check),
        _ => true,
    });
    open.retain(|check| {
        check.source == Source::Runs && check.state == State::Failed
            || cases.iter().all(|(counts, _)| counts.property != check.name)
    });

    if open.iter().all(|check| check.name != Check::PROMISES) {
        open.extend(
            summary.nothing_promised().map(|why| Check::open(Source::Runs, Check::PROMISES, &why)),
        );
    }
    open
}

/// Writes the case of an expectation. `class` is already escaped.
fn expectation_case(
    out: &mut String,
    summary: &Summary,
    expectation: &Expectation,
    is_error: bool,
    class: &str,
    time: &str,
) {
    let name = escaped(&expectation_name(expectation));
    let _ = write!(out, "    <testcase classname=\"{class}\" name=\"{name}\" time=\"{time}\"");

    match expectation.met {
        Some(true) => out.push_str("/>\n"),

        // If a run has violated the expected property, the failure says how to replay it.
        Some(false) => {
            let measured = escaped(&format!("not met: {}", what_was_measured(expectation)));
            let witness = summary
                .failures()
                .find(|failure| failure.property == expectation.text && !failure.replay.is_empty());
            let replay = match witness {
                Some(failure) => escaped(&format!("\nReplay it:  {}", failure.replay)),
                None => String::new(),
            };
            let _ = writeln!(
                out,
                "><failure message=\"{measured}\">{name}: {measured}{replay}</failure></testcase>"
            );
        }

        None if is_error => {
            let why = escaped(&format!("not judged: {}", expectation.measured));
            let _ = writeln!(out, ">{}</testcase>", error(&why));
        }
        None => {
            let why = escaped(why_open(expectation));
            let _ = writeln!(out, "><skipped>not judged: {why}</skipped></testcase>");
        }
    }
}

/// The output of a suite of runs: the headline, the warnings and the notes.
fn system_out(summary: &Summary) -> String {
    let warnings = warnings(summary, false).into_iter().map(|text| format!("\nWarning: {text}."));
    let notes = summary.notes.sentences().into_iter().map(|text| format!("\nNote: {text}."));
    let notes =
        notes.chain(crate::text::measure_tables::tested(summary).map(|text| format!("\n{text}")));
    crate::verdict::headline(summary) + &warnings.chain(notes).collect::<String>()
}

/// The name of a case: `expected each elections >= 2`. It is stable, because histories of test results use it.
fn expectation_name(expectation: &Expectation) -> String {
    format!("expected {} {}", expectation.scope, expectation.text)
}

fn why_open(expectation: &Expectation) -> &str {
    if expectation.needs.is_some() { "too few runs" } else { &expectation.measured }
}

/// A time in seconds, as JUnit reports write it.
fn seconds(span: Span) -> String {
    format!("{}.{:03}", span.0 / 1_000_000_000, span.0 / 1_000_000 % 1_000)
}

/// Writes the case of a property.
fn case(
    out: &mut String,
    summary: &Summary,
    counts: &PropertyCounts,
    state: State,
    is_error: bool,
    counterexamples: &[(&SeedViolation, String)],
    time: &str,
) {
    let class = escaped(&format!("{} {}", summary.protocol, summary.scenario));
    let property = escaped(&counts.property);
    let _ = write!(out, "    <testcase classname=\"{class}\" name=\"{property}\" time=\"{time}\"");

    // The case of a user's rule points to the line that declares the rule.
    if let Some(rule) = &counts.rule
        && rule.kind != RuleKind::Test
        && !rule.source.is_empty()
    {
        let _ = write!(out, " file=\"{}\"", escaped(&rule.source));
        if let Some(line) = rule.line {
            let _ = write!(out, " line=\"{line}\"");
        }
    }

    let runs = Runs::of(summary, counts);
    match state {
        _ if is_error => {
            let why = escaped(&format!("not judged: {}", counts.why_not));
            let _ = writeln!(out, ">{}</testcase>", error(&why));
        }
        State::Met => out.push_str("/>\n"),

        // A property that was not judged, or failed where it is not promised, is skipped.
        State::Open | State::Pending | State::Excused => {
            let why = match runs.unpromised {
                0 => escaped(&format!("not judged: {}", counts.why_not)),
                some => format!(
                    "failed in {}, but is not promised under these faults",
                    of_runs(some, runs.all)
                ),
            };
            let _ = writeln!(out, "><skipped message=\"{why}\"/></testcase>");
        }

        // A property that stayed undecided is an error, and not a failure.
        State::Undecided => {
            let first =
                summary.undecided.iter().find(|violation| violation.property == counts.property);
            let why = first.map_or(String::new(), |violation| {
                format!(", first in seed {}: {}", violation.seed, violation.why)
            });
            let message =
                escaped(&format!("undecided in {}{why}", of_runs(runs.unknown, runs.all)));
            let _ = writeln!(out, ">{}</testcase>", error(&message));
        }

        _ => failure(out, summary, counts, &runs, counterexamples),
    }
}

/// Ends the case of a property that has failed, with the counterexamples of its violations.
fn failure(
    out: &mut String,
    summary: &Summary,
    counts: &PropertyCounts,
    runs: &Runs,
    counterexamples: &[(&SeedViolation, String)],
) {
    let ours =
        counterexamples.iter().filter(|(violation, _)| violation.property == counts.property);
    let ours: Vec<_> = ours.collect();

    // The message is "failed in 3 of 100 runs, with the planted bug …: why".
    let why = ours.first().map_or("", |(violation, _)| violation.why.as_str());
    let planted = match summary.bugs() {
        none if none.is_empty() => String::new(),
        bugs => format!(", with the planted bug {}", join(&bugs)),
    };
    let failed = if runs.broken > 0 { runs.broken } else { runs.unpromised };
    let failed = of_runs(failed, summary.seeds.run);
    let message = escaped(&format!("failed in {failed}{planted}: {why}"));
    let property = escaped(&counts.property);
    let _ = write!(out, ">\n      <failure type=\"{property}\" message=\"{message}\">");

    // The body has the counterexamples with their replay commands. Without a counterexample, it repeats the message.
    if ours.is_empty() {
        out.push_str(&message);
    }
    for (violation, counterexample) in ours {
        out.push_str(&escaped(counterexample));
        if !counterexample.contains(&violation.replay) {
            out.push_str(&escaped(&format!("\nReplay it:  {}\n", violation.replay)));
        }
        out.push('\n');
    }
    out.push_str("</failure>\n    </testcase>\n");
}
