//! The JSON Schema of a scenario file, with which editors complete keys and mark errors.

use super::clients::Section;
use super::expect::Statistic;
use super::line::When;
use super::overlay::DRAWN;
use super::target::Nodes;
use super::variants::ALSO;
use super::verb::is_bare;
use super::written::{MessageLine, OperationLine};
use super::{Bound, Count, Leap, Nemesis, limits};
use harness::Catalogue;
use schemars::generate::SchemaSettings;
use schemars::{JsonSchema, SchemaGenerator};
use serde_json::{Map, Value, json};
use sim_core::fault::{ArgumentValue, DiskLoss, Verb};
use sim_core::settings::{Clocks, Costs, NetworkSettings};
use sim_core::{Chance, Span, SpanRange};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the schema of a scenario file, in draft 7. It never allows `null`: TOML has none, and an editor that finds
/// it among the alternatives marks the whole value instead of the wrong part.
pub fn schema(catalogue: &(impl AsRef<Catalogue> + ?Sized)) -> Value {
    let catalogue = catalogue.as_ref();
    let mut generator = SchemaSettings::draft07().for_deserialize().into_generator();

    // The keys of the top level, with a section for each protocol.
    let mut keys = Map::new();
    add_run_keys(&mut keys, catalogue, &mut generator);
    add_workload_keys(&mut keys, catalogue, &mut generator);
    add_result_keys(&mut keys, catalogue, &mut generator);
    for protocol in catalogue.iter() {
        let about = format!("The options of {}.", protocol.name());
        add_key(
            &mut keys,
            protocol.name(),
            &about,
            protocol.format().options_schema(&mut generator).to_value(),
        );
    }
    add_overrides(&mut keys, &generator);

    // A file needs its size, or variants that give it. The services of real servers give the number of nodes.
    let mut sized = vec![vec!["nodes", "duration"], vec!["variants"], vec!["sweep"]];
    let with_services = catalogue.iter().filter(|protocol| protocol.info().adapter.runs_servers());
    sized.extend(with_services.map(|protocol| vec![protocol.name(), "duration"]));
    let sized = Vec::from_iter(sized.iter().map(|keys| json!({ "required": keys })));

    let mut whole = json!({
        "$schema": "http://json-schema.org/draft-07/schema#",
        "title": "A splitbrain scenario",
        "type": "object",
        "properties": keys,
        "required": ["title"],
        // Variants and sweeps may add these keys.
        "allOf": [
            { "anyOf": sized },
            { "anyOf": [
                { "required": ["protocol"] },
                { "required": ["protocols"] },
                { "required": ["variants"] }
            ] }
        ],
        "not": { "required": ["protocol", "protocols"] },
        "additionalProperties": false,
        "definitions": generator.take_definitions(true),
    });
    strip_nulls(&mut whole);
    whole
}

fn add_key(keys: &mut Map<String, Value>, name: &str, about: &str, schema: Value) {
    keys.insert(name.to_string(), described(schema, about));
}

