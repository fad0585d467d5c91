//! The ports of all machines, and which machines have reached each other.

use native::{Port, Turn};
use sim_core::NodeId;
use sim_core::sorted::VecSet;

/// The most ports that were sought.
const MAX: usize = 1_000;

#[derive(Default)]
pub(crate) struct Ports {
    /// In the order in which they were first opened.
    pub opened: Vec<(NodeId, Port)>,
    /// Those that are open now on a shared localhost, and how often this list has changed.
    held: Vec<(NodeId, Port)>,
    pub changes: u64,
    /// Those that were sought at localhost.
    pub sought: Vec<(NodeId, Port)>,
    /// The machines that have sent any packet.
    pub senders: VecSet<NodeId>,
    /// The senders and receivers of data.
    pub links: VecSet<[NodeId; 2]>,
}

impl Ports {
    pub(crate) fn observe(&mut self, node: NodeId, turn: &Turn) {
        if let Some(ports) = &turn.held_ports {
            self.free(node);
            self.changes += 1;
            self.held.extend(ports.iter().map(|port| (node, *port)));
        }
        for port in &turn.opened_ports {
            if !self.opened.contains(&(node, *port)) {
                self.opened.push((node, *port));
            }
        }
        for port in &turn.sought_ports {
            if self.sought.len() < MAX && !self.sought.contains(&(node, *port)) {
                self.sought.push((node, *port));
            }
        }
    }

    pub(crate) fn free(&mut self, node: NodeId) {
        let rest = self.held_by_others(node);
        self.changes += u64::from(rest.len() < self.held.len());
        self.held = rest;
    }

    pub(crate) fn held_by_others(&self, node: NodeId) -> Vec<(NodeId, Port)> {
        self.held.iter().copied().filter(|(owner, _)| *owner != node).collect()
    }

    pub(crate) fn of(&self, node: NodeId) -> impl Iterator<Item = &Port> {
        self.opened.iter().filter(move |(owner, _)| *owner == node).map(|(_, port)| port)
    }

    pub(crate) fn owners(&self, port: &Port) -> Vec<NodeId> {
        self.opened
            .iter()
            .filter(|(_, own)| own.has_number_of(port))
            .map(|(owner, _)| *owner)
            .collect()
    }

    pub(crate) fn are_linked(&self, one: NodeId, other: NodeId) -> bool {
        self.links.contains(&[one, other]) || self.links.contains(&[other, one])
    }
}
