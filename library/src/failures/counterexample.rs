//! The counterexample of a failure: which property it violates, and how it happened.

use protocols::DynProtocol;
use protocols::run::DETERMINISTIC;
use reports::Layout;
use reports::words::join;
use runner::failure::Failure;
use runner::run::{Case, Extras, Runner, TraceDetail};
use sim_core::Span;
use sim_core::outcome::Outcome;
use sim_core::summary::SeedViolation;
use sim_core::trace::{Period, Trace};

/// Up to this many steps, each counterexample gets states. Their cost can grow with the square of the steps.
const CHEAP_STEPS: u64 = 10_000;
/// A run goes on for this time after its violation, to show what becomes of the last messages.
const AFTERMATH: Span = Span::millis(300);

/// For the states at one step, this many steps before it are recorded in detail.
const LEAD_IN: u64 = 500;

/// Whether the steps of a run may need gigabytes. They are then recorded only if the user asks for them.
pub fn is_huge(case: &Case<'_>) -> bool {
    case.nodes > 20_000
}

/// Whether a run is short enough to record states. Their texts can grow with the run, and each step needs one.
pub fn shows_states(runner: &Runner<'_>, steps: u64) -> bool {
    steps <= 50_000 && !runner.protocol().info().is_foreign
}

/// A repetition of a failed run. Its outcome says what the violation is about, which files do not store.
#[derive(Default)]
pub struct Traced {
    /// Its findings.
    pub outcome: Outcome,
    /// Its steps.
    pub trace: Trace,
}

/// Runs a failure again and records all that its counterexample shows. A huge run has no steps.
pub fn trace(runner: &Runner<'_>, failure: &Failure) -> Traced {
    let case = failure.case(runner);
    let verdict = &failure.verdict;
    let is_cheap = |steps| steps <= CHEAP_STEPS && shows_states(runner, steps) && !is_huge(&case);

    let recorded = match (verdict.step, verdict.at) {
        _ if needs_states(runner, failure) || is_cheap(failure.steps) => {
            record(runner, &case, true)
        }
        (Some(step), Some(at)) if is_cheap(step) => runner.record_until(&case, at + AFTERMATH),
        _ => record(runner, &case, false),
    };
    let Some((outcome, mut trace)) = recorded else { return Traced::default() };

    // The steps of another run would be a false explanation.
    let violation = outcome.finding(&verdict.property);
    let has_same_violation = violation.is_some_and(|finding| finding.why() == verdict.why);
    if !has_same_violation && verdict.property != DETERMINISTIC && !runner.is_repeatable(&case) {
        return Traced::default();
    }

    trace.details.lead = Some(failure.verdict.property.clone());
    runner.mark_bugs(&case, &outcome, &mut trace);
    Traced { outcome, trace }
}

/// The same for a counterexample that only goes to a file. It saves the time for states, where it can.
pub fn quick_trace(runner: &Runner<'_>, failure: &Failure) -> Traced {
    let recorded = record(runner, &failure.case(runner), needs_states(runner, failure));
    recorded.map(|(outcome, trace)| Traced { outcome, trace }).unwrap_or_default()
}

/// Whether the counterexample of a failure says little without states.
fn needs_states(runner: &Runner<'_>, failure: &Failure) -> bool {
    let is_stall = runner.protocol().info().endings.contains(&failure.verdict.property.as_str());
    failure.order.is_some()
        || (is_stall || runner.regression().is_some()) && shows_states(runner, failure.steps)
}

fn record(runner: &Runner<'_>, case: &Case<'_>, show: bool) -> Option<(Outcome, Trace)> {
    if is_huge(case) {
        return None;
    }
    let ran = runner.run_case(case, Extras::traced(TraceDetail::states_if(show)), &());
    Some((ran.outcome, ran.trace?))
}

/// Executes a case once, so that a debugger can stop before a step. Returns its outcome, and the nodes at that step.
///
/// # Errors
///
/// If the run has no such step.
pub fn at_step(
    runner: &Runner<'_>,
    case: &Case<'_>,
    step: u64,
    layout: Layout,
) -> Result<(Outcome, String), String> {
    // The trace gets the states of all nodes at the first step of a node in its period, so start a little earlier.
    let period = Period {
        first_step: step.saturating_sub(LEAD_IN),
        max_steps: 2 * LEAD_IN as usize,
        ..Period::ALL
    };
    let extras =
        Extras { trace: TraceDetail::States, period, breakpoint: Some(step), ..Extras::single() };
    let ran = runner.protocol().run(&case.job(extras), &());
    let outcome = ran.outcome;
    let trace = ran.trace.unwrap_or_default();
    let Some(index) = trace.steps.iter().position(|traced| traced.number == step) else {
        return Err(format!("this run has the steps 1 to {}; choose one of them", outcome.steps));
    };
    assert!(trace.detailed().contains(&index), "each number of a step has one step in a trace");
    let text = reports::steps::states_before(&trace, index, case.nodes, layout);
    Ok((outcome, text))
}

/// A counterexample for a file. It starts with the planted bugs, because a file has no headline.
pub fn for_file(runner: &Runner<'_>, violation: &SeedViolation, traced: &Traced) -> String {
    let violation = &violation.with_facts_of(&traced.outcome);
    let about = about_property(runner, &violation.property);
    let counterexample = reports::counterexample::counterexample(
        violation,
        about,
        &traced.trace,
        reports::Colour::Never,
    );
    match runner.planted.as_slice() {
        [] => counterexample,
        [bug] => format!("The bug {bug} was planted in this run.\n\n{counterexample}"),
        bugs => format!("The bugs {} were planted in this run.\n\n{counterexample}", join(bugs)),
    }
}

/// One sentence that describes a property.
pub fn about_property(runner: &Runner<'_>, property: &str) -> &'static str {
    if property == "no-panic" && runner.external().is_some() {
        return "no node exits, crashes or exceeds a resource limit";
    }
    let promises = runner.protocol().contract(runner.options()).promises();
    let own = promises.iter().find(|promise| promise.property == property);
    own.map_or_else(|| about_unpromised(runner.protocol(), property), |promise| promise.words)
}

/// The same for a property that the protocol checks, but does not promise with its current options.
pub fn about_unpromised(protocol: &dyn DynProtocol, property: &str) -> &'static str {
    match about_general(property) {
        "" => protocol.info().about_conditional(property).unwrap_or_default(),
        general => general,
    }
}

/// Descriptions of the properties that several protocols share.
pub fn about_general(property: &str) -> &'static str {
    match property {
        "linearizable" => "operations appear atomic, in an order that respects real time",
        "serializable" => "transactions appear atomic, in an order that respects real time",
        "all-end" => "after all faults have healed, every open transaction ends",
        "live-again" => {
            "after all faults have healed, the cluster completes new requests within the time limit"
        }
        "catch-up" => {
            "after all faults have healed, every live node learns all decisions within the time \
             limit"
        }
        "no-panic" => "the protocol's code does not panic",
        "deterministic" => "a failing seed gives the same run when it is repeated",
        "monotonic-reads" => "a read reflects everything that its client has read before",
        "lease-disjointness" => "two nodes never hold a lease at the same time",
        "fenced" => checkers::safety::locks::FENCED.sentence,
        "audits-add-up" => checkers::properties::AUDITS_ADD_UP.sentence,
        _ => "",
    }
}
