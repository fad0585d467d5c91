//! The store of etcd: keys with revisions, transactions that compare and set, leases, and watches.
//!
//! **Source.** The documentation of etcd's API guarantees, v3.5. The test `recorded` compares it with a real server.
//!
//! Each transaction that changes something has its own *revision*. The store keeps the old versions of its keys until a
//! client compacts them. Reads at a revision and watches use these versions.
//!
//! The store has no clock. The leader of the log measures the time of leases, and proposes their end
//! ([`StoreOp::Expire`]). This deletes the keys of a lease in one revision.

mod index;
mod view;

use super::bugs::{Bug, Bugs};
use index::Index;
use serde::Serialize;
use sim_core::{CompactSort, Span, VecMap, VecSet};
use std::collections::BTreeMap;

/// The replicated state.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Store {
    revision: u64,
    /// The versions of each key, the oldest first.
    keys: BTreeMap<String, Vec<Version>>,
    leases: VecMap<u64, Lease>,
    granted: u64,
    /// The revision of the last compaction.
    compacted: Option<u64>,
    bugs: Bugs,
    #[serde(skip)]
    index: Index,
}

impl Default for Store {
    /// An empty store has revision 1, as in etcd.
    fn default() -> Store {
        Store {
            revision: 1,
            keys: BTreeMap::new(),
            leases: VecMap::new(),
            granted: 0,
            compacted: None,
            bugs: Bugs::default(),
            index: Index::default(),
        }
    }
}

/// The state of a key from one revision on.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Version {
    revision: u64,
    /// The position of the change in its transaction. Watches report changes in this order.
    place: usize,
    /// None: the key was deleted.
    entry: Option<Entry>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
struct Lease {
    ttl: Span,
    renewals: u64,
}

/// The content of a key.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Entry {
    /// The value.
    pub value: String,
    /// The revision that created the key. It can serve as a fencing token, because each creation has a higher one.
    pub created: u64,
    /// The revision of the last change.
    pub changed: u64,
    /// The number of changes since the key was created, from 1.
    pub version: u64,
    /// The lease whose end deletes the key; 0 if there is none.
    pub lease: u64,
}

/// A set of keys.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Keys {
    /// This key.
    One(String),
    /// All keys that start with this text.
    Prefix(String),
}

impl Keys {
    /// Whether the set has this key.
    pub fn contains(&self, key: &str) -> bool {
        match self {
            Keys::One(only) => only == key,
            Keys::Prefix(prefix) => key.starts_with(prefix.as_str()),
        }
    }
}

/// A condition of a transaction.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Compare {
    /// The key was created at this revision. 0: it does not exist.
    Created(String, u64),
    /// The key was last changed at this revision. 0: it does not exist.
    Changed(String, u64),
}

/// A change of one key.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Edit {
    /// Sets the value, and attaches the key to a lease; 0 for none.
    Put {
        /// The key.
        key: String,
        /// The new value.
        value: String,
        /// The lease.
        lease: u64,
    },
    /// Deletes the key.
    Delete(String),
}

impl Edit {
    fn key(&self) -> &String {
        match self {
            Edit::Put { key, .. } | Edit::Delete(key) => key,
        }
    }
}

/// An operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum StoreOp {
    /// Reads keys.
    Range {
        /// The keys.
        keys: Keys,
        /// As they were after this revision. 0: as they are now.
        at: u64,
    },
    /// If all conditions hold, makes all changes at one revision. In any case, reads a key afterwards.
    Txn {
        /// The conditions.
        when: Vec<Compare>,
        /// The changes. A key that is put must not occur again.
        then: Vec<Edit>,
        /// The key to read. An empty one reads nothing.
        get: String,
    },
    /// Creates a lease. It ends when it has not been renewed for this time.
    Grant {
        /// The time.
        ttl: Span,
    },
    /// Renews a lease.
    KeepAlive {
        /// The lease.
        lease: u64,
    },
    /// Ends a lease, and deletes its keys.
    Revoke {
        /// The lease.
        lease: u64,
    },
    /// The leader proposes this when a lease has not been renewed for its time. It has no effect if the lease was
    /// renewed meanwhile.
    Expire {
        /// The lease.
        lease: u64,
        /// The number of renewals that the leader knew of.
        renewals: u64,
    },
    /// Forgets all versions that were replaced up to this revision.
    Compact {
        /// The revision.
        revision: u64,
    },
    /// Stays open. The node answers with all changes after a revision.
    Watch {
        /// The keys.
        keys: Keys,
        /// The last revision that the client has seen.
        after: u64,
        /// The revision up to which the node knows that there was no further change. A client sets it to `after`.
        checked: u64,
    },
}

