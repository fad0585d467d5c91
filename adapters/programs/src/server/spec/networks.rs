//! The networks of a compose file: the names that Docker gives to its services, and which of them share addresses.

use super::compose;
use super::groups::nodes_named;
use super::options::Options;
use crate::workload::MAX_NODES;
use containers::compose::{Project, Service};
use sim_core::{CompactSort, NodeId};

/// One replica of a service.
struct Replica<'a> {
    node: NodeId,
    service: &'a Service,
    /// The name of its container.
    name: String,
}

fn replicas<'a>(project: &'a Project, options: &Options) -> Vec<Replica<'a>> {
    let mut all = Vec::new();
    for (group, service) in compose::services(project) {
        let nodes = nodes_named(&group, options, MAX_NODES).unwrap_or_default();
        for (number, node) in (1..).zip(nodes) {
            all.push(Replica {
                node,
                service,
                name: format!("{}-{}-{number}", project.name, service.name),
            });
        }
    }
    all
}

/// What a run needs to know about the networks. It is empty without a compose file.
#[derive(Default)]
pub(crate) struct Networks {
    /// The names of the services, each with a node that it resolves to.
    pub hosts: Vec<(String, NodeId)>,
    /// The name that a reverse lookup gives for each node.
    pub full_names: Vec<(String, NodeId)>,
    /// The nodes that draw their addresses from the same range, because they are on the same networks.
    pub pools: Vec<Vec<NodeId>>,
}

impl Networks {
    pub(crate) fn of(options: &Options) -> Networks {
        let mut networks = Networks::default();
        let Ok(Some(project)) = compose::project(options) else { return networks };

        let mut networks_of_pools = Vec::new();
        for Replica { node, service, name } in replicas(&project, options) {
            // Each name also resolves with a network behind it.
            let mut names = Vec::new();
            for plain in service.aliases.iter().chain([&service.name, &name]) {
                if !names.contains(plain) {
                    names.push(plain.clone());
                    names.extend(
                        service.network_names.iter().map(|network| format!("{plain}.{network}")),
                    );
                }
            }
            networks.hosts.extend(names.into_iter().map(|name| (name, node)));

            let container = service.container_name.as_ref().unwrap_or(&name);
            networks.full_names.push((format!("{container}.{}", service.network_names[0]), node));

            match networks_of_pools.iter().position(|names| *names == &service.network_names) {
                Some(pool) => networks.pools[pool].push(node),
                None => {
                    networks_of_pools.push(&service.network_names);
                    networks.pools.push(vec![node]);
                }
            }
        }
        networks
    }
}

/// Whether the containers of `caller` find those of `other` under this name in Docker.
pub(crate) fn resolves(caller: &Service, name: &str, other: &Service) -> bool {
    let is_alias = |aliases: &[String]| aliases.iter().any(|alias| alias == name);
    let is_everywhere =
        other.name == name || !other.networks.iter().any(|(_, aliases)| is_alias(aliases));
    other.networks.iter().any(|(network, aliases)| {
        caller.networks.iter().any(|own| own.0 == *network) && (is_everywhere || is_alias(aliases))
    })
}

/// Pairs each service with the next one that starts on its networks, the later one first. It prefers one that does not
/// depend on it, because that one must stay up to keep the old address.
/// Harmless pairs count only if there are no others.
pub(crate) fn swaps(options: &Options) -> Vec<[NodeId; 2]> {
    let Ok(Some(project)) = compose::project(options) else { return Vec::new() };
    let mut all = replicas(&project, options);
    all.retain(|replica| !compose::is_awaited(replica.service, &project));
    let depths = depths(&project);
    let depth = |service: &Service| {
        project.services.iter().position(|other| other.name == service.name).map(|at| depths[at])
    };
    all.compact_sort_by_key(|replica| (depth(replica.service), replica.node));

    let (mut pairs, mut harmless) = (Vec::new(), Vec::new());
    for (index, own) in all.iter().enumerate() {
        let is_near =
            |other: &&Replica<'_>| other.service.network_names == own.service.network_names;
        let mut later = all[index + 1..].iter().filter(is_near);
        let next = later.clone().find(|other| !depends(other, own)).or(later.next());
        let Some(other) = next else { continue };

        // If a service swaps with its only caller, that caller restarts too, and looks up the new address.
        let is_third_caller = |third: &Replica<'_>| {
            third.node != other.node && (depends(third, own) || depends(third, other))
        };
        if depends(other, own) && !all.iter().any(is_third_caller) {
            harmless.push([other.node, own.node]);
        } else {
            pairs.push([other.node, own.node]);
        }
    }
    if pairs.is_empty() { harmless } else { pairs }
}

fn depends(caller: &Replica<'_>, other: &Replica<'_>) -> bool {
    caller.service.depends_on.iter().any(|(name, _)| *name == other.service.name)
}

/// For each service: the length of the longest chain of services for which it waits. The project has no cycle.
fn depths(project: &Project) -> Vec<usize> {
    let mut depths = vec![0; project.services.len()];
    let mut has_changed = true;
    while std::mem::take(&mut has_changed) {
        for (at, service) in project.services.iter().enumerate() {
            for (name, _) in &service.depends_on {
                let other = project.services.iter().position(|other| other.name == *name);
                if let Some(other) = other.filter(|other| depths[*other] >= depths[at]) {
                    depths[at] = depths[other] + 1;
                    has_changed = true;
                }
            }
        }
    }
    depths
}
