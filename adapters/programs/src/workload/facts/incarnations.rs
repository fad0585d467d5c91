//! When each node got input, and when it stopped.
//!
//! A node can stop between an action and the line about it. So each stop explains one missing line, but no more.

use sim_core::sorted::VecSet;
use sim_core::{NodeId, Time};

#[derive(Default)]
pub(crate) struct Incarnations {
    pub now: Time,
    /// The nodes that a fault other than one of the network has hit.
    pub disturbed: VecSet<NodeId>,
    nodes: Vec<Incarnation>,
    stops: Vec<Stop>,
}

#[derive(Clone, Copy, Default)]
struct Incarnation {
    /// Whether it has got input or stated a fact since its last stop.
    is_active: bool,
    last_input: Time,
    last_work: Option<Time>,
    has_heard_cluster: bool,
}

struct Stop {
    node: NodeId,
    at: Time,
    last_input: Time,
}

impl Incarnations {
    fn of(&mut self, node: NodeId) -> &mut Incarnation {
        if self.nodes.len() <= node.index() {
            self.nodes.resize(node.index() + 1, Incarnation::default());
        }
        &mut self.nodes[node.index()]
    }

    pub(crate) fn on_fact(&mut self, node: NodeId) {
        self.of(node).is_active = true;
    }

    pub(crate) fn on_input(&mut self, node: NodeId) {
        self.of(node).is_active = true;
        self.of(node).last_input = self.now;
    }

    /// A message from another node of the cluster.
    pub(crate) fn on_message(&mut self, node: NodeId) {
        self.on_input(node);
        self.of(node).has_heard_cluster = true;
    }

    /// A typed line, or a message from outside of the cluster.
    pub(crate) fn on_work(&mut self, node: NodeId) {
        self.on_input(node);
        self.of(node).last_work = Some(self.now);
    }

    pub(crate) fn on_stop(&mut self, node: NodeId) {
        let incarnation = self.of(node);
        if std::mem::take(&mut incarnation.is_active) {
            let last_input = incarnation.last_input;
            self.stops.push(Stop { node, at: self.now, last_input });
        }
    }

    pub(crate) fn last_work(&self, node: NodeId) -> Option<Time> {
        self.nodes.get(node.index())?.last_work
    }

    pub(crate) fn last_input(&self, node: NodeId) -> Time {
        self.nodes.get(node.index()).map_or(Time::ZERO, |incarnation| incarnation.last_input)
    }

    /// A coordinator gets requests from outside, and votes from the cluster. It can then decide without a message.
    pub(crate) fn may_coordinate(&self, node: NodeId) -> bool {
        self.last_work(node).is_some() && self.nodes[node.index()].has_heard_cluster
    }

    pub(crate) fn stops(&self, node: NodeId) -> usize {
        self.stops_since(node, Time::ZERO)
    }

    pub(crate) fn stops_since(&self, node: NodeId, since: Time) -> usize {
        self.stops.iter().filter(|stop| stop.node == node && stop.at >= since).count()
    }

    /// The stops that can have hidden the node's reaction to something that happened after this time.
    pub(crate) fn stops_after_input(&self, node: NodeId, since: Time) -> usize {
        self.stops.iter().filter(|stop| stop.node == node && stop.last_input > since).count()
    }
}
