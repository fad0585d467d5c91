//! The report of many runs of one scenario: the verdict, what happened, what was checked, and what was measured.

mod causes;
mod checked_properties;
pub(crate) mod headline;
pub(crate) mod measure_ranking;
pub(crate) mod measure_tables;
mod run_counts;
mod set_up;
pub(crate) mod site_latency;
pub(crate) mod violations;
mod well_known;

pub(crate) use checked_properties::{guarantor, measured as what_was_measured};
pub(crate) use run_counts::{Runs, in_runs, of_runs};
pub(crate) use well_known::{fame, is_general, is_internal, is_seen, prominence};

use crate::colour::{DIM, NAME, WARN};
use crate::columns::{Columns, Row};
use crate::layout::Layout;
use crate::small::tables;
use crate::words::{self, wrap};
use results::stored_text;
use results::summary::{Expectation, Summary, WarningSummary};

/// What a report shows beside the summary.
#[derive(Clone, Copy)]
pub struct Details<'a> {
    /// How the violations happened, as [`without_replay`](crate::counterexample::without_replay) describes them. A
    /// report with a counterexample leaves out the measures unless it is `verbose`.
    pub counterexamples: &'a [String],
    /// What happened in a typical run, as [`typical::text`](crate::typical::text) describes it; empty for nothing.
    pub typical: &'a str,
    /// Bugs that the scenario itself plants, by id.
    pub planted: &'a [String],
    /// The meaning of a property in one sentence; empty when it is not known.
    pub about: &'a dyn Fn(&str) -> &'static str,
    /// Whether every property and every measure is listed.
    pub verbose: bool,
}

impl Default for Details<'_> {
    fn default() -> Self {
        Details { counterexamples: &[], typical: "", planted: &[], about: &|_| "", verbose: false }
    }
}

/// The report of a summary, with the counterexamples of its violations.
pub fn run(
    summary: &Summary,
    counterexamples: &[String],
    verbose: bool,
    layout: impl Into<Layout>,
) -> String {
    report(summary, &Details { counterexamples, verbose, ..Details::default() }, layout)
}

/// The report of a summary, with everything that is known about its runs.
pub fn report(summary: &Summary, details: &Details<'_>, layout: impl Into<Layout>) -> String {
    write(Report { summary, details, layout: layout.into(), is_brief: false, out: String::new() })
}

/// The report on one screen, for a built-in test of a protocol that has passed. Its requirements only show that the
/// scenario is hard enough, so they are left out.
pub fn brief(summary: &Summary, details: &Details<'_>, layout: Layout) -> String {
    write(Report { summary, details, layout, is_brief: true, out: String::new() })
}

/// Writes the parts of a report in their order.
fn write(mut report: Report<'_>) -> String {
    let Report { summary, details, .. } = report;
    if !details.counterexamples.is_empty() && summary.seeds.run > 0 {
        report.write_failure();
        return report.out;
    }

    // Write the headline. Stop there if no run was completed.
    report.out += &headline::text(summary, details.planted, report.layout);
    if summary.seeds.run == 0 {
        if let Some(hunt) = &summary.hunt {
            report.write_early_stop(hunt);
        }
        return report.out;
    }

    // Add the notes and the warnings. If no run could start, only say why.
    let with_defaults = has_bugs(summary);
    report.write_remarks(Vec::new(), with_defaults);
    let are_all_undecided = summary.seeds.unknown == summary.seeds.run;
    if are_all_undecided && crate::verdict::has_not_started(summary) {
        report.write_undecided();
        return report.out;
    }

    // Say what the runs did not test, and what happened in a typical one.
    report.write_missing_evidence();
    report.write_part(details.typical);
    if let Some(run) = &summary.small {
        report.out += &tables::text(&tables::of(run), report.layout);
    }

    // The details follow: what was checked, injected and measured, and what to do next.
    report.write_checked(Sections::All);
    report.write_untested_faults();
    report.write_measures();
    let has_counterexample = false;
    report.write_other_violations(has_counterexample);
    report.write_undecided();
    report.write_replay();
    report.write_pending_expectations();
    report.write_set_up();
    report.out
}

