//! The scenario on which protocols are compared that a user only names.

use super::named;
use crate::format;
use harness::{Catalogue, DynProtocol};
use std::collections::BTreeSet;
use toml::{Table, Value};

/// Protocols with one service, and the built-in scenario that compares them.
struct Family {
    /// One of the protocols.
    member: &'static str,
    scenario: &'static str,
    /// The title of the built-in scenario states its result. This one states only its faults.
    title: &'static str,
}

const FAMILIES: [Family; 5] = [
    Family {
        member: "raft",
        scenario: "consensus/compared",
        title: "The leader crashes repeatedly, and a node is cut off",
    },
    Family {
        member: "bully",
        scenario: "elections/compared",
        title: "The leader crashes repeatedly",
    },
    Family {
        member: "two-phase-commit",
        scenario: "transactions/saga-vs-2pc",
        title: "Transfers and audits, while the coordinator crashes repeatedly",
    },
    Family {
        member: "saga",
        scenario: "saga/choreography-vs-orchestration",
        title: "Orders in several steps",
    },
    Family {
        member: "etcd",
        scenario: "locks/compared",
        title: "The holder of a lock pauses, a server crashes, and the network splits",
    },
];

/// For other services, and for protocols that cannot run the scenario of their family.
const GENERAL: &str = r#"nodes    = 5
duration = "10s"
seeds    = 30
faults   = [{ at = "2s..3s", crash = "random", for = "1s" }, { at = "6s", cut = "random | rest", for = "1s" }]

[network]
delay = { median = "2ms", p99 = "10ms" }
"#;

/// With the default timeout, the clients' wait at a crashed node would be the outage.
const QUICK_RETRIES: &str = r#"clients = { timeout = "100ms" }"#;

const NEW_DECISIONS: &str = r#"clients = { load = "alone" }"#;
const NEW_VALUES: &str = r#"clients = { load = "register", gets = 0 }"#;

/// Zab reads through the log, as the other protocols for consensus do, and has Raft's heartbeat.
const ZAB: &str = r#"zab = { reads = "log", tick = "50ms" }"#;

/// In Consul, the servers set the expiry of a session, and 10 s is the shortest.
const CONSUL: &str = r#"consul = { servers = 5, session-ttl = "10s" }"#;

/// The scenario for some protocols.
#[non_exhaustive]
pub struct Chosen {
    /// The text of its file.
    pub text: String,
    /// Why the protocols did not get the scenario of their family, if they have one. The user must see this.
    pub note: Option<String>,
}

/// Whether two protocols offer their clients the same. Locks do so with different operations.
pub fn have_same_service(first: &dyn DynProtocol, second: &dyn DynProtocol) -> bool {
    let is_lock = |protocol: &dyn DynProtocol| protocol.info().loads.contains(&"lock");
    let is_same = first.info().service.is_some() && first.info().service == second.info().service;

    is_same && !first.info().loads.is_empty() || is_lock(first) && is_lock(second)
}

/// The text of a scenario for these protocols. Beside an election, the others get its faults.
pub fn family_scenario(catalogue: Catalogue, protocols: &[&dyn DynProtocol]) -> String {
    choose_scenario(catalogue, protocols).text
}

/// The scenario of the family of these protocols, or else a crash and a partition.
pub fn choose_scenario(catalogue: Catalogue, protocols: &[&dyn DynProtocol]) -> Chosen {
    let Some(family) = FAMILIES.iter().find(|family| family.has(catalogue, protocols)) else {
        return Chosen { text: general(protocols), note: None };
    };

    let text = family.scenario_for(protocols);
    let Err(problems) = format::read(text.as_bytes(), family.scenario, &catalogue) else {
        return Chosen { text, note: None };
    };

    // A protocol can lack what the scenario needs, such as a leader to crash.
    let why = problems.problems.first().map_or("", |problem| &problem.message);
    let note = format!(
        "this comparison uses a crash and a partition, because these protocols cannot run {}: \
         {why}",
        family.scenario
    );
    Chosen { text: general(protocols), note: Some(note) }
}

/// The text of the survival matrix for these protocols.
pub fn survival_scenario(names: &[&str]) -> String {
    let title = format!("What {} tolerate", names.join(", "));

    file(&title, names, set_up("survival/matrix", names))
}

impl Family {
    /// Whether these protocols are compared on the scenario of this family.
    fn has(&self, catalogue: Catalogue, protocols: &[&dyn DynProtocol]) -> bool {
        let Some(member) = catalogue.get(self.member) else { return false };
        let is_same = |entry: &&dyn DynProtocol| have_same_service(member, *entry);

        // Beside an election, only the elections of the others count, so their service does not matter.
        match self.member {
            "bully" => protocols.iter().any(is_same),
            _ => protocols.iter().all(is_same),
        }
    }