/// Adds the keys that say what runs, for how long, and on which network and machines.
fn add_run_keys(
    keys: &mut Map<String, Value>,
    catalogue: &Catalogue,
    generator: &mut SchemaGenerator,
) {
    let mut key = |name, about, schema| add_key(keys, name, about, schema);

    // The file itself.
    let text = || json!({ "type": "string" });
    key("$schema", "The location of this schema. splitbrain ignores it.", text());
    key("format", "The version of the file format. Default: `1`.", json!({ "const": 1 }));
    key("title", "What the scenario shows, in one sentence. Required.", text());
    key(
        "claim",
        "A label for the statement that the scenario demonstrates, such as \
        `\"bully-split-brain\"`. It has no effect on a run.",
        text(),
    );

    // The cluster.
    let names: Vec<&str> = catalogue.iter().map(|entry| entry.name()).collect();
    key("protocol", "The protocol to run. Required without `protocols`.", json!({ "enum": names }));
    let several = json!({ "type": "array", "items": { "enum": names }, "minItems": 1 });
    key(
        "protocols",
        "Several protocols to compare. Each runs with the same seeds, faults and workload.",
        several,
    );
    let about = "The number of nodes. With `{ any = [3, 5] }`, one of the numbers is chosen at random for \
        each seed. With `{ tolerate = 1 }`, each protocol gets as many nodes as it needs to \
        tolerate one faulty node. Required.";
    key("nodes", about, of::<Count>(generator));

    // The length and the number of runs.
    let about = "For how long faults may occur, in simulated time. Afterwards the faults heal, and the \
        cluster must recover. Required.";
    key("duration", about, of::<Span>(generator));
    let about = "How long the cluster gets to recover after the faults have healed. Default: set by the \
        protocol.";
    key("settle", about, of::<Span>(generator));
    let seeds = json!({ "type": "integer", "minimum": 1, "maximum": 10_000_000 });
    key(
        "seeds",
        "How many seeds to run, starting with seed 0. Each seed is one run. Default: `100`.",
        seeds,
    );
    key("seed", "Run only this seed.", json!({ "type": "integer", "minimum": 0 }));

    // The surroundings of the nodes.
    let about = "The network between all nodes: delay, loss, bandwidth.";
    key("network", about, of::<NetworkSettings>(generator));
    key(
        "costs",
        "How much simulated time disks and CPUs take for their work.",
        of::<Costs>(generator),
    );
    key(
        "clocks",
        "The skew and drift that the clocks of the nodes have from the start of a run.",
        of::<Clocks>(generator),
    );
}

/// Adds the keys for requests and faults, and `like`.
fn add_workload_keys(
    keys: &mut Map<String, Value>,
    catalogue: &Catalogue,
    generator: &mut SchemaGenerator,
) {
    let mut key = |name, about, schema| add_key(keys, name, about, schema);

    key("clients", "The clients and their requests.", clients(catalogue, generator));
    let faults = json!({ "type": "array", "items": fault(generator) });
    key(
        "faults",
        "Scripted faults. Each has a time (`at`) or a triggering event (`on`), and one key for \
        its kind, such as `crash = \"n1\"`.",
        faults,
    );
    let messages = json!({ "type": "array", "items": message(generator) });
    key(
        "messages",
        "Scripted faults that each drop, delay, corrupt or duplicate a single message.",
        messages,
    );
    let operations = json!({ "type": "array", "items": operation(generator) });
    key(
        "operations",
        "Scripted requests, each with its time and its client. They replace the random workload, \
        unless `clients.others-random` is set.",
        operations,
    );

    let products = catalogue
        .iter()
        .flat_map(|protocol| protocol.format().products())
        .map(|product| product.name);
    let product = json!({ "enum": products.collect::<BTreeSet<_>>() });
    let about = "The real product whose defaults and limits the protocol should use, such as \
        `\"zookeeper-3.8\"`. This is short for `like` in the section of the protocol. With \
        several protocols, you can list one product for each.";
    key("like", about, json!({ "anyOf": [product, { "type": "array", "items": product }] }));

    key("nemesis", "Random faults.", nemesis(generator));
    let about = "The settings of `splitbrain explore`, which tries every order of events: the requests to \
        send, and the bounds of the search.";
    key("explore", about, of::<super::Explore>(generator));
}

/// Adds the keys that say how results are judged.
fn add_result_keys(
    keys: &mut Map<String, Value>,
    catalogue: &Catalogue,
    generator: &mut SchemaGenerator,
) {
    let mut key = |name, about, schema| add_key(keys, name, about, schema);

    let about = "Failures that you have accepted, each under a name of your choice. The report counts and \
        shows them, but they do not fail the build.";
    key("known-failures", about, of::<super::known_failures::KnownFailures>(generator));
    let about = "What `splitbrain shrink` recorded about the failure, before the bug was fixed.";
    key("regression", about, of::<super::Regression>(generator));
    let about = "Your expectations about the results, which are checked in addition to the promises of \
        the protocol.";
    key("expect", about, expect(catalogue, generator));
}

