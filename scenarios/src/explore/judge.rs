//! Runs the orders of a search in the normal world, and keeps the worst finding of each property.

use super::Stops;
use super::properties::Properties;
use crate::run::{Case, Extras, Runner, bugs};
use crate::tally::counts;
use common::Options;
use common::run::DETERMINISTIC;
use common::run::ordered::with_order;
use explorer::Watch;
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
    pub fn run(&self, order: &Order) -> (Case<'a>, Outcome) {
        self.runner.name_nodes();
        let case =
            Case { options: with_order(&self.case.options, order.clone()), ..self.case.clone() };
        let mut outcome = self.runner.run_case(&case, Extras::default()).outcome;
        // A run does not know for which faults its order stands.
        for one in outcome.findings.iter_mut() {
            one.promised = one.property == DETERMINISTIC
                || self.properties.promised.contains(&&*one.property)
                    && (one.promised || !self.is_goal(one));
        }
        (case, outcome)
    }

    pub fn is_goal(&self, finding: &Finding) -> bool {
        self.properties.goals.contains(&&*finding.property)
    }

    pub fn counts(&self, finding: &Finding) -> bool {
        counts(finding, &self.properties.expect)
    }

    pub fn is_dead_end(&self, order: &Order, goal: &str) -> bool {
        let fails = |draws| {
            let mut order = order.clone();
            order.turns.last_mut().into_iter().for_each(|turn| turn.draws = draws);
            self.run(&order).1.finding(goal).is_some_and(|one| one.verdict == Verdict::Broken)
        };
        order.continuation().is_some() && (0..ATTEMPTS).into_par_iter().all(fails)
    }
}

/// What the orders have shown so far.
#[derive(Default)]
pub(super) struct Found {
    /// The worst finding of each property, with its first order and the bounds of that.
    pub worst: BTreeMap<String, (Finding, Order, Bounds)>,
    /// By the place in `reach`.
    pub reached: BTreeMap<usize, (Order, Bounds)>,
    /// The planted bugs that have not acted, each with the options without it.
    pub idle_bugs: Vec<(String, Options)>,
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
    pub fn new(judge: &'a Judge<'a>, sees_each_step: bool, stops: Stops<'a>) -> Self {
        let sound = |bug: String| {
            bugs::without(judge.runner.entry(), &judge.case.options, &bug).map(|it| (bug, it))
        };
        let idle_bugs =
            judge.runner.bugs().into_iter().filter(|_| sees_each_step).filter_map(sound).collect();
        let found = Found { idle_bugs, ..Found::default() };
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

    /// Returns whether this finding ends the search.
    fn add(&mut self, finding: Finding, order: &Order) -> bool {
        let judge = self.judge;
        let is_broken = finding.verdict == Verdict::Broken;
        let is_goal = judge.is_goal(&finding);
        let continues = order.continuation().is_some();
        let is_within = finding.at.is_some_and(|at| at < order.end(judge.case.nodes));
        // After a panic, no goal is reached.
        let is_fatal =
            is_broken && finding.property == "no-panic" || finding.property == DETERMINISTIC;
        if is_goal != continues && !(is_broken && is_within) && !is_fatal {
            self.found
                .fails_beyond
                .extend((is_broken && judge.counts(&finding)).then_some(finding.property));
            return false;
        }
        let fails = (is_broken || finding.verdict == Verdict::Unknown) && judge.counts(&finding);
        let rank = |one: &Finding| match one.verdict {
            Verdict::NotJudged => (0, one.promised),
            Verdict::Holds => (1, one.promised),
            verdict => (2 + u8::from(one.promised), verdict == Verdict::Broken),
        };
        if self
            .found
            .worst
            .get(&finding.property)
            .is_none_or(|known| rank(&known.0) < rank(&finding))
        {
            let mut order = order.clone();
            order.turns.pop_if(|_| continues && is_within);
            self.found.worst.insert(finding.property.clone(), (finding, order, self.bounds));
        }
        if fails && continues && !is_within {
            self.missed_at.get_or_insert(self.states);
            return false;
        }
        fails
    }
}

impl Watch for Watching<'_> {
    fn judge(&mut self, orders: &[Order]) -> Option<usize> {
        for (first, orders) in (0..).step_by(CHUNK).zip(orders.chunks(CHUNK)) {
            self.stopped = (self.stops)(&self.stage);
            if self.stopped.is_some() {
                break;
            }
            let judge = self.judge;
            let idle = &self.found.idle_bugs;
            let has_missed = self.missed_at.is_some();
            let run = |order: &Order| {
                let (case, outcome) =
                    (!has_missed || order.continuation().is_none()).then(|| judge.run(order))?;
                let misses = |one: &Finding| one.verdict == Verdict::Broken && judge.is_goal(one);
                let matters = order.continuation().is_none() || outcome.findings.iter().any(misses);
                let acts = |(_, sound): &&(String, Options)| {
                    matters
                        && judge.runner.is_same_with(sound.clone(), (&case, &outcome), &|| false)
                            != Some(true)
                };
                let acting = Vec::from_iter(idle.iter().filter(acts).map(|(bug, _)| bug.clone()));
                let ran_out = outcome.settle > Span::ZERO && !outcome.findings.iter().any(misses);
                Some((outcome.findings, acting, ran_out))
            };
            for (place, ran) in
                orders.par_iter().map(run).collect::<Vec<_>>().into_iter().enumerate()
            {
                let (Some((findings, acting, ran_out)), order) = (ran, &orders[place]) else {
                    continue;
                };
                self.found.idle_bugs.retain(|(bug, _)| !acting.contains(bug));
                self.found.orders += 1;
                if order.continuation().is_some() {
                    self.found.continued += 1;
                    self.found.ran_out += u64::from(ran_out);
                }
                if findings.into_iter().fold(false, |ends, one| self.add(one, order) | ends) {
                    return Some(first + place);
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

    fn reaches(&mut self, place: usize, order: Order) {
        self.found.reached.insert(place, (order, self.bounds));
    }
}
