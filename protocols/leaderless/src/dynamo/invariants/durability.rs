//! Replicas remove exactly the versions that a later writer has seen.

use super::copies::{AllCopies, Change};
use super::lineage::Lineage;
use crate::dynamo::Dynamo;
use crate::dynamo::version::Siblings;
use crate::store::{Key, Reply, VersionId};
use common::Measured;
use sim_core::outcome::Outcome;
use sim_core::{
    ClientEffect, ClientStep, Ending, Invariant, NodeId, Nodes, RequestId, Step, Time, VecMap,
    VecSet, Violation,
};

#[derive(Default)]
pub struct Durability {
    lineage: Lineage,
    copies: AllCopies,
    open: VecMap<RequestId, Key>,
    acknowledged: VecMap<Key, Vec<RequestId>>,
    /// The acknowledged versions that no later acknowledged write has seen.
    required: VecMap<Key, Vec<VersionId>>,
}

impl Durability {
    fn nothing_is_lost(&mut self, key: Key) -> Result<(), Violation> {
        let required = self.required.entry(key).or_default();
        let lost = self.lineage.missing(required, &self.copies.ids(key));
        required.retain(|id| !lost.contains(id));
        let Some(first) = lost.first() else { return Ok(()) };
        let why = format!(
            "the write {} to {key:?} was acknowledged, but no node has it or a write that has seen it",
            self.lineage.show(*first)
        );
        Err(Violation { property: "no-lost-write", why })
    }

    fn siblings_are_concurrent(&self, node: NodeId, change: &Change) -> Result<(), Violation> {
        let (key, siblings) = (change.key, &change.new.siblings);
        let parents: Vec<_> = siblings.iter().flat_map(|one| &one.parents).copied().collect();
        let unseen = self.lineage.missing(&siblings.ids(), &parents);
        let Some(seen) = siblings.iter().find(|one| !unseen.contains(&one.id)) else {
            return Ok(());
        };
        let why = format!("{node} keeps {key:?} = {seen:?} beside a write that has seen it");
        Err(Violation { property: "true-siblings", why })
    }

    fn acknowledge(&mut self, key: Key, id: RequestId, new: &[VersionId]) -> Result<(), Violation> {
        self.acknowledged.entry(key).or_default().push(id);
        let required = self.required.entry(key).or_default();
        *required = self.lineage.missing(required, new);
        required.extend(new);
        self.nothing_is_lost(key)
    }

    /// Counts requests and not versions, because a retry writes a second version.
    fn lost_writes(&self, key: Key, acknowledged: &[RequestId]) -> u64 {
        let mut merged = Siblings::default();
        self.copies.of(key).for_each(|stored| merged.merge(&stored.siblings));
        let kept = self.lineage.ancestry(&merged.ids(), 0).into_iter();
        let kept: VecSet<_> =
            kept.filter_map(|id| Some(self.lineage.version(id)?.request)).collect();
        acknowledged.iter().filter(|request| !kept.contains(request)).count() as u64
    }
}

impl Invariant<Dynamo> for Durability {
    const PROPERTIES: &'static [&'static str] = &["no-lost-write", "true-siblings"];

    fn check(&mut self, nodes: &Nodes<Dynamo>, step: &Step<'_, Dynamo>) -> Result<(), Violation> {
        self.lineage.note(step);
        for change in self.copies.update(nodes, step) {
            self.nothing_is_lost(change.key)?;
            self.siblings_are_concurrent(step.node, &change)?;
        }
        Ok(())
    }

    fn check_client(&mut self, step: &ClientStep<'_, Dynamo>) -> Result<(), Violation> {
        for effect in step.effects {
            if let ClientEffect::Invoke { id, op } = effect {
                self.open.insert(*id, op.key);
            } else if let ClientEffect::Return { id, ending } = effect
                && let Some(key) = self.open.remove(id)
                && let Ending::Ok(Reply::Written(context)) = ending
            {
                self.acknowledge(key, *id, &context.versions)?;
            }
        }
        Ok(())
    }

    fn add_measures(&self, _: &Nodes<Dynamo>, _: Time, outcome: &mut Outcome) {
        let lost = self.acknowledged.iter().map(|(key, writes)| self.lost_writes(*key, writes));
        outcome.count("lost-writes", lost.sum());
    }
}
