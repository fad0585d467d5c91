//! The one way from a case to its outcome: simulate it, confirm it, decide what counts, and add notes and metrics.

use super::{Case, Runner, aim, assumptions, counterexample};
use crate::judge::known_failures;
use crate::summarize::counts;
use crate::{benchmark, small};
use harness::{Confirm, Extras, Latch, Monitor, RunMode, RunOutput, TraceDetail};
use scenarios::format::{Expect, Scenario};
use sim_core::Time;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::trace::Period;
use std::cell::Cell;
use std::sync::atomic::Ordering;

impl Runner<'_> {
    /// Runs one seed.
    pub fn run(&self, seed: u64, extras: Extras) -> RunOutput {
        self.run_case(&self.case(seed), extras, &())
    }

    /// Runs a case: the inputs that a seed drew, or replacements for them. If the monitor cancels it, the outcome is
    /// cut short, and keeps only the violations that no later event could undo.
    pub fn run_case(&self, case: &Case<'_>, extras: Extras, monitor: &dyn Monitor) -> RunOutput {
        let latch = &Latch::new(monitor);
        if latch.is_cancelled(Time::ZERO) {
            let outcome = Outcome { is_cut_short: true, ..Outcome::default() };
            return RunOutput { outcome, ..RunOutput::default() };
        }

        // Simulate. A cancellation during the adapter's second run leaves the first one whole.
        let first_run = FirstRun { runner: self, monitor: latch, has_ended: Cell::new(false) };
        let extras =
            Extras { course: extras.course || self.is_compared.load(Ordering::Relaxed), ..extras };
        let mut job = case.job(extras);
        job.limits.checker_states = self.checker_states;
        let mut output = self.protocol.run(&job, &first_run);
        if latch.was_cancelled() && !first_run.has_ended.get() {
            cut_short(&mut output.outcome);
        }

        let may_repeat = || extras.confirm == Confirm::All && !latch.was_cancelled();
        if may_repeat() && case.mode != RunMode::Brief {
            self.confirm(case, &mut output.outcome, latch);
        }

        self.complete(case, &mut output, latch);

        // Repeat a small run with a trace, to find the costs of its operations. That takes several times as long as
        // the run, so do it only if they are shown or expected.
        let wants_costs = extras.costs || may_repeat() && small::expects_costs(case);
        let lacks_costs = wants_costs && output.outcome.details.small.is_none();
        if lacks_costs && !latch.was_cancelled() && small::is_small(self, case, &output.outcome) {
            let traced = Extras { trace: TraceDetail::Steps, period: Period::ALL, ..extras };
            let again = self.protocol.run(&case.job(traced), latch);
            if !latch.was_cancelled() {
                small::add(case, &mut output.outcome, &mut again.trace.unwrap_or_default());
            }
        }

        // A cancelled control run may have missed a violation, so only a failure is a result then.
        output.outcome.is_cut_short |=
            latch.was_cancelled() && !self.has_violation(&output.outcome);
        output
    }

    /// The part of [`run_case`](Self::run_case) after the simulation: it decides which violations count, and adds the
    /// notes and metrics of the scenario. Control runs may follow.
    #[doc(hidden)]
    pub fn complete(&self, case: &Case<'_>, output: &mut RunOutput, monitor: &dyn Monitor) {
        // Hide the virtual time of the controls, because it is no progress of this run.
        let end = Time::ZERO + output.outcome.duration;
        self.test_excuses_and_known_failures(case, output, &|_| monitor.is_cancelled(end));

        let RunOutput { outcome, trace, .. } = output;
        self.add_faults_without_effect(case, outcome);
        aim::add_pairs(case, outcome);
        assumptions::add_notes(self, case, outcome);
        self.add_benchmark(case, outcome);

        if let Some(trace) = trace {
            trace.details.breaks.clone_from(&case.scenario.expect.breaks);
            counterexample::add_details(self, case, outcome, trace);
            if trace.is_whole() && small::is_small(self, case, outcome) {
                small::add(case, outcome, trace);
            }
        }
    }

    /// Whether an outcome belongs into a summary. A run that was cut short does so only with a violation.
    pub(crate) fn is_result(&self, outcome: &Outcome) -> bool {
        !outcome.is_cut_short || self.has_violation(outcome)
    }

    fn has_violation(&self, outcome: &Outcome) -> bool {
        let mut findings = outcome.findings.iter();
        findings.any(|it| it.verdict == Verdict::Broken && counts(it, &self.scenario.expect))
    }

    fn add_benchmark(&self, case: &Case<'_>, outcome: &mut Outcome) {
        let Expect { each, all, between, .. } = &case.scenario.expect;
        let limited = each.iter().chain(all).map(|limit| &limit.measure);
        let mut expected = limited.chain(between.iter().map(|limit| &limit.measure));

        let habits = || benchmark::Habits::of(self.protocol, &case.scenario.clients);
        if self.is_benchmark.load(Ordering::Relaxed)
            || expected.any(|name| benchmark::has_measure(name))
        {
            return benchmark::add(case, habits(), outcome);
        }

        // The outage of the whole cluster hides that of a single client. A swarm only searches, so it saves this work.
        let Scenario { faults, nemesis, clients, .. } = self.scenario;
        let has_faults = nemesis.as_ref().map_or(!faults.is_empty(), |nemesis| !nemesis.swarm);
        if has_faults && clients.count > 1 {
            benchmark::add_client_outage(case, habits(), outcome);
        }
        outcome.details.requests.calls = Vec::new();
    }
}

/// Notices the end of the first execution, and hands on its outcome unless that may be a known failure.
struct FirstRun<'a> {
    runner: &'a Runner<'a>,
    monitor: &'a dyn Monitor,
    has_ended: Cell<bool>,
}

impl Monitor for FirstRun<'_> {
    fn is_cancelled(&self, now: Time) -> bool {
        self.monitor.is_cancelled(now)
    }

    fn on_unconfirmed(&self, outcome: &Outcome) {
        self.has_ended.set(true);
        if !known_failures::may_have(self.runner, outcome) {
            self.monitor.on_unconfirmed(outcome);
        }
    }
}

/// Keeps of a stopped run only the violations that no later event could undo.
fn cut_short(outcome: &mut Outcome) {
    let is_real_time = outcome.program.is_real_time;
    outcome.findings.retain(|finding| {
        let is_final = finding.step.is_some() || finding.rule.is_some();
        // A signal may also have ended the programs.
        finding.verdict == Verdict::Broken
            && is_final
            && finding.property != "no-panic"
            && !is_real_time
    });

    outcome.is_cut_short = true;
    outcome.untested.clear();
    outcome.has_unasked_leader = false;
    for finding in &mut outcome.findings {
        finding.excuses.clear();
    }
    outcome
        .notes
        .add("a run was stopped early, after its violation; a replay runs it to the end", None);
}
