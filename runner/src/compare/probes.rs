//! The extra runs of a comparison. A *probe* is a contender's own scenario with a few other settings, so a command with
//! `--set` replays it.

use super::{RunRecord, capacity, guarantees, site_loss};
use crate::run::{Extras, Runner};
use crate::summarize::counts;
use rayon::prelude::*;
use scenarios::format::{self, Scenario, Setting, What};
use sim_core::compared::service::{Service, has_leading_clients};
use sim_core::compared::{Compared, Contender};
use sim_core::fault::{Fault, Target};
use sim_core::judge::{Check, Source, State};
use sim_core::outcome::{Finding, Outcome, Verdict};
use std::collections::BTreeMap;
use std::ops::Range;

/// Larger clusters get no probes.
const MAX_NODES: u32 = 32;
/// With many clients at once, a whole search of the history would take far longer than the comparison.
const CROWDED_CHECK: u64 = 2_000;

/// What probes need from their caller.
pub trait Host: Sync {
    /// The file from which the scenario of a runner was read.
    fn text(&self, runner: &Runner<'_>) -> &str;
    /// The command that repeats a seed with these settings.
    fn replay(&self, runner: &Runner<'_>, seed: u64, settings: &[String]) -> String;
    /// Whether the user has interrupted the command.
    fn is_stopped(&self) -> bool;
    /// Called after each contender.
    fn step(&self);
}

/// Tests the guarantees of each contender, and measures its capacity and the loss of its sites. If one of these runs
/// violates a promise, the summary of its contender gets a failed check.
pub fn add_extra_runs(compared: &mut Compared, runners: &[(String, Runner<'_>)], host: &dyn Host) {
    let services = Service::all_of(&compared.contenders);
    compared.guarantees = guarantees::of(&services);

    let mut files = Files::new();
    for (contender, (_, runner)) in compared.contenders.iter_mut().zip(runners) {
        let mut prober = Prober { runner, host, files: &mut files, violation: None };
        guarantees::add(&mut compared.guarantees, &services, contender, &mut prober);
        if services != [Service::Election] && !contender.situations.is_empty() {
            site_loss::add(contender, &mut prober);

            // The clients of a lock take turns, so their throughput says nothing about its servers.
            if !services.contains(&Service::Lock) {
                contender.capacity = capacity::measure(contender, &mut prober);
            }
        }

        if let Some(violation) = prober.violation {
            // The extra run has also tested the planted bugs.
            let summary = &mut contender.summary;
            summary.untested.retain(|check| check.source != Source::Bug);
            summary.untested.push(violation);
        }
        host.step();
    }

    // Drop the guarantees that no contender checks.
    compared
        .guarantees
        .retain(|guarantee| guarantee.results.iter().any(|result| !result.is_unchecked));
}

/// By file and settings. The variants of a file are read together.
type Files = BTreeMap<(String, Vec<String>), Option<Scenario>>;

/// Runs the probes of one contender.
pub(super) struct Prober<'a, 'r> {
    pub runner: &'a Runner<'r>,
    host: &'a dyn Host,
    files: &'a mut Files,
    /// The first promise that a probe has violated.
    violation: Option<Check>,
}

/// One run of a probe.
pub(super) struct Probed {
    pub outcome: Outcome,
    pub record: RunRecord,
    pub replay: String,
}

impl Prober<'_, '_> {
    /// Runs those seeds of a contender that have these places among its own. There are no runs if the settings do not
    /// fit the scenario, or if runs are slow.
    pub fn run(
        &mut self,
        contender: &Contender,
        settings: &[String],
        places: Range<usize>,
    ) -> Vec<Probed> {
        let Prober { runner, host, .. } = *self;
        let has_own_plan =
            runner.scenario.nemesis.is_some() || runner.scenario.operations.is_some();
        let is_small = contender.summary.nodes.last().is_some_and(|nodes| *nodes <= MAX_NODES);
        if runner.external().is_some() || has_own_plan || !is_small {
            return Vec::new();
        }

        // Read the file with these settings once, and find the contender in it.
        let file = self.files.entry((host.text(runner).to_owned(), settings.to_vec()));
        let file = file.or_insert_with_key(|(text, _)| read_with(text, settings, runner));
        let member = file.iter().flat_map(Scenario::members).find(|(scenario, subject)| {
            let variant = scenario.variant.as_ref().map(|variant| &variant.name);
            variant == contender.variant.as_ref() && subject.protocol == contender.summary.protocol
        });
        let Some((scenario, subject)) = member else { return Vec::new() };
        let Ok(mut probe) = Runner::new(runner.catalogue, "", scenario, subject, &runner.planted)
        else {
            return Vec::new();
        };
        if scenario.clients.count > runner.scenario.clients.count {
            probe.checker_states = CROWDED_CHECK;
        }
        probe.join_comparison();
        probe.measure("response-time");

        let run = |seed: &u64| {
            let case = probe.case(*seed);
            let output = probe.run_case(&case, Extras::confirmed(), &|_| host.is_stopped());
            let outcome = output.if_complete()?.outcome;
            let record = RunRecord::of(&probe, &case, &outcome, &[]);
            Some(Probed { outcome, record, replay: host.replay(runner, *seed, settings) })
        };
        let seeds = Vec::from_iter(contender.measured.keys().take(places.end).skip(places.start));
        let runs: Vec<Probed> = seeds.into_par_iter().filter_map(run).collect();
        if self.violation.is_none() {
            self.violation = first_violation(&runs, runner);
        }
        runs
    }
}

/// The setting that replaces the faults of a scenario by this one, or by none. A `timeout` that chooses the first
/// leader stays, because it belongs to the set-up.
pub(super) fn only_fault(
    contender: &Contender,
    runner: &Runner<'_>,
    fault: Option<String>,
) -> String {
    let mut faults = Vec::new();
    for line in &runner.scenario.faults {
        let What::Fixed(Fault::Timeout { nodes, .. }) = &line.what else { continue };
        let is_first = contender.declared.timeout.is_some_and(|timeout| line.at.to < timeout);
        if let [Target::Node(node)] = nodes[..]
            && is_first
            && line.on.is_none()
        {
            faults.push(format!(r#"{{at="{}",timeout="{node}"}}"#, line.at));
        }
    }
    faults.extend(fault);
    format!("faults=[{}]", faults.join(","))
}

/// The failed check of the first promise that these runs have violated, with the command that replays it.
fn first_violation(runs: &[Probed], runner: &Runner<'_>) -> Option<Check> {
    for Probed { outcome, replay, .. } in runs {
        let mut findings = outcome.findings.iter().filter(|finding| finding.promised);
        let is_violated = |finding: &&Finding| {
            finding.verdict == Verdict::Broken && counts(finding, &runner.scenario.expect)
        };
        if let Some(finding) = findings.find(is_violated) {
            let mut check = Check::open(Source::Runs, &finding.property, &finding.why());
            check.state = State::Failed;
            check.seed = Some(outcome.seed);
            return Some(check.advising(replay));
        }
    }
    None
}

/// Returns the length of a quarter of a probe's run. The fault must outlast the timeouts, and the sessions of a lock.
pub(super) fn quarter_in_seconds(Contender { summary, declared, .. }: &Contender) -> u64 {
    let min =
        if Service::of(summary) == Service::Lock || has_leading_clients(summary) { 15 } else { 1 };
    let three_timeouts = declared.timeout.map_or(0, |time| (3 * time.0).div_ceil(1_000_000_000));
    three_timeouts.clamp(min, 60)
}

/// Reads the text of a scenario with these settings. None if they do not fit it.
fn read_with(text: &str, settings: &[String], runner: &Runner<'_>) -> Option<Scenario> {
    let mut text = text.to_owned();
    for setting in settings {
        text = setting.parse::<Setting>().ok()?.apply(&text).ok()?;
    }
    format::read(text.as_bytes(), "", &runner.catalogue).ok()
}