/// Adds `[swarm]`, `[sweep]` and `[variants]`, which replace the values of the keys so far.
fn add_overrides(keys: &mut Map<String, Value>, generator: &SchemaGenerator) {
    let about = "Settings that vary from seed to seed. Give a key of the scenario a list of values, and \
        one of them is chosen at random for each seed.";
    let mut swarm = described(lists(keys, generator), about);
    let about = "Settings that apply together in only one of 16 seeds, such as a large cluster that is \
        slow to run. [sweep] has no such section.";
    swarm["properties"][super::swarm::RARE] =
        described(json!({ "$ref": "#/properties/swarm" }), about);

    let about = "Settings to compare. Give a key of the scenario a list of values, and each combination \
        of values runs as one variant.";
    let sweep = described(json!({ "$ref": "#/properties/swarm" }), about);
    let variants = variants(keys);

    keys.insert("swarm".into(), swarm);
    keys.insert("sweep".into(), sweep);
    keys.insert("variants".into(), variants);
}

fn of<T: JsonSchema>(generator: &mut SchemaGenerator) -> Value {
    generator.subschema_for::<T>().to_value()
}

/// Stores a schema under a name, and returns a reference to it.
fn define(name: &str, schema: Value, generator: &mut SchemaGenerator) -> Value {
    generator.definitions_mut().insert(name.into(), schema);
    json!({ "$ref": format!("#/definitions/{name}") })
}

/// A schema with a description. Draft 7 ignores all keys next to a `$ref`, so a reference is wrapped.
fn described(schema: Value, about: &str) -> Value {
    match schema {
        Value::Object(mut fields) if !fields.contains_key("$ref") => {
            fields.entry("description").or_insert_with(|| about.into());
            Value::Object(fields)
        }
        reference => json!({ "description": about, "allOf": [reference] }),
    }
}

/// The section `[nemesis]`, with the keys that serde skips.
fn nemesis(generator: &mut SchemaGenerator) -> Value {
    let mut table = Nemesis::json_schema(generator).to_value();

    let about = "Start and heal partitions in turn, as Jepsen does, and not by `every` and `for`. The \
        value is the mean length of a partition, and also the mean time until the next one.";
    table["properties"]["partitions"] = described(of::<Span>(generator), about);

    let about = "Whether, in half of the seeds, faults are triggered by the messages that a Maelstrom \
        node sends or receives. See docs/guides/programs.md#faults. Default: true \
        in a swarm without `moments`.";
    table["properties"]["aim"] = described(of::<bool>(generator), about);

    let about = "Whether a swarm may crash one node for the rest of a run. Write `false` if the system needs all its \
                 nodes. Default: `true`.";
    table["properties"]["forever"] = described(of::<bool>(generator), about);

    let about = "Nodes or services that random faults do not target. A partition can still separate other \
        nodes from them.";
    table["properties"]["spare"] = described(of::<Nodes>(generator), about);

    let about = "Whether to crash unmodified programs at their crash points, such as just before an \
        fsync. `none` never does, `some` does in each seed that has crashes, and `all` injects \
        these crashes and no other random fault. See docs/reference/machine.md#crash-points. \
        Default: as with `some`, in a part of the seeds of a swarm.";
    table["properties"]["crash-points"] =
        described(of::<crate::nemesis::crash_points::CrashPoints>(generator), about);

    define("Nemesis", table, generator)
}

