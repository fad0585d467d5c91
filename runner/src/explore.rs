//! Tries every order of events of a scenario. The crate `explorer` finds the orders, and normal runs judge them.

mod judge;
mod properties;
mod setup;
mod verdict;

pub use explorer;
pub use results::explored::{Bounds, Exploration, Shows, Stage, Witness};
pub use setup::Setup;

use crate::failure::Failure;
use crate::run::{Case, Runner};
use explorer::{Ended, Model, Scope, Search};
use judge::{ATTEMPTS, Found, Judge, Watching};
use sim_core::NodeId;
use sim_core::drive::order::Order;
use sim_core::outcome::Verdict;
use sim_core::words::join;

/// Called from time to time. Returns why the search must stop.
pub type Stops<'a> = &'a mut dyn FnMut(&Stage) -> Option<String>;

/// Searches within growing bounds, until a property fails. `text` is the scenario for the failure file.
pub fn explore(
    runner: &Runner<'_>,
    setup: Setup<'_>,
    text: &str,
    stops: Stops<'_>,
) -> (Exploration, Option<Failure>) {
    let (result, runs) = with_witnesses(runner, setup, text, stops);
    let failure = runs
        .into_iter()
        .next()
        .and_then(|(_, failure)| failure)
        .filter(|_| result.violation.is_some());
    (result, failure)
}

/// Explores a scenario. Also returns the run of each witness, and its failure if it shows one.
#[doc(hidden)]
pub fn with_witnesses<'a>(
    runner: &'a Runner<'a>,
    setup: Setup<'a>,
    text: &str,
    stops: Stops<'_>,
) -> (Exploration, Vec<(Case<'a>, Option<Failure>)>) {
    let mut result = started(runner, &setup);
    let Setup { case, model, handlers, bounds, scope, reach, properties, set_bounds, .. } = setup;
    let judge = Judge { runner, case, properties };

    // Search in stages with growing bounds, until one of them ends the search. `watch` runs and judges each order.
    let stops = &mut |stage: &Stage| stops(stage);
    let draws = model.draws;
    let mut watch = Watching::new(&judge, model.samples > 0, stops);
    let mut search = Search::within(scope, model, handlers);
    for stage_bounds in explorer::stages(bounds) {
        watch.bounds = stage_bounds;
        let (stage, ended) = search.stage(stage_bounds, &mut watch);
        watch.earlier += stage.states;
        result.stages.push(stage);

        if let Some(Ended::Stopped(why)) = &ended {
            result.stopped = Some(why.clone());
        }
        if ended.is_some() {
            break;
        }
    }

    // Record what the search has left out, and the bounds that it has never used.
    result.omits_draws = search.has_drawn();
    if result.omits_draws {
        result.assumptions.push(format!(
            "A step that uses random numbers was tried up to {draws} times. Where it had \
             thousands of possible results, only one of each kind was followed."
        ));
    }
    let idle =
        (0..Bounds::NAMES.len()).filter(|at| bounds.all()[*at] > 0 && !search.has_used()[*at]);
    result.idle_bounds = idle.map(|at| Bounds::NAMES[at].to_owned()).collect();

    // Copy the counts of the search, and judge what it has found.
    let found = watch.found;
    result.orders = found.orders;
    result.continued = found.continued;
    result.ran_out = found.ran_out;
    result.fails_beyond = found.fails_beyond.iter().cloned().collect();
    let runs = add_witnesses(&mut result, &judge, witnesses(&judge, &found, &reach), text);
    verdict::conclude(&mut result, &judge, &found, &reach, &set_bounds);
    (result, runs)
}

/// Adds the witnesses to the result. Runs each of them again, and returns its case and the failure that replays it.
fn add_witnesses<'a>(
    result: &mut Exploration,
    judge: &Judge<'a>,
    witnesses: Vec<(Witness, &Order)>,
    text: &str,
) -> Vec<(Case<'a>, Option<Failure>)> {
    let mut runs = Vec::new();
    for (witness, order) in witnesses {
        let (case, outcome) = judge.run(order);
        let finding =
            if witness.shows == Shows::Reached { None } else { outcome.finding(&witness.name) };
        let failure =
            finding.map(|finding| Failure::of(judge.runner, &case, text, &outcome, finding));
        runs.push((case, failure));
        result.witnesses.push(witness);
    }

    let violation = result.witnesses.first().filter(|witness| witness.shows == Shows::Violation);
    result.violation = violation.map(|witness| (witness.name.clone(), witness.why.clone()));
    if result.witnesses.iter().any(|witness| witness.is_dead_end) {
        let assumption = format!(
            "A state counts as a dead end if none of {ATTEMPTS} runs from it reaches the goal."
        );
        result.assumptions.push(assumption);
    }
    runs
}

