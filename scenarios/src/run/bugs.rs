//! The planted bugs of a scenario, and whether they act.
//!
//! A bug has acted if a run differs from the run of the same case without it. This needs no help from the protocol.

use super::{Case, Extras, Runner};
use crate::format::with_section;
use common::run::ordered::{order_of, with_order};
use common::{Entry, Options};
use sim_core::Fact;
use sim_core::outcome::{Finding, Outcome};
use sim_core::trace::{TraceEffect, TraceStep};
use std::collections::BTreeSet;
use std::sync::Mutex;

/// The bugs that have not acted in any run so far. Each costs a second run of each seed.
#[derive(Debug, Default)]
pub(super) struct Idle(Mutex<BTreeSet<String>>);

impl Idle {
    pub fn of(bugs: Vec<String>) -> Idle {
        Idle(Mutex::new(bugs.into_iter().collect()))
    }
}

/// The options without one of their bugs. None if they do not plant it.
pub(crate) fn without(entry: &dyn Entry, options: &Options, bug: &str) -> Option<Options> {
    entry.planted(options).iter().find(|id| *id == bug)?;
    let mut section = entry.write_options(options);
    let lists = section.iter_mut().filter(|(key, _)| key.ends_with("bugs"));
    lists.filter_map(|(_, list)| list.as_array_mut()).for_each(|list| list.retain(|id| id != bug));
    with_section(&section, |section| entry.read_options(section).ok())
}

impl Runner<'_> {
    /// The summary of one run, with the warnings that a report of many runs has.
    #[doc(hidden)]
    pub fn sum_up_one(&self, case: &Case<'_>, outcome: &Outcome) -> sim_core::summary::Summary {
        let mut collector = crate::tally::Collector::default();
        let idle_bugs = self.idle_bugs((case, outcome), &|| false);
        collector.add_run(outcome.clone(), idle_bugs, &self.expect(outcome.nodes));
        collector.sum_up(self, case.seed)
    }

    /// The planted bugs that have acted neither in this run nor in an earlier one.
    pub(crate) fn idle_bugs(
        &self,
        (case, outcome): (&Case<'_>, &Outcome),
        is_stopped: &dyn Fn() -> bool,
    ) -> BTreeSet<String> {
        let known = || self.idle_bugs.0.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
        let mut idle = known().clone();
        idle.retain(|bug| self.is_same_without(bug, (case, outcome), is_stopped) == Some(true));
        known().retain(|bug| idle.contains(bug));
        idle
    }

    fn is_same_without(
        &self,
        bug: &str,
        (case, outcome): (&Case<'_>, &Outcome),
        is_stopped: &dyn Fn() -> bool,
    ) -> Option<bool> {
        self.is_same_with(without(self.entry, &case.options, bug)?, (case, outcome), is_stopped)
    }

    /// Whether other options give the same run.
    pub(crate) fn is_same_with(
        &self,
        options: Options,
        (case, outcome): (&Case<'_>, &Outcome),
        is_stopped: &dyn Fn() -> bool,
    ) -> Option<bool> {
        let options =
            order_of(&case.options).into_iter().fold(options, |it, order| with_order(&it, order));
        let sound = Case { options, ..case.clone() };
        let other = self.run_unless(&sound, Extras::default(), is_stopped)?.outcome;
        let course = |one: &Outcome| (one.steps, one.lasted);
        // Some properties are not checked while a bug is planted.
        let is_same = |it: &Finding| {
            other.finding(&it.property).is_some_and(|same| same.verdict == it.verdict)
        };
        if course(outcome) != course(&other)
            || !outcome.findings.iter().all(is_same)
            || (&outcome.counts, &outcome.samples) != (&other.counts, &other.samples)
        {
            return Some(false);
        }
        if outcome.digest == other.digest {
            return Some(true);
        }
        // The state of a service lists its bugs. This alone can change the digest.
        let steps = |case: &Case<'_>| {
            let extras = Extras { trace: true, ..Extras::default() };
            Some(self.run_unless(case, extras, is_stopped)?.trace?.steps.into_iter().map(plain))
        };
        Some(steps(case)?.eq(steps(&sound)?))
    }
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
