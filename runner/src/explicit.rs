//! The run of one seed as a scenario without random choices: everything that the seed drew before the run is written
//! out.

use crate::run::{Case, Runner};
use scenarios::format::{
    Count, Expect, FaultLine, Leap, LineLasts, Scenario, Subject, Swarm, Wait, What,
};
use sim_core::fault::{Fault, Lasts, PlannedFault};
use sim_core::{Span, SpanRange};

/// A scenario that runs this one seed and draws nothing before the run. Its run is the same as that of the case, step
/// by step.
///
/// Bugs that were planted in addition to those of the scenario become options. Results that were expected of many seeds
/// are left out.
pub fn explicit(runner: &Runner<'_>, case: &Case<'_>) -> Scenario {
    let mut scenario = case.scenario.clone().into_owned();

    // Keep one protocol, with the options that the run has had.
    let protocol = runner.protocol().name().to_owned();
    let mut options = case.options.clone();
    let load = case.load.clone();
    if runner.scenario.nemesis.as_ref().is_some_and(|nemesis| nemesis.swarm) {
        options = runner.protocol().info().adapter.under_swarm(&options);
    }
    if let Some(span) = case.foreign.warm_up {
        options = runner.protocol().info().adapter.with_warm_up(&options, span);
    }
    scenario.subjects = vec![Subject { protocol, options, load }];
    scenario.clients.load = runner.load().map(str::to_owned).or(scenario.clients.load.take());
    scenario.variant = None;
    scenario.variants = Vec::new();

    // Write out what the seed has drawn.
    scenario.nodes = Count::N(case.nodes);
    scenario.duration = Span(case.plan.heal.0);
    scenario.seeds = 1;
    scenario.seed = Some(case.seed);
    scenario.faults = case.plan.faults.iter().map(line).collect();
    scenario.messages = case.plan.messages.clone();

    // Remove all that would draw again.
    scenario.nemesis = None;
    scenario.swarm = Swarm::default();

    // Of the expected results, only `holds` applies to a single run.
    scenario.regression = Default::default();
    let Expect { holds, breaks, checked, .. } = scenario.expect;
    scenario.expect = Expect { holds, checked: [breaks, checked].concat(), ..Expect::default() };
    scenario
}

/// Like [`explicit`], without the random faults that a run leaves out while servers start. Written faults would occur.
/// For servers, this needs a run.
pub fn as_it_ran(runner: &Runner<'_>, case: &Case<'_>) -> Scenario {
    let adapter = runner.protocol().info().adapter;
    let has_random_faults = adapter.runs_servers() && case.scenario.nemesis.is_some();
    if !has_random_faults && case.foreign.other_seeds.is_empty() {
        return explicit(runner, case);
    }

    let mut case = case.clone();
    let outcome = runner.run_case(&case, Default::default(), &()).outcome;
    if has_random_faults {
        let no_effect = &outcome.faults.no_effect;
        case.plan.faults.retain(|fault| {
            !no_effect
                .iter()
                .any(|report| report.id == fault.id && report.why == sim_core::foreign::TOO_EARLY)
        });
        scenarios::nemesis::crash_points::name(&mut case.plan.faults, &outcome);
    }

    // The new scenario has no other seeds, so it must say what they have proved.
    let mut scenario = explicit(runner, &case);
    let subject = &mut scenario.subjects[0];
    subject.options = adapter.with_proofs(&subject.options, &outcome);
    scenario
}

/// The fault line that gives this repetition for every seed.
fn line(fault: &PlannedFault) -> FaultLine {
    let on = fault.on.as_ref().map(|on| Wait {
        event: on.event.clone(),
        by: on.by.clone(),
        nth: on.nth,
        after: SpanRange::exactly(on.after),
        before: on.before,
    });
    FaultLine {
        id: fault.id.fault,
        nth: fault.id.nth,
        at: SpanRange::exactly(Span(fault.at.0)),
        on,
        what: what(&fault.fault),
        lasts: match fault.lasts {
            // A line cannot have zero length; a nanosecond has the same effect.
            Lasts::For(span) => LineLasts::For(SpanRange::exactly(span.max(Span(1)))),
            Lasts::UntilHealed => LineLasts::UntilHealed,
            Lasts::Forever => LineLasts::Forever,
        },
        repeat: None,
        name: fault.name.clone(),
    }
}

fn what(fault: &Fault) -> What {
    match fault {
        Fault::ClockJump { nodes, by, back } => {
            let by = by.0.min(i64::MAX as u64) as i64;
            let by = if *back { -by } else { by };
            What::ClockJump { nodes: nodes.clone(), by: Leap { from: by, to: by } }
        }
        fault => What::Fixed(fault.clone()),
    }
}