/// A fault: the keys of [`When`] with `at` or `on`, and exactly one verb.
fn fault(generator: &mut SchemaGenerator) -> Value {
    let mut table = When::json_schema(generator).to_value();
    let on = &mut table["properties"]["on"];
    let about = on["description"].take();
    let event = json!({ "type": "string", "examples": ["leads", "sends vote"] });
    *on = json!({ "description": about, "anyOf": [event, on["anyOf"][0].take()] });
    let mut one = Vec::new();
    for verb in Verb::basic() {
        let about = sentence(verb.about());
        table["properties"][verb.name()] = described(arguments(verb, generator), &about);
        one.push(json!({ "required": [verb.name()] }));
    }
    table["oneOf"] = one.into();
    table["anyOf"] = json!([{ "required": ["at"] }, { "required": ["on"] }]);
    table
}

/// A description with a capital letter and a full stop, as all others have.
fn sentence(about: &str) -> String {
    let (first, rest) = about.split_at(1);
    format!("{}{rest}.", first.to_uppercase())
}

/// The arguments of a fault as a table, or the first one alone if all others are optional.
fn arguments(verb: Verb, generator: &mut SchemaGenerator) -> Value {
    let mut fault = verb.fault();
    let arguments = fault.arguments();
    let is_bare = is_bare(&arguments);

    let mut keys = Map::new();
    let mut required = Vec::new();
    for argument in arguments {
        if !argument.value.is_optional() {
            required.push(argument.key);
        }
        let schema = argument_value(argument.value, generator);
        keys.insert(argument.key.to_string(), described(schema, argument.about));
    }

    let mut whole = table(keys);
    whole["required"] = json!(required);
    if is_bare { json!({ "anyOf": [of::<Nodes>(generator), whole] }) } else { whole }
}

/// The values that one argument of a fault may have.
fn argument_value(value: ArgumentValue<'_>, generator: &mut SchemaGenerator) -> Value {
    let number = |min: i64, max: i64| json!({ "type": "integer", "minimum": min, "maximum": max });
    match value {
        ArgumentValue::One(_)
        | ArgumentValue::Some(_)
        | ArgumentValue::Others(_)
        | ArgumentValue::Sides(_)
        | ArgumentValue::Links(_) => of::<Nodes>(generator),
        ArgumentValue::Kinds(_) => of::<Vec<String>>(generator),

        ArgumentValue::Rate(..) | ArgumentValue::Share(..) => of::<Chance>(generator),
        ArgumentValue::Time(..) | ArgumentValue::Later(_) => of::<SpanRange>(generator),
        ArgumentValue::Factor(..) => {
            number((*limits::FACTOR.start()).into(), (*limits::FACTOR.end()).into())
        }
        ArgumentValue::Disk(_) => of::<DiskLoss>(generator),
        ArgumentValue::Jump(..) => of::<Leap>(generator),
        ArgumentValue::Drift(_) => {
            number((*limits::PPM.start()).into(), (*limits::PPM.end()).into())
        }

        ArgumentValue::Lie(_)
        | ArgumentValue::Version(_)
        | ArgumentValue::Action(_)
        | ArgumentValue::Text(_, []) => of::<String>(generator),
        ArgumentValue::Text(_, words) => json!({ "enum": words }),
    }
}

/// Variants by their names, each with the keys that it changes.
fn variants(keys: &Map<String, Value>) -> Value {
    let may = |key: &str| DRAWN.contains(&key) || ALSO.contains(&key) || is_section(key, keys);
    let same = |key: &String| (key.clone(), json!({ "$ref": format!("#/properties/{key}") }));
    let own = table(keys.keys().filter(|key| may(key)).map(same).collect());
    let names = "^[A-Za-z0-9._-]{1,60}$";
    json!({
        "description": "Named copies of the scenario, each with some keys changed. All run with the same \
            seeds, so that you can compare them.",
        "type": "object",
        "patternProperties": { names: own },
        "additionalProperties": false,
    })
}

