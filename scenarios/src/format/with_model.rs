//! A scenario for another protocol. Of real servers, only the nodes and the faults carry over.

use super::{Count, Scenario};
use harness::{Catalogue, DynProtocol};
use toml::{Table, Value};

/// The keys that mean the same for real servers and for a model.
const KEPT: [&str; 11] = [
    "title",
    "nodes",
    "duration",
    "seeds",
    "seed",
    "network",
    "clocks",
    "costs",
    "faults",
    "nemesis",
    "operations",
];
const OF_CLIENTS: [&str; 5] = ["count", "think", "interval", "rate", "timeout"];
/// The faults of real servers that have an equal in a model.
const EQUALS: [(&str, &str); 3] = [("freeze", "pause"), ("stop", "crash"), ("kill", "crash")];
/// The options of a user's saga, and those with the same meaning in two-phase commit.
const OF_STEPS: [(&str, &str); 3] =
    [("steps", "steps"), ("step-timeout", "give-up"), ("resend", "retry")];

/// Rewrites the text of a scenario for another protocol. None if it has variants, or if its nodes count from zero.
pub fn with_model(
    text: &str,
    scenario: &Scenario,
    protocol: &dyn DynProtocol,
    catalogue: Catalogue,
) -> Option<String> {
    let counts_from_zero = scenario.subjects.iter().any(|subject| subject.protocol == "program");
    if counts_from_zero || !scenario.variants.is_empty() || scenario.variant.is_some() {
        return None;
    }

    // Remove the keys that only the old protocol understands.
    let mut table: Table = text.parse().ok()?;
    let mut clients = table.get("clients").and_then(Value::as_table).cloned().unwrap_or_default();
    if scenario.subjects.iter().any(|subject| subject.protocol == "server") {
        clients.retain(|key, _| OF_CLIENTS.contains(&key));
        if scenario.clients.count == 0 && !clients.contains_key("count") {
            clients.remove("interval");
        }

        // The clients of servers give up after `timeout`. More patient ones would let the model seem more available.
        if scenario.clients.count > 0 {
            clients.insert("patience".into(), scenario.clients.timeout.to_string().into());
        }
        table.retain(|key, _| KEPT.contains(&key));
    } else {
        adapt_to_other_model(&mut table, &mut clients, scenario, protocol, catalogue);
    }

    // Keep the number of clients. Leave out a zero, except for an election, which has work without clients.
    if scenario.clients.count > 0 || protocol.info().loads == ["who-leads"] {
        clients.insert("count".into(), scenario.clients.count.into());
    } else {
        clients.remove("count");
    }

    table.insert("protocol".into(), protocol.name().into());
    table.insert("clients".into(), clients.into());
    if let Count::N(nodes) = scenario.nodes {
        table.insert("nodes".into(), nodes.into());
    }

    replace_server_faults(&mut table);
    Some(table.to_string())
}

/// Replaces the options of one model by those of another. Both get the same requests and requirements, so what the
/// second one cannot take is an error.
fn adapt_to_other_model(
    table: &mut Table,
    clients: &mut Table,
    scenario: &Scenario,
    entry: &dyn DynProtocol,
    catalogue: Catalogue,
) {
    let is_own = |key: &str| scenario.subjects.iter().any(|subject| subject.protocol == key);
    let mut options = options_of_form(table, scenario, entry);
    options.extend(same_steps(scenario, catalogue, entry));
    table.retain(|key, _| !is_own(key) && !["protocols", "like", "known-failures"].contains(&key));
    if !options.is_empty() {
        table.entry(entry.name()).or_insert(options.into());
    }

    // Another service has requests of its own, at the same pace.
    if scenario.clients.load.as_deref().is_some_and(|load| !entry.info().loads.contains(&load)) {
        clients.retain(|key, _| super::clients::OWN.contains(&key) && key != "load");
    }
}

/// The steps that the file lists and their time limits, if the model can run them too.
fn same_steps(scenario: &Scenario, catalogue: Catalogue, model: &dyn DynProtocol) -> Table {
    let mut same = Table::new();
    let Some(subject) = scenario.subjects.first() else { return same };
    let Some(own) = catalogue.get(&subject.protocol) else { return same };
    let mut options = own.format().defaults();
    options.extend(own.format().write_options(&subject.options));

    let known = model.format().defaults();
    let lists_steps = options.get("steps").and_then(|steps| steps.as_array());
    if lists_steps.is_none_or(Vec::is_empty) || !known.contains_key("steps") {
        return same;
    }
    for (first, second) in OF_STEPS {
        let value = options.get(first).or(options.get(second));
        let key = if known.contains_key(first) { first } else { second };
        same.extend(value.and_then(|value| Some((key.to_owned(), Value::try_from(value).ok()?))));
    }
    same
}

/// Replaces the faults of real servers by their equals in a model.
fn replace_server_faults(table: &mut Table) {
    let Some(faults) = table.get_mut("faults").and_then(Value::as_array_mut) else { return };
    for fault in faults.iter_mut().filter_map(Value::as_table_mut) {
        fault.remove("grace");
        for (real, equal) in EQUALS {
            let Some(mut nodes) = fault.remove(real) else { continue };

            // A process that ends loses nothing that it has written.
            if equal == "crash" && (nodes.is_str() || nodes.is_array()) {
                nodes = Table::from_iter([("nodes".to_owned(), nodes)]).into();
            }
            if let Some(arguments) = nodes.as_table_mut().filter(|_| equal == "crash") {
                arguments.insert("disk".into(), "kept".into());
            }
            fault.insert(equal.into(), nodes);
        }
    }
}

/// The options of the file's protocol, if the model is another form of it.
fn options_of_form(table: &Table, scenario: &Scenario, protocol: &dyn DynProtocol) -> Table {
    let own = scenario
        .subjects
        .iter()
        .find(|subject| crate::library::is_form(protocol.name(), &subject.protocol));
    let options = own.and_then(|subject| table.get(&subject.protocol)?.as_table());

    let mut options = options.cloned().unwrap_or_default();
    let known = protocol.format().defaults();
    options.retain(|key, _| known.contains_key(key) && key != "bugs");
    options
}
