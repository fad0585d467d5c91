//! The state of each node at a moment of a trace: up or down, paused, leader or not.

use crate::counterexample::causal_past::facts;
use results::fault::{FaultKind, FaultPhase, Role};
use results::sorted::VecMap;
use results::trace::{TraceCause, TraceStep};
use results::{Fact, NodeId};

/// One node at a moment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Incarnation {
    pub(crate) is_down: bool,
    pub(crate) pauses: u32,
    pub(crate) role: Role,
    pub(crate) epoch: u64,
}

/// All nodes at a moment. A node without a step is assumed to be up.
#[derive(Clone, Debug, Default)]
pub(crate) struct Incarnations(VecMap<NodeId, Incarnation>);

impl Incarnations {
    pub(crate) fn of(&self, node: NodeId) -> Incarnation {
        self.0.get(&node).copied().unwrap_or_default()
    }

    /// Whether a node has taken a step or was hit by a fault.
    pub(crate) fn knows(&self, node: NodeId) -> bool {
        self.0.contains_key(&node)
    }

    /// Whether some node believes that it leads.
    pub(crate) fn has_leader(&self) -> bool {
        self.0.values().any(|incarnation| incarnation.role == Role::Leader)
    }

    /// The node that is down, if all others are up.
    pub(crate) fn only_one_down(&self) -> Option<NodeId> {
        let mut down =
            self.0.iter().filter(|(_, incarnation)| incarnation.is_down).map(|(node, _)| *node);
        down.next().filter(|_| down.next().is_none())
    }

    /// Applies a step.
    pub(crate) fn advance(&mut self, step: &TraceStep) {
        // A fault pauses, continues or crashes the nodes that it hits.
        if let TraceCause::Fault { kind, phase, hit, .. } = &step.cause {
            for node in hit {
                let incarnation = self.0.entry(*node).or_default();
                match (*phase, *kind) {
                    (FaultPhase::Starts, FaultKind::Pause) => incarnation.pauses += 1,
                    (FaultPhase::Heals, FaultKind::Pause) => {
                        incarnation.pauses = incarnation.pauses.saturating_sub(1)
                    }
                    (FaultPhase::Starts, kind) if kind.is_crash() => {
                        *incarnation = Incarnation { is_down: true, ..Incarnation::default() };
                    }
                    _ => {}
                }
            }
        }

        let Some(node) = step.node else { return };
        let incarnation = self.0.entry(node).or_default();
        // The restart of a client has no cause of its own.
        if step.cause == TraceCause::Boot || (node.is_client() && incarnation.is_down) {
            *incarnation = Incarnation::default();
        }

        // The last claim of a role counts.
        for fact in facts(step) {
            (incarnation.role, incarnation.epoch) = match fact {
                Fact::Leads { epoch } => (Role::Leader, *epoch),
                Fact::Campaigns { epoch } => (Role::Candidate, *epoch),
                Fact::Follows { epoch } => (Role::Follower, *epoch),
                _ => continue,
            };
        }
    }
}
