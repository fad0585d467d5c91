//! `list`: prints all protocols, scenarios, bugs, faults and so on.

use crate::cli::app::{App, Exit};
use crate::cli::args::{Kind, List};
use crate::cli::output::{invocation, terminal};
use crate::failures::counterexample::about_unpromised;
use clap::ValueEnum as _;
use protocols::DynProtocol;
use reports::export;
use scenarios::format;
use scenarios::library::{LIBRARY, TOPICS, topic};
use serde_json::{Value, json};
use sim_core::fault::Verb;
use sim_core::topology::TOPOLOGIES;
use std::io::IsTerminal as _;

/// Prints one kind of entry as a table, or as one JSON array of objects. Without a kind, prints what can be listed.
pub(crate) fn run(app: &App, args: &List) -> Exit {
    let rows = args.what.map_or_else(kinds, |what| rows(app, args, what));
    if app.is_json() {
        app.say(&Value::Array(rows).to_string());
        return Exit::Held;
    }

    if rows.is_empty() {
        app.warn("this list is empty");
        return Exit::Held;
    }

    match args.what {
        Some(Kind::Scenarios) if std::io::stdout().is_terminal() || args.by_topic => {
            app.say(&by_topic(&rows));
        }
        _ => app.say(&table(&rows)),
    }
    if args.what.is_none() {
        app.say(&format!("\nFor example:  {} list scenarios", invocation::typed()));
    }
    Exit::Held
}

/// What can be listed.
fn kinds() -> Vec<Value> {
    let kinds = Kind::value_variants().iter().filter_map(Kind::to_possible_value);
    let row = |kind: clap::builder::PossibleValue| {
        let about = kind.get_help().map(ToString::to_string);
        json!({ "name": kind.get_name(), "summary": about })
    };
    kinds.map(row).collect()
}

/// Returns all entries of one kind, each with the keys of the JSON output.
pub(super) fn rows(app: &App, args: &List, what: Kind) -> Vec<Value> {
    // Some lists have entries for each protocol. `--protocol` narrows them to one.
    let protocols: Vec<&dyn DynProtocol> = app
        .catalogue
        .iter()
        .filter(|entry| args.protocol.as_ref().is_none_or(|name| name == entry.name()))
        .collect();
    let per_protocol = |rows_of: &dyn Fn(&dyn DynProtocol) -> Vec<Value>| -> Vec<Value> {
        protocols.iter().flat_map(|entry| rows_of(*entry)).collect()
    };

    match what {
        // These lists have the entries of each protocol.
        Kind::Protocols => per_protocol(&|entry| vec![protocol(entry)]),
        Kind::Properties => per_protocol(&properties),
        Kind::Products => per_protocol(&products),
        Kind::Events => per_protocol(&|entry| name_rows(entry, &entry.info().events)),
        Kind::Workloads => per_protocol(&|entry| name_rows(entry, &entry.info().loads)),

        // Without `--protocol`, list each bug once, under the first name of its protocol.
        Kind::Bugs => per_protocol(&|entry| {
            let bugs = if args.protocol.is_some() { entry.plantable_bugs() } else { entry.bugs() };
            bugs.iter().map(|about| bug(entry, about)).collect()
        }),

        Kind::Scenarios => scenarios(app, args),
        Kind::Targets => targets(&protocols),

        // These lists are the same for all protocols.
        Kind::Faults => Verb::all()
            .map(|verb| json!({ "name": verb.name(), "summary": verb.about() }))
            .collect(),
        Kind::Exports => {
            export::all().map(|(name, about)| json!({ "name": name, "summary": about })).collect()
        }
        Kind::Measures => measures(app),
        Kind::Topologies => topologies(),
    }
}

/// Returns a row for each of these names of a protocol.
fn name_rows(protocol: &dyn DynProtocol, names: &[impl AsRef<str>]) -> Vec<Value> {
    names.iter().map(|name| json!({ "name": name.as_ref(), "protocol": protocol.name() })).collect()
}

