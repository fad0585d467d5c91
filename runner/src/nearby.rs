//! Tests a fix. Any change of the code changes the timing, so the one run of a failure often passes after a wrong fix.
//!
//! A *nearby run* has the same faults, with another seed or with slightly other times. Each has a number, from which it
//! follows, so the same ones run before and after the fix.

use crate::failure::{Failure, StoredViolation};
use crate::run::{Extras, Runner};
use harness::{Catalogue, DynProtocol};
use rayon::prelude::*;
use scenarios::format::{self, FaultLine, LineLasts, Regression, Scenario};
use sim_core::foreign::CRASH_POINT;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::summary::Summary;
use sim_core::{Rng, Span, SpanRange, stored_text};
use std::cmp::Reverse;

/// The usual numbers of runs. Rust code gets fewer if they would take more than these steps together.
const FOR_PROGRAMS: u16 = 32;
const FOR_RUST: u64 = 200;
const STEPS: u64 = 2_000_000;

/// With this many failures before a fix, a wrong fix that halves their rate passes in about 1 of 50 cases. `shrink`
/// takes up to this many times the usual runs to get them.
const ENOUGH: u16 = 8;
const MAX_ROUNDS: u16 = 4;

/// A reduced scenario ends just after its violation. This time gives it a second chance.
const MORE_TIME: Span = Span::secs(2);

/// The runs between two reports of progress.
const BATCH: u16 = 8;

/// The nearby runs of a scenario that has one seed, and draws no faults.
pub struct Search<'a> {
    catalogue: Catalogue,
    name: &'a str,
    scenario: &'a Scenario,
    /// The scenario from which the nearby ones are made.
    base: Scenario,
    bugs: &'a [String],
    property: String,
    usual: u16,
    /// Whether a changed scenario can run as it is. The values of `[swarm]` are read from the text of a file.
    can_skip_text: bool,
    /// Whether a run counts only for its earliest violation.
    pub is_by_earliest: bool,
    /// Ends the search early.
    pub monitor: &'a (dyn harness::Monitor + Sync),
    /// Gets the number of runs that have ended, and that of all.
    pub seen: &'a (dyn Fn(u16, u16) + Sync),
}

/// What the nearby runs have shown.
#[derive(Default)]
#[non_exhaustive]
pub struct Found {
    /// Those that have ended.
    pub runs: u16,
    /// Those without a violation and without a verdict on the property.
    pub not_judged: u16,
    failed: u16,
    failed_otherwise: u16,
    /// The first violation of the property, or else of another one.
    pub failure: Option<Failure>,
}

enum Run {
    Passes,
    NotJudged,
    /// The faults with these ids have waited for points that are none of these.
    MissesPoint(Vec<u32>, Vec<String>),
    Fails(Box<Failure>),
}

/// The property that failed in a scenario which `shrink` or a test has stored. Old ones have it only in their titles.
pub fn property_of(scenario: &Scenario) -> Option<&str> {
    let Scenario { title, regression, expect, seed, .. } = scenario;
    let property = regression
        .property
        .as_deref()
        .or(stored_text::reduced_property(title))
        .or(stored_text::tested_property(title));
    property.filter(|_| seed.is_some() && expect.breaks.is_empty())
}

impl Runner<'_> {
    /// [`property_of`] its scenario. A title such as "Leader fails" names no property.
    #[doc(hidden)]
    pub fn regression(&self) -> Option<&str> {
        let Scenario { title, regression, .. } = self.scenario;
        property_of(self.scenario).filter(|name| {
            regression.property.is_some()
                || stored_text::tested_property(title) != Some(name)
                || self.protocol().info().properties.contains(name)
        })
    }
}

