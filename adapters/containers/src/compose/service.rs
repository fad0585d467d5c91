//! Reads the keys of a service that do not concern other services.

use std::net::IpAddr;
use std::path::Path;

use super::load::Model;
use super::node::{Node, Value};
use super::reader::Reader;
use super::variables::{Variables, WHERE_TO_SET};
use super::{Health, Restart, Service, Written, dotenv, forms, keys, scalars};

const TIME: &str = "a time such as `500ms`, `10s` or `1m30s`";
const NUMBER: &str = "a whole number, such as `3`";

/// Checks that a service has a valid name, and an image or a build.
fn check_name_and_image(reader: &mut Reader, name: &str, node: &Node) {
    if name.is_empty() || !name.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c)) {
        let error =
            format!("`{name}` cannot name a service. Use letters, digits, `.`, `_` and `-`");
        reader.error(node, &error);
    }

    // Give no second error to a service that is already invalid.
    let is_invalid = |node: &Node| matches!(node.value, Value::Invalid(_));
    if is_invalid(node) || node.get("extends").is_some_and(is_invalid) {
        return;
    }
    if node.get("build").is_none() && node.get("image").is_none_or(Node::is_empty) {
        reader.error(node, &format!("service `{name}` has no image. Add `image: NAME`"));
    }
}

/// Reads a service, still without its dependencies and mounts.
pub(super) fn read(reader: &mut Reader, model: &Model, name: &str, node: &Node) -> Service {
    keys::check_service(reader, name, node);
    check_name_and_image(reader, name, node);

    let (restart, attempts) = restart(reader, node);
    let published = ports(reader, node, "ports");
    let mut ports = [published.clone(), ports(reader, node, "expose")].concat();
    ports.sort_unstable();
    ports.dedup();

    let env = env(reader, node, model.variables_of(name));
    let mut unset = Vec::from_iter(node.entries_at("environment").iter().map(|it| it.0.clone()));
    unset.retain(|name| env.iter().all(|(set, _)| set != name));

    Service {
        name: name.to_owned(),
        location: node.location.to_string(),
        image: reader.text(node, "image").unwrap_or_else(|| format!("{}-{name}", model.name)),
        is_built: node.get("build").is_some(),
        // How its program starts.
        entrypoint: command(reader, node, "entrypoint"),
        command: command(reader, node, "command"),
        env,
        unset,
        user: reader.text(node, "user"),
        directory: reader.text(node, "working_dir"),
        // Its place in the network.
        host_name: reader.text(node, "hostname"),
        domain_name: reader.text(node, "domainname"),
        container_name: reader.text(node, "container_name"),
        network_names: network_names(reader, model, node),
        aliases: aliases(reader, node),
        networks: networks(reader, node),
        volumes_from: volumes_from(reader, node),
        extra_hosts: extra_hosts(reader, node),
        // How many copies run, and when they restart.
        replicas: replicas(reader, node),
        depends_on: Vec::new(),
        health: node.get("healthcheck").map(|check| health(reader, check)),
        restart,
        attempts,
        must_complete: false,
        written: Written {
            entrypoint: written(reader, node, "entrypoint"),
            command: written(reader, node, "command"),
            health: written(reader, node, "healthcheck.test"),
        },
        published,
        // How it stops, and the settings of its container.
        stop_signal: reader.text(node, "stop_signal"),
        stop_grace: reader.parse(node, "stop_grace_period", TIME, scalars::duration),
        has_init: reader.flag(node, "init") == Some(true),
        is_read_only: reader.flag(node, "read_only") == Some(true),
        keeps_input_open: [reader.flag(node, "stdin_open"), reader.flag(node, "tty")]
            .contains(&Some(true)),
        has_terminal: reader.flag(node, "tty") == Some(true),
        ports,
        mounts: Vec::new(),
    }
}

fn command(reader: &mut Reader, service: &Node, key: &str) -> Option<Vec<String>> {
    let node = service.get(key)?;
    if node.text().is_none() {
        return Some(reader.texts(service, key));
    }
    let (words, operator) =
        reader.parse(service, key, "a list, or close all quotes", scalars::words)?;
    if let Some(operator) = operator {
        let note = format!(
            "`{key}` ends before `{operator}`, as in Docker Compose. Use `sh -c '…'` to run all of it"
        );
        reader.note(&node.location, note);
    }
    Some(words)
}

fn written(reader: &Reader, service: &Node, key: &str) -> Option<String> {
    service.get(key)?;
    let mut words = Vec::new();
    for item in service.items_at(key) {
        let text = item.text()?.to_owned();
        if !(words.is_empty() && ["CMD", "CMD-SHELL"].contains(&text.as_str())) {
            words.push(
                reader.written.get(&(item.location.clone(), text.clone())).cloned().unwrap_or(text),
            );
        }
    }
    Some(words.join(" "))
}

