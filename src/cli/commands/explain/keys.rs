//! Describes the keys and sections of scenario files, from their schema.

use crate::cli::app::App;
use crate::cli::output::terminal;
use serde_json::Value;
use sim_core::fault::Verb;

/// These sections repeat the other keys of a file.
const REPEATING: [&str; 3] = ["variants", "swarm.rare", "sweep"];

/// `list` shows longer lists of words, such as the protocols.
const MAX_WORDS: usize = 12;

/// A key that the schema describes.
struct Key {
    /// The tables around it, such as `server.test`. Empty at the top of the file.
    section: String,
    name: String,
    about: String,
    /// Its values and its default, as further sentences. Empty if the schema has neither.
    details: String,
    /// Whether it is a list, or a table whose names the user chooses.
    has_entries: bool,
}

impl Key {
    fn path(&self) -> String {
        format!("{}.{}", self.section, self.name).trim_start_matches('.').to_owned()
    }

    /// Whether it is in a table inside of a section.
    fn is_nested(&self) -> bool {
        self.section.contains('.')
    }

    /// Whether it names a kind of fault. `list faults` has these.
    fn is_verb(&self) -> bool {
        self.section == "faults" && Verb::named(&self.name).is_some()
    }
}

/// Describes the key with this path, such as `server.test`, and the keys whose path ends with it. It leaves out the
/// options that a bare name finds in the sections of protocols, because they are shown with their defaults.
pub(crate) fn describe(app: &App, what: &str) -> Option<String> {
    let all = all(app);
    let mut lines = Vec::new();

    // Read the name as a path from the top of the file. A section also lists its keys.
    if let Some(key) = all.iter().find(|key| key.path() == what) {
        lines.push(format!("{what}: a key of scenario files. {}{}", key.about, key.details));
        for inner in all.iter().filter(|inner| inner.section == what && !inner.is_verb()) {
            lines.push(format!("  {}: {}", inner.name, inner.about));
        }
    }

    // Names such as `nodes` occur in many nested tables. Show those only if no other key has the name.
    let ending = format!(".{what}");
    let mut found = Vec::from_iter(all.iter().filter(|key| key.path().ends_with(&ending)));
    if !lines.is_empty() || found.iter().any(|key| !key.is_nested()) {
        found.retain(|key| !key.is_nested());
    }
    found.retain(|key| !key.is_verb() && app.catalogue.get(&key.section).is_none());

    // Keys with the same description share a line.
    while let Some(&first) = found.first() {
        let same = found.iter().filter(|key| key.about == first.about);
        let sections = Vec::from_iter(same.map(|key| format!("[{}]", key.section)));
        let Key { name, about, details, .. } = first;
        lines.push(format!("{name}: a key in {}. {about}{details}", sections.join(", ")));
        found.retain(|key| key.about != first.about);
    }

    let wrap = |line: &String| reports::words::fill(line, terminal::width(), 4);
    (!lines.is_empty()).then(|| lines.iter().map(wrap).collect::<Vec<_>>().join("\n"))
}

/// Whether the key with this path is a list, or a table whose names the user chooses.
pub(crate) fn has_entries(app: &App, path: &str) -> bool {
    all(app).iter().any(|key| key.has_entries && key.path() == path)
}

/// The name and the path of each key.
pub(crate) fn names(app: &App) -> Vec<String> {
    all(app).iter().flat_map(|key| [key.name.clone(), key.path()]).collect()
}

fn all(app: &App) -> Vec<Key> {
    let schema = scenarios::format::schema(&app.catalogue);
    let mut keys = Vec::new();
    gather(&schema, "", &schema, &mut keys);
    keys
}

/// Adds the keys of a table, and those of the tables in it. `whole` is the schema to which references point.
fn gather(table: &Value, section: &str, whole: &Value, keys: &mut Vec<Key>) {
    for (name, inner) in table["properties"].as_object().into_iter().flatten() {
        // The measures in `[expect]` have no description here; `explain` finds them as measures.
        let Some(about) = about(inner) else { continue };
        let details = details(inner, whole);
        let has_entries = is_collection(inner, whole);
        let key =
            Key { section: section.to_owned(), name: name.clone(), about, details, has_entries };
        let path = key.path();

        // Several forms of a table can have the same key.
        if !keys.iter().any(|known| known.section == section && known.name == *name) {
            keys.push(key);
        }
        if !REPEATING.contains(&path.as_str()) {
            gather(inner, &path, whole, keys);
        }
    }

    // A table can also be part of a table of names.
    for form in forms(table, whole).into_iter().chain(table.get("additionalProperties")) {
        gather(form, section, whole, keys);
    }
}

/// The schemas that stand for this one: a shared definition, its alternatives, or the entries of a list.
fn forms<'a>(schema: &'a Value, whole: &'a Value) -> Vec<&'a Value> {
    let mut forms = Vec::new();
    forms.extend(schema["$ref"].as_str().and_then(|path| whole.pointer(&path[1..])));
    for list in ["allOf", "anyOf", "oneOf"] {
        forms.extend(schema[list].as_array().into_iter().flatten());
    }
    forms.extend(schema.get("items"));
    forms
}

fn is_collection(schema: &Value, whole: &Value) -> bool {
    schema.get("items").is_some()
        || schema["additionalProperties"].is_object()
        || forms(schema, whole).into_iter().any(|form| is_collection(form, whole))
}

/// Lists the words that a key takes, and its default.
fn details(key: &Value, whole: &Value) -> String {
    let mut words = Vec::new();
    let mut pending = vec![key];
    while let Some(schema) = pending.pop() {
        let listed = schema["enum"].as_array().into_iter().flatten().chain([&schema["const"]]);
        words.extend(listed.filter(|word| word.is_string()).map(Value::to_string));
        pending.extend(forms(schema, whole).into_iter().rev());
    }

    let mut text = String::new();
    if (1..=MAX_WORDS).contains(&words.len()) {
        text += &format!(" Values: {}.", words.join(", "));
    }

    // As in the catalogue, a default in the doc comment replaces that of the type.
    let comment = key["description"].as_str().unwrap_or_default();
    let is_stated = ["Default:", "Not set:", "Required"].iter().any(|mark| comment.contains(mark));
    if let Some(default) = key.get("default").filter(|default| !default.is_object() && !is_stated) {
        text += &format!(" Default: {}.", super::for_people(default));
    }
    text
}

/// A key that several loads have gets the description of the first.
fn about(key: &Value) -> Option<String> {
    let text = key["description"].as_str().or(key["anyOf"][0]["description"].as_str())?;
    Some(text.replace('\n', " "))
}