/// Returns the orders that show a violation or a fact of `reach`. The most important one is first.
fn witnesses<'f>(
    judge: &Judge<'_>,
    found: &'f Found,
    reach: &[String],
) -> Vec<(Witness, &'f Order)> {
    let new_witness = |shows, name: &String, order: &Order, bounds: &Bounds| {
        let mut witness = Witness::default();
        witness.shows = shows;
        witness.name = name.clone();
        witness.bounds = *bounds;
        witness.events = order.events(judge.case.nodes);
        witness.is_dead_end = judge.is_dead_end(order, name);
        witness
    };

    // Sort the violations. Missed goals, whose orders continue as a normal run, come last, and short orders first.
    let mut broken = Vec::from_iter(
        found.worst.values().filter(|(finding, ..)| finding.verdict == Verdict::Broken),
    );
    let listed = &judge.runner.protocol().info().properties;
    broken.sort_by_key(|(finding, order, _)| {
        let is_missed_goal = order.continuation().is_some();
        let index = listed.iter().position(|name| *name == finding.property);
        (is_missed_goal, order.turns.len(), finding.step.unwrap_or(u64::MAX), index)
    });

    let mut all = Vec::new();
    for (finding, order, bounds) in broken {
        let shows = if judge.properties.expect.breaks.contains(&finding.property) {
            Shows::Expected
        } else if judge.counts(finding) {
            Shows::Violation
        } else {
            Shows::Unpromised
        };
        let mut witness = new_witness(shows, &finding.property, order, bounds);
        witness.why.clone_from(&finding.why());
        all.push((witness, order));
    }

    // Add the facts that were reached. The sort is stable, so each kind of witness keeps its order.
    for (index, (order, bounds)) in &found.reached {
        all.push((new_witness(Shows::Reached, &reach[*index], order, bounds), order));
    }
    all.sort_by_key(|(witness, _)| witness.shows);
    all
}

fn started(runner: &Runner<'_>, setup: &Setup<'_>) -> Exploration {
    let mut result = Exploration::default();
    result.schema = "splitbrain.explore/1".into();
    (result.scenario, result.title) = (runner.name.clone(), runner.scenario.title.clone());
    (result.protocol, result.bugs) = (runner.protocol().name().into(), runner.bugs());
    (result.nodes, result.bounds) = (setup.model.nodes, setup.bounds);
    (result.requests, result.unchecked) =
        (setup.requests.clone(), setup.properties.unchecked.clone());
    result.fewer_nodes =
        Some(smallest_cluster(runner.protocol())).filter(|nodes| *nodes < result.nodes);
    result.assumptions = assumptions(runner, setup);
    result
}

/// The smallest number of nodes that is worth a search.
#[doc(hidden)]
pub fn smallest_cluster(protocol: &dyn harness::DynProtocol) -> u32 {
    let nodes = Some(protocol.info().tolerating(1))
        .filter(|nodes| *nodes <= explorer::MAX.into())
        .unwrap_or(3);
    nodes.clamp(*protocol.info().sizes.start(), *protocol.info().sizes.end())
}

/// Returns the assumptions of a search, as sentences for its report. The first one is about the messages.
fn assumptions(runner: &Runner<'_>, setup: &Setup<'_>) -> Vec<String> {
    let Model { has_streams, byzantine_nodes, judges_combinations, .. } = &setup.model;
    let Scope { is_timely, stays_down, spared, .. } = &setup.scope;
    let scenario = runner.scenario;
    let has_faults =
        !scenario.faults.is_empty() || !scenario.messages.is_empty() || scenario.nemesis.is_some();
    let names = |nodes: &[NodeId]| join(&Vec::from_iter(nodes.iter().map(NodeId::to_string)));

    // Each sentence comes with the condition under which it applies.
    let sentences = [
        (
            *is_timely,
            "Every message arrives before the next timeout; `--set explore.timely=false` \
             removes this assumption.",
        ),
        (
            *has_streams,
            "Each link delivers in order and without duplicates, and only a crash loses messages.",
        ),
        (!has_streams && !is_timely, "Messages arrive in any order, or never."),
        (*is_timely, "Messages take no time, and all clocks agree."),
        (!is_timely, "The clock of a node moves only when one of its timers expires."),
        (true, "The search can miss a bug that depends on a particular clock value."),
        (*stays_down, "A node that crashes never restarts."),
        (!spared.is_empty(), &format!("These nodes never crash: {}.", names(spared))),
        (
            !byzantine_nodes.is_empty(),
            &format!("These nodes are Byzantine: {}.", names(byzantine_nodes)),
        ),
        (
            *judges_combinations,
            "The protocol's own invariants are checked on each combination of node states, but \
             along only one order of events each.",
        ),
        (has_faults, "The scenario's faults are not used; the bounds decide which faults occur."),
        (!scenario.swarm.draws.is_empty(), "[swarm] is not used."),
    ];

    sentences
        .into_iter()
        .filter(|(applies, _)| *applies)
        .map(|(_, sentence)| sentence.to_owned())
        .collect()
}
