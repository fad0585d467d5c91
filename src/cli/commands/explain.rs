//! `explain`: describes one protocol, scenario, bug, property, fault, measure or other entry of `list`.

mod keys;

use crate::cli::app::{App, Exit};
use crate::cli::args::{Explain, Kind, List};
use crate::cli::output::{invocation, site_layout, terminal};
use crate::cli::select::scenario_files;
use crate::failures::counterexample::about_unpromised;
use crate::storage;
use protocols::DynProtocol;
use scenarios::format::{Scenario, read, usual_names, write};
use scenarios::library::LIBRARY;
use scenarios::near;
use serde_json::Value;
use sim_core::fault::{FaultKind, Verb};
use sim_core::topology::{TOPOLOGIES, Topology};
use std::fmt::Write as _;

/// Describes the entry with this name, whatever kind of entry it is.
pub(crate) fn run(app: &App, args: &Explain) -> Exit {
    let what = args.what.trim();

    // `workload` is also a key that only Maelstrom nodes have, but the manual uses the word for `load`.
    let synonym = if what == "workload" { find_synonym(app, what) } else { None };

    // Look for a scenario without its folder late: `crash` is the fault, and not `swim/crash`.
    let description = synonym
        .or_else(|| find(app, what))
        .or_else(|| find_in_other_spelling(app, what))
        .or_else(|| listed(app, what))
        .or_else(|| scenario(app, what))
        .or_else(|| site(what))
        .or_else(|| find_in_path(app, what));
    if let Some(text) = description {
        app.say(&text);
        return Exit::Held;
    }

    // Describe the scenario file at this path, if there is one.
    if storage::is_file(what) {
        return match scenario_files::find(app.catalogue, what) {
            Ok(file) => {
                app.say(&with_sites(app, what, &file.text, &file.scenario));
                Exit::Held
            }
            Err(problems) => app.complain(problems),
        };
    }

    if let Some(text) = find_synonym(app, what) {
        app.say(&text);
        return Exit::Held;
    }

    // Nothing matches, so suggest the nearest name.
    let names = names(app);
    let help = near::did_you_mean(what, names.iter().map(String::as_str));
    let list = || format!("`{} list` shows what exists", invocation::typed());
    let help = help.unwrap_or_else(list);
    app.complain(format!("nothing is called `{what}`; {help}"))
}

/// Describes the entry whose name is only spelt differently, such as `RAFT` or `raft/vote_not_persisted`.
fn find_in_other_spelling(app: &App, what: &str) -> Option<String> {
    let names = names(app);
    let name = names.iter().find(|name| near::is_same(name, what))?;
    find(app, name)
}

/// Describes the entry that other tools and books call by this word, such as `cut` for `partition`.
fn find_synonym(app: &App, what: &str) -> Option<String> {
    usual_names(what).find_map(|name| {
        let text = find(app, name).or_else(|| listed(app, name))?;
        Some(format!("In scenario files, `{what}` is called `{name}`.\n\n{text}"))
    })
}

/// Describes a path that has more than keys, such as `faults.1.at`, `known-failures.NAME.log` or `failover.max`.
fn find_in_path(app: &App, what: &str) -> Option<String> {
    let parts = Vec::from_iter(what.split('.'));
    if parts.len() < 2 || storage::is_file(what) {
        return None;
    }

    // The place of an entry, or a name that the user chooses, stands before the last key.
    if let [sections @ .., _, last] = parts.as_slice()
        && let section = sections.join(".")
        && keys::has_entries(app, &section)
        && let Some(text) = keys::describe(app, &format!("{section}.{last}"))
    {
        return Some(text);
    }

    // A limit names a measure, and perhaps a statistic.
    let name = if parts[0] == "expect" { parts.get(2)? } else { &parts[0] };
    let is_measure = app.catalogue.all_measures().iter().any(|measure| measure.name == *name);
    if is_measure { find(app, name) } else { None }
}

