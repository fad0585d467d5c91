//! The rules that programs report as lines of JSON, in the format of the Antithesis SDKs, and the results of tests.

mod lenient;

use crate::json::printable;
use crate::server::spec::installed::{REPAIRED, STOP_FAULTS};
use harness::DynProtocol;
use harness::catalogue::Erased;
use native::LONGEST_RULE;
use serde::Deserialize;
use serde_json::Value;
use sim_core::judge::{Check, Source};
use sim_core::outcome::{Finding, Outcome, Rule, RuleKind, Verdict};
use sim_core::reason::Reason;
use sim_core::trace::Trace;
use sim_core::{NodeId, Time};
use std::collections::BTreeMap;

/// The most rules of a run. Beyond it, as many violated ones are kept.
const MAX_RULES: usize = 1_000;
/// The most characters of a message or a file name, and of details.
const LONGEST_NAME: usize = 200;
const LONGEST_DETAILS: usize = 600;
/// The most values of a violation that its counterexample looks for in the logs.
const MAX_VALUES: usize = 8;

/// Values, each with its key.
pub(crate) type Values = Vec<(String, String)>;

#[derive(Default)]
pub(crate) struct Rules {
    by_name: BTreeMap<String, State>,
    /// Whether a program has reported that the system is set up.
    pub is_set_up: bool,
    /// The names of those that are not judged.
    ignored: Vec<String>,
    skipped: Vec<Check>,
}

struct State {
    rule: Rule,
    /// Why it is not judged, unless it is met or violated.
    doubt: String,
    is_met: bool,
    /// The first one.
    violation: Option<(Time, Reason)>,
}

#[derive(Deserialize)]
struct Assertion {
    assert_type: Type,
    id: Option<String>,
    message: Option<String>,
    condition: Option<bool>,
    hit: Option<bool>,
    must_hit: Option<bool>,
    #[serde(default)]
    location: Value,
    #[serde(default)]
    details: Value,
}

impl Assertion {
    /// Whether the program has executed it. Otherwise it only declares its rule.
    fn is_hit(&self) -> bool {
        self.hit != Some(false)
    }

    fn must_be_hit(&self) -> bool {
        self.must_hit != Some(false)
    }

    /// Its message, or else its id.
    fn title(&self) -> Option<&String> {
        self.message.as_ref().filter(|text| !text.is_empty()).or(self.id.as_ref())
    }

    /// Returns the kind of its rule, and whether its condition is true. None if it was hit, but lacks a condition.
    fn read_result(&self) -> Option<(RuleKind, bool)> {
        let condition = if self.is_hit() { self.condition } else { self.condition.or(Some(false)) };
        Some(match self.assert_type {
            Type::Always => (RuleKind::Always, condition?),
            Type::Sometimes => (RuleKind::Sometimes, condition?),
            Type::Reachability if self.must_be_hit() => (RuleKind::Reachable, true),
            Type::Reachability => (RuleKind::Unreachable, false),
        })
    }

