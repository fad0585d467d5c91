//! Finds the targets of a fault at the moment when it occurs.

use super::{Hit, View};
use crate::CompactSort;
use crate::fault::{DiskLoss, Fault, Links, Messages, Role, Sides, Target, Targets};
use crate::foreign::{KindNames, NO_TWINS};
use crate::process::NodeId;
use crate::random::Rng;
use crate::seal::Spoiled;

/// Why a fault has no target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Miss {
    /// A target does not exist at this moment, for example because no node leads.
    Absent,
    /// The targets exist, but the fault cannot affect them, for this reason.
    Immune(&'static str),
}

impl View<'_> {
    /// Finds the nodes that a fault hits.
    pub(super) fn find(&self, fault: &Fault, rng: &mut Rng) -> Result<Hit, Miss> {
        const DOWN: &str = "the node was already down";

        match fault {
            // Faults of the network hit the ends of links.
            Fault::Cut { sides } => self.find_sides(sides, rng).ok_or(Miss::Absent),
            Fault::Loss { of: Messages { links, .. }, .. }
            | Fault::Delay { of: Messages { links, .. }, .. }
            | Fault::Duplicate { of: Messages { links, .. }, .. }
            | Fault::Reorder { of: Messages { links, .. }, .. }
            | Fault::Corrupt { of: Messages { links, .. }, .. }
            | Fault::Hold { links } => self.find_links(links, rng).ok_or(Miss::Absent),

            // A restart needs a process that is down. The other faults of processes need one that is up.
            Fault::Restart { nodes } => {
                let is_down = |view: &Self, n: NodeId| !view.runs(n);
                self.find_nodes(nodes, &is_down, "the node was not down", rng)
            }
            Fault::Pause { nodes } => self.find_nodes(nodes, &Self::runs, DOWN, rng),
            Fault::Stop { nodes, .. }
            | Fault::Timeout { nodes, .. }
            | Fault::Freeze { nodes, .. }
            | Fault::Reset { nodes, .. }
            | Fault::HoldConnection { nodes, .. }
            | Fault::Command { nodes, .. } => self.find_nodes(nodes, &Self::is_up, DOWN, rng),
            Fault::Crash { nodes, .. } | Fault::Kill { nodes, .. } => {
                let hit = self.find_nodes(nodes, &Self::runs, DOWN, rng)?;
                self.keep_crashable(fault, hit)
            }

            // The clocks of clients can drift too, except with foreign code.
            Fault::ClockDrift { nodes, .. } if !self.env.kinds.is_foreign() => {
                self.find_group(nodes, &[], rng).map(|group| vec![group]).ok_or(Miss::Absent)
            }

            // Damage needs stored data.
            Fault::BitRot { nodes } => {
                self.find_nodes(nodes, &Self::has_records, "the disk had no records", rng)
            }
            Fault::Damage { nodes, files, .. } => {
                let has_file = |view: &Self, node| view.has_file(node, files.as_deref());
                let unfit = "the disk had no such file with stored bytes";
                self.find_nodes(nodes, &has_file, unfit, rng)
            }

            // These faults change the machine of a node, whether or not its process runs.
            Fault::SlowNode { nodes, .. }
            | Fault::IoError { nodes, .. }
            | Fault::SlowDisk { nodes, .. }
            | Fault::Upgrade { nodes, .. }
            | Fault::RareChoice { nodes, .. }
            | Fault::FullDisk { nodes }
            | Fault::LyingSync { nodes }
            | Fault::ClockJump { nodes, .. }
            | Fault::ClockDrift { nodes, .. } => {
                self.find_nodes(nodes, &|_, n| !n.is_client(), "it affects nodes only", rng)
            }

            // Byzantine faults.
            Fault::Twins { .. } if self.env.kinds.is_foreign() => Err(Miss::Immune(NO_TWINS)),
            Fault::Lie { nodes, .. } | Fault::Twins { nodes } => {
                self.find_nodes(nodes, &Self::is_up, DOWN, rng)
            }
            Fault::BigMac { clients, .. } => {
                self.find_nodes(clients, &|_, n| n.is_client(), "it affects clients only", rng)
            }
        }
    }

    /// Finds the ends of some links, in groups. All links together have no group.
    fn find_links(&self, links: &Links, rng: &mut Rng) -> Option<Hit> {
        match links {
            Links::All => Some(Vec::new()),
            Links::Of(targets) => self.find_side(targets, &[], rng).map(|group| vec![group]),
            Links::Between(sides) => self.find_sides(sides, rng),
        }
    }

    /// Whether the disk of a node has records.
    fn has_records(&self, node: NodeId) -> bool {
        !node.is_client() && self.nodes.has_records(node.0)
    }

    /// Whether the disk of a node has stored bytes in a file that matches the pattern.
    fn has_file(&self, node: NodeId, pattern: Option<&str>) -> bool {
        !node.is_client()
            && self.nodes.system(node.0).is_some_and(|system| system.has_data(pattern))
    }

    /// Removes from the targets of a crash the clients that it cannot affect.
    fn keep_crashable(&self, fault: &Fault, mut hit: Hit) -> Result<Hit, Miss> {
        const NO_CRASH: &str = "the clients of this load cannot crash; they can pause";

        if let Fault::Crash { disk: DiskLoss::Wiped, .. } = fault {
            hit[0].retain(|node| !node.is_client());
            if hit[0].is_empty() {
                return Err(Miss::Immune("a client has no disk that can be wiped"));
            }
        }

        hit[0].retain(|node| !node.is_client() || self.env.clients[node.index()].can_crash);
        if hit[0].is_empty() { Err(Miss::Immune(NO_CRASH)) } else { Ok(hit) }
    }

    /// Whether a node or a client is up.
    pub(super) fn runs(&self, node: NodeId) -> bool {
        if node.is_client() { !self.env.clients[node.index()].is_down } else { self.is_up(node) }
    }

    /// The number of starts and crashes of a node or a client.
    pub(super) fn incarnation(&self, node: NodeId) -> u32 {
        if node.is_client() {
            self.env.clients[node.index()].incarnation
        } else {
            self.nodes.incarnation(node)
        }
    }

    /// The number of nodes that targets such as `all` cover.
    fn count(&self) -> usize {
        self.env.faults.tester.map_or(self.nodes.len(), NodeId::index)
    }

    fn is_up(&self, node: NodeId) -> bool {
        !node.is_client() && self.nodes.role(node.0).is_some()
    }

    /// The targets for which `fits` holds, as one group. `unfit` is the reason if there is none.
    fn find_nodes(
        &self,
        targets: &Targets,
        fits: &dyn Fn(&Self, NodeId) -> bool,
        unfit: &'static str,
        rng: &mut Rng,
    ) -> Result<Hit, Miss> {
        let mut found = self.find_group(targets, &[], rng).ok_or(Miss::Absent)?;
        found.retain(|node| fits(self, *node) && self.env.faults.tester != Some(*node));
        if found.is_empty() { Err(Miss::Immune(unfit)) } else { Ok(vec![found]) }
    }

    /// Finds the nodes on each side of a cut. Returns none if a target is absent.
    fn find_sides(&self, sides: &Sides, rng: &mut Rng) -> Option<Hit> {
        // First find the sides without `rest`, because `rest` means the nodes that they leave over.
        let mut hit: Hit = Vec::new();
        let mut taken: Vec<NodeId> = Vec::new();
        for group in &sides.groups {
            let has_rest = group.contains(&Target::Rest);
            let found = if has_rest { Vec::new() } else { self.find_side(group, &taken, rng)? };
            taken.extend(&found);
            hit.push(found);
        }

        // Then fill in the sides with `rest`.
        for (index, group) in sides.groups.iter().enumerate() {
            if !group.contains(&Target::Rest) {
                continue;
            }

            // Find the targets beside `rest`. `rest` already has all nodes that no side names, so a random node can
            // only mean one that is on another side, too: a bridge.
            let mut found: Vec<NodeId> = Vec::new();
            for target in group.iter().filter(|target| **target != Target::Rest) {
                match self.drawn_before(target, sides, &hit) {
                    Some(bridge) => found.push(bridge),
                    None => found.extend(self.find_side(&vec![target.clone()], &taken, rng)?),
                }
            }

            self.add_rest(sides, &taken, &mut found);
            found.compact_sort_by(Ord::cmp);
            found.dedup();
            hit[index] = found;
        }

        Some(hit)
    }

    /// Adds the nodes that are not `taken` to one side of a cut. A cut between sites also adds the other clients.
    fn add_rest(&self, sides: &Sides, taken: &[NodeId], side: &mut Vec<NodeId>) {
        let is_taken = self.env.network.addresses(taken);
        let all = (0..self.count() as u32).map(NodeId);
        side.extend(all.filter(|node| !is_taken.has(node.index())));

        if sides.groups.iter().flatten().any(|target| matches!(target, Target::Site(_))) {
            let clients = (0..self.env.settings.clients).map(NodeId::client);
            side.extend(clients.filter(|client| !taken.contains(client)));
        }
    }

    /// One end of some links. The clients at a site share its lines.
    fn find_side(&self, targets: &Targets, taken: &[NodeId], rng: &mut Rng) -> Option<Vec<NodeId>> {
        let mut with_nodes = targets.clone();
        with_nodes.retain(|target| !self.has_only_clients(target));

        let mut found = self.find_group(&with_nodes, taken, rng)?;
        for target in targets {
            if let (Target::Site(site), Some(topology)) = (target, &self.env.faults.topology) {
                let mut clients = topology.at(site, 0, self.env.settings.clients);
                clients.retain(|client| !found.contains(client));
                found.append(&mut clients);
            }
        }
        Some(found)
    }

    fn has_only_clients(&self, target: &Target) -> bool {
        let (Target::Site(site), Some(topology)) = (target, &self.env.faults.topology) else {
            return false;
        };
        let machines = topology.at(site, self.count() as u32, self.env.settings.clients);
        machines.first().is_some_and(|machine| machine.is_client())
    }

    /// The node that was drawn for the same random target on another side.
    fn drawn_before(&self, target: &Target, sides: &Sides, hit: &Hit) -> Option<NodeId> {
        if !matches!(target, Target::A(_) | Target::Random) {
            return None;
        }
        let groups =
            sides.groups.iter().zip(hit).filter(|(group, _)| !group.contains(&Target::Rest));
        groups.filter(|(group, found)| group.len() == found.len()).find_map(|(group, found)| {
            group.iter().position(|earlier| earlier == target).map(|index| found[index])
        })
    }

    /// The nodes in `at`; random ones if the list is empty.
    pub(super) fn readers(&self, at: &Targets, rng: &mut Rng) -> Spoiled {
        let named = (!at.is_empty()).then(|| self.find_group(at, &[], rng)).flatten();
        let Some(named) = named else { return self.some_nodes(rng) };
        let nodes = named.iter().filter(|node| node.index() < 64);
        Spoiled(nodes.fold(0, |bits, node| bits | 1 << node.index()))
    }

    /// Random nodes: at least one, and not all if there are several.
    fn some_nodes(&self, rng: &mut Rng) -> Spoiled {
        let nodes: Vec<u32> = (0..self.env.settings.nodes.min(64)).collect();
        let count = 1 + rng.index(nodes.len().saturating_sub(1).max(1));
        Spoiled(rng.choose(&nodes, count).into_iter().fold(0, |bits, node| bits | 1 << node))
    }

    /// Whether this node or client exists.
    fn is_known(&self, node: NodeId) -> bool {
        let count =
            if node.is_client() { self.env.settings.clients as usize } else { self.nodes.len() };
        node.index() < count
    }

    /// Finds the nodes of a list of targets, or returns none if one is absent. `taken` has the nodes on the other sides
    /// of a cut, from which no random target is drawn.
    pub(super) fn find_group(
        &self,
        targets: &Targets,
        taken: &[NodeId],
        rng: &mut Rng,
    ) -> Option<Vec<NodeId>> {
        let network = &self.env.network;
        let taken = network.addresses(taken);
        let mut found: Vec<NodeId> = Vec::new();

        for target in targets {
            let listed = network.addresses(&found);
            let is_free =
                |node: &NodeId| !taken.has(network.address(*node)) && !listed.has(node.index());
            let nodes = self.find_target(target, &is_free, rng)?;
            if nodes.is_empty() {
                return None;
            }

            // Skip a node that the list has already, and one on another side unless it may be on both.
            for node in nodes {
                let address = network.address(node);
                let may_join = !taken.has(address) || is_bridge(target);
                if may_join && !listed.has(address) {
                    found.push(node);
                }
            }
        }

        Some(found)
    }

    /// Finds the nodes that one target means. A single random node, and `rest`, are chosen from the free nodes.
    fn find_target(
        &self,
        target: &Target,
        is_free: &dyn Fn(&NodeId) -> bool,
        rng: &mut Rng,
    ) -> Option<Vec<NodeId>> {
        let count = self.count();
        let all = (0..count as u32).map(NodeId);
        let has_role = |node: &NodeId, role: Role| self.nodes.has_role(node.0, role);

        Some(match target {
            // These targets name their nodes directly, or by their role.
            Target::Node(node) if self.is_known(*node) => vec![*node],
            Target::Node(_) => Vec::new(),
            Target::The(role) => vec![self.nodes.the(*role)?],
            Target::Every(role) => all.filter(|node| has_role(node, *role)).collect(),
            Target::All => all.collect(),
            Target::Rest => all.filter(is_free).collect(),
            Target::Clients => (0..self.env.settings.clients).map(NodeId::client).collect(),

            // These targets are drawn at random.
            Target::A(role) => {
                let candidates = all.filter(|node| has_role(node, *role) && is_free(node));
                rng.choose(&candidates.collect::<Vec<_>>(), 1)
            }
            Target::Random => {
                let candidates = all.filter(|node| self.is_up(*node) && is_free(node));
                rng.choose(&candidates.collect::<Vec<_>>(), 1)
            }
            Target::Majority => rng.choose(&all.collect::<Vec<_>>(), count / 2 + 1),
            Target::Minority => rng.choose(&all.collect::<Vec<_>>(), (count - 1) / 2),

            // The schedule knows the node that triggered the fault, the targets of earlier faults, and the sites.
            Target::Doer => vec![self.env.faults.trigger_node?],
            Target::Named(name) => self.env.faults.names.get(name)?.clone(),
            Target::Site(site) => {
                let clients = 0;
                self.env.faults.topology.as_ref()?.at(site, count as u32, clients)
            }
        })
    }
}

/// The numbers of these kinds of message; none if the list is empty.
pub(super) fn kinds_named(kinds: KindNames, names: &[String]) -> Option<Vec<usize>> {
    let known = |name: &String| kinds.number(name);
    (!names.is_empty()).then(|| names.iter().filter_map(known).collect())
}

/// Whether this target may be on two sides of a cut. It may if it names its node directly.
fn is_bridge(target: &Target) -> bool {
    matches!(
        target,
        Target::Node(_) | Target::Named(_) | Target::Site(_) | Target::The(_) | Target::Doer
    )
}
