//! Runs a failure of a user's code again before it is reported. Such code can read what the seed does not decide.

use super::DETERMINISTIC;
use crate::{
    Adapter, Confirm, DigestDetail, DynProtocol, Extras, Job, Latch, Monitor, RunMode, RunOutput,
    Simulate, TraceDetail,
};
use sim_core::Time;
use sim_core::drive::replay::departure;
use sim_core::outcome::{Finding, Outcome, Verdict};

/// Runs a job inside its adapter. If the adapter asks for it, runs the job a second time, and fails the property
/// `deterministic` if the runs differ.
pub(super) fn confirmed(
    adapter: &dyn Adapter,
    simulate: Simulate<'_>,
    job: &Job<'_>,
    monitor: &dyn Monitor,
) -> RunOutput {
    let monitor = &Latch::new(monitor);
    let mut output = adapter.run(job, monitor, simulate);

    // Skip the second run if it cannot be compared. Brief runs are the attempts of shrinking, which are not reported.
    let is_comparable = job.extras.digest != DigestDetail::Off
        && job.mode != RunMode::Brief
        && !output.outcome.program.is_real_time
        && !output.outcome.program.has_met_host_limit
        && !monitor.was_cancelled();
    if job.extras.confirm == Confirm::Nothing || !is_comparable {
        return output;
    }

    // Skip it too if this run has already repeated a recorded one, or if the adapter does not ask for it.
    let recorded = job.foreign.recorded.as_ref();
    let is_repetition = recorded.is_some_and(|run| run.digest == output.outcome.digest);
    if is_repetition || !adapter.must_repeat(job, &output.outcome) {
        return output;
    }

    // Hand over the first outcome. The caller may then cancel.
    monitor.on_unconfirmed(&output.outcome);
    if monitor.is_cancelled(Time::ZERO) {
        return output;
    }

    // Run again with a trace, because the counterexample of a failure comes from such a run.
    let recorded = step_by_step(job);
    let run_again = || adapter.run(&recorded, monitor, simulate);
    let second = run_again();
    if second.outcome.digest == output.outcome.digest || monitor.was_cancelled() {
        return output;
    }

    // If the host has ended the second run, nothing has confirmed the first one.
    if second.outcome.program.has_met_host_limit {
        output.outcome = second.outcome;
        return output;
    }

    // Report that the runs differ. A third run helps to find the first step at which they do.
    let finding = not_deterministic(&output.outcome, &second, &run_again(), adapter.usual_causes());
    output.outcome.findings.insert(0, finding);
    output
}

/// Runs the job of a `Process` again, up to this many times. If a run differs from the one with this outcome, fails the
/// property `deterministic` in it, and returns false.
pub fn repeat(
    protocol: &dyn DynProtocol,
    job: &Job<'_>,
    outcome: &mut Outcome,
    times: u64,
    monitor: &dyn Monitor,
) -> bool {
    const CAUSES: &str = "The usual causes are iteration over a `HashMap` or `HashSet` (use `BTreeMap` or \
        `BTreeSet`), `std::time` or `rand` (use `ctx.now()` and `ctx.rng()`), and a `static` that outlives a run";

    // A cancelled run differs from any other, which proves nothing.
    let run = |_| Some(protocol.run(job, monitor)).filter(|_| !monitor.is_cancelled(Time::ZERO));
    let mut further_runs = (0..times).map_while(run);
    if further_runs.all(|again| again.outcome.digest == outcome.digest) {
        return true;
    }

    // Record two different runs step by step, to find the first step at which they differ.
    let recorded = step_by_step(job);
    let second = protocol.run(&recorded, &());
    let mut third = protocol.run(&recorded, &());
    for _ in 0..times {
        if third.outcome.digest != second.outcome.digest {
            break;
        }
        third = protocol.run(&recorded, &());
    }

    // No replay could show the other violations of this run.
    let mut finding = not_deterministic(outcome, &second, &third, CAUSES);
    for other in outcome.violations_mut() {
        other.verdict = Verdict::NotJudged;
        other.reason = "it failed in a run that cannot be repeated".into();
    }
    if third.outcome.digest == second.outcome.digest && second.outcome.digest == outcome.digest {
        finding.reason =
            format!("two runs of this seed differ, but most are equal. {CAUSES}").into();
    }
    outcome.findings.insert(0, finding);
    false
}

/// The job with a trace, and with the digest of each step.
fn step_by_step<'a>(job: &Job<'a>) -> Job<'a> {
    let extras = Extras { trace: TraceDetail::Steps, digest: DigestDetail::EachStep, ..job.extras };
    Job { extras, ..job.clone() }
}

/// The violation of `deterministic` by three runs of one seed. `causes` is a sentence.
fn not_deterministic(
    first: &Outcome,
    second: &RunOutput,
    third: &RunOutput,
    causes: &str,
) -> Finding {
    let (place, at, step) = difference(first, second, third);
    let why = format!("two runs of this seed differ, first {place}. {causes}");
    Finding { at, step: Some(step), ..Finding::new(DETERMINISTIC, Verdict::Broken, why) }
}

/// Where the runs first differ: in words, and its time and step. Only the later two have a digest for each step.
fn difference(
    first: &Outcome,
    second: &RunOutput,
    third: &RunOutput,
) -> (String, Option<Time>, u64) {
    let both = second.recording.as_ref().zip(third.recording.as_ref());
    let exact = both.and_then(|(second, third)| second.first_difference(third));
    let steps = second.trace.as_ref().map_or(&[][..], |trace| &trace.steps);
    if let Some(step) = exact.and_then(|exact| steps.iter().find(|step| step.number == exact)) {
        let of = step.node.map_or(String::new(), |node| format!(", a step of {node}"));
        return (format!("in step {}{of}", step.number), Some(step.at), step.number);
    }

    // If those two agree, the first run's waypoints give a range of steps.
    let Outcome { waypoints, steps, .. } = &second.outcome;
    let last = first.waypoints.last().map_or(0, |(step, _)| *step);
    let (after, by) = departure(&first.waypoints, waypoints, *steps)
        .map_or((last, first.steps), |found| (found.after, found.by));
    (format!("between the steps {} and {}", after + 1, by.max(after + 1)), None, by)
}
