//! What the user wrote and no run has tested: faults, planted bugs, settings and requests.
//!
//! One run with evidence is enough. If the command has run fewer seeds than the scenario has, a claim that further
//! seeds could meet is pending instead of open.

use super::Collector;
use super::warnings::{self, Warnings};
use crate::run::{Extras, Runner};
use scenarios::format::{Count, Expect, FaultKinds};
use sim_core::fault::FaultKind;
use sim_core::judge::{Claim, Source, State};
use sim_core::summary::{Summary, WarningSummary};

impl Collector {
    /// The claims that are not met, besides those of properties and expectations. The scenario has `needs` seeds.
    pub(super) fn unmet_claims(
        &self,
        runner: &Runner<'_>,
        summary: &Summary,
        expect: &Expect,
        needs: u64,
    ) -> Vec<Claim> {
        let mut claims = self.left_open_by_runs(runner, expect);
        claims.extend(self.known_failures.open_claim(self.tally.run));
        if self.tally.run == 0 {
            return claims;
        }

        // splitbrain has written the settings of a regression, and the command reports its planted bugs itself.
        if runner.regression().is_none() {
            claims.append(&mut missing_kinds(runner, summary));
            claims.append(&mut self.idle_bugs(runner));
            claims.extend(
                summary.warnings.iter().filter_map(|it| unused_setting(runner, it, summary)),
            );
        }

        if let Some(left @ 1..) = summary.untried_crash_points {
            let why = format!("{left} of them had no crash");
            let claim = Claim::open(Source::Fault, "all crash points", &why);
            claims.push(claim.advising("raise `seeds`"));
        }

        remove_tested_by_others(&mut claims, runner, summary.first_seed);
        remove_used_by_variants(&mut claims, runner, summary);
        if self.tally.run < needs {
            for claim in claims.iter_mut().filter(|claim| depends_on_seed(claim, runner, summary)) {
                claim.state = State::Pending;
            }
        }
        claims.append(&mut runner.impossible_lies());
        claims.append(&mut self.known_failures.doubts(runner, self.tally.run));
        claims
    }

    fn left_open_by_runs(&self, runner: &Runner<'_>, expect: &Expect) -> Vec<Claim> {
        let mut claims = Vec::new();
        for (runs, claim) in self.open_claims.values() {
            let is_open = match claim.source {
                Source::Fault => *runs >= self.tally.run,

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
                claims.push(claim.clone());
            }
        }
        claims
    }

    /// The planted bugs that have changed no run, or that do harm only under a fault which never occurred.
    fn idle_bugs(&self, runner: &Runner<'_>) -> Vec<Claim> {
        let mut claims = Vec::new();
        for bug in runner.bugs() {
            let name = format!("the planted bug {bug}");
            if self.idle_bugs.contains(&bug) {
                let claim = Claim::open(Source::Bug, &name, "every run is the same without it");
                claims.push(claim.advising(&format!("`explain {bug}` says what it needs")));
            } else if let Some(kinds) = self.lacking_faults(runner, &bug) {
                let why = warnings::needs_fault(&kinds);
                claims.push(
                    Claim::open(Source::Bug, &name, &why)
                        .advising(&format!("add the fault {kinds}")),
                );
            }
        }
        claims
    }

    /// Names the faults under which a bug does harm, if none of them has occurred and nothing has failed.
    pub(super) fn lacking_faults(&self, runner: &Runner<'_>, bug: &str) -> Option<String> {
        if self.tally.run == 0 || !self.broken.is_empty() || !self.known_failures.is_empty() {
            return None;
        }

        // A service such as etcd lists only its own bugs, but can also plant those of the protocol below it.
        let entries = [runner.entry()].into_iter().chain(runner.catalogue.iter());
        let needs = entries.flat_map(|it| it.plantable_bugs()).find(|known| known.id == bug)?.needs;
        let has_occurred = |kind: &FaultKind| self.fired.keys().any(|it| it.verb() == kind.verb());
        let names = Vec::from_iter(needs.iter().map(|kind| format!("`{kind}`")));
        (!needs.is_empty() && !needs.iter().any(has_occurred)).then(|| names.join(" or "))
    }
}