/// Reads the environment of a service: the variables of its `env_file`, overridden by those of `environment`.
fn env(reader: &mut Reader, service: &Node, variables: &Variables) -> Vec<(String, String)> {
    let own = keys::entries(reader, service, "environment");
    let mut own_values = Variables::new();
    own_values.extend(
        own.iter().filter_map(|(name, node)| Some((name.clone(), node.text()?.to_owned()))),
    );

    // Read the files first. They can use the variables of the project, and then those of `environment`.
    let mut env = Variables::new();
    for (_, item) in &forms::env_files(service) {
        read_env_file(reader, item, &[variables, &own_values], &mut env);
    }

    // Apply `environment`. A variable without a value takes that of the project.
    for (name, node) in own.into_iter().filter(|(name, _)| !name.is_empty()) {
        match (&node.value, variables.get(name)) {
            (Value::Text(value), _) | (Value::Null, Some(value)) => {
                env.insert(name.clone(), value.clone());
            }
            (Value::Null, None) => {
                env.remove(name);
                let note =
                    format!("the variable `{name}` is not set, so it is left out. {WHERE_TO_SET}");
                reader.note(&node.location, note);
            }
            _ => reader.expected(node, name, "its value in quotes"),
        }
    }
    env.into_iter().collect()
}

/// Adds the variables of one item of `env_file` to `env`. Skips a missing file that is not required.
fn read_env_file(reader: &mut Reader, item: &Node, outer: &[&Variables], env: &mut Variables) {
    keys::check(reader, item, "env_file", &keys::ENV_FILE);
    let is_raw =
        reader.parse(item, "format", "`raw`", |format| (format == "raw").then_some(true)).is_some();
    let is_required = reader.flag(item, "required") != Some(false);
    let Some(path) = reader.text(item, "path") else {
        reader.expected(item.get("path").unwrap_or(item), "env_file", "`path: FILE`");
        return;
    };

    let path = Path::new(&path);
    if !is_required && !path.exists() {
        return;
    }
    if let Err(error) = dotenv::read(reader, path, is_raw, outer, env) {
        reader.error(item, &error);
    }
}

fn aliases(reader: &mut Reader, service: &Node) -> Vec<String> {
    let mut aliases = Vec::from_iter(reader.text(service, "container_name"));
    if let Some(host) = reader.text(service, "hostname") {
        aliases.extend(reader.text(service, "domainname").map(|domain| format!("{host}.{domain}")));
        aliases.push(host);
    }
    for (_, network) in service.entries_at("networks") {
        aliases.extend(reader.texts(network, "aliases"));
    }
    aliases
}

/// The name of a network begins with that of the project, unless it has its own or is external.
fn network_names(reader: &mut Reader, model: &Model, service: &Node) -> Vec<String> {
    let mut joined =
        Vec::from_iter(service.entries_at("networks").iter().map(|(key, at)| (&**key, at)));
    if joined.is_empty() {
        joined.push(("default", service));
    }

    let defined = model.root.entries_at("networks");
    let mut names = Vec::new();
    for (key, node) in joined {
        let mut name = format!("{}_{key}", model.name);
        if let Some((_, network)) = defined.iter().find(|(own, _)| own == key) {
            keys::check(reader, network, "networks", &keys::NETWORK_DEFINITION);
            if keys::is_external(reader, network) {
                name = network.text_at("external.name").unwrap_or(key).to_owned();
            }
            name = reader.text(network, "name").unwrap_or(name);
        } else if key != "default" && !matches!(node.value, Value::Invalid(_)) {
            reader.error(node, &keys::undefined("network", key, defined));
        }
        names.push(name);
    }
    names.sort();
    names
}

fn networks(reader: &mut Reader, service: &Node) -> Vec<(String, Vec<String>)> {
    match service.entries_at("networks") {
        [] => vec![("default".into(), Vec::new())],
        all => all
            .iter()
            .map(|(name, network)| (name.clone(), reader.texts(network, "aliases")))
            .collect(),
    }
}

fn volumes_from(reader: &mut Reader, service: &Node) -> Vec<(String, bool)> {
    let mut all = Vec::new();
    for (text, item) in
        reader.texts(service, "volumes_from").iter().zip(service.items_at("volumes_from"))
    {
        match text.split_once(':').unwrap_or((text, "rw")) {
            (name, mode @ ("ro" | "rw")) => all.push((name.to_owned(), mode == "ro")),
            _ => reader.expected(
                item,
                "volumes_from",
                "a service of this project, as `NAME` or `NAME:ro`",
            ),
        }
    }
    all
}

