//! Chooses the Byzantine nodes of a run, and what they do.

use super::{ClusterInfo, Drawn, Hunt, between};
use sim_core::fault::{About, Fault, FaultKind, Lasts, Lie, Target, Targets};
use sim_core::random::Rng;
use sim_core::{Chance, NodeId, Time};

/// The nodes and clients that may be Byzantine in a run. They stay the same for the whole run: earlier false messages
/// keep their effect, so other nodes would add to them and exceed the number that the protocol tolerates.
pub(super) struct ByzantineNodes {
    nodes: Vec<NodeId>,
    clients: Vec<NodeId>,
}

impl ByzantineNodes {
    /// The number that the protocol tolerates, or one more.
    pub(super) fn draw(cluster: &ClusterInfo<'_>, beyond: bool, rng: &mut Rng) -> ByzantineNodes {
        let count = cluster.words.contract(cluster.options).max_byzantine(cluster.nodes)
            + u32::from(beyond);
        let all: Vec<u32> = (0..cluster.nodes).collect();
        let nodes = rng.choose(&all, count as usize).into_iter().map(NodeId).collect();
        let all: Vec<u32> = (0..cluster.clients.max(1)).collect();
        let some = between(1, cluster.lying_clients(), rng) as usize;
        let clients = rng.choose(&all, some).into_iter().map(NodeId::client).collect();
        ByzantineNodes { nodes, clients }
    }

    /// One of the nodes. None if the protocol tolerates none.
    pub(super) fn node(&self, rng: &mut Rng) -> Option<Target> {
        self.nodes.get(rng.index(self.nodes.len())).copied().map(Target::Node)
    }

    /// Some of the clients.
    pub(super) fn clients(&self, rng: &mut Rng) -> Targets {
        let some = between(1, self.clients.len() as u32, rng) as usize;
        rng.choose(&self.clients, some).into_iter().map(Target::Node).collect()
    }

    /// In half of the runs, the Byzantine nodes cooperate: from the start to the end, each of them sends some or all
    /// kinds of the protocol's own false messages. One adversary may control all faulty nodes (Castro and Liskov,
    /// "Practical Byzantine Fault Tolerance", OSDI 1999, section 2), and some bugs show only if two of them send
    /// different things.
    pub(super) fn conspiracy(&self, cluster: &ClusterInfo<'_>, rng: &mut Rng) -> Vec<Drawn> {
        let lies = cluster.words.info().lies;
        if lies.is_empty() || rng.below(2) == 0 {
            return Vec::new();
        }
        let mut told = Vec::new();
        for byzantine in &self.nodes {
            let share = between(1, lies.len() as u32, rng) as usize;
            for (lie, _) in rng.choose(lies, share) {
                let nodes = vec![Target::Node(*byzantine)];
                let lie = Lie::Forge(Some(lie.to_string()));
                let about = About { to: Vec::new(), kinds: Vec::new(), rate: Chance::ALWAYS };
                told.push((Time::ZERO, Fault::Lie { nodes, lie, about }, Lasts::Forever));
            }
        }
        told
    }
}

impl Hunt<'_> {
    /// In one of four nemeses, the Byzantine nodes misbehave from the start to the end, in up to three ways at once.
    /// Some false messages take effect only much later, or together with others.
    pub(super) fn always_lying(
        &self,
        kinds: &[FaultKind],
        byzantine_nodes: &ByzantineNodes,
        rng: &mut Rng,
    ) -> Vec<Drawn> {
        let lies: Vec<FaultKind> =
            kinds.iter().copied().filter(|kind| kind.is_byzantine()).collect();
        if lies.is_empty() || byzantine_nodes.nodes.is_empty() || rng.below(4) > 0 {
            return Vec::new();
        }
        let count = between(1, 3, rng);
        let told = (0..count).filter_map(|_| {
            let kind = lies[rng.index(lies.len())];
            self.fault(kind, self.nodes, false, byzantine_nodes, rng)
        });
        told.map(|fault| (Time::ZERO, fault, Lasts::Forever)).collect()
    }

    /// One kind of the protocol's own false messages, or none for any kind.
    pub(super) fn own_lie(&self, rng: &mut Rng) -> Option<String> {
        let lies = self.words.info().lies;
        if rng.below(4) == 0 {
            return None;
        }
        rng.choose(lies, 1).first().map(|(lie, _)| lie.to_string())
    }
}
