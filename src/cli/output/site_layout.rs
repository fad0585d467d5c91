//! Which nodes and clients are at which site of a topology, for reports and `explain`.

use reports::words::{count, counted, join};
use scenarios::format::{Count, Scenario};
use sim_core::NodeId;
use sim_core::sites::Sites;
use sim_core::topology::Topology;

/// Longer lists show only their start and their end.
const LISTED: usize = 6;

/// A heading and a line for each site, with this many nodes and clients.
pub(crate) fn table(name: &str, topology: &Sites, nodes: u32, clients: u32) -> String {
    let mut sizes = vec![counted(nodes.into(), "node")];
    sizes.extend((clients > 0).then(|| counted(clients.into(), "client")));
    let mut text = format!("Sites of {name}, with {}\n", join(&sizes));
    let rows = topology.names.iter().map(|site| {
        let [nodes, clients] =
            [(nodes, 0), (0, clients)].map(|(n, c)| list(&topology.at(site, n, c)));
        (site, if nodes.is_empty() { "no node".to_owned() } else { nodes }, clients)
    });
    let rows: Vec<_> = rows.collect();
    let first = topology.names.iter().map(|site| site.len()).max().unwrap_or(0);
    let second = rows.iter().map(|(_, nodes, _)| nodes.chars().count()).max().unwrap_or(0);
    for (site, nodes, clients) in rows {
        text += format!("  {site:first$}  {nodes:second$}  {clients}").trim_end();
        text.push('\n');
    }
    text
}

/// The table for the largest cluster of a scenario. Empty without a topology, or if seeds can draw another one.
/// `tolerating` gives the number of nodes that tolerates some faults.
pub(crate) fn of(scenario: &Scenario, tolerating: &dyn Fn(u32) -> u32) -> String {
    let built_in = scenario.network.topology.as_deref().and_then(Topology::named);
    let topology = Sites::of(&scenario.network);
    let Some(topology) = topology.filter(|_| !scenario.keys.is_drawn("network.topology")) else {
        return String::new();
    };
    let nodes = match &scenario.nodes {
        Count::N(nodes) => *nodes,
        Count::Any(choices) => choices.iter().copied().max().unwrap_or(0),
        Count::Tolerate(faults) => tolerating(*faults),
    };
    table(
        built_in.map_or("the scenario", |built_in| built_in.name),
        &topology,
        nodes,
        scenario.clients.count,
    )
}

fn list(all: &[NodeId]) -> String {
    match all {
        [first, second, .., last] if all.len() > LISTED => {
            format!("{first} {second} … {last} ({})", count(all.len() as u64))
        }
        _ => all.iter().map(NodeId::to_string).collect::<Vec<_>>().join(" "),
    }
}