    /// Builds a rule with the file and the line of this assertion.
    fn to_rule(&self, kind: RuleKind) -> Rule {
        let file = from_here(self.location["file"].as_str().unwrap_or_default());
        let line = self.location["begin_line"].as_u64().filter(|line| *line > 0);
        Rule::new(kind, printable(&file, LONGEST_NAME), line)
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum Type {
    Always,
    Sometimes,
    Reachability,
}

/// What a line means besides its rule.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Line {
    Silent,
    SetUp,
    Repaired,
    /// It asks for a time without faults.
    StopFaults(sim_core::Span),
    /// An event for the log.
    Event(String),
    Violation(String),
    /// Why it is left out, as the rest of a sentence about its machine.
    Ignored(&'static str),
}

/// The name under which a report says that lines were left out. Any of them may have been a violation.
const READABLE: &str = "readable-rules";

impl Rules {
    pub(crate) fn without(messages: &[String]) -> Rules {
        Rules {
            ignored: messages.iter().map(|message| name_for(message)).collect(),
            ..Rules::default()
        }
    }

    pub(crate) fn declare(&mut self, name: &str, rule: Rule) {
        let doubt = if rule.kind == RuleKind::Test {
            "the run ended before this test"
        } else {
            "it was not reached"
        };
        self.by_name.entry(name.into()).or_insert(State {
            rule,
            doubt: doubt.into(),
            is_met: false,
            violation: None,
        });
    }

    pub(crate) fn meet(&mut self, name: &str) {
        self.by_name.get_mut(name).into_iter().for_each(|state| state.is_met = true);
    }

    pub(crate) fn doubt(&mut self, name: &str, why: &str) {
        self.by_name.get_mut(name).into_iter().for_each(|state| state.doubt = why.into());
    }

    /// No other run makes up for this one, because a test may skip just where the service is broken.
    pub(crate) fn skip(&mut self, name: &str) {
        let why = "a test seems to have executed no case";
        self.doubt(name, why);
        self.skipped.push(Check::open(Source::Test, name, why));
    }

    /// Whether a program has passed a rule of its own that could have failed.
    pub(crate) fn has_passed_one(&self) -> bool {
        self.by_name.values().any(|state| state.is_met && state.rule.kind == RuleKind::Always)
    }

    pub(crate) fn has_failed_test_after(&self, time: Time) -> bool {
        let mut tests = self.by_name.values().filter(|state| state.rule.kind == RuleKind::Test);
        tests.any(|state| state.violation.as_ref().is_some_and(|(at, _)| *at >= time))
    }

    pub(crate) fn has_violation(&self) -> bool {
        self.by_name.values().any(|state| state.violation.is_some())
    }

    pub(crate) fn fail(&mut self, name: &str, reason: Reason, at: Time) {
        let Some(state) = self.by_name.get_mut(name) else { return };
        let Some((_, first)) = &mut state.violation else {
            state.violation = Some((at, reason));
            return;
        };

        // Keep the later failures too, because the first may be a known one.
        let is_same = |kept: &Reason| {
            kept.command == reason.command
                && kept.what == reason.what
                && kept.output == reason.output
        };
        if !is_same(first) && !first.later.iter().any(|(_, later)| is_same(later)) {
            first.later.push((at, reason));
        }
    }

    pub(crate) fn read(&mut self, line: &[u8], node: NodeId, at: Time) -> Line {
        let read = match self.try_read(line, node, at) {
            // Its start can be enough to show a violation.
            read @ Ok(Line::Violation(_)) => read,
            _ if line.len() > LONGEST_RULE => {
                Err("wrote a line of rules with more than 1 MiB, which was ignored")
            }
            read => read,
        };
        if read.is_err() {
            self.declare(
                READABLE,
                Rule::new(
                    RuleKind::Test,
                    "each assertion that a program reports can be parsed".into(),
                    None,
                ),
            );
            self.doubt(READABLE, "a reported assertion could not be parsed, and was ignored");
        }
        read.unwrap_or_else(Line::Ignored)
    }

    /// Reads one line of rules. An error says why the line was left out.
    fn try_read(&mut self, line: &[u8], node: NodeId, at: Time) -> Result<Line, &'static str> {
        let text = String::from_utf8_lossy(line);
        let text = text.trim_start_matches('\u{feff}').trim();
        if text.is_empty() {
            return Ok(Line::Silent);
        }

        // Our own scripts write these two lines, which are no JSON.
        if let Some(seconds) = text.strip_prefix(STOP_FAULTS) {
            let Ok(span) = format!("{}s", seconds.trim()).parse() else {
                return Err("called $ANTITHESIS_STOP_FAULTS without a number of seconds");
            };
            return Ok(Line::StopFaults(span));
        }
        if text == REPAIRED {
            return Ok(Line::Repaired);
        }

        // All other lines are JSON objects in the format of the Antithesis SDKs.
        let Some(mut line) = lenient::parse(text) else {
            return Err("wrote a line of rules that is no JSON object, which was ignored");
        };
        if line.get("antithesis_setup").is_some_and(|setup| setup["status"] == "complete") {
            self.is_set_up = true;
            return Ok(Line::SetUp);
        }

        if let Some(assertion) = line.remove("antithesis_assert") {
            let assertion = serde_json::from_value(assertion).map_err(|_| MALFORMED)?;
            return self.observe(assertion, node, at);
        }
        // Reject an assertion that lacks its wrapper.
        if line.contains_key("assert_type") {
            return Err(MALFORMED);
        }
        if line.contains_key("antithesis_sdk") || line.contains_key("antithesis_guidance") {
            return Ok(Line::Silent);
        }
        Ok(Line::Event(printable(text, LONGEST_DETAILS)))
    }

    /// Applies an assertion to its rule. Only the first violation of a rule is kept.
    fn observe(
        &mut self,
        assertion: Assertion,
        node: NodeId,
        at: Time,
    ) -> Result<Line, &'static str> {
        let (kind, is_true) = assertion.read_result().ok_or(MALFORMED)?;
        let name = name_for(assertion.title().ok_or(MALFORMED)?);
        let is_hit = assertion.is_hit();
        let is_violation = is_hit && !is_true && kind != RuleKind::Sometimes;

        // Leave out the rules that the scenario ignores.
        if self.ignored.contains(&name) {
            let notice = Line::Ignored("violated a rule of `ignore-rules`");
            return Ok(if is_violation { notice } else { Line::Silent });
        }

        // Refuse a new rule beyond the limit. Violations get twice the room, so that they are not lost.
        let limit = if is_violation { 2 * MAX_RULES } else { MAX_RULES };
        if self.by_name.len() >= limit && !self.by_name.contains_key(&name) {
            return Err(
                "stated more than 1000 rules. The others were ignored; put values into the details",
            );
        }

        // Declare the rule, and record whether this assertion meets it. A rule that need not be hit is met at once.
        let rule = assertion.to_rule(kind);
        self.declare(&name, rule.clone());
        let state = self.by_name.get_mut(&name).expect("it was declared");
        if is_hit {
            state.doubt = "its condition was never true".into();
        }
        let has_passed = is_hit && is_true;
        let is_optional = !assertion.must_be_hit() && kind != RuleKind::Sometimes;
        state.is_met |= has_passed || is_optional;

        if !is_violation || state.violation.is_some() {
            return Ok(Line::Silent);
        }
        state.violation = Some((at, reason_for(&rule, node, &assertion.details)));
        state.rule = rule;
        Ok(Line::Violation(format!("{node} finds a violation of \"{name}\"")))
    }