/// The result of the expectations that compare the protocols or variants of one scenario.
pub fn between(
    scenario: &str,
    contenders: &[String],
    expectations: &[Expectation],
    layout: impl Into<Layout>,
) -> String {
    let layout = layout.into();
    let mut out = headline::between(scenario, contenders, expectations, layout);
    if expectations.iter().all(|expectation| expectation.needs.is_some()) {
        return out;
    }
    let rows: Vec<Row> = expectations
        .iter()
        .map(|expectation| checked_properties::expected(expectation, 0))
        .collect();
    let columns = Columns::of(rows.iter(), layout);
    out.push('\n');
    rows.iter().for_each(|row| columns.write(&mut out, row, layout));
    out
}

/// The warnings about settings. `all` includes those about defaults and drawn values.
pub fn warnings(summary: &Summary, all: bool) -> Vec<String> {
    let text = |warning: &WarningSummary| match warning.seeds == summary.seeds.run {
        true => warning.to_string(),
        false => format!("{warning} ({})", of_runs(warning.seeds, summary.seeds.run)),
    };
    summary
        .warnings
        .iter()
        .filter(|warning| all || warning.strict || warning.written.is_some())
        .map(text)
        .collect()
}

/// The settings, planted bugs and written faults of one run that did not act as they are written.
pub fn without_effect(summary: &Summary) -> Vec<String> {
    let faults = summary.no_effect.iter().filter_map(|idle| {
        Some(format!("fault {} ({}) had no effect: {}", idle.fault?, idle.kind, idle.why))
    });
    warnings(summary, has_bugs(summary)).into_iter().chain(faults).collect()
}

/// A planted bug can change defaults, which the user would not expect.
fn has_bugs(summary: &Summary) -> bool {
    !summary.planted.is_empty()
}

/// For runs of a protocol that could have had the settings of a product.
pub fn unlike_product(summary: &Summary) -> Option<String> {
    let product = summary.product.as_ref().filter(|product| product.like.is_none())?;
    let keys: Vec<String> = product.known.iter().map(|name| format!("like = \"{name}\"")).collect();
    let keys = keys.join(" or ");
    Some(format!(
        "the real product has other defaults and may fail sooner; to use them, write {keys}"
    ))
}

/// Which of the checked properties a report lists.
#[derive(Clone, Copy, PartialEq)]
enum Sections {
    All,
    /// Only the user's own rules.
    Own,
}

struct Report<'a> {
    summary: &'a Summary,
    details: &'a Details<'a>,
    layout: Layout,
    is_brief: bool,
    out: String,
}

