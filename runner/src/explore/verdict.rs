//! From the findings of a search to its verdict. The search counts as one run, and is summed up like those of `run`.

use super::Exploration;
use super::judge::{Found, Judge};
use super::properties::facts_of;
use crate::summarize::SummaryBuilder;
use harness::run::DETERMINISTIC;
use scenarios::format::FaultKinds;
use sim_core::fault::FaultKind;
use sim_core::judge::{Check, Source};
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::summary::{Expectation, Summary};
use sim_core::words::join;
use sim_core::{Chance, Time};
use std::collections::BTreeSet;

const UNSTEADY: &str = "the same events gave another result in a normal run; a node must depend only on its state, \
    and `Eq` must compare all of it";

/// Sorts the properties into the lists of the result, and gives it its verdict.
pub(super) fn conclude(
    result: &mut Exploration,
    judge: &Judge<'_>,
    found: &Found,
    reach: &[String],
    set_bounds: &[&str],
) {
    // Treat an undecided check as a stop of the search. After a violation, a stop does not matter.
    let mut outcome = as_outcome(result, found);
    let is_undecided =
        |finding: &&Finding| finding.verdict == Verdict::Unknown && judge.counts(finding);
    if result.violation.is_some() {
        result.stopped = None;
        result.fails_beyond.clear();
    } else if let Some(finding) = outcome.findings.iter().find(is_undecided) {
        let diverges = finding.property == DETERMINISTIC;
        result.stopped = Some(if diverges { UNSTEADY.into() } else { finding.why() });
    }
    sort_properties(result, judge, &mut outcome);

    // Withdraw what only a complete search can show: that a property holds, or that a bound or a bug has no effect.
    let is_complete = result.stopped.is_none() && result.violation.is_none();
    if !is_complete {
        withdraw_holds(&mut outcome);
        result.idle_bounds.clear();
    }
    result.bugs_without_effect = match result.stopped {
        None => found.bugs_without_effect.iter().map(|(bug, _)| bug.clone()).collect(),
        Some(_) => Vec::new(),
    };

    // Sum the search up like a run, and list the faults that it has not tried.
    let mut summary = sum_up(outcome, &result.bugs_without_effect, judge);
    summary.never = untried(judge);
    result.untried = summary.never.iter().map(ToString::to_string).collect();

    // What the user wrote must be part of the search.
    for bound in result.idle_bounds.iter().filter(|bound| set_bounds.contains(&bound.as_str())) {
        let name = format!("explore.{bound}");
        summary.untested.push(Check::open(Source::Setting, &name, "it had no effect"));
    }
    let faults = &judge.runner.scenario.faults;
    for &kind in &summary.never {
        // Who writes `crashes = 0` has chosen a search without the crashes of the scenario.
        let is_left_out = kind == FaultKind::Crash && set_bounds.contains(&"crashes");
        if !is_left_out && faults.iter().any(|line| line.what.kind() == kind) {
            let why = "`explore` cannot inject it";
            summary.untested.push(Check::open(Source::Fault, &Check::of_kind(kind), why));
        }
    }

    // Add each fact of `reach` as an expectation, and word all expectations for a search.
    for (index, text) in reach.iter().enumerate() {
        summary.expectations.push(Expectation {
            scope: "reach".into(),
            text: text.clone(),
            met: Some(found.reached.contains_key(&index)),
            ..Expectation::default()
        });
    }
    for expectation in &mut summary.expectations {
        reword(expectation, result, is_complete);
    }

    result.summary = summary;
    result.conclude();
}

/// Describes the search as the outcome of one run, with the worst finding of each property.
fn as_outcome(result: &Exploration, found: &Found) -> Outcome {
    let mut outcome = Outcome {
        nodes: result.nodes,
        clients: result.requests.len() as u32,
        ..Outcome::default()
    };
    outcome.findings = found.worst.values().map(|(finding, ..)| finding.clone()).collect();

    // Count every kind of fault as occurred: a bug that needs a fault in a run may need only a certain order here.
    for kind in FaultKind::BASIC {
        outcome.faults.counts.count(kind, Time::ZERO);
    }
    outcome
}

/// Marks the properties that have held so far as not judged.
fn withdraw_holds(outcome: &mut Outcome) {
    for finding in &mut outcome.findings {
        if finding.verdict == Verdict::Holds {
            finding.verdict = Verdict::NotJudged;
            finding.reason = ENDED_EARLY.into();
        }
    }
}

