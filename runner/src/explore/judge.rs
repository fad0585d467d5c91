//! Runs the orders of a search in the normal world, and keeps the worst finding of each property.

use super::Stops;
use super::properties::Properties;
use crate::run::{Case, Extras, Runner, bugs};
use crate::summarize::counts;
use explorer::Watch;
use harness::Options;
use harness::run::DETERMINISTIC;
use rayon::prelude::*;
use results::explored::{Bounds, Stage};
use sim_core::Span;
use sim_core::drive::order::Order;
use sim_core::outcome::{Finding, Outcome, Verdict};
use std::collections::{BTreeMap, BTreeSet};

/// A state is a dead end if none of this many runs from it reaches the goal.
pub(super) const ATTEMPTS: u64 = 32;
/// After a missed goal, the search looks at this many more states. An invariant that fails shows the mistake better.
const FURTHER: u64 = 200_000;

/// The number of orders between two looks at the limits.
const CHUNK: usize = 64;

pub(super) struct Judge<'a> {
    pub runner: &'a Runner<'a>,
    pub case: Case<'a>,
    pub properties: Properties,
}

impl<'a> Judge<'a> {
    pub(crate) fn run(&self, order: &Order) -> (Case<'a>, Outcome) {
        self.runner.name_nodes();
        let case = Case { mode: harness::RunMode::Follow(order.clone()), ..self.case.clone() };
        let mut outcome = self.runner.run_case(&case, Extras::default(), &()).outcome;

        // The search notices a rule of a node only if it is false, and no fault excuses that.
        outcome.findings.retain(|it| it.rule.is_none() || it.verdict == Verdict::Broken);

        // A run does not know for which faults its order stands.
        for finding in outcome.findings.iter_mut().filter(|it| it.rule.is_none()) {
            finding.promised = finding.property == DETERMINISTIC
                || self.properties.promised.contains(&&*finding.property)
                    && (finding.promised || !self.is_goal(finding));
        }
        (case, outcome)
    }

    pub(crate) fn is_goal(&self, finding: &Finding) -> bool {
        self.properties.goals.contains(&&*finding.property)
    }

    pub(crate) fn counts(&self, finding: &Finding) -> bool {
        counts(finding, &self.properties.expect)
    }

    pub(crate) fn is_dead_end(&self, order: &Order, goal: &str) -> bool {
        let fails = |draws| {
            let mut order = order.clone();
            order.turns.last_mut().into_iter().for_each(|turn| turn.draws = draws);
            self.run(&order)
                .1
                .finding(goal)
                .is_some_and(|finding| finding.verdict == Verdict::Broken)
        };
        order.continuation().is_some() && (0..ATTEMPTS).into_par_iter().all(fails)
    }
}

/// What the orders have shown so far.
#[derive(Default)]
pub(super) struct Found {
    /// The worst finding of each property, with its first order and the bounds of that.
    pub worst: BTreeMap<String, (Finding, Order, Bounds)>,
    /// By the index in `reach`.
    pub reached: BTreeMap<usize, (Order, Bounds)>,
    /// The planted bugs that have not acted, each with the options without it.
    pub bugs_without_effect: Vec<(String, Options)>,
    /// See [`Exploration`](super::Exploration).
    pub orders: u64,
    pub continued: u64,
    pub ran_out: u64,
    pub fails_beyond: BTreeSet<String>,
}

pub(super) struct Watching<'a> {
    judge: &'a Judge<'a>,
    stops: Stops<'a>,
    pub found: Found,
    /// The bounds of this stage, and the states of all earlier ones.
    pub bounds: Bounds,
    pub earlier: u64,
    /// The number of states so far, and when a goal was missed.
    states: u64,
    missed_at: Option<u64>,
    /// The last report of the search, and why it must stop.
    stage: Stage,
    stopped: Option<String>,
}

impl<'a> Watching<'a> {
    /// Whether a bug acts is known only if the judge `sees_each_step`.
    pub(crate) fn new(judge: &'a Judge<'a>, sees_each_step: bool, stops: Stops<'a>) -> Self {
        let without_bug = |bug: String| {
            bugs::without(judge.runner.protocol(), &judge.case.options, &bug)
                .map(|options| (bug, options))
        };
        let bugs_without_effect = judge
            .runner
            .bugs()
            .into_iter()
            .filter(|_| sees_each_step)
            .filter_map(without_bug)
            .collect();
        let found = Found { bugs_without_effect, ..Found::default() };
        Watching {
            judge,
            stops,
            found,
            bounds: Bounds::default(),
            earlier: 0,
            states: 0,
            missed_at: None,
            stage: Stage::default(),
            stopped: None,
        }
    }