    /// Adds a finding for each rule.
    pub(crate) fn report(mut self, outcome: &mut Outcome, mut trace: Option<&mut Trace>) {
        outcome.untested.append(&mut self.skipped);
        for (property, State { rule, doubt, is_met, violation }) in self.by_name {
            let finding = match violation {
                Some((at, reason)) => {
                    if let Some(trace) = &mut trace {
                        trace.details.values.insert(property.clone(), reason.values.clone());
                    }
                    Finding { at: Some(at), ..Finding::new(property, Verdict::Broken, reason) }
                }
                None if is_met => Finding::new(property, Verdict::Holds, ""),
                None => Finding::new(property, Verdict::NotJudged, doubt),
            };
            outcome.findings.push(Finding { rule: Some(rule), ..finding });
        }
    }
}

/// The name of the rule whose violation a line reports.
pub fn violated_rule(line: &[u8]) -> Option<String> {
    let mut rules = Rules::default();
    match rules.read(line, NodeId(0), Time::ZERO) {
        Line::Violation(_) => rules.by_name.keys().next().cloned(),
        _ => None,
    }
}

/// Whether a line reports an assertion that its program has evaluated, and not only declared.
pub(crate) fn is_evaluated(line: &[u8]) -> bool {
    let assertion = lenient::parse(String::from_utf8_lossy(line).trim())
        .and_then(|mut line| line.remove("antithesis_assert"))
        .and_then(|assertion| serde_json::from_value::<Assertion>(assertion).ok());
    assertion.is_some_and(|assertion| assertion.is_hit())
}

