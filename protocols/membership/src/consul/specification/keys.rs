//! What the key-value store and the services must answer. Indexes follow from a list of all changes.

use crate::consul::api::{Entry, Index, Key, Query, Reply, Services, SessionId, Write};
use sim_core::{NodeId, VecMap, VecSet};

/// What an operation has changed.
#[derive(Clone, Copy, PartialEq)]
enum Change {
    Key,
    Health,
    Service(u32),
    Extinction,
}

#[derive(Default)]
pub(crate) struct Keys {
    entries: VecMap<Key, Entry>,
    /// The keys whose lock-delay runs, each with the session that has ended.
    pub delayed: VecMap<Key, SessionId>,
    /// By node and instance.
    instances: VecMap<(NodeId, NodeId), (u32, bool)>,
    has_reports: bool,
    changes: Vec<(Index, Change)>,
    /// The index for the changes of the current operation.
    now: Index,
}

impl Keys {
    pub(crate) fn next_operation(&mut self) {
        self.now = self.changes.last().map_or(2, |(index, _)| index + 1);
    }

    fn last(&self, change: Change) -> Option<Index> {
        self.changes.iter().rfind(|(_, recorded)| *recorded == change).map(|(index, _)| *index)
    }

    pub(crate) fn service(&self, service: u32, failed: &VecSet<NodeId>) -> Vec<(NodeId, bool)> {
        let own = self.instances.iter().filter(|(_, (of, _))| *of == service);
        own.map(|((node, instance), (_, passes))| (*instance, *passes && !failed.contains(node)))
            .collect()
    }

    pub(crate) fn read(&self, query: Query, failed: &VecSet<NodeId>) -> Reply {
        match query {
            Query::Key(key) => match self.entries.get(&key) {
                Some(entry) => Reply::Entry(entry.modified, Some(*entry)),
                None => Reply::Entry(self.last(Change::Key).unwrap_or(1), None),
            },
            Query::Service(service) => {
                let all = self.service(service, failed);
                let change =
                    if all.is_empty() { Change::Extinction } else { Change::Service(service) };
                let index = self.last(change).or(self.last(Change::Health));
                Reply::Service(index.unwrap_or(1), all.into_iter().collect())
            }
        }
    }

    /// Executes a write to a key, and returns the reply. `is_live` says whether a session exists.
    pub(crate) fn write(
        &mut self,
        key: Key,
        write: Write,
        is_live: &dyn Fn(SessionId) -> bool,
    ) -> Reply {
        let old = self.entries.get(&key).copied();
        let mut new = old.unwrap_or(Entry { created: self.now, ..Entry::default() });

        // A compare-and-set with index 0 only creates. A lock must be free or already belong to the session.
        let is_allowed = match write {
            Write::Put(_) | Write::Delete => true,
            Write::Cas(_, 0) => old.is_none(),
            Write::Cas(_, index) => old.is_some_and(|old| old.modified == index),
            Write::DeleteCas(index) => old.is_none_or(|old| old.modified == index),
            Write::Acquire(..) if self.delayed.contains_key(&key) => false,
            Write::Acquire(_, id) if !is_live(id) => return Reply::NoSession,
            Write::Acquire(_, id) => new.session.is_none_or(|holder| holder == id),
            Write::Release(_, id) => new.session == Some(id),
        };
        if !is_allowed {
            return Reply::Rejected;
        }

        // Make the change. A plain write resets the lock index, and each new holder raises it.
        match write {
            Write::Put(value) | Write::Cas(value, _) => {
                new.value = value;
                new.locks = 0;
            }
            Write::Acquire(value, id) => {
                new.value = value;
                new.locks += u64::from(new.session.is_none());
                new.session = Some(id);
            }
            Write::Release(value, _) => {
                new.value = value;
                new.session = None;
            }
            Write::Delete | Write::DeleteCas(_) => {
                self.set(key, None);
                return Reply::Done;
            }
        }
        self.set(key, Some(new));
        Reply::Done
    }

    fn set(&mut self, key: Key, new: Option<Entry>) {
        if self.entries.get(&key) != new.as_ref() {
            self.entries.remove(&key);
            self.entries.extend(new.map(|new| (key, Entry { modified: self.now, ..new })));
            self.changes.push((self.now, Change::Key));
        }
    }

    pub(crate) fn end_session(&mut self, id: SessionId, deletes: bool, delays: bool) {
        for (key, entry) in &self.entries.clone() {
            if entry.session == Some(id) {
                self.set(*key, (!deletes).then_some(Entry { session: None, ..*entry }));
                self.delayed.extend(delays.then_some((*key, id)));
            }
        }
    }

    pub(crate) fn register(&mut self, node: NodeId, all: &Services) {
        let before = self.instances.clone();
        let none = VecSet::new();
        self.has_reports = true;
        self.on_report();
        self.instances.retain(|(host, _), _| *host != node);
        self.instances.extend(all.iter().map(|(instance, state)| ((node, *instance), *state)));
        for (these, those) in [(&before, &self.instances), (&self.instances, &before)] {
            for (_, (service, _)) in these.iter().filter(|(at, state)| those.get(at) != Some(state))
            {
                let is_gone = self.service(*service, &none).is_empty();
                let change = if is_gone { Change::Extinction } else { Change::Service(*service) };
                self.changes.push((self.now, change));
            }
        }
    }

    pub(crate) fn change_node(&mut self, node: NodeId) {
        for (_, (service, _)) in self.instances.iter().filter(|((on, _), _)| *on == node) {
            self.changes.push((self.now, Change::Service(*service)));
        }
        self.on_report();
    }

    pub(crate) fn on_report(&mut self) {
        self.changes.extend(self.has_reports.then_some((self.now, Change::Health)));
    }
}