impl Report<'_> {
    /// Writes a report with a counterexample: the violation, how it happened, what else has failed, and the next
    /// commands.
    fn write_failure(&mut self) {
        let Report { summary, details, layout, .. } = *self;
        self.out += &headline::short(summary, layout);
        for counterexample in details.counterexamples {
            self.write_part(counterexample);
        }

        self.write_part(details.typical);
        if let Some(run) = &summary.small {
            self.out += &tables::text(&[tables::operations(run)], layout);
        }

        // Say what was checked. Only a verbose report has all properties, the faults and the measures.
        if details.verbose {
            self.write_checked(Sections::All);
            self.write_untested_faults();
            self.write_measures();
        } else {
            self.write_checked(Sections::Own);
        }

        // List the other violations. A short report gives each one line, except for servers, whose causes show which
        // failure to look at.
        if details.verbose || summary.protocol == "server" {
            let has_counterexample = true;
            self.write_other_violations(has_counterexample);
        } else {
            self.out += &violations::in_lines(summary, layout);
        }
        if !details.verbose {
            self.write_missed();
        }

        // Add the notes, and what stayed open.
        let with_defaults = false;
        self.write_remarks(headline::remarks(summary, details.planted), with_defaults);
        self.write_missing_evidence();
        self.write_undecided();

        // For real programs, always add the set-up, because its workload shows how much was tested.
        let is_real = ["server", "program"].contains(&summary.protocol.as_str());
        if details.verbose || is_real {
            self.write_set_up();
        }
        self.write_replay();
    }

    /// A finished text after a blank line.
    fn write_part(&mut self, text: &str) {
        if !text.is_empty() {
            self.out.push('\n');
            self.out.push_str(text);
        }
    }

    fn line(&mut self, text: &str) {
        self.out.push_str(text.trim_end());
        self.out.push('\n');
    }

    /// A paragraph. Its further lines are indented.
    fn paragraph(&mut self, text: &str, style: anstyle::Style) {
        let Layout { colour, width } = self.layout;
        for (index, line) in wrap(text, width - 4).iter().enumerate() {
            let indent = if index == 0 { "" } else { "  " };
            self.line(&format!("{indent}{}", colour.paint(style, line)));
        }
    }

    fn heading(&mut self, text: &str) {
        self.out.push('\n');
        self.paragraph(text, NAME);
    }

    /// These notes, those of the runs, and the settings that the runs did not use as they are written.
    fn write_remarks(&mut self, mut notes: Vec<String>, with_defaults: bool) {
        let all = warnings(self.summary, self.details.verbose || with_defaults);
        notes.extend(self.summary.notes.sentences());
        notes.extend(self.summary.notes.unchecked_promises().filter(|_| self.details.verbose));
        notes.extend(unlike_product(self.summary));
        if !all.is_empty() || !notes.is_empty() {
            self.out.push('\n');
        }
        for note in notes {
            self.paragraph(&format!("Note: {note}."), WARN);
        }
        for text in all {
            self.paragraph(&format!("Warning: {text}."), WARN);
        }
    }

    /// The seeds in which a checker reached its limit.
    fn write_undecided(&mut self) {
        let Some(first) = self.summary.undecided.first() else { return };
        let mut seeds: Vec<u64> =
            self.summary.undecided.iter().map(|violation| violation.seed).collect();
        seeds.dedup();
        self.out.push('\n');
        let seeds = words::seeds(&seeds);
        let property = &first.property;
        let why = &first.why;
        self.paragraph(&format!("Undecided in {seeds}. {property}: {why}"), WARN);
        if !first.replay.is_empty() {
            let command = self.layout.colour.paint(NAME, &first.replay);
            self.line(&format!("  Replay it:  {command}"));
        }
    }

    /// The properties and the expectations that were checked, in common columns.
    fn write_checked(&mut self, wanted: Sections) {
        let mut sections = checked_properties::sections(self.summary, self.details);
        if wanted == Sections::Own {
            sections.retain(|section| section.heading == checked_properties::OWN);
        }
        sections
            .retain(|section| !self.is_brief || section.heading != checked_properties::REQUIRED);
        let columns = Columns::of(sections.iter().flat_map(|section| &section.rows), self.layout);

        for section in &sections {
            self.heading(&section.heading);
            section.rows.iter().for_each(|row| columns.write(&mut self.out, row, self.layout));
            for note in &section.notes {
                self.note(note);
            }
            for (example, replay) in &section.examples {
                self.note(example);
                if !replay.is_empty() {
                    let command = self.layout.colour.paint(NAME, replay);
                    self.line(&format!("    Replay it:  {command}"));
                }
            }
        }
    }

    /// An explanation below a table.
    fn note(&mut self, text: &str) {
        for line in wrap(text, self.layout.width - 4) {
            let line = self.layout.colour.paint(DIM, &line);
            self.line(&format!("  {line}"));
        }
    }

    /// The expectations that were not met, for a report that shows a violation.
    fn write_missed(&mut self) {
        let expectations = self.summary.expectations.iter();
        let missed = expectations.filter(|expectation| expectation.met == Some(false));
        let run = self.summary.seeds.run;
        let rows: Vec<Row> =
            missed.map(|expectation| checked_properties::expected(expectation, run)).collect();
        if !rows.is_empty() {
            self.heading("Expectations of the scenario that were not met");
            let columns = Columns::of(rows.iter(), self.layout);
            rows.iter().for_each(|row| columns.write(&mut self.out, row, self.layout));
        }
    }

    /// Mentions the expectations of a built-in scenario that need more runs. The user wrote none of them, so they get
    /// no place in the headline.
    fn write_pending_expectations(&mut self) {
        if self.summary.has_built_in_expectations
            && !self.details.verbose
            && let Some(pending) = crate::verdict::open_requirements(&[self.summary])
        {
            self.out.push('\n');
            self.paragraph(&format!("Note: in this built-in scenario, {pending}."), DIM);
        }
    }

    /// What clients experienced, in numbers.
    fn write_measures(&mut self) {
        let table = match self.is_brief {
            true => measure_tables::main_table(self.summary, self.layout),
            false => measure_tables::table(self.summary, self.details, self.layout),
        };
        if !table.is_empty() {
            self.out.push('\n');
            self.out.push_str(&table);
        }
    }

    /// What no run of real servers has shown, and what they have shown instead.
    fn write_missing_evidence(&mut self) {
        for claim in self.summary.untested.iter().filter(|claim| !claim.seen.is_empty()) {
            // Only the headline of a passed run lists the open claims.
            let why = if self.summary.broken.is_empty() {
                String::new()
            } else {
                format!(" ({})", claim.why)
            };
            self.out.push('\n');
            self.paragraph(&format!("Not judged: {}{why}. The nodes showed:", claim.name), WARN);
            for line in &claim.seen {
                self.line(&format!("  {}", words::cut(line, 2 * self.layout.width)));
            }
        }
    }

    /// Other violations than the one that has a counterexample, and what held in spite of them.
    fn write_other_violations(&mut self, has_counterexample: bool) {
        self.out += &causes::text(self.summary, self.layout);
        let others = violations::others(self.summary, has_counterexample);
        let held = violations::held(self.summary).filter(|_| has_counterexample);
        let seen = violations::seen(self.summary).filter(|_| has_counterexample);
        if others.is_empty() && held.is_none() && seen.is_none() {
            return;
        }
        self.out.push('\n');
        for text in others.iter().chain(&held).chain(&seen) {
            self.paragraph(text, anstyle::Style::new());
        }
    }

    /// The commands that replay and examine the first violation.
    fn write_replay(&mut self) {
        let promised = violations::fingerprints(self.summary);
        let Some(violation) = promised.first().map(|group| group[0]) else { return };
        if violation.replay.is_empty() {
            return;
        }

        self.out.push('\n');
        let colour = self.layout.colour;
        let shown = self.summary.shrunk.as_ref().unwrap_or(violation);
        self.line(&format!("Replay it:  {}", colour.paint(NAME, &shown.replay)));

        // A reduced run also offers its original. Any other run from a file can be shrunk, unless it ran in real time.
        if self.summary.shrunk.is_some() {
            let command = colour.paint(NAME, &violation.replay);
            self.line(&format!("First failing run (seed {}):  {command}", violation.seed));
        } else if !self.summary.is_real_time
            && let Some((program, file)) = stored_text::replayed_file(&violation.replay)
        {
            let command = format!("{program} shrink {file}");
            self.line(&format!("Shrink it:  {}", colour.paint(NAME, &command)));
            if self.summary.protocol == "server" {
                let command = format!("{} --dump DIR", violation.replay);
                self.line(&format!("Look inside:  {}", colour.paint(NAME, &command)));
            }
        }
    }
}
