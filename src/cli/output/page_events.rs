//! Gives a web page the results of a command as data, so that it need not read the text.

use crate::cli::app::App;
use crate::cli::host::{self, Event, ShownFailure};
use crate::cli::output::single_run::One;
use protocols::Catalogue;
use runner::explicit::as_it_ran;
use runner::run::Runner;
use scenarios::format::{self, Scenario};
use sim_core::compared::Compared;
use sim_core::judge::Judgement;
use sim_core::outcome::Verdict;
use sim_core::summary::Summary;
use std::path::Path;

/// Reports the verdict on the runs of one protocol or variant.
pub(crate) fn summary(name: &str, summary: &Summary) {
    let Some(page) = host::page() else { return };

    let words = &reports::verdict::headline(summary);
    let is_expected = reports::verdict::fails_as_expected(summary);
    page.report(&Event::Verdict { name, verdict: summary.verdict(), words, is_expected }, &[]);
}

/// Reports the verdict on a replay. That of a failure file can differ from that of its run.
pub(crate) fn replay(summary: &Summary, judgement: &Judgement) {
    let Some(page) = host::page() else { return };

    let verdict = judgement.verdict;
    let words = &match verdict == summary.verdict() {
        true => reports::verdict::headline(summary),
        false => "see the command's output for the reason".to_owned(),
    };
    let is_expected = verdict == Verdict::Holds && reports::verdict::fails_as_expected(summary);
    page.report(&Event::Verdict { name: &summary.scenario, verdict, words, is_expected }, &[]);
}

/// Reports the verdict on a comparison.
pub(crate) fn comparison(compared: &Compared) {
    let Some(page) = host::page() else { return };

    let (verdict, words) = reports::compared::verdict(compared);
    let mut summaries = compared.contenders.iter().map(|contender| &contender.summary);
    let is_expected =
        verdict == Verdict::Holds && summaries.any(reports::verdict::fails_as_expected);
    page.report(&Event::Verdict { name: "", verdict, words: &words, is_expected }, &[]);
}

/// Reports which run the page with this path shows.
pub(crate) fn shown(app: &App, run: &One<'_>, path: &Path) {
    let Some(page) = host::page() else { return };

    let path = &path.to_string_lossy();
    let seed = &run.case.seed.to_string();
    let findings = &run.outcome.findings;
    let has_violation = findings.iter().any(|finding| finding.verdict == Verdict::Broken);
    page.report(&Event::Shown { path, seed, has_violation, failure: failure(app, run) }, &[]);
}

/// None if the run has passed, or if a scenario file cannot repeat it.
fn failure(app: &App, run: &One<'_>) -> Option<ShownFailure> {
    let One { runner, case, outcome, trace, .. } = *run;
    let is_broken = |judgement: &Judgement| judgement.verdict == Verdict::Broken;
    if !is_broken(run.judgement) || !is_broken(&runner.sum_up_one(case, outcome).judgement()) {
        return None;
    }

    let mut scenario = as_it_ran(runner, case);
    scenario.expect.each.clone_from(&case.scenario.expect.each);
    scenario.expect.breaks.clone_from(&case.scenario.expect.breaks);
    if let Some(variant) = &runner.scenario.variant {
        scenario.title += &format!(" ({})", variant.name);
    }

    let without_bug = without_bugs(app.catalogue, runner, &scenario);

    // A reduced run names its property, and gets the same counterexample again.
    if trace.details.is_shrunk {
        scenario.regression = runner.scenario.regression.clone();
    }
    Some(ShownFailure {
        scenario: format::write(&scenario, &app.catalogue, &[]).ok()?,
        without_bug,
    })
}

/// The text of a scenario with one protocol, without its planted bugs. None if it has none.
pub(crate) fn without_bugs(
    catalogue: Catalogue,
    runner: &Runner<'_>,
    scenario: &Scenario,
) -> Option<String> {
    let mut without_bug = scenario.clone();
    without_bug.subjects[0].options = runner.without_bugs(&scenario.subjects[0].options)?;

    // Nothing may say any more that it fails.
    without_bug.title = "The same faults, without the planted bug".into();
    without_bug.regression = Default::default();
    without_bug.expect.breaks.clear();
    format::write(&without_bug, &catalogue, &[]).ok()
}
