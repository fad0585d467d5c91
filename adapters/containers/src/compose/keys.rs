//! The keys of the Compose specification: which ones are read, ignored or refused.

use super::node::{Node, Value};
use super::reader::Reader;

/// The keys of a mapping, separated by spaces.
pub(super) struct Keys {
    read: &'static str,
    ignored: &'static str,
}

pub(super) const FILE: Keys = Keys {
    read: "configs include name secrets services version volumes",
    ignored: "models networks",
};
pub(super) const INCLUDE: Keys = Keys { read: "env_file path project_directory", ignored: "" };
pub(super) const DEPENDENCY: Keys = Keys { read: "condition required", ignored: "restart" };
pub(super) const ENV_FILE: Keys = Keys { read: "format path required", ignored: "" };
pub(super) const PORT: Keys =
    Keys { read: "app_protocol host_ip mode name protocol published target", ignored: "" };
const NETWORK: Keys = Keys {
    read: "aliases ipv4_address ipv6_address link_local_ips",
    ignored: "driver_opts gw_priority interface_name mac_address priority",
};
pub(super) const NETWORK_DEFINITION: Keys = Keys {
    read: "attachable driver driver_opts enable_ipv4 enable_ipv6 external internal ipam labels name",
    ignored: "",
};
pub(super) const MOUNT: Keys =
    Keys { read: "image read_only source target type volume", ignored: "bind consistency tmpfs" };
pub(super) const MOUNT_OPTIONS: Keys = Keys { read: "nocopy subpath", ignored: "labels" };
pub(super) const VOLUME: Keys =
    Keys { read: "driver_opts external name", ignored: "driver labels" };
pub(super) const FILE_MOUNT: Keys = Keys { read: "source target", ignored: "gid mode uid" };
pub(super) const FILE_SOURCE: Keys = Keys {
    read: "content environment external file name",
    ignored: "driver driver_opts labels template_driver",
};

const SERVICE: Keys = Keys {
    read: "build command configs container_name depends_on deploy devices domainname entrypoint env_file environment \
           expose extends external_links extra_hosts gpus healthcheck hostname image init ipc links models \
           network_mode pid platform post_start pre_start pre_stop profiles provider read_only restart scale secrets \
           stdin_open stop_grace_period stop_signal tmpfs tty use_api_socket user volumes volumes_from working_dir",
    ignored: "annotations attach blkio_config cap_add cap_drop cgroup cgroup_parent cpu_count cpu_percent cpu_period \
              cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset credential_spec develop \
              device_cgroup_rules dns dns_opt dns_search group_add isolation label_file labels logging mac_address \
              mem_limit mem_reservation mem_swappiness memswap_limit networks oom_kill_disable oom_score_adj \
              pids_limit ports privileged pull_policy pull_refresh_after runtime security_opt shm_size storage_opt \
              sysctls ulimits userns_mode uts",
};

const INSIDE_SERVICE: [(&str, Keys); 4] = [
    ("extends", Keys { read: "file service", ignored: "" }),
    (
        "healthcheck",
        Keys {
            read: "disable interval retries start_period test timeout",
            ignored: "start_interval",
        },
    ),
    (
        "deploy",
        Keys {
            read: "replicas restart_policy",
            ignored: "endpoint_mode labels mode placement resources rollback_config update_config",
        },
    ),
    ("deploy.restart_policy", Keys { read: "condition max_attempts", ignored: "delay window" }),
];

/// Keys that are refused with any value, and the reason.
const REFUSED: [(&str, &str); 3] = [
    (
        "devices gpus deploy.resources.reservations.devices",
        "a simulated machine has no devices of the host",
    ),
    (
        "external_links models provider use_api_socket",
        "a service can only reach the services of this project",
    ),
    ("post_start pre_start pre_stop", "splitbrain runs only the entrypoint and the health check"),
];

/// Checks that a value is a mapping with known keys. `path` is its name in messages.
pub(super) fn check(reader: &mut Reader, map: &Node, path: &str, keys: &Keys) {
    if !matches!(map.value, Value::Map(_) | Value::Null) {
        reader.expected(
            map,
            if path.is_empty() { "services.NAME" } else { path },
            "lines of `KEY: VALUE` below it",
        );
    }

    // The keys that are read come first in this list, and then those that are ignored.
    let known = Vec::from_iter(keys.read.split(' ').chain(keys.ignored.split_terminator(' ')));
    let read = keys.read.split(' ').count();
    for (key, node) in map.entries().iter().filter(|(key, _)| !key.starts_with("x-")) {
        let full = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
        match known.iter().position(|name| name == key) {
            Some(at) if at < read => {}
            Some(_) => reader.ignored.push(full),
            // Suggestions are slow, so they count towards the limit.
            None if reader.budget.charge(1 << 16).is_err() => {
                return reader.error(node, &format!("unknown key `{full}`"));
            }
            None => {
                let fix = suggest(key, &known)
                    .unwrap_or_else(|| "Check its indentation, or remove it".into());
                reader.error(node, &format!("unknown key `{full}`. {fix}"));
            }
        }
    }
}