/// The real products that a protocol can behave like.
fn products(protocol: &dyn DynProtocol) -> Vec<Value> {
    let row = |product: &protocols::Product| {
        let summary = match product.is_measured {
            true => "checked against the real servers",
            false => "based on the product's documentation",
        };
        json!({ "name": product.name, "protocol": protocol.name(), "summary": summary })
    };
    protocol.format().products().iter().map(row).collect()
}

fn measures(app: &App) -> Vec<Value> {
    let mut rows = Vec::new();
    for measure in app.catalogue.all_measures().iter() {
        rows.push(json!({
            "name": measure.name, "unit": measure.unit.name(),
            "distribution": measure.distribution, "summary": measure.about
        }));
    }
    rows
}

fn topologies() -> Vec<Value> {
    let mut rows = Vec::new();
    for topology in TOPOLOGIES.iter() {
        rows.push(json!({
            "name": topology.name, "summary": topology.about, "sites": topology.sites
        }));
    }
    rows
}

fn protocol(protocol: &dyn DynProtocol) -> Value {
    let promises = protocol.contract(&protocol.format().default_options()).promises();
    let promises: Vec<&str> = promises.iter().map(|promise| promise.property).collect();
    json!({ "name": protocol.name(), "summary": protocol.info().about, "promises": promises })
}

fn bug(protocol: &dyn DynProtocol, bug: &protocols::BugAbout) -> Value {
    let needs: Vec<&str> = bug.needs.iter().map(|kind| kind.name()).collect();
    json!({
        "id": bug.id, "protocol": protocol.name(), "summary": bug.about, "breaks": bug.breaks,
        "needs": needs, "origin": bug.origin
    })
}

fn properties(protocol: &dyn DynProtocol) -> Vec<Value> {
    let promises = protocol.contract(&protocol.format().default_options()).promises();
    let about = |property: &str| {
        let own = promises.iter().find(|promise| promise.property == property);
        own.map_or_else(|| about_unpromised(protocol, property), |promise| promise.words)
    };
    let list = protocol.info().properties.clone().into_iter();
    list.map(|property| {
        let promised = promises.iter().any(|promise| promise.property == property);
        json!({
            "name": property, "protocol": protocol.name(), "promised": promised,
            "summary": about(property)
        })
    })
    .collect()
}

/// What a fault can name as its target: the general words, and then the roles of the protocols.
fn targets(protocols: &[&dyn DynProtocol]) -> Vec<Value> {
    let general = [
        ("n1, n2, …", "one node"),
        ("c1, c2, …", "one client"),
        ("random", "a random live node"),
        ("rest", "all nodes that are on no other side of the partition"),
        ("all", "all nodes"),
        ("clients", "all clients"),
        (
            "a site",
            "the nodes at a site of the topology; for partitions and link faults, also its clients",
        ),
        ("majority", "a random majority of the nodes"),
        ("minority", "a random minority of the nodes"),
        ("doer", "the node whose event triggered the fault"),
    ];

    let general =
        general.iter().map(|(name, about)| json!({ "name": name, "summary": about })).collect();
    let mut rows: Vec<Value> = general;
    for protocol in protocols {
        for (name, _) in protocol.info().roles.clone() {
            let summary = match about_role(name) {
                "" => format!("a role of {}", protocol.name()),
                about => about.to_owned(),
            };
            rows.push(json!({ "name": name, "protocol": protocol.name(), "summary": summary }));
        }
    }
    rows
}

/// The nodes that a role of a built-in protocol means; empty for other roles.
fn about_role(name: &str) -> &'static str {
    match name {
        "leader" => {
            "the current leader; if there are several, the one with the highest term, ballot or \
             view"
        }
        "a-follower" => "one random follower",
        "followers" => "all followers",
        "candidate" => "one random candidate in an election",
        "proposer" => "one random node that is proposing",
        "proposers" => "all nodes that are proposing",
        "primary" => "the primary of the current view",
        "a-backup" => "one random backup",
        "backups" => "all backups",
        "coordinator" => "the coordinator of transactions or writes",
        "a-participant" => "one random participant",
        "participants" => "all participants",
        "orchestrator" => "the orchestrator of the sagas",
        "a-service" => "one random node that runs services of a saga",
        "grantor" => "the node that grants the lease, `n1`",
        "first-commander" => "the first general, `n1`",
        _ => "",
    }
}

