//! Which nodes and clients are down or paused.

use sim_core::fault::{FaultId, FaultKind};
use sim_core::observe::FaultPhase;
use sim_core::{FaultStep, NodeId, Time, VecMap};

/// Tracks which nodes and clients are down or paused. Such a process cannot react, so a check must not expect it to.
///
/// ```
/// # use checkers::kit::Outages;
/// # use sim_core::{FaultStep, NodeId};
/// #[derive(Default)]
/// struct Heartbeats {
///     outages: Outages,
/// }
///
/// impl Heartbeats {
///     fn fault(&mut self, step: &FaultStep<'_>) {
///         self.outages.observe(step);
///     }
///     fn must_send(&self, node: NodeId) -> bool {
///         !self.outages.is_stopped(node)
///     }
/// }
/// # assert!(Heartbeats::default().must_send(NodeId(0)));
/// ```
#[derive(Clone, Debug, Default)]
pub struct Outages {
    /// The oldest first.
    open: Vec<Outage>,
    /// By process: when its last outage ended.
    ended: VecMap<NodeId, Time>,
}

#[derive(Clone, Debug)]
struct Outage {
    fault: FaultId,
    process: NodeId,
    since: Time,
    is_crash: bool,
}

impl Outages {
    /// Call this for every fault that starts or heals.
    pub fn observe(&mut self, step: &FaultStep<'_>) {
        let starts = step.phase == FaultPhase::Starts;
        let is_crash = step.kind.is_crash();

        // An outage ends when its fault heals, or when the process restarts.
        self.open.retain(|Outage { fault, process, .. }| {
            let restarts = starts && step.kind == FaultKind::Restart && step.hit.contains(process);
            let ends = restarts || step.phase == FaultPhase::Heals && *fault == step.id;
            self.ended.extend(ends.then_some((*process, step.at)));
            !ends
        });

        if starts && is_crash {
            // A crash ends a pause: the process runs again when it restarts.
            for outage in self.open.iter_mut().filter(|outage| step.hit.contains(&outage.process)) {
                (outage.fault, outage.is_crash) = (step.id, true);
            }
        }
        if starts && (is_crash || step.kind == FaultKind::Pause) {
            let outage = |&process| Outage { fault: step.id, process, since: step.at, is_crash };
            self.open.extend(step.hit.iter().map(outage));
        }
    }

    /// Since when a process is down or paused. None if it runs.
    pub fn since(&self, process: NodeId) -> Option<Time> {
        self.open.iter().find(|outage| outage.process == process).map(|outage| outage.since)
    }

    /// Whether a process is down or paused.
    pub fn is_stopped(&self, process: NodeId) -> bool {
        self.since(process).is_some()
    }

    /// Whether a process has crashed and not restarted.
    pub fn is_down(&self, process: NodeId) -> bool {
        self.open.iter().any(|outage| outage.process == process && outage.is_crash)
    }

    /// Whether a process is up, but paused.
    pub fn is_paused(&self, process: NodeId) -> bool {
        self.is_stopped(process) && !self.is_down(process)
    }

    /// Whether a process was down or paused at this time or later. This includes the instant at which it continues.
    pub fn was_stopped_since(&self, process: NodeId, time: Time) -> bool {
        self.is_stopped(process) || self.ended.get(&process).is_some_and(|ended| *ended >= time)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODE: NodeId = NodeId(1);

    fn observe(outages: &mut Outages, at: u64, nth: u32, kind: FaultKind, phase: FaultPhase) {
        let at = Time(at);
        let id = FaultId { fault: 1, nth };
        let hit = &[NODE];
        outages.observe(&FaultStep {
            at,
            number: 0,
            next_event: 0,
            id,
            kind,
            phase,
            hit,
            words: "",
        });
    }

    #[test]
    fn a_node_is_paused_until_all_its_pauses_have_healed() {
        let mut outages = Outages::default();
        observe(&mut outages, 1, 1, FaultKind::Pause, FaultPhase::Starts);
        observe(&mut outages, 2, 2, FaultKind::Pause, FaultPhase::Starts);
        assert_eq!((outages.since(NODE), outages.since(NodeId(0))), (Some(Time(1)), None));
        observe(&mut outages, 3, 1, FaultKind::Pause, FaultPhase::Heals);
        assert!(outages.is_paused(NODE) && !outages.is_down(NODE));
        observe(&mut outages, 4, 2, FaultKind::Pause, FaultPhase::Heals);
        assert!(outages.was_stopped_since(NODE, Time(4)));
        assert!(!outages.was_stopped_since(NODE, Time(5)));
    }

    #[test]
    fn a_crash_ends_a_pause() {
        let mut outages = Outages::default();
        observe(&mut outages, 1, 1, FaultKind::Pause, FaultPhase::Starts);
        observe(&mut outages, 2, 2, FaultKind::Crash, FaultPhase::Starts);
        assert_eq!((outages.since(NODE), outages.is_paused(NODE)), (Some(Time(1)), false));
        observe(&mut outages, 3, 2, FaultKind::Crash, FaultPhase::Heals);
        assert!(!outages.is_stopped(NODE));
    }

    #[test]
    fn a_restart_ends_a_crash() {
        let mut outages = Outages::default();
        observe(&mut outages, 1, 1, FaultKind::Crash, FaultPhase::Starts);
        assert!(outages.is_down(NODE) && !outages.is_paused(NODE));
        observe(&mut outages, 2, 2, FaultKind::Restart, FaultPhase::Starts);
        assert!(!outages.is_stopped(NODE));
    }
}