/// A reply, with the revision of the store after the operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct StoreReply {
    /// The revision.
    pub revision: u64,
    /// The content.
    pub result: StoreResult,
}

/// The content of a reply.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum StoreResult {
    /// The keys that exist, in their order.
    Found(Vec<(String, Entry)>),
    /// The new lease.
    Lease(u64),
    /// Whether the lease still existed.
    WasAlive(bool),
    /// The result of a transaction.
    Txn {
        /// Whether the changes were made.
        done: bool,
        /// The key that was to be read.
        entry: Option<Entry>,
    },
    /// The answer to a watch: all changes after one revision, up to the revision of the reply. A client that has not
    /// seen everything up to `after` has lost an answer.
    Changes {
        /// The revision before the first one that this answer covers.
        after: u64,
        /// The changes in the order in which they were made.
        changes: Vec<Change>,
    },
    /// The versions before this revision are gone. A watch has ended.
    Compacted(u64),
    /// The revision does not exist yet.
    Future,
    /// The operation is done.
    Done,
    /// The request is not valid, and nothing was changed.
    Refused(StoreError),
}

/// Why the store refuses a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum StoreError {
    /// The conditions of a transaction hold, but it attaches a key to a lease that does not exist.
    LeaseNotFound,
    /// A transaction puts a key twice, or puts and deletes it. Its conditions do not matter.
    DuplicateKey,
    /// A key is empty.
    EmptyKey,
}

/// A change of a key. None: it was deleted.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct Change {
    /// The revision.
    pub revision: u64,
    /// The key.
    pub key: String,
    /// The new content.
    pub entry: Option<Entry>,
}

impl Store {
    /// An empty store with planted bugs.
    pub fn with_bugs(bugs: Bugs) -> Store {
        Store { bugs, ..Store::default() }
    }

    /// Executes one operation.
    pub fn apply(&mut self, op: &StoreOp) -> StoreReply {
        let result = match op {
            StoreOp::Range { keys, at } => self.range(keys, *at),
            StoreOp::Txn { when, then, get } => match self.transact(when, then) {
                Ok(done) => StoreResult::Txn { done, entry: self.get(get).cloned() },
                Err(error) => StoreResult::Refused(error),
            },

            // Leases.
            StoreOp::Grant { ttl } => {
                self.granted += 1;
                self.leases.insert(self.granted, Lease { ttl: *ttl, renewals: 0 });
                StoreResult::Lease(self.granted)
            }
            StoreOp::KeepAlive { lease } => match self.leases.get_mut(lease) {
                Some(lease) => {
                    lease.renewals += 1;
                    StoreResult::WasAlive(true)
                }
                None => StoreResult::WasAlive(false),
            },
            StoreOp::Revoke { lease } => StoreResult::WasAlive(self.end(*lease)),

            // A lease expires only if it was not renewed since the leader proposed this.
            StoreOp::Expire { lease, renewals } => {
                let is_due =
                    self.leases.get(lease).is_some_and(|lease| lease.renewals == *renewals);
                if is_due || self.bugs.on(Bug::ExpireIgnoresRenewal) {
                    StoreResult::WasAlive(self.end(*lease))
                } else {
                    StoreResult::WasAlive(false)
                }
            }

            StoreOp::Compact { revision } => self.compact(*revision),
            // A watch reads what the log has applied, so it does not go through the log.
            StoreOp::Watch { .. } => StoreResult::Done,
        };
        StoreReply { revision: self.revision, result }
    }

