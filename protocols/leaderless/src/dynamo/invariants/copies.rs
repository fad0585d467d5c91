//! What each machine stores. A crashed machine keeps its copies here until its restart shows what the disk has lost.

use crate::checks::appended;
use crate::dynamo::Dynamo;
use crate::dynamo::replica::Stored;
use crate::dynamo::version::Siblings;
use crate::store::{Key, VersionId};
use sim_core::{Cause, Machine, Nodes, Step, VecMap};

/// What a node has in memory.
pub fn copy(node: &Dynamo, key: Key) -> Stored {
    node.data.get(&key).cloned().unwrap_or_default()
}

#[derive(Default)]
pub struct AllCopies(VecMap<Key, VecMap<Machine, Stored>>);

pub struct Change {
    pub key: Key,
    pub old: Stored,
    pub new: Stored,
}

impl AllCopies {
    /// Follows a step, and returns what it has changed at its machine.
    pub fn update(&mut self, nodes: &Nodes<Dynamo>, step: &Step<'_, Dynamo>) -> Vec<Change> {
        let written: Vec<(Key, Stored)> = match (&step.cause, nodes.process(step.machine)) {
            (Cause::Boot, Some(node)) => {
                self.0.keys().map(|key| (*key, copy(node, *key))).collect()
            }
            _ => appended(step).cloned().collect(),
        };
        let change = |(key, new): (Key, Stored)| {
            let old = self.0.entry(key).or_default().insert(step.machine, new.clone());
            Change { key, old: old.unwrap_or_default(), new }
        };
        written.into_iter().map(change).filter(|change| change.old != change.new).collect()
    }

    pub fn of(&self, key: Key) -> impl Iterator<Item = &Stored> {
        self.0.get(&key).into_iter().flat_map(VecMap::values)
    }

    /// The versions of a key on all machines.
    pub fn ids(&self, key: Key) -> Vec<VersionId> {
        self.of(key).flat_map(|stored| stored.siblings.iter()).map(|one| one.id).collect()
    }

    pub fn at(&self, key: Key, machine: Machine) -> Siblings {
        let stored = self.0.get(&key).and_then(|copies| copies.get(&machine));
        stored.map(|stored| stored.siblings.clone()).unwrap_or_default()
    }
}
