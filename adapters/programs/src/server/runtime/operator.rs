//! The faults of daily operation: what each node has been ordered to do. Its supervisor carries that out.

use sim_core::fault::{Fault, FaultId};
use sim_core::observe::FaultPhase;
use sim_core::{FaultStep, NodeId, SpanRange};
use std::collections::VecDeque;

/// The time between SIGTERM and SIGKILL, as in Docker.
pub(crate) const GRACE: SpanRange = SpanRange::millis(10_000, 10_000);

/// None: that of the service.
pub(crate) type Grace = Option<SpanRange>;

#[derive(Default)]
pub(crate) struct Operator {
    stops: Vec<(FaultId, NodeId, Grace)>,
    /// Each has the name of the processes that it hits, unless it hits all.
    freezes: Vec<(FaultId, NodeId, Option<String>)>,
    actions: Vec<(NodeId, String)>,
    upgrades: Vec<Upgrade>,
}

/// The processes of a server that must be stopped.
#[derive(PartialEq, Eq)]
pub(crate) enum Frozen {
    All,
    Named(Vec<String>),
}

#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) enum Membership {
    #[default]
    Member,
    /// This action has begun, but has not succeeded. The cluster may have removed the node already.
    Leaving(String),
    Retired,
}

pub(crate) struct Upgrade {
    /// The nodes that are left. It is the turn of the first one.
    pub nodes: VecDeque<NodeId>,
    pub to: Option<String>,
    pub grace: Grace,
    /// How often that node had started when its turn began.
    pub starts: Option<u32>,
}

impl Operator {
    pub(crate) fn observe(&mut self, step: &FaultStep<'_>, fault: &Fault) {
        let is_start = step.phase == FaultPhase::Starts;
        // A crash ends what was done to the old processes.
        let lasts = |id, node| {
            id != step.id && !(is_start && step.kind.is_crash() && step.hit.contains(&node))
        };
        self.stops.retain(|(id, node, _)| lasts(*id, *node));
        self.freezes.retain(|(id, node, _)| lasts(*id, *node));
        let hit = step.hit.iter().copied();
        match fault {
            _ if !is_start => {}
            Fault::Stop { grace, .. } => self.stops.extend(hit.map(|node| (step.id, node, *grace))),
            Fault::Freeze { process, .. } => {
                self.freezes.extend(hit.map(|node| (step.id, node, process.clone())))
            }
            Fault::Command { run, .. } => self.actions.extend(hit.map(|node| (node, run.clone()))),
            Fault::Upgrade { to, grace, .. } => {
                let to = to.clone();
                let grace = *grace;
                self.upgrades.push(Upgrade { nodes: hit.collect(), to, grace, starts: None });
            }

            // The world, or another part of the machine, carries these out.
            Fault::Crash { .. }
            | Fault::Restart { .. }
            | Fault::Pause { .. }
            | Fault::SlowNode { .. }
            | Fault::Cut { .. }
            | Fault::Loss { .. }
            | Fault::Delay { .. }
            | Fault::Duplicate { .. }
            | Fault::Reorder { .. }
            | Fault::Corrupt { .. }
            | Fault::SlowDisk { .. }
            | Fault::FullDisk { .. }
            | Fault::LyingSync { .. }
            | Fault::BitRot { .. }
            | Fault::ClockJump { .. }
            | Fault::ClockDrift { .. }
            | Fault::Lie { .. }
            | Fault::BigMac { .. }
            | Fault::Twins { .. }
            | Fault::Hold { .. }
            | Fault::Kill { .. }
            | Fault::IoError { .. }
            | Fault::Damage { .. }
            | Fault::Timeout { .. }
            | Fault::RareChoice { .. }
            | Fault::Reset { .. }
            | Fault::HoldConnection { .. } => {}
        }
    }

    /// If the server of a node must be down: the time that it gets to exit.
    pub(crate) fn stop(&self, node: NodeId) -> Option<Grace> {
        self.stops.iter().find(|stop| stop.1 == node).map(|stop| stop.2)
    }

    pub(crate) fn frozen(&self, node: NodeId) -> Frozen {
        let mut names = Vec::new();
        for (.., process) in self.freezes.iter().filter(|freeze| freeze.1 == node) {
            let Some(name) = process else { return Frozen::All };
            names.push(name.clone());
        }
        Frozen::Named(names)
    }

    /// The faults that freeze the processes of a node that have this name.
    pub(crate) fn freezes_of(&self, node: NodeId, name: &str) -> Vec<FaultId> {
        let hits = |freeze: &&(_, NodeId, Option<String>)| {
            freeze.1 == node && freeze.2.as_deref() == Some(name)
        };
        self.freezes.iter().filter(hits).map(|freeze| freeze.0).collect()
    }

    pub(crate) fn next_action(&mut self, node: NodeId) -> Option<String> {
        Some(self.actions.remove(self.actions.iter().position(|action| action.0 == node)?).1)
    }

    /// The oldest upgrade that a node has not finished.
    pub(crate) fn upgrade(&mut self, node: NodeId) -> Option<&mut Upgrade> {
        self.upgrades.iter_mut().find(|upgrade| upgrade.nodes.contains(&node))
    }

    pub(crate) fn awaits_upgrade(&self, node: NodeId) -> bool {
        self.upgrades.iter().any(|upgrade| upgrade.nodes.contains(&node))
    }

    pub(crate) fn is_upgrading(&self) -> bool {
        self.upgrades.iter().any(|upgrade| !upgrade.nodes.is_empty())
    }
}