/// Makes the summary of a search from its outcome.
fn sum_up(outcome: Outcome, bugs_without_effect: &[String], judge: &Judge<'_>) -> Summary {
    let expect = &judge.properties.expect;
    let mut builder = SummaryBuilder::default();
    builder.add_run(outcome, bugs_without_effect.iter().cloned().collect(), expect);

    let mut summary = builder.sum_up_of(judge.runner, 0, expect, 1);
    summary.missing_faults = Vec::new();
    summary.untested.retain(|check| check.source != Source::Fault);
    summary
}

/// Gives an expectation the result and the words that fit a search instead of a run.
fn reword(expectation: &mut Expectation, result: &Exploration, is_complete: bool) {
    let met = expectation.met;
    (expectation.met, expectation.measured) = match (expectation.scope.as_str(), met) {
        ("each" | "all", _) => (None, "only `run` records metrics".into()),

        // One order is enough to decide these.
        ("holds", _) if expectation.missed_by.is_some() => (met, "it fails".into()),
        ("breaks" | "reach", Some(true)) => (met, String::new()),

        // The rest needs all orders.
        _ if !is_complete => (None, ENDED_EARLY.into()),
        ("holds", Some(true)) if !result.untried.is_empty() => {
            (None, format!("the search did not try {}", join(&result.untried)))
        }
        ("reach", _) => (met, "it never happens within these bounds".into()),
        ("breaks", _) => {
            match result.unchecked.iter().find(|(name, _)| *name == expectation.text) {
                Some((_, why)) => (met, format!("never checked: {why}")),
                None => (met, "it never fails within these bounds".into()),
            }
        }
        _ => return,
    };
}

const ENDED_EARLY: &str = "the search ended early";

/// Sorts the wanted properties into the lists of the result, by how far the search has checked them. A goal that no run
/// has pursued gets a finding that says so.
fn sort_properties(result: &mut Exploration, judge: &Judge<'_>, outcome: &mut Outcome) {
    for name in judge.properties.wanted.iter().cloned() {
        let is_goal = judge.properties.goals.contains(&&*name);
        match outcome.finding(&name).map(|finding| (finding.verdict, finding.why())) {
            Some((Verdict::NotJudged, why)) => result.unchecked.push((name, why)),
            Some((Verdict::Holds, _)) if is_goal => result.goals.push(name),
            Some(_) if is_goal => {}

            // A property that follows from facts is checked in every state. The others are judged by samples.
            Some(_) if facts_of(&name).is_some() => result.checked.push(name),
            Some(_) => result.sampled.push(name),

            // No run has had a finding for the rest.
            None if is_goal && result.continued == 0 => {
                let why =
                    "liveness needs the search for dead ends (`explore.dead-ends`)".to_owned();
                result.unchecked.push((name.clone(), why.clone()));
                let promised = judge.properties.promised.contains(&&*name);
                outcome
                    .findings
                    .push(Finding { promised, ..Finding::new(name, Verdict::NotJudged, why) });
            }

            None => result
                .unchecked
                .push((name, "no check applies with these options, bugs and requests".into())),
        }
    }
}

/// The kinds of fault that the scenario names, and for which no order stands.
fn untried(judge: &Judge<'_>) -> Vec<FaultKind> {
    let runner = judge.runner;
    let scenario = judge.runner.scenario;
    let mut kinds = BTreeSet::from_iter(scenario.faults.iter().map(|line| line.what.kind()));
    match scenario.nemesis.as_ref().map(|nemesis| &nemesis.kinds) {
        Some(FaultKinds::These(these)) => kinds.extend(these),
        Some(FaultKinds::Promised) => {
            kinds.extend(runner.protocol().contract(runner.options()).tolerated_faults())
        }
        Some(FaultKinds::All) => kinds.extend(FaultKind::BASIC),
        None => {}
    }

    // The settings of the network and the clocks are faults too.
    let standing = [
        (FaultKind::Loss, scenario.network.loss != Chance::NEVER),
        (FaultKind::Duplicate, scenario.network.duplicate != Chance::NEVER),
        (
            FaultKind::Delay,
            runner
                .protocol()
                .contract(runner.options())
                .max_delay
                .is_some_and(|bound| scenario.network.longest_delay() > bound.0),
        ),
        (FaultKind::ClockDrift, scenario.clocks.drift_ppm != 0),
        (FaultKind::ClockJump, scenario.clocks.skew.0 != 0),
    ];
    kinds.extend(standing.iter().filter(|(_, is_set)| *is_set).map(|(kind, _)| kind));
    kinds.into_iter().filter(|kind| !judge.properties.tried.contains(kind)).collect()
}
