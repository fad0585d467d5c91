//! What the options of real servers mean for the rest of a scenario.

use crate::{DynProtocol, Options};
use sim_core::NodeId;

/// What the options of real servers mean for the rest of a scenario.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Services {
    /// The number of nodes that they need. 0 if they do not say it.
    pub nodes: u32,
    /// The nodes of each group.
    pub groups: Vec<(String, Vec<NodeId>)>,
    /// The nodes that have the name of their service.
    pub labels: Vec<(NodeId, String)>,
    /// The nodes that cannot lead.
    pub never_lead: Vec<NodeId>,
    /// Whether a further node runs tests.
    pub has_tests: bool,
    /// Whether there is a program for clients.
    pub has_client: bool,
    /// Whether each node has its own command.
    pub has_terminals: bool,
    /// Whether log patterns turn the lines of the nodes into facts.
    pub has_patterns: bool,
    /// Whether no pattern, client or test looks at what these commands do.
    pub is_unchecked: bool,
    /// Whether a test or a transaction may need each node at the end.
    pub needs_all_nodes: bool,
    /// Whether a node that has crashed never starts again.
    pub has_no_disk: bool,
    /// The name of the protocol that the programs implement.
    pub algorithm: Option<&'static str>,
    /// The events at which a node states a fact.
    pub facts: Vec<String>,
    /// The names that the fault `upgrade` can use.
    pub versions: Vec<String>,
    /// The names that the fault `command` can use.
    pub actions: Vec<String>,
    /// The actions that take their node out of the cluster.
    pub removals: Vec<String>,
    /// The actions that name the nodes for a swarm, with these nodes.
    pub random_actions: Vec<(String, Vec<NodeId>)>,
    /// Whether no seed can lose the files of the first start.
    pub has_safe_start: bool,
    /// Pairs of services that swap their addresses if both are down, and the first one restarts first.
    pub swaps: Vec<[NodeId; 2]>,
}

impl Services {
    /// The name of the node that runs tests.
    pub const TESTER: &str = "test";
    /// The last digits of the seeds that attack the files of the first start. Odd seeds have the weaker disk.
    pub const FIRST_START_SEEDS: &[u64] = &[3];

    /// Empty unless the protocol runs real servers.
    pub fn of(protocol: &dyn DynProtocol, options: &Options) -> Services {
        protocol.info().adapter.services(options)
    }

    /// Whether it has tests or named services. No service may then be missing at the end.
    pub fn is_application(&self) -> bool {
        self.has_tests || !self.labels.is_empty()
    }

    /// The node that runs tests beside this many others.
    pub fn tester(&self, nodes: u32) -> Option<NodeId> {
        self.has_tests.then_some(NodeId(nodes))
    }

    /// Lets this thread print nodes with their names.
    pub fn label_nodes(&self, nodes: u32) {
        let mut labels = self.labels.clone();
        labels.extend(self.tester(nodes).map(|node| (node, Services::TESTER.to_owned())));
        sim_core::id::label_nodes(labels);
    }
}