impl<'a> Search<'a> {
    /// `scenario` is that of the runner, or one of its runs. `steps` is the length of that run.
    pub fn new(
        catalogue: Catalogue,
        runner: &'a Runner<'_>,
        scenario: &'a Scenario,
        property: &str,
        steps: u64,
    ) -> Search<'a> {
        let usual = match runner.external() {
            Some(program) if program.is_real_time => 0,
            Some(_) => FOR_PROGRAMS,
            None => (STEPS / steps.max(1)).clamp(BATCH.into(), FOR_RUST) as u16,
        };
        let name = &*runner.name;
        let bugs = &*runner.planted;
        let property = property.to_owned();
        Search {
            catalogue,
            name,
            scenario,
            base: with_same_machines(runner.protocol(), scenario),
            bugs,
            property,
            usual,
            can_skip_text: runner.external().is_none() && scenario.swarm.draws.is_empty(),
            is_by_earliest: false,
            monitor: &(),
            seen: &|_, _| (),
        }
    }

    /// Before the fix: what a regression stores. `runs` replaces the default.
    pub fn measure(&self, runs: Option<u16>) -> Regression {
        let mut found = Found::default();
        self.extend(&mut found, runs.unwrap_or(self.usual));
        for round in 2..=MAX_ROUNDS {
            if runs.is_none() && found.failed < ENOUGH {
                self.extend(&mut found, round * self.usual);
            }
        }
        let nearby = (found.runs > 0).then_some(found.runs);
        let failed = (found.runs > 0).then_some(found.failed);
        let property = Some(self.property.clone());
        Regression { property, nearby, failed, ..self.scenario.regression.clone() }
    }

    /// After the fix. `runs` replaces the stored number.
    pub fn check(&self, runs: Option<u16>) -> Found {
        let mut found = Found::default();
        self.extend(&mut found, runs.or(self.scenario.regression.nearby).unwrap_or(self.usual));
        found
    }

    /// Whether any of the runs has such a failure. It uses only this thread, and stops at the first.
    pub(crate) fn has_failure(&self, is_wanted: &dyn Fn(&StoredViolation) -> bool) -> bool {
        let runs = self.scenario.regression.nearby.unwrap_or(self.usual);
        let mut runs = (0..runs).filter_map(|number| self.run(number));
        runs.any(|run| matches!(run, Run::Fails(failure) if is_wanted(&failure.verdict)))
    }

    fn extend(&self, found: &mut Found, all: u16) {
        while found.runs < all && !self.monitor.is_cancelled(sim_core::Time::ZERO) {
            (self.seen)(found.runs, all);
            let batch = BATCH.max(rayon::current_num_threads() as u16).min(all - found.runs);
            let runs: Vec<_> = (found.runs..found.runs + batch)
                .into_par_iter()
                .map(|number| self.run(number))
                .collect();
            runs.into_iter().map_while(|run| run).for_each(|run| found.add(run, &self.property));
        }
    }

    /// None if it was stopped.
    fn run(&self, number: u16) -> Option<Run> {
        let mut near = vary(&self.base, number);
        match self.run_scenario(&near)? {
            Run::MissesPoint(faults, reached) if !reached.is_empty() => {
                aim_at_other_points(&mut near, &faults, &reached, number);
                self.run_scenario(&near)
            }
            run => Some(run),
        }
    }

    /// Runs one nearby scenario. Returns none if the search was stopped.
    fn run_scenario(&self, near: &Scenario) -> Option<Run> {
        // Writing and reading a scenario takes longer than a run of Rust code, and a pass needs no text.
        if self.can_skip_text && matches!(self.run_with_text(near, "")?, Run::Passes) {
            return Some(Run::Passes);
        }

        // Any other result must come from the text, because a failure file stores that text.
        let text = format::write(near, &self.catalogue, &[]).unwrap_or_default();
        match format::read(text.as_bytes(), "", &self.catalogue) {
            Ok(scenario) => self.run_with_text(&scenario, &text),
            Err(_) => Some(Run::NotJudged),
        }
    }

    /// Runs a scenario. A failure gets `text` as the text of that scenario.
    fn run_with_text(&self, scenario: &Scenario, text: &str) -> Option<Run> {
        let name = self.name.rsplit_once(".toml@").map_or(self.name, |(file, _)| file);
        let Ok(runner) =
            Runner::new(self.catalogue, name, scenario, &scenario.subjects[0], self.bugs)
        else {
            return Some(Run::NotJudged);
        };

        // Fail on any violation, but prefer one of the original property.
        let case = runner.case(scenario.own_seeds().start);
        let outcome =
            runner.run_case(&case, Extras::confirmed(), self.monitor).if_complete()?.outcome;
        let mut broken = runner.failures(&outcome);
        broken.retain(|finding| finding.verdict == Verdict::Broken);
        let original = broken.iter().find(|finding| finding.property == self.property);
        let original = original.filter(|_| !self.is_by_earliest);
        if let Some(finding) = original.or(crate::judge::earliest(&broken)) {
            return Some(Run::Fails(Failure::of(&runner, &case, text, &outcome, finding).into()));
        }
        if let Some(missed) = Self::missed_crash_points(scenario, &outcome) {
            return Some(missed);
        }

        // Without a finding for the property, use the run's verdict: a program may state a rule only when it fails.
        let finding = runner.finding(&outcome, &self.property);
        let verdict = finding.map_or(outcome.verdict(), |finding| finding.verdict);
        let has_faults =
            scenario.faults.is_empty() || outcome.faults.counts.iter().next().is_some();
        Some(if verdict == Verdict::Holds && has_faults { Run::Passes } else { Run::NotJudged })
    }

    /// Returns the result of a run in which a crash never met its crash point. Such a run says nothing about the fix.
    fn missed_crash_points(scenario: &Scenario, outcome: &Outcome) -> Option<Run> {
        let reached =
            Vec::from_iter(outcome.notes.reached_crash_points().into_iter().flatten().cloned());
        let has_missed = |line: &FaultLine| missed_point(line, &reached).is_some();

        let mut no_effect =
            Vec::from_iter(outcome.faults.no_effect.iter().map(|report| report.id.fault));
        no_effect
            .retain(|id| scenario.faults.iter().any(|line| line.id == *id && has_missed(line)));
        if no_effect.is_empty() { None } else { Some(Run::MissesPoint(no_effect, reached)) }
    }
}

