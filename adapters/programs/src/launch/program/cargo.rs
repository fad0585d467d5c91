//! Builds a Cargo package.

use super::compiler;
use serde_json::Value;
use sim_core::CompactSort;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The executable of a package. `path` is its directory or its manifest, or the main file of one of its programs.
pub fn build(path: &Path) -> Result<PathBuf, String> {
    let mut cargo = Command::new("cargo");
    cargo.current_dir(if path.is_dir() { path } else { path.parent().unwrap_or(path) });
    cargo.args(["build", "--release", "--quiet", "--message-format=json-render-diagnostics"]);
    let messages = compiler::run(&mut cargo, "Install Rust", |errors| {
        // Warnings come first.
        let from_error = errors.find("\nerror").filter(|_| !errors.starts_with("error"));
        format!(
            "`cargo build` failed:\n{}",
            compiler::first_lines(&errors[from_error.map_or(0, |at| at + 1)..])
        )
    })?;

    // Cargo reports each executable with its main file, in one line of JSON.
    let program = |line: &str| {
        let message: Value = serde_json::from_str(line).ok()?;
        let source = Path::new(message["target"]["src_path"].as_str()?).canonicalize().ok()?;
        Some((source, PathBuf::from(message["executable"].as_str()?)))
    };
    let mut programs = Vec::from_iter(messages.lines().filter_map(program));
    programs.compact_sort_by(Ord::cmp);

    // Take the only program, or else the one whose main file was named.
    let named = path.canonicalize().ok();
    let is_source = super::kind::ending(path) == "rs";
    let chosen = match &programs[..] {
        [only] if !is_source => Some(only),
        all => all.iter().find(|(source, _)| Some(source) == named.as_ref()),
    };

    chosen.map(|(_, executable)| executable.clone()).ok_or_else(|| {
        let here = std::env::current_dir().unwrap_or_default();
        let sources =
            programs.iter().map(|(source, _)| source.strip_prefix(&here).unwrap_or(source));
        match Vec::from_iter(sources.map(|source| source.display().to_string())).join(", ") {
            list if list.is_empty() => "it is a library; name a package that has a program".into(),
            list => format!("name the main file of one of its programs: {list}"),
        }
    })
}
