//! Replicas remove exactly the versions that a later writer has seen.

use super::copies::{AllCopies, Change};
use super::lineage::{Lineage, rank};
use super::placement::Placement;
use crate::dynamo::Dynamo;
use crate::dynamo::config::Conflicts;
use crate::dynamo::properties::{NO_LOST_WRITE, TRUE_SIBLINGS};
use crate::store::{Action, Key, Reply, VersionId};
use harness::Measured;
use sim_core::outcome::Outcome;
use sim_core::{
    ClientEffect, ClientStep, Ending, Evidence, Invariant, NodeId, NodeSet, Nodes, RequestId, Step,
    Time, VecMap, VecSet, Violation,
};

#[derive(Default)]
pub(crate) struct Durability {
    lineage: Lineage,
    copies: AllCopies,
    placement: Placement,
    /// The highest stage of the ring so far.
    stage: u32,
    /// The nodes that have given each key up. No read finds their copies.
    former: VecMap<Key, NodeSet>,
    open: VecMap<RequestId, Key>,
    acknowledged: VecMap<Key, Vec<RequestId>>,
    /// The acknowledged versions that no later acknowledged write has seen.
    required: VecMap<Key, Vec<VersionId>>,
    last_write_wins: bool,
    /// With last write wins: what each client has read or written, and has not overwritten since.
    known: VecMap<(NodeId, Key), VecSet<VersionId>>,
    changes: u64,
}

impl Durability {
    fn former(&self, key: Key) -> NodeSet {
        self.former.get(&key).copied().unwrap_or_default()
    }

    fn follow_ring(&mut self, node: &Dynamo) -> Result<(), Violation> {
        let before = std::mem::replace(&mut self.stage, node.stage);
        let keys = self.copies.keys();
        for &key in &keys {
            let [old, new] =
                [before, node.stage].map(|stage| self.placement.writers(key, node, stage));
            self.former.insert(key, self.former(key).or(old).without(new));
        }
        keys.into_iter().try_for_each(|key| self.nothing_is_lost(key))
    }

    fn nothing_is_lost(&mut self, key: Key) -> Result<(), Violation> {
        let stored = self.copies.ids(key, self.former(key));
        let required = self.required.entry(key).or_default();
        required.retain(|id| !self.lineage.deleted.contains(id));
        let lost = self.lineage.missing(required, &stored);
        required.retain(|id| !lost.contains(id));
        let Some(first) = lost.first() else { return Ok(()) };
        let why = format!(
            "the write {} to {key:?} was acknowledged, but no node has it or a write that has seen it",
            self.lineage.show(*first)
        );
        Err(NO_LOST_WRITE.violation(why))
    }

    fn siblings_are_concurrent(&self, node: NodeId, change: &Change) -> Result<(), Violation> {
        let key = change.key;
        let siblings = &change.new.siblings;
        if siblings.iter().count() < 2 {
            return Ok(());
        }
        let parents: Vec<_> =
            siblings.iter().flat_map(|sibling| &sibling.parents).copied().collect();
        let unseen = self.lineage.missing(&siblings.ids(), &parents);
        let Some(seen) = siblings.iter().find(|sibling| !unseen.contains(&sibling.id)) else {
            return Ok(());
        };
        let why = format!("{node} keeps {key:?} = {seen:?} beside a write that has seen it");
        Err(TRUE_SIBLINGS.violation(why))
    }

    fn acknowledge(&mut self, key: Key, id: RequestId, new: &[VersionId]) -> Result<(), Violation> {
        let is_stored = |version| self.lineage.version(version).is_some();
        let new = new
            .iter()
            .map(|&new| if is_stored(new) { new } else { self.lineage.written_by(id, new) });
        let new: &[VersionId] = &new.collect::<Vec<_>>();
        self.acknowledged.entry(key).or_default().push(id);
        let required = self.required.entry(key).or_default();
        *required = self.lineage.missing(required, new);
        required.extend(new);
        self.nothing_is_lost(key)
    }

    fn learn(&mut self, key: Key, id: RequestId, versions: &[VersionId]) {
        let known = self.known.entry((id.client, key)).or_default();
        for version in versions.iter().filter(|version| self.lineage.version(**version).is_some()) {
            for old in self.lineage.overwritten.get(&id).into_iter().flatten() {
                known.remove(old);
            }
            known.insert(*version);
        }
    }

    /// Counts requests and not versions, because a retry writes a second version.
    fn lost_writes(&self, key: Key, acknowledged: &[RequestId]) -> u64 {
        let versions = || self.copies.versions(key, self.former(key));
        let highest = versions().filter_map(|version| rank(version)).max();
        let winners: Vec<_> = versions()
            .filter(|version| rank(version) == highest)
            .map(|version| version.id)
            .collect();

        // A write survives if a winner has seen it, or if it was deleted.
        let ancestry = self.lineage.ancestry(&winners, 0);
        let versions = ancestry.into_iter().chain(self.lineage.deleted.iter().copied());
        let surviving: VecSet<_> =
            versions.filter_map(|id| Some(self.lineage.version(id)?.request)).collect();
        acknowledged.iter().filter(|request| !surviving.contains(request)).count() as u64
    }
}

impl Invariant<Dynamo> for Durability {
    const PROPERTIES: &'static [&'static str] = &[NO_LOST_WRITE.name, TRUE_SIBLINGS.name];

    fn check(&mut self, nodes: &Nodes<Dynamo>, step: &Step<'_, Dynamo>) -> Result<(), Violation> {
        if let Some(node) = nodes.process(step.machine) {
            self.last_write_wins = node.config.conflicts == Conflicts::LastWriteWins;
        }
        self.lineage.note(nodes, step);
        for change in self.copies.update(nodes, step) {
            self.changes += 1;
            self.nothing_is_lost(change.key)?;
            self.siblings_are_concurrent(step.node, &change)?;
        }
        match nodes.process(step.machine) {
            Some(node) if node.stage > self.stage => self.follow_ring(node),
            _ => Ok(()),
        }
    }

    fn check_client(&mut self, step: &ClientStep<'_, Dynamo>) -> Result<(), Violation> {
        for effect in step.effects {
            if let ClientEffect::Invoke { id, op } = effect {
                self.open.insert(*id, op.key);
                if let (Action::Put(_), Some(known)) =
                    (op.action, self.known.get(&(step.client, op.key)))
                {
                    self.lineage.overwritten.insert(*id, known.iter().copied().collect());
                }
            } else if let ClientEffect::Return { id, ending } = effect
                && let Some(key) = self.open.remove(id)
                && let Ending::Ok(reply @ (Reply::Written(context) | Reply::Values(_, context))) =
                    ending
            {
                if self.last_write_wins {
                    self.learn(key, *id, &context.versions);
                }
                if matches!(reply, Reply::Written(_)) {
                    self.acknowledge(key, *id, &context.versions)?;
                }
            }
        }
        Ok(())
    }

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let writes = self.acknowledged.values().map(|writes| writes.len() as u64);
        if property == NO_LOST_WRITE.name {
            return Some(Evidence::new(writes.sum(), "acknowledged writes"));
        }
        (property == TRUE_SIBLINGS.name)
            .then(|| Evidence::new(self.changes, "changes of stored copies"))
    }

    fn add_measures(&self, _: &Nodes<Dynamo>, _: Time, outcome: &mut Outcome) {
        let lost = self.acknowledged.iter().map(|(key, writes)| self.lost_writes(*key, writes));
        outcome.count("lost-writes", lost.sum());
    }
}
