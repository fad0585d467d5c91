//! What one run shows about its scenario. `results::judge` gives the verdict on all runs.
//!
//! | module | content |
//! |---|---|
//! | `control` | the runs that test an excuse |
//! | `known_failures` | the violations that the scenario accepts |
//! | `experiment` `witness` | the runs that show whether a violation comes from an accepted bug |
//! | `limits` | whether a measured value meets a limit |

pub(crate) mod control;
mod experiment;
pub(crate) mod known_failures;
pub(crate) mod limits;
pub(crate) mod witness;

use crate::run::{Case, Runner};
use crate::summarize::counts;
use harness::{Monitor, RunOutput};
use scenarios::format::{Expect, Scenario};
use sim_core::Time;
use sim_core::judge::{Check, Judgement, Source, State, judge};
use sim_core::outcome::{Finding, Outcome, Verdict};

/// The findings of a run that count and have failed or are undecided. If no property has failed, each limit that the
/// run has missed is one of them.
pub(crate) fn failures(outcome: &Outcome, expect: &Expect) -> Vec<Finding> {
    let is_failure =
        |finding: &&Finding| finding.verdict >= Verdict::Unknown && counts(finding, expect);
    let mut all = Vec::from_iter(outcome.findings.iter().filter(is_failure).cloned());
    if all.is_empty() {
        all = limits::missed(outcome, expect);
    }
    all
}

/// The violation for which a run counts. A run that is not deterministic shows nothing else.
pub fn earliest<'a>(findings: impl IntoIterator<Item = &'a Finding>) -> Option<&'a Finding> {
    let broken = findings.into_iter().filter(|finding| finding.verdict == Verdict::Broken);
    broken.min_by_key(|Finding { property, at, step, .. }| {
        let is_other = property != harness::run::DETERMINISTIC;
        (is_other, at.unwrap_or(Time::NEVER), step.unwrap_or(u64::MAX), property)
    })
}

impl Runner<'_> {
    /// Decides which violations of a run count. Further runs may follow.
    pub(crate) fn test_excuses_and_known_failures(
        &self,
        case: &Case<'_>,
        output: &mut RunOutput,
        monitor: &dyn Monitor,
    ) {
        let RunOutput { outcome, trace, .. } = output;

        // Only a run without a failure gets controls, and a control can add a known one.
        known_failures::set_aside(self, case, outcome, trace.as_ref());
        if !outcome.excuses().is_empty() {
            control::test_excuses(self, case, outcome, monitor);
            known_failures::set_aside(self, case, outcome, trace.as_ref());
        }

        // A control or a known failure may have given a finding another reason.
        output.add_involved();
    }
}

#[doc(hidden)]
impl Runner<'_> {
    /// What to save, replay and shrink of a run: its failures, its missed limits and its undecided checks.
    pub fn failures(&self, outcome: &Outcome) -> Vec<Finding> {
        failures(outcome, &self.expect(outcome.nodes))
    }

    /// Gives each limit that a run has missed a finding, so that it can be treated like a property.
    pub fn add_missed_limits(&self, outcome: &mut Outcome) {
        let mut missed = limits::missed(outcome, &self.expect(outcome.nodes));
        outcome.findings.append(&mut missed);
    }

    /// The finding with this name: that of a property, or else that of a limit, whether it is met or not.
    pub fn finding(&self, outcome: &Outcome, name: &str) -> Option<Finding> {
        let limit = || {
            limits::named(&self.expect(outcome.nodes), name)
                .map(|wanted| limits::finding(outcome, wanted))
        };
        outcome.finding(name).cloned().or_else(limit)
    }

    /// The run of a failure as a scenario. If the failure is a missed limit, the scenario keeps this limit.
    pub fn scenario_of(&self, case: &Case<'_>, name: &str) -> Scenario {
        let mut scenario = crate::explicit::as_it_ran(self, case);
        scenario.expect.each.extend(limits::named(&self.expect(case.nodes), name).cloned());
        scenario
    }
}

impl crate::failure::Failure {
    /// The judgement on its replay, from that on the same run as a seed of the scenario. The other expectations were
    /// written for all seeds, and for faults that a search may have changed.
    #[doc(hidden)]
    pub fn judge_replay(&self, runner: &Runner<'_>, of_seed: Judgement) -> Judgement {
        let mut checks = of_seed.checks;
        let name = &self.verdict.property;
        let is_limit = !runner.scenario.expect.holds.contains(name);
        checks
            .retain(|check| check.source != Source::Expectation || check.name == *name && is_limit);

        // A fix can change which faults have an effect, but the run must still test the property that has failed.
        checks
            .retain(|check| !matches!(check.source, Source::Fault | Source::Bug | Source::Setting));
        for check in checks.iter_mut().filter(|check| check.name == *name) {
            if check.state == State::Open && check.source == Source::Promise {
                check.source = Source::Runs;
            }
        }

        if let Some(why) = &self.lacking(runner) {
            let mut check = Check::open(Source::Runs, "the failure is fixed", why);
            check.state = State::Undecided;
            checks.push(check);
        }
        judge(checks)
    }
}
