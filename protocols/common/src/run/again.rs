//! Runs a failure of a user's code again before it is reported. Such code can read what the seed does not decide.

use super::{DETERMINISTIC, Job, RunOutput};
use crate::catalogue::Entry;
use crate::description::{Adapter, Recorded};
use sim_core::Time;
use sim_core::drive::replay::departure;
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::trace::Trace;
use std::cell::Cell;

/// One run of a job.
pub type Simulate = fn(&Job<'_>, Option<Trace>, &dyn Fn(Time) -> bool) -> RunOutput;

/// Runs a job, and returns its output. If the adapter asks for it, runs the job a second time, and fails the property
/// `deterministic` if the runs differ. `first` gets the outcome of the first run before the second one starts.
pub(crate) fn confirmed(
    simulate: Simulate,
    (job, trace): (&Job<'_>, Option<Trace>),
    go_on: &dyn Fn(Time) -> bool,
    first: &dyn Fn(&Outcome),
    Adapter { runs_twice, must_repeat, usual_causes: causes, .. }: &Adapter,
) -> RunOutput {
    let is_always_repeated = runs_twice(job);

    // Remember whether the caller has stopped a run. A stopped run differs from any other, which proves nothing.
    let was_stopped = Cell::new(false);
    let go_on = |at| {
        if !was_stopped.get() && !go_on(at) {
            was_stopped.set(true);
        }
        !was_stopped.get()
    };

    let mut output = simulate(job, trace, &go_on);

    // Skip the second run if it cannot be compared. Brief runs are the attempts of shrinking, which are not reported.
    let is_comparable =
        job.digest && !job.brief && !output.outcome.is_real_time && !was_stopped.get();
    if !is_comparable || output.outcome.has_met_host_limit {
        return output;
    }

    // Skip it too if this run has already repeated a recorded one, or if the adapter does not ask for it.
    if Recorded::of(job.options).is_some_and(|run| run.digest == output.outcome.digest) {
        return output;
    }
    let needs_second_run = must_repeat(job, &output.outcome) || is_always_repeated;
    if !needs_second_run {
        return output;
    }

    // Hand over the first outcome. The caller may then stop.
    first(&output.outcome);
    if !go_on(Time::ZERO) {
        return output;
    }

    // Run again with a trace, because the story of a failure comes from such a run.
    let recorded = Job { record: true, ..job.clone() };
    let run_again = || simulate(&recorded, Some(Trace::default()), &go_on);
    let second = run_again();
    if second.outcome.digest == output.outcome.digest || was_stopped.get() {
        return output;
    }

    // If the host has ended the second run, nothing has confirmed the first one.
    if second.outcome.has_met_host_limit {
        output.outcome = second.outcome;
        return output;
    }

    // Report that the runs differ. A third run helps to find the first step at which they do.
    let finding = not_deterministic(&output.outcome, &second, &run_again(), causes);
    output.outcome.findings.insert(0, finding);
    output
}

/// Runs the job of a `Process` again, up to this many times. If a run differs from the one with this outcome, fails the
/// property `deterministic` in it, and returns false.
pub fn repeat(
    entry: &dyn Entry,
    job: &Job<'_>,
    outcome: &mut Outcome,
    times: u64,
    go_on: &dyn Fn(Time) -> bool,
) -> bool {
    const CAUSES: &str = "The usual causes are iteration over a `HashMap` or `HashSet` (use `BTreeMap` or \
        `BTreeSet`), `std::time` or `rand` (use `ctx.now()` and `ctx.rng()`), and a `static` that outlives a run";

    // A stopped run differs from any other, which proves nothing.
    let run = |job: &Job<'_>| Some(entry.run_while(job, go_on)).filter(|_| go_on(Time::ZERO));
    let plain = Job { trace: false, show: false, record: false, ..job.clone() };
    let mut further_runs = (0..times).map_while(|_| run(&plain));
    if further_runs.all(|again| again.outcome.digest == outcome.digest) {
        return true;
    }

    // Record two different runs step by step, to find the first step at which they differ.
    let recorded = Job { trace: true, record: true, ..plain.clone() };
    let second = entry.run(&recorded);
    let mut third = entry.run(&recorded);
    for _ in 0..times {
        if third.outcome.digest != second.outcome.digest {
            break;
        }
        third = entry.run(&recorded);
    }

    // No replay could show the other violations of this run.
    let mut finding = not_deterministic(outcome, &second, &third, CAUSES);
    for other in outcome.findings.iter_mut().filter(|other| other.verdict == Verdict::Broken) {
        other.verdict = Verdict::NotJudged;
        other.why = "it failed in a run that cannot be repeated".to_owned();
    }
    if third.outcome.digest == second.outcome.digest && second.outcome.digest == outcome.digest {
        finding.why = format!("two runs of this seed differ, but most are equal. {CAUSES}");
    }
    outcome.findings.insert(0, finding);
    false
}

/// The violation of `deterministic` by three runs of one seed. `causes` is a sentence.
fn not_deterministic(
    first: &Outcome,
    second: &RunOutput,
    third: &RunOutput,
    causes: &str,
) -> Finding {
    let (place, at, step) = difference(first, second, third);
    Finding {
        property: DETERMINISTIC.to_owned(),
        verdict: Verdict::Broken,
        promised: true,
        why: format!("two runs of this seed differ, first {place}. {causes}"),
        at,
        step: Some(step),
        beyond: Vec::new(),
    }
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