/// Every name that can be explained.
fn names(app: &App) -> Vec<String> {
    let mut names: Vec<String> = LIBRARY.iter().map(|built_in| built_in.name.to_owned()).collect();
    names.extend(Verb::all().map(|verb| verb.name().to_owned()));
    names.extend(app.catalogue.all_measures().iter().map(|measure| measure.name.to_owned()));
    names.extend(TOPOLOGIES.iter().map(|topology| topology.name.to_owned()));
    names.extend(TOPOLOGIES.iter().flat_map(|topology| topology.sites).map(ToString::to_string));
    names.extend(keys::names(app));

    for protocol in app.catalogue.iter() {
        let name = protocol.name();
        names.push(name.to_owned());
        let bugs = protocol.bugs().into_iter().map(|bug| bug.id.to_owned());
        let own: Vec<String> =
            bugs.chain(protocol.info().properties.clone().into_iter().map(str::to_owned)).collect();
        names.extend(own.iter().map(|own| format!("{name}/{own}")));
        names.extend(own);
    }
    names
}

/// What `list` says about a target, an event, a workload or an export.
fn listed(app: &App, what: &str) -> Option<String> {
    let kinds = [Kind::Targets, Kind::Events, Kind::Workloads, Kind::Exports];
    let kinds = kinds.into_iter().zip(["target", "event", "workload", "export"]);
    let args = List { what: None, of: None, protocol: None, by_topic: false };
    let mut lines = Vec::new();
    for (kind, called) in kinds {
        for row in super::list::rows(app, &args, kind) {
            if row["name"].as_str().is_some_and(|name| near::is_same(name, what)) {
                let name = row["name"].as_str().unwrap_or_default();
                let of = row["protocol"].as_str().map(|of| format!(" of {of}"));
                let about = row["summary"].as_str().map(|about| format!(": {about}"));
                let of = of.unwrap_or_default();
                let about = about.unwrap_or_default();
                lines.push(format!("{name}, {called}{of}{about}"));
            }
        }
    }
    (!lines.is_empty()).then(|| lines.join("\n"))
}

/// Describes the entry with exactly this name. If several kinds of entry have the name, the first kind below wins.
fn find(app: &App, what: &str) -> Option<String> {
    if let Some(entry) = app.catalogue.get(what) {
        return Some(protocol(entry));
    }

    // `PROTOCOL/NAME` is a bug or a property.
    if let Some((name, thing)) = what.split_once('/')
        && let Some(entry) = app.catalogue.get(name)
        && let Some(text) = bug(entry, thing).or_else(|| property(entry, thing))
    {
        // A scenario can have the same name as the bug or the property that it shows.
        let built_in =
            scenario(app, what).map(|built_in| format!("\n\n{built_in}")).unwrap_or_default();
        return Some(text + &built_in);
    }

    // Accept a scenario only with its folder, because its bare name may mean one of the kinds below.
    if let Some(text) = scenario(app, what)
        && what.contains('/')
    {
        return Some(text);
    }
    if let Some(text) = variant(app, what) {
        return Some(text);
    }

    if let Some(verb) = Verb::named(what) {
        return Some(format!("{}{}", fault(app, verb).trim_end(), keys_too(app, what)));
    }
    if ["lie", "lies", "liar", "byzantine"].contains(&what) {
        return Some(lies());
    }

    if let Some(measure) = app.catalogue.all_measures().iter().find(|measure| measure.name == what)
    {
        let kind = if measure.distribution {
            "a distribution, with many values per run"
        } else {
            "one value per run"
        };
        let unit = measure.unit.name();
        let key = keys_too(app, what);
        return Some(format!("{}: {}\n  unit: {unit}, {kind}{key}", measure.name, measure.about));
    }

    if let Some(topology) = Topology::named(what) {
        return Some(topology_text(topology));
    }

    // A key, a bug and a property can share a name, and several protocols may have it.
    let mut found = Vec::from_iter(key_or_option(app, what));
    for entry in app.catalogue.iter() {
        found.extend(bug(entry, what).or_else(|| property(entry, what)));
    }
    if found.is_empty() { None } else { Some(found.join("\n")) }
}

/// Describes the general keys with this name, and then the options of protocols.
fn key_or_option(app: &App, what: &str) -> Option<String> {
    let found = Vec::from_iter(keys::describe(app, what).into_iter().chain(option(app, what)));
    if found.is_empty() { None } else { Some(found.join("\n")) }
}

/// A further paragraph for a fault or a measure whose name is also a key, such as `timeout` or `operations`.
fn keys_too(app: &App, what: &str) -> String {
    key_or_option(app, what).map(|text| format!("\n\n{text}")).unwrap_or_default()
}

