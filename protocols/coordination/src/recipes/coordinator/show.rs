//! Calls and their results as text for people.

use super::{Call, CallResult, Edit, Until, Watch};
use std::fmt::{Display, Formatter, Result};

impl Display for Call {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Call::Open(expiry) => write!(f, "open a session of {expiry}"),
            Call::Renew(session) => write!(f, "renew session {session}"),
            Call::Close(session) => write!(f, "close session {session}"),
            Call::Expire { session, .. } => write!(f, "expire session {session}"),
            Call::Get(_, key) => write!(f, "get {key}"),
            Call::List(_, folder) => write!(f, "list {folder}/"),
            Call::Edit(_, edits) => {
                f.write_str(&edits.iter().map(Edit::to_string).collect::<Vec<_>>().join(", "))
            }
        }
    }
}

impl Display for Edit {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            Edit::Create(key, value) => write!(f, "create {key} = {value}"),
            Edit::Ephemeral(key, value) => write!(f, "create ephemeral {key} = {value}"),
            Edit::Put(key, value) => write!(f, "put {key} = {value}"),
            Edit::Delete(key) => write!(f, "delete {key}"),
            Edit::Check(key, version) => write!(f, "if {key} has version {version}"),
        }
    }
}

impl Display for CallResult {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        match self {
            CallResult::Opened(session) => write!(f, "session {session}"),
            CallResult::Done => f.write_str("done"),
            CallResult::Conflict => f.write_str("conflict"),
            CallResult::Expired => f.write_str("the session has ended"),
            CallResult::Found(revision, entries) => {
                let entries =
                    entries.iter().map(|entry| format!("{} = {}", entry.key, entry.value));
                write!(f, "[{}] at revision {revision}", entries.collect::<Vec<_>>().join(", "))
            }
            CallResult::Changed => f.write_str("changed"),
            CallResult::Cancelled => f.write_str("the watch was cancelled"),
        }
    }
}

impl Display for Watch {
    fn fmt(&self, f: &mut Formatter<'_>) -> Result {
        let (Until::Changed(key) | Until::Created(key) | Until::Children(key)) = &self.until;
        write!(f, "watch {key} after revision {}", self.after)
    }
}