fn extra_hosts(reader: &mut Reader, service: &Node) -> Vec<(String, String)> {
    let mut hosts = Vec::new();
    for item in service.items_at("extra_hosts") {
        let (host, addresses) =
            item.text().and_then(|text| text.split_once(['=', ':'])).unwrap_or_default();
        for address in addresses.split(',').map(|address| address.trim_matches(['[', ']', ' '])) {
            let pair = (host.to_owned(), address.to_owned());
            if address == "host-gateway" {
                reader.note(
                    &item.location,
                    format!("`{host}` has no address, because services cannot reach the host"),
                );
            } else if host.is_empty() || address.parse::<IpAddr>().is_err() {
                reader.expected(item, "extra_hosts", "`NAME=ADDRESS`");
            } else if !hosts.contains(&pair) {
                hosts.push(pair);
            }
        }
    }
    hosts
}

fn replicas(reader: &mut Reader, service: &Node) -> u32 {
    let [scale, replicas] = ["scale", "deploy.replicas"]
        .map(|key| reader.parse(service, key, NUMBER, |text| text.parse().ok()));
    if let Some(node) = service
        .get("scale")
        .filter(|_| scale.zip(replicas).is_some_and(|(scale, replicas)| scale != replicas))
    {
        reader.error(node, "`scale` and `deploy.replicas` differ. Remove one of them");
    }

    let count = scale.or(replicas).unwrap_or(1);
    if let Some(node) = service.get("container_name").filter(|node| count > 1 && !node.is_empty()) {
        reader.error(
            node,
            &format!("{count} replicas cannot have the same `container_name`. Remove it"),
        );
    }
    count
}

fn health(reader: &mut Reader, check: &Node) -> Health {
    let mut test = reader.texts(check, "test");
    if reader.flag(check, "disable") == Some(true) {
        test = vec!["NONE".to_owned()];
    } else if check.text_at("test").is_some() {
        test.insert(0, "CMD-SHELL".to_owned());
    }

    let command = crate::health::command(&test, &[]).unwrap_or_else(|error| {
        reader.error(check.get("test").unwrap_or(check), &error);
        None
    });

    // For Docker, zero keeps the value of the image.
    let mut time =
        |key| reader.parse(check, key, TIME, scalars::duration).filter(|time| !time.is_zero());
    Health {
        command,
        interval: time("interval"),
        timeout: time("timeout"),
        start_period: time("start_period"),
        retries: reader
            .parse(check, "retries", NUMBER, |text| text.parse().ok())
            .filter(|count| *count > 0),
    }
}

fn restart(reader: &mut Reader, service: &Node) -> (Restart, Option<u32>) {
    let parse = |text: &str| match text.split_once(':').unwrap_or((text, "0")) {
        ("" | "no" | "none" | "false", "0") => Some((Restart::No, 0)),
        ("always" | "unless-stopped" | "any", "0") => Some((Restart::Always, 0)),
        ("on-failure", attempts) => {
            attempts.parse::<u32>().ok().map(|max| (Restart::OnFailure, max))
        }
        _ => None,
    };

    // `deploy.restart_policy` overrides `restart`.
    let short =
        reader.parse(service, "restart", "`no`, `always`, `unless-stopped` or `on-failure`", parse);
    let (restart, attempts) = match service.get("deploy.restart_policy") {
        Some(policy) => (
            reader
                .parse(policy, "condition", "`none`, `any` or `on-failure`", parse)
                .map_or(Restart::Always, |(restart, _)| restart),
            reader.parse(policy, "max_attempts", NUMBER, |text| text.parse().ok()).unwrap_or(0),
        ),
        None => short.unwrap_or((Restart::No, 0)),
    };
    (restart, (restart == Restart::OnFailure && attempts > 0).then_some(attempts))
}

fn ports(reader: &mut Reader, service: &Node, key: &str) -> Vec<u16> {
    let mut ports = Vec::new();
    for item in service.items_at(key) {
        let long = item.text_at("target").map(|target| {
            keys::check(reader, item, key, &keys::PORT);
            format!("{target}/{}", item.text_at("protocol").unwrap_or("tcp"))
        });
        let Some(found) = long.as_deref().or(item.text()).and_then(scalars::ports) else {
            reader.expected(
                item,
                key,
                "ports such as \"80\" or \"8080:80\", and set their variables",
            );
            continue;
        };
        if let Err(error) = reader.budget.charge(16 * found.len()) {
            reader.error(item, &error);
            return Vec::new();
        }
        ports.extend(found);
    }
    ports
}
