//! The planted bugs of a scenario, and whether they act.
//!
//! A bug has acted if a run differs from the run of the same case without it. This needs no help from the protocol.

use super::{Case, Extras, Runner};
use harness::{DynProtocol, Monitor, Options, TraceDetail};
use scenarios::format::with_section;
use sim_core::outcome::{Outcome, Verdict};
use sim_core::trace::{Trace, TraceEffect, TraceStep};
use sim_core::{Fact, Time};
use std::collections::BTreeSet;
use std::sync::Mutex;

/// The bugs that have not acted in any run so far. Each costs a second run of each seed.
#[derive(Debug, Default)]
pub(super) struct WithoutEffect(Mutex<BTreeSet<String>>);

impl WithoutEffect {
    pub(crate) fn of(bugs: Vec<String>) -> WithoutEffect {
        WithoutEffect(Mutex::new(bugs.into_iter().collect()))
    }
}

/// The options without one of their bugs. None if they do not plant it.
pub(crate) fn without(protocol: &dyn DynProtocol, options: &Options, bug: &str) -> Option<Options> {
    protocol.planted(options).iter().find(|id| *id == bug)?;
    let mut section = protocol.format().write_options(options);
    let lists = section.iter_mut().filter(|(key, _)| key.ends_with("bugs"));
    lists.filter_map(|(_, list)| list.as_array_mut()).for_each(|list| list.retain(|id| id != bug));
    with_section(&section, |section| protocol.format().read_options(section).ok())
}

impl Runner<'_> {
    /// Returns the time of the violation that leads the counterexample, or else of the last one. None without a
    /// violation.
    fn time_of_counterexample(outcome: &Outcome, trace: &Trace) -> Option<Time> {
        let failed = outcome.findings.iter().filter(|finding| finding.verdict == Verdict::Broken);
        let times = failed.map(|finding| {
            let is_lead = trace.details.lead.as_ref() == Some(&finding.property);
            (is_lead, finding.at.unwrap_or(Time::NEVER))
        });
        times.max().map(|(_, at)| at)
    }

    /// The planted bugs that have acted neither in this run nor in an earlier one.
    pub(crate) fn bugs_without_effect(
        &self,
        case: &Case<'_>,
        outcome: &Outcome,
        monitor: &dyn Monitor,
    ) -> BTreeSet<String> {
        let known =
            || self.bugs_without_effect.0.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
        let mut no_effect = known().clone();
        no_effect.retain(|bug| self.is_same_without(bug, case, outcome, monitor) == Some(true));
        known().retain(|bug| no_effect.contains(bug));
        no_effect
    }

    fn is_same_without(
        &self,
        bug: &str,
        case: &Case<'_>,
        outcome: &Outcome,
        monitor: &dyn Monitor,
    ) -> Option<bool> {
        self.is_same_with(without(self.protocol, &case.options, bug)?, case, outcome, monitor)
    }

    /// Returns whether other options give the same run, or none if it was cancelled.
    pub(crate) fn is_same_with(
        &self,
        options: Options,
        case: &Case<'_>,
        outcome: &Outcome,
        monitor: &dyn Monitor,
    ) -> Option<bool> {
        let other_case = Case { options, ..case.clone() };
        let extras = Extras { costs: outcome.details.small.is_some(), ..Extras::confirmed() };
        let other = self.run_case(&other_case, extras, monitor).if_complete()?.outcome;

        // Compare the outcomes first, because that needs no further run. The other run may have more findings, because
        // some properties are not checked while a bug is planted.
        let has_same_length = outcome.steps == other.steps && outcome.duration == other.duration;
        let has_same_verdicts = outcome.findings.iter().all(|finding| {
            other.finding(&finding.property).is_some_and(|same| same.verdict == finding.verdict)
        });
        let has_same_measures = outcome.counts == other.counts && outcome.samples == other.samples;
        if !(has_same_length && has_same_verdicts && has_same_measures) {
            return Some(false);
        }
        if outcome.digest == other.digest {
            return Some(true);
        }

        // Compare the steps, because the state of a service lists its bugs, and this alone can change the digest.
        let steps = |case: &Case<'_>| {
            let extras = Extras { trace: TraceDetail::Steps, ..Extras::confirmed() };
            Some(
                self.run_case(case, extras, monitor)
                    .if_complete()?
                    .trace?
                    .steps
                    .into_iter()
                    .map(plain),
            )
        };
        Some(steps(case)?.eq(steps(&other_case)?))
    }
}

