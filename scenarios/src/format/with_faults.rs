//! A scenario of real servers with one variant for each class of faults, for the survival matrix.

use super::Scenario;
use harness::{Catalogue, Services};
use toml::{Table, Value};

/// Real programs are slow, and each class has its own seeds.
const SEEDS: u32 = 8;

/// The name of each class, its title, and its kinds of fault.
const CLASSES: [(&str, &str, &[&str]); 7] = [
    ("no-faults", "No fault", &[]),
    ("crashes", "Nodes crash, and stay down", &["crash", "kill"]),
    ("restarts", "Programs are killed or stopped, and start again", &["kill", "stop"]),
    ("pauses", "Nodes pause", &["pause", "freeze"]),
    ("partitions", "Nodes cannot reach each other", &["cut", "one-way-cut"]),
    (
        "loss",
        "Messages are lost, late or repeated",
        &["loss", "delay", "reorder", "duplicate", "reset"],
    ),
    (
        "disks",
        "Disks lose power, fill up or fail",
        &["crash", "torn-crash", "full-disk", "io-error"],
    ),
];

/// Rewrites a scenario with one variant for each class of faults. None if it has variants, or no real servers.
pub fn with_faults(text: &str, scenario: &Scenario, catalogue: &Catalogue) -> Option<String> {
    let [subject] = &scenario.subjects[..] else { return None };
    if subject.protocol != "server" || !scenario.variants.is_empty() || scenario.variant.is_some() {
        return None;
    }

    let services = Services::of(catalogue.get(&subject.protocol)?, &subject.options);
    let has_no_spare_node =
        services.is_application() && (services.needs_all_nodes || services.algorithm.is_none());
    let needs_all_nodes = scenario.needs_all_nodes() || has_no_spare_node;

    // Remove the file's faults, and also its expectations, which are meant for those faults.
    let mut table: Table = text.parse().ok()?;
    let spared = table.get("nemesis").and_then(|nemesis| nemesis.get("spare")).cloned();
    table.retain(|key, _| {
        !["faults", "messages", "nemesis", "expect", "known-failures", "seed", "regression"]
            .contains(&key)
    });
    table.insert("seeds".into(), Value::from(SEEDS));

    // Append the variants as text, because a table would sort them by their names.
    let mut text = table.to_string();
    for (name, title, kinds) in CLASSES {
        // Leave out the classes that these servers cannot survive by design.
        let stays_down = name == "crashes";
        let restarts = ["restarts", "disks"].contains(&name);
        if (stays_down && needs_all_nodes) || (restarts && services.has_no_disk) {
            continue;
        }

        text += &format!("\n[variants.{name}]\ntitle = {title:?}\n");
        if !kinds.is_empty() {
            let spare = spared.as_ref().map_or(String::new(), |nodes| format!(", spare = {nodes}"));
            text += &format!(
                "nemesis = {{ swarm = true, beyond = true, forever = {stays_down}, kinds = {kinds:?}{spare} }}\n"
            );
        }
        if stays_down {
            text += "server.disk = false\n";
        }
    }
    Some(text)
}
