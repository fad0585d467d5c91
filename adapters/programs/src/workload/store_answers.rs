//! What the clients of `put` and `get` have learnt about the answers of a store, and the verdicts that this allows.
//!
//! They do not guess what a response such as "ok" means. They first try keys of their own, and rely only on what these
//! experiments have shown.

use super::{AVAILABLE, EACH_KIND, FINAL_READS, NODES_RECOVER, WRITES_AGAIN};
use crate::json::{printable, quoted};
use serde_json::Value;
use sim_core::judge::{Check, Source};
use sim_core::outcome::{Outcome, Verdict};

const READABLE: &str = "the answers can be read";
/// The properties that fail if clients take successful answers for errors.
const OF_PROGRESS: [&str; 5] = [AVAILABLE, EACH_KIND, FINAL_READS, WRITES_AGAIN.name, "live-again"];

/// The most unknown answers that a run quotes, and the most characters of a line about an answer.
const MAX_UNKNOWN: usize = 3;
const QUOTED: usize = 300;

#[derive(Default)]
pub(crate) struct StoreAnswers {
    /// Each client gets all of them, so that it needs no leader and no calm moment of its own.
    pub lessons: Vec<Value>,
    /// The answers in the failed lesson that came furthest.
    attempt: Vec<String>,
    /// The shapes of the answers that were taken for errors.
    unknown: Vec<String>,
    /// An answer that may hide a violation, and one that may feign a violation.
    unreadable: Option<String>,
    ambiguous: Option<String>,
}

fn line(content: &Value) -> String {
    printable(content.as_str().unwrap_or_default(), QUOTED)
}

impl StoreAnswers {
    /// Takes a report of `client/splitbrain_http.py`.
    pub(crate) fn observe(&mut self, kind: &str, content: &Value) {
        let text = line(content);
        match (kind, content) {
            ("lesson", _) => self.lessons.push(content.clone()),
            ("attempt", Value::Array(lines)) if lines.len() >= self.attempt.len() => {
                self.attempt = lines.iter().map(line).collect();
            }
            ("unknown", _) if self.unknown.len() < MAX_UNKNOWN && !self.unknown.contains(&text) => {
                self.unknown.push(text);
            }
            ("unreadable", _) => _ = self.unreadable.get_or_insert(text),
            ("ambiguous", _) => _ = self.ambiguous.get_or_insert(text),
            _ => {}
        }
    }

    /// Withholds each verdict that rests on an answer without a proven meaning.
    pub(crate) fn report(&self, outcome: &mut Outcome) {
        for shape in &self.unknown {
            let note = format!(
                "the store responded with {}, which splitbrain cannot interpret, so the result of that operation is \
                 unknown",
                quoted(shape)
            );
            outcome.notes.add(&note, None);
        }

        let mut check = self.open_check();
        for finding in
            outcome.findings.iter_mut().filter(|finding| finding.verdict == Verdict::Broken)
        {
            let property = finding.property.as_str();
            let needs_answers = OF_PROGRESS.contains(&property)
                || property == NODES_RECOVER.name && self.lessons.is_empty();

            if needs_answers && let Some(check) = &mut check {
                (check.source, check.name) = (Source::Runs, READABLE.into());
                finding.withdraw("the responses of the store could not be interpreted");
            } else if let ("linearizable", Some(doubt)) = (property, &self.ambiguous) {
                finding.verdict = Verdict::Unknown;
                finding.reason = format!(
                    "{doubt}. If no error was read as a result, this is a bug: {}",
                    finding.why()
                )
                .into();
            }
        }
        outcome.untested.extend(check);
    }

    fn open_check(&self) -> Option<Check> {
        // Other runs can show that the store works, but not that a response had no wrong value.
        let (source, name, why, seen) = match &self.unreadable {
            Some(answer) => (
                Source::Runs,
                READABLE,
                "a response could not be interpreted, and may hide a wrong value; write your own `client`",
                vec![answer.clone()],
            ),
            None if self.lessons.is_empty() && !self.attempt.is_empty() => (
                Source::Evidence,
                "the store returns a value",
                "no node reliably returned a value that had just been written; check `put` and `get`, or write your \
                 own `client`",
                self.attempt.clone(),
            ),
            None => return None,
        };

        let mut check = Check::open(source, name, why);
        check.seen = seen;
        Some(check)
    }
}
