//! The tables of options in `docs/catalogue`. They come from the schema, so they say what an editor shows.
//!
//! A table stands between two comments. The first one names sections of a scenario file, and may select rows:
//!
//! ```text
//! <!-- options of etcd etcd-recipes; without raft -->
//! <!-- end of options -->
//! ```
//!
//! - `options of` takes `top`, sections such as `network` or `raft`, and tables in them such as `swim.changes`.
//!   `load options of` takes protocols, and stands for what their loads add to `[clients]`.
//!   `load options of all` has the keys that all loads share.
//! - `only` and `except` take keys. `without` takes a section, and leaves out the rows that are the same there.
//!
//! Rows keep the order that they have on the page, and new ones go last. A description that ends with `Default: …`,
//! `Not set: …` or `Required…` has this end in the column of defaults.

use protocols::{Catalogue, DynProtocol};
use scenarios::format::schema;
use schemars::generate::SchemaSettings;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

const UPDATE: &str = ".ci/update";
const END: &str = "<!-- end of options -->\n";
/// The most values that a row lists.
const VALUES: usize = 8;

#[derive(Clone, PartialEq)]
struct Row {
    key: String,
    kind: String,
    default: String,
    /// The values that `like` gives it, by product.
    products: BTreeMap<&'static str, String>,
    meaning: String,
}

/// Rows by their section. Those of the loads of `raft` are in `load raft`.
type Sections = BTreeMap<String, Vec<Row>>;

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// The schema that a reference leads to.
fn resolved<'a>(at: &'a Value, whole: &'a Value) -> &'a Value {
    match at["$ref"].as_str() {
        Some(path) => resolved(whole.pointer(&path[1..]).expect("a definition"), whole),
        None if at["properties"].is_object() => at,
        None => at["allOf"].get(0).map_or(at, |one| resolved(one, whole)),
    }
}

/// The words for the forms that a value may have.
fn forms(at: &Value, whole: &Value) -> Vec<String> {
    let word = |word: &str| vec![word.to_owned()];
    match at["$ref"].as_str().and_then(|path| path.rsplit('/').next()) {
        Some("Span" | "Time") => return word("time"),
        Some("SpanRange") => return word("time range"),
        Some("Chance") => return word("probability"),
        Some("Nodes") => return word("targets"),
        Some(_) => return forms(resolved(at, whole), whole),
        None => {}
    }
    let parts = ["allOf", "anyOf", "oneOf"].into_iter().flat_map(|form| list(&at[form]));
    let fixed = list(&at["enum"]).chain(at.get("const")).filter(|value| !value.is_null());
    let mut all: Vec<String> = fixed.map(|value| format!("`{value}`")).collect();
    all.extend(parts.flat_map(|part| forms(part, whole)));
    all.dedup();
    if all.len() > VALUES || all.is_empty() && at["enum"].is_array() {
        return word("name");
    }
    if !all.is_empty() {
        return all;
    }
    match at["type"].as_str().or(at["type"][0].as_str()) {
        Some("null") => Vec::new(),
        Some("boolean") => vec!["`true`".to_owned(), "`false`".to_owned()],
        Some("string") => word("text"),
        Some("object") => word("table"),
        Some("integer") => word(&match (at["minimum"].as_u64(), at["maximum"].as_u64()) {
            (Some(min @ 1..), Some(max)) => format!("number from {min} to {}", spaced(max)),
            (Some(min @ 1..), None) => format!("number from {min}"),
            (_, Some(max)) => format!("number up to {}", spaced(max)),
            (_, None) => "number".to_owned(),
        }),
        Some("array") => word(match forms(&at["items"], whole).first().map(String::as_str) {
            Some("table") => "list of tables",
            Some(form) if form.starts_with("number") => "list of numbers",
            Some("text") => "list of texts",
            _ => "list of names",
        }),
        _ => panic!("`forms` has no word for {at}"),
    }
}

/// `10 000` for 10000.
fn spaced(number: u64) -> String {
    match number {
        0..1000 => number.to_string(),
        _ => format!("{} {:03}", spaced(number / 1000), number % 1000),
    }
}

