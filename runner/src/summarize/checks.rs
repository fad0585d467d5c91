//! What the user wrote and no run has tested: faults, planted bugs, settings and requests.
//!
//! One run with evidence is enough. If the command has run fewer seeds than the scenario has, a check that further
//! seeds could meet is pending instead of open.

use super::SummaryBuilder;
use super::warnings::{self, Warnings};
use crate::run::{Extras, Runner};
use scenarios::format::{Count, Expect, FaultKinds};
use sim_core::fault::FaultKind;
use sim_core::judge::{Check, Source, State};
use sim_core::outcome::RuleKind;
use sim_core::summary::{Summary, WarningSummary};
use std::collections::BTreeSet;

impl SummaryBuilder {
    /// The checks that are not met, besides those of properties and expectations. The scenario has `needs` seeds.
    pub(super) fn unmet_checks(
        &self,
        runner: &Runner<'_>,
        summary: &Summary,
        expect: &Expect,
        needs: u64,
    ) -> Vec<Check> {
        let mut checks = self.left_open_by_runs(runner, expect);
        checks.extend(self.known_failures.open_check(self.counts.run));
        if self.counts.run == 0 {
            return checks;
        }

        // splitbrain has written the settings of a regression, and the command reports its planted bugs itself.
        if runner.regression().is_none() {
            checks.append(&mut missing_kinds(runner, summary));
            checks.append(&mut self.bugs_without_effect(runner));
            checks.append(&mut unmet_conditions(runner, summary));
            checks.append(&mut unseen_moments(runner, &self.pairs.met_events));
            checks.extend(
                summary.warnings.iter().filter_map(|it| unused_setting(runner, it, summary)),
            );
        }

        if let Some(left @ 1..) = summary.untried_crash_points {
            let why = format!("{left} of them had no crash");
            let check = Check::open(Source::Fault, "all crash points", &why);
            checks.push(check.advising("raise `seeds`"));
        }

        checks.extend(self.missed_work(runner));

        remove_tested_by_others(&mut checks, runner, summary.first_seed);
        remove_used_by_variants(&mut checks, runner, summary);
        if self.counts.run < needs {
            for check in checks.iter_mut().filter(|check| depends_on_seed(check, runner, summary)) {
                check.state = State::Pending;
            }
        }
        checks.append(&mut runner.impossible_lies());
        checks.append(&mut self.known_failures.doubts(runner, self.counts.run));
        checks
    }

    fn left_open_by_runs(&self, runner: &Runner<'_>, expect: &Expect) -> Vec<Check> {
        let mut checks = Vec::new();
        for (runs, check) in self.untested.values() {
            let is_open = match check.source {
                Source::Fault => *runs >= self.counts.run,

                // After a fix, a run can end before requests that only the longer, failing run had reached.
                Source::Operation if runner.regression().is_some() => false,

                // Work that stays half done is the point of a scenario that expects a failure.
                Source::Evidence if runner.external().is_none() && !expect.breaks.is_empty() => {
                    false
                }

                Source::Operation | Source::Evidence | Source::Setting => {
                    *runs >= self.judged_runs()
                }
                _ => true,
            };
            if is_open {
                checks.push(check.clone());
            }
        }
        checks
    }

    /// The check that some aimed fault has met the work of the system. A single run may miss it by chance.
    fn missed_work(&self, runner: &Runner<'_>) -> Option<Check> {
        const FEWEST_RUNS: u64 = 4;
        if self.pairs.has_met_work || self.pairs.runs_with_work < FEWEST_RUNS {
            return None;
        }

        let advice = match runner.waits_for_start() {
            true => {
                "if the work is over when the servers have started, set server.faults-at-start = true"
            }
            false => "raise `seeds`, or let the work go on while the faults occur",
        };
        let check = Check::open(
            Source::Fault,
            "faults during the work",
            "no aimed fault met the work of the nodes",
        );
        Some(check.advising(advice))
    }

    /// The planted bugs that have changed no run, or that do harm only under a fault which never occurred.
    fn bugs_without_effect(&self, runner: &Runner<'_>) -> Vec<Check> {
        let mut checks = Vec::new();
        for bug in runner.bugs() {
            let name = format!("the planted bug {bug}");
            if self.bugs_without_effect.contains(&bug) {
                let check = Check::open(Source::Bug, &name, "every run is the same without it");
                checks.push(check.advising(&format!("`explain {bug}` says what it needs")));
            } else if let Some(kinds) = self.lacking_faults(runner, &bug) {
                let why = warnings::needs_fault(&kinds);
                checks.push(
                    Check::open(Source::Bug, &name, &why)
                        .advising(&format!("add the fault {kinds}")),
                );
            }
        }
        checks
    }

