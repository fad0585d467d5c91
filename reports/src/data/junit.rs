//! JUnit reports for continuous integration: one suite for each scenario and protocol, with one case for each property
//! and expectation. Regressions have their own suite, with one case for each file.
//!
//! Times are virtual, so the same runs give the same file. All cases of a suite are checked in the same runs, so each
//! has an equal share of their time.

use crate::Colour;
use crate::checked;
use crate::data::xml_escape::escaped;
use crate::known::{Fate, Known};
use crate::text::{Runs, of_runs, warnings, what_was_measured};
use crate::words::{WIDTH, join};
use results::Span;
use results::explored::Exploration;
use results::json::check::Checked;
use results::judge::{Claim, Source, State};
use results::outcome::{RuleKind, Verdict};
use results::summary::{Expectation, PropertyTally, SeedViolation, Summary};
use std::fmt::Write as _;

const START: &str =
    "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites name=\"splitbrain\">\n";

/// The report. Each summary has the stories of its failures.
pub fn report(known: &[Known], suites: &[(&Summary, Vec<(&SeedViolation, String)>)]) -> String {
    let mut report = Report::default();
    report.add_known(known);
    for (summary, stories) in suites {
        report.add_summary(summary, stories);
    }
    report.text()
}

/// The report of `explore`. Each search has its story.
#[doc(hidden)]
pub fn explored(all: &[(Exploration, String)]) -> String {
    let mut report = Report::default();
    for (result, story) in all {
        report.add_search(result, story);
    }
    report.text()
}

/// The report of `check`, with one case for each history. `unread` has the files that were refused, with the reason.
pub fn histories(all: &[Checked], unread: &[(String, String)]) -> String {
    Report(suite_of_histories(all, unread)).text()
}

/// The result of a case. The first line of its text is the message.
#[doc(hidden)]
#[derive(Clone)]
#[non_exhaustive]
pub enum Case {
    Passed,
    Failed(String),
    Error(String),
    Skipped(String),
}

/// A report that grows by suites.
#[doc(hidden)]
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct Report(String);

impl Report {
    pub fn append(&mut self, other: Report) {
        self.0 += &other.0;
    }

    pub fn add_known(&mut self, known: &[Known]) {
        if !known.is_empty() {
            regressions(&mut self.0, known);
        }
    }

    pub fn add_summary(&mut self, summary: &Summary, stories: &[(&SeedViolation, String)]) {
        suite(&mut self.0, summary, stories, None);
    }

    pub fn add_search(&mut self, result: &Exploration, story: &str) {
        let stories =
            Vec::from_iter(result.summary.broken.iter().map(|one| (one, story.to_owned())));
        suite(&mut self.0, &result.summary, &stories, Some((result, story)));
    }

    pub fn add_between(&mut self, scenario: &str, expectations: &[Expectation]) {
        let case = |one: &Expectation| match one.met {
            Some(true) => Case::Passed,
            Some(false) => Case::Failed(format!("not met: {}", what_was_measured(one))),
            None => Case::Skipped(format!("not judged: {}", why_open(one))),
        };
        let cases = expectations.iter().map(|one| (expectation_name(one), case(one)));
        self.add_cases(scenario, &Vec::from_iter(cases));
    }

    pub fn add_histories(&mut self, all: &[Checked], unread: &[(String, String)]) {
        self.0 += &suite_of_histories(all, unread);
    }