fn scenario(app: &App, name: &str) -> Option<String> {
    let built_in = scenario_files::built_in(name)?;
    // A program with other protocols cannot read every built-in scenario.
    Some(match read(built_in.text.as_bytes(), built_in.name, &app.catalogue) {
        Ok(scenario) => with_sites(app, built_in.name, built_in.text, &scenario),
        Err(_) => format!("{}\n\n{}", built_in.name, built_in.text.trim_end()),
    })
}

/// The name and the text of a scenario, and then each different layout of its sites as a comment.
fn with_sites(app: &App, name: &str, text: &str, scenario: &Scenario) -> String {
    let mut all = vec![name.to_owned(), text.trim_end().to_owned()];
    for (variant, subject) in scenario.members() {
        let Some(protocol) = app.catalogue.get(&subject.protocol) else { continue };
        let table = site_layout::of(variant, &|faults| protocol.info().tolerating(faults));
        let table = table.lines().map(|line| format!("# {line}")).collect::<Vec<_>>().join("\n");
        if !table.is_empty() && !all.contains(&table) {
            all.push(table);
        }
    }
    all.join("\n\n")
}

/// One variant of a built-in scenario, such as `raft/reads@lease`, as a complete scenario file.
fn variant(app: &App, name: &str) -> Option<String> {
    let (file, _) = name.rsplit_once('@')?;
    let built_in = scenario_files::built_in(file)?;
    let catalogue = app.catalogue;
    let scenario = read(built_in.text.as_bytes(), file, &catalogue).ok()?;
    let (left, variant) = scenario.called(name);
    let text = write(&variant, &catalogue, &[]).ok().filter(|_| left == file)?;
    Some(with_sites(app, name, &text, &variant))
}

/// Describes a protocol: its options, its promises, and the names that a scenario can use.
fn protocol(protocol: &dyn DynProtocol) -> String {
    let mut text = format!("{}: {}\n", protocol.name(), protocol.info().about);

    // The options come from their schema.
    let _ = writeln!(text, "\nOptions in the section [{}], with their defaults", protocol.name());
    let schema = options_schema(protocol);
    text.push_str(&options(&schema, &protocol.format().defaults()));

    // List what it promises, at what cost, and under which faults.
    let _ = writeln!(text, "\nProperties that it promises with the default options");
    for promise in protocol.contract(&protocol.format().default_options()).promises() {
        let _ = writeln!(text, "  {:22} {}", promise.property, promise.words);
    }
    let costs = protocol.info().closed_forms;
    if !costs.is_empty() {
        text.push_str("\nCosts with n nodes and without faults\n");
    }
    for cost in costs.iter() {
        let _ = writeln!(text, "  {:22} {:12} {}", cost.measure, cost.formula, cost.about);
    }
    let survives = protocol.contract(&protocol.format().default_options()).tolerated_faults();
    let kinds: Vec<&str> = survives.iter().map(|kind| kind.name()).collect();
    let _ = writeln!(text, "\nIt keeps its promises under these faults: {}", kinds.join(", "));

    // List the names that faults and clients can use.
    let roles: Vec<&str> = protocol.info().roles.iter().map(|(name, _)| *name).collect();
    let _ = writeln!(text, "\nRoles      {}", roles.join(", "));
    let _ = writeln!(text, "Messages   {}", protocol.info().kinds.join(", "));
    if !protocol.info().loads.is_empty() {
        let _ = writeln!(text, "Workloads  {}", protocol.info().loads.join(", "));
    }
    let requests = protocol
        .info()
        .loads
        .first()
        .map(|load| protocol.format().example_ops(load))
        .unwrap_or_default();
    if !requests.is_empty() {
        let _ = writeln!(text, "Requests   `{}`", requests.join("`, `"));
    }

    // The bugs are too many to list here.
    let bugs = protocol.plantable_bugs().len();
    let program = invocation::typed();
    let name = protocol.name();
    let _ =
        write!(text, "Bugs       {bugs} can be planted; `{program} list bugs {name}` shows them");

    if !protocol.info().lies.is_empty() {
        text.push_str("\n\nByzantine messages that the fault `forge` can send (its key `lie`)");
    }
    for (name, about) in protocol.info().lies.iter() {
        let _ = write!(text, "\n  {name:22}  {about}");
    }

    wrap_columns(&text)
}

