//! Writes the pages of `docs/catalogue` that show what `list` and `--help` print.

use crate::sandbox::Room;
use serde_json::Value;
use std::fs;
use std::path::Path;

/// A column: its head, and the field of `list` that fills it.
type Column = (&'static str, &'static str);

const NAME: Column = ("Name", "name");
const MEANING: Column = ("Meaning", "summary");

/// A text for a table. Markdown must not take its signs for markup, except in code.
fn escaped(text: &str) -> String {
    let escape = |(index, part): (usize, &str)| match index % 2 {
        0 => ["\\", "<", "*", "_", "[", "|"]
            .iter()
            .fold(part.to_owned(), |part, sign| part.replace(sign, &format!("\\{sign}"))),
        _ => part.replace('|', "\\|"),
    };
    Vec::from_iter(text.split('`').enumerate().map(escape)).join("`")
}

fn cell(field: &str, value: &Value) -> String {
    match value {
        Value::Bool(is) => (if *is { "yes" } else { "no" }).to_owned(),
        Value::Array(all) => Vec::from_iter(all.iter().map(|one| cell("name", one))).join(", "),
        Value::String(text) if ["name", "id"].contains(&field) => format!("`{text}`"),
        Value::String(text) => escaped(text),
        _ => panic!("`list` has no text for the field {field}"),
    }
}

/// The tables of a list. A new one starts wherever `heading` changes.
fn tables(room: &Room, what: &str, columns: &[Column], heading: fn(&Value) -> &str) -> String {
    let listed = room.run(&format!("list {what} --format json")).ended(0).json();
    let mut groups: Vec<(&str, String)> = Vec::new();
    for entry in listed.as_array().expect("a list") {
        let cells = Vec::from_iter(columns.iter().map(|(_, field)| cell(field, &entry[field])));
        assert!(entry["summary"] != "", "this has no meaning: {entry}");
        let row = format!("| {} |\n", cells.join(" | "));
        match groups.iter_mut().find(|group| group.0 == heading(entry)) {
            Some(group) => group.1 += &row,
            None => groups.push((heading(entry), row)),
        }
    }
    let heads = Vec::from_iter(columns.iter().map(|column| column.0)).join(" | ");
    let mut text = format!("This page is the output of `splitbrain list {what}`.\n");
    for (heading, rows) in groups {
        if !heading.is_empty() {
            text += &format!("\n## {heading}\n");
        }
        text += &format!("\n| {heads} |\n|{}\n{rows}", "---|".repeat(columns.len()));
    }
    text
}

fn commands(room: &Room) -> String {
    let all = room.run("--help").ended(0).out;
    let mut text = format!("```text\n{all}```\n");
    let listed = all.split("\n\n").find_map(|part| part.strip_prefix("Commands:\n"));
    let lines = listed.expect("the commands").lines().filter(|line| !line.starts_with("   "));
    for name in lines.filter_map(|line| line.split_whitespace().next()).filter(|it| *it != "help") {
        let help = room.run(&format!("{name} --help")).ended(0).out;
        let help = String::from_iter(help.lines().map(|line| format!("{}\n", line.trim_end())));
        text += &format!("\n## {name}\n\n```text\n{help}```\n");
    }
    text
}

fn protocol(entry: &Value) -> &str {
    entry["protocol"].as_str().expect("a protocol")
}

fn folder(entry: &Value) -> &str {
    entry["name"].as_str().and_then(|name| name.split('/').next()).expect("a name")
}

#[test]
fn the_catalogue_shows_what_the_program_lists() {
    let room = &Room::new();
    let properties = [NAME, ("Promised with the default options", "promised"), MEANING];
    let bugs = [
        ("Bug", "id"),
        MEANING,
        ("Violates", "breaks"),
        ("Faults that it needs", "needs"),
        ("Origin", "origin"),
    ];
    let measures = [NAME, ("Unit", "unit"), ("Has percentiles", "distribution"), MEANING];
    let scenarios = [NAME, ("Title", "title"), ("Protocols", "protocols")];
    for (file, title, text) in [
        ("properties", "Properties", tables(room, "properties", &properties, protocol)),
        ("bugs", "Planted bugs", tables(room, "bugs", &bugs, protocol)),
        ("measures", "Metrics", tables(room, "measures", &measures, |_| "")),
        ("scenarios", "Built-in scenarios", tables(room, "scenarios", &scenarios, folder)),
        ("commands", "Commands and options", commands(room)),
    ] {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("docs/catalogue/{file}.md"));
        let page = format!("# {title}\n\n<!-- Generated. Run .ci/update. -->\n\n{text}");
        if std::env::var_os("SPLITBRAIN_UPDATE").is_some() {
            fs::write(&path, &page).expect("the page can be written");
        }
        let is_current = fs::read_to_string(&path).is_ok_and(|old| old == page);
        assert!(is_current, "{} is stale: run `.ci/update`", path.display());
    }
}