impl Found {
    fn add(&mut self, run: Run, property: &str) {
        self.runs += 1;
        match run {
            Run::Passes => {}
            Run::NotJudged | Run::MissesPoint(..) => self.not_judged += 1,
            Run::Fails(failure) if failure.verdict.property == property => {
                self.failed += 1;
                if self.failed == 1 {
                    self.failure = Some(*failure);
                }
            }
            Run::Fails(failure) => {
                self.failed_otherwise += 1;
                self.failure.get_or_insert(*failure);
            }
        }
    }

    /// The number of runs in which the property has held, and nothing else has failed.
    pub fn passed(&self) -> u16 {
        self.runs - self.not_judged - self.failed - self.failed_otherwise
    }

    /// Why the passes say nothing about a fix, if they do not. `own` has the run of the scenario itself.
    pub fn why_untested(
        &self,
        scenario: &Scenario,
        own: &Summary,
        property: &str,
    ) -> Option<String> {
        if self.runs > self.not_judged {
            return None;
        }

        let counts = own.properties.iter().find(|counts| counts.property == property);
        let used_to_fail = scenario.regression.failed.is_some_and(|failed| failed > 0);
        if let Some(counts) = counts.filter(|counts| counts.held == 0) {
            Some(format!("no run tested {property}: {}", counts.why_not))
        } else if !scenario.faults.is_empty() && own.fault_counts.is_empty() {
            Some("none of its faults has an effect any more".to_owned())
        } else if used_to_fail && self.runs > 0 {
            Some("none of its reruns with perturbed timing has a verdict".to_owned())
        } else {
            None
        }
    }

    /// Both counts, as the end of a sentence.
    pub fn counts(&self, before: &Regression) -> String {
        let mut text =
            format!("{} of {} reruns with perturbed timing fail", self.failed, self.runs);
        if self.failed_otherwise > 0 {
            text += &format!(" in the same way, and {} in another way", self.failed_otherwise);
        }
        if self.not_judged > 0 {
            text += &format!(" ({} without a verdict)", self.not_judged);
        }
        let Some((failed, runs)) = before.failed.zip(before.nearby) else {
            return text + "; the file has no earlier count to compare with";
        };
        text += &format!("; {failed} of {runs} failed before the fix");
        let judged = u32::from(self.runs - self.not_judged);
        if self.failure.is_none() && u32::from(failed) * judged < 3 * u32::from(runs) {
            text += ". So few failures mean that a pass could be chance, so also search the \
                 original scenario again";
        }
        text
    }
}

