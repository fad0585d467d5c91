//! The rules for imports in this crate: no circles, and no state machine imports a client or a check.

use petgraph::algo::tarjan_scc;
use petgraph::graph::DiGraph;
use std::collections::BTreeMap;
use std::path::Path;

/// The state machines and what they need. These modules may import only each other.
const STATE_MACHINES: &str = "etcd::store etcd::show etcd::service etcd::bugs zookeeper::tree zookeeper::service \
    zookeeper::bugs recipes::coordinator recipes::service recipes::note locks::key locks::service database::rows \
    resources declared";

/// The source of each module below this folder.
fn read(folder: &Path, prefix: &str) -> BTreeMap<String, String> {
    let mut modules = BTreeMap::new();
    for entry in folder.read_dir().unwrap() {
        let path = entry.unwrap().path();
        let name = format!("{prefix}{}", path.file_stem().unwrap().display());
        if path.is_dir() {
            modules.extend(read(&path, &format!("{name}::")));
        } else {
            let source = std::fs::read_to_string(path).unwrap();
            modules.insert(name.trim_end_matches("::mod").to_owned(), source);
        }
    }
    modules
}

/// All paths that start with `crate` or `super`, as paths from the root.
fn imports(module: &str, source: &str) -> Vec<String> {
    // Unit tests import the module of their own file.
    let source = source.replace("    use super::*;", "");
    let code = source.lines().filter(|line| !line.trim_start().starts_with("//"));
    let is_end = |c: char| !c.is_alphanumeric() && !"_:".contains(c);
    let (mut groups, mut paths) = (Vec::<String>::new(), Vec::new());
    for piece in code.flat_map(|line| line.split_inclusive(is_end)) {
        let word = piece.trim_end_matches(is_end);
        let path = groups.concat() + word;
        if piece.ends_with("::{") {
            groups.push(word.to_owned());
        } else if !word.is_empty() && (path.starts_with("crate::") || path.starts_with("super::")) {
            let mut names: Vec<&str> = module.split("::").collect();
            for name in path.split("::") {
                match name {
                    "crate" => names.clear(),
                    "super" => drop(names.pop()),
                    _ => names.push(name),
                }
            }
            paths.push(names.join("::"));
        }
        if piece.ends_with('}') {
            groups.pop();
        }
    }
    paths
}

/// The path and its ancestors, the outermost first.
fn levels(path: &str) -> impl Iterator<Item = &str> {
    path.match_indices("::").map(|(at, _)| &path[..at]).chain([path])
}

/// The violations of the rules if this line is added to this module.
fn violations(module: &str, line: &str) -> Vec<String> {
    let mut modules = read(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"), "");
    modules.get_mut(module).unwrap().push_str(line);
    let machines: Vec<&str> = STATE_MACHINES.split(' ').collect();
    assert!(machines.iter().all(|name| modules.contains_key(*name)), "a state machine has moved");
    let is_machine = |path: &str| levels(path).any(|level| machines.contains(&level));
    let all: Vec<_> = modules.iter().map(|(name, source)| (name, imports(name, source))).collect();
    let (mut graph, mut found) = (DiGraph::<&str, ()>::new(), Vec::new());
    let nodes: BTreeMap<&str, _> =
        modules.keys().map(|name| (&**name, graph.add_node(name))).collect();
    for (from, paths) in &all {
        for to in paths {
            // A path of `released` would hide a circle.
            let is_old = levels(to).all(|level| !modules.contains_key(level));
            if is_old || is_machine(from) && !is_machine(to) {
                found.push(format!("{from} imports {to}"));
            }
            // An import connects the two files or folders at which the paths part.
            if let Some((from, to)) = levels(from).zip(levels(to)).find(|(from, to)| from != to)
                && let Some(to) = nodes.get(to)
            {
                graph.add_edge(nodes[from], *to, ());
            }
        }
    }
    for group in tarjan_scc(&graph).into_iter().filter(|group| group.len() > 1) {
        let mut circle: Vec<&str> = group.iter().map(|node| graph[*node]).collect();
        circle.sort();
        found.push(format!("circle: {}", circle.join(", ")));
    }
    found
}

#[test]
fn the_crate_follows_the_rules() {
    assert_eq!(violations("lib", ""), [""; 0]);
}

#[test]
fn a_forbidden_import_is_reported() {
    for (module, line, violation) in [
        ("etcd::store", "use crate::{session::{Input}};", "etcd::store imports session::Input"),
        ("etcd::show", "use super::checks;", "etcd::show imports etcd::checks"),
        ("session", "use crate::clients;", "session imports clients"),
        ("etcd::lock", "use super::client::Participant;", "circle: etcd::client, etcd::lock"),
        ("session::watch", "type Op = crate::locks::Op;", "circle: locks, properties, session"),
    ] {
        assert_eq!(violations(module, line), [violation]);
    }
}
