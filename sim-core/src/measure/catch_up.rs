//! How long a node that was down, paused or cut off needs to learn what it has missed: `catch-up`.

use super::faults::{Changes, Faults, is_cut_off};
use crate::VecMap;
use crate::outcome::{Outcome, Samples};
use crate::process::NodeId;
use crate::time::{Span, Time};

#[derive(Clone, Debug, Default)]
pub(super) struct CatchUp {
    /// The highest slot that any node has decided.
    pub decided: u64,
    /// By node: the highest slot that it has decided since it started.
    reached: Vec<u64>,
    returned: VecMap<NodeId, Lag>,
    samples: Vec<u64>,
}

/// A node that is catching up. Its stopwatch stands still while it is away again.
#[derive(Clone, Copy, Debug)]
struct Lag {
    /// The slot that it must reach.
    goal: u64,
    /// Its latest return. None while it is away.
    since: Option<Time>,
    /// The time that it has spent before that.
    spent: Span,
}

impl Lag {
    fn read(&self, now: Time) -> Span {
        self.spent + self.since.map_or(Span::ZERO, |since| now - since)
    }
}

impl CatchUp {
    fn reached_by(&mut self, node: NodeId) -> &mut u64 {
        if self.reached.len() <= node.index() {
            self.reached.resize(node.index() + 1, 0);
        }
        &mut self.reached[node.index()]
    }

    /// A node has decided or installed this slot.
    pub(crate) fn reach(&mut self, node: NodeId, slot: u64, at: Time) {
        let reached = self.reached_by(node);
        *reached = slot.max(*reached);
        if let Some(lag) = self.returned.get(&node).filter(|lag| slot >= lag.goal) {
            self.samples.push(lag.read(at).0);
            self.returned.remove(&node);
        }
    }

    /// After a crash, a node has only what it claims again.
    pub(crate) fn crashes(&mut self, node: NodeId) {
        *self.reached_by(node) = 0;
    }

    /// Updates the lag of the nodes after a fault has started or ended.
    pub(crate) fn on_faults(
        &mut self,
        (faults, changes): (&Faults, &Changes),
        (servers, leader): (&[NodeId], Option<NodeId>),
        (hit, at): (&[NodeId], Time),
    ) {
        let is_present =
            |node| faults.is_running(node) && !is_cut_off(node, servers, faults.cuts().iter());

        // Stop the stopwatch of a node that is away again, and continue it once the node is up and connected.
        for (node, lag) in &mut self.returned {
            match (is_present(*node), lag.since) {
                (true, None) => {
                    lag.since = Some(at);
                    lag.goal = self.decided;
                }
                (false, Some(_)) => {
                    lag.spent = lag.read(at);
                    lag.since = None;
                }
                _ => {}
            }
        }

        // Find the nodes that are back: they have resumed, or a cut has healed that kept them from the leader or from
        // the cluster.
        let mut back = changes.resumed.clone();
        if let Some(healed) = &changes.healed_cut {
            for &node in hit {
                let lacked_leader = leader.is_some_and(|leader| healed.separates(node, leader));
                let earlier_cuts = faults.cuts().iter().chain([healed]);
                if lacked_leader || is_cut_off(node, servers, earlier_cuts) {
                    back.push(node);
                }
            }
        }

        // Start a stopwatch for each of these nodes that has missed a decision.
        for node in back.into_iter().filter(|node| !node.is_client() && is_present(*node)) {
            if *self.reached_by(node) < self.decided {
                self.returned.entry(node).or_insert(Lag {
                    goal: self.decided,
                    since: Some(at),
                    spent: Span::ZERO,
                });
            }
        }
    }

    pub(crate) fn keep_only(&mut self, nodes: &[NodeId]) {
        self.returned.retain(|node, lag| nodes.contains(node) || lag.since.is_none());
    }

    pub(crate) fn finish(self, end: Time, outcome: &mut Outcome) {
        outcome.samples.insert("catch-up".to_owned(), Samples(self.samples));
        for lag in self.returned.values().filter(|lag| lag.since.is_some()) {
            outcome.add_open_wait("catch-up", lag.read(end));
        }
        let away = self.returned.values().filter(|lag| lag.since.is_none());
        outcome.details.abandoned.push(("catch-up", away.map(|lag| lag.spent.0).collect()));
    }
}
