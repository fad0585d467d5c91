//! Selects the services of a project, and resolves the references between them.

use std::collections::{BTreeMap, BTreeSet};

use super::load::Model;
use super::mounts::Mounts;
use super::node::Node;
use super::reader::Reader;
use super::{Condition, Service, keys, service};

/// Reads the selected services, with their mounts and their dependencies.
pub(super) fn services(
    reader: &mut Reader,
    model: &Model,
    profiles: &[String],
    without: &[String],
) -> Vec<Service> {
    let selected = select(reader, model, profiles, without);
    let mut services = Vec::from_iter(
        selected.iter().map(|(name, node)| service::read(reader, model, name, node)),
    );
    let mut mounts = Mounts::new(reader, model);
    for (service, (_, node)) in services.iter_mut().zip(&selected) {
        service.mounts = mounts.read(service, node);
    }

    // Report services that wait for each other, because they would never start.
    let edges = connect(reader, model, &selected, without, &mut services);
    if let Some(cycle) = cycle(&edges) {
        let names = Vec::from_iter(cycle.iter().map(|at| services[*at].name.as_str())).join(" -> ");
        let (_, node) = selected[cycle[0]];
        let error =
            format!("the services wait for each other in a cycle: {names}. Remove one dependency");
        reader.error(node.get("depends_on").unwrap_or(node), &error);
    }

    // Tidy the aliases, because the links of other services may have added one twice.
    for service in &mut services {
        service.aliases.retain(|alias| *alias != service.name && !alias.is_empty());
        service.aliases.sort();
        service.aliases.dedup();
    }
    services
}

/// Resolves the references between the services. Returns for each service the positions of those that it waits for.
fn connect(
    reader: &mut Reader,
    model: &Model,
    selected: &[&(String, Node)],
    without: &[String],
    services: &mut [Service],
) -> Vec<Vec<usize>> {
    let all = model.root.entries_at("services");
    let defined = BTreeMap::from_iter(all.iter().map(|(name, node)| (name, node)));
    let positions =
        BTreeMap::from_iter(selected.iter().enumerate().map(|(at, (name, _))| (name, at)));

    let mut edges = vec![Vec::new(); services.len()];
    for (at, (_, node)) in selected.iter().enumerate() {
        let mut seen = BTreeSet::new();
        for need in needs(reader, node, &services[at].volumes_from) {
            // A service that is not selected may be missing only if it is optional, or was left out on purpose.
            let Some(&needed) = positions.get(&need.name) else {
                if need.is_required && !without.contains(&need.name) {
                    let error = missing(all, &need.name, defined.get(&need.name).copied());
                    reader.error(need.node, &error);
                }
                continue;
            };

            services[needed].must_complete |=
                need.is_required && need.condition == Condition::Completed;
            services[needed].aliases.extend(need.alias);

            // A service without replicas never starts, so no service waits for it.
            if services[needed].replicas > 0 && seen.insert(needed) {
                edges[at].push(needed);
                services[at].depends_on.push((need.name, need.condition));
            }
        }
    }
    edges
}

/// Selects the services that have an active profile or none, except those in `without`.
fn select<'a>(
    reader: &mut Reader,
    model: &'a Model,
    profiles: &[String],
    without: &[String],
) -> Vec<&'a (String, Node)> {
    let section = model.root.get("services").unwrap_or(&model.root);
    let all = model.root.entries_at("services");
    for name in without {
        if section.find(name).is_none() {
            let error = keys::undefined("service", name, all);
            reader.error(section, &format!("`server.without`: {error}"));
        }
    }
    for profile in profiles {
        if !all.iter().any(|(_, node)| has_profile(node, profile)) {
            let error = format!("no service has the profile `{profile}`. Correct it, or remove it");
            reader.error(section, &error);
        }
    }

    let active = active_profiles(model, profiles);
    let mut selected = Vec::new();
    for service @ (name, node) in all {
        if without.contains(name) {
            continue;
        }
        let is_always_on = reader.texts(node, "profiles").is_empty();
        if is_always_on || active.iter().any(|profile| has_profile(node, profile)) {
            selected.push(service);
        }
    }

    if all.is_empty() {
        reader.error(section, "the project has no services. List them under `services:`");
    } else if selected.is_empty() {
        let error = "no service is selected. Enable a profile, or shorten `server.without`";
        reader.error(section, error);
    }
    selected
}