#[doc(hidden)]
impl Runner<'_> {
    /// The summary of one run, with the warnings that a report of many runs has.
    pub fn sum_up_one(&self, case: &Case<'_>, outcome: &Outcome) -> sim_core::summary::Summary {
        let mut builder = crate::summarize::SummaryBuilder::default();
        let bugs_without_effect = self.bugs_without_effect(case, outcome, &());
        builder.add_run(outcome.clone(), bugs_without_effect, &self.expect(outcome.nodes));
        builder.sum_up(self, case.seed)
    }

    /// Adds the planted bugs to the trace of a failed run, and the first step that the run without them does not have.
    pub fn mark_bugs(&self, case: &Case<'_>, outcome: &Outcome, trace: &mut Trace) {
        let Some(until) = Self::time_of_counterexample(outcome, trace) else { return };

        // Name the bugs in the trace, and take them out of the options.
        let known = self.protocol.plantable_bugs();
        let mut options = Some(case.options.clone());
        for id in self.protocol.planted(&case.options) {
            options = options.and_then(|options| without(self.protocol, &options, &id));
            if let Some(bug) = known.iter().find(|bug| bug.id == id) {
                trace.details.bugs.push((id, bug.about.to_owned()));
            }
        }
        let Some(options) = options else { return };
        if trace.details.bugs.is_empty() {
            return;
        }

        // Run the same case without them, up to the violation, and compare the traces.
        let without_bug = Case { options, ..case.clone() };
        let detail = TraceDetail::states_if(trace.is_showing());
        let without_bugs =
            self.protocol.run(&without_bug.job(Extras::traced(detail)), &|now| now > until);
        trace.details.first_difference =
            without_bugs.trace.and_then(|without_bugs| first_difference(trace, &without_bugs));
    }

    /// The options without their planted bugs. None if they have none.
    pub fn without_bugs(&self, options: &Options) -> Option<Options> {
        let mut without_bug = None;
        for id in self.protocol.planted(options) {
            without_bug =
                Some(without(self.protocol, without_bug.as_ref().unwrap_or(options), &id)?);
        }
        without_bug
    }
}

/// The index of the first step in which two runs differ.
fn first_difference(trace: &Trace, other: &Trace) -> Option<usize> {
    // A state that lists the options differs from the start, whatever the bugs do.
    let has_states = plain(trace.steps.first()?.clone()) == plain(other.steps.first()?.clone());
    let text = |step: &TraceStep| {
        plain(TraceStep { state: step.state.clone().filter(|_| has_states), ..step.clone() })
    };

    // Effects that wait for a sync appear later, but their number shows the step that has caused them.
    let held = |trace: &Trace, index| trace.details.causes.as_ref()?.held.get(&index).copied();

    let mut pairs = trace.steps.iter().zip(&other.steps).enumerate();
    pairs.position(|(index, (own, theirs))| {
        held(trace, index) != held(other, index) || own != theirs && text(own) != text(theirs)
    })
}

/// A step without the sets of bugs in its texts, and without the hashes of states, which include these sets.
fn plain(mut step: TraceStep) -> String {
    for effect in &mut step.effects {
        if let TraceEffect::Claim {
            fact:
                Fact::Decides { state, .. }
                | Fact::Installs { state, .. }
                | Fact::Recovers { state, .. },
        } = effect
        {
            *state = 0;
        }
    }
    let text = format!("{step:?}");
    let mut parts = text.split("Bugs([");
    let first = parts.next();
    first.into_iter().chain(parts.filter_map(|part| Some(part.split_once(']')?.1))).collect()
}