/// Wraps each line at the width of the terminal. A wrapped line continues below the start of its last column.
fn wrap_columns(text: &str) -> String {
    let width = terminal::width();
    let wrap = |line: &str| {
        let indent = line.rfind("  ").map_or(2, |at| reports::words::width(&line[..at + 2]));
        reports::words::fill(line, width, indent.min(width / 2))
    };
    text.lines().map(wrap).collect::<Vec<_>>().join("\n")
}

/// A value as a scenario file can have it. A long time gets days and hours.
fn for_people(value: &Value) -> String {
    match value.as_str().map(str::parse::<sim_core::Span>) {
        Some(Ok(span)) => format!("\"{span}\""),
        _ => value.to_string(),
    }
}

/// The keys of a section with their defaults and descriptions.
fn options(schema: &Value, defaults: &serde_json::Map<String, Value>) -> String {
    let mut text = String::new();
    for (key, option) in schema["properties"].as_object().into_iter().flatten() {
        let default = defaults.get(key).or(option.get("default")).filter(|value| !value.is_null());
        let default = default.map(for_people).unwrap_or_default();
        let about = option["description"].as_str().unwrap_or_default().replace('\n', " ");
        let _ = writeln!(text, "  {key:18} {default:22} {about}");
    }
    text
}

/// The schema of a protocol's options, without references.
fn options_schema(protocol: &dyn DynProtocol) -> Value {
    let mut generator = schemars::generate::SchemaSettings::draft07()
        .with(|settings| settings.inline_subschemas = true)
        .into_generator();
    protocol.format().options_schema(&mut generator).to_value()
}

/// Describes each option of a protocol that has this name, or has a value of this name.
fn option(app: &App, what: &str) -> Option<String> {
    let mut found = Vec::new();
    for protocol in app.catalogue.iter() {
        let schema = options_schema(protocol);
        let defaults = protocol.format().defaults();
        let Some(options) = schema["properties"].as_object() else { continue };

        for (key, option) in options {
            // Skip the values of `bugs`, because bugs have descriptions of their own.
            let is_value = key != "bugs" && values(option).iter().any(|(value, _)| value == what);
            let heading = if is_value {
                format!("{what}: a value of `{key}` in [{}]", protocol.name())
            } else if key == what {
                format!("{key}: an option in [{}]", protocol.name())
            } else {
                continue;
            };
            found.push(describe_option(&heading, option, defaults.get(key)));
        }
    }
    if found.is_empty() { None } else { Some(found.join("\n")) }
}

/// Describes the option with this schema: what it does, its default and its values.
fn describe_option(heading: &str, option: &Value, default: Option<&Value>) -> String {
    let about = option["description"].as_str().unwrap_or_default().replace('\n', " ");
    let mut text = format!("{heading}. {about}\n");

    // Without a default value, the description says what happens.
    if let Some(value) = default.filter(|value| !value.is_null()) {
        let _ = writeln!(text, "  default   {}", for_people(value));
    }

    let names = Vec::from_iter(values(option).iter().map(|(value, _)| format!("\"{value}\"")));
    if !names.is_empty() {
        let _ = writeln!(text, "  values    {}", names.join(", "));
    }

    let wrap = |line: &str| reports::words::fill(line, terminal::width(), 2);
    text.trim_end().lines().map(wrap).collect::<Vec<_>>().join("\n")
}

/// The values that an option can have, if they have names.
fn values(option: &Value) -> Vec<(String, String)> {
    let lists = ["oneOf", "anyOf", "allOf"].iter().filter_map(|list| option[*list].as_array());
    let mut values = Vec::new();
    for schema in lists.flatten().chain([option]) {
        let about = schema["description"].as_str().unwrap_or_default();
        values.extend(schema["const"].as_str().map(|name| (name.to_owned(), about.to_owned())));
        let names = schema["enum"].as_array().into_iter().flatten().filter_map(Value::as_str);
        values.extend(names.map(|name| (name.to_owned(), String::new())));
        if let Some(inner) = schema["oneOf"].as_array().filter(|_| !std::ptr::eq(schema, option)) {
            let inner = inner.iter().filter_map(|choice| choice["const"].as_str());
            values.extend(inner.map(|name| (name.to_owned(), String::new())));
        }
    }
    values
}

