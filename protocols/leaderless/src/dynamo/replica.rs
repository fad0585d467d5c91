//! What a node stores. Each change is on disk before any later message leaves the node.

use super::bugs::Bug;
use super::version::Siblings;
use super::{Ctx, Dynamo};
use crate::store::Key;
use serde::Serialize;
use sim_core::{NodeId, NodeSet};

/// The log is rewritten when it has this many records more than twice the number of keys.
const SLACK: usize = 100;

/// A node's copy of one key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Stored {
    pub siblings: Siblings,
    /// The replicas to which this node must hand the copy off.
    pub hints: NodeSet,
}

impl Dynamo {
    pub(super) fn stored(&self, key: Key) -> Stored {
        self.data.get(&key).cloned().unwrap_or_default()
    }

    pub(super) fn siblings(&self, key: Key) -> Siblings {
        self.stored(key).siblings
    }

    /// Merges versions into the copy of a key.
    pub(super) fn store(&mut self, key: Key, new: &Siblings, hint: Option<NodeId>, ctx: &mut Ctx) {
        let Stored { mut siblings, hints } = self.stored(key);
        let is_tie = || siblings.iter().map(|own| &own.stamp).eq(new.iter().map(|new| &new.stamp));
        if !(self.bugs.on(Bug::TieKeepsLocal) && is_tie()) {
            siblings.merge(new);
        }
        self.save(key, Stored { siblings, hints: hints.or(hint.into_iter().collect()) }, ctx);
    }

    /// Merges versions that arrive late, unless the given bug is planted.
    pub(super) fn repair(&mut self, key: Key, new: &Siblings, overwrites: Bug, ctx: &mut Ctx) {
        if self.bugs.on(overwrites) {
            return self.save(key, Stored { siblings: new.clone(), ..Stored::default() }, ctx);
        }
        self.store(key, new, None, ctx);
    }

    /// Replaces the copy of a key, on disk and in memory.
    pub(super) fn save(&mut self, key: Key, stored: Stored, ctx: &mut Ctx) {
        if stored == self.stored(key) {
            return;
        }
        ctx.append((key, stored.clone()));
        self.records += 1;
        if !self.bugs.on(Bug::AckBeforeDurable) {
            ctx.sync();
        }
        self.remember(key, stored);
    }

    pub(super) fn remember(&mut self, key: Key, stored: Stored) {
        self.update_trees(key, &stored.siblings);
        if stored == Stored::default() {
            self.data.remove(&key);
        } else {
            self.data.insert(key, stored);
        }
    }

    pub(super) fn compact(&mut self, ctx: &mut Ctx) {
        if self.bugs.on(Bug::TombstoneGcEarly) {
            for (key, stored) in self.data.clone() {
                if stored.siblings.union().items().is_empty() {
                    self.save(key, Stored::default(), ctx);
                }
            }
        }
        if self.records > 2 * self.data.len() + SLACK {
            self.records = self.data.len();
            ctx.rewrite(self.data.clone().into_iter().collect());
            ctx.sync();
        } else if self.bugs.on(Bug::AckBeforeDurable) {
            ctx.sync();
        }
    }
}
