//! Which nodes a service has, and what they are called.

use super::compose;
use super::networks::{self, Networks};
use super::options::{FirstStart, Group, Options};
use crate::workload::MAX_NODES;
use crate::workload::facts::Algorithm;
use harness::Services;
use sim_core::{CompactSort, NodeId};

/// The name of the version with which a node has started.
pub(crate) const ORIGINAL: &str = "original";

/// They already mean something as a target or a host.
const RESERVED: &str = "all rest random clients majority minority doer leader a-follower followers candidate localhost";

pub(crate) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split([' ', ',']).filter(|word| !word.is_empty())
}

fn has_other_meaning(name: &str) -> bool {
    words(RESERVED).any(|word| word == name)
        || name.strip_prefix(['n', 'c']).is_some_and(|number| number.parse::<u32>().is_ok())
}

/// The name of the group for a service of a compose file, which allows more names.
pub(crate) fn name_for(service: &str) -> String {
    let name = service.to_lowercase().replace('.', "-");
    let is_free = name.starts_with(char::is_lowercase)
        && !has_other_meaning(&name)
        && name != Services::TESTER;
    format!("{:.40}", if is_free { name } else { format!("service-{name}") })
}

fn numbered(name: &str, count: u32) -> Result<Vec<NodeId>, String> {
    match name.strip_prefix('n').and_then(|number| number.parse::<u32>().ok()) {
        _ if name == "all" => Ok((0..count).map(NodeId).collect()),
        Some(number @ 1..) if number <= count => Ok(vec![NodeId(number - 1)]),
        Some(1..) => Err(format!("there is no node {name}; the last one is n{count}")),
        _ => Err(format!(
            "there is no node or group {name:?}; write the name of a group, or n1, n2, and so on"
        )),
    }
}

/// The nodes of the groups with a `count`, each with its group and its name. They get the lowest free numbers.
fn counted(options: &Options) -> Vec<(NodeId, &str, String)> {
    let fixed = options.groups.values().flat_map(|group| &group.nodes).flat_map(|text| words(text));
    let taken = Vec::from_iter(fixed.flat_map(|name| numbered(name, MAX_NODES)).flatten());
    let mut free = (0..).map(NodeId).filter(|node| !taken.contains(node));
    let mut all = Vec::new();
    for (name, group) in options.groups.iter().filter(|(_, group)| group.nodes.is_none()) {
        let count = group.count.unwrap_or(1);
        for (number, node) in (1..=count.min(MAX_NODES)).zip(&mut free) {
            all.push((
                node,
                name.as_str(),
                if count == 1 { name.clone() } else { format!("{name}-{number}") },
            ));
        }
    }
    all
}

/// The name of a node or client, whichever protocol ran last.
pub(crate) fn name_of(id: NodeId, options: &Options) -> String {
    let plain = || format!("{}{}", if id.is_client() { 'c' } else { 'n' }, id.index() + 1);
    counted(options)
        .into_iter()
        .find(|(node, ..)| *node == id)
        .map_or_else(plain, |(.., name)| name)
}

/// The nodes that these names of nodes and groups stand for.
pub(crate) fn nodes_named(
    names: &str,
    options: &Options,
    count: u32,
) -> Result<Vec<NodeId>, String> {
    let counted = counted(options);
    let mut nodes = Vec::new();
    for name in words(names) {
        let before = nodes.len();
        nodes.extend(
            counted
                .iter()
                .filter(|(_, group, own)| *group == name || own == name)
                .map(|(node, ..)| *node),
        );
        if nodes.len() == before {
            for name in words(
                options.groups.get(name).and_then(|group| group.nodes.as_deref()).unwrap_or(name),
            ) {
                nodes.extend(numbered(name, count)?);
            }
        }
    }

    nodes.compact_sort_by(Ord::cmp);
    nodes.dedup();
    match nodes.last() {
        None => Err("it names no node; write names such as \"n1 n2\"".into()),
        Some(last) if last.0 >= count => Err(format!("the groups need more than {count} nodes")),
        Some(_) => Ok(nodes),
    }
}

/// Checks the names and the sizes of the groups.
pub(crate) fn check(options: &Options) -> Result<(), String> {
    for (name, group) in &options.groups {
        if let Some(why) = find_mistake(name, group, options) {
            return Err(format!("the group {name:?} {why}"));
        }
    }

    // The name that a node gets from its group must not be that of another group.
    for (_, group, own) in counted(options) {
        if own != group && options.groups.contains_key(&own) {
            return Err(format!("{own:?} is a group, and also a node of {group:?}; rename one"));
        }
    }
    Ok(())
}

