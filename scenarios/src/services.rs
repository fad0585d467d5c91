//! The services of a model as targets of faults, such as those of a saga.
//!
//! The node of a service depends on the options and on the number of nodes, which can differ between seeds. A scenario
//! therefore keeps the name, in a [`Target::Site`], and the plan of each seed gets the node.

use crate::format::Scenario;
use harness::{DynProtocol, Options};
use sim_core::NodeId;
use sim_core::fault::{PlannedFault, Target, Targets};
use sim_core::sites::Sites;

/// Each service with its node. Spaces and signs separate targets, so faults call `Book hotel` `book-hotel`.
pub(crate) fn hosts(
    protocol: &dyn DynProtocol,
    options: &Options,
    nodes: u32,
) -> Vec<(String, NodeId)> {
    let mut hosts = protocol.contract(options).hosts(nodes);
    for (name, _) in &mut hosts {
        let words = name.split(|sign: char| sign.is_whitespace() || ",|>".contains(sign));
        let words = Vec::from_iter(words.filter(|word| !word.is_empty()));
        *name = crate::near::plain(&words.join("-"));
    }
    hosts
}

/// Where the services of one run are.
pub struct Hosts(Vec<(String, NodeId)>);

impl Hosts {
    /// `options` include the planted bugs, which can choose the style of a saga.
    pub fn of(
        scenario: &Scenario,
        protocol: &dyn DynProtocol,
        options: &Options,
        nodes: u32,
    ) -> Hosts {
        let mut hosts = hosts(protocol, options, nodes);
        // A site keeps its name.
        if !hosts.is_empty()
            && let Some(sites) = Sites::of(&scenario.network)
        {
            hosts.retain(|(name, _)| !sites.names.contains(name));
        }
        Hosts(hosts)
    }

    /// The nodes of `nemesis.spare`, with those of its services.
    pub fn spared(&self, scenario: &Scenario) -> Vec<NodeId> {
        let Some(nemesis) = &scenario.nemesis else { return Vec::new() };
        let mut spared = nemesis.spared.clone();
        spared.extend(nemesis.spared_services.iter().filter_map(|name| self.node_of(name)));
        spared
    }

    fn node_of(&self, service: &str) -> Option<NodeId> {
        self.0.iter().find(|(name, _)| name == service).map(|(_, node)| *node)
    }

    /// Replaces each service in these faults by its node.
    pub(crate) fn resolve(&self, faults: &mut [PlannedFault]) {
        let mut resolve = |targets: &mut Targets| {
            for target in targets {
                if let Target::Site(name) = target
                    && let Some(node) = self.node_of(name)
                {
                    *target = Target::Node(node);
                }
            }
        };

        for planned in faults {
            planned.fault.each_targets(&mut resolve);
            if let Some(on) = &mut planned.on {
                resolve(&mut on.by);
            }
        }
    }
}
