//! The states of the nodes at the end of a run, and just before its last fault ends.

use sim_core::Time;
use sim_core::fault::FaultKind;
use sim_core::outcome::Outcome;
use sim_core::small::States;
use sim_core::trace::{Trace, TraceCause, TraceStep};

pub(super) fn of(trace: &Trace, outcome: &Outcome) -> Vec<States> {
    if !trace.is_showing() {
        return Vec::new();
    }
    let last = after(&trace.steps, outcome.nodes, Time::ZERO + outcome.lasted);
    let heals = |step: &&TraceStep| matches!(step.cause, TraceCause::Fault { phase: "heals", .. });
    let before = trace.steps.iter().rfind(heals).map(|healing| {
        let until = trace.steps.partition_point(|step| step.at < healing.at);
        after(&trace.steps[..until], outcome.nodes, healing.at)
    });
    before.filter(|before| before.nodes != last.nodes).into_iter().chain([last]).collect()
}

fn after(steps: &[TraceStep], nodes: u32, at: Time) -> States {
    let mut states = States::default();
    states.at = at;
    states.nodes = vec!["has not started".to_owned(); nodes as usize];

    let mut is_down = vec![false; nodes as usize];
    for step in steps {
        if let TraceCause::Fault { kind, phase: "strikes", hit, .. } = &step.cause
            && FaultKind::named(kind).is_some_and(FaultKind::is_crash)
        {
            hit.iter().filter(|node| node.0 < nodes).for_each(|node| is_down[node.index()] = true);
        }

        let Some(node) = step.node.filter(|node| node.0 < nodes) else { continue };
        is_down[node.index()] &= step.cause != TraceCause::Boot;
        if let Some(state) = &step.state {
            states.nodes[node.index()].clone_from(state);
        }
    }

    for (state, _) in states.nodes.iter_mut().zip(is_down).filter(|(_, is_down)| *is_down) {
        state.insert_str(0, "is down; its state before the crash: ");
    }
    states
}