/// Says what is wrong with the name or the size of a group.
fn find_mistake(name: &str, group: &Group, options: &Options) -> Option<&'static str> {
    if name == Services::TESTER && options.test.is_some() {
        return Some("has the name that is reserved for the machine of the tests; choose another");
    }
    if group.nodes.is_some() {
        return group.count.is_some().then_some("has both `nodes` and `count`; keep one");
    }
    if group.count.is_some_and(|count| !(1..=MAX_NODES).contains(&count)) {
        return Some("needs a `count` from 1 to 100");
    }

    // A group without `nodes` names its own nodes, so its name must be a host name.
    let is_letter = |letter: char| matches!(letter, 'a'..='z' | '0'..='9' | '-' | '_');
    let is_host_name =
        name.starts_with(char::is_lowercase) && name.chars().all(is_letter) && name.len() <= 40;
    if !is_host_name {
        return Some(
            "is not a valid host name; start with a letter, and use at most 40 lowercase letters, digits and hyphens",
        );
    }
    has_other_meaning(name).then_some("has a reserved name; rename it")
}

/// Describes the servers of a scenario for its other parts, such as the faults and the reports.
pub(crate) fn services(options: &Options) -> Services {
    let mut services = Services::default();
    let options = &*compose::expand(options).unwrap_or_default();
    add_groups(&mut services, options);
    add_actions(&mut services, options);

    // Describe what runs.
    services.nodes = services.nodes.max(options.terminals.len() as u32);
    services.labels = counted(options).into_iter().map(|(node, _, name)| (node, name)).collect();
    services.versions = options.versions.keys().cloned().chain([ORIGINAL.into()]).collect();
    services.has_terminals = !options.terminals.is_empty();
    services.has_no_disk = options.disk == Some(false);
    services.swaps = networks::swaps(options);
    let has_only_containers = !options.groups.is_empty()
        && options.groups.values().all(|group| options.is_contained(group));
    services.has_safe_start = options.first_start == Some(FirstStart::Safe)
        || services.has_no_disk
        || has_only_containers;

    // Describe what checks it.
    services.algorithm = options.algorithm().map(Algorithm::name);
    services.facts = super::patterns::events(options);
    services.has_patterns = super::patterns::has_any(options);
    services.has_tests = options.test.is_some();
    services.has_client = options.client.is_some();
    let has_checks = super::patterns::has_any(options) || services.has_tests || services.has_client;
    services.is_unchecked = services.has_terminals && !has_checks;

    // Transactions and tests need all nodes. With an algorithm, drivers only give work, so they do not count.
    let has_transactions = options.commits.is_some() || options.aborts.is_some();
    let has_real_tests = options.test.as_ref().is_some_and(|test| {
        services.algorithm.is_none() || test.finally.is_some() || test.eventually.is_some()
    });
    services.needs_all_nodes = has_transactions || has_real_tests;
    services
}

/// Adds each group with its nodes. A group of all nodes is left out, because its size is not known here.
fn add_groups(services: &mut Services, options: &Options) {
    for (name, group) in &options.groups {
        if group.nodes.as_deref() == Some("all") {
            continue;
        }
        let nodes = nodes_named(name, options, MAX_NODES).unwrap_or_default();
        services.nodes = nodes.last().map_or(0, |last| last.0 + 1).max(services.nodes);
        if group.leads.as_ref().or(options.leads.as_ref()).is_none_or(String::is_empty) {
            services.never_lead.extend(&nodes);
        }
        services.groups.push((name.clone(), nodes));
    }
}

/// Adds the actions that the fault `command` can run.
fn add_actions(services: &mut Services, options: &Options) {
    for (name, written) in &options.actions {
        let action = written.action();
        services.actions.push(name.clone());
        if action.then.is_some() {
            services.removals.push(name.clone());
        }
        if let Some(nodes) = &action.random {
            let nodes = nodes_named(nodes, options, MAX_NODES).unwrap_or_default();
            services.random_actions.push((name.clone(), nodes));
        }
    }
}

/// Lists the host names of the machines besides `n1`, `n2` and so on, each with a node that it resolves to.
pub(crate) fn hosts(services: &Services, networks: &Networks, count: u32) -> Vec<(String, NodeId)> {
    let mut hosts =
        Vec::from_iter(services.labels.iter().map(|(node, name)| (name.clone(), *node)));

    // Resolve the name of a group to all of its nodes, unless the name is taken.
    for (name, nodes) in &services.groups {
        let is_host_name = numbered(name, count).is_err() && !name.contains(char::is_whitespace);
        if is_host_name && hosts.iter().all(|(other, _)| other != name) {
            hosts.extend(nodes.iter().map(|node| (name.clone(), *node)));
        }
    }

    for host in &networks.hosts {
        if !hosts.contains(host) {
            hosts.push(host.clone());
        }
    }

    if let Some(tester) = services.tester(count)
        && hosts.iter().all(|(name, _)| name != Services::TESTER)
    {
        hosts.push((Services::TESTER.into(), tester));
    }
    hosts
}
