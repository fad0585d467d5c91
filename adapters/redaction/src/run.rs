//! Lists the texts of a run that can quote a program. A new field with such a text needs a line here.
//!
//! Add each new field here that can quote a program.

use crate::Redactor;
use results::outcome::{Finding, Outcome};
use results::reason::Reason;
use results::trace::programs::{Programs, Subject};
use results::trace::{Trace, TraceCause, TraceEffect, TraceStep};
use serde_json::Value;

impl Redactor {
    /// Replaces the secrets in all results of a run. Its digest and its verdicts stay as they are.
    pub fn redact_run(&self, outcome: &mut Outcome, trace: Option<&mut Trace>) {
        if self.secrets.is_empty() {
            return;
        }
        self.findings(outcome);
        self.remarks(outcome);
        if let Some(trace) = trace {
            self.trace(trace);
            self.details(trace);
        }
    }

    fn text(&self, text: &mut String) {
        *text = self.redact(text);
    }

    fn texts(&self, texts: &mut [String]) {
        for text in texts {
            self.text(text);
        }
    }

    fn pairs(&self, pairs: &mut [(String, String)]) {
        for (key, value) in pairs {
            self.text(key);
            self.text(value);
        }
    }

    fn json(&self, value: &mut Value) {
        match value {
            Value::String(text) => self.text(text),
            Value::Number(number) if self.redact(&number.to_string()) != number.to_string() => {
                *value = self.redact(&number.to_string()).into();
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.json(item)),
            Value::Object(fields) => {
                for (key, mut field) in std::mem::take(fields) {
                    self.json(&mut field);
                    fields.insert(self.redact(&key), field);
                }
            }
            _ => {}
        }
    }

    fn findings(&self, outcome: &mut Outcome) {
        for Finding { reason, .. } in &mut outcome.findings {
            self.reason(reason);

            // A secret can reach from one part of a reason into the next.
            let text = reason.to_string();
            let redacted = self.redact(&text);
            if redacted != text {
                let involved = std::mem::take(&mut reason.involved);
                *reason = redacted.into();
                reason.involved = involved;
            }
        }
    }

    fn reason(&self, reason: &mut Reason) {
        self.text(&mut reason.what);
        for (_, line) in reason.output.iter_mut().flat_map(|output| &mut output.0) {
            self.text(line);
        }
        self.texts(reason.command.as_mut_slice());
        self.texts(reason.crash.as_mut_slice());
        self.texts(&mut reason.likely_causes);
        self.texts(&mut reason.remarks);
        self.texts(&mut reason.threads);
        self.pairs(&mut reason.values);
        for (_, later) in &mut reason.later {
            self.reason(later);
        }
    }

    /// Redacts what an outcome says besides its findings.
    fn remarks(&self, outcome: &mut Outcome) {
        for claim in &mut outcome.untested {
            self.text(&mut claim.why);
            self.text(&mut claim.advice);
            self.texts(&mut claim.seen);
        }
        for sign in outcome.program.signs.iter_mut().flatten() {
            self.text(&mut sign.text);
        }
        for fault in &mut outcome.faults.no_effect {
            self.text(&mut fault.why);
        }

        // The texts of the notes are private, so they are redacted as JSON. A key with a space first names a list.
        let notes = serde_json::to_value(&outcome.notes).unwrap_or_default();
        let mut redacted = serde_json::Map::new();
        for (key, names) in notes.as_object().into_iter().flatten() {
            let mut names = names.clone();
            self.json(&mut names);
            redacted
                .insert(if key.starts_with(' ') { key.clone() } else { self.redact(key) }, names);
        }
        outcome.notes = serde_json::from_value(redacted.into()).unwrap_or_default();
    }

    fn trace(&self, trace: &mut Trace) {
        for step in &mut trace.steps {
            self.step(step);
        }
        for operation in &mut trace.operations {
            self.text(&mut operation.op);
            self.text(&mut operation.reply);
        }
        if let Some(blame) = &mut trace.blame {
            self.text(&mut blame.sentence);
        }
        for highlight in trace.highlights.iter_mut().chain(&mut trace.clues) {
            self.text(&mut highlight.text);
        }
    }

    fn step(&self, step: &mut TraceStep) {
        match &mut step.cause {
            TraceCause::Message { text, .. }
            | TraceCause::Request { text, .. }
            | TraceCause::Answer { text, .. }
            | TraceCause::Timer { text }
            | TraceCause::Fault { text, .. } => self.text(text),
            TraceCause::Boot | TraceCause::Synced | TraceCause::Client | TraceCause::Killed => {}
        }
        for effect in &mut step.effects {
            match effect {
                TraceEffect::Send { text, .. }
                | TraceEffect::Reply { text, .. }
                | TraceEffect::Write { text }
                | TraceEffect::Timer { text }
                | TraceEffect::Invoke { text }
                | TraceEffect::Ask { text, .. }
                | TraceEffect::Return { text, .. }
                | TraceEffect::File { text, .. }
                | TraceEffect::Log { text } => self.text(text),
                TraceEffect::Claim { .. } | TraceEffect::Sync => {}
            }
        }
        self.texts(step.state.as_mut_slice());
    }

    fn details(&self, Trace { details, .. }: &mut Trace) {
        for (_, sentence) in &mut details.needs {
            self.text(sentence);
        }
        for values in details.values.values_mut() {
            self.pairs(values);
        }
        for value in details.recorded.values_mut().flat_map(|recorded| &mut recorded.values) {
            self.json(value);
        }
        for (_, _, request) in &mut details.requests {
            self.text(request);
        }
        for (_, thread) in &mut details.threads {
            self.text(thread);
        }
        for disk in &mut details.disks {
            self.texts(&mut disk.newest);
        }
        self.programs(&mut details.programs);
    }

    fn programs(&self, programs: &mut Programs) {
        for subject in programs.subjects.values_mut() {
            self.subject(subject);
        }
        for message in &mut programs.messages {
            self.texts(message.text.as_mut_slice());
        }
        for (_, _, line) in &mut programs.typed {
            self.text(line);
        }
        for (_, thread) in &mut programs.blocked {
            self.text(thread);
        }
    }

    fn subject(&self, subject: &mut Subject) {
        self.text(&mut subject.title);
        self.text(&mut subject.name);
        self.texts(&mut subject.all_names);
        self.texts(&mut subject.values);
        for (_, _, line) in subject.facts.iter_mut().chain(&mut subject.leaders) {
            self.text(line);
        }
        for call in &mut subject.operations {
            self.text(&mut call.request);
            if let Some((_, result)) = &mut call.end {
                self.text(result);
            }
        }
    }
}