    pub(crate) fn revision(&self) -> u64 {
        self.revision
    }

    /// The end of each lease, and the time after which it is due.
    pub fn timeouts(&self) -> Vec<(StoreOp, Span)> {
        let expire = |(lease, own): (&u64, &Lease)| {
            (StoreOp::Expire { lease: *lease, renewals: own.renewals }, own.ttl)
        };
        self.leases.iter().map(expire).collect()
    }

    /// Returns the answer to a watch if something has changed since the last one, and advances the watch.
    pub fn news(&self, watch: &mut StoreOp) -> Option<StoreReply> {
        let StoreOp::Watch { keys, after, checked } = watch else { return None };
        let revision = self.revision;
        if revision <= *checked {
            // This includes replicas that have not caught up with the client yet.
            return None;
        }

        // End the watch if a compaction has removed changes that it has not seen.
        if let Some(compacted) = self.compacted
            && *checked + 1 < compacted
        {
            *after = revision;
            *checked = revision;
            return Some(StoreReply { revision, result: StoreResult::Compacted(compacted) });
        }

        // Look for changes in the revisions that the watch has not checked yet.
        let seen = *checked + u64::from(self.bugs.on(Bug::WatchSkipsRevision));
        let mut changes = self.changes_after(seen, keys);
        if self.bugs.on(Bug::WatchSplitsTransaction) {
            changes.dedup_by_key(|change| change.revision);
        }
        *checked = revision;
        if changes.is_empty() {
            return None;
        }

        // Answer for all revisions since the last answer.
        let result = StoreResult::Changes { after: *after, changes };
        *after = revision;
        Some(StoreReply { revision, result })
    }

    /// Returns the changes of these keys after the revision `seen`, in the order in which they were made.
    fn changes_after(&self, seen: u64, keys: &Keys) -> Vec<Change> {
        let mut found: Vec<(&String, &Version)> = Vec::new();
        for (key, versions) in self.versions(self.index.changed_after(seen, keys).collect()) {
            for version in versions.iter().rev().take_while(|version| version.revision > seen) {
                found.push((key, version));
            }
        }
        found.compact_sort_by_key(|(_, version)| (version.revision, version.place));

        let change = |(key, version): (&String, &Version)| Change {
            revision: version.revision,
            key: key.clone(),
            entry: version.entry.clone(),
        };
        found.into_iter().map(change).collect()
    }

