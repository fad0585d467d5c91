//! Applies layers to a tree in memory, by the rules of the OCI image specification.

use std::collections::{BTreeMap, BTreeSet};

use super::layer::{Change, HARD_LINK};
use super::{DIRECTORY, KIND, LINK, limits};
use crate::paths;

/// A name with this prefix deletes the entry of a lower layer.
const WHITEOUT: &str = ".wh.";
/// This name deletes all that lower layers have in its directory.
const OPAQUE: &str = ".wh..wh..opq";

pub(super) struct Node {
    pub(super) change: Change,
    /// The layer, and the number of the content in it.
    pub(super) content: [usize; 2],
    pub(super) children: BTreeMap<String, usize>,
}

/// Node 0 is the root. Hard links share a node.
pub(super) struct Tree {
    pub(super) nodes: Vec<Node>,
    bytes: u64,
    names: u64,
}

/// A directory that a layer uses but does not list.
fn implied() -> Node {
    let change = Change { mode: DIRECTORY | 0o755, ..Change::default() };
    Node { change, content: [0, 0], children: BTreeMap::new() }
}

fn invalid(path: &str, cause: &str) -> String {
    format!("`{}` {cause}. Build the image again", path.escape_debug())
}

impl Tree {
    pub(super) fn new() -> Tree {
        Tree { nodes: vec![implied()], bytes: 0, names: 0 }
    }

    pub(super) fn kind(&self, node: usize) -> u32 {
        self.nodes[node].change.mode & KIND
    }

    pub(super) fn apply(&mut self, layer: usize, changes: &[Change]) -> Result<(), String> {
        self.delete(changes);

        // Most entries follow another one of the same directory.
        let mut last = ("", 0);
        for (number, change) in changes.iter().enumerate() {
            self.bytes += change.size;
            self.names += (change.path.len() + change.link.len()) as u64;
            limits::BYTES.check(self.bytes)?;
            limits::NAMES.check(self.names)?;
            limits::ENTRIES.check(self.nodes.len() as u64)?;

            let (parent, name) = paths::split(&change.path);
            if name.starts_with(WHITEOUT) {
                continue;
            }
            if parent != last.0 {
                if parent.contains("/.wh.") {
                    continue;
                }
                let found = self.directory(parent, true);
                last =
                    (parent, found.ok_or_else(|| invalid(parent, "is a loop of symbolic links"))?);
            }
            self.put(last.1, name, change, [layer, number])?;
        }
        Ok(())
    }

    /// Applies the whiteouts of a layer: the entries whose names say that something of a lower layer is deleted.
    fn delete(&mut self, changes: &[Change]) {
        let whiteouts = changes.iter().map(|change| paths::split(&change.path));
        let whiteouts = Vec::from_iter(whiteouts.filter(|(_, name)| name.starts_with(WHITEOUT)));
        if whiteouts.is_empty() {
            return;
        }

        // Find all directories before the first deletion, because it may remove a link on the way to another one.
        let mut listed = BTreeSet::new();
        listed.extend(changes.iter().map(|change| change.path.as_str()));
        let mut found = Vec::new();
        for (parent, name) in whiteouts {
            if self.crosses_replaced_link(parent, &listed) {
                continue;
            }
            let creates_missing = false;
            if let Some(directory) = self.directory(parent, creates_missing) {
                found.push((directory, name));
            }
        }

        // Empty the whole directory for an opaque whiteout. For any other, remove the entry that it names.
        for (directory, name) in found {
            let children = &mut self.nodes[directory].children;
            if name == OPAQUE {
                children.clear();
            } else {
                children.remove(&name[WHITEOUT.len()..]);
            }
        }
    }

    /// Whether a path leads through a link that the layer replaces. A whiteout must not follow the old link.
    fn crosses_replaced_link(&mut self, mut path: &str, listed: &BTreeSet<&str>) -> bool {
        let mut is_replaced = false;
        while !path.is_empty() {
            is_replaced |= listed.contains(path)
                && self.find(path).is_some_and(|node| self.kind(node) == LINK);
            (path, _) = paths::split(path);
        }
        is_replaced
    }

    /// Applies a change to an entry of a directory. A directory that exists keeps its entries.
    fn put(
        &mut self,
        parent: usize,
        name: &str,
        change: &Change,
        content: [usize; 2],
    ) -> Result<(), String> {
        // Find the entry that is there already. The empty name means the root, which is node 0.
        let is_root = name.is_empty();
        let old = if is_root { Some(0) } else { self.nodes[parent].children.get(name).copied() };

        // If a directory stays a directory, change only its attributes.
        let kind = change.mode & KIND;
        if let Some(old) = old
            && kind == DIRECTORY
            && self.kind(old) == DIRECTORY
        {
            self.nodes[old].change = change.clone();
            return Ok(());
        }
        if is_root {
            return Err(invalid("/", "is not a directory"));
        }

        // Let a hard link share the node of its target.
        if kind == HARD_LINK {
            let target = self.find(&paths::clean(&change.link));
            let Some(target) = target.filter(|node| self.kind(*node) != DIRECTORY) else {
                return Err(invalid(&change.path, "is a hard link to a file that the image lacks"));
            };
            self.nodes[parent].children.insert(name.to_owned(), target);
            return Ok(());
        }

        // Any other entry replaces what was there.
        let node = Node { change: change.clone(), content, children: BTreeMap::new() };
        self.add(parent, name.to_owned(), node);
        Ok(())
    }

    fn add(&mut self, parent: usize, name: String, node: Node) -> usize {
        let number = self.nodes.len();
        self.nodes.push(node);
        self.nodes[parent].children.insert(name, number);
        number
    }

    /// The node at a path. Only links in its parents are followed.
    fn find(&mut self, path: &str) -> Option<usize> {
        let (parent, name) = paths::split(path);
        let parent = self.directory(parent, false)?;
        self.nodes[parent].children.get(name).copied()
    }

    /// The directory at a path. Links are followed inside the tree.
    fn directory(&mut self, path: &str, creates: bool) -> Option<usize> {
        let mut rest = Vec::from_iter(path.rsplit('/').map(str::to_owned));
        let mut trail = Vec::new();
        let mut links = 0;

        while let Some(name) = rest.pop() {
            let here = trail.last().copied().unwrap_or(0);
            match (name.as_str(), self.nodes[here].children.get(&name).copied()) {
                ("" | ".", _) => {}
                ("..", _) => _ = trail.pop(),
                (_, Some(node)) if self.kind(node) == DIRECTORY => trail.push(node),
                (_, Some(node)) if self.kind(node) == LINK => {
                    links += 1;
                    if links > limits::LINKS {
                        return None;
                    }
                    let link = &self.nodes[node].change.link;
                    if link.starts_with('/') {
                        trail.clear();
                    }
                    rest.extend(link.rsplit('/').map(str::to_owned));
                }
                _ if creates => trail.push(self.add(here, name, implied())),
                _ => return None,
            }
        }
        Some(trail.last().copied().unwrap_or(0))
    }
}