/// The protocols of a scenario share its faults and settings, and a protocol without a disk cannot feel a slow one.
/// So it is enough if the first seed of another protocol tests them.
fn remove_tested_by_others(claims: &mut Vec<Claim>, runner: &Runner<'_>, seed: u64) {
    let own_section = format!("{}.", runner.entry().name());
    let is_shared = |claim: &Claim| {
        claim.source == Source::Fault
            || claim.source == Source::Setting
                && claim.seed.is_none()
                && !claim.name.starts_with(&own_section)
    };

    for subject in &runner.scenario.subjects {
        if subject.protocol == runner.subject.protocol || !claims.iter().any(is_shared) {
            continue;
        }
        let Ok(other) = Runner::new(runner.catalogue, "", runner.scenario, subject, &[]) else {
            continue;
        };

        let untested = untested_in(&other, seed);
        claims.retain(|claim| !is_shared(claim) || untested.contains(&claim.name));
    }
}

/// A variant cannot remove a setting of its file. So it may ignore one, if the first seed of another variant uses it.
fn remove_used_by_variants(claims: &mut Vec<Claim>, runner: &Runner<'_>, summary: &Summary) {
    let scenario = runner.scenario;
    for sibling in scenario.keys.siblings.iter().filter(|it| it.variant != scenario.variant) {
        let is_shared = |it: &&WarningSummary| {
            let key = &it.warning.key;
            it.warning.used.is_none() && sibling.keys.set.get(key) == scenario.keys.set.get(key)
        };
        let shared = Vec::from_iter(summary.warnings.iter().filter(is_shared).map(name_of));
        if !claims
            .iter()
            .any(|claim| claim.source == Source::Setting && shared.contains(&claim.name))
        {
            continue;
        }

        // A variant with another protocol does not read the section of this one, and so has no warning about it.
        for subject in &sibling.subjects {
            let Ok(other) = Runner::new(runner.catalogue, "", sibling, subject, &[]) else {
                continue;
            };
            let untested = untested_in(&other, summary.first_seed);
            let section = format!("{}.", runner.entry().name());
            let is_read = |name: &String| {
                subject.protocol == runner.subject.protocol || !name.starts_with(&section)
            };
            claims.retain(|Claim { name, .. }| {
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

    let mut untested = Vec::from_iter(outcome.untested.into_iter().map(|claim| claim.name));
    untested.extend(warnings.sum_up(runner, 1).iter().map(name_of));
    let possible = runner.allowed(&case);
    untested.extend(
        FaultKind::ALL.into_iter().filter(|kind| !possible.contains(kind)).map(Claim::of_kind),
    );
    untested
}

/// The kinds in `nemesis.kinds` that have occurred in no run.
fn missing_kinds(runner: &Runner<'_>, summary: &Summary) -> Vec<Claim> {
    let kinds = runner.scenario.nemesis.as_ref().map(|nemesis| &nemesis.kinds);
    let Some(FaultKinds::These(named)) = kinds else { return Vec::new() };

    // The list of missing faults has no commands, because they are drawn apart from the other kinds.
    let has_command =
        summary.fired.iter().any(|fault| fault.kind == FaultKind::Command && fault.times > 0);
    let command = (!has_command).then_some(&FaultKind::Command);

    let mut claims = Vec::new();
    for kind in summary.missing_faults.iter().chain(command).filter(|kind| named.contains(kind)) {
        let claim =
            Claim::open(Source::Fault, &Claim::of_kind(*kind), "it had no effect in any run");
        claims.push(claim.advising("raise `seeds`, or remove it from nemesis.kinds"));
    }
    claims
}

/// The claim of a setting that no run has used as the user wrote it.
fn unused_setting(
    runner: &Runner<'_>,
    warning: &WarningSummary,
    summary: &Summary,
) -> Option<Claim> {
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
    Some(Claim::open(Source::Setting, &name_of(warning), &warning.warning.why).advising(&advice))
}

/// A setting as the user wrote it.
fn name_of(warning: &WarningSummary) -> String {
    let key = &warning.warning.key;
    warning.written.as_ref().map_or(key.clone(), |value| format!("{key} = {value}"))
}

/// Whether further seeds could meet a claim. Of a program, that is true only for the evidence for a
/// property, because its other claims are about its set-up, such as a mistyped pattern.
fn depends_on_seed(claim: &Claim, runner: &Runner<'_>, summary: &Summary) -> bool {
    let scenario = runner.scenario;
    let draws_settings =
        !scenario.swarm.draws.is_empty() || matches!(scenario.nodes, Count::Any(_));
    match claim.source {
        Source::Fault | Source::Bug => true,
        Source::Setting => draws_settings,
        Source::Evidence => {
            let is_property = summary.properties.iter().any(|tally| tally.property == claim.name);
            scenario.nemesis.is_some() && (is_property || runner.external().is_none())
        }
        _ => false,
    }
}