/// Lists of values for each key, or for the keys of each section. Their items refer to the schemas of these keys.
fn lists(keys: &Map<String, Value>, generator: &SchemaGenerator) -> Value {
    let list = |path: &str| json!({ "type": "array", "items": { "$ref": path }, "minItems": 1 });
    let mut lists = Map::new();
    for (key, schema) in keys {
        if !DRAWN.contains(&key.as_str()) && !is_section(key, keys) {
            continue;
        }

        let path = format!("#/properties/{key}");
        let (section_path, section) = match schema["allOf"][0]["$ref"].as_str() {
            Some(definition) => (definition, resolved(&schema["allOf"][0], generator)),
            None => (path.as_str(), schema),
        };

        // A section may have a list of whole tables, or a list for each of its keys.
        let mut allowed = list(&path);
        if let Some(own) = section["properties"].as_object() {
            let mut each = Map::new();
            for name in own.keys() {
                each.insert(name.clone(), list(&format!("{section_path}/properties/{name}")));
            }
            allowed = json!({ "anyOf": [allowed, table(each)] });
        }
        lists.insert(key.clone(), allowed);
    }
    table(lists)
}

/// Whether a key is the section of a protocol.
fn is_section(key: &str, keys: &Map<String, Value>) -> bool {
    keys["protocol"]["enum"].as_array().is_some_and(|names| names.iter().any(|name| name == key))
}

/// A fault of one message: exactly one of the things that can happen to it.
fn message(generator: &mut SchemaGenerator) -> Value {
    let mut table = MessageLine::json_schema(generator).to_value();
    let things = ["lose", "damage", "late", "held-back", "again", "stale"];
    table["required"] = json!(["link", "at"]);
    table["oneOf"] = things.map(|thing| json!({ "required": [thing] })).to_vec().into();
    table
}

fn operation(generator: &mut SchemaGenerator) -> Value {
    let mut table = OperationLine::json_schema(generator).to_value();
    table["required"] = json!(["at", "do"]);
    table
}

/// Returns the schema of `[clients]`: the keys that all loads share, and all keys that any load has.
fn clients(catalogue: &Catalogue, generator: &mut SchemaGenerator) -> Value {
    let mut section = Section::json_schema(generator).to_value();

    // Collect the names and the keys of all loads.
    let mut load_keys = BTreeMap::new();
    let mut loads: Vec<String> = Vec::new();
    for protocol in catalogue.iter() {
        for load in protocol.info().loads.clone() {
            let schema = protocol.format().load_schema(generator).to_value();
            add_load_keys(&mut load_keys, resolved(&schema, generator));
            if !loads.iter().any(|known| known == load) {
                loads.push(load.to_string());
            }
        }
    }

    // Add them to the section. A key that all loads share keeps its own schema.
    for (key, forms) in load_keys {
        if section["properties"].get(&key).is_none() {
            section["properties"][key] = match forms.as_slice() {
                [only] => only.clone(),
                several => json!({ "anyOf": several }),
            };
        }
    }

    let about = section["properties"]["load"]["description"].take();
    section["properties"]["load"] = json!({ "description": about, "enum": loads });
    section
}

/// Adds the schema of each key of a load. Two loads may have different schemas for one key; both are kept.
fn add_load_keys(all: &mut BTreeMap<String, Vec<Value>>, load: &Value) {
    let Some(keys) = load.get("properties").and_then(Value::as_object) else { return };
    for (key, schema) in keys {
        let forms = all.entry(key.clone()).or_default();
        if !forms.contains(schema) {
            forms.push(schema.clone());
        }
    }
}

/// The definition that a reference leads to.
fn resolved<'a>(schema: &'a Value, generator: &'a SchemaGenerator) -> &'a Value {
    let name = schema["$ref"].as_str().and_then(|path| path.rsplit('/').next());
    name.and_then(|name| generator.definitions().get(name)).unwrap_or(schema)
}

/// A section with these keys and no others.
fn table(properties: Map<String, Value>) -> Value {
    json!({ "type": "object", "properties": properties, "additionalProperties": false })
}

