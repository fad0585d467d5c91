//! Writes the pages of `docs/catalogue` that list the protocols and the faults as a scenario file names them.

use serde_json::Value;
use sim_core::fault::Verb;
use std::fs;

/// Compares a page with its text, or writes it for `.ci/update`.
fn is_page(name: &str, title: &str, text: &str) {
    let path = format!("{}/../docs/catalogue/{name}.md", env!("CARGO_MANIFEST_DIR"));
    let page = format!("# {title}\n\n<!-- Generated. Run .ci/update. -->\n\n{text}");
    if std::env::var_os("SPLITBRAIN_UPDATE").is_some() {
        fs::write(&path, &page).expect("the page can be written");
    }
    assert!(fs::read_to_string(&path).is_ok_and(|old| old == page), "`.ci/update` writes {path}");
}

fn row(cells: &[&str]) -> String {
    let cells = cells.iter().map(|cell| cell.replace('|', "\\|").replace('\n', " "));
    format!("| {} |\n", Vec::from_iter(cells).join(" | "))
}

fn head(cells: &[&str]) -> String {
    format!("{}|{}\n", row(cells), "---|".repeat(cells.len()))
}

fn codes<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    Vec::from_iter(names.into_iter().map(|name| format!("`{name}`"))).join(" ")
}

#[test]
fn the_catalogue_has_each_protocol() {
    let mut text =
        "The third column is the size that `nodes = { tolerate = 1 }` chooses.\n\n".to_owned();
    text += &head(&["Protocol", "Nodes", "For one faulty node", "Roles", "Workloads"]);
    for protocol in protocols::all().iter() {
        let info = protocol.info();
        let sizes = format!("{} to {}", info.sizes.start(), info.sizes.end());
        let tolerating = match info.tolerating(1) {
            u32::MAX => "–".to_owned(),
            nodes => nodes.to_string(),
        };
        let roles = codes(info.roles.iter().map(|role| role.0));
        let loads = codes(info.loads.iter().copied());
        text += &row(&[&codes([protocol.name()]), &sizes, &tolerating, &roles, &loads]);
    }
    is_page("protocols", "Protocols", &text);
}

/// An argument, and the faults for which it has this meaning.
struct Argument<'a> {
    name: &'a str,
    meaning: &'a str,
    faults: Vec<&'static str>,
}

#[test]
fn the_catalogue_has_each_fault() {
    // Only the stored schema has the faults of unmodified programs.
    let schema = fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/scenario.schema.json"));
    let schema: Value = serde_json::from_str(&schema.expect("the schema")).expect("JSON");

    let mut text = head(&["Fault", "Meaning", "Required", "Optional", "Example"]);
    let mut arguments: Vec<Argument<'_>> = Vec::new();
    for verb in Verb::basic() {
        let fault = &schema["properties"]["faults"]["items"]["properties"][verb.name()];
        let table = fault["anyOf"].get(1).unwrap_or(fault);
        let needed = table["required"].as_array().expect("the required arguments");

        let (mut required, mut optional) = (Vec::new(), Vec::new());
        for (name, about) in table["properties"].as_object().expect("the arguments") {
            let is_required = needed.iter().any(|one| one == name);
            if is_required { &mut required } else { &mut optional }.push(name.as_str());

            let meaning = about["description"].as_str().expect("a description");
            match arguments.iter_mut().find(|one| one.name == name && one.meaning == meaning) {
                Some(known) => known.faults.push(verb.name()),
                None => arguments.push(Argument { name, meaning, faults: vec![verb.name()] }),
            }
        }
        let (name, example) = (codes([verb.name()]), codes([verb.example()]));
        text += &row(&[&name, verb.about(), &codes(required), &codes(optional), &example]);
    }

    text += "\n## Arguments\n\n";
    text += &head(&["Argument", "Of", "Meaning"]);
    arguments.sort_by_key(|argument| argument.name);
    for Argument { name, meaning, faults } in arguments {
        text += &row(&[&codes([name]), &codes(faults), meaning]);
    }
    is_page("faults", "Faults", &text);
}