    /// Keeps a finding if it is the worst of its property so far. Returns whether it ends the search.
    fn add(&mut self, finding: Finding, order: &Order) -> bool {
        let judge = self.judge;
        let is_broken = finding.verdict == Verdict::Broken;
        let is_goal = judge.is_goal(&finding);
        // An order may continue as a normal run. A finding is "within" the order if it comes before that.
        let continues = order.continuation().is_some();
        let is_within = finding.at.is_some_and(|at| at < order.end(judge.case.nodes));

        // Judge goals only on orders that continue, and other properties only on orders that do not. But always count a
        // violation within the order, and a panic, after which no goal is reached.
        let is_panic = is_broken && (finding.property == "no-panic" || finding.rule.is_some());
        let is_fatal = is_panic || finding.property == DETERMINISTIC;
        let is_broken_within = is_broken && is_within;
        let applies = is_goal == continues || is_broken_within || is_fatal;
        if !applies {
            if is_broken && judge.counts(&finding) {
                self.found.fails_beyond.insert(finding.property);
            }
            return false;
        }

        let fails = (is_broken || finding.verdict == Verdict::Unknown) && judge.counts(&finding);
        self.keep_if_worst(finding, order, continues && is_within);

        // Go on for a while after a missed goal, because the search may still find a violation within an order.
        let is_missed_goal = fails && continues && !is_within;
        if is_missed_goal {
            self.missed_at.get_or_insert(self.states);
            return false;
        }
        fails
    }

    /// Stores a finding with its order, unless its property has one that is as bad.
    fn keep_if_worst(&mut self, finding: Finding, order: &Order, drops_continuation: bool) {
        let rank = |finding: &Finding| match finding.verdict {
            Verdict::NotJudged => (0, finding.promised),
            Verdict::Holds => (1, finding.promised),
            verdict => (2 + u8::from(finding.promised), verdict == Verdict::Broken),
        };
        let worst = self.found.worst.get(&finding.property);
        if worst.is_some_and(|(known, ..)| rank(known) >= rank(&finding)) {
            return;
        }

        let mut order = order.clone();
        if drops_continuation {
            order.turns.pop();
        }
        self.found.worst.insert(finding.property.clone(), (finding, order, self.bounds));
    }

    /// Counts the run of an order, and adds its findings. Returns whether one of them ends the search.
    fn add_run(&mut self, Examined { findings, acting, ran_out }: Examined, order: &Order) -> bool {
        self.found.bugs_without_effect.retain(|(bug, _)| !acting.contains(bug));
        self.found.orders += 1;
        if order.continuation().is_some() {
            self.found.continued += 1;
            self.found.ran_out += u64::from(ran_out);
        }

        let mut ends_search = false;
        for finding in findings {
            ends_search |= self.add(finding, order);
        }
        ends_search
    }
}

/// The result of the run of one order.
struct Examined {
    findings: Vec<Finding>,
    /// The planted bugs that have acted for the first time.
    acting: Vec<String>,
    /// Whether the run had a recovery time, and missed no goal.
    ran_out: bool,
}

impl Judge<'_> {
    /// Runs an order. `bugs_without_effect` are the bugs that have not acted yet, each with the options that lack it.
    fn examine(&self, order: &Order, bugs_without_effect: &[(String, Options)]) -> Examined {
        let (case, outcome) = self.run(order);
        let is_missed_goal =
            |finding: &Finding| finding.verdict == Verdict::Broken && self.is_goal(finding);
        let misses_goal = outcome.findings.iter().any(is_missed_goal);

        // A continuation is not a part of the search, so a bug counts there only if a goal is missed.
        let mut acting = Vec::new();
        if order.continuation().is_none() || misses_goal {
            for (bug, without_bug) in bugs_without_effect {
                if self.runner.is_same_with(without_bug.clone(), &case, &outcome, &()) != Some(true)
                {
                    acting.push(bug.clone());
                }
            }
        }

        let ran_out = outcome.recovery_time > Span::ZERO && !misses_goal;
        Examined { findings: outcome.findings, acting, ran_out }
    }
}

impl Watch for Watching<'_> {
    /// Runs these orders, chunk by chunk. Returns the index of the first one that ends the search.
    fn judge(&mut self, orders: &[Order]) -> Option<usize> {
        for (first, orders) in (0..).step_by(CHUNK).zip(orders.chunks(CHUNK)) {
            self.stopped = (self.stops)(&self.stage);
            if self.stopped.is_some() {
                break;
            }

            // Run the orders on all cores. After a missed goal, those that continue are skipped.
            let judge = self.judge;
            let bugs_without_effect = &self.found.bugs_without_effect;
            let has_missed = self.missed_at.is_some();
            let run = |order: &Order| {
                let is_skipped = has_missed && order.continuation().is_some();
                if is_skipped { None } else { Some(judge.examine(order, bugs_without_effect)) }
            };
            let results: Vec<Option<Examined>> = orders.par_iter().map(run).collect();

            // Add the results in their order, so that the search does not depend on the threads.
            for (index, (result, order)) in results.into_iter().zip(orders).enumerate() {
                let Some(examined) = result else { continue };
                let ends_search = self.add_run(examined, order);
                if ends_search {
                    return Some(first + index);
                }
            }
        }
        None
    }

    fn stops(&mut self, stage: &Stage) -> Option<String> {
        self.states = self.earlier + stage.states;
        let is_enough = self.missed_at.is_some_and(|states| self.states > states + FURTHER);
        self.stage = *stage;
        self.stopped.take().or_else(|| (self.stops)(stage)).or(is_enough.then(String::new))
    }

    fn reaches(&mut self, index: usize, order: Order) {
        self.found.reached.insert(index, (order, self.bounds));
    }
}
