//! The text of a replay. For a failure: the violation, its counterexample, the states that matter, and the next
//! commands.

use crate::cli::output::dry_run::profile;
use crate::cli::output::single_run::One;
use crate::cli::output::{invocation, origin};
use crate::failures::counterexample::about_property;
use reports::words::fill;
use reports::{Layout, counterexample};
use runner::summarize;
use sim_core::judge::{Source, State};
use sim_core::outcome::{Finding, Verdict};
use std::path::Path;

/// A run that was replayed.
pub(crate) struct Replayed<'a> {
    pub run: One<'a>,
    /// Its failure file, if it has one.
    pub file: Option<&'a Path>,
    /// The settings and faults that had no effect.
    pub unused: &'a [String],
    /// The requirements that it has missed.
    pub missed: &'a [String],
    pub is_verbose: bool,
    /// Whether the command has written its page.
    pub has_page: bool,
}

impl Replayed<'_> {
    pub(crate) fn text(&self, layout: Layout) -> String {
        let One { runner, outcome, trace, .. } = self.run;

        // The seed of a shrunk run is part of its file, and means nothing in the original scenario.
        let is_shrunk = trace.details.is_shrunk && counterexample::lead(outcome, trace).is_some();
        let seed = if is_shrunk { String::new() } else { format!(" · seed {}", outcome.seed) };
        let mut head = format!(
            "{} · {}{seed} · {} steps · digest {}\n",
            runner.name,
            origin::algorithm(runner),
            reports::words::count(outcome.steps),
            runner::failure::hex(outcome.digest)
        );
        if is_shrunk {
            let size = origin::size(runner, self.run.case, trace, self.is_verbose);
            head += &(fill(&format!("This run has {size}."), layout.width, 2) + "\n");
        }

        if self.run.judgement.verdict == Verdict::NotJudged {
            let why = reports::verdict::untested(self.run.judgement);
            head += &(fill(&format!("NOT JUDGED: {why}"), layout.width, 2) + "\n");
        }

        let has_other =
            runner.failures(outcome).iter().any(|finding| finding.verdict == Verdict::Broken);
        match counterexample::lead(outcome, trace) {
            _ if outcome.has_known_failure() && !has_other => head + &self.known_failure(layout),
            Some(lead) => head + &self.failure(lead, layout),
            None => head + &self.without_violation(layout),
        }
    }

    fn known_failure(&self, layout: Layout) -> String {
        let One { runner, case, outcome, trace, judgement, .. } = self.run;

        let mut text = String::new();
        for check in
            judgement.with(State::Excused).filter(|check| check.source == Source::KnownFailure)
        {
            text += &format!("{}: {}\n", check.name, check.why);
        }
        text.extend(self.missed.iter().map(|line| format!("{line}\n")));

        let findings = outcome.known_failures().map(|(_, finding)| finding);
        if let Some(first) = findings.min_by_key(|finding| (finding.at.is_none(), finding.at)) {
            let about = about_property(runner, &first.property);
            let violation = summarize::violation(outcome, first);
            text += &format!(
                "\n{}\n",
                counterexample::text(&violation, about, trace, self.is_verbose, layout)
            );
        }
        text + &profile(runner, case, self.is_verbose) + &self.warnings() + &self.undecided()
    }

    /// Writes the text of a run with a violation. `lead` is the finding whose counterexample comes first.
    fn failure(&self, lead: &Finding, layout: Layout) -> String {
        let One { runner, case, outcome, trace, properties, .. } = self.run;
        let counterexample = |finding: &Finding| {
            let about = about_property(runner, &finding.property);
            let violation = summarize::violation(outcome, finding);
            format!("\n{}", counterexample::text(&violation, about, trace, self.is_verbose, layout))
        };

        // Start with the caveats if the counterexample is about a property that is not promised, and so not about the
        // verdict.
        let mut text = if lead.promised { String::new() } else { self.caveats() };
        text += &counterexample(lead);

        // The other violations get their own counterexamples only with `--verbose`.
        if self.is_verbose {
            text.extend(
                counterexample::further(outcome, trace, properties).into_iter().map(counterexample),
            );
        } else {
            text += &counterexample::further_text(outcome, trace, properties, layout);
        }

        // A reduced run is small only because it was reduced, and tests little besides its violation. So only
        // `--verbose` shows it in full.
        let is_whole = self.is_verbose || !trace.details.is_shrunk;
        if is_whole {
            text += &reports::small::whole(outcome, trace, layout);
        }

        // End with the profile of the run, the warnings, and the next commands.
        text.push('\n');
        text += &profile(runner, case, self.is_verbose);
        if lead.promised && (is_whole || !self.missed.is_empty()) {
            text += &self.caveats();
        }
        text += &self.notes();
        if is_whole {
            text += &self.unused_settings();
            text += &self.open();
        }
        text + &self.undecided() + &self.next_commands()
    }

    fn without_violation(&self, layout: Layout) -> String {
        let One { runner, case, outcome, trace, .. } = self.run;
        let caveats = self.caveats();
        let undecided = self.undecided();

        let mut text = profile(runner, case, self.is_verbose) + &caveats + &self.warnings();
        if undecided.is_empty() && self.run.judgement.verdict != Verdict::NotJudged {
            let other = if caveats.is_empty() { "" } else { " other" };
            let passed = self.with(Verdict::Holds).count();
            let operations = outcome.operations;
            text += &format!(
                "all{other} checks passed: {passed} properties, on a history of {operations} operations\n"
            );
        }
        text += &self.open();

        text += &reports::small::whole(outcome, trace, layout);
        if undecided.is_empty() && outcome.details.small.is_none() {
            // A missed limit has no counterexample, so its page is the next step.
            let replay = if self.missed.is_empty() { "" } else { self.run.reproduce };
            text += &format!("\n{}", reports::typical::text(outcome, trace, (1, replay), layout));
        }
        text + &undecided
    }

    /// What limits the verdict, and the requirements that were missed.
    fn caveats(&self) -> String {
        let caveats = reports::verdict::caveats_under(self.run.outcome, self.run.judgement);
        let lines = std::iter::once(&caveats).chain(self.missed);
        lines.filter(|line| !line.is_empty()).map(|line| format!("{line}\n")).collect()
    }

    fn warnings(&self) -> String {
        self.notes() + &self.unused_settings()
    }

    fn notes(&self) -> String {
        let mut text = String::new();
        let notes = &self.run.outcome.notes;
        let unchecked = notes.unchecked_promises().filter(|_| self.is_verbose);
        for note in notes.sentences().into_iter().chain(unchecked) {
            text += &format!("Note: {note}.\n");
        }
        let set_up = notes.set_up();
        if self.is_verbose && !set_up.is_empty() {
            text += &format!("{set_up}\n");
        }
        text
    }

    fn unused_settings(&self) -> String {
        self.unused.iter().map(|warning| format!("Warning: {warning}.\n")).collect()
    }

    fn open(&self) -> String {
        let mut text = String::new();
        for finding in self.with(Verdict::NotJudged) {
            let (property, why) = (&finding.property, &finding.why());
            if self.run.judgement.with(State::Open).any(|check| check.name == *property) {
                text += &format!("{property} was not judged: {why}\n");
            }
        }
        text
    }

    fn undecided(&self) -> String {
        let line =
            |finding: &Finding| format!("{} is undecided: {}\n", finding.property, finding.why());
        self.with(Verdict::Unknown).map(line).collect()
    }

    fn next_commands(&self) -> String {
        let One { runner, reproduce, trace, .. } = self.run;

        let mut text = String::new();
        if !self.has_page {
            text += &format!("HTML report:  {reproduce} --report failure.html\n");
        }
        if !self.is_verbose {
            text += &format!("In detail:  {reproduce} --verbose\n");
        }

        let is_smallest = trace.details.is_shrunk || trace.details.ordered_until.is_some();
        if let Some(file) = self.file.filter(|_| !is_smallest && !runner.is_real_time()) {
            let file = invocation::quoted(&file.to_string_lossy());
            text += &format!("Shrink it:  {} shrink {file}\n", invocation::typed());
        }
        text
    }

    fn with(&self, verdict: Verdict) -> impl Iterator<Item = &Finding> {
        self.run.outcome.findings.iter().filter(move |finding| finding.verdict == verdict)
    }
}