fn row(key: &str, at: &Value, is_required: bool, whole: &Value) -> Row {
    let about = |at: &Value| at["description"].as_str().unwrap_or_default().replace('\n', " ");
    let mut meaning = about(at);
    assert!(!meaning.is_empty(), "`{key}` needs a doc comment");
    let mut default = match toml::Value::try_from(&at["default"]) {
        Ok(value) => format!("`{value}`"),
        Err(_) => (if is_required { "required" } else { "–" }).to_owned(),
    };
    for (start, word) in [(" Default: ", ""), (" Not set: ", ""), (" Required", "required")] {
        if let Some((before, after)) = meaning.rsplit_once(start) {
            default = format!("{word}{}", after.trim_end_matches('.'));
            meaning.truncate(before.len());
        }
    }
    // The values describe themselves, unless the key does it.
    let values = list(&resolved(at, whole)["oneOf"]);
    let values =
        values.filter_map(|one| Some((format!("`{}`", one["const"].as_str()?), about(one))));
    let values: Vec<(String, String)> = values.collect();
    if values.len() <= VALUES && !values.iter().any(|(value, _)| meaning.contains(value)) {
        meaning.extend(values.iter().map(|(value, about)| format!(" {value}: {about}")));
    }
    let mut forms = forms(at, whole);
    let last = forms.pop().expect("a form");
    let kind = if forms.is_empty() { last } else { format!("{} or {last}", forms.join(", ")) };
    Row { key: key.to_owned(), kind, default, products: BTreeMap::new(), meaning }
}

/// The keys of a table, except those that `skip` names.
fn rows(at: &Value, whole: &Value, skip: impl Fn(&str) -> bool) -> Vec<Row> {
    let at = resolved(at, whole);
    let keys = at["properties"].as_object().into_iter().flatten().filter(|(key, _)| !skip(key));
    let is_required = |key: &str| list(&at["required"]).any(|one| one == key);
    keys.map(|(key, one)| row(key, one, is_required(key), whole)).collect()
}

/// The sections that do not depend on the protocol.
fn common_sections() -> Sections {
    let whole = schema(&Catalogue(&[]));
    let keys = &whole["properties"];
    let mut all = Sections::new();
    for name in
        ["network", "costs", "clocks", "clients", "nemesis", "explore", "regression", "expect"]
    {
        all.insert(name.to_owned(), rows(&keys[name], &whole, |_| false));
    }
    let known = &keys["known-failures"]["additionalProperties"];
    all.insert("known-failures".to_owned(), rows(known, &whole, |_| false));

    // The kinds of fault have tables of their own.
    let faults = &keys["faults"]["items"];
    let is_kind = |key: &str| list(&faults["oneOf"]).any(|one| one["required"][0] == key);
    for name in ["faults", "messages", "operations"] {
        all.insert(
            name.to_owned(),
            rows(&keys[name]["items"], &whole, |key| name == "faults" && is_kind(key)),
        );
    }
    let on = rows(&faults["properties"]["on"]["anyOf"][1], &whole, |_| false);
    let top = rows(&whole, &whole, |key| {
        all.contains_key(key) || ["swarm", "sweep", "variants"].contains(&key)
    });
    all.extend([("faults.on".to_owned(), on), ("top".to_owned(), top)]);
    all
}

/// The section of a protocol, the lists of tables in it, and the options of its loads.
fn add_protocol(all: &mut Sections, protocol: &dyn DynProtocol, whole: &Value) {
    let name = protocol.name();
    let mut section = resolved(&whole["properties"][name], whole).clone();
    // Protocols that share a schema may differ in their defaults.
    for (key, default) in protocol.format().defaults() {
        if let Some(one) = section["properties"].get_mut(&key) {
            one["default"] = default;
            all.insert(format!("{name}.{key}"), rows(&one["items"], whole, |_| false));
        }
    }
    let mut own = rows(&section, whole, |_| false);
    for product in protocol.format().products() {
        let values: toml::Table = product.options.parse().expect("TOML");
        for (key, value) in values {
            let row = own.iter_mut().find(|row| row.key == key).expect("an option");
            row.products.insert(product.name, format!("`{value}`"));
        }
    }
    all.insert(name.to_owned(), own);
    if !protocol.info().loads.is_empty() {
        // The section `clients` of the schema mixes all loads, so this takes the part that it is made of.
        let mut generator = SchemaSettings::draft07().for_deserialize().into_generator();
        let mut load = protocol.format().load_schema(&mut generator).to_value();
        load["definitions"] = generator.take_definitions(true).into();
        let is_shared = |key: &str| ["backoff", "jitter"].contains(&key);
        let shared = rows(&load, &load, |key| !is_shared(key));
        assert!(shared.len() == 2, "the clients of {name} cannot back off");
        all.insert("load all".to_owned(), shared);
        all.insert(format!("load {name}"), rows(&load, &load, is_shared));
    }
}

