//! When the events happen for which the captions of a lesson wait.

use scenarios::format::Scenario;
use serde::{Deserialize, Serialize};
use sim_core::fault::{FaultId, FaultPhase};
use sim_core::outcome::{Finding, Outcome, Verdict};
use sim_core::trace::{Trace, TraceCause, TraceEffect, TraceStep};
use sim_core::{Fact, NodeId, Time, VecSet};

/// A text, and the event at which it appears.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Waiting {
    on: On,
    text: String,
}

/// The event for which a caption waits. Exactly one of `event`, `shows`, `fault`, `healed` and `breaks` is set.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct On {
    /// An event, as in the `on` of a fault; or `returns`, the end of an operation of a client.
    event: Option<String>,
    /// The status of a node starts to contain this text: `n2: suspect`.
    shows: Option<String>,
    /// The node that reports the event, or the name (`as`) of the fault that hit it.
    by: Option<String>,
    /// The second, third, … such event since the caption before.
    #[serde(default = "first")]
    nth: usize,
    /// The start of the fault with this id.
    fault: Option<u32>,
    /// The end of the fault with this id.
    healed: Option<u32>,
    /// The violation of this property.
    breaks: Option<String>,
}

fn first() -> usize {
    1
}

/// A caption in a run.
#[derive(Debug, Serialize)]
pub(crate) struct Caption<'a> {
    /// When it appears, in nanoseconds; none if its event does not happen.
    pub at: Option<u64>,
    text: &'a str,
    /// The kind of message that it is about.
    message: Option<&'a str>,
}

/// The captions of a run. Each one waits for the first matching event after the event of the caption before it.
pub(crate) fn of<'a>(
    waiting: &'a [Waiting],
    scenario: &Scenario,
    trace: &Trace,
    outcome: &Outcome,
) -> Vec<Caption<'a>> {
    let mut next = Some(0);
    let mut caption = |Waiting { on, text }: &'a Waiting| {
        let index = next.and_then(|from| find(on, from, scenario, trace, outcome));
        next = index.map(|index| index + 1);
        // The page shows times in microseconds, and what happened must be over.
        let at = index.map(|index| trace.steps[index].at.0.div_ceil(1000) * 1000);
        let message = on.event.as_deref().and_then(|event| Some(event.split_once(' ')?.1));
        Caption { at, text, message }
    };
    waiting.iter().map(&mut caption).collect()
}

/// Returns the index of the step in which an event happens, from the step at `from` on.
fn find(
    on: &On,
    from: usize,
    scenario: &Scenario,
    trace: &Trace,
    outcome: &Outcome,
) -> Option<usize> {
    if let Some(property) = &on.breaks {
        return find_violation(property, trace, outcome).filter(|index| *index >= from);
    }

    // Any other event counts only at the nodes that `by` names, or at all nodes without it.
    let watched = on.by.as_ref().map(|name| nodes(name, scenario, trace));
    let is_watched = |index: usize| {
        let node = trace.steps[index].node;
        let is_named = |nodes: &Vec<NodeId>| node.is_some_and(|node| nodes.contains(&node));
        index >= from && watched.as_ref().is_none_or(is_named)
    };
    match &on.shows {
        Some(text) => find_status(text, on.nth, trace, &is_watched),
        None => find_event(on, from, trace, &is_watched),
    }
}

/// The index of the step that violates a property.
fn find_violation(property: &str, trace: &Trace, outcome: &Outcome) -> Option<usize> {
    let is_broken =
        |finding: &&Finding| finding.property == property && finding.verdict == Verdict::Broken;
    let number = outcome.findings.iter().find(is_broken)?.step?;
    trace.steps.iter().position(|step| step.number == number)
}

/// The index of the step in which a watched node starts to show a text in its status, for the `nth` time.
fn find_status(
    text: &str,
    nth: usize,
    trace: &Trace,
    is_watched: &dyn Fn(usize) -> bool,
) -> Option<usize> {
    // Remove each moment when it is first met, because a node can take several steps at one time.
    let mut starts = starts_of_showing(text, trace);
    let mut seen = 0;
    for (index, step) in trace.steps.iter().enumerate() {
        if starts.remove(&(step.at, step.node)) && is_watched(index) {
            seen += 1;
            if seen >= nth {
                return Some(index);
            }
        }
    }
    None
}

/// The index of the step in which an event has happened often enough at the watched nodes.
fn find_event(
    on: &On,
    from: usize,
    trace: &Trace,
    is_watched: &dyn Fn(usize) -> bool,
) -> Option<usize> {
    let mut seen = 0;
    for (index, step) in trace.steps.iter().enumerate().skip(from) {
        if is_watched(index) {
            seen += count(on, step);
        }
        if seen >= on.nth {
            return Some(index);
        }
    }
    None
}

/// The times and the nodes at which this text appears in a status.
fn starts_of_showing(text: &str, trace: &Trace) -> VecSet<(Time, Option<NodeId>)> {
    let mut showing = VecSet::new();
    let mut starts = VecSet::new();
    for change in trace.statuses() {
        if !change.status.to_string().contains(text) {
            showing.remove(&change.node);
        } else if showing.insert(change.node) {
            starts.insert((change.at, Some(change.node)));
        }
    }
    starts
}

/// How often an event happens in a step.
fn count(on: &On, step: &TraceStep) -> usize {
    if let TraceCause::Fault { id, phase, .. } = &step.cause {
        let is = |wanted: Option<u32>, wanted_phase| {
            wanted.is_some_and(|wanted| *id == wanted.to_string()) && *phase == wanted_phase
        };
        return usize::from(is(on.fault, FaultPhase::Starts) || is(on.healed, FaultPhase::Heals));
    }

    let Some(event) = &on.event else { return 0 };
    let among =
        |test: &dyn Fn(&TraceEffect) -> bool| step.effects.iter().filter(|e| test(e)).count();
    match (event.split_once(' '), &step.cause) {
        // An event of two words receives or sends a kind of message.
        (Some(("receives", name)), cause) => {
            usize::from(matches!(cause, TraceCause::Message { kind, .. } if *kind == name))
        }
        (Some((_, name)), _) => {
            among(&|e| matches!(e, TraceEffect::Send { kind, .. } if *kind == name))
        }

        // An event of one word is a start, a result, a sync, or else the name of a fact.
        (None, cause) if event == "boots" => usize::from(*cause == TraceCause::Boot),
        (None, _) if event == "returns" => among(&|e| matches!(e, TraceEffect::Return { .. })),
        (None, _) if event == "syncs" => among(&|e| *e == TraceEffect::Sync),
        (None, _) => among(
            &|e| matches!(e, TraceEffect::Claim { fact } if Fact::EVENTS[fact.event()] == event),
        ),
    }
}

/// The node with this name, or those that the fault with this name hit.
fn nodes(name: &str, scenario: &Scenario, trace: &Trace) -> Vec<NodeId> {
    let line = scenario.faults.iter().find(|line| line.name.as_deref() == Some(name));
    let id = line.map(|line| FaultId { fault: line.id, nth: line.nth }.to_string());
    let hit = trace.steps.iter().find_map(|step| match &step.cause {
        TraceCause::Fault { id: other, phase: FaultPhase::Starts, hit, .. }
            if Some(other) == id.as_ref() =>
        {
            Some(hit)
        }
        _ => None,
    });
    let own =
        || trace.steps.iter().filter_map(|step| step.node).find(|node| node.to_string() == name);
    hit.cloned().unwrap_or_else(|| own().into_iter().collect())
}