    /// Names the faults under which a bug does harm, if none of them has occurred and nothing has failed.
    pub(super) fn lacking_faults(&self, runner: &Runner<'_>, bug: &str) -> Option<String> {
        if self.counts.run == 0 || !self.broken.is_empty() || !self.known_failures.is_empty() {
            return None;
        }

        // A service such as etcd lists only its own bugs, but can also plant those of the protocol below it.
        let entries = [runner.protocol()].into_iter().chain(runner.catalogue.iter());
        let needs = entries.flat_map(|it| it.plantable_bugs()).find(|known| known.id == bug)?.needs;
        let has_occurred =
            |kind: &FaultKind| self.fault_counts.keys().any(|it| it.verb() == kind.verb());
        let names = Vec::from_iter(needs.iter().map(|kind| format!("`{kind}`")));
        (!needs.is_empty() && !needs.iter().any(has_occurred)).then(|| names.join(" or "))
    }
}

/// The protocols of a scenario share its faults and settings, and a protocol without a disk cannot feel a slow one.
/// So it is enough if the first seed of another protocol tests them.
fn remove_tested_by_others(checks: &mut Vec<Check>, runner: &Runner<'_>, seed: u64) {
    let own_section = format!("{}.", runner.protocol().name());
    let is_shared = |check: &Check| {
        check.source == Source::Fault
            || check.source == Source::Setting
                && check.seed.is_none()
                && !check.name.starts_with(&own_section)
    };

    for subject in &runner.scenario.subjects {
        if subject.protocol == runner.subject.protocol || !checks.iter().any(is_shared) {
            continue;
        }
        let Ok(other) = Runner::new(runner.catalogue, "", runner.scenario, subject, &[]) else {
            continue;
        };

        let untested = untested_in(&other, seed);
        checks.retain(|check| !is_shared(check) || untested.contains(&check.name));
    }
}

/// A variant cannot remove a setting of its file. So it may ignore one, if the first seed of another variant uses it.
fn remove_used_by_variants(checks: &mut Vec<Check>, runner: &Runner<'_>, summary: &Summary) {
    let scenario = runner.scenario;
    for sibling in scenario.keys.siblings.iter().filter(|it| it.variant != scenario.variant) {
        let is_shared = |it: &&WarningSummary| {
            let key = &it.warning.key;
            it.warning.used.is_none() && sibling.keys.set.get(key) == scenario.keys.set.get(key)
        };
        let shared = Vec::from_iter(summary.warnings.iter().filter(is_shared).map(name_of));
        if !checks
            .iter()
            .any(|check| check.source == Source::Setting && shared.contains(&check.name))
        {
            continue;
        }

        // A variant with another protocol does not read the section of this one, and so has no warning about it.
        for subject in &sibling.subjects {
            let Ok(other) = Runner::new(runner.catalogue, "", sibling, subject, &[]) else {
                continue;
            };
            let untested = untested_in(&other, summary.first_seed);
            let section = format!("{}.", runner.protocol().name());
            let is_read = |name: &String| {
                subject.protocol == runner.subject.protocol || !name.starts_with(&section)
            };
            checks.retain(|Check { name, .. }| {
                !shared.contains(name) || !is_read(name) || untested.contains(name)
            });
        }
    }
}

/// Runs one seed, and returns the names of the faults and settings that it does not test.
fn untested_in(runner: &Runner<'_>, seed: u64) -> Vec<String> {
    let case = runner.case(seed);
    let outcome = runner.run_case(&case, Extras::default(), &()).outcome;
    let mut warnings = Warnings::default();
    warnings.add(&outcome.warnings);

    let mut untested = Vec::from_iter(outcome.untested.into_iter().map(|check| check.name));
    untested.extend(warnings.sum_up(runner, 1).iter().map(name_of));
    let possible = runner.allowed(&case);
    untested.extend(
        FaultKind::ALL.into_iter().filter(|kind| !possible.contains(kind)).map(Check::of_kind),
    );
    untested
}

