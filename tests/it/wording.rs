//! What users read avoids words that hide the meaning. CONTRIBUTING.md explains how texts are written.

use crate::room::Room;
use std::fs;
use std::path::Path;

/// Words to avoid, each with a better one.
const AVOID: [(&str, &str); 24] = [
    ("tells", "reports, shows"),
    ("told", "reported, shown"),
    ("mend", "fix"),
    ("mended", "fixed"),
    ("nobody", "no node, no client"),
    ("somebody", "a node, a client"),
    ("whoever", "the node that"),
    ("so many", "N, this number of"),
    ("as many as", "at most N"),
    ("struck", "occurred"),
    ("strikes", "occurs"),
    ("breach", "violation"),
    ("breaches", "violations"),
    ("is broken by", "fails under"),
    ("same luck", "same seed"),
    ("boots", "starts"),
    ("booted", "started"),
    ("liar", "Byzantine node"),
    ("liars", "Byzantine nodes"),
    ("withstands", "tolerates"),
    ("word to write", "suggestion"),
    ("settles", "recovers"),
    ("mishap", "fault"),
    ("thereof", "of it"),
];

/// Words to avoid in a text. Code between backticks, names with a hyphen and quoted keys are not prose.
fn found(place: &str, text: &str) -> Vec<String> {
    let is_part = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '/' | '`' | '"' | '.');
    let mut found = Vec::new();
    for (at, line) in text.lines().enumerate() {
        let lower = line.to_lowercase();
        for (word, better) in AVOID {
            let is_word = |(from, _): (usize, &str)| {
                let before = lower[..from].chars().next_back().is_some_and(is_part);
                let after = lower[from + word.len()..].chars().next();
                let ends = after.is_some_and(|c| is_part(c) && c != '.');
                !before && !ends
            };
            if lower.match_indices(word).any(is_word) {
                found.push(format!("{place}:{}: {word} ({better}): {}", at + 1, line.trim()));
            }
        }
    }
    found
}

#[test]
fn documents_and_output_use_plain_words() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut all = Vec::new();
    let documents = ["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "CHANGELOG.md"];
    let folders = ["docs/guides", "docs/systems", "docs/reference"].into_iter();
    let pages = folders.flat_map(|folder| fs::read_dir(root.join(folder)).expect("a folder"));
    let pages = pages.flatten().map(|page| page.path());
    for path in documents.iter().map(|name| root.join(name)).chain(pages) {
        let text = fs::read_to_string(&path).expect("a document");
        all.extend(found(&path.display().to_string(), &text));
    }
    let room = Room::new();
    let mut commands = vec!["--help".to_owned()];
    for command in [
        "run", "compare", "replay", "fuzz", "merge", "shrink", "mutants", "new", "list", "explain",
        "schema", "check",
    ] {
        commands.push(format!("{command} --help"));
    }
    for list in [
        "protocols",
        "scenarios",
        "bugs",
        "properties",
        "faults",
        "measures",
        "exports",
        "topologies",
    ] {
        commands.push(format!("list {list}"));
        let json = room.run(&format!("list {list} --format json")).ended(0).json();
        let names = json.as_array().into_iter().flatten();
        let names = names.filter_map(|one| one["name"].as_str().or(one["id"].as_str()));
        if matches!(list, "protocols" | "properties" | "faults" | "measures") {
            commands.extend(names.map(|name| format!("explain {name}")));
        }
    }
    // Many protocols list the same property.
    commands.sort();
    commands.dedup();
    for command in commands {
        all.extend(found(&format!("`{command}`"), &room.run(&command).ended(0).out));
    }
    assert!(all.is_empty(), "{} lines:\n{}", all.len(), all.join("\n"));
}
