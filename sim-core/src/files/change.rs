//! What happened in a file system, for traces and digests.

use crate::words::join;
use serde::Serialize;
use std::fmt;
use std::sync::Arc;

/// Something that a process or a crash did to the files.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[allow(missing_docs)] // the variants describe their fields
pub enum Change {
    /// A file or a directory was created.
    Create { path: Arc<str> },
    /// Bytes with this length and this hash were written.
    Write { path: Arc<str>, offset: u64, length: u64, hash: u64 },
    /// A file was cut or extended.
    Resize { path: Arc<str>, length: u64 },
    /// A file or a directory got another name.
    Rename { from: Arc<str>, to: Arc<str> },
    /// A name was removed.
    Remove { path: Arc<str> },
    /// A sync started.
    Sync { path: Arc<str>, number: u64 },
    /// The last crash undid these changes. Each is a text for people.
    Lost { what: Vec<String> },
}

/// The maximum number of lost changes that are listed.
const LISTED: usize = 4;

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Change::Create { path } => write!(f, "creates `{path}`"),
            Change::Write { path, offset, length, .. } => {
                write!(f, "writes {length} bytes to `{path}` at {offset}")
            }
            Change::Resize { path, length } => write!(f, "resizes `{path}` to {length} bytes"),
            Change::Rename { from, to } => write!(f, "renames `{from}` to `{to}`"),
            Change::Remove { path } => write!(f, "removes `{path}`"),
            Change::Sync { path, .. } => write!(f, "syncs `{path}`"),
            Change::Lost { what } if what.len() > LISTED => {
                let more = what.len() - LISTED;
                write!(f, "has lost {} and {more} more", what[..LISTED].join(", "))
            }
            Change::Lost { what } => write!(f, "has lost {}", join(what)),
        }
    }
}
