//! The faults of a run as an operator sees them: who is down, paused or cut off, and when the last fault ended.

use crate::fault::{Disturbs, FaultId, FaultKind};
use crate::observe::{FaultPhase, FaultStep, Partition};
use crate::process::NodeId;
use crate::time::Time;
use rustc_hash::{FxHashMap, FxHashSet};

#[derive(Clone, Debug, Default)]
pub(super) struct Faults {
    /// When the first fault started.
    pub first_start: Option<Time>,
    /// When the latest fault started.
    pub last_start: Option<Time>,
    /// When a fault last started or ended.
    pub last_change: Option<Time>,
    stopped: FxHashMap<NodeId, Stop>,
    stopped_clients: usize,
    cuts: Vec<Cut>,
    /// The faults that can keep a leader from working, with their starts and ends. A crash is forgotten when it ends.
    hindrances: Vec<(FaultId, Time, Option<Time>)>,
    /// All changes so far, with their times.
    history: Vec<(Time, Changes)>,
}

/// The faults at an earlier time.
pub(super) struct Past<'a> {
    stopped: FxHashSet<NodeId>,
    cuts: Vec<&'a Cut>,
    /// When each of them ended, or [`Time::NEVER`].
    pub ends: Vec<Time>,
}

impl Past<'_> {
    pub(crate) fn is_divided(&self) -> bool {
        !self.stopped.is_empty() || !self.cuts.is_empty()
    }

    pub(crate) fn reaches(&self, from: NodeId, to: NodeId) -> bool {
        !self.stopped.contains(&to) && !self.cuts.iter().any(|cut| cut.separates(from, to))
    }
}

/// Why a node or a client does not run.
#[derive(Clone, Debug)]
enum Stop {
    Crash(FaultId),
    Pauses(Vec<FaultId>),
}

#[derive(Clone, Debug)]
pub(super) struct Cut {
    id: FaultId,
    pub since: Time,
    sides: Vec<FxHashSet<NodeId>>,
    is_one_way: bool,
}

/// What a step of a fault has changed.
#[derive(Clone, Debug, Default)]
pub(super) struct Changes {
    /// The nodes and clients that ran until now.
    pub stopped: Vec<NodeId>,
    /// Those that run again.
    pub resumed: Vec<NodeId>,
    pub healed_cut: Option<Cut>,
}

impl Cut {
    /// Whether it blocks at least one direction between two nodes or clients.
    pub(crate) fn separates(&self, a: NodeId, b: NodeId) -> bool {
        let is_inside = |node| self.sides.iter().any(|side| side.contains(&node));
        let are_together = self.sides.iter().any(|side| side.contains(&a) && side.contains(&b));
        let has_sender = || self.sides[0].contains(&a) || self.sides[0].contains(&b);
        is_inside(a) && is_inside(b) && !are_together && (!self.is_one_way || has_sender())
    }
}

impl Faults {
    pub(crate) fn add_cut(&mut self, cut: &Partition<'_>) {
        let sides = cut.sides.iter().map(|side| side.iter().copied().collect()).collect();
        self.cuts.push(Cut { id: cut.id, since: cut.at, sides, is_one_way: cut.is_one_way });
    }

    /// Records a fault that starts or heals. None if the step changes nothing, such as the end of a crash whose nodes
    /// have been restarted before.
    pub(crate) fn note(&mut self, step: &FaultStep<'_>) -> Option<Changes> {
        self.note_hindrance(step);
        let changes = match step.phase {
            FaultPhase::NoEffect => return None,
            FaultPhase::Starts => self.start(step),
            FaultPhase::Heals => self.heal(step)?,
        };
        self.last_change = Some(step.at);
        let clients = |all: &[NodeId]| all.iter().filter(|node| node.is_client()).count();
        self.stopped_clients += clients(&changes.stopped);
        self.stopped_clients -= clients(&changes.resumed);
        self.history.push((step.at, changes.clone()));
        Some(changes)
    }

    pub(crate) fn at(&self, at: Time) -> Past<'_> {
        let (before, after) =
            self.history.split_at(self.history.partition_point(|entry| entry.0 <= at));
        let mut stopped = FxHashSet::default();
        for (_, changes) in before {
            stopped.extend(&changes.stopped);
            changes.resumed.iter().for_each(|node| _ = stopped.remove(node));
        }