/// The `sometimes` of Rust nodes that no run has met. Those of programs count only with `--strict`, because they may
/// come from a library that the user does not test.
fn unmet_conditions(runner: &Runner<'_>, summary: &Summary) -> Vec<Check> {
    let mut checks = Vec::new();
    for counts in summary.properties.iter().filter(|_| runner.protocol().info().has_marks()) {
        let is_condition =
            counts.rule.as_ref().is_some_and(|rule| rule.kind == RuleKind::Sometimes);
        if is_condition && counts.held == 0 {
            let check = Check::open(Source::Evidence, &counts.property, "it was never true");
            checks.push(
                check.advising(
                    "raise `seeds`, or change the workload or the faults so that it occurs",
                ),
            );
        }
    }
    checks
}

/// The events in `nemesis.moments` that neither the protocol nor the probe has, and that no fault has met. In foreign
/// code, random faults wait for such an event even without the probe.
fn unseen_moments(runner: &Runner<'_>, met: &BTreeSet<String>) -> Vec<Check> {
    let named = runner.scenario.nemesis.iter().flat_map(|nemesis| &nemesis.moments);
    let mut checks = Vec::new();
    for event in named.filter(|event| !met.contains(*event)) {
        if let Some(why) = runner.seen_instead_of(event) {
            let check = Check::open(Source::Fault, &format!("the moment `{event}`"), &why);
            checks.push(check.advising("correct it, or remove it from nemesis.moments"));
        }
    }
    checks
}

/// The kinds in `nemesis.kinds` that have occurred in no run.
fn missing_kinds(runner: &Runner<'_>, summary: &Summary) -> Vec<Check> {
    let kinds = runner.scenario.nemesis.as_ref().map(|nemesis| &nemesis.kinds);
    let Some(FaultKinds::These(named)) = kinds else { return Vec::new() };

    // The list of missing faults has no commands, because they are drawn apart from the other kinds.
    let has_command = summary
        .fault_counts
        .iter()
        .any(|fault| fault.kind == FaultKind::Command && fault.times > 0);
    let command = (!has_command).then_some(&FaultKind::Command);

    let mut checks = Vec::new();
    for kind in summary.missing_faults.iter().chain(command).filter(|kind| named.contains(kind)) {
        let check =
            Check::open(Source::Fault, &Check::of_kind(*kind), "it had no effect in any run");
        checks.push(check.advising("raise `seeds`, or remove it from nemesis.kinds"));
    }
    checks
}

/// The check of a setting that no run has used as the user wrote it.
fn unused_setting(
    runner: &Runner<'_>,
    warning: &WarningSummary,
    summary: &Summary,
) -> Option<Check> {
    let key = &warning.warning.key;
    let keys = &runner.scenario.keys;

    // `[swarm]` offers values, and a seed may have to adjust the one that it draws.
    let is_written = keys.set.contains_key(key) && !keys.is_drawn(key)
        || keys.is_drawn(key) && warning.warning.used.is_none();
    if !is_written || !warning.strict || warning.seeds < summary.seeds.run {
        return None;
    }

    let advice = match &warning.warning.used {
        Some(used) if warning.written.is_some() => format!("write {used}, or remove it"),
        Some(_) => "change or remove it".to_owned(),
        None => "remove it".to_owned(),
    };
    Some(Check::open(Source::Setting, &name_of(warning), &warning.warning.why).advising(&advice))
}

/// A setting as the user wrote it.
fn name_of(warning: &WarningSummary) -> String {
    let key = &warning.warning.key;
    warning.written.as_ref().map_or(key.clone(), |value| format!("{key} = {value}"))
}

/// Whether further seeds could meet a check. Of a program, that is true only for the evidence for a
/// property, because its other checks are about its set-up, such as a mistyped pattern.
fn depends_on_seed(check: &Check, runner: &Runner<'_>, summary: &Summary) -> bool {
    let scenario = runner.scenario;
    let draws_settings =
        !scenario.swarm.draws.is_empty() || matches!(scenario.nodes, Count::Any(_));
    match check.source {
        Source::Fault | Source::Bug => true,
        Source::Setting => draws_settings,
        Source::Evidence => {
            let is_property = summary.properties.iter().any(|counts| counts.property == check.name);
            scenario.nemesis.is_some() && (is_property || runner.external().is_none())
        }
        _ => false,
    }
}
