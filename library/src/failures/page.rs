//! The HTML report of one run, for the command line and for tests.

use super::counterexample::about_property;
use protocols::Catalogue;
use reports::page::{self, About, Context};
use reports::{Colour, counterexample};
use runner::run::{Case, Runner};
use runner::summarize;
use scenarios::format;
use sim_core::judge::Judgement;
use sim_core::outcome::Outcome;
use sim_core::summary::{PropertyCounts, SeedViolation};
use sim_core::trace::Trace;

/// A run, and where it comes from.
#[derive(Clone, Copy)]
pub struct One<'a> {
    /// The scenario and the protocol.
    pub runner: &'a Runner<'a>,
    /// The input of the run.
    pub case: &'a Case<'a>,
    /// The result.
    pub outcome: &'a Outcome,
    /// That of the command which shows it.
    pub judgement: &'a Judgement,
    /// The properties that the command has checked.
    pub properties: &'a [PropertyCounts],
    /// All steps.
    pub trace: &'a Trace,
    /// The command that repeats the run.
    pub reproduce: &'a str,
}

impl One<'_> {
    /// Renders the HTML page of this run.
    pub fn page(&self, catalogue: &Catalogue, context: &Context<'_>) -> String {
        // The page quotes the scenario, and the counterexample of the violation.
        let settings = format::write(&self.case.scenario, catalogue, &[]);
        let settings: Vec<String> =
            settings.unwrap_or_else(|why| why).lines().map(str::to_owned).collect();
        let One { runner, case, outcome, trace, reproduce, judgement, .. } = *self;
        let mut counterexample = String::new();
        if let Some(violation) = &what_broke(outcome, trace, reproduce) {
            let about = about_property(runner, &violation.property);
            counterexample = counterexample::counterexample(violation, about, trace, Colour::Never);
        }

        let about = About {
            scenario: &runner.name,
            title: &runner.scenario.title,
            protocol: runner.protocol().name(),
            planted: &runner.bugs(),
            clients: case.scenario.clients.count.min(outcome.clients),
            heal: case.plan.heal,
            reproduce,
            settings: &settings,
            counterexample: &counterexample,
            property: &|property| about_property(runner, property).to_owned(),
        };

        // Show a missed limit only if the command has judged it.
        let mut outcome = outcome.clone();
        runner.add_missed_limits(&mut outcome);
        outcome.findings.retain(|finding| {
            self.outcome.findings.contains(finding)
                || judgement.checks.iter().any(|check| check.name == finding.property)
        });

        page::in_context(&about, &outcome, trace, judgement, context)
    }
}

/// The violation with which each output of a run starts. None when nothing failed.
pub fn what_broke(outcome: &Outcome, trace: &Trace, reproduce: &str) -> Option<SeedViolation> {
    let first = counterexample::lead(outcome, trace)?;
    Some(SeedViolation { replay: reproduce.to_owned(), ..summarize::violation(outcome, first) })
}
