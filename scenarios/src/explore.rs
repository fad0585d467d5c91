//! Tries every order of events of a scenario. The crate `explorer` finds the orders, and normal runs judge them.

mod setup;

pub use explorer;
pub use results::explored::{Bounds, Exploration, Stage};
pub use setup::Setup;

use crate::failure::Failure;
use crate::run::{Case, Extras, Runner};
use common::run::DETERMINISTIC;
use common::run::ordered::with_order;
use explorer::{Ended, Model, Search, Watch};
use rayon::prelude::*;
use sim_core::NodeId;
use sim_core::drive::order::Order;
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::words::join;
use std::collections::BTreeMap;

/// Called from time to time. Returns why the search must stop.
pub type Stops<'a> = &'a mut dyn FnMut(&Stage) -> Option<String>;

/// Runs orders in the normal world.
struct Judge<'a> {
    runner: &'a Runner<'a>,
    case: Case<'a>,
    wanted: Vec<String>,
}

impl Judge<'_> {
    fn run(&self, order: &Order) -> (Case<'_>, Outcome) {
        self.runner.name_nodes();
        let case =
            Case { options: with_order(&self.case.options, order.clone()), ..self.case.clone() };
        let outcome = self.runner.run_case(&case, Extras::default()).outcome;
        (case, outcome)
    }

    /// The earliest finding that ends the search.
    fn failure<'f>(&self, findings: &'f [Finding]) -> Option<&'f Finding> {
        let counts =
            |one: &&Finding| self.wanted.contains(&one.property) || one.property == DETERMINISTIC;
        let failed =
            findings.iter().filter(|one| matches!(one.verdict, Verdict::Broken | Verdict::Unknown));
        failed
            .filter(counts)
            .min_by_key(|one| (one.verdict != Verdict::Broken, one.step.unwrap_or(u64::MAX)))
    }
}

struct Watching<'a> {
    judge: &'a Judge<'a>,
    stops: Stops<'a>,
    orders: u64,
    /// Why a property was not judged so far. None after it has held.
    doubts: BTreeMap<String, Option<String>>,
}

impl Watch for Watching<'_> {
    fn judge(&mut self, orders: &[Order]) -> Option<usize> {
        let judge = self.judge;
        let all: Vec<_> = orders.par_iter().map(|order| judge.run(order).1.findings).collect();
        self.orders += orders.len() as u64;
        for one in all.iter().flatten() {
            if self.doubts.get(&one.property) != Some(&None) {
                self.doubts.insert(
                    one.property.clone(),
                    (one.verdict == Verdict::NotJudged).then(|| one.why.clone()),
                );
            }
        }
        all.iter().position(|findings| judge.failure(findings).is_some())
    }

    fn stops(&mut self, stage: &Stage) -> Option<String> {
        (self.stops)(stage)
    }
}

/// Searches within growing bounds, until a property fails. `text` is the scenario for the failure file.
pub fn explore(
    runner: &Runner<'_>,
    setup: Setup<'_>,
    text: &str,
    stops: Stops<'_>,
) -> (Exploration, Option<Failure>) {
    let mut result = started(runner, &setup);
    let Setup { case, model, handlers, bounds, wanted, .. } = setup;
    let judge = Judge { runner, case, wanted };
    let mut watch = Watching {
        judge: &judge,
        stops: &mut |stage| stops(stage),
        orders: 0,
        doubts: BTreeMap::new(),
    };
    let draws = model.draws;
    let mut search = Search::new(model, handlers);
    let ended = explorer::stages(bounds).into_iter().find_map(|bounds| {
        let (stage, ended) = search.stage(bounds, &mut watch);
        result.stages.push(stage);
        ended
    });
    result.omits_draws = search.has_drawn();
    if result.omits_draws {
        result
            .assumptions
            .push(format!("A step that draws random numbers was tried up to {draws} times."));
        result.assumptions.push(
            "Of thousands of possible results, only one of each kind was followed.".to_owned(),
        );
    }
    result.orders = watch.orders;
    for name in judge.wanted.iter().cloned() {
        match watch.doubts.remove(&name).unwrap_or(Some("it does not apply here".into())) {
            Some(why) => result.unchecked.push((name, why)),
            None if setup::facts_of(&name).is_some() => result.checked.push(name),
            None => result.sampled.push(name),
        }
    }
    let mut failure = None;
    match ended {
        None if result.checked.len() + result.sampled.len() > 1 || result.unchecked.is_empty() => {}
        None => result.verdict = Verdict::NotJudged,
        Some(Ended::Stopped(why)) => {
            (result.verdict, result.stopped) = (Verdict::Unknown, Some(why))
        }
        Some(Ended::Fails(order)) => {
            let (case, outcome) = judge.run(&order);
            match judge.failure(&outcome.findings) {
                Some(found) if found.verdict == Verdict::Broken => {
                    (result.verdict, result.violation) =
                        (Verdict::Broken, Some((found.property.clone(), found.why.clone())));
                    failure = Some(Failure::of(runner, &case, text, &outcome, found));
                }
                other => {
                    let why = other
                        .filter(|one| one.property != DETERMINISTIC)
                        .map(|one| one.why.clone());
                    (result.verdict, result.stopped) =
                        (Verdict::Unknown, why.or(Some(UNSTEADY.into())));
                }
            }
        }
    }
    (result, failure)
}

const UNSTEADY: &str = "the same events gave another result in a normal run; a node must depend only on its state, \
    and `Eq` must compare all of it";

fn started(runner: &Runner<'_>, setup: &Setup<'_>) -> Exploration {
    let mut result = Exploration::default();
    result.schema = "splitbrain.explore/1".into();
    (result.scenario, result.title) = (runner.name.clone(), runner.scenario.title.clone());
    (result.protocol, result.bugs) = (runner.entry().name().into(), runner.bugs());
    (result.nodes, result.bounds) = (setup.model.nodes, setup.bounds);
    (result.requests, result.unchecked) = (setup.requests.clone(), setup.unchecked.clone());
    let Model { has_streams, liars, judges_combinations, .. } = &setup.model;
    let scenario = runner.scenario;
    let has_faults =
        !scenario.faults.is_empty() || !scenario.messages.is_empty() || scenario.nemesis.is_some();
    let sentences = [
        (
            *has_streams,
            "Each link delivers in order and without duplicates, and only a crash loses messages."
                .to_owned(),
        ),
        (!has_streams, "Messages arrive in any order, or never.".to_owned()),
        (true, "The clock of a node moves only when one of its timers expires.".to_owned()),
        (true, "A mistake that needs a certain time on a clock can be missed.".to_owned()),
        (
            !liars.is_empty(),
            format!("Byzantine: {}.", join(&Vec::from_iter(liars.iter().map(NodeId::to_string)))),
        ),
        (
            *judges_combinations,
            "Own invariants see each combination of node states, along one order each.".to_owned(),
        ),
        (has_faults, "The bounds replace the faults of the scenario.".to_owned()),
        (!scenario.swarm.draws.is_empty(), "[swarm] is not used.".to_owned()),
    ];
    result.assumptions = sentences
        .into_iter()
        .filter_map(|(applies, sentence)| applies.then_some(sentence))
        .collect();
    result
}
