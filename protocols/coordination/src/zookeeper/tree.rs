//! The tree of ZooKeeper: nodes with versions, ephemeral and sequential nodes, sessions, and watches that fire once.
//!
//! **Sources.** Hunt, Konar, Junqueira and Reed, "ZooKeeper: Wait-free coordination for Internet-scale systems", 2010;
//! ZooKeeper's Programmer's Guide. The test `recorded` compares it with a real server.
//!
//! Each request to change something has its own number, the *zxid*, even if it is refused. Every request belongs to a
//! session and renews it. The tree has no clock: the leader of the log measures the time, and proposes the end of a
//! session ([`TreeOp::Expire`]). This deletes the ephemeral nodes of the session.

mod paths;
mod show;
#[cfg(test)]
mod tests;
mod view;
mod watches;

use super::bugs::{Bug, Bugs};
use paths::{bucket, parent, validate};
use serde::Serialize;
use sim_core::{CompactSort, Span, VecMap};
use std::collections::BTreeMap;
use watches::LastChange;

/// The replicated state.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Tree {
    zxid: u64,
    /// By path. The root is `/`.
    nodes: BTreeMap<String, Node>,
    sessions: VecMap<u64, Session>,
    /// The number of sessions that were ever opened.
    opened: u64,
    last: LastChange,
    bugs: Bugs,
}

impl Default for Tree {
    fn default() -> Tree {
        Tree::with_bugs(Bugs::default())
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Session {
    timeout: Span,
    /// The number of requests in this session.
    requests: u64,
}

/// A node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Node {
    /// The data.
    pub data: String,
    /// The number of changes of the data.
    pub version: u32,
    /// The zxid that created the node.
    pub created: u64,
    /// The zxid of the last change of the data.
    pub changed: u64,
    /// The zxid of the last change of the list of children.
    pub listed: u64,
    /// The number of children that were ever created. The next sequential child gets this number. ZooKeeper stores a
    /// signed number, which overflows in the same way.
    pub creates: i32,
    /// The session whose end deletes the node; 0 for a persistent node.
    pub owner: u64,
}

/// An operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum TreeOp {
    /// Opens a session. It ends when it has had no request for this time.
    Connect {
        /// The time.
        timeout: Span,
    },
    /// A request in a session.
    Ask {
        /// The session.
        session: u64,
        /// The request.
        what: Ask,
    },
    /// The leader proposes this when a session has had no request for its time. It has no effect if there was one
    /// meanwhile.
    Expire {
        /// The session.
        session: u64,
        /// The number of requests that the leader knew of.
        requests: u64,
    },
    /// A read from the state of the replica that receives it. The reply can be old, but not older than what the client
    /// has seen. A ping before the read ensures that it includes everything up to the ping, like `sync` in ZooKeeper.
    Read {
        /// The session.
        session: u64,
        /// [`Ask::Get`] or [`Ask::Children`].
        what: Ask,
        /// The last zxid that the client has seen. The replica answers when it has caught up with it.
        after: u64,
        /// Whether the replica has answered. A client sets it to false.
        answered: bool,
    },
    /// Stays open. The replica answers once, when the change has happened.
    Watch {
        /// The session. Its end also ends the watch.
        session: u64,
        /// The watched path.
        path: String,
        /// The awaited change.
        change: Change,
        /// The zxid of the state that the client has seen. A change after it counts, even if it happened before the
        /// watch was opened. The replica raises it while nothing has happened.
        after: u64,
        /// Whether the replica has answered. A client sets it to false.
        fired: bool,
    },
}

/// A request in a session.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Ask {
    /// Only renews the session.
    Ping,
    /// Ends the session, and deletes its ephemeral nodes.
    Close,
    /// Reads a node.
    Get(String),
    /// Lists the names of a node's children.
    Children(String),
    /// Makes all changes, or none.
    Edit(Vec<Edit>),
}

/// A change of one node, or a condition for the others.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Edit {
    /// Creates a node.
    Create {
        /// The path. A number is appended to that of a sequential node.
        path: String,
        /// The data.
        data: String,
        /// Whether the node is deleted when the session ends.
        ephemeral: bool,
        /// Whether the name of the node ends with the next number of its parent.
        sequential: bool,
    },
    /// Deletes a node without children.
    Delete {
        /// The path.
        path: String,
        /// The only version that may be deleted. None: any.
        version: Option<u32>,
    },
    /// Replaces the data.
    Set {
        /// The path.
        path: String,
        /// The data.
        data: String,
        /// The only version that may be replaced. None: any.
        version: Option<u32>,
    },
    /// Requires that a node has this version.
    Check {
        /// The path.
        path: String,
        /// The version.
        version: u32,
    },
}

/// The change that a watch waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Change {
    /// The node exists, and its data changes or it is deleted.
    Node,
    /// The node does not exist, and is created. The watch misses a node that was created and deleted while the client
    /// had no connection. The same is true in ZooKeeper.
    Creation,
    /// A child is created or deleted, or the node itself is deleted.
    Children,
}

