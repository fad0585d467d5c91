//! Code reads facts, and not the sentences that other code has made of them.

use super::{none, sources};

/// Where this code searches the text of a violation, a title or a command.
fn searches_of_own_text(code: &str) -> Vec<String> {
    let methods = "contains find rfind split rsplit starts_with ends_with strip_ match trim_start_ trim_end_ \
                   replace lines().next lines().skip";
    let mut found = Vec::new();
    for text in ["why", "why()", "sentence", "title", "replay", ".measured"] {
        let calls = methods.split_whitespace().map(|method| format!("{text}.{method}"));
        found.extend(calls.filter(|call| code.contains(call)));
    }
    found
}

#[test]
fn only_one_module_reads_our_own_text() {
    assert_eq!(searches_of_own_text("finding.why().split_once(X)"), ["why().split"]);
    let mut found = Vec::new();
    // In `inspect`, a title is the command line of a process.
    let may_search = |name: &str| {
        name == "results/src/stored_text.rs"
            || name.ends_with("/migration.rs")
            || name.starts_with("adapters/inspect/")
            || name.ends_with("tests.rs")
    };
    for source in sources().iter().filter(|one| one.is_shipped() && !may_search(&one.name)) {
        let code = String::from_iter(source.code().map(|(_, line)| line.trim()));
        found.extend(
            searches_of_own_text(&code).iter().map(|call| format!("{}: {call}", source.name)),
        );
    }
    none("add a field to `Reason`, or a function to `stored_text`", &found);
}