    /// Adds a suite, unless it has no cases.
    pub fn add_cases(&mut self, suite: &str, cases: &[(String, Case)]) {
        let suite = escaped(suite);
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
    pub fn has_failure(&self) -> bool {
        self.0.contains("<failure ")
    }

    pub fn has_error(&self) -> bool {
        self.0.contains("<error ")
    }

    pub fn text(&self) -> String {
        format!("{START}{}</testsuites>\n", self.0)
    }
}

fn suite_of_histories(all: &[Checked], unread: &[(String, String)]) -> String {
    let with = |verdict| all.iter().filter(|one| one.verdict == verdict).count();
    let mut out = format!(
        "  <testsuite name=\"check\" tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"{}\">\n",
        all.len() + unread.len(),
        with(Verdict::Broken),
        unread.len() + with(Verdict::Unknown),
        with(Verdict::NotJudged),
    );
    let judged = all.iter().map(|one| {
        let why = escaped(&format!("{}: {}", checked::word(one.verdict), one.why));
        let result = match one.verdict {
            Verdict::Holds => String::new(),
            Verdict::Unknown => error(&why),
            Verdict::NotJudged => format!("<skipped message=\"{why}\"/>"),
            Verdict::Broken => {
                let story = escaped(&checked::text(one, Colour::Never, WIDTH));
                format!("<failure type=\"{}\" message=\"{why}\">{story}</failure>", one.level)
            }
        };
        (&one.file, result)
    });
    let unread = unread.iter().map(|(file, why)| (file, error(&escaped(why))));
    for (file, result) in judged.chain(unread) {
        let file = escaped(file);
        let _ =
            writeln!(out, "    <testcase classname=\"check\" name=\"{file}\">{result}</testcase>");
    }
    out + "  </testsuite>\n"
}

/// A case that could not run. Some services show only the message, and others only the body.
fn error(escaped: &str) -> String {
    format!("<error message=\"{escaped}\">{escaped}</error>")
}

/// The suite of known failures.
fn regressions(out: &mut String, known: &[Known]) {
    let all = |fate| known.iter().filter(|one| one.fate == fate).count();
    let _ = writeln!(
        out,
        "  <testsuite name=\"regressions\" tests=\"{}\" failures=\"{}\" errors=\"{}\" skipped=\"0\">",
        known.len(),
        all(Fate::Broken),
        all(Fate::Unplayable) + all(Fate::Unknown),
    );
    for one in known {
        let Known { file, fate, property, why, replay, .. } = one;
        let property = property.as_deref().unwrap_or_default();
        let file = escaped(file);
        let why = escaped(why);
        let _ = write!(out, "    <testcase classname=\"regressions\" name=\"{file}\"");
        let _ = match fate {
            Fate::Holds => writeln!(out, "/>"),
            Fate::Unknown | Fate::Unplayable => writeln!(out, ">{}</testcase>", error(&why)),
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

fn suite(
    out: &mut String,
    summary: &Summary,
    stories: &[(&SeedViolation, String)],
    search: Option<(&Exploration, &str)>,
) {
    // Violations that the scenario is meant to show are cases of their own, among the expectations.
    let claims =
        summary.properties.iter().filter_map(|tally| Some((tally, summary.claim(tally)?.state)));
    let cases = Vec::from_iter(claims);
    let missed = &summary.expectations;
    let mut open = summary.judgement().claims;
    open.retain(|one| {
        let is_of_runs = matches!(one.source, Source::Runs | Source::Operation | Source::Evidence);
        one.state == State::Open && is_of_runs || one.source == Source::KnownFailure
    });
    open.retain(|one| cases.iter().all(|(tally, _)| tally.property != one.name));
    if open.iter().all(|one| one.name != Claim::PROMISES) {
        open.extend(
            summary.nothing_promised().map(|why| Claim::open(Source::Runs, Claim::PROMISES, &why)),
        );
    }
    let stopped = search.and_then(|(result, _)| result.stopped.as_deref());
    let tests = usize::from(stopped.is_some()) + cases.len() + missed.len() + open.len();
    let count = tests.max(1) as u64;
    let with = |wanted| cases.iter().filter(|(_, state)| *state == wanted).count();
    let errors = with(State::Undecided) + usize::from(stopped.is_some());
    let skipped = with(State::Open)
        + with(State::Excused)
        + missed.iter().filter(|expectation| expectation.met.is_none()).count()
        + open.len();
    let share = seconds(Span(summary.virtual_time.0 / count));
    let failures = with(State::Failed)
        + missed.iter().filter(|expectation| expectation.met == Some(false)).count();
    let name = escaped(&format!("{} {}", summary.protocol, summary.scenario));
    let _ = writeln!(
        out,
        "  <testsuite name=\"{name}\" tests=\"{tests}\" failures=\"{failures}\" errors=\"{errors}\" \
         skipped=\"{skipped}\" time=\"{}\">",
        seconds(summary.virtual_time),
    );
    for claim in &open {
        let case = escaped(&claim.name);
        let why = escaped(&claim.why);
        let _ = writeln!(
            out,
            "    <testcase classname=\"{name}\" name=\"{case}\" time=\"{share}\"><skipped>{why}\
             </skipped></testcase>"
        );
    }
    if let Some(error) = stopped.map(|why| error(&escaped(why))) {
        let _ =
            writeln!(out, "    <testcase classname=\"{name}\" name=\"search\">{error}</testcase>");
    }
    for tally in cases {
        case(out, summary, tally, stories, &share);
    }
    for expectation in missed {
        let what = escaped(&expectation_name(expectation));
        let _ = write!(out, "    <testcase classname=\"{name}\" name=\"{what}\" time=\"{share}\"");
        match expectation.met {
            Some(false) => {
                let measured = escaped(&format!("not met: {}", what_was_measured(expectation)));
                let witness = summary
                    .failures()
                    .find(|one| one.property == expectation.text && !one.replay.is_empty());
                let replay = witness
                    .map_or(String::new(), |one| escaped(&format!("\nReplay it:  {}", one.replay)));
                let _ = writeln!(
                    out,
                    "><failure message=\"{measured}\">{what}: {measured}{replay}</failure></testcase>"
                );
            }
            Some(true) => out.push_str("/>\n"),
            None => {
                let why = escaped(why_open(expectation));
                let _ = writeln!(out, "><skipped>not judged: {why}</skipped></testcase>");
            }
        }
    }
    let warnings = warnings(summary, false).into_iter().map(|text| format!("\nWarning: {text}."));
    let notes = summary.notes.sentences().into_iter().map(|text| format!("\nNote: {text}."));
    let notes =
        notes.chain(crate::text::measure_tables::tested(summary).map(|text| format!("\n{text}")));
    let text = match search {
        Some((result, story)) => crate::explored::text(result, story, Colour::Never),
        None => crate::verdict::headline(summary) + &warnings.chain(notes).collect::<String>(),
    };
    let _ = writeln!(out, "    <system-out>{}</system-out>", escaped(&text));
    out.push_str("  </testsuite>\n");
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

fn case(
    out: &mut String,
    summary: &Summary,
    (tally, state): (&PropertyTally, State),
    stories: &[(&SeedViolation, String)],
    time: &str,
) {
    let class = escaped(&format!("{} {}", summary.protocol, summary.scenario));
    let property = escaped(&tally.property);
    let _ = write!(out, "    <testcase classname=\"{class}\" name=\"{property}\" time=\"{time}\"");
    if let Some(rule) =
        tally.rule.as_ref().filter(|it| it.kind != RuleKind::Test && !it.source.is_empty())
    {
        let _ = write!(out, " file=\"{}\"", escaped(&rule.source));
        out.extend(rule.line.map(|line| format!(" line=\"{line}\"")));
    }
    let runs = Runs::of(summary, tally);
    match state {
        State::Met => out.push_str("/>\n"),
        State::Open | State::Pending | State::Excused => {
            let why = match runs.unpromised {
                0 => escaped(&format!("not judged: {}", tally.why_not)),
                some => format!(
                    "failed in {}, but is not promised under these faults",
                    of_runs(some, runs.all)
                ),
            };
            let _ = writeln!(out, "><skipped message=\"{why}\"/></testcase>");
        }
        State::Undecided => {
            let first = summary.undecided.iter().find(|one| one.property == tally.property);
            let why = first
                .map_or(String::new(), |one| format!(", first in seed {}: {}", one.seed, one.why));
            let message =
                escaped(&format!("undecided in {}{why}", of_runs(runs.unknown, runs.all)));
            let _ = writeln!(out, ">{}</testcase>", error(&message));
        }
        _ => {
            let ours = stories.iter().filter(|(breach, _)| breach.property == tally.property);
            let ours: Vec<_> = ours.collect();
            let why = ours.first().map_or("", |(breach, _)| breach.why.as_str());
            let planted = match summary.bugs() {
                none if none.is_empty() => String::new(),
                bugs => format!(", with the planted bug {}", join(&bugs)),
            };
            let failed = of_runs(
                if runs.broken > 0 { runs.broken } else { runs.unpromised },
                summary.seeds.run,
            );
            let message = escaped(&format!("failed in {failed}{planted}: {why}"));
            let _ = write!(
                out,
                ">\n      <failure type=\"{}\" message=\"{message}\">",
                escaped(&tally.property)
            );
            if ours.is_empty() {
                out.push_str(&message);
            }
            for (breach, story) in ours {
                out.push_str(&escaped(story));
                if !story.contains(&breach.replay) {
                    out.push_str(&escaped(&format!("\nReplay it:  {}\n", breach.replay)));
                }
                out.push('\n');
            }
            out.push_str("</failure>\n    </testcase>\n");
        }
    }
}
