//! The tree of a compose file, in which each value knows its line, and the rules for merging two trees.

use std::collections::BTreeMap;
use std::fmt;
use std::rc::Rc;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Location {
    pub(super) file: Rc<str>,
    pub(super) line: usize,
}

impl fmt::Display for Location {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}:{}", self.file, self.line)
    }
}

#[derive(Clone)]
pub(super) enum Value {
    Null,
    /// Any scalar. The key decides its type, because a variable can stand for a number.
    Text(String),
    List(Vec<Node>),
    Map(Vec<(String, Node)>),
    /// An error that is only reported if a selected service uses the value.
    Invalid(String),
}

/// What a value does to that of an earlier file.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Tag {
    Merge,
    Override,
    Reset,
}

#[derive(Clone)]
pub(super) struct Node {
    pub(super) value: Value,
    /// For a value in a mapping, the place of its key.
    pub(super) location: Location,
    pub(super) tag: Tag,
}

impl Node {
    /// Another value at the same place.
    pub(super) fn with(&self, value: Value) -> Node {
        Node { value, location: self.location.clone(), tag: Tag::Merge }
    }

    /// A mapping of texts at the same place.
    pub(super) fn with_fields(&self, fields: &[(&str, &str)]) -> Node {
        let field = |(key, text): &(&str, &str)| {
            ((*key).to_owned(), self.with(Value::Text((*text).to_owned())))
        };
        self.with(Value::Map(fields.iter().map(field).collect()))
    }

    pub(super) fn text(&self) -> Option<&str> {
        if let Value::Text(text) = &self.value { Some(text) } else { None }
    }

    pub(super) fn entries(&self) -> &[(String, Node)] {
        if let Value::Map(entries) = &self.value { entries } else { &[] }
    }

    pub(super) fn entries_mut(&mut self) -> &mut [(String, Node)] {
        if let Value::Map(entries) = &mut self.value { entries } else { &mut [] }
    }

    /// The items of a list. Any other value counts as a list of one.
    pub(super) fn items(&self) -> &[Node] {
        match &self.value {
            Value::List(items) => items,
            Value::Null => &[],
            _ => std::slice::from_ref(self),
        }
    }

    /// The value of a key, even if it is null.
    pub(super) fn find(&self, key: &str) -> Option<&Node> {
        self.entries().iter().find(|(name, _)| name == key).map(|(_, node)| node)
    }

    pub(super) fn find_mut(&mut self, key: &str) -> Option<&mut Node> {
        self.entries_mut().iter_mut().find(|(name, _)| name == key).map(|(_, node)| node)
    }

    /// The value at a path of keys such as `deploy.replicas`, unless it is null.
    pub(super) fn get(&self, path: &str) -> Option<&Node> {
        path.split('.').try_fold(self, Node::find).filter(|node| !matches!(node.value, Value::Null))
    }

    pub(super) fn text_at(&self, path: &str) -> Option<&str> {
        self.get(path)?.text()
    }

    pub(super) fn items_at(&self, path: &str) -> &[Node] {
        self.get(path).map_or(&[], Node::items)
    }

    pub(super) fn entries_at(&self, path: &str) -> &[(String, Node)] {
        self.get(path).map_or(&[], Node::entries)
    }

    pub(super) fn is_empty(&self) -> bool {
        match &self.value {
            Value::Map(entries) => entries.is_empty(),
            _ => self.items().is_empty() || self.text() == Some(""),
        }
    }

    /// Calls a function for each value that is neither a list nor a mapping.
    pub(super) fn visit(&mut self, visit: &mut dyn FnMut(&mut Node)) {
        match &mut self.value {
            Value::List(items) => items.iter_mut().for_each(|item| item.visit(visit)),
            Value::Map(entries) => entries.iter_mut().for_each(|(_, node)| node.visit(visit)),
            _ => visit(self),
        }
    }

    /// The approximate bytes of memory, and the depth.
    pub(super) fn measure(&self) -> (usize, usize) {
        let mut bytes = 64;
        let mut depth = 0;
        let mut add = |key: &str, node: &Node| {
            let inner = node.measure();
            bytes += key.len() + inner.0;
            depth = depth.max(inner.1 + 1);
        };
        match &self.value {
            Value::List(items) => items.iter().for_each(|item| add("", item)),
            Value::Map(entries) => entries.iter().for_each(|(key, node)| add(key, node)),
            Value::Text(text) | Value::Invalid(text) => bytes += text.len(),
            Value::Null => {}
        }
        (bytes, depth)
    }

    /// Applies a later value: mappings are merged, lists are appended, and all else is replaced.
    pub(super) fn merge(&mut self, later: Node) {
        if later.tag != Tag::Merge || self.tag == Tag::Reset {
            *self = later;
            return;
        }
        match (&mut self.value, later.value) {
            (_, Value::Null) | (Value::Invalid(_), Value::List(_) | Value::Map(_)) => {}
            (Value::List(items), Value::List(more)) => items.extend(more),
            (Value::Map(entries), Value::Map(more)) => {
                entries.extend(more);
                *entries = unique(std::mem::take(entries), Node::merge);
            }
            (_, value) => *self = Node { value, location: later.location, tag: later.tag },
        }
    }

    /// Removes the values that have `!reset`.
    pub(super) fn prune(&mut self) {
        let keep = |node: &mut Node| {
            node.prune();
            node.tag != Tag::Reset
        };
        match &mut self.value {
            Value::List(items) => items.retain_mut(keep),
            Value::Map(entries) => entries.retain_mut(|(_, node)| keep(node)),
            _ => {}
        }
    }
}

/// Combines each later value of a key with its first one.
pub(super) fn unique(
    entries: Vec<(String, Node)>,
    combine: fn(&mut Node, Node),
) -> Vec<(String, Node)> {
    let mut positions = BTreeMap::<String, usize>::new();
    let mut unique: Vec<(String, Node)> = Vec::new();
    for (key, node) in entries {
        if let Some(at) = positions.get(&key) {
            combine(&mut unique[*at].1, node);
        } else {
            positions.insert(key.clone(), unique.len());
            unique.push((key, node));
        }
    }
    unique
}