    /// The built-in scenario with these protocols in place of its own.
    fn scenario_for(&self, protocols: &[&dyn DynProtocol]) -> String {
        let names = names_of(protocols);
        let mut title = self.title.to_owned();
        let mut table = set_up(self.scenario, &names);

        // Leave the choice of the workload to the reader if a protocol does not serve that of the scenario.
        if let Some(clients) = table.get_mut("clients").and_then(Value::as_table_mut)
            && let Some(load) = clients.get("load").and_then(Value::as_str)
            && protocols.iter().any(|protocol| {
                !protocol.info().is_built_in && !protocol.info().loads.contains(&load)
            })
        {
            clients.remove("load");
        }

        match self.member {
            "raft" if names.contains(&"zab") => table.extend(parsed(ZAB)),
            "etcd" if names.contains(&"consul") => {
                title += "; sessions last 4 s, in Consul 10 s";
                add_lock_variants(&mut table, protocols);
            }
            "etcd" => _ = table.insert("like".into(), products(protocols)),
            _ => {}
        }

        file(&title, &names, table)
    }
}

fn general(protocols: &[&dyn DynProtocol]) -> String {
    let mut table = parsed(GENERAL);
    if protocols.iter().all(|protocol| !protocol.info().loads.is_empty()) {
        table.extend(parsed(QUICK_RETRIES));
    }

    // Paxos decides each value only once, so the others get the same work: writes of new values.
    let has = |protocol: &&dyn DynProtocol, load| protocol.info().loads.contains(&load);
    let decides_once = |protocol: &&dyn DynProtocol| has(protocol, "alone");
    if protocols.iter().any(decides_once)
        && protocols.iter().any(|protocol| has(protocol, "register"))
        && protocols.iter().all(|protocol| decides_once(protocol) || has(protocol, "register"))
    {
        let mut variants = Table::new();
        for protocol in protocols {
            let mut variant =
                parsed(if decides_once(protocol) { NEW_DECISIONS } else { NEW_VALUES });
            variant.insert("protocol".into(), protocol.name().into());
            variants.insert(protocol.name().into(), variant.into());
        }
        table.insert("variants".into(), variants.into());
    }

    file("A crash and a partition", &names_of(protocols), table)
}

/// Gives each lock service a variant, because Consul's clients cannot choose the expiry of their sessions.
fn add_lock_variants(table: &mut Table, protocols: &[&dyn DynProtocol]) {
    let clients = table.get_mut("clients").and_then(Value::as_table_mut);
    let expiry = Table::from_iter(clients.and_then(|clients| clients.remove_entry("expiry")));

    let mut variants = Table::new();
    for &entry in protocols {
        let mut variant = Table::new();
        variant.insert("protocol".into(), entry.name().into());
        variant.insert("like".into(), products(&[entry]));
        match entry.name() {
            "consul" => variant.extend(parsed(CONSUL)),
            _ => _ = variant.insert("clients".into(), expiry.clone().into()),
        }
        variants.insert(entry.name().into(), variant.into());
    }

    table.insert("variants".into(), variants.into());
}

/// The value of `like` that gives each protocol the settings of its product, if it has one.
fn products(protocols: &[&dyn DynProtocol]) -> Value {
    let products = protocols.iter().filter_map(|protocol| protocol.format().products().first());
    let names: BTreeSet<&str> = products.map(|product| product.name).collect();

    Vec::from_iter(names).into()
}

/// The nodes, clients and faults of a built-in scenario, and its options for the named protocols.
fn set_up(scenario: &str, names: &[&str]) -> Table {
    let mut table = parsed(named(scenario).expect("this scenario is shipped").text);

    // The other protocols take their sections with them.
    let own = table.remove("protocols");
    let own = own.as_ref().and_then(Value::as_array).into_iter().flatten();
    for protocol in own.filter_map(Value::as_str) {
        if !names.contains(&protocol) {
            table.remove(protocol);
        }
    }

    // These keys are true only of the scenario's own protocols.
    for key in ["title", "claim", "like", "expect"] {
        table.remove(key);
    }
    table
}

/// The text of a scenario that starts with its title and its protocols.
fn file(title: &str, names: &[&str], set_up: Table) -> String {
    let mut table = Table::new();
    table.insert("title".into(), title.into());
    table.insert("protocols".into(), names.to_vec().into());
    table.extend(set_up);

    table.to_string()
}

fn names_of(protocols: &[&dyn DynProtocol]) -> Vec<&'static str> {
    protocols.iter().map(|entry| entry.name()).collect()
}

fn parsed(text: &str) -> Table {
    text.parse().expect("the texts of this module and the shipped scenarios are valid TOML")
}