/// A reply, with the zxid of the tree after the operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct TreeReply {
    /// The zxid.
    pub zxid: u64,
    /// The content.
    pub result: TreeResult,
}

/// The content of a reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum TreeResult {
    /// The new session.
    Connected(u64),
    /// The operation is done.
    Done,
    /// The node, if it exists.
    Node(Option<Node>),
    /// The names of the children. As in ZooKeeper, they are not sorted.
    Children(Vec<String>),
    /// All changes were made. The paths are those of the changed nodes.
    Edited(Vec<String>),
    /// Nothing was changed, because this edit was impossible.
    Refused {
        /// Its position in the request, from 0.
        edit: usize,
        /// The reason.
        why: Refusal,
    },
    /// The session has ended.
    SessionExpired,
    /// A watch has fired.
    Event {
        /// The watched path.
        path: String,
        /// What happened.
        event: Event,
    },
}

/// Why a change is impossible.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Refusal {
    /// The node or its parent does not exist.
    NoNode,
    /// The node exists already.
    NodeExists,
    /// The node has another version.
    BadVersion,
    /// The node has children.
    NotEmpty,
    /// The parent is ephemeral.
    EphemeralParent,
    /// The path is not valid.
    BadPath,
}

/// What a watch reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Event {
    /// The node was created.
    Created,
    /// The data of the node changed.
    Changed,
    /// The node was deleted.
    Deleted,
    /// A child was created or deleted.
    ChildrenChanged,
}

impl Tree {
    /// A tree with only the root, and with planted bugs.
    pub fn with_bugs(bugs: Bugs) -> Tree {
        let nodes = BTreeMap::from([("/".to_owned(), Node::default())]);
        Tree {
            zxid: 0,
            nodes,
            sessions: VecMap::new(),
            opened: 0,
            last: LastChange::default(),
            bugs,
        }
    }

    /// Executes one operation.
    pub fn apply(&mut self, op: &TreeOp) -> TreeReply {
        let result = match op {
            TreeOp::Connect { timeout } => {
                self.next_zxid();
                self.opened += 1;
                self.sessions.insert(self.opened, Session { timeout: *timeout, requests: 0 });
                TreeResult::Connected(self.opened)
            }
            TreeOp::Ask { session, what } => self.ask(*session, what),
            TreeOp::Expire { session, requests } => {
                let is_same = |own: &Session| own.requests == *requests;
                let is_due = self.sessions.get(session).is_some_and(is_same);
                if is_due || self.bugs.on(Bug::ExpiresActiveSession) {
                    self.end(*session);
                }
                TreeResult::Done
            }
            // These read what the log has applied, so they do not go through the log.
            TreeOp::Read { .. } | TreeOp::Watch { .. } => TreeResult::Done,
        };
        TreeReply { zxid: self.zxid, result }
    }

    fn ask(&mut self, session: u64, what: &Ask) -> TreeResult {
        let is_read = matches!(what, Ask::Get(_) | Ask::Children(_));
        match self.sessions.get_mut(&session) {
            Some(_) if is_read && self.bugs.on(Bug::ReadsDoNotRenew) => {}
            Some(own) => own.requests += 1,
            None => return TreeResult::SessionExpired,
        }
        match what {
            Ask::Ping => TreeResult::Done,
            Ask::Close => {
                self.end(session);
                self.last.closed = Some(session);
                TreeResult::Done
            }
            Ask::Get(_) | Ask::Children(_) => self.read(what),
            Ask::Edit(edits) => self.edit_all(session, edits),
        }
    }

    fn read(&self, what: &Ask) -> TreeResult {
        match what {
            Ask::Get(path) => TreeResult::Node(self.nodes.get(path).cloned()),
            Ask::Children(path) if self.nodes.contains_key(path) => {
                let mut names: Vec<String> = self.children(path).map(str::to_owned).collect();
                names.compact_sort_by_key(|name| bucket(name));
                TreeResult::Children(names)
            }
            Ask::Children(_) => TreeResult::Refused { edit: 0, why: Refusal::NoNode },
            Ask::Ping | Ask::Close | Ask::Edit(_) => TreeResult::Done,
        }
    }

    pub(crate) fn zxid(&self) -> u64 {
        self.zxid
    }

    /// The end of each session, and the time after which it is due.
    pub fn timeouts(&self) -> Vec<(TreeOp, Span)> {
        let expire = |(session, own): (&u64, &Session)| {
            (TreeOp::Expire { session: *session, requests: own.requests }, own.timeout)
        };
        self.sessions.iter().map(expire).collect()
    }

    /// The node with this path.
    pub(crate) fn node(&self, path: &str) -> Option<&Node> {
        self.nodes.get(path)
    }

    /// The names of a node's children.
    fn children(&self, path: &str) -> impl Iterator<Item = &str> {
        let prefix = if path == "/" { "/".to_owned() } else { format!("{path}/") };
        let start = prefix.len();
        let below = self.nodes.range(prefix.clone()..);
        let below = below.take_while(move |(other, _)| other.starts_with(&prefix));
        let names = below.map(move |(other, _)| &other[start..]);
        names.filter(|name| !name.is_empty() && !name.contains('/'))
    }

