//! Runs one seed and decides which properties hold.
//!
//! A *run* is one simulation of one cluster. A [`Job`] fixes everything about it: the seed, the options, the clients
//! and the plan of faults. So the same job always gives the same [`RunOutput`].
//!
//! A run has three phases. First the world runs while the faults occur, and observers check the *safety* properties at
//! every step. Then the faults have healed, and the cluster gets a recovery time in which it must work again: these are
//! the *liveness* properties. Last, the history of the clients is checked, and a client may ask some final questions.
//!
//! Each property gets a verdict. A protocol guarantees a property only under the faults that its *promise* names, so
//! each verdict also says whether the faults that occurred were among them.
//!
//! Start with `simulate` in this file, which calls each phase. Then read `ending`, `observers`, `findings` and
//! `liveness`. The other modules can be read when one of these calls them.
//!
//! | module | contents |
//! |---|---|
//! | `build` | builds the world of a job |
//! | `clients` | the clients, and what they ask |
//! | `simulation` | the only part that has the protocol's types |
//! | `observers` | everything that observes the run |
//! | `ending` | how long the run goes on after the last fault has healed |
//! | `judged` | the check of the clients' history |
//! | `liveness` | the checks of the time after the faults |
//! | `final_check` | what a client asks after the run |
//! | `findings` | which properties hold, and which of them are promised under the faults that occurred |
//! | `output` | the outcome and the trace that a run returns |
//! | `flood` | stops a run whose messages multiply |
//! | `causes` | slow disks and links, which can explain why the cluster did not recover |
//! | `ordered` `goals` | what `explore` needs |
//! | `quorums` | with which nodes a protocol can go on |
//! | `fatal_crashes` | the crashes from which it could never recover |
//! | `panics` | where and why the code has panicked |
//! | `again` | the further runs that confirm a failure of a user's code |
//! | `highlights` `warnings` | events for the timeline of the run; settings without an effect |

mod again;
mod build;
mod causes;
mod clients;
mod ending;
mod fatal_crashes;
mod final_check;
mod findings;
mod flood;
mod goals;
mod highlights;
mod judged;
mod liveness;
mod observers;
pub mod ordered;
mod output;
mod panics;
mod quorums;
mod simulation;
mod warnings;

pub use again::repeat;
pub use build::{Build, BuildRequest, build};
pub use causes::median_round_trip;
pub(crate) use fatal_crashes::fatal_crashes;
pub use panics::{does_panic, location_of_panic, text_of_panic};
pub(crate) use quorums::quorums;

use crate::{Job, Monitor, ProtocolInfo, RunOutput, TraceDetail};
use checkers::model::HistoryVerdict;
use ending::{Ended, until_recovered};
use findings::Findings;
use goals::Goals;
use panics::Panic;
use sim_core::Span;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::settings::Costs;
use simulation::{RunRules, Simulation};

/// The properties that are checked for all protocols.
pub const GENERAL: [&str; 3] = ["live-again", "catch-up", "no-panic"];

/// The property that a failure repeats. It exists for a user's code, and a run lists it only if it fails.
pub const DETERMINISTIC: &str = "deterministic";

/// The property that membership changes end. It exists for protocols that support them.
pub const CHANGE_OVER: &str = "change-over";

/// The property that transactions end. It exists for protocols with transactions.
pub const ALL_END: &str = "all-end";

/// Runs a job. Foreign code runs inside its adapter, and may run again to confirm its result.
pub(crate) fn run(
    info: &'static ProtocolInfo,
    build: Build,
    job: &Job<'_>,
    monitor: &dyn Monitor,
) -> RunOutput {
    let once = |job: &Job<'_>, monitor: &dyn Monitor| {
        let mut output = None;
        build(BuildRequest {
            job,
            info,
            then: &mut |sim| output = Some(simulate(sim, job, monitor)),
        });
        output.expect("`build` calls `then`")
    };
    let mut output = if info.is_foreign {
        again::confirmed(info.adapter, &once, job, monitor)
    } else {
        once(job, monitor)
    };

    output.add_involved();
    output
}

/// What a slow processor adds to the delay of a message, which may wait for three others. A protocol's limit for
/// delays allows for the default processor.
pub fn handling_time(costs: &Costs) -> Span {
    Span(costs.message.0.saturating_sub(Costs::default().message.0)) * 4
}

