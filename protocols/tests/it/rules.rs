//! `tests/raft-safety-rules.md` names scripts, bugs, properties, tests and places in the code. These tests check
//! that all of them exist.

use crate::scripts;
use std::fs;
use std::path::{Path, PathBuf};

/// A row of the table: the rule, its place in the papers, its places in the code, and the checks that detect a
/// violation.
struct Row {
    rule: String,
    papers: String,
    code: Vec<String>,
    checks: Vec<String>,
}

fn here() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

fn rows() -> Vec<Row> {
    let text = fs::read_to_string(here().join("tests/raft-safety-rules.md")).expect("the table");
    let is_row = |line: &&str| {
        line.starts_with("| ") && !line.starts_with("| rule ") && !line.starts_with("|---")
    };
    let row = |line: &str| {
        let cells: Vec<&str> = line.trim_matches('|').split('|').map(str::trim).collect();
        let [rule, papers, code, checks] = cells[..] else {
            panic!("a row needs four cells: {line}")
        };
        let (rule, papers) = (rule.to_owned(), papers.to_owned());
        Row { rule, papers, code: quoted(code), checks: quoted(checks) }
    };
    text.lines().filter(is_row).map(row).collect()
}

/// The texts between backticks.
fn quoted(cell: &str) -> Vec<String> {
    cell.split('`').skip(1).step_by(2).map(str::to_owned).collect()
}

fn sources(folder: &Path, found: &mut String) {
    for entry in fs::read_dir(folder).expect("a folder of the sources") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            sources(&path, found);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            found.push_str(&fs::read_to_string(&path).expect("a source file"));
        }
    }
}

fn defines(source: &str, item: &str) -> bool {
    let starts = [format!("fn {item}("), format!("fn {item}<"), format!("struct {item}")];
    starts.iter().any(|start| source.contains(start.as_str()))
}

#[test]
fn every_rule_names_existing_code_and_checks() {
    let rows = rows();
    assert!(rows.len() >= 50, "only {} rules", rows.len());
    let raft = protocols::all().get("raft").expect("raft is in the catalogue");
    let scripts: Vec<String> = scripts::all().iter().map(scripts::Script::name).collect();
    let mut tests = String::new();
    sources(&here(), &mut tests);
    for Row { rule, papers, code, checks } in rows {
        assert!(!rule.is_empty() && !papers.is_empty() && !code.is_empty(), "{rule}");
        for place in code {
            let (file, item) = place.split_once(':').expect("file:item");
            let source = fs::read_to_string(here().join("consensus/src/raft").join(file));
            let source = source.unwrap_or_else(|e| panic!("{rule}: {file}: {e}"));
            assert!(defines(&source, item), "{rule}: {place} does not exist");
        }
        assert!(!checks.is_empty(), "no check for the rule: {rule}");
        for check in checks {
            let (kind, name) = check.split_once(' ').expect("kind and name");
            let exists = match kind {
                "script" => scripts.contains(&format!("raft/{name}")),
                "bug" => raft.bugs().iter().any(|bug| bug.id == name),
                "property" => raft.info().properties.contains(&name),
                "test" => {
                    tests.contains(&format!("#[test]\n    fn {name}("))
                        || tests.contains(&format!("#[test]\nfn {name}("))
                }
                _ => panic!("{rule}: unknown kind of check: {kind}"),
            };
            assert!(exists, "{rule}: {check} does not exist");
        }
    }
}

#[test]
fn every_script_and_every_bug_is_in_the_table() {
    let named: Vec<String> = rows().into_iter().flat_map(|row| row.checks).collect();
    let raft = protocols::all().get("raft").expect("raft is in the catalogue");
    for bug in raft.bugs() {
        assert!(named.contains(&format!("bug {}", bug.id)), "no rule names {}", bug.id);
    }
    for script in scripts::all() {
        let name = script.name();
        let Some(name) = name.strip_prefix("raft/") else { continue };
        assert!(named.contains(&format!("script {name}")), "no rule names {name}");
    }
}
