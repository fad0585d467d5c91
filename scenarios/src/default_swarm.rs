//! The swarm test for a protocol that ships without one. The command `fuzz` and the function `fuzz` both search it.

use crate::nemesis::long;
use harness::DynProtocol;
use sim_core::fault::FaultKind;
use sim_core::{Settings, Span};

/// Writes the scenario file.
pub fn text(protocol: &dyn DynProtocol) -> String {
    // Use the usual sizes of cluster that the protocol allows, or else its smallest size.
    let allowed = &protocol.info().sizes;
    let mut sizes: Vec<u32> = [3, 4, 5, 7].into_iter().filter(|n| allowed.contains(n)).collect();
    if sizes.is_empty() {
        sizes.push(*allowed.start());
    }

    let name = protocol.name();
    let clients = if protocol.info().loads.is_empty() { "" } else { "[clients]\ncount = 3\n" };
    let duration = duration(protocol, sizes[0]);
    let readers = readers(protocol);
    let cuts = cuts(protocol);
    let networks = networks(protocol);
    format!(
        "title = \"Swarm test of {name}\"\nprotocol = \"{name}\"\nnodes = {{ any = {sizes:?} }}\n\
         duration = \"{duration}\"\nseeds = 1000\n\n[swarm]\nnetwork = [{networks}]\n{readers}{cuts}\n{clients}\n\
         [nemesis]\nkinds = \"promised\"\nswarm = true\n"
    )
}

/// Returns the line of `[swarm]` that gives some seeds many readers, if the workload has any.
fn readers(protocol: &dyn DynProtocol) -> &'static str {
    // Look at the keys of the load, because a user's own can have the name of one of ours.
    let generator = schemars::generate::SchemaSettings::default()
        .with(|settings| settings.inline_subschemas = true);
    let load = protocol.format().load_schema(&mut generator.into_generator()).to_value();
    let has = |keys: [&str; 2]| keys.iter().all(|key| load["properties"].get(key).is_some());
    match protocol.info().loads.first().copied() {
        Some("kv" | "register") if has(["keys", "gets"]) => {
            "clients = [{}, {}, {}, { count = 8, keys = 1, gets = 30 }]\n"
        }
        Some("decisions") if has(["rivals", "reads"]) => {
            "clients = [{}, {}, {}, { count = 8, reads = 10 }]\n"
        }
        _ => "",
    }
}

/// Returns the line of `[swarm]` that adds partitions for an election that may have two leaders during one, and still
/// promises one leader after it.
fn cuts(protocol: &dyn DynProtocol) -> &'static str {
    let options = protocol.format().default_options();
    let recovers_from_cuts = protocol.contract(&options).promises().iter().any(|promise| {
        promise.property == "leader-again" && promise.under.contains(&FaultKind::Cut)
    });
    if recovers_from_cuts
        && !protocol.contract(&options).tolerated_faults().contains(&FaultKind::Cut)
    {
        "nemesis = [{}, {}, {}, { kinds = [\"cut\"], beyond = true }]\n"
    } else {
        ""
    }
}

/// Returns the networks of `[swarm]`. They keep the protocol's bound on delays, because it promises nothing beyond it.
fn networks(protocol: &dyn DynProtocol) -> String {
    let Some((bound, _)) = protocol.contract(&protocol.format().default_options()).max_delay else {
        return r#"{}, { delay = "1ms..5ms" }, { delay = { median = "2ms", p99 = "20ms" } }"#
            .to_owned();
    };
    let shortest = Span(bound.0 / 20);
    let network = |longest: Span| format!("{{ delay = \"{shortest}..{longest}\" }}");
    [Span(bound.0), Span(bound.0 / 4)].map(network).join(", ")
}

/// A user's protocol that recovers slowly gets a longer run, so that its faults can outlast its timeouts.
fn duration(protocol: &dyn DynProtocol, nodes: u32) -> Span {
    let usual = Span::secs(12);
    if protocol.info().is_built_in {
        return usual;
    }
    let options = protocol.format().default_options();
    let settings = Settings { nodes, clients: 3, ..Settings::default() };
    long::stretched(usual, protocol.contract(&options).recovery_time(&settings))
}
