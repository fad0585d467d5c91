//! Collects what a run returns: its outcome with the measures, and its trace.

use super::findings::Findings;
use super::simulation::{RunRules, Simulation};
use super::{causes, highlights, liveness, warnings};
use crate::{Job, RandomEvents, RunOutput, TraceDetail};
use checkers::model::HistoryVerdict;
use sim_core::fault::{DiskLoss, Fault};
use sim_core::outcome::{FaultLog, MetricDetails, Outcome};
use sim_core::reach::Reach;
use sim_core::trace::{Trace, TraceBlame};
use sim_core::{Settings, Span, Time};

/// The outcome of a run with these verdicts. It has no measures yet.
pub(super) fn outcome(findings: Findings<'_>, judged: &HistoryVerdict) -> Outcome {
    let Findings { job, rules, sim, list, untested, .. } = findings;
    let env = sim.environment();
    Outcome {
        seed: job.seed,
        nodes: job.settings.nodes,
        clients: job.settings.clients,
        steps: env.steps(),
        duration: env.now() - Time::ZERO,

        // These are the verdicts, and what they rest on.
        findings: list,
        untested,
        operations: judged.operations,

        // These show which settings and faults had an effect.
        warnings: warnings::with_common(sim.warnings(), job, env, rules),
        faults: FaultLog {
            counts: env.fault_counts().clone(),
            no_effect: env.without_effect(),
            waited: env.waited().to_vec(),
            seen: env.seen(),
            ..FaultLog::default()
        },

        details: MetricDetails {
            keys: judged.keys,
            own_measures: rules.info.measures.clone(),
            ..MetricDetails::default()
        },
        ..Outcome::default()
    }
}

/// Adds the notes and the measures to the outcome, and takes the records that the job has asked for.
pub(super) fn collect(
    sim: &mut dyn Simulation,
    job: &Job<'_>,
    rules: &RunRules,
    mut outcome: Outcome,
) -> RunOutput {
    // Add notes on what the verdicts do not show.
    if let Some(note) = causes::early_retries(sim, job) {
        outcome.notes.add(&note, []);
    }
    liveness::note_nodes_left_behind(sim, job, &mut outcome);

    // Read these first, because `finish` empties the observers' measures.
    let random_events = job.extras.random_events.then(|| RandomEvents {
        messages: sim.environment().disturbances().to_vec(),
        operations: sim.invoked().to_vec(),
    });
    let highlights = sim.observers().is_tracing().then(|| highlights::all(sim, job));
    let has_log = has_log(&outcome, rules);

    // Complete the measures, and take the records from the observers.
    let observers = sim.finish(&mut outcome);
    let (mut trace, recording, reach) = observers.records.take().unwrap_or_default();
    let arguments = observers.arguments.take().unwrap_or_default().found;
    outcome.details.requests.routes = sim.routes();
    outcome.details.requests.overloaded = highlights::long_backlog(sim).map(|backlog| backlog.node);
    if has_log {
        add_open_failover(&mut outcome);
    }
    outcome.coverage = reach.as_ref().map(Reach::reached);

    if let Some(trace) = &mut trace {
        trace.highlights = highlights.unwrap_or_default();
        trace.details.arguments = arguments;
        add_details(trace, job);
    }
    RunOutput { outcome, trace, recording, random_events }
}

/// Whether the protocol decides slots of a log: it promises `catch-up`, and leaves its check to the run.
fn has_log(outcome: &Outcome, rules: &RunRules) -> bool {
    outcome.finding("catch-up").is_some()
        && !rules.liveness.contains(&"catch-up")
        && rules.promises.iter().any(|promise| promise.property == "catch-up")
}

/// While there is no leader, the wait for its first commit goes on too, even if nothing was ever decided.
fn add_open_failover(outcome: &mut Outcome) {
    let vacant =
        outcome.details.open_waits.get("election-time").and_then(|waits| waits.0.first().copied());
    if let Some(waited) = vacant
        && !outcome.details.open_waits.contains_key("failover")
    {
        outcome.add_open_wait("failover", Span(waited));
    }
}

/// Adds what the steps of a trace do not show: the sites, the end of an exact order, and details of faults.
fn add_details(trace: &mut Trace, job: &Job<'_>) {
    add_sites(trace, &job.settings);
    trace.details.ordered_until =
        job.mode.order().map(|order| order.continuation().map_or(Time::NEVER, |_| job.plan.heal));
    for planned in &job.plan.faults {
        if let Fault::Crash { disk: DiskLoss::Kept, .. } = planned.fault {
            trace.details.kills.insert(planned.id.to_string());
        }
        if let Fault::Freeze { process: Some(name), .. } = &planned.fault {
            trace.details.frozen_programs.insert(planned.id.to_string(), name.clone());
        }
    }
}

/// Pages draw the sites of small clusters.
fn add_sites(trace: &mut Trace, Settings { nodes, clients, network, .. }: &Settings) {
    let Some(sites) = sim_core::sites::Sites::of(network).filter(|_| nodes + clients <= 1_000)
    else {
        return;
    };
    for name in &sites.names {
        trace.details.sites.push((name.clone(), sites.at(name, *nodes, *clients)));
    }
}

/// Adds the operations of the clients to a trace, if the job asks for them or they explain a violation.
pub(super) fn add_history(
    trace: &mut Trace,
    sim: &dyn Simulation,
    job: &Job<'_>,
    blame: Option<TraceBlame>,
) {
    if job.extras.trace >= TraceDetail::Operations || blame.is_some() && !trace.is_outline() {
        trace.operations = sim.show_history();
        trace.blame = blame;
    }
}

/// Adds the operations that explain a violation of the final check. Those after the run are left out.
pub(super) fn add_final_blame(trace: &mut Trace, sim: &dyn Simulation, blame: TraceBlame) {
    if trace.is_outline() {
        return;
    }
    trace.operations = sim.show_history();
    let in_run = trace.operations.partition_point(|operation| operation.invoked <= blame.at);
    trace.operations.truncate(in_run);
    trace.blame = Some(blame);
}
