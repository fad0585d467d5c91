//! The states of the nodes at the end of a run, and just before its last fault ends.

use sim_core::fault::FaultPhase;
use sim_core::outcome::Outcome;
use sim_core::small::States;
use sim_core::trace::{Topic, Trace, TraceCause, TraceStep};
use sim_core::{NodeId, Time};

pub(super) fn of(trace: &Trace, outcome: &Outcome) -> Vec<States> {
    if !trace.is_showing() {
        return Vec::new();
    }
    let last = after(trace, trace.steps.len(), outcome.nodes, Time::ZERO + outcome.duration);
    let heals = |step: &&TraceStep| {
        matches!(step.cause, TraceCause::Fault { phase: FaultPhase::Heals, .. })
    };
    let before = trace.steps.iter().rfind(heals).map(|healing| {
        let until = trace.steps.partition_point(|step| step.at < healing.at);
        after(trace, until, outcome.nodes, healing.at)
    });
    before.filter(|before| before.nodes != last.nodes).into_iter().chain([last]).collect()
}

/// The states after this many steps.
fn after(trace: &Trace, steps: usize, nodes: u32, at: Time) -> States {
    let mut states = States::default();
    states.at = at;
    states.nodes = vec!["has not started".to_owned(); nodes as usize];

    let mut is_down = vec![false; nodes as usize];
    for step in &trace.steps[..steps] {
        if let TraceCause::Fault { kind, phase: FaultPhase::Starts, hit, .. } = &step.cause
            && kind.is_crash()
        {
            hit.iter().filter(|node| node.0 < nodes).for_each(|node| is_down[node.index()] = true);
        }

        let Some(node) = step.node.filter(|node| node.0 < nodes) else { continue };
        is_down[node.index()] &= step.cause != TraceCause::Boot;
        if let Some(state) = &step.state {
            states.nodes[node.index()].clone_from(state);
        }
    }

    for node in (0..nodes).map(NodeId).filter(|node| is_down[node.index()]) {
        let state = &mut states.nodes[node.index()];
        *state = match stored(trace, steps, node) {
            Some(records) => format!("is down; on its disk: {records}"),
            None => format!("is down; its state before the crash: {state}"),
        };
    }
    states
}

/// What a node has on its disk after this many steps. None if it has nothing there.
fn stored(trace: &Trace, steps: usize, node: NodeId) -> Option<String> {
    let disk = trace.details.disks.iter().rfind(|disk| disk.node == node && disk.index < steps)?;
    let older = disk.records.saturating_sub(disk.newest.len());

    let mut records = Vec::from_iter((older > 0).then(|| format!("{older} older")));
    for record in &disk.newest {
        records.push(
            trace.details.narration.phrase(Topic::Record, record).unwrap_or(record).to_owned(),
        );
    }
    (!records.is_empty()).then(|| records.join(", "))
}