const MALFORMED: &str = "wrote a rule without a valid `antithesis_assert`, `assert_type`, `message` or `condition`, \
    which was ignored";

/// Describes a violation of `rule` that `node` has found.
fn reason_for(rule: &Rule, node: NodeId, details: &Value) -> Reason {
    // All that can vary stands in backticks, so that a rule has one fingerprint.
    let code = |text: &str| format!("`{}`", printable(text, LONGEST_DETAILS).replace('`', "'"));
    let place = if rule.source.is_empty() { "an unknown place".into() } else { rule.place() };
    let mut reason =
        Reason::from(format!("`{node}` found a violation of this rule at {}", code(&place)));

    if !details.is_null() && details.as_object().is_none_or(|all| !all.is_empty()) {
        reason.what += &format!("\n{}", code(&details.to_string()));
        collect("", details, &mut reason.values);
    }
    reason
}

/// A rule must not take the place of one of our properties.
fn name_for(message: &str) -> String {
    let name = printable(&crate::launch::secrets::redact(message.trim()), LONGEST_NAME);
    // Through `dyn DynProtocol`, this crate would compile all methods of the protocol.
    static SERVER: Erased<super::process::Server> = Erased::new("server");
    let is_ours = || SERVER.info().properties.contains(&&*name);
    let own = ["", "started", "deterministic", "drivers", "eventually", "finally", READABLE];
    if !name.contains(' ') && (own.contains(&&*name) || is_ours()) {
        format!("the rule '{name}'")
    } else {
        name
    }
}

/// Python names a script that was started as `./a.py` like `/shop/./a.py`.
fn from_here(file: &str) -> String {
    let here = std::env::current_dir().unwrap_or_default();
    let file = file.replace("/./", "/");
    let path = std::path::Path::new(&file);
    path.strip_prefix(native::HERE)
        .or(path.strip_prefix(here))
        .unwrap_or(path)
        .display()
        .to_string()
}

