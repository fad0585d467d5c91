//! Every version reaches its replicas. Clients go on writing, so copies may never be equal: the check follows versions.

use super::copies::{AllCopies, Change};
use crate::dynamo::Dynamo;
use crate::dynamo::version::Version;
use crate::store::{Key, VersionId};
use common::Measured;
use sim_core::observe::FaultPhase;
use sim_core::outcome::Outcome;
use sim_core::{
    Cause, FaultStep, Invariant, NodeId, NodeSet, Nodes, Step, Time, VecMap, VecSet, Violation,
};
use std::rc::Rc;

/// A version that a replica lacks.
struct Gap {
    version: Rc<Version>,
    since: Time,
    /// The substitutes that have accepted it for this replica.
    substitutes: NodeSet,
}

#[derive(Default)]
pub struct Repairs {
    copies: AllCopies,
    gaps: VecMap<(Key, NodeId), VecMap<VersionId, Gap>>,
    /// When a fault healed last, and when a gap from before this time was closed last.
    healing: Option<(Time, Time)>,
    divergent_keys: u64,
    handoffs: u64,
}

impl Repairs {
    /// Updates what a replica lacks, after any node has changed its copy.
    fn follow(&mut self, replica: NodeId, change: &Change, step: &Step<'_, Dynamo>) {
        let Change { key, old, new } = change;
        let gaps = self.gaps.entry((*key, replica)).or_default();
        if matches!(step.cause, Cause::Boot) {
            // The crash has undone what was not synced.
            gaps.retain(|_, gap| self.copies.of(*key).any(|one| one.siblings.cover(&gap.version)));
            gaps.values_mut()
                .for_each(|gap| gap.substitutes = gap.substitutes.without(NodeSet::of(step.node)));
        }
        let mut versions: Vec<&Rc<Version>> = new.siblings.iter().collect();
        if replica == step.node {
            gaps.retain(|_, gap| {
                let is_closed = new.siblings.cover(&gap.version);
                if let Some((healed, repaired)) = &mut self.healing
                    && is_closed
                    && gap.since <= *healed
                {
                    *repaired = step.at;
                }
                !is_closed
            });
            if old.siblings.iter().any(|version| !new.siblings.cover(version)) {
                versions = self.copies.of(*key).flat_map(|one| one.siblings.iter()).collect();
            }
        }
        for version in versions.into_iter().filter(|one| !self.copies.cover(*key, replica.0, one)) {
            let gap =
                Gap { version: version.clone(), since: step.at, substitutes: NodeSet::default() };
            let gap = gaps.entry(version.id).or_insert(gap);
            if new.hints.contains(replica) {
                gap.substitutes.insert(step.node);
            }
        }
    }

    fn gaps_until(&self, time: Time) -> impl Iterator<Item = (Key, NodeId, &Gap)> {
        let gaps = self
            .gaps
            .iter()
            .flat_map(|(&(key, replica), gaps)| gaps.values().map(move |gap| (key, replica, gap)));
        gaps.filter(move |(.., gap)| gap.since <= time)
    }

    /// The first gap of each kind that running nodes could have closed.
    pub fn unfinished(&self, nodes: &Nodes<Dynamo>, before: Time) -> Vec<(&'static str, String)> {
        let is_up = |node: &NodeId| nodes.process(node.0).is_some();
        let mut found = VecMap::new();
        for (key, replica, Gap { version, substitutes, .. }) in self.gaps_until(before) {
            let Some(node) = nodes.process(replica.0) else { continue };
            let mut peers = node.replicas(key).into_iter().filter(is_up);
            let sources = [
                ("replicas-converge", peers.find(|peer| self.copies.cover(key, peer.0, version))),
                ("hints-delivered", substitutes.iter().find(is_up)),
            ];
            for (property, source) in sources {
                let Some(source) = source else { continue };
                let what = || format!("{replica} did not get {key:?} = {version:?} from {source}");
                found.entry(property).or_insert_with(what);
            }
        }
        found.into_iter().collect()
    }
}

impl Invariant<Dynamo> for Repairs {
    const PROPERTIES: &'static [&'static str] = &[];

    fn check(&mut self, nodes: &Nodes<Dynamo>, step: &Step<'_, Dynamo>) -> Result<(), Violation> {
        let Some(node) = nodes.process(step.machine) else { return Ok(()) };
        for change in self.copies.update(nodes, step) {
            if !matches!(step.cause, Cause::Boot) {
                self.handoffs += change.old.hints.without(change.new.hints).len() as u64;
            }
            for replica in node.replicas(change.key) {
                self.follow(replica, &change, step);
            }
        }
        Ok(())
    }

    fn fault(&mut self, _: &Nodes<Dynamo>, step: &FaultStep<'_>) {
        if step.phase == FaultPhase::Heals {
            let keys: VecSet<Key> = self.gaps_until(step.at).map(|(key, ..)| key).collect();
            self.divergent_keys = keys.len() as u64;
            self.healing = Some((step.at, step.at));
        }
    }

    fn add_measures(&self, _: &Nodes<Dynamo>, _: Time, outcome: &mut Outcome) {
        outcome.count("handoffs", self.handoffs);
        let Some((healed, repaired)) = self.healing else { return };
        outcome.count("divergent-keys", self.divergent_keys);
        if self.gaps_until(healed).next().is_none() {
            outcome.distribution("repair-time", &[(repaired - healed).0]);
        }
    }
}