        let healed = after.iter().filter_map(|entry| entry.1.healed_cut.as_ref());
        let cuts = healed.chain(&self.cuts).filter(|cut| cut.since <= at).collect();
        let started = self.hindrances.iter().filter(|(_, start, _)| *start <= at);
        let mut ends = Vec::from_iter(started.map(|(.., end)| end.unwrap_or(Time::NEVER)));
        ends.retain(|end| *end > at);
        let resumes = |changes: &Changes| changes.resumed.iter().any(|node| stopped.contains(node));
        ends.extend(after.iter().find(|entry| resumes(&entry.1)).map(|entry| entry.0));
        Past { stopped, cuts, ends }
    }

    fn note_hindrance(&mut self, step: &FaultStep<'_>) {
        let stops = step.kind.is_crash() || step.kind == FaultKind::Pause;
        let hits_nodes = !stops || step.hit.iter().any(|node| !node.is_client());
        let hinders = step.kind.lasts() && step.kind.disturbs() != Disturbs::Clock && hits_nodes;
        let index = || self.hindrances.iter().rposition(|(id, ..)| *id == step.id);
        match (step.phase, (step.phase == FaultPhase::Heals).then(index).flatten()) {
            (FaultPhase::Starts, _) if hinders => self.hindrances.push((step.id, step.at, None)),
            (_, Some(index)) if step.kind.is_crash() => _ = self.hindrances.remove(index),
            (_, Some(index)) => self.hindrances[index].2 = Some(step.at),
            _ => {}
        }
    }

    /// The first moment from this time on at which a fault could keep a leader from working.
    pub(crate) fn first_hindrance(&self, from: Time) -> Option<Time> {
        let first = self.hindrances.iter().find(|(.., end)| end.is_none_or(|end| end > from));
        first.map(|(_, start, _)| from.max(*start))
    }

    fn start(&mut self, step: &FaultStep<'_>) -> Changes {
        self.first_start.get_or_insert(step.at);
        self.last_start = Some(step.at);
        let mut changes = Changes::default();
        for &node in step.hit {
            let was_running = self.is_running(node);
            match step.kind {
                FaultKind::Restart => drop(self.stopped.remove(&node)),
                FaultKind::Pause | FaultKind::Freeze => {
                    let stop = self.stopped.entry(node).or_insert(Stop::Pauses(Vec::new()));
                    if let Stop::Pauses(pauses) = stop {
                        pauses.push(step.id);
                    }
                }
                kind if kind.is_crash() => drop(self.stopped.insert(node, Stop::Crash(step.id))),
                _ => break,
            }

            match (was_running, self.is_running(node)) {
                (true, false) => changes.stopped.push(node),
                (false, true) => changes.resumed.push(node),
                _ => {}
            }
        }
        changes
    }

    fn heal(&mut self, step: &FaultStep<'_>) -> Option<Changes> {
        let mut changes = Changes::default();
        if !step.kind.is_crash() && step.kind.counts_as() != FaultKind::Pause {
            let index = self.cuts.iter().position(|cut| cut.id == step.id);
            changes.healed_cut = index.map(|index| self.cuts.remove(index));
            return Some(changes);
        }

        // A crash or a pause ends only for the nodes that it still stops.
        let mut has_lasted = false;
        for node in step.hit {
            let is_over = match self.stopped.get_mut(node) {
                Some(Stop::Crash(id)) if *id == step.id => true,
                Some(Stop::Pauses(pauses)) if pauses.contains(&step.id) => {
                    pauses.retain(|id| *id != step.id);
                    pauses.is_empty()
                }
                _ => continue,
            };
            has_lasted = true;
            if is_over {
                self.stopped.remove(node);
                changes.resumed.push(*node);
            }
        }
        has_lasted.then_some(changes)
    }

    pub(crate) fn is_running(&self, node: NodeId) -> bool {
        self.stopped.is_empty() || !self.stopped.contains_key(&node)
    }

    pub(crate) fn all_clients_run(&self) -> bool {
        self.stopped_clients == 0
    }

    pub(crate) fn is_paused(&self, node: NodeId) -> bool {
        matches!(self.stopped.get(&node), Some(Stop::Pauses(_)))
    }

    pub(crate) fn cuts(&self) -> &[Cut] {
        &self.cuts
    }
}

/// Whether these cuts separate a node or a client from at least half of the servers.
pub(super) fn is_cut_off<'a>(
    node: NodeId,
    servers: &[NodeId],
    cuts: impl Iterator<Item = &'a Cut> + Clone,
) -> bool {
    let is_apart = |server: &&NodeId| cuts.clone().any(|cut| cut.separates(node, **server));
    cuts.clone().next().is_some() && 2 * servers.iter().filter(is_apart).count() >= servers.len()
}
