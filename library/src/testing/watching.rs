//! Follows the search of a test, ends it after a failure, and turns its judgement into the result of the test.

#![allow(clippy::disallowed_methods, clippy::disallowed_types)] // a time limit is in real time

use super::known::note;
use crate::failures::FailureStore;
use runner::campaign::{Run, Watch};
use sim_core::judge::{Source, State};
use sim_core::outcome::RuleKind;
use sim_core::outcome::Verdict;
use sim_core::summary::{PropertyCounts, Summary};
use std::collections::BTreeMap;
use std::time::Instant;

/// The number of seeds after which the search stops if one of them failed. Because batches are complete, the report
/// does not depend on the number of threads.
const SOON: u64 = 20;

pub(super) struct Watching<'a> {
    pub store: &'a FailureStore<'a>,
    /// Whether the search goes on after a failure, so that an old bug cannot hide a new one.
    pub finds_all: bool,
    pub deadline: Option<Instant>,
}

impl Watch for Watching<'_> {
    fn seen(&self, run: &Run<'_>) {
        self.store.observe(run.case, run.outcome);
    }
    fn unconfirmed(&self, run: &Run<'_>) {
        self.store.save_unconfirmed(run.case, run.outcome);
    }
    fn goes_on(&self) -> bool {
        self.finds_all || !self.store.has_failures()
    }
    fn is_stopped(&self) -> bool {
        self.deadline.is_some_and(|deadline| Instant::now() >= deadline)
    }
    fn batch(&self) -> u64 {
        SOON
    }
}

/// After runs without a failure file: why the test fails anyway, which it does if the command would not exit with 0.
/// It warns of the promises that some runs leave open.
pub(super) fn why_test_fails(test: &str, summary: &Summary) -> Option<String> {
    let judgement = summary.judgement();
    if let Some(check) = judgement.with(State::Failed).next() {
        if check.source == Source::Regression {
            return Some(format!("a stored failure still fails: {}", check.why));
        }
        return Some(format!("expectation not met: {} ({})", check.name, check.why));
    }
    if let Some(check) = judgement.with(State::Undecided).next() {
        return Some(format!("`{}` is undecided: {}", check.name, check.why));
    }
    if judgement.verdict != Verdict::Holds {
        return Some(format!("NOT JUDGED: {}", reports::verdict::headline(summary)));
    }

    for check in judgement.with(State::Open) {
        note(&format!("warning: no run of `{test}` checked `{}`: {}", check.name, check.why));
    }

    // A promise holds as soon as one run has checked it, so say how many could not. The reason is that of the first.
    let mut unchecked: BTreeMap<(u64, &str), Vec<String>> = BTreeMap::new();
    for PropertyCounts { property, promised, held, not_judged, why_not, rule, .. } in
        &summary.properties
    {
        // One run is all that a `sometimes` asks for.
        let is_condition = rule.as_ref().is_some_and(|rule| rule.kind == RuleKind::Sometimes);
        if !is_condition && *promised && *held > 0 && *not_judged > 0 {
            unchecked.entry((*not_judged, why_not)).or_default().push(format!("`{property}`"));
        }
    }
    for ((runs, why), properties) in unchecked {
        let (properties, all) = (reports::words::join(&properties), summary.seeds.run);
        note(&format!(
            "note: {runs} of {all} runs of `{test}` were not judged on {properties}. In the first, {why}."
        ));
    }
    None
}