fn sections() -> Sections {
    let (mut all, whole) = (common_sections(), schema(&protocols::all()));
    protocols::all().iter().for_each(|entry| add_protocol(&mut all, entry, &whole));
    // Only the command has `program` and `server`. Their options come from the schema that the command printed.
    let stored = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/scenario.schema.json"));
    let stored: Value = serde_json::from_str(&stored.expect("the schema")).expect("JSON");
    let is_known = |key: &str| whole["properties"]["clients"]["properties"].get(key).is_some();
    all.insert("load program".into(), rows(&stored["properties"]["clients"], &stored, is_known));
    for (name, section) in stored["properties"].as_object().expect("keys") {
        if whole["properties"].get(name).is_none() {
            all.insert(name.clone(), rows(section, &stored, |_| false));
            for (key, one) in resolved(section, &stored)["properties"].as_object().expect("keys") {
                let table = one
                    .get("items")
                    .or(one.get("$ref").or(one.get("allOf")).map(|_| one))
                    .unwrap_or(&one["additionalProperties"]);
                all.insert(format!("{name}.{key}"), rows(table, &stored, |_| false));
            }
        }
    }
    all
}

/// The table that a comment asks for. `covered` gets the keys that it accounts for, with their sections.
fn table(comment: &str, old: &str, all: &Sections, covered: &mut BTreeSet<String>) -> String {
    let words = |start: &str| -> Vec<&str> {
        let parts = comment.split(';').filter_map(|part| part.trim().strip_prefix(start));
        parts.flat_map(str::split_whitespace).collect()
    };
    let (load, head) = if comment.starts_with("load ") { ("load ", "Option") } else { ("", "Key") };
    let of = |name: &str| {
        all.get(&format!("{load}{name}"))
            .unwrap_or_else(|| panic!("`{comment}`: no section {name}"))
    };
    let names = words(&format!("{load}options of "));
    let (only, except, without) = (words("only "), words("except "), words("without "));
    for key in only.iter().chain(&except) {
        let mut rows = names.iter().flat_map(|name| of(name));
        assert!(rows.any(|row| row.key == *key), "`{comment}`: no key {key}");
    }
    // Each row with the sections that have it.
    let mut rows: Vec<(&Row, Vec<String>)> = Vec::new();
    for (name, row) in names.iter().flat_map(|name| of(name).iter().map(move |row| (name, row))) {
        let key = row.key.as_str();
        if except.contains(&key) || !only.is_empty() && !only.contains(&key) {
            continue;
        }
        covered.insert(format!("{load}{name}: {key}"));
        match rows.iter_mut().find(|(other, _)| *other == row) {
            Some((_, owners)) => owners.push(format!("`{name}`")),
            None => rows.push((row, vec![format!("`{name}`")])),
        }
    }
    rows.retain(|(row, _)| !without.iter().any(|name| of(name).contains(row)));
    rows.sort_by_key(|(row, _)| old.find(&format!("\n| `{}` ", row.key)).unwrap_or(usize::MAX));

    let products: BTreeSet<&str> =
        rows.iter().flat_map(|(row, _)| row.products.keys().copied()).collect();
    let heads: String = products.iter().map(|name| format!(" With `{name}` |")).collect();
    let rule = "---|".repeat(4 + products.len());
    let mut text = format!("| {head} | Type | Default |{heads} Meaning |\n|{rule}\n");
    for (row, owners) in &rows {
        let mut cells = vec![format!("`{}`", row.key), row.kind.clone(), row.default.clone()];
        if owners.len() < names.len() {
            cells[0] += &format!(" ({})", owners.join(", "));
        }
        cells.extend(
            products.iter().map(|name| row.products.get(name).cloned().unwrap_or_default()),
        );
        cells.push(with_links(&row.meaning));
        let cells: Vec<String> = cells.iter().map(|cell| cell.replace('|', "\\|")).collect();
        text += &format!("| {} |\n", cells.join(" | "));
    }
    if rows.is_empty() { String::new() } else { text }
}

