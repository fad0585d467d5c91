//! The scenario on which protocols are compared that a user only names.

use super::named;
use common::{Catalogue, Entry};
use std::collections::BTreeSet;

/// Shipped scenarios that compare the protocols of a service, each with one of these protocols, and a neutral title.
const SCENARIOS: [(&str, &str, &str); 5] = [
    ("raft", "consensus/compared", "The leader crashes repeatedly, and a node is cut off"),
    ("bully", "elections/compared", "The leader crashes repeatedly"),
    (
        "two-phase-commit",
        "transactions/saga-vs-2pc",
        "Transfers and audits, while the coordinator crashes repeatedly",
    ),
    ("saga", "saga/choreography-vs-orchestration", "Orders in several steps"),
    (
        "etcd",
        "locks/compared",
        "The holder of a lock pauses, a server crashes, and the network splits",
    ),
];

const LOG_READS: &str = "reads = \"log\"";

/// For other services, and for protocols that lack a role which the scenario of their family needs.
const GENERAL: &str = r#"nodes    = 5
duration = "10s"
seeds    = 30
faults   = [{ at = "2s..3s", crash = "random", for = "1s" }, { at = "6s", cut = "random | rest", for = "1s" }]

[network]
delay = { median = "2ms", p99 = "10ms" }
"#;

/// With the default timeout, the clients' wait at a crashed node would be the outage.
const QUICK_RETRIES: &str = "\n[clients]\ntimeout = \"100ms\"\n";

/// Whether two protocols offer their clients the same. Locks do so with different operations.
pub fn have_same_service(one: &dyn Entry, other: &dyn Entry) -> bool {
    let is_lock = |entry: &dyn Entry| entry.loads().contains(&"lock");
    let is_same = one.service().is_some() && one.service() == other.service();
    is_same && !one.loads().is_empty() || is_lock(one) && is_lock(other)
}

/// The text of a scenario for these protocols. Beside an election, the others get its faults.
pub fn family_scenario(catalogue: Catalogue, protocols: &[&dyn Entry]) -> String {
    let names: Vec<&str> = protocols.iter().map(|entry| entry.name()).collect();
    let whole =
        |title: &str, rest: &str| format!("title = \"{title}\"\nprotocols = {names:?}\n{rest}");
    let fits = |member: &dyn Entry| {
        let is_same = |entry: &&dyn Entry| have_same_service(member, *entry);
        protocols.iter().all(is_same) || member.name() == "bully" && protocols.iter().any(is_same)
    };
    let family = SCENARIOS.iter().find(|(member, ..)| catalogue.get(member).is_some_and(fits));
    let text = family.and_then(|(_, name, title)| {
        let shipped = named(name)?.text;
        let mut text = setting(shipped, &names);
        if shipped.contains("\nlike ") && names.contains(&"consul") {
            return Some(whole(
                &format!("{title}; sessions last 4 s, in Consul 10 s"),
                &with_consul(&text, protocols),
            ));
        } else if shipped.contains("\nlike ") {
            text = like(protocols) + &text;
        } else if shipped.contains(LOG_READS) && names.contains(&"zab") {
            text += &format!("[zab]\n{LOG_READS}\ntick = \"50ms\"\n");
        }
        Some(whole(title, &text))
    });
    let text = text.filter(|text| crate::format::read(text.as_bytes(), "", &catalogue).is_ok());
    let have_clients = protocols.iter().all(|entry| !entry.loads().is_empty());
    text.unwrap_or_else(|| {
        whole("A crash and a partition", GENERAL) + if have_clients { QUICK_RETRIES } else { "" }
    })
}

/// The text of the survival matrix for these protocols.
pub fn survival_scenario(names: &[&str]) -> String {
    let mut text =
        format!("title = \"What {} tolerate\"\nprotocols = {names:?}\n", names.join(", "));
    let mut is_wanted = true;
    for line in named("survival/matrix").map_or("", |shipped| shipped.text).lines() {
        if let Some(section) = line.strip_prefix('[').and_then(|rest| rest.split(['.', ']']).next())
        {
            is_wanted =
                ["network", "clients", "variants"].contains(&section) || names.contains(&section);
        }
        let is_replaced = line.starts_with("protocols")
            || line.starts_with("title") && !text.contains("[variants");
        if is_wanted && !is_replaced {
            text += &format!("{line}\n");
        }
    }
    text
}

/// The line that gives each protocol the settings of its product, if it has one.
fn like(protocols: &[&dyn Entry]) -> String {
    let products = protocols.iter().filter_map(|entry| entry.products().first());
    let names: BTreeSet<&str> = products.map(|product| product.name).collect();
    format!("like = {:?}\n", Vec::from_iter(names))
}

/// In Consul, the servers set the expiry of a session, and 10 s is the shortest. So each protocol gets a variant.
fn with_consul(text: &str, protocols: &[&dyn Entry]) -> String {
    let (expiry, others): (Vec<&str>, Vec<&str>) =
        text.lines().partition(|line| line.starts_with("expiry"));
    let mut text = others.join("\n");
    for entry in protocols {
        let name = entry.name();
        text += &format!("\n[variants.{name}]\nprotocol = \"{name}\"\n{}", like(&[*entry]));
        text += &match name {
            "consul" => "consul = { servers = 5, session-ttl = \"10s\" }\n".to_owned(),
            _ => format!("clients.{}\n", expiry.concat()),
        };
    }
    text
}

/// A shipped scenario without its protocols and expectations.
fn setting(text: &str, names: &[&str]) -> String {
    let mut kept = String::new();
    let mut is_wanted = true;
    for line in text.lines() {
        if line.starts_with('[') {
            let section = line.trim_matches(['[', ']']);
            is_wanted =
                ["network", "clients", "faults"].contains(&section) || names.contains(&section);
        }
        if is_wanted
            && !["#", "title", "claim", "protocols", "like"].iter().any(|key| line.starts_with(key))
        {
            kept += &format!("{line}\n");
        }
    }
    kept
}