/// The valid entries of a mapping whose keys are names.
pub(super) fn entries<'a>(
    reader: &mut Reader,
    map: &'a Node,
    key: &str,
) -> Vec<&'a (String, Node)> {
    if let Some(node) = map.get(key).filter(|node| !matches!(node.value, Value::Map(_))) {
        reader.expected(node, key, "a line with `NAME:` below it for each entry");
    }
    map.entries_at(key)
        .iter()
        .filter(|(_, node)| !matches!(node.value, Value::Invalid(_)))
        .collect()
}

/// Reports the unknown keys of a service, and refuses those that a simulation cannot follow.
pub(super) fn check_service(reader: &mut Reader, name: &str, service: &Node) {
    reader.report_invalid(service);
    check(reader, service, "", &SERVICE);
    for (path, keys) in &INSIDE_SERVICE {
        if let Some(node) = service.get(path) {
            check(reader, node, path, keys);
        }
    }

    // Refuse the keys that cannot be followed with any value.
    for (keys, reason) in REFUSED {
        for key in keys.split(' ') {
            refuse(reader, name, service, key, reason);
        }
    }

    // Refuse to share a namespace with the host or another container (`service:NAME`), or to have no network.
    for key in ["network_mode", "pid", "ipc"] {
        let Some(mode) = reader.text(service, key) else { continue };
        let is_shared = mode == "host" || mode.contains(':');
        let is_offline = key == "network_mode" && mode == "none";
        if is_shared || is_offline {
            refuse(reader, name, service, key, "each service is a separate machine on one network");
        } else if key == "network_mode" || ["private", "shareable", "none"].contains(&&*mode) {
            reader.ignored.push(key.to_owned());
        } else if let Some(node) = service.get(key) {
            reader.expected(node, key, "`private`, or remove the key");
        }
    }

    if let Some(platform) = reader.text(service, "platform") {
        let processor = platform.split('/').find(|part| *part != "linux");
        if !matches!(processor, None | Some("amd64" | "x86_64" | "x86-64")) {
            refuse(reader, name, service, "platform", "the simulated machines are linux/amd64");
        }
    }

    // Let a service join networks, but refuse an address of its own choice.
    for (_, network) in entries(reader, service, "networks") {
        check(reader, network, "networks", &NETWORK);
        for key in ["ipv4_address", "ipv6_address", "link_local_ips"] {
            let reason = "splitbrain assigns the addresses, and services must use host names";
            refuse(reader, name, network, key, reason);
        }
    }
}

/// Whether a volume or a network exists outside the project. An older form has a mapping with its name.
pub(super) fn is_external(reader: &mut Reader, definition: &Node) -> bool {
    definition.get("external.name").is_some() || reader.flag(definition, "external") == Some(true)
}

/// Refuses a key if it has a value.
fn refuse(reader: &mut Reader, service: &str, map: &Node, path: &str, reason: &str) {
    let Some(node) = map.get(path).filter(|node| !node.is_empty() && node.text() != Some("false"))
    else {
        return;
    };
    let shown = node.text().map_or_else(|| path.to_owned(), |value| format!("{path}: {value}"));
    let fix = format!("Write `{}: !reset null`", path.rsplit('.').next().unwrap_or(path));
    reader.refuse(node, service, &format!("`{shown}` is not supported, because {reason}"), &fix);
}

fn suggest(word: &str, known: &[&str]) -> Option<String> {
    let word = Some(word.to_lowercase()).filter(|lower| lower.len() <= 64)?;
    let known = known.iter().filter(|name| name.len().abs_diff(word.len()) <= 4);
    let (distance, best) = known.map(|name| (strsim::osa_distance(&word, name), name)).min()?;
    (distance <= word.len().div_ceil(4)).then(|| format!("Did you mean `{best}`?"))
}

/// The error for a name that is not in its section.
pub(super) fn undefined(kind: &str, name: &str, section: &[(String, Node)]) -> String {
    // Comparing each wrong name with each entry of a large section would take quadratic time.
    let section = if section.len() <= 100 { section } else { &[] };
    let fix = suggest(name, &Vec::from_iter(section.iter().map(|(name, _)| name.as_str())));
    let fix =
        fix.unwrap_or_else(|| format!("Correct the name, or add it to `{kind}s` at the top level"));
    format!("the {kind} `{name}` is not defined. {fix}")
}
