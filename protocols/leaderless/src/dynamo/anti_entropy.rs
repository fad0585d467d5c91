//! Two replicas descend their Merkle trees in turns, and exchange the keys of the leaves that differ (section 4.7).

use super::bugs::Bug;
use super::merkle::{MerkleTree, ROOT};
use super::message::{Copies, Message};
use super::version::Siblings;
use super::{Ctx, Dynamo};
use crate::store::Key;
use sim_core::NodeId;

impl Dynamo {
    fn tree(&mut self, peer: NodeId) -> &mut MerkleTree {
        self.trees.entry(peer).or_insert_with(|| MerkleTree::new(self.config.merkle_depth))
    }

    /// The other replicas of a key. None if this node is only a substitute.
    fn partners(&self, key: Key) -> Vec<NodeId> {
        let mut replicas = self.replicas(key);
        let is_replica = replicas.contains(&self.me);
        replicas.retain(|node| is_replica && *node != self.me);
        replicas
    }

    /// Called before the copy of a key changes.
    pub(super) fn update_trees(&mut self, key: Key, new: &Siblings) {
        let digest = |siblings: &Siblings| match self.bugs.on(Bug::MerkleIgnoresVersions) {
            true => siblings.iter().count() as u64,
            false => siblings.digest(),
        };
        let old = digest(&self.siblings(key));
        let new = digest(new);
        for peer in self.partners(key) {
            self.tree(peer).update(key, old, new);
        }
    }

    /// Called when the replicas of keys change.
    pub(super) fn rebuild_trees(&mut self) {
        self.trees.clear();
        for (key, stored) in std::mem::take(&mut self.data) {
            self.update_trees(key, &stored.siblings);
            self.data.insert(key, stored);
        }
    }

    /// Peers take turns, which bounds the time until a difference is found.
    pub(super) fn start_anti_entropy(&mut self, ctx: &mut Ctx) {
        let later = self.trees.range(NodeId(self.last_partner.0 + 1)..);
        if self.config.anti_entropy
            && let Some((peer, tree)) = later.chain(&self.trees).next()
        {
            self.last_partner = *peer;
            ctx.send(*peer, Message::Hashes(vec![(ROOT, tree.hash(ROOT))]));
        }
    }

    pub(super) fn on_hashes(&mut self, from: NodeId, hashes: &[(u32, u64)], ctx: &mut Ctx) {
        let tree = self.tree(from);
        let branches = tree.differing(hashes);
        let Some(first) = branches.first() else { return };
        let answer = match tree.is_leaf(*first) {
            true => Message::Leaves { copies: self.shared(from, &branches), leaves: branches },
            false => Message::Hashes(tree.children(&branches)),
        };
        ctx.send(from, answer);
    }

    pub(super) fn on_leaves(
        &mut self,
        from: NodeId,
        leaves: &[u32],
        theirs: &Copies,
        ctx: &mut Ctx,
    ) {
        for (key, siblings) in theirs {
            self.store(*key, siblings, None, ctx);
        }
        let mut missing = self.shared(from, leaves);
        missing.retain(|key, siblings| theirs.get(key) != Some(siblings));
        if !missing.is_empty() {
            ctx.send(from, Message::Repair(missing));
        }
    }

    /// The keys in these leaves of which both nodes are replicas.
    fn shared(&self, peer: NodeId, leaves: &[u32]) -> Copies {
        let Some(tree) = self.trees.get(&peer) else { return Copies::new() };
        let keys = self.data.keys().copied().filter(|key| leaves.contains(&tree.leaf(*key)));
        let shared = keys.filter(|key| self.partners(*key).contains(&peer));
        shared.map(|key| (key, self.siblings(key))).collect()
    }
}
