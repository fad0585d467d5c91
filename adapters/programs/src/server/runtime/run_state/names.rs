//! Finds the node that a log line names as its leader.

use super::RunState;
use crate::workload::facts::{Baseline, include};
use sim_core::NodeId;
use sim_core::sorted::VecMap;

/// A program with random ids has a new name after each restart.
const MOST_NAMES: usize = 200;

#[derive(Default)]
pub struct Names {
    /// Each name whose node is known.
    pub known: Vec<(NodeId, String)>,
    /// The nodes whose lines have matched `leads`.
    leaders: Vec<NodeId>,
    /// The last name that each node has followed, and the node that this name was taken for.
    followed: VecMap<NodeId, Option<NodeId>>,
}

impl Names {
    pub fn see(&mut self, node: NodeId, name: &str) {
        let is_new = self.known.iter().all(|known| known.0 != node || known.1 != name);
        if is_new && self.known.len() < MOST_NAMES {
            self.known.push((node, name.to_owned()));
        }
    }

    pub fn see_leader(&mut self, node: NodeId) {
        include(&mut self.leaders, node);
        self.followed.remove(&node);
    }

    /// Whether the followers of a run without faults show that the arguments of the commands are not the names of the
    /// nodes. For example, the command `node 0` may print "node 1". Their leader is then no node, or one that never led.
    pub fn contradict_arguments(&self) -> bool {
        let is_leader = |node: NodeId| self.leaders.is_empty() || self.leaders.contains(&node);
        let mut followed = self.followed.values();
        !self.followed.is_empty() && !followed.any(|leader| leader.is_some_and(is_leader))
    }
}

/// The port in a name such as `7002`, `localhost:7002` or `http://localhost:7002/`.
fn port_in(name: &str) -> Option<u16> {
    name.trim_end_matches('/').rsplit(':').next()?.parse().ok()
}

impl RunState {
    /// Returns the node that a follower calls by this name, if that is known.
    pub fn resolve_leader(
        &mut self,
        follower: NodeId,
        name: &str,
        baseline: &Baseline,
    ) -> Option<NodeId> {
        let leader = self.node_called(name, baseline);
        self.evidence.names.followed.insert(follower, leader);
        if let Some(leader) = leader {
            self.evidence.names.see(leader, name);
        }
        leader
    }

    /// The names that the nodes have used for their leaders, without those that only a wrong guess has assigned.
    pub(super) fn reliable_names(&self) -> Vec<(NodeId, String)> {
        let names = &self.evidence.names;
        let mut known = names.known.clone();
        known.retain(|(node, _)| !names.contradict_arguments() || names.leaders.contains(node));
        known
    }

    fn node_called(&self, name: &str, baseline: &Baseline) -> Option<NodeId> {
        let settings = &self.settings;
        let only = |fits: &dyn Fn(NodeId) -> bool| {
            let mut found = self.all_nodes().filter(|node| fits(*node));
            found.next().filter(|_| found.next().is_none())
        };
        if !settings.ids.is_empty() {
            return only(&|node| settings.ids[node.index()] == name);
        }

        let is_own_name = |node: NodeId| self.nodes[node.index()].name.as_deref() == Some(name);
        let is_port =
            |node| self.ports.of(node).any(|own| Some(own.address.port()) == port_in(name));
        // The arguments can also list the peers, so a name counts only if one node has it.
        let is_argument = |node: NodeId| {
            let args = &settings.roles.nodes[node.index()].server.args;
            let mut words = args.iter().flat_map(|arg| arg.split([' ', '=']));
            !baseline.has_foreign_names && words.any(|word| word == name)
        };
        let is_host_name = |node: NodeId| !settings.has_terminals && node.to_string() == name;

        only(&is_own_name)
            .or_else(|| only(&is_port))
            .or_else(|| only(&is_argument))
            .or_else(|| only(&is_host_name))
    }
}