/// The seed also chooses how the machines of servers behave, and the failure may need that.
fn with_same_machines(entry: &dyn DynProtocol, scenario: &Scenario) -> Scenario {
    let mut scenario = scenario.clone();
    scenario.subjects.retain(|subject| subject.protocol == entry.name());
    if entry.info().adapter.runs_servers() {
        let mut keys = entry.format().write_options(&scenario.subjects[0].options);
        keys.entry("choices-of-seed").or_insert(scenario.own_seeds().start.into());
        if let Some(options) =
            format::with_section(&keys, |section| entry.format().read_options(section).ok())
        {
            scenario.subjects[0].options = options;
        }
    }
    scenario
}

fn vary(scenario: &Scenario, number: u16) -> Scenario {
    let mut near = scenario.clone();
    let own = scenario.own_seeds().start;
    near.regression = Regression::default();
    if number % 4 == 3 {
        near.operations = None;
        near.clients.others_random = false;
    }
    if near.operations.is_none() {
        lengthen(&mut near);
    }
    if number % 4 == 1 && (!near.faults.is_empty() || near.operations.is_some()) {
        shift(&mut near, &mut Rng::named(own, number.into()));
    } else {
        // Servers share their start among seeds in a row.
        near.seed = Some(((own % 1_000 + 1) << 16) + u64::from(number));
    }
    near
}

/// The crash point for which a fault waits, unless the run has reached it.
fn missed_point<'a>(line: &'a FaultLine, reached: &[String]) -> Option<&'a str> {
    let wanted = line.on.as_ref()?.event.strip_prefix(CRASH_POINT)?.trim();
    (!reached.iter().any(|name| name.contains(wanted))).then_some(wanted)
}

/// A fix often replaces the call at which the fault occurred. The runs then try the most similar points.
fn aim_at_other_points(scenario: &mut Scenario, faults: &[u32], reached: &[String], number: u16) {
    for line in scenario.faults.iter_mut().filter(|line| faults.contains(&line.id)) {
        let Some(gone) = missed_point(line, reached) else { continue };
        let common = |name: &str| {
            name.split(' ').filter(|word| gone.split(' ').any(|old| old == *word)).count()
        };
        let mut names = reached.to_vec();
        names.sort_by_key(|name| {
            (
                stored_text::is_at_start_or_stop(name) != stored_text::is_at_start_or_stop(gone),
                Reverse(common(name)),
            )
        });
        if let Some(on) = &mut line.on {
            on.event = format!("{CRASH_POINT} {}", names[usize::from(number) % names.len()]);
        }
    }
}

/// Its faults still heal at the same times.
fn lengthen(scenario: &mut Scenario) {
    for line in &mut scenario.faults {
        let kind = line.what.kind();
        if line.lasts == LineLasts::UntilHealed && kind.lasts() && !kind.is_lie() {
            let left = Span(scenario.duration.0.saturating_sub(line.at.to.0));
            line.lasts = LineLasts::For(SpanRange::exactly(left.max(Span::millis(1))));
        }
    }
    scenario.duration += MORE_TIME;
}

/// Moves each fault, and the operations of each client.
fn shift(scenario: &mut Scenario, rng: &mut Rng) {
    let max = Span::micros([100, 1_000, 10_000, 100_000][rng.index(4)]).0;
    for line in &mut scenario.faults {
        let at = Span((line.at.from.0 + rng.below(2 * max)).saturating_sub(max));
        line.at = SpanRange::exactly(at.min(scenario.duration));
    }
    let key = rng.bits();
    for operation in scenario.operations.iter_mut().flatten() {
        operation.at = operation.at + Span(Rng::named(key, operation.client.into()).below(max));
    }
}
