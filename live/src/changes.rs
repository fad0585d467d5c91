//! What the user did to the cluster, as lines of the scenario.
//!
//! The run before an act must not change. So each fault has an id of its own, which determines its random numbers, and
//! names nodes instead of roles. Requests come from a client of the user's own, after all others.

use scenarios::format::{FaultLine, LineLasts, Scenario, What};
use serde::Deserialize;
use sim_core::fault::{
    About, DiskLoss, Disturbance, Fault, FaultId, Lie, Links, Sides, Target, Trouble,
};
use sim_core::{Chance, NodeId, ScriptedOperation, Span, SpanRange, Time};

/// Something that the user did.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Act {
    /// From 1. No other act of the session has it, not even one that was taken back.
    id: u32,
    /// In nanoseconds; for a message, when it was sent.
    at: u64,
    /// When the user ended it.
    until: Option<u64>,
    #[serde(flatten)]
    action: Action,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(tag = "verb", rename_all = "kebab-case")]
enum Action {
    Crash {
        nodes: Vec<NodeId>,
    },
    /// Crash and lose the disk.
    Wipe {
        nodes: Vec<NodeId>,
    },
    /// End a crash of the scenario early.
    Restart {
        nodes: Vec<NodeId>,
    },
    Pause {
        nodes: Vec<NodeId>,
    },
    /// Become Byzantine for ever, in one of the protocol's ways or in any of them.
    Lie {
        nodes: Vec<NodeId>,
        how: Option<String>,
    },
    Cut {
        sides: [Vec<NodeId>; 2],
    },
    /// Messages between the sides take longer.
    Slow {
        sides: [Vec<NodeId>; 2],
        by: Span,
    },
    Lose(Single),
    Delay {
        #[serde(flatten)]
        message: Single,
        by: Span,
    },
    Repeat {
        #[serde(flatten)]
        message: Single,
        by: Span,
    },
    Ask {
        request: String,
    },
}

/// A single message.
#[derive(Clone, Copy, Debug, Deserialize)]
struct Single {
    from: NodeId,
    to: NodeId,
    /// Its place among all messages of this link from `at` on, from 1.
    nth: u32,
}

/// Leaves out some faults of a scenario, and adds what the user did. Returns the highest id of the scenario's own
/// faults: the user's have higher ones.
pub(crate) fn apply(scenario: &mut Scenario, without: &[String], acts: &[Act]) -> u32 {
    let last = scenario.faults.iter().map(|line| line.id).max().unwrap_or(0);
    let is_left_out = |line: &FaultLine| {
        let id = FaultId { fault: line.id, nth: line.nth }.to_string();
        without.contains(&id)
    };
    scenario.faults.retain(|line| !is_left_out(line));

    // Each act becomes a fault, a disturbed message or a request.
    let own_client = scenario.clients.count;
    let mut asks = Vec::new();
    for Act { id, at, until, action } in acts {
        let id = last.saturating_add(*id);
        let at = Time(*at);
        // A restart happens at one moment, so it has no end.
        let until = if matches!(action, Action::Restart { .. }) { None } else { until.map(Time) };
        let mut fault = |fault| scenario.faults.push(line(id, at, until, fault));
        let message = |message: &Single, what| {
            let Single { from, to, nth } = *message;
            Disturbance { from, to, at, nth, what }
        };

        match action {
            // These acts are faults of nodes and links.
            Action::Crash { nodes } => fault(crash(nodes, DiskLoss::default())),
            Action::Wipe { nodes } => fault(crash(nodes, DiskLoss::Wiped)),
            Action::Restart { nodes } => fault(Fault::Restart { nodes: targets(nodes) }),
            Action::Pause { nodes } => fault(Fault::Pause { nodes: targets(nodes) }),
            Action::Lie { nodes, how } => {
                let line = line(id, at, None, lie(nodes, how.clone()));
                scenario.faults.push(FaultLine { lasts: LineLasts::Forever, ..line });
            }
            Action::Cut { sides } => fault(Fault::Cut { sides: groups(sides) }),
            Action::Slow { sides, by } => fault(Fault::Delay {
                of: Links::Between(groups(sides)).into(),
                by: SpanRange::exactly(*by),
            }),

            // These disturb a single message.
            Action::Lose(single) => scenario.messages.push(message(single, Trouble::Lost)),
            Action::Delay { message: single, by } => {
                scenario.messages.push(message(single, Trouble::Late(*by)));
            }
            Action::Repeat { message: single, by } => {
                scenario.messages.push(message(single, Trouble::Again(*by)));
            }

            Action::Ask { request } => {
                asks.push(ScriptedOperation {
                    at,
                    client: own_client,
                    op: request.clone(),
                    draws: None,
                });
            }
        }
    }

    // Add the user's client. If the scenario has no written operations, its other clients keep their random ones.
    if !asks.is_empty() {
        let clients = &mut scenario.clients;
        clients.count = own_client + 1;
        clients.guests += 1;
        clients.others_random |= scenario.operations.is_none();
        scenario.operations.get_or_insert_default().append(&mut asks);
    }
    last
}

fn line(id: u32, at: Time, until: Option<Time>, fault: Fault) -> FaultLine {
    let lasts = until.map(|until| SpanRange::exactly((until - at).max(Span(1))));
    FaultLine {
        id,
        nth: 1,
        at: SpanRange::exactly(Span(at.0)),
        on: None,
        what: What::Fixed(fault),
        lasts: lasts.map_or(LineLasts::UntilHealed, LineLasts::For),
        repeat: None,
        name: None,
    }
}

fn crash(nodes: &[NodeId], disk: DiskLoss) -> Fault {
    Fault::Crash { nodes: targets(nodes), disk }
}

fn lie(nodes: &[NodeId], how: Option<String>) -> Fault {
    let about = About { rate: Chance::ALWAYS, ..About::default() };
    Fault::Lie { nodes: targets(nodes), lie: Lie::Forge(how), about }
}

fn targets(nodes: &[NodeId]) -> Vec<Target> {
    nodes.iter().copied().map(Target::Node).collect()
}

fn groups(sides: &[Vec<NodeId>; 2]) -> Sides {
    Sides { groups: sides.iter().map(|side| targets(side)).collect(), one_way: false }
}
