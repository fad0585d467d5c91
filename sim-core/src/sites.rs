//! The sites of a network: those of a scenario, or of a built-in [topology](crate::topology).

use crate::process::NodeId;
use crate::settings::NetworkSettings;
use crate::time::SpanRange;
use crate::topology::Topology;

/// The places where nodes and clients are, and the delays between them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Sites {
    pub names: Vec<String>,
    /// The one-way delay for each pair of sites, row by row.
    pub delays: Vec<SpanRange>,
    /// The site of each of the first nodes and clients. Further ones take the sites in turn.
    pub nodes: Vec<usize>,
    pub clients: Vec<usize>,
}

impl Sites {
    pub fn of(network: &NetworkSettings) -> Option<Sites> {
        let built_in = || Topology::named(network.topology.as_deref()?).map(Sites::from);
        network.sites.clone().or_else(built_in)
    }

    /// The index of a node's or a client's site in `names`.
    #[inline]
    pub fn index_of(&self, machine: NodeId) -> usize {
        let placed = if machine.is_client() { &self.clients } else { &self.nodes };
        placed.get(machine.index()).copied().unwrap_or_else(|| machine.index() % self.names.len())
    }

    pub fn site_of(&self, machine: NodeId) -> &str {
        &self.names[self.index_of(machine)]
    }

    /// The nodes and then the clients at a site, out of this many.
    pub fn at(&self, site: &str, nodes: u32, clients: u32) -> Vec<NodeId> {
        let all = (0..nodes).map(NodeId).chain((0..clients).map(NodeId::client));
        all.filter(|machine| self.site_of(*machine) == site).collect()
    }

    #[inline]
    pub fn delay(&self, from: usize, to: usize) -> SpanRange {
        self.delays[from * self.names.len() + to]
    }
}

impl From<&Topology> for Sites {
    fn from(topology: &Topology) -> Sites {
        let names = topology.sites.iter().map(ToString::to_string).collect();
        Sites { names, delays: topology.delays(), ..Sites::default() }
    }
}
