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
/// The keys of a step that describe its work. The others say how a saga repeats or undoes it.
const OF_WORK: [&str; 6] = ["name", "service", "duration", "refusal", "parallel", "kind"];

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

    let own = scenario.subjects.first().and_then(|subject| catalogue.get(&subject.protocol));
    for key in ["faults", "nemesis"] {
        if let Some((faults, own)) = table.get_mut(key).zip(own) {
            rename_roles(faults, &other_roles(own, entry));
        }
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

    let steps = same.get_mut("steps").and_then(Value::as_array_mut).into_iter().flatten();
    for step in steps.filter_map(Value::as_table_mut) {
        step.retain(|key, value| OF_WORK.contains(&key) || value.as_str() == Some("not-needed"));
    }
    same
}

/// The roles that the model has under another name, such as a saga's `orchestrator`.
fn other_roles(
    own: &dyn DynProtocol,
    model: &dyn DynProtocol,
) -> Vec<(&'static str, &'static str)> {
    let known = &model.info().roles;
    let mut names = Vec::new();
    for (name, target) in &own.info().roles {
        if known.iter().all(|(other, _)| other != name) {
            let equal = known.iter().find(|(_, other)| other == target);
            names.extend(equal.map(|(other, _)| (*name, *other)));
        }
    }
    names
}

/// Replaces whole words in all texts of a value, because a role can be a part of a text: `"orchestrator | rest"`.
fn rename_roles(value: &mut Value, names: &[(&str, &str)]) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| rename_roles(item, names)),
        Value::Table(table) => table.iter_mut().for_each(|(_, item)| rename_roles(item, names)),
        Value::String(text) => {
            let is_separator = |sign: char| sign.is_whitespace() || "|,".contains(sign);
            let mut renamed = String::new();
            for part in text.split_inclusive(is_separator) {
                let word = part.trim_end_matches(is_separator);
                renamed += names.iter().find(|(old, _)| *old == word).map_or(word, |(_, new)| new);
                renamed += &part[word.len()..];
            }
            *text = renamed;
        }
        _ => {}
    }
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