/// Runs the world, judges it, and collects the results.
fn simulate(sim: &mut dyn Simulation, job: &Job<'_>, monitor: &dyn Monitor) -> RunOutput {
    // Run the world. First clear the flag that an earlier run has read a wall clock, because a warning depends on it.
    let rules = &sim.rules();
    sim_core::context::take_wall_was_read();
    let execution = run_world(sim, job, rules, monitor);

    // End the measures. If only reads or only writes succeeded (the other kind has starved), `conclude` denies the
    // recovery. Keep a copy from before that, because the final check may find that contention was the only cause.
    let ended = &execution.ended;
    let was_stopped = ended.panicked || ended.at_limit;
    let starved = ended
        .lacking
        .map(|kind| final_check::Starved { kind, measures: sim.observers().measures.clone() });
    sim.conclude(starved.is_some());

    // Judge each property. A run that took its full time must also have sent every written operation.
    let is_ordered = job.mode.order().is_some();
    let (mut outcome, judged) = judge(sim, job, rules, execution, monitor);
    if !is_ordered && !was_stopped {
        outcome.untested.append(&mut clients::unsent(sim, job, rules));
    }

    // Collect the measures and the trace.
    let mut output = output::collect(sim, job, rules, outcome);
    if let Some(trace) = &mut output.trace {
        output::add_history(trace, sim, job, judged.blame);
    }

    // Run the final check last, because it lets the world go on. A run with an exact order of events has none.
    if is_ordered {
        return output;
    }
    let blame = final_check::add(sim, job, rules, was_stopped, starved, &mut output.outcome);
    if let (Some(blame), Some(trace)) = (blame, &mut output.trace) {
        output::add_final_blame(trace, sim, blame);
    }
    output
}

/// How a run went, before it is judged.
#[derive(Default)]
struct Execution {
    ended: Ended,
    panic: Option<Panic>,
    /// The recovery time, including any time to catch up.
    recovery_time: Span,
    /// The totals of the measures at the end of the faults.
    within_duration: Vec<(&'static str, u64)>,
    /// Whether an event of an exact order could not happen.
    has_left_order: bool,
    /// What the cluster has reached after that order.
    goals: Goals,
}

/// Runs the world to its end: through its faults and its recovery, or through an exact order of events.
fn run_world(
    sim: &mut dyn Simulation,
    job: &Job<'_>,
    rules: &RunRules,
    monitor: &dyn Monitor,
) -> Execution {
    // By default, the recovery time allows the cluster to recover and a client to find a live node.
    let recovery_time = job.recovery_time.unwrap_or_else(|| {
        sim.contract().recovery_time(&job.settings) + clients::search(job, rules.info)
    });
    let mut execution = Execution { recovery_time, ..Execution::default() };

    // A panic ends the run, and becomes a violation of `no-panic`.
    execution.panic = panics::catch(&mut || match job.mode.order() {
        Some(order) => {
            execution.has_left_order = !sim.follow(order);
            if !execution.has_left_order && order.continuation().is_some() {
                execution.goals = Goals::pursue(sim, rules, order, recovery_time);
            }
        }
        None => {
            sim.start();
            execution.ended = until_recovered(sim, job, rules, monitor, &mut execution);
        }
    });
    execution.ended.panicked = execution.panic.is_some();
    execution
}

/// Gives each property its verdict. Returns the outcome, and the result of the check of the clients' history.
fn judge(
    sim: &dyn Simulation,
    job: &Job<'_>,
    rules: &RunRules,
    execution: Execution,
    monitor: &dyn Monitor,
) -> (Outcome, HistoryVerdict) {
    // Add the verdicts on safety, which the observers have checked at every step.
    let mut findings = Findings::new(job, rules, sim);
    findings.safety();
    findings.rules_of_nodes();
    findings.panic(execution.panic);
    if execution.ended.at_limit && flood::is_flooded(sim, job, rules) {
        findings.flood();
    }

    // Check the history. A caller that wants the steps of a cancelled run also wants the verdict on it.
    let is_cancelled =
        || job.extras.trace < TraceDetail::Steps && monitor.is_cancelled(sim.environment().now());
    let mut judged = sim.judge_history(job.limits.checker_states, &is_cancelled);
    findings.history(&mut judged);

    // Check liveness. A run that follows an exact order of events has goals instead of a recovery, and reports how long
    // they took as its recovery time.
    let mut recovery_time = execution.recovery_time;
    if job.mode.order().is_none() {
        findings.liveness(execution.ended, recovery_time);
    } else if execution.has_left_order {
        let why = "an event of the recorded order cannot happen".to_owned();
        findings.add(DETERMINISTIC, Verdict::Unknown, why, None, None);
    } else {
        recovery_time = execution.goals.took;
        findings.goals(execution.goals, execution.recovery_time);
    }
    findings.unchecked();

    let mut outcome = output::outcome(findings, &judged);
    outcome.recovery_time = recovery_time;
    outcome.details.within_duration = execution.within_duration;
    (outcome, judged)
}
