//! The main properties of each service. A *probe* tests them: the contender's own scenario with one standard fault.

use crate::run::{Extras, Runner};
use crate::summarize::counts;
use rayon::prelude::*;
use scenarios::format::{self, Scenario, Setting};
use sim_core::compared::service::Service::{self, Election, Lock, Store, Transactions};
use sim_core::compared::service::has_leading_clients;
use sim_core::compared::{Compared, Contender, Guarantee, Survival};
use sim_core::fault::FaultKind;
use sim_core::judge::{Check, Source, State};
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::summary::{SeedViolation, Summary};
use std::collections::BTreeMap;

/// A probe runs this many of the seeds, in clusters up to this size.
const RUNS: usize = 3;
const MAX_NODES: u32 = 16;

struct Fault {
    name: &'static str,
    about: &'static str,
    kind: FaultKind,
    /// The first form that the scenario accepts is used. It lasts from a quarter of the run to its end. Without a
    /// form, the clients cannot test the property.
    forms: &'static [&'static str],
}

const PARTITION: Fault = Fault {
    name: "partition",
    about: "in a partition",
    kind: FaultKind::Cut,
    forms: &[r#"cut="leader|rest""#, r#"cut="n1|rest""#],
};
const SPLIT_CLIENTS: Fault = Fault { forms: &[r#"cut="n1 c1|rest c2""#], ..PARTITION };
const PAUSE: Fault = Fault {
    name: "pauses",
    about: "after a pause",
    kind: FaultKind::Pause,
    forms: &[r#"on={event="enters"},pause="doer""#],
};
const CRASH: Fault = Fault {
    name: "crash-of-few",
    about: "in a crash",
    kind: FaultKind::Crash,
    forms: &[r#"on={event="begins",after="2ms..40ms"},crash="n1""#, r#"crash="n1""#],
};

/// These promises differ in their epochs. So all are probed alike: is there a second leader for half of the partition?
const ONE_LEADER: &[&str] = &["one-leader", "election-safety", "single-leader", "leaders-agree"];

/// The services, the words, the names under which protocols check the property, and the fault.
const ALL: [(&[Service], &str, &[&str], Fault); 9] = [
    (&[Lock], "no late write", &["fenced"], PAUSE),
    (&[Lock], "one holder", &["mutual-exclusion"], PAUSE),
    (
        &[Lock],
        "linearizable reads",
        &["linearizable"],
        Fault { about: "", forms: &[], ..PARTITION },
    ),
    (&[Lock], "one holder", &["mutual-exclusion"], SPLIT_CLIENTS),
    (&[Store], "linearizable", &["linearizable"], PARTITION),
    (&[Store], "fresh reads", &["fresh-reads"], PARTITION),
    (&[Election], "at most one leader", ONE_LEADER, PARTITION),
    (&[Transactions], "all or nothing", &["saga-atomicity", "outcomes-agree"], CRASH),
    (&[Transactions], "isolation", &["audits-add-up", "serializable"], CRASH),
];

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

/// Probes each contender. A property that none of them checks is left out. If a probe violates any promise, the summary
/// of its contender gets a failed check.
pub fn guarantees(
    compared: &mut Compared,
    runners: &[(String, Runner<'_>)],
    host: &dyn Host,
) -> Vec<Guarantee> {
    // Select the guarantees that apply to the services of all contenders, because only these can be compared.
    let services = Service::all_of(&compared.contenders);
    let mut rows = Vec::from_iter(&ALL);
    rows.retain(|(applies_to, ..)| services.iter().all(|service| applies_to.contains(service)));
    let mut all = vec![Guarantee::default(); rows.len()];

    let mut files = Files::new();
    for (index, (contender, (_, runner))) in compared.contenders.iter_mut().zip(runners).enumerate()
    {
        // Remember the runs of each probe, so that guarantees with the same fault share them.
        let mut probes = BTreeMap::new();
        for (guarantee, (_, title, names, fault)) in all.iter_mut().zip(&rows) {
            guarantee.faults = fault.name.into();
            guarantee.about = fault.about.into();
            guarantee.label = format!("{title} {}", fault.about).trim_end().to_owned();

            // If the clients are the leaders, test mutual exclusion among them instead.
            let (names, fault) = if has_leading_clients(&contender.summary) {
                (&["mutual-exclusion"][..], &SPLIT_CLIENTS)
            } else {
                (*names, fault)
            };

            // Judge the property by the runs of the probe, if the contender checks it at all.
            let mut result = Survival::default();
            result.contender = index;
            match checked_property(contender, runner, title, names) {
                Some(property) => {
                    let runs = probes
                        .entry(fault.forms)
                        .or_insert_with(|| probe(contender, runner, fault, host, &mut files));
                    let runs = runs.as_deref().unwrap_or_default();
                    add_results(&mut result, &property, contender, runner, fault, runs);
                }
                None => result.is_unchecked = true,
            }
            guarantee.results.push(result);
        }
        let runs = probes.values().flatten().flatten();
        if let Some(violation) = first_violation(runs, runner) {
            // The extra run has also tested the planted bugs.
            let summary = &mut contender.summary;
            summary.untested.retain(|check| check.source != Source::Bug);
            summary.untested.push(violation);
        }
        host.step();
    }

    // Drop the guarantees that no contender checks.
    all.retain(|guarantee| guarantee.results.iter().any(|result| !result.is_unchecked));
    all
}

/// The failed check of the first promise that these runs have violated, with the command that replays it.
fn first_violation<'a>(
    runs: impl Iterator<Item = &'a (Outcome, String)>,
    runner: &Runner<'_>,
) -> Option<Check> {
    for (outcome, replay) in runs {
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

/// The name under which a contender checks a guarantee. A property that some run has judged is preferred.
fn checked_property(
    contender: &Contender,
    runner: &Runner<'_>,
    words: &str,
    names: &[&str],
) -> Option<String> {
    let summary = &contender.summary;
    let counts = names
        .iter()
        .filter_map(|name| summary.properties.iter().find(|counts| counts.property == *name));
    if let Some(counts) = counts.min_by_key(|counts| counts.not_judged == summary.seeds.run) {
        return Some(counts.property.clone());
    }

    // The summary has no line for a promise that this load does not test.
    let checked = &runner.protocol().info().properties;
    let untested = names.iter().find(|name| words == "isolation" && checked.contains(name));
    untested.map(|name| (*name).to_owned())
}

/// Records whether a contender promises a property under a fault, and how it has fared in the runs of the probe.
fn add_results(
    result: &mut Survival,
    property: &str,
    contender: &Contender,
    runner: &Runner<'_>,
    fault: &Fault,
    runs: &[(Outcome, String)],
) {
    // The scenario may have a harder form of the fault, such as a crash that wipes the disk.
    let promises = runner.protocol().contract(runner.options()).promises();
    let covers = |kind: FaultKind| {
        promises.iter().any(|promise| promise.property == property && promise.under.contains(&kind))
    };
    let mut forms =
        contender.summary.fault_counts.iter().filter(|form| form.kind.verb() == fault.kind);
    result.is_promised = covers(fault.kind) && forms.all(|form| covers(form.kind));

    for (outcome, replay) in runs {
        add_run(result, property, outcome, replay);
    }
    if !fault.forms.is_empty() {
        add_own_runs(result, property, contender, fault.kind);
    }

    // ZooKeeper's check covers only writes. Its reads have this weaker promise.
    result.is_promised &= property != "linearizable"
        || promises.iter().all(|promise| promise.property != "true-reads");
}

/// By file and settings. The variants of a file are read together.
type Files<'a> = BTreeMap<(&'a str, [String; 2]), Option<Scenario>>;

/// Runs a few seeds of a contender with a standard fault, and returns each run with its command. None if the fault
/// cannot replace those of the scenario, or if runs are slow.
fn probe<'a>(
    contender: &Contender,
    runner: &Runner<'_>,
    fault: &Fault,
    host: &'a dyn Host,
    files: &mut Files<'a>,
) -> Option<Vec<(Outcome, String)>> {
    let summary = &contender.summary;
    let has_own_plan = runner.scenario.nemesis.is_some() || runner.scenario.operations.is_some();
    if runner.external().is_some() || has_own_plan || *summary.nodes.last()? > MAX_NODES {
        return None;
    }

    // Use the first form of the fault that the scenario accepts, and that occurs.
    let quarter = quarter_in_seconds(contender);
    fault.forms.iter().find_map(|form| {
        let settings = [
            format!("duration={}s", 4 * quarter),
            format!(r#"faults=[{{at="{quarter}s",{form}}}]"#),
        ];

        // Read the file with these settings once, and find the contender in it.
        let file = files.entry((host.text(runner), settings.clone()));
        let file = file.or_insert_with_key(|(text, _)| read_with(text, &settings, runner));
        let (scenario, subject) = file.as_ref()?.members().find(|(scenario, subject)| {
            let variant = scenario.variant.as_ref().map(|variant| &variant.name);
            variant == contender.variant.as_ref() && subject.protocol == summary.protocol
        })?;
        let probe = Runner::new(runner.catalogue, "", scenario, subject, &runner.planted).ok()?;
        probe.join_comparison();

        let mut runs = Vec::new();
        for outcome in run_with_fault(&probe, contender, fault.kind, host) {
            let command = host.replay(runner, outcome.seed, &settings);
            runs.push((outcome, command));
        }
        if runs.is_empty() { None } else { Some(runs) }
    })
}

/// Returns the length of a quarter of a probe's run. The fault must outlast the timeouts, and the sessions of a lock.
fn quarter_in_seconds(Contender { summary, declared, .. }: &Contender) -> u64 {
    let min = if Service::of(summary) == Lock || has_leading_clients(summary) { 15 } else { 1 };
    let three_timeouts = declared.timeout.map_or(0, |time| (3 * time.0).div_ceil(1_000_000_000));
    three_timeouts.clamp(min, 60)
}

/// Runs a probe on the first seeds of its contender. Returns only the runs in which the fault has occurred.
fn run_with_fault(
    probe: &Runner<'_>,
    contender: &Contender,
    kind: FaultKind,
    host: &dyn Host,
) -> Vec<Outcome> {
    let monitor = |_| host.is_stopped();
    Vec::from_iter(contender.measured.keys().take(RUNS))
        .into_par_iter()
        .filter_map(|seed| {
            probe.run_case(&probe.case(*seed), Extras::confirmed(), &monitor).if_complete()
        })
        .map(|output| output.outcome)
        .filter(|outcome| outcome.faults.counts.of(kind) > 0)
        .collect()
}

/// Reads the text of a scenario with these settings. None if they do not fit it.
fn read_with(text: &str, settings: &[String], runner: &Runner<'_>) -> Option<Scenario> {
    let mut text = text.to_owned();
    for setting in settings {
        text = setting.parse::<Setting>().ok()?.apply(&text).ok()?;
    }
    format::read(text.as_bytes(), "", &runner.catalogue).ok()
}

/// Counts one run of a probe as unsafe, blocked or neither.
fn add_run(result: &mut Survival, property: &str, outcome: &Outcome, replay: &str) {
    let Some(finding) = outcome.finding(property) else { return };

    // The fault lasts three quarters of the run, and this is half of that.
    let half = outcome.details.time_series.heal.0 / 8 * 3;
    let has_two_leaders =
        ONE_LEADER.contains(&property) && outcome.counts.get("leaders-overlap") > Some(&half);

    if finding.verdict == Verdict::Broken || has_two_leaders {
        result.is_promised &= finding.promised && finding.verdict == Verdict::Broken;
        result.unsafe_runs += 1;
        if result.replay.is_empty() {
            (result.property, result.replay) = (property.to_owned(), replay.to_owned());
        }
    } else if finding.verdict == Verdict::Holds {
        result.is_promised &= finding.promised;
        result.blocked_runs +=
            u64::from(outcome.details.outages.first().is_some_and(|outage| outage.length.0 > half));
    } else {
        return;
    }
    result.runs += 1;
}

/// Adds what the comparison's own runs show: a failure that the probes lack, or evidence if there are no probes.
fn add_own_runs(
    result: &mut Survival,
    property: &str,
    Contender { summary, .. }: &Contender,
    kind: FaultKind,
) {
    // Report a failure of the own runs, unless the probes have found one already.
    let failures = failures_under(kind, property, summary);
    if result.unsafe_runs == 0
        && let Some(first) = failures.first()
    {
        result.is_promised &= first.promised;
        result.runs = summary.seeds.run;
        result.unsafe_runs = failures.len() as u64;
        result.property = property.to_owned();
        result.replay = first.replay.clone();
    } else if result.runs == 0 && !ONE_LEADER.contains(&property) {
        // Count the own runs with this fault, but only if the property has held in all runs.
        let counts = summary.properties.iter().find(|counts| counts.property == property);
        let has_always_held = counts.map_or(0, |counts| counts.held) == summary.seeds.run;
        if has_always_held
            && let Some(fault) = summary.fault_counts.iter().find(|fault| fault.kind == kind)
        {
            result.runs = fault.seeds;
        }
    }

    // Withdraw the promise if a bug is planted that these few runs do not show.
    if !summary.bugs().is_empty() && result.unsafe_runs == 0 {
        result.is_promised = false;
    }
}

/// Returns the violations of a property that break a promise, or that only this kind of fault can have caused.
fn failures_under<'a>(
    kind: FaultKind,
    property: &str,
    summary: &'a Summary,
) -> Vec<&'a SeedViolation> {
    let is_only_kind = summary.fault_counts.iter().all(|fault| fault.kind == kind);
    let is_due_to_kind = |uncovered_faults: &[FaultKind]| {
        !uncovered_faults.is_empty()
            && uncovered_faults.iter().all(|lifting| lifting.verb() == kind)
    };
    summary
        .broken
        .iter()
        .filter(|failure| failure.property == property)
        .filter(|failure| {
            failure.promised || is_only_kind || is_due_to_kind(&failure.uncovered_faults)
        })
        .collect()
}
