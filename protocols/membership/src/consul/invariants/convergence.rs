//! What must agree again after all faults have healed.

use crate::consul::Agent;
use crate::consul::catalog::Catalog;
use sim_core::{NodeId, Nodes};

/// The violations of `catalog-converges` and `rules-replicate`, if the run ended now. Every running server counts.
pub fn diverged(nodes: &Nodes<Agent>) -> Vec<(&'static str, String)> {
    let servers = || {
        nodes.live().filter_map(|(machine, agent)| {
            Some((nodes.identity(machine), agent, agent.raft()?.service()))
        })
    };
    let wrong = servers().find_map(|(server, agent, catalog)| {
        let what = agent
            .layout
            .agents(agent.dc)
            .into_iter()
            .find_map(|node| missed(catalog, node, nodes))?;
        Some(("catalog-converges", format!("the catalog of {server} had not recorded {what}")))
    });
    let newest = servers().map(|(.., catalog)| &catalog.rules).max_by_key(|rules| rules.version);
    let outdated = servers().find(|(.., catalog)| Some(&catalog.rules) != newest);
    let outdated = outdated.map(|(server, ..)| {
        ("rules-replicate", format!("{server} had not received the newest access rules"))
    });
    wrong.into_iter().chain(outdated).collect()
}

/// What the catalog does not know about a node.
fn missed(catalog: &Catalog, node: NodeId, nodes: &Nodes<Agent>) -> Option<String> {
    match (nodes.process(node.0), catalog.failed.contains(&node)) {
        (None, false) => Some(format!("the crash of {node}")),
        (Some(_), true) => Some(format!("the return of {node}")),
        (Some(agent), _) if agent.registry != *catalog.registry(node) => {
            Some(format!("the current checks of {node}"))
        }
        _ => None,
    }
}
