//! What only a comparison needs: the periods between faults, the evidence for the cause of an outage, and the load of
//! the busiest node and link.

use super::faults::Faults;
use crate::context::Target;
use crate::fault::{FaultId, FaultKind};
use crate::observe::{FaultPhase, FaultStep};
use crate::process::NodeId;
use crate::requests::{Course, Period, Spent};
use crate::service::RequestId;
use crate::time::{Span, Time};
use rustc_hash::{FxHashMap, FxHashSet};
use std::ops::Range;

/// A shorter fsync explains no outage.
const SLOW_SYNC: Span = Span::millis(20);

#[derive(Clone, Debug, Default)]
pub(super) struct Recorder {
    /// The faults that last, each with the nodes that it has hit.
    active: Vec<(FaultId, FaultKind, Vec<NodeId>)>,
    ended: Vec<Period>,
    /// The current period. It has the totals at its start.
    current: Period,
    first_success: Option<Time>,
    /// The requests that have waited for the start-up.
    backlog: FxHashSet<RequestId>,

    /// When links lost a message, and whether it was to or from a client.
    pub losses: Vec<(Time, bool)>,
    /// When a node started an election, or asked whether it could win one.
    pub attempts: Vec<Time>,
    slow_syncs: Vec<(NodeId, Range<Time>)>,
    nodes: Vec<NodeLoad>,
    /// The bytes from a node to another one, or to all. Only a network with a bandwidth needs them.
    links: Option<FxHashMap<(NodeId, Option<NodeId>), u64>>,
}

#[derive(Clone, Copy, Debug, Default)]
struct NodeLoad {
    steps: u64,
    syncs_since: Option<Time>,
}

impl Recorder {
    pub(crate) fn new(has_bandwidth: bool) -> Recorder {
        Recorder { links: has_bandwidth.then(FxHashMap::default), ..Recorder::default() }
    }

    /// A node has handled an event, or else has ended an fsync.
    #[inline(never)]
    pub(crate) fn step(&mut self, node: NodeId, at: Time, has_synced: bool, syncs: bool) {
        if self.nodes.len() <= node.index() {
            self.nodes.resize(node.index() + 1, NodeLoad::default());
        }
        let load = &mut self.nodes[node.index()];
        load.steps += u64::from(!has_synced);

        // A further fsync can wait for this one, and then starts now.
        if has_synced
            && let Some(since) = load.syncs_since.take()
            && at - since >= SLOW_SYNC
        {
            self.slow_syncs.push((node, since..at));
        }
        if syncs {
            load.syncs_since.get_or_insert(at);
        }
    }

    /// `attempt` is the time, if the message starts an election.
    #[inline(never)]
    pub(crate) fn sends(&mut self, from: NodeId, to: Target, bytes: u32, attempt: Option<Time>) {
        self.attempts.extend(attempt);
        if let Some(links) = &mut self.links {
            let to = if let Target::One(to) = to { Some(to) } else { None };
            *links.entry((from, to)).or_default() += u64::from(bytes);
        }
    }

    pub(crate) fn asks(&mut self, id: RequestId) {
        if self.first_success.is_none() {
            self.backlog.insert(id);
        }
    }

    /// The costs count from the end of the start-up. The requests that have waited for it are served in batches, and
    /// would make a slow start look cheap.
    pub(crate) fn succeeds(&mut self, id: RequestId, at: Time, totals: Spent) {
        if self.ended.is_empty() && self.backlog.remove(&id) {
            self.current.spent = totals;
        }
        if self.first_success.is_none() {
            self.first_success = Some(at);
            self.current.spent = totals;
            self.nodes.iter_mut().for_each(|load| load.steps = 0);
            self.links.iter_mut().for_each(FxHashMap::clear);
        }
    }

    /// Starts a new period if a fault starts or ends. `faults` already know this step.
    pub(crate) fn fault(&mut self, step: &FaultStep<'_>, faults: &Faults, totals: Spent) {
        match step.phase {
            FaultPhase::Starts if step.kind.lasts() => {
                self.active.push((step.id, step.kind, step.hit.to_vec()))
            }
            FaultPhase::Heals => self.active.retain(|(id, ..)| *id != step.id),
            _ => {}
        }
        if step.kind.is_crash() {
            for node in step.hit.iter().filter(|node| !node.is_client()) {
                self.nodes
                    .get_mut(node.index())
                    .into_iter()
                    .for_each(|load| load.syncs_since = None);
            }
        }

        // A restart ends a crash too.
        self.active.retain(|(_, kind, hit)| {
            !kind.is_crash() || hit.iter().any(|node| !faults.is_running(*node))
        });

        let now = Vec::from_iter(self.active.iter().map(|(id, kind, _)| (id.fault, *kind)));
        if now != self.current.faults {
            self.end_period(Period { from: step.at, faults: now, spent: totals });
        }
    }

    fn end_period(&mut self, next: Period) {
        let now = next.spent;
        let mut period = std::mem::replace(&mut self.current, next);
        period.spent = Spent {
            successes: now.successes - period.spent.successes,
            messages: now.messages - period.spent.messages,
            bytes: now.bytes - period.spent.bytes,
            syncs: now.syncs - period.spent.syncs,
        };
        self.ended.push(period);
    }

    /// The kinds of the faults that were active at some moment of this time.
    pub(crate) fn kinds_during(&self, time: &Range<Time>) -> Vec<FaultKind> {
        let mut kinds = Vec::new();
        let earlier =
            self.ended.iter().chain([&self.current]).rev().filter(|period| period.from <= time.end);
        for period in earlier {
            for (_, kind) in &period.faults {
                kinds.extend((!kinds.contains(kind)).then_some(*kind));
            }
            if period.from <= time.start {
                break;
            }
        }
        kinds
    }

    /// Whether some node waited for slow fsyncs in at least half of this time.
    pub(crate) fn has_slow_syncs(&self, time: &Range<Time>) -> bool {
        let mut waited = vec![Span::ZERO; self.nodes.len()];
        let mut add = |node: usize, sync: Range<Time>| {
            waited[node] += sync.end.min(time.end).since(sync.start.max(time.start));
        };
        for (node, sync) in &self.slow_syncs {
            add(node.index(), sync.clone());
        }
        for (node, load) in self.nodes.iter().enumerate() {
            add(node, load.syncs_since.unwrap_or(Time::NEVER)..Time::NEVER);
        }
        waited.iter().any(|waited| *waited * 2 >= time.end - time.start)
    }

    pub(crate) fn finish(mut self, end: Time, totals: Spent) -> Course {
        self.end_period(Period { from: end, faults: Vec::new(), spent: totals });
        let mut course = Course { periods: self.ended, ..Course::default() };
        course.serving = end.since(self.first_success.unwrap_or(end));

        for (node, load) in (0..).map(NodeId).zip(&self.nodes) {
            if load.steps > course.busiest_node.1 {
                course.busiest_node = (node, load.steps);
            }
        }

        // A broadcast uses each link of its sender. The order of a hash map must not decide between equals.
        let links = self.links.unwrap_or_default();
        let on_link = |(&(from, to), bytes): (&(NodeId, Option<NodeId>), &u64)| {
            (bytes + to.and(links.get(&(from, None))).unwrap_or(&0), from)
        };
        if let Some((bytes, from)) = links.iter().map(on_link).max() {
            course.busiest_link = (from, bytes);
        }
        course
    }
}