/// Of a list, only the first item counts: one example explains a violation best.
fn collect(key: &str, value: &Value, all: &mut Values) {
    match value {
        _ if all.len() == MAX_VALUES => {}
        Value::Object(table) => table.iter().for_each(|(key, value)| collect(key, value, all)),
        Value::Array(items) => items.iter().take(1).for_each(|item| collect(key, item, all)),
        Value::Number(number) => all.push((printable(key, 40), number.to_string())),
        Value::String(text) if (1..=64).contains(&text.len()) => {
            all.push((printable(key, 40), text.clone()))
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(kind: &str, rest: &str) -> String {
        format!(r#"{{"antithesis_assert":{{"assert_type":"{kind}","message":"a rule",{rest}}}}}"#)
    }

    fn verdicts(lines: &[String]) -> Vec<Verdict> {
        let mut rules = Rules::default();
        let mut outcome = Outcome::default();
        lines.iter().for_each(|line| _ = rules.read(line.as_bytes(), NodeId(0), Time::ZERO));
        rules.report(&mut outcome, None);
        outcome.findings.iter().map(|it| it.verdict).collect()
    }

    #[test]
    fn each_form_of_a_rule_has_its_verdict() {
        use Verdict::{Broken, Holds, NotJudged};
        for (kind, rest, verdict) in [
            ("always", r#""condition":true"#, Holds),
            ("always", r#""condition":false"#, Broken),
            ("always", r#""condition":false,"must_hit":false,"details":{"x":NaN}"#, Broken),
            ("always", r#""condition":false,"hit":false"#, NotJudged),
            ("always", r#""condition":false,"hit":false,"must_hit":false"#, Holds),
            ("always", r#""condition":"no""#, NotJudged),
            ("sometimes", r#""condition":false"#, NotJudged),
            ("sometimes", r#""condition":true"#, Holds),
            ("reachability", r#""condition":true,"hit":false"#, NotJudged),
            ("reachability", r#""hit":true"#, Holds),
            ("reachability", r#""hit":false,"must_hit":false"#, Holds),
            ("reachability", r#""condition":true,"must_hit":false"#, Broken),
        ] {
            assert_eq!(verdicts(&[line(kind, rest)]), [verdict], "{kind} {rest}");
        }
    }

    #[test]
    fn a_violation_survives_later_passes_and_too_many_rules() {
        let pass = line("always", r#""condition":true"#);
        let failure = line("always", r#""condition":false"#);
        let mut lines = Vec::from_iter(
            (0..2_500).map(|number| pass.replace("a rule", &format!("rule {number}"))),
        );
        lines.extend([failure, pass]);
        let all = verdicts(&lines);
        assert_eq!((all[0], all.len()), (Verdict::Broken, MAX_RULES + 2));
    }

    #[test]
    fn no_details_cost_a_verdict() {
        let deep = "[".repeat(500) + &"]".repeat(500);
        for details in
            [r#"{"a":"\udcff\"}"}"#, r#""\ud83d""#, "1e999", "\"a\tb\"", "{'a': None}", &deep]
        {
            for (condition, verdict) in [(false, Verdict::Broken), (true, Verdict::Holds)] {
                let rest = format!(r#""details":{details},"condition":{condition}"#);
                assert_eq!(verdicts(&[line("always", &rest)]), [verdict], "{details}");
            }
        }
        let long = format!(r#""condition":false,"details":"{}"#, "a".repeat(LONGEST_RULE));
        assert_eq!(verdicts(&[line("always", &long)]), [Verdict::Broken]);
    }

    /// Cuts, repeats and replaces parts of a violation. Damage to its details alone must never cost the verdict.
    fn fuzz(rounds: u64) {
        const PARTS: [&str; 14] = [
            "{", "}", "[", "]", "\"", "\\", "\\ud800", "\\u", ":", ",", "1e999", "NaN", "é",
            "\u{feff}",
        ];
        let whole = line(
            "always",
            r#""condition":false,"location":{"file":"é","begin_line":3},"details":[["TEXT"]]"#,
        );
        for seed in 0..rounds {
            let mut rng = sim_core::Rng::named(seed, 0);
            let mut bytes = whole.clone().into_bytes();
            for _ in 0..=rng.below(4) {
                let start = rng.index(bytes.len() + 1);
                let end = bytes.len().min(start + rng.index(12));
                let new = match rng.below(4) {
                    0 => vec![rng.below(256) as u8],
                    1 => bytes[start..end].repeat(rng.index(200)),
                    2 => PARTS[rng.index(PARTS.len())].into(),
                    _ => Vec::new(),
                };
                bytes.splice(start..end, new);
            }
            violated_rule(&bytes);
            bytes.retain(|byte| !b"\"\\".contains(byte) && *byte >= b' ');
            let (before, after) = whole.split_once("TEXT").expect("it has details");
            let inside = [before.as_bytes(), &bytes, after.as_bytes()].concat();
            assert_eq!(violated_rule(&inside).as_deref(), Some("a rule"), "seed {seed}");
        }
    }

    #[test]
    fn damaged_lines_never_panic() {
        fuzz(5_000);
    }

    #[test]
    #[ignore = "takes minutes"]
    fn slow_damaged_lines_never_panic() {
        fuzz(5_000_000);
    }
}