/// The built-in scenarios that this program can run.
fn scenarios(app: &App, args: &List) -> Vec<Value> {
    let mut rows = Vec::new();
    for built_in in LIBRARY {
        // Skip the files that cannot have the protocol, without parsing them.
        let wanted = args.protocol.as_deref();
        if wanted.is_some_and(|name| !built_in.text.contains(name)) {
            continue;
        }

        // A program with other protocols cannot run every built-in scenario.
        let Some(listing) = format::listing(built_in.text, &app.catalogue) else { continue };
        if wanted.is_some_and(|name| !listing.protocols.contains(&name)) {
            continue;
        }
        rows.push(json!({
            "name": built_in.name, "summary": listing.title, "title": listing.title,
            "protocols": listing.protocols, "variants": listing.variants, "claim": listing.claim,
            "topic": topic(built_in.name).map(|topic| topic.question),
            "path": format!("scenarios/library/{}.toml", built_in.name)
        }));
    }
    rows
}

/// The scenarios under the questions that they answer. Scripts get the plain table, in which each line is a scenario.
fn by_topic(rows: &[Value]) -> String {
    let sections = TOPICS.iter().filter_map(|topic| {
        let mut own: Vec<Value> =
            rows.iter().filter(|row| row["topic"] == topic.question).cloned().collect();
        own.sort_by_key(|row| {
            let folder = row["name"].as_str().and_then(|name| name.split('/').next());
            topic.folders.iter().position(|known| Some(*known) == folder)
        });
        let body = table(&own);
        let line = "-".repeat(topic.question.len());
        (!body.is_empty()).then(|| format!("{}\n{line}\n{body}", topic.question))
    });
    sections.collect::<Vec<_>>().join("\n\n")
}

/// Lays out the rows with names on the left and descriptions on the right. In a terminal, long descriptions are
/// wrapped. Elsewhere, each entry is one line, for `grep` and `wc`.
fn table(rows: &[Value]) -> String {
    // Pad the names, so that the descriptions start in one column.
    let width = rows.iter().map(|row| row_name(row).chars().count()).max().unwrap_or(0);
    let mut lines = Vec::new();
    for row in rows {
        let line = format!("{:width$}  {}", row_name(row), row_description(row));
        if std::io::stdout().is_terminal() {
            lines.push(reports::words::fill(line.trim_end(), terminal::width(), width + 2));
        } else {
            lines.push(line.trim_end().to_owned());
        }
    }
    lines.join("\n")
}

/// Returns the name of a row. Bugs, which have an `id`, and properties, which have `promised`, include their protocol.
fn row_name(row: &Value) -> String {
    let name = row["name"].as_str().or(row["id"].as_str()).unwrap_or_default();
    let is_bug_or_property = row.get("id").is_some() || row.get("promised").is_some();
    match row["protocol"].as_str() {
        Some(protocol) if is_bug_or_property => format!("{protocol}/{name}"),
        _ => name.to_owned(),
    }
}

/// Returns the description of a row. It ends with what a bug violates, or with the protocol of the entry.
fn row_description(row: &Value) -> String {
    let protocol = row["protocol"].as_str();
    let Some(summary) = row["summary"].as_str() else { return protocol.unwrap_or("").into() };
    if let Some(breaks) = row["breaks"].as_array() {
        let breaks: Vec<&str> = breaks.iter().filter_map(Value::as_str).collect();
        return format!("{summary} Violates {}.", breaks.join(", "));
    }

    // The names of targets do not say to which protocol they belong.
    match protocol {
        Some(protocol) if row.get("promised").is_none() => format!("{summary} ({protocol})"),
        _ => summary.to_owned(),
    }
}
