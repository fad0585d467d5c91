//! Planted bugs, and the built-in scenarios that must detect them.
//!
//! A checker that has never failed proves nothing. So each known bug is planted alone, and the built-in scenarios of
//! the protocol run, seed by seed, until a checker reports a property that the bug violates, directly or through
//! another one. A run counts only if the correct protocol passes with the same seed, faults and configuration.

use crate::campaign::corpus::Input;
use crate::campaign::{self, Portion, Search, Target, Watch};
use crate::run::{Extras, Runner};
use harness::{BugAbout, Catalogue, DynProtocol};
use rayon::prelude::*;
use scenarios::format::Scenario;
use sim_core::outcome::{Outcome, Verdict};
use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

/// A scenario with its name.
pub struct Stage<'a> {
    /// Its name.
    pub name: &'a str,
    /// The scenario.
    pub scenario: &'a Scenario,
}

/// How a bug was detected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Catch {
    /// The violated property.
    pub by: String,
    /// The reason, as a sentence for people.
    pub why: String,
    /// The scenario.
    pub scenario: String,
    /// The seed.
    pub seed: u64,
    /// The number of runs, including this one.
    pub runs: u64,
}

/// Whether a scenario can be used to detect bugs: it runs this protocol, expects no violation, and plants no bug
/// itself.
pub fn serves(protocol: &dyn DynProtocol, scenario: &Scenario) -> bool {
    let subject = scenario.subjects.iter().find(|subject| subject.protocol == protocol.name());
    subject.is_some_and(|subject| !protocol.has_planted_bug(&subject.options))
        && scenario.expect.breaks.is_empty()
}

/// Plants a bug and runs the scenarios, each on the first seed, then each on the second, and so on, until the bug is
/// detected. Returns none if no run detects it.
///
/// # Errors
///
/// If the protocol has no such bug.
pub fn hunt(
    catalogue: Catalogue,
    protocol: &dyn DynProtocol,
    bug: &BugAbout,
    stages: &[Stage<'_>],
    seeds: u64,
    stop: &AtomicBool,
) -> Result<Option<Catch>, String> {
    // Prepare each scenario of the protocol twice: with the bug, and with the same settings without it.
    let id = [bug.id.to_owned()];
    let mut runners = Vec::new();
    for stage in stages {
        let subject = stage.scenario.subjects.iter().find(|s| s.protocol == protocol.name());
        let Some(subject) = subject else { continue };
        let with_bug = Runner::new(catalogue, stage.name, stage.scenario, subject, &id)?;
        let without_bug = Runner::unmasked(catalogue, stage.name, stage.scenario, subject, bug.id)?;
        runners.push((with_bug, without_bug));
    }
    if runners.is_empty() {
        return Ok(None);
    }

    // Number the runs seed by seed. They share all cores, but the result is the first catch in this order.
    let scenarios = runners.len() as u64;
    let found = (0..seeds.saturating_mul(scenarios)).into_par_iter().find_map_first(|run| {
        if stop.load(Ordering::Relaxed) {
            return None;
        }

        // Run with the bug, and look for a violation that points to it.
        let (with_bug, without_bug) = &runners[(run % scenarios) as usize];
        let seed = run / scenarios;
        let output =
            with_bug.run_case(&with_bug.case(seed), Extras::confirmed(), stop).if_complete()?;
        let (by, why) = convicts(protocol, bug, &output.outcome)?;

        // Count the violation only if the same run passes without the bug.
        let baseline = without_bug
            .run_case(&without_bug.case(seed), Extras::confirmed(), stop)
            .if_complete()?;
        if baseline.outcome.verdict() != Verdict::Holds {
            return None;
        }
        Some(Catch { by, why, scenario: with_bug.name.clone(), seed, runs: run + 1 })
    });
    Ok(found)
}

/// The property that a run violates because of the bug, and the reason.
fn convicts(
    protocol: &dyn DynProtocol,
    bug: &BugAbout,
    outcome: &Outcome,
) -> Option<(String, String)> {
    let broken = |property: &str| {
        let finding = outcome.finding(property)?;
        (finding.verdict == Verdict::Broken && finding.promised)
            .then(|| (finding.property.clone(), finding.why()))
    };
    let implying = bug.breaks.iter().flat_map(|property| protocol.info().implied_by(property));
    bug.breaks.iter().chain(implying).find_map(|property| broken(property))
}

/// Plants a bug and searches one scenario for it, as a campaign does. Returns none if the bug is not detected.
///
/// # Errors
///
/// If the scenario does not run the protocol, or the protocol has no such bug.
pub fn chase(
    catalogue: Catalogue,
    protocol: &dyn DynProtocol,
    bug: &BugAbout,
    stage: &Stage<'_>,
    search: Search,
    seeds: Range<u64>,
    stop: &AtomicBool,
) -> Result<Option<Catch>, String> {
    let subject = stage.scenario.subjects.iter().find(|s| s.protocol == protocol.name());
    let subject =
        subject.ok_or_else(|| format!("{} does not run {}", stage.name, protocol.name()))?;
    let id = [bug.id.to_owned()];
    let runner = Runner::new(catalogue, stage.name, stage.scenario, subject, &id)?;
    let without_bug = Runner::unmasked(catalogue, stage.name, stage.scenario, subject, bug.id)?;
    let first = seeds.start;
    let chase = Chase { protocol, bug, without_bug, first, stop, caught: Mutex::new(None) };
    let targets = [Target { course: runner, portion: Portion::whole(seeds), known: Vec::new() }];
    campaign::run(&targets, search, &chase, &mut |_, _| ());
    Ok(chase.caught.into_inner().unwrap_or_default())
}

/// A campaign that ends when a bug is detected.
struct Chase<'a> {
    protocol: &'a dyn DynProtocol,
    bug: &'a BugAbout,
    without_bug: Runner<'a>,
    first: u64,
    stop: &'a AtomicBool,
    caught: Mutex<Option<Catch>>,
}

impl Watch for Chase<'_> {
    fn seen(&self, run: &campaign::Run<'_>) {
        let Some((by, why)) = convicts(self.protocol, self.bug, run.outcome) else { return };
        let same = self.without_bug.case_of(&Input::of(run.case.clone()));
        let baseline = self.without_bug.run_case(&same, Extras::default(), &()).outcome;
        let Ok(mut caught) = self.caught.lock() else { return };
        let runs = run.number - self.first + 1;
        if baseline.verdict() == Verdict::Holds
            && caught.as_ref().is_none_or(|known| known.runs > runs)
        {
            let scenario = self.without_bug.name.to_owned();
            *caught = Some(Catch { by, why, scenario, seed: run.number, runs });
        }
    }
    /// Seeds start in their order, so every seed before the first one that detects the bug has started.
    fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed) || self.caught.lock().is_ok_and(|caught| caught.is_some())
    }
}
