//! Gives each message and each sync of a small run its cause. `docs/guides/exercises.md` has the rules.
//!
//! | module | contents |
//! |---|---|
//! | `links` | which step received each message, and which effects waited for a sync |
//! | `walk` | the cause of each step, message and sync |
//! | `operations` `elections` | what the walk learns about these |
//! | `totals` | the sums by cause, and the steps that diagrams show |
//! | `states` | the states of the nodes at the end |
//! | `choice` | which of many runs a report shows |

mod choice;
mod elections;
mod links;
mod operations;
mod states;
mod totals;
mod walk;

pub(crate) use choice::Candidates;

use crate::run::{Case, Runner};
use sim_core::ScriptedOperation;
use sim_core::fault::FaultKind;
use sim_core::outcome::{Outcome, Samples};
use sim_core::small::{MAX_STEPS, SmallRun};
use sim_core::trace::Trace;

const REQUEST_COSTS: [&str; 3] = ["request-messages", "request-syncs", "request-delays"];
const ELECTION_COSTS: [&str; 3] = ["election-messages", "election-syncs", "election-delays"];

const MAX_OPERATIONS: usize = 50;
const MAX_NODES: u32 = 40;
/// The limits of a run without written operations.
const MAX_FAULTS: usize = 10;
const MAX_ELECTIONS: u64 = 6;
const MAX_STEPS_OF_ELECTIONS: u64 = 20_000;
const STEPS_PER_NODE: u64 = 2_000;

/// Whether a run has a few written operations, or is about a few elections.
pub(crate) fn is_small(runner: &Runner<'_>, case: &Case<'_>, outcome: &Outcome) -> bool {
    let is_exact_order = case.mode.order().is_some();
    if runner.protocol().info().is_foreign
        || is_exact_order
        || case.nodes > MAX_NODES
        || outcome.steps > MAX_STEPS as u64
    {
        return false;
    }

    // A run with written operations is small if there are only a few.
    if !written(case).is_empty() {
        return written(case).len() <= MAX_OPERATIONS;
    }

    is_about_elections(runner, case, outcome)
        && (is_short(case, outcome) || expects_any(case, &ELECTION_COSTS))
}

/// Whether a run has elections and few faults, and either its clients do nothing else or it sets an election up.
fn is_about_elections(runner: &Runner<'_>, case: &Case<'_>, outcome: &Outcome) -> bool {
    let scenario = case.scenario.as_ref();
    let has_few_faults = scenario.nemesis.is_none() && case.plan.faults.len() <= MAX_FAULTS;
    let has_campaigns = outcome.counts.get("campaigns") > Some(&0);
    let only_elects = scenario.clients.random(scenario.operations.as_deref()).next().is_none()
        || runner.load() == Some("who-leads");
    let is_set_up = outcome.faults.counts.of(FaultKind::Timeout) > 0
        || runner.protocol().contract(&case.options).given_nodes.is_some();
    has_few_faults && has_campaigns && (only_elects || is_set_up)
}

/// Whether a run has few steps and few elections.
fn is_short(case: &Case<'_>, outcome: &Outcome) -> bool {
    let max_steps = MAX_STEPS_OF_ELECTIONS.max(STEPS_PER_NODE * u64::from(case.nodes));
    outcome.steps <= max_steps && outcome.counts.get("elections") <= Some(&MAX_ELECTIONS)
}

/// Whether an expectation needs the costs of requests or elections.
pub(crate) fn expects_costs(case: &Case<'_>) -> bool {
    expects_any(case, &REQUEST_COSTS) || expects_any(case, &ELECTION_COSTS)
}

fn expects_any(case: &Case<'_>, measures: &[&str]) -> bool {
    let expect = &case.scenario.expect;
    let limited = expect.each.iter().chain(&expect.all).map(|limit| &limit.measure);
    limited
        .chain(expect.between.iter().map(|comparison| &comparison.measure))
        .any(|name| measures.contains(&name.as_str()))
}

fn written<'a>(case: &'a Case<'_>) -> &'a [ScriptedOperation] {
    case.scenario.operations.as_deref().unwrap_or_default()
}

/// Adds the operations, elections and costs of a small run to its outcome, and what they caused to its trace.
/// Only a trace that shows states gives those of the nodes.
pub(crate) fn add(case: &Case<'_>, outcome: &mut Outcome, trace: &mut Trace) {
    let links = links::Links::of(trace, case.nodes);
    let walk = walk::Walk::through(trace, &links, written(case));
    let (mut run, sequence) = totals::of(walk);
    (run.seed, run.states) = (outcome.seed, states::of(trace, outcome));
    add_measures(&run, outcome);
    (outcome.details.small, trace.details.sequence) = (Some(run), Some(sequence));
}

fn add_measures(run: &SmallRun, outcome: &mut Outcome) {
    let called = || run.operations.iter().filter(|row| row.at.is_some());
    let later = || run.elections.iter().filter(|row| !row.is_start_up && row.won.is_some());
    let all: [(&str, Vec<u64>); 6] = [
        ("request-messages", called().map(|row| row.messages).collect()),
        ("request-syncs", called().map(|row| row.syncs).collect()),
        ("request-delays", called().filter_map(|row| row.delays).collect()),
        ("election-messages", later().map(|row| row.messages).collect()),
        ("election-syncs", later().map(|row| row.syncs).collect()),
        ("election-delays", later().map(|row| row.delays).collect()),
    ];
    for (name, values) in all {
        if !values.is_empty()
            && outcome.details.own_measures.iter().all(|own| own.measure.name != name)
        {
            outcome.samples.insert(name.to_owned(), Samples(values));
        }
    }
}

/// The id at the start of the text of a request or an answer, and the rest.
fn split_id(text: &str) -> (&str, &str) {
    text.split_once(' ').unwrap_or((text, ""))
}

/// Adds an item to a list that has each one once.
fn add_once<T: PartialEq>(list: &mut Vec<T>, item: T) {
    if !list.contains(&item) {
        list.push(item);
    }
}