/// Turns each path of the manual into a link. Descriptions are plain text, because terminals and editors show them.
fn with_links(description: &str) -> String {
    assert!(
        !description.contains("]("),
        "write `See docs/PAGE.md.` instead of a link: {description}"
    );

    let mut words = Vec::new();
    for word in description.split(' ') {
        let Some(path) = word.strip_prefix("docs/").and_then(|path| path.strip_suffix('.')) else {
            words.push(word.to_owned());
            continue;
        };
        let page = path.split('#').next().expect("a page");
        words.push(format!("[{page}](../{path})."));
    }
    words.join(" ")
}

/// A page with its tables written anew.
fn rewritten(page: &str, all: &Sections, covered: &mut BTreeSet<String>) -> String {
    let (mut new, mut rest) = (String::new(), page);
    while let Some(line) = rest.split_inclusive('\n').next() {
        new += line;
        rest = &rest[line.len()..];
        let comment = line.strip_prefix("<!-- ").and_then(|line| line.strip_suffix(" -->\n"));
        if let Some(comment) = comment.filter(|comment| comment.contains("options of ")) {
            let end = rest.find(END).filter(|end| !rest[..*end].contains("\n\n"));
            let (old, after) = rest.split_at(end.unwrap_or_else(|| panic!("{line}needs {END}")));
            new += &table(comment, old, all, covered);
            rest = after;
        }
    }
    new
}

#[test]
fn the_tables_of_the_manual_have_every_option_as_the_schema_describes_it() {
    let (all, mut covered, mut stale) = (sections(), BTreeSet::new(), String::new());
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs");
    for page in fs::read_dir(docs.join("catalogue")).expect("a folder").flatten() {
        let Ok(old) = fs::read_to_string(page.path()) else { continue };
        let new = rewritten(&old, &all, &mut covered);
        if new != old && std::env::var_os("SPLITBRAIN_UPDATE").is_some() {
            fs::write(page.path(), new).expect("the page can be written");
        } else if let Some((is, must)) = old.lines().zip(new.lines()).find(|(is, must)| is != must)
        {
            stale += &format!("{:?}\n  page:   {is}\n  schema: {must}\n", page.file_name());
        }
    }
    assert!(stale.is_empty(), "{stale}Edit the doc comment, not the table. Then run: {UPDATE}");
    let keys = all.iter().flat_map(|(name, rows)| rows.iter().map(move |row| (name, &row.key)));
    let keys = keys.map(|(name, key)| format!("{name}: {key}"));
    let missing: Vec<String> = keys.filter(|key| !covered.contains(key)).collect();
    assert!(missing.is_empty(), "no table has {missing:#?}\nSee {} to add one.", file!());
}

/// A key with its default says the same as no key. `reference.rs` checks the sections that all protocols share.
#[test]
fn the_defaults_of_protocols_and_loads_are_those_of_the_reader() {
    let (all, mut wrong) = (sections(), Vec::new());
    for protocol in protocols::all().iter() {
        let name = protocol.name();
        let loads = protocol.info().loads.first().map(|load| (format!("load {name}"), Some(*load)));
        for (section, load) in loads.into_iter().chain([(name.to_owned(), None)]) {
            for row in all[&section].iter().filter(|row| row.default.starts_with('`')) {
                let line = format!("{} = {}", row.key, row.default.trim_matches('`'));
                let table = DeTable::parse(&line).expect("TOML");
                let table = Spanned::new(table.span(), DeValue::Table(table.into_inner()));
                let changed = match load {
                    Some(load) => protocol
                        .format()
                        .read_load(load, table)
                        .map(|it| protocol.format().write_load(load, &it)),
                    None => protocol
                        .format()
                        .read_options(table)
                        .map(|it| protocol.format().write_options(&it)),
                };
                if !changed.as_ref().is_ok_and(|keys| keys.is_empty()) {
                    wrong.push(format!("{section}: {line} gives {changed:?}"));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}
