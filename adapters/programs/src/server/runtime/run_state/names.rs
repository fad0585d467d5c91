//! Finds the node that a log line names as its leader.

use super::RunState;
use crate::server::spec::patterns::Statement;
use crate::workload::facts::{Baseline, include};
use sim_core::NodeId;
use sim_core::sorted::VecMap;

/// A program with random ids has a new name after each restart.
const MAX_NAMES: usize = 200;

#[derive(Default)]
pub(crate) struct Names {
    /// Each name whose node is known.
    pub known: Vec<(NodeId, String)>,
    /// The nodes whose lines have matched `leads`.
    leaders: Vec<NodeId>,
    /// For each follower: the node that its last name was taken for.
    followed: VecMap<NodeId, Option<NodeId>>,
    /// The leaders that have not stepped down or crashed since, and those that others have named while they led.
    leading: Vec<NodeId>,
    confirmed: Vec<NodeId>,
    /// The names that only an argument of a command has assigned to their nodes.
    guessed: VecMap<NodeId, String>,
}

impl Names {
    pub(crate) fn observe(&mut self, node: NodeId, name: &str) {
        let is_new = self.known.iter().all(|known| known.0 != node || known.1 != name);
        if is_new && self.known.len() < MAX_NAMES {
            self.known.push((node, name.to_owned()));
        }
    }

    pub(crate) fn on_leader(&mut self, node: NodeId) {
        include(&mut self.leaders, node);
        include(&mut self.leading, node);
        self.followed.remove(&node);
        if self.followed.values().any(|leader| *leader == Some(node)) {
            include(&mut self.confirmed, node);
        }
    }

    fn on_follower(&mut self, follower: NodeId, leader: Option<NodeId>) {
        self.followed.insert(follower, leader);
        self.on_stop(follower);
        if let Some(leader) = leader.filter(|leader| self.leading.contains(leader)) {
            include(&mut self.confirmed, leader);
        }
    }

    pub(crate) fn on_stop(&mut self, node: NodeId) {
        self.leading.retain(|other| *other != node);
    }

    /// Returns a name that may mean another node than the one with that argument, and both these nodes. That is
    /// possible if the first node did not lead when it was named, and the second has led without ever being named.
    /// If no line matches `leads`, the `expected` leader may have led.
    pub(crate) fn ambiguous(&self, expected: Option<NodeId>) -> Option<(&str, NodeId, NodeId)> {
        let expected = expected.filter(|_| self.leaders.is_empty());
        for (node, name) in self.guessed.iter().filter(|(node, _)| !self.confirmed.contains(node)) {
            let is_nameless = |other: &&NodeId| *other != node && !self.confirmed.contains(other);
            if let Some(other) = self.leaders.iter().chain(&expected).find(is_nameless) {
                return Some((name, *node, *other));
            }
        }
        None
    }

    /// Whether the followers of a run without faults show that the arguments of the commands are not the names of the
    /// nodes. For example, the command `node 0` may print "node 1". Their leader is then unknown, or has never led.
    pub(crate) fn contradict_arguments(&self) -> bool {
        // A node that has led only for a while, and now follows, says nothing about the name of its successor.
        let mut leaders = self.leaders.clone();
        leaders.retain(|node| !self.followed.contains_key(node));
        let is_leader = |node: NodeId| leaders.is_empty() || leaders.contains(&node);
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
    pub(crate) fn resolve_leader(
        &mut self,
        follower: NodeId,
        name: &str,
        baseline: &Baseline,
    ) -> Option<NodeId> {
        let certain = self.node_called(name);
        let is_guess =
            certain.is_none() && self.settings.ids.is_empty() && !baseline.has_foreign_names;
        let leader = if is_guess { self.node_with_argument(name) } else { certain };

        // If `leads` captures the names, a node that has led has stated its own.
        let may_be_other = is_guess && !self.captures(Statement::Leads, "leader");
        let names = &mut self.evidence.names;
        names.on_follower(follower, leader);
        if let Some(leader) = leader {
            names.observe(leader, name);
            if may_be_other {
                names.guessed.insert(leader, name.to_owned());
            }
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

    fn only_node(&self, fits: &dyn Fn(NodeId) -> bool) -> Option<NodeId> {
        let mut found = self.all_nodes().filter(|node| fits(*node));
        found.next().filter(|_| found.next().is_none())
    }

    /// The node that has this name in `ids`, in its own lines, or as its address.
    fn node_called(&self, name: &str) -> Option<NodeId> {
        let settings = &self.settings;
        if !settings.ids.is_empty() {
            return self.only_node(&|node| settings.ids[node.index()] == name);
        }

        let is_own_name = |node: NodeId| self.nodes[node.index()].name.as_deref() == Some(name);
        let is_port =
            |node| self.ports.of(node).any(|own| Some(own.address.port()) == port_in(name));
        let is_host_name = |node: NodeId| !settings.has_terminals && node.to_string() == name;
        self.only_node(&is_own_name)
            .or_else(|| self.only_node(&is_port))
            .or_else(|| self.only_node(&is_host_name))
    }

    /// The arguments can also list the peers, so a name counts only if one node has it.
    fn node_with_argument(&self, name: &str) -> Option<NodeId> {
        self.only_node(&|node| {
            let args = &self.settings.roles.nodes[node.index()].server.args;
            args.iter().flat_map(|arg| arg.split([' ', '='])).any(|word| word == name)
        })
    }
}
