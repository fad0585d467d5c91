//! How operations of the tree and their replies read in reports.

use super::{Ask, Change, Edit, Event, Refusal, TreeOp, TreeReply, TreeResult};
use std::fmt::{Display, Formatter, Result};

impl Display for Edit {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Edit::Create { path, data, ephemeral, sequential } => {
                f.write_str("create ")?;
                f.write_str(if *ephemeral { "ephemeral " } else { "" })?;
                write!(f, "{path}{}", if *sequential { "#" } else { "" })?;
                if data.is_empty() { Ok(()) } else { write!(f, " {data}") }
            }
            Edit::Delete { path, version: None } => write!(f, "delete {path}"),
            Edit::Delete { path, version: Some(version) } => {
                write!(f, "delete {path} at version {version}")
            }
            Edit::Set { path, data, version: None } => write!(f, "set {path} {data}"),
            Edit::Set { path, data, version: Some(version) } => {
                write!(f, "set {path} {data} at version {version}")
            }
            Edit::Check { path, version } => write!(f, "check {path} at version {version}"),
        }
    }
}

impl Display for Ask {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Ask::Ping => f.write_str("ping"),
            Ask::Close => f.write_str("close"),
            Ask::Get(path) => write!(f, "get {path}"),
            Ask::Children(path) => write!(f, "list {path}"),
            Ask::Edit(edits) => f.write_str(&list(edits, "; ")),
        }
    }
}

impl Display for TreeOp {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            TreeOp::Connect { timeout } => write!(f, "open a session of {timeout}"),
            TreeOp::Ask { session, what } => write!(f, "session {session}: {what}"),
            TreeOp::Expire { session, .. } => write!(f, "expire session {session}"),
            TreeOp::Read { what, after, .. } => write!(f, "{what} at {after} or later"),
            TreeOp::Watch { path, change, after, .. } => {
                let of = match change {
                    Change::Node => "",
                    Change::Creation => "the creation of ",
                    Change::Children => "the children of ",
                };
                write!(f, "watch {of}{path} after {after}")
            }
        }
    }
}

impl Display for TreeReply {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match &self.result {
            TreeResult::Connected(session) => write!(f, "session {session}"),
            TreeResult::Done => f.write_str("ok"),
            TreeResult::Node(None) => f.write_str("no node"),
            TreeResult::Node(Some(node)) => {
                write!(f, "{} at version {}", node.data, node.version)
            }
            TreeResult::Children(names) if names.is_empty() => f.write_str("no children"),
            TreeResult::Children(names) => f.write_str(&list(names, " ")),
            TreeResult::Edited(paths) => write!(f, "ok {}", list(paths, " ")),
            TreeResult::Refused { why, .. } => write!(f, "refused: {why}"),
            TreeResult::SessionExpired => f.write_str("the session has expired"),
            TreeResult::Event { path, event } => write!(f, "{path} {event}"),
        }
    }
}

impl Display for Refusal {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        f.write_str(match self {
            Refusal::NoNode => "no node",
            Refusal::NodeExists => "the node exists",
            Refusal::BadVersion => "another version",
            Refusal::NotEmpty => "the node has children",
            Refusal::EphemeralParent => "the parent is ephemeral",
            Refusal::BadPath => "the path is not valid",
        })
    }
}

impl Display for Event {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        f.write_str(match self {
            Event::Created => "was created",
            Event::Changed => "has changed",
            Event::Deleted => "was deleted",
            Event::ChildrenChanged => "has other children",
        })
    }
}

fn list<T: ToString>(all: &[T], between: &str) -> String {
    all.iter().map(T::to_string).collect::<Vec<_>>().join(between)
}