fn bug(protocol: &dyn DynProtocol, id: &str) -> Option<String> {
    let bug = protocol.bugs().into_iter().find(|bug| bug.id == id)?;
    let needs: Vec<&str> = bug.needs.iter().map(|kind| kind.name()).collect();
    let needs = if needs.is_empty() { "no fault".to_owned() } else { needs.join(", ") };
    Some(format!(
        "{}/{}: {}\n  violates  {}\n  needs     {needs}\n  origin    {}\n  \
         see it    {} mutants --bug {}",
        protocol.name(),
        bug.id,
        bug.about,
        bug.breaks.join(", "),
        bug.origin,
        invocation::typed(),
        bug.id
    ))
}

fn property(protocol: &dyn DynProtocol, name: &str) -> Option<String> {
    let known =
        protocol.info().properties.clone().into_iter().find(|property| *property == name)?;
    let promises = protocol.contract(&protocol.format().default_options()).promises();
    let promise = promises.iter().find(|promise| promise.property == known);
    let words = promise.map_or_else(|| about_unpromised(protocol, known), |promise| promise.words);
    let under = match promise {
        None => "not promised with the default options".to_owned(),
        Some(promise) => {
            let kinds: Vec<&str> = promise.under.iter().map(|kind| kind.name()).collect();
            format!("promised under these faults: {}", kinds.join(", "))
        }
    };
    Some(format!("{}/{known}: {words}\n  {under}", protocol.name()))
}

/// Options that change what a fault causes.
const CHANGED_BY: [(FaultKind, &str); 1] = [(FaultKind::FullDisk, "heartbeats-wait-for-disk")];

/// The faults that make a node Byzantine. A scenario has no key for all of them.
fn lies() -> String {
    let mut text =
        "A Byzantine node can deviate from the protocol in any way. These faults make one:\n"
            .to_owned();
    for verb in Verb::all().filter(|verb| verb.kind().is_byzantine()) {
        let line = format!("{}: {}", verb.name(), verb.about());
        let _ = writeln!(text, "{}", reports::words::fill(&line, terminal::width(), 2).trim_end());
    }
    text + &format!("\n`{} explain forge` shows an example.", invocation::typed())
}

fn fault(app: &App, verb: Verb) -> String {
    let mut text = format!("{}: {}\n", verb.name(), verb.about());
    let kind = verb.kind();
    let _ = writeln!(text, "\nAn example:\n  [[faults]]\n  at = \"1s\"\n  {}\n", verb.example());
    let _ = writeln!(
        text,
        "`{} explain faults` shows the keys for its timing, such as `for`.",
        invocation::typed()
    );

    let tolerant = app.catalogue.iter().filter(|protocol| {
        protocol.contract(&protocol.format().default_options()).tolerated_faults().contains(&kind)
    });
    let names: Vec<&str> = tolerant.map(|protocol| protocol.name()).collect();
    if !names.is_empty() {
        let line = format!("These protocols promise to tolerate it: {}", names.join(", "));
        let _ = writeln!(text, "{}", reports::words::fill(&line, terminal::width(), 2));
    }

    if let Some(option) =
        CHANGED_BY.iter().find(|(of, _)| *of == kind).and_then(|(_, name)| option(app, name))
    {
        let _ = write!(text, "\nIts effect depends on an option of the protocol:\n{option}");
    }
    text
}

fn topology_text(topology: &Topology) -> String {
    let mut text = format!("{}: {}\n\nOne-way delays\n", topology.name, topology.about);
    let delays = topology.delays();
    for (i, from) in topology.sites.iter().enumerate() {
        for (j, to) in topology.sites.iter().enumerate().skip(i) {
            let _ = writeln!(text, "  {from:10} {to:10} {}", delays[i * topology.sites.len() + j]);
        }
    }
    let rule = format!(
        "Nodes and clients are assigned to the sites round-robin. A fault can name a site: \
         crash = \"{0}\" stops its nodes, and cut = \"{0} | rest\" also cuts off its clients.",
        topology.sites[0]
    );
    let rule = reports::words::fill(&rule, terminal::width(), 0);
    format!("{text}\n{}\n{rule}\n", site_layout::table(topology.name, &topology.into(), 5, 4))
}

/// The topologies that have a site with this name.
fn site(name: &str) -> Option<String> {
    let all = TOPOLOGIES
        .iter()
        .filter(|topology| topology.sites.iter().any(|site| near::is_same(site, name)));
    let all: Vec<String> =
        all.map(|topology| format!("{name} is a site of {}", topology_text(topology))).collect();
    (!all.is_empty()).then(|| all.join("\n"))
}
