//! The main properties of each service. A *probe* tests them: the contender's own scenario with one standard fault.

use super::probes::{Probed, Prober, only_fault, quarter_in_seconds};
use crate::run::Runner;
use sim_core::compared::service::Service::{self, Election, Lock, Store, Transactions};
use sim_core::compared::service::has_leading_clients;
use sim_core::compared::{Contender, Guarantee, Survival};
use sim_core::fault::FaultKind;
use sim_core::outcome::{Outcome, Verdict};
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
type Row = (&'static [Service], &'static str, &'static [&'static str], Fault);

static ALL: [Row; 9] = [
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

/// The guarantees that apply to the services of all contenders, because only these can be compared.
pub(super) fn of(services: &[Service]) -> Vec<Guarantee> {
    let new = |(_, title, _, fault): &Row| {
        let mut guarantee = Guarantee::default();
        guarantee.faults = fault.name.into();
        guarantee.about = fault.about.into();
        guarantee.label = format!("{title} {}", fault.about).trim_end().to_owned();
        guarantee
    };
    rows(services).map(new).collect()
}

fn rows(services: &[Service]) -> impl Iterator<Item = &'static Row> {
    ALL.iter()
        .filter(|(applies_to, ..)| services.iter().all(|service| applies_to.contains(service)))
}

/// Probes the next contender, and adds its result to each guarantee.
pub(super) fn add(
    all: &mut [Guarantee],
    services: &[Service],
    contender: &Contender,
    prober: &mut Prober<'_, '_>,
) {
    let runner = prober.runner;

    // Remember the runs of each probe, so that guarantees with the same fault share them.
    let mut probes = BTreeMap::new();
    for (guarantee, (_, title, names, fault)) in all.iter_mut().zip(rows(services)) {
        // If the clients are the leaders, test mutual exclusion among them instead.
        let (names, fault) = if has_leading_clients(&contender.summary) {
            (&["mutual-exclusion"][..], &SPLIT_CLIENTS)
        } else {
            (*names, fault)
        };

        // Judge the property by the runs of the probe, if the contender checks it at all.
        let mut result = Survival::default();
        result.contender = guarantee.results.len();
        match checked_property(contender, runner, title, names) {
            Some(property) => {
                let runs =
                    probes.entry(fault.forms).or_insert_with(|| probe(contender, fault, prober));
                add_results(&mut result, &property, contender, runner, fault, runs);
            }
            None => result.is_unchecked = true,
        }
        guarantee.results.push(result);
    }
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
    runs: &[Probed],
) {
    // The scenario may have a harder form of the fault, such as a crash that wipes the disk.
    let promises = runner.protocol().contract(runner.options()).promises();
    let covers = |kind: FaultKind| {
        promises.iter().any(|promise| promise.property == property && promise.under.contains(&kind))
    };
    let mut forms =
        contender.summary.fault_counts.iter().filter(|form| form.kind.verb() == fault.kind);
    result.is_promised = covers(fault.kind) && forms.all(|form| covers(form.kind));

    for Probed { outcome, replay, .. } in runs {
        add_run(result, property, outcome, replay);
    }
    if !fault.forms.is_empty() {
        add_own_runs(result, property, contender, fault.kind);
    }

    // ZooKeeper's check covers only writes. Its reads have this weaker promise.
    result.is_promised &= property != "linearizable"
        || promises.iter().all(|promise| promise.property != "true-reads");
}

/// Runs a few seeds of a contender with a standard fault, and returns those in which it has occurred.
fn probe(contender: &Contender, fault: &Fault, prober: &mut Prober<'_, '_>) -> Vec<Probed> {
    if contender.summary.nodes.last() > Some(&MAX_NODES) {
        return Vec::new();
    }

    // Use the first form of the fault that the scenario accepts, and that occurs.
    let quarter = quarter_in_seconds(contender);
    for form in fault.forms {
        let settings = [
            format!("duration={}s", 4 * quarter),
            only_fault(contender, prober.runner, Some(format!(r#"{{at="{quarter}s",{form}}}"#))),
        ];
        let mut runs = prober.run(contender, &settings, 0..RUNS);
        runs.retain(|run| run.outcome.faults.counts.of(fault.kind) > 0);
        if !runs.is_empty() {
            return runs;
        }
    }
    Vec::new()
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
