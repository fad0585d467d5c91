//! Identifies a version of a program, so that `replay` knows whether it was changed.

use super::kind::ending;
use crate::launch::guest::Language;
use sim_core::CompactSort;
use sim_core::drive::replay::Fold;
use std::hash::Hasher as _;
use std::io::Read as _;
use std::path::{Path, PathBuf};

/// A script may lie in a large directory. Only this many entries around it are looked at, the nearest first.
const MAX_ENTRIES: usize = 2_000;

pub(crate) fn of_bytes(bytes: &[u8]) -> String {
    let mut hash = Fold::default();
    hash.write_long(bytes);
    format!("{:016x}", hash.finish())
}

pub(crate) fn of_file(path: &Path) -> String {
    let mut hashes = String::new();
    let mut part = Vec::new();
    if let Ok(file) = std::fs::File::open(path) {
        while (&file).take(1 << 20).read_to_end(&mut part).is_ok_and(|count| count > 0) {
            hashes += &of_bytes(&std::mem::take(&mut part));
        }
    }
    of_bytes(hashes.as_bytes())
}

/// The hash of a script and of the modules beside and below it: a fix may change any of them.
pub(crate) fn of_sources(path: &Path, language: Language) -> String {
    let endings: &[&str] =
        if language == Language::Python { &["py"] } else { &["js", "mjs", "cjs"] };
    of_tree(path, endings)
}

/// The hash of what a container mounts. Reports and archives in a folder do not count.
pub(crate) fn of_mount(path: &Path) -> String {
    const ENDINGS: [&str; 13] =
        ["cjs", "cnf", "conf", "jar", "js", "mjs", "php", "py", "rb", "sh", "sql", "ts", "yaml"];
    if path.is_dir() { of_tree(path, &ENDINGS) } else { of_file(path) }
}

fn of_tree(path: &Path, endings: &[&str]) -> String {
    let (mut hashes, root) = match path.is_dir() {
        true => (String::new(), path),
        false => (of_file(path), path.parent().unwrap_or(path)),
    };
    let mut entries = entries_of(root);
    for index in 0..MAX_ENTRIES {
        let Some(entry) = entries.get(index) else { break };
        if entry.is_file() && endings.contains(&ending(entry).as_str()) {
            hashes += &of_file(entry);
        } else if entries.len() < MAX_ENTRIES && !entry.is_symlink() {
            entries.extend(entries_of(entry));
        }
    }
    of_bytes(hashes.as_bytes())
}

fn entries_of(directory: &Path) -> Vec<PathBuf> {
    let is_own = |name: &str| !name.starts_with('.') && !["node_modules", "venv"].contains(&name);
    let entries = directory.read_dir().into_iter().flatten().flatten();
    let own = entries.filter(|entry| is_own(&entry.file_name().to_string_lossy()));
    let mut paths = Vec::from_iter(own.map(|entry| entry.path()));
    paths.compact_sort_by(Ord::cmp);
    paths
}
