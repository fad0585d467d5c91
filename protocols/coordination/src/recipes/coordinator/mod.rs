//! What recipes need from a coordination service: sessions, keys that end with a session, compare and set, watches.
//!
//! A key has the form `folder/name`.

mod show;
mod store;
mod tree;

use serde::Serialize;
use sim_core::{CompactSort, Data, Span};

/// A coordination service.
pub trait Coordinator: Data + Default {
    /// Whether the service refuses every change of a client whose session has ended.
    const EDITS_NEED_SESSION: bool;

    /// Whether this is etcd or ZooKeeper. Their specification requires exact revisions, so it fits no other service.
    #[doc(hidden)]
    const IS_SPECIFIED: bool = false;

    /// Executes a call, at one place of the log.
    fn call(&mut self, call: &Call) -> CallResult;

    /// The [`Call::Expire`] of each session, and the time after which it is due.
    fn expiries(&self) -> Vec<(Call, Span)>;

    /// The answer to a watch, if it fires in this state.
    fn fires(&self, watch: &mut Watch) -> Option<CallResult>;

    /// The keys and sessions, for pages.
    fn show_status(&self) -> Option<sim_core::Status> {
        None
    }
}

/// A call.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Call {
    /// Opens a session, which ends if it is not renewed for this time.
    Open(Span),
    /// Renews this session.
    Renew(u64),
    /// Ends this session, and deletes its ephemeral keys.
    Close(u64),
    /// The leader ends a session. This has no effect if the session was renewed meanwhile.
    Expire {
        /// The session.
        session: u64,
        /// The number of renewals that the leader knew of.
        renewals: u64,
    },
    /// Reads one key, in this session.
    Get(u64, String),
    /// Reads all keys of a folder, in this session.
    List(u64, String),
    /// Makes all changes or none, in this session.
    Edit(u64, Vec<Edit>),
}

/// A change of a key, or a condition for the other changes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Edit {
    /// Creates a key with a value. The key must not exist.
    Create(String, String),
    /// Creates a key that is deleted when the session ends.
    Ephemeral(String, String),
    /// Sets the value of a key, whether it exists or not.
    Put(String, String),
    /// Deletes a key if it exists.
    Delete(String),
    /// Requires that a key exists and has this version.
    Check(String, u64),
}

/// A key with its content.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Entry {
    /// The key.
    pub key: String,
    /// The value.
    pub value: String,
    /// The revision that created it. It orders queues, and serves as a fencing token.
    pub created: u64,
    /// What [`Edit::Check`] compares.
    pub version: u64,
}

impl Entry {
    /// The condition that the key has not changed since it was read.
    pub fn unchanged(&self) -> Edit {
        Edit::Check(self.key.clone(), self.version)
    }

    /// The number at this index among the words of the value; 0 if there is none.
    pub fn number(&self, index: usize) -> u64 {
        self.value.split(' ').nth(index).and_then(|word| word.parse().ok()).unwrap_or(0)
    }
}

/// The result of a call or a watch.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum CallResult {
    /// The new session.
    Opened(u64),
    /// The call took effect.
    Done,
    /// A condition did not hold, and nothing was changed.
    Conflict,
    /// The session has ended.
    Expired,
    /// The revision that was read, and the keys that exist, the oldest first.
    Found(u64, Vec<Entry>),
    /// The change that a watch waited for has happened.
    Changed,
    /// The service cannot continue a watch, so the client must read again.
    Cancelled,
}

impl CallResult {
    fn found(revision: u64, entries: impl Iterator<Item = Entry>) -> CallResult {
        let mut entries: Vec<Entry> = entries.collect();
        entries.compact_sort_by_key(|entry| entry.created);
        CallResult::Found(revision, entries)
    }
}

/// A watch that fires once.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Watch {
    /// The session.
    pub session: u64,
    /// The awaited change.
    pub until: Until,
    /// The revision that the client has read.
    pub after: u64,
}

/// The change that a watch waits for.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Until {
    /// This key, which exists, is changed or deleted.
    Changed(String),
    /// This key, which does not exist, is created.
    Created(String),
    /// A key in this folder is created or deleted.
    Children(String),
}