    /// These keys with their versions.
    fn versions<'a>(
        &'a self,
        keys: VecSet<&'a String>,
    ) -> impl Iterator<Item = (&'a String, &'a Vec<Version>)> {
        keys.into_iter().filter_map(|key| self.keys.get_key_value(key))
    }

    fn get(&self, key: &str) -> Option<&Entry> {
        self.keys.get(key)?.last()?.entry.as_ref()
    }

    fn range(&self, keys: &Keys, at: u64) -> StoreResult {
        if matches!(keys, Keys::One(key) if key.is_empty()) {
            return StoreResult::Refused(StoreError::EmptyKey);
        }

        let at = if at == 0 { self.revision } else { at };
        if at > self.revision {
            return StoreResult::Future;
        }
        if let Some(compacted) = self.compacted.filter(|compacted| at < *compacted) {
            return StoreResult::Compacted(compacted);
        }

        let found = self.versions(
            self.index.existing(keys).chain(self.index.changed_after(at, keys)).collect(),
        );
        let found = found.filter_map(|(key, versions)| {
            let version = versions.iter().rfind(|version| version.revision <= at)?;
            Some((key.clone(), version.entry.clone()?))
        });
        StoreResult::Found(found.collect())
    }

    fn holds(&self, compare: &Compare) -> bool {
        match compare {
            Compare::Created(key, at) => self.get(key).map_or(0, |entry| entry.created) == *at,
            Compare::Changed(key, at) => self.get(key).map_or(0, |entry| entry.changed) == *at,
        }
    }

    /// Returns whether the conditions held. The errors have the same precedence as in etcd.
    fn transact(&mut self, when: &[Compare], then: &[Edit]) -> Result<bool, StoreError> {
        let compared = when.iter().map(|(Compare::Created(key, _) | Compare::Changed(key, _))| key);
        if compared.chain(then.iter().map(Edit::key)).any(String::is_empty) {
            return Err(StoreError::EmptyKey);
        }

        let mut puts = then.iter().filter_map(|edit| match edit {
            Edit::Put { key, lease, .. } => Some((key, lease)),
            Edit::Delete(_) => None,
        });
        if puts.clone().any(|(key, _)| then.iter().filter(|edit| edit.key() == key).count() > 1) {
            return Err(StoreError::DuplicateKey);
        }

        if !when.iter().all(|compare| self.holds(compare)) {
            return Ok(false);
        }

        if puts.any(|(_, lease)| *lease != 0 && !self.leases.contains_key(lease)) {
            return Err(StoreError::LeaseNotFound);
        }

        self.change(then);
        Ok(true)
    }

    /// Makes all changes at one new revision. There is no new revision if nothing changes.
    fn change(&mut self, edits: &[Edit]) {
        let revision = self.revision + 1;
        for (place, edit) in edits.iter().enumerate() {
            let old = self.get(edit.key());
            let entry = match edit {
                Edit::Put { value, lease, .. } => Some(Entry {
                    value: value.clone(),
                    created: old.map_or(revision, |old| old.created),
                    changed: revision,
                    version: old.map_or(1, |old| old.version + 1),
                    lease: *lease,
                }),
                Edit::Delete(_) if old.is_none() => continue,
                Edit::Delete(_) => None,
            };
            self.index.note(revision, edit.key(), entry.is_some());
            let version = Version { revision, place, entry };
            self.keys.entry(edit.key().clone()).or_default().push(version);
            self.revision = revision;
        }
    }

    /// Ends a lease and deletes its keys. Returns whether it existed.
    fn end(&mut self, lease: u64) -> bool {
        if self.leases.remove(&lease).is_none() {
            return false;
        }
        let attached = |key: &&String| self.get(key).is_some_and(|entry| entry.lease == lease);
        let all = Keys::Prefix(String::new());
        let edits: Vec<Edit> =
            self.index.existing(&all).filter(attached).cloned().map(Edit::Delete).collect();
        self.change(&edits);
        true
    }

    fn compact(&mut self, revision: u64) -> StoreResult {
        if revision > self.revision {
            return StoreResult::Future;
        }
        if let Some(compacted) = self.compacted.filter(|compacted| revision <= *compacted) {
            return StoreResult::Compacted(compacted);
        }

        self.compacted = Some(revision);
        // A watch can start at this revision, so it needs the deletions of this revision.
        let first_kept = revision + u64::from(self.bugs.on(Bug::CompactionDropsDeletion));
        for key in self.index.forget_before(revision) {
            let Some(versions) = self.keys.get_mut(&key) else { continue };
            // The newest version up to this revision is still the content of the key at this revision.
            let old = versions.partition_point(|version| version.revision <= revision);
            versions.drain(..old.saturating_sub(1));
            if versions[0].entry.is_none() && versions[0].revision < first_kept {
                versions.remove(0);
            }

            if versions.is_empty() {
                self.keys.remove(&key);
            }
        }
        StoreResult::Done
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn put(store: &mut Store, key: &str, value: &str, lease: u64) -> StoreReply {
        let then = vec![Edit::Put { key: key.into(), value: value.into(), lease }];
        store.apply(&StoreOp::Txn { when: Vec::new(), then, get: key.into() })
    }

    fn values(reply: &StoreReply) -> Vec<&str> {
        let StoreResult::Found(found) = &reply.result else { panic!("{reply:?}") };
        found.iter().map(|(_, entry)| entry.value.as_str()).collect()
    }

    #[test]
    fn a_transaction_changes_all_or_nothing_at_one_revision() {
        let mut store = Store::default();
        let create = |value: &str| StoreOp::Txn {
            when: vec![Compare::Created("a".into(), 0)],
            then: vec![
                Edit::Put { key: "a".into(), value: value.into(), lease: 0 },
                Edit::Put { key: "b".into(), value: value.into(), lease: 0 },
            ],
            get: "b".into(),
        };
        let first = store.apply(&create("x"));
        let second = store.apply(&create("y"));
        let entry = Entry { value: "x".into(), created: 2, changed: 2, version: 1, lease: 0 };
        let txn = |done| StoreResult::Txn { done, entry: Some(entry.clone()) };
        assert_eq!(first, StoreReply { revision: 2, result: txn(true) });
        assert_eq!(second, StoreReply { revision: 2, result: txn(false) });
    }

    #[test]
    fn the_end_of_a_lease_deletes_its_keys_unless_it_was_renewed() {
        let mut store = Store::default();
        store.apply(&StoreOp::Grant { ttl: Span::secs(1) });
        put(&mut store, "a", "x", 1);
        put(&mut store, "b", "x", 1);
        put(&mut store, "b", "y", 0);
        let expire = StoreOp::Expire { lease: 1, renewals: 0 };
        assert_eq!(store.timeouts(), [(expire.clone(), Span::secs(1))]);
        store.apply(&StoreOp::KeepAlive { lease: 1 });
        assert_eq!(store.apply(&expire).result, StoreResult::WasAlive(false));
        let expire = StoreOp::Expire { lease: 1, renewals: 1 };
        let ended = StoreReply { revision: 5, result: StoreResult::WasAlive(true) };
        assert_eq!(store.apply(&expire), ended);
        let all = StoreOp::Range { keys: Keys::Prefix(String::new()), at: 0 };
        assert_eq!(values(&store.apply(&all)), ["y"], "b left the lease");
        let late = put(&mut store, "a", "z", 1);
        assert_eq!(late.result, StoreResult::Refused(StoreError::LeaseNotFound));
    }

    #[test]
    fn reads_and_watches_see_old_revisions_until_they_are_compacted() {
        let mut store = Store::default();
        for value in ["1", "2", "3"] {
            put(&mut store, "a", value, 0);
        }
        let at = |store: &mut Store, at| {
            store.apply(&StoreOp::Range { keys: Keys::One("a".into()), at })
        };
        assert_eq!(values(&at(&mut store, 2)), ["1"]);
        assert_eq!(at(&mut store, 5).result, StoreResult::Future);
        let watch = |after| StoreOp::Watch { keys: Keys::One("a".into()), after, checked: after };
        let mut old = watch(1);
        let mut new = watch(4);
        let Some(StoreResult::Changes { after: 1, changes }) =
            store.news(&mut old).map(|r| r.result)
        else {
            panic!("three changes are new");
        };
        assert_eq!(changes.iter().map(|change| change.revision).collect::<Vec<_>>(), [2, 3, 4]);
        assert_eq!((store.news(&mut old), store.news(&mut new)), (None, None));
        put(&mut store, "other", "x", 0);
        assert_eq!(store.news(&mut new), None);
        assert_eq!(store.apply(&StoreOp::Compact { revision: 5 }).result, StoreResult::Done);
        assert_eq!(at(&mut store, 4).result, StoreResult::Compacted(5));
        assert_eq!(values(&at(&mut store, 5)), ["3"]);
        assert_eq!(store.news(&mut new), None, "it had seen everything");
        let late = store.news(&mut watch(3)).map(|reply| reply.result);
        assert_eq!(late, Some(StoreResult::Compacted(5)));
    }
}
