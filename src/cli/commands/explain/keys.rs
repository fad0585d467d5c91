//! Describes the keys and sections of scenario files, from their schema.

use crate::cli::app::App;
use crate::cli::output::terminal;
use serde_json::Value;
use sim_core::fault::Verb;

/// The key with this path, such as `server.test`, and the keys with this name apart from the options of protocols.
pub fn describe(app: &App, what: &str) -> Option<String> {
    let schema = scenarios::format::schema(&app.catalogue);
    let mut lines = Vec::new();

    // Read the name as a path from the top of the file. A section also lists its keys.
    let key = what.split('.').fold(&schema, |table, name| &keys_in(table, &schema)[name]);
    if let Some(text) = about(key) {
        lines.push(format!("{what}: a key of scenario files. {text}"));
        for (name, inner) in keys_in(key, &schema).as_object().into_iter().flatten() {
            // `list faults` has these.
            let is_verb = what == "faults" && Verb::named(name).is_some();
            if let Some(text) = about(inner).filter(|_| !is_verb) {
                lines.push(format!("  {name}: {text}"));
            }
        }
    }

    // Look for a key of this name in each section.
    for (section, table) in schema["properties"].as_object().into_iter().flatten() {
        if app.catalogue.get(section).is_none()
            && let Some(text) = about(&keys_in(table, &schema)[what])
        {
            lines.push(format!("{what}: a key in [{section}]. {text}"));
        }
    }

    let wrap = |line: &String| reports::words::fill(line, terminal::width(), 4);
    (!lines.is_empty()).then(|| lines.iter().map(wrap).collect::<Vec<_>>().join("\n"))
}

/// A key that several loads have gets the description of the first.
fn about(key: &Value) -> Option<String> {
    let text = key["description"].as_str().or(key["anyOf"][0]["description"].as_str())?;
    Some(text.replace('\n', " "))
}

/// The keys of a table, or of each table in a list or in a table of names. Null if it has none.
fn keys_in<'a>(table: &'a Value, schema: &'a Value) -> &'a Value {
    if table["properties"].is_object() {
        return &table["properties"];
    }
    let shared = table["$ref"].as_str().and_then(|path| schema.pointer(&path[1..]));
    let alternatives = table["anyOf"].as_array().and_then(|all| all.last());
    let inner = [
        shared,
        table["allOf"].get(0),
        alternatives,
        table.get("items"),
        table.get("additionalProperties"),
    ];
    match inner.into_iter().flatten().next() {
        Some(inner) => keys_in(inner, schema),
        None => &Value::Null,
    }
}