/// Returns the given profiles, or else those of `COMPOSE_PROFILES`.
fn active_profiles(model: &Model, given: &[String]) -> Vec<String> {
    if !given.is_empty() {
        return given.to_vec();
    }

    // Without the variable, the profile with the empty name is active, as in Docker Compose.
    let list = model.variables.get("COMPOSE_PROFILES").map_or("", String::as_str);
    list.split(',').map(|profile| profile.trim().to_owned()).collect()
}

/// Whether a service has a profile. `*` matches every service.
fn has_profile(service: &Node, profile: &str) -> bool {
    profile == "*" || service.items_at("profiles").iter().any(|item| item.text() == Some(profile))
}

/// An item of `depends_on`, `links` or `volumes_from`.
struct Need<'a> {
    name: String,
    alias: Option<String>,
    condition: Condition,
    is_required: bool,
    node: &'a Node,
}

/// The references of a service to other services.
fn needs<'a>(
    reader: &mut Reader,
    service: &'a Node,
    volumes_from: &[(String, bool)],
) -> Vec<Need<'a>> {
    let mut needs = Vec::new();

    // Only `depends_on` can name a condition, or be optional.
    for (name, node) in keys::entries(reader, service, "depends_on") {
        keys::check(reader, node, "depends_on", &keys::DEPENDENCY);
        let form = "`service_started`, `service_healthy` or `service_completed_successfully`";
        let condition = reader.parse(node, "condition", form, |text| match text {
            "service_started" => Some(Condition::Started),
            "service_healthy" => Some(Condition::Healthy),
            "service_completed_successfully" => Some(Condition::Completed),
            _ => None,
        });
        let condition = condition.unwrap_or(Condition::Started);
        let is_required = reader.flag(node, "required") != Some(false);
        needs.push(Need { name: name.clone(), alias: None, condition, is_required, node });
    }

    // A link is `SERVICE[:ALIAS]`. It and `volumes_from` need the other service to have started.
    for (link, node) in reader.texts(service, "links").iter().zip(service.items_at("links")) {
        let (name, alias) = link.split_once(':').unwrap_or((link, link));
        let name = name.to_owned();
        let alias = Some(alias.to_owned());
        needs.push(Need { name, alias, condition: Condition::Started, is_required: true, node });
    }

    for ((name, _), node) in volumes_from.iter().cloned().zip(service.items_at("volumes_from")) {
        needs.push(Need {
            name,
            alias: None,
            condition: Condition::Started,
            is_required: true,
            node,
        });
    }
    needs
}

/// The error for a dependency that is not selected.
fn missing(all: &[(String, Node)], name: &str, service: Option<&Node>) -> String {
    let profile = service.and_then(|node| node.items_at("profiles").first()?.text());
    let Some(profile) = profile else { return keys::undefined("service", name, all) };
    format!(
        "the service `{name}` needs the profile `{profile}`. Enable it, or write `server.without = \"{name}\"`"
    )
}

/// A path that ends where it starts.
fn cycle(edges: &[Vec<usize>]) -> Option<Vec<usize>> {
    // Each edge is followed once.
    let mut open = Vec::from_iter(edges.iter().map(|targets| targets.iter()));
    let mut positions = vec![None; edges.len()];
    for start in 0..edges.len() {
        let mut path = vec![start];
        while let Some(&last) = path.last() {
            positions[last] = Some(path.len() - 1);
            let Some(&next) = open[last].next() else {
                positions[last] = None;
                path.pop();
                continue;
            };
            path.push(next);
            if let Some(at) = positions[next] {
                return Some(path.split_off(at));
            }
        }
    }
    None
}