/// Every measure with a value, or with one for each statistic. `name` is the name of the table of statistics.
fn measures_of(
    catalogue: &Catalogue,
    value: &Value,
    name: &str,
    generator: &mut SchemaGenerator,
) -> Value {
    let statistics =
        Statistic::ALL.iter().map(|statistic| (statistic.name().to_string(), value.clone()));
    let statistics = define(name, table(statistics.collect()), generator);
    let of = |distribution| if distribution { &statistics } else { value };
    let all = catalogue.all_measures();
    let measures =
        all.iter().map(|measure| (measure.name.to_string(), of(measure.distribution).clone()));
    table(measures.collect())
}

/// Returns the schema of `[expect]`.
fn expect(catalogue: &Catalogue, generator: &mut SchemaGenerator) -> Value {
    // A measure has one bound, or one for each statistic.
    let bound = of::<Bound>(generator);
    let measures = measures_of(catalogue, &bound, "BoundsOfStatistics", generator);
    let measures = define("BoundsOfMeasures", measures, generator);

    // The protocol is not known here, so the properties of all protocols are allowed.
    let mut properties: Vec<&str> = Vec::new();
    for protocol in catalogue.iter() {
        properties.extend(protocol.info().properties.clone());
    }
    properties.sort_unstable();
    properties.dedup();
    let property = define("PropertyName", json!({ "enum": properties }), generator);
    let properties = json!({ "type": "array", "items": property });

    let mut keys = Map::new();
    let mut key = |name: &str, about: &str, schema: &Value| {
        keys.insert(name.to_string(), described(schema.clone(), about));
    };
    key(
        "holds",
        "Properties that must hold in every run, even if the protocol does not promise them \
            under these faults. `splitbrain list properties` shows all properties.",
        &properties,
    );
    key(
        "breaks",
        "Properties that you expect to fail. Each must be violated in at least one run.",
        &properties,
    );
    key(
        "each",
        "Expectations about metrics that every single run must meet, such as `elections = \">= \
        2\"`.",
        &measures,
    );
    key(
        "all",
        "Expectations about metrics over all runs together, such as `failover.p99 = \"< 2s\"`.",
        &measures,
    );

    // A comparison is a text, so the schema can only give an example.
    let comparison = json!({ "type": "string", "examples": ["pbft > 3 x raft"] });
    let comparison = define("ComparisonOfMeasure", comparison, generator);
    let about = "Expectations that compare a metric of two protocols or variants over all runs, such as \
        `messages-per-op = \"pbft > 3 x raft\"`.";
    key(
        "between",
        about,
        &measures_of(catalogue, &comparison, "ComparisonsOfStatistics", generator),
    );
    table(keys)
}

/// Removes `null` from all alternatives and defaults.
fn strip_nulls(schema: &mut Value) {
    match schema {
        Value::Array(items) => items.iter_mut().for_each(strip_nulls),
        Value::Object(fields) => {
            fields.retain(|key, value| key != "default" || !value.is_null());

            // A list with one type left becomes that type.
            if let Some(Value::Array(types)) = fields.get_mut("type") {
                types.retain(|name| name != "null");
                if let [only] = types.as_slice() {
                    let only = only.clone();
                    fields.insert("type".into(), only);
                }
            }

            // A single alternative is no choice. As `allOf`, it lets an editor mark the wrong part of the value.
            if let Some(Value::Array(choices)) = fields.get_mut("anyOf") {
                choices.retain(|choice| *choice != json!({ "type": "null" }));
                if choices.len() == 1 {
                    let only = fields.remove("anyOf").unwrap_or_default();
                    fields.insert("allOf".into(), only);
                }
            }

            if let Some(Value::Array(choices)) = fields.get_mut("enum") {
                choices.retain(|choice| !choice.is_null());
            }

            fields.values_mut().for_each(strip_nulls);
        }
        _ => {}
    }
}