    fn next_zxid(&mut self) {
        self.zxid += 1;
        self.last = LastChange::default();
    }

    fn edit_all(&mut self, session: u64, edits: &[Edit]) -> TreeResult {
        // A single edit changes nothing if it is refused.
        let before = (edits.len() > 1).then(|| self.nodes.clone());
        self.next_zxid();
        let mut paths = Vec::new();
        for (index, edit) in edits.iter().enumerate() {
            match self.edit(session, edit) {
                Ok(path) => paths.push(path),
                Err(why) => {
                    self.last.events.clear();
                    if let Some(before) = before.filter(|_| !self.bugs.on(Bug::MultiPartial)) {
                        self.nodes = before;
                    }
                    return TreeResult::Refused { edit: index, why };
                }
            }
        }
        TreeResult::Edited(paths)
    }

    /// Makes one change. Returns the path of the node.
    fn edit(&mut self, session: u64, edit: &Edit) -> Result<String, Refusal> {
        match edit {
            Edit::Create { path, data, ephemeral, sequential } => {
                let owner = if *ephemeral { session } else { 0 };
                self.create(path, data, owner, *sequential)
            }

            Edit::Delete { path, version } => {
                // ZooKeeper does not validate the rest of this path.
                if path == "/" || parent(path).is_none() {
                    return Err(Refusal::BadPath);
                }
                self.find(path, *version)?;
                if self.children(path).next().is_some() {
                    return Err(Refusal::NotEmpty);
                }
                self.delete(path);
                Ok(path.clone())
            }

            Edit::Set { path, data, version } => {
                validate(path)?;
                let zxid = self.zxid;
                let version = if self.bugs.on(Bug::VersionNotChecked) { None } else { *version };
                let node = self.find(path, version)?;

                // A change of the data fires the watches on this node.
                node.data = data.clone();
                node.changed = zxid;
                node.version += 1;
                self.last.events.push((path.clone(), Event::Changed));
                Ok(path.clone())
            }

            Edit::Check { path, version } => {
                validate(path)?;
                self.find(path, Some(*version))?;
                Ok(path.clone())
            }
        }
    }

    fn find(&mut self, path: &str, version: Option<u32>) -> Result<&mut Node, Refusal> {
        let node = self.nodes.get_mut(path).ok_or(Refusal::NoNode)?;
        if version.is_some_and(|version| version != node.version) {
            return Err(Refusal::BadVersion);
        }
        Ok(node)
    }

    /// Creates a node, and returns its path. `owner` is the session of an ephemeral node, or else 0.
    fn create(
        &mut self,
        path: &str,
        data: &str,
        owner: u64,
        sequential: bool,
    ) -> Result<String, Refusal> {
        let parent = parent(path).ok_or(Refusal::BadPath)?;
        let zxid = self.zxid;
        let parent_node = self.nodes.get(parent).ok_or(Refusal::NoNode)?;

        // A sequential node is numbered by the children that its parent has ever had.
        let suffix =
            if sequential { format!("{:010}", parent_node.creates) } else { String::new() };
        let path = format!("{path}{suffix}");
        validate(&path)?;
        if parent_node.owner != 0 {
            return Err(Refusal::EphemeralParent);
        }
        if self.nodes.contains_key(&path) {
            return Err(Refusal::NodeExists);
        }

        // Count the child at its parent, and fire the watches.
        if let Some(parent_node) = self.nodes.get_mut(parent) {
            parent_node.creates = parent_node.creates.wrapping_add(1);
        }
        self.change_list(&path, Event::Created);

        // Store the node. `listed` starts at this zxid, so that a watch on the children of an earlier node with this
        // path fires.
        let [created, changed, listed] = [zxid; 3];
        let node =
            Node { data: data.to_owned(), created, changed, listed, owner, ..Node::default() };
        self.nodes.insert(path.clone(), node);
        Ok(path)
    }

    fn delete(&mut self, path: &str) {
        self.nodes.remove(path);
        self.change_list(path, Event::Deleted);
    }

    /// Records that a node is created or deleted, which changes the list of its parent's children.
    fn change_list(&mut self, path: &str, event: Event) {
        self.last.events.push((path.to_owned(), event));
        if let Some(parent) = parent(path)
            && let Some(above) = self.nodes.get_mut(parent)
        {
            above.listed = self.zxid;
            self.last.events.push((parent.to_owned(), Event::ChildrenChanged));
        }
    }

    /// Ends a session, and deletes its ephemeral nodes. These have no children.
    fn end(&mut self, session: u64) {
        if self.sessions.remove(&session).is_none() {
            return;
        }
        self.next_zxid();
        if self.bugs.on(Bug::EphemeralsSurvive) {
            return;
        }
        let own = self.nodes.iter().filter(|(_, node)| node.owner == session);
        let own: Vec<String> = own.map(|(path, _)| path.clone()).collect();
        own.iter().for_each(|path| self.delete(path));
    }
}
