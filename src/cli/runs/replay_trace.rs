//! Runs the case of a replay, and records only the details that its report shows.

use crate::cli::app::App;
use crate::cli::args::Replay;
use protocols::RunOutput;
use reports::counterexample;
use runner::failure::Failure;
use runner::run::{Case, Extras, Runner, TraceDetail};
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::trace::{Period, Trace};
use sim_core::{Span, Time};

/// A counterexample also shows what becomes of the messages that are on their way.
const AFTERMATH: Span = Span::secs(1);

/// `listed` has the steps that `--show` or `--until` list. `failure` is the one that the run should repeat.
pub(crate) fn run(
    app: &App,
    args: &Replay,
    runner: &Runner<'_>,
    case: &Case<'_>,
    listed: Option<Period>,
    failure: Option<&Failure>,
) -> RunOutput {
    let in_detail = |period| {
        runner.run_case(case, Extras { period, ..Extras::traced(TraceDetail::States) }, &())
    };

    // Files have the whole run. Foreign code is too slow to run twice, and an exact order is short.
    if !args.views.is_empty() || runner.protocol().info().is_foreign || case.mode.order().is_some()
    {
        return in_detail(Period::ALL);
    }
    if app.is_json() && args.junit.path.is_none() && listed.is_none() {
        return runner.run_case(case, Extras { costs: true, ..Extras::default() }, &());
    }

    // An outline is enough for the timeline of a run that passes.
    let extras = match listed {
        Some(period) => {
            Extras { period, ..Extras::traced(TraceDetail::states_if(app.style.verbose)) }
        }
        None => Extras::traced(TraceDetail::Outline),
    };
    let mut first = runner.run_case(case, extras, &());
    if runner.is_small(case, &first.outcome) || cuts_list_short(args, &first) {
        return better_of(first, in_detail(Period::ALL));
    }

    // A counterexample can need any step before its violation.
    let trace = first.trace.get_or_insert_default();
    let Some(end) = end_of_counterexamples(app, runner, case, &first.outcome, trace, failure)
    else {
        return first;
    };
    let end = listed.map_or(end, |listed| listed.until.max(end));
    better_of(first, in_detail(Period::between(Time::ZERO, end)))
}

/// The second execution of a case, which has more details. But a user's code may not be deterministic, and then a
/// violation of the first one must not get lost.
pub(crate) fn better_of(first: RunOutput, second: RunOutput) -> RunOutput {
    let is_same_run = first.outcome.digest == second.outcome.digest;
    if !is_same_run && first.outcome.verdict() > second.outcome.verdict() { first } else { second }
}

/// Whether the details end before the last step that `--until STEP` lists, which is the last one of that moment.
fn cuts_list_short(args: &Replay, output: &RunOutput) -> bool {
    let last_step = args.until.as_ref().and_then(|until| until.parse::<u64>().ok());
    let (Some(last_step), Some(trace)) = (last_step, &output.trace) else { return false };
    let Some(first_without) = trace.steps.get(trace.detailed().end) else { return false };
    let listed = trace.steps.iter().take_while(|step| step.number <= last_step);
    listed.last().is_some_and(|last| last.at == first_without.at)
}

/// The time up to which the counterexamples of a run need details. None if nothing has failed.
fn end_of_counterexamples(
    app: &App,
    runner: &Runner<'_>,
    case: &Case<'_>,
    outcome: &Outcome,
    trace: &mut Trace,
    failure: Option<&Failure>,
) -> Option<Time> {
    // A violation without a step is about the run as a whole.
    let end_of = |finding: &Finding| match (finding.step, finding.at) {
        (Some(_), Some(at)) if !app.style.verbose => at + AFTERMATH,
        _ => Time::NEVER,
    };

    // Only the first known failure, or the leading violation, has a counterexample.
    let known = outcome.known_failures().map(|(_, finding)| finding);
    let first_known = known.min_by_key(|finding| finding.at.unwrap_or(Time::NEVER));
    if outcome.findings.iter().all(|finding| finding.verdict != Verdict::Broken) {
        return first_known.map(end_of);
    }

    if let Some(failure) = failure {
        trace.details.lead = Some(failure.verdict.property.clone());
    }
    counterexample::choose_lead(outcome, trace, &runner.sum_up_one(case, outcome));
    first_known.into_iter().chain(counterexample::lead(outcome, trace)).map(end_of).max()
}
