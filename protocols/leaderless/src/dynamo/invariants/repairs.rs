//! Every version reaches its replicas. Clients go on writing, so copies may never be equal: the check follows versions.

use super::copies::{AllCopies, Change};
use super::lineage::{Lineage, rank};
use super::placement::{Placement, ring_for_reads};
use crate::dynamo::Dynamo;
use crate::dynamo::properties::{HINTS_DELIVERED, REPLICAS_CONVERGE};
use crate::dynamo::version::{Siblings, Version};
use crate::store::{Key, VersionId};
use harness::Measured;
use sim_core::observe::FaultPhase;
use sim_core::outcome::Outcome;
use sim_core::{
    Cause, Evidence, FaultStep, Highlight, Invariant, NodeId, NodeSet, Nodes, Step, Time, VecMap,
    VecSet, Violation,
};
use std::cell::Cell;
use std::rc::Rc;

/// A version that a replica lacks.
struct Gap {
    version: Rc<Version>,
    since: Time,
    /// The substitutes that have accepted it for this replica.
    substitutes: NodeSet,
}

#[derive(Default)]
pub(crate) struct Repairs {
    lineage: Lineage,
    placement: Placement,
    copies: AllCopies,
    /// When each gap opened, and when substitutes accepted hints.
    opened: Vec<Time>,
    hinted: Vec<Time>,
    /// Only the gaps until this time must close, so only they are evidence.
    due: Cell<Time>,
    gaps: VecMap<(Key, NodeId), VecMap<VersionId, Gap>>,
    /// When a fault healed last, and when a gap from before this time was closed last.
    healing: Option<(Time, Time)>,
    divergent_keys: u64,
    handoffs: u64,
    /// The number of changes in the newest ring from which any node reads, and the replicas on this ring.
    ring: u32,
    replicas: VecMap<Key, NodeSet>,
}

/// The gaps that none of these copies closes. One search of the ancestors serves all gaps.
fn lacking(
    lineage: &Lineage,
    gaps: &VecMap<VersionId, Gap>,
    copies: &[&Siblings],
) -> VecSet<VersionId> {
    let versions = || copies.iter().flat_map(|copy| copy.iter());
    if let highest @ Some(_) = versions().filter_map(|version| rank(version)).max() {
        return gaps
            .iter()
            .filter(|(_, gap)| rank(&gap.version) > highest)
            .map(|(id, _)| *id)
            .collect();
    }
    let heads: Vec<_> = versions().map(|version| version.id).collect();
    lineage.missing(&Vec::from_iter(gaps.keys().copied()), &heads).into_iter().collect()
}

impl Repairs {
    /// Updates what all replicas lack. Copies at former replicas reach no one.
    fn follow_all(&mut self, change: &Change, node: &Dynamo, step: &Step<'_, Dynamo>) {
        let key = change.key;
        let replicas = self.placement.after(self.ring, change.key, node);
        self.replicas.insert(key, replicas);
        let is_fixed = node.rings.len() == 1;
        if is_fixed || replicas.contains(step.node) {
            replicas.iter().for_each(|replica| self.follow(replica, change, step));
        }
    }

    /// After a change of the ring: only what a new replica has must reach the others.
    fn follow_ring(&mut self, node: &Dynamo, step: &Step<'_, Dynamo>) {
        self.ring = ring_for_reads(node.stage);
        for key in self.copies.keys() {
            let replicas = self.placement.after(self.ring, key, node);
            let old = self.replicas.insert(key, replicas).unwrap_or_default();
            let copies: Vec<_> =
                replicas.iter().map(|replica| self.copies.at(key, replica.0)).collect();
            for replica in old.without(replicas).iter() {
                self.gaps.remove(&(key, replica));
            }
            for replica in replicas.iter() {
                let gaps = self.gaps.entry((key, replica)).or_default();
                let lacking = lacking(&self.lineage, gaps, &Vec::from_iter(&copies));
                gaps.retain(|id, _| !lacking.contains(id));
                let versions = copies.iter().flat_map(Siblings::iter).cloned().collect();
                self.open(key, replica, versions, None, step.at);
            }
        }
    }

    /// Opens a gap, which records a missing version, for each of these versions that the replica lacks. `substitute` is
    /// a node that holds them for the replica.
    fn open(
        &mut self,
        key: Key,
        replica: NodeId,
        versions: Vec<Rc<Version>>,
        substitute: Option<NodeId>,
        at: Time,
    ) {
        let gaps = self.gaps.entry((key, replica)).or_default();
        let own = self.copies.at(key, replica.0);
        for version in versions {
            let is_known_gap = gaps.contains_key(&version.id);
            if !is_known_gap && self.lineage.covers(&own, &version) {
                continue;
            }
            let gap = gaps.entry(version.id).or_insert_with(|| {
                self.opened.push(at);
                Gap { version, since: at, substitutes: NodeSet::default() }
            });
            if let Some(substitute) = substitute {
                gap.substitutes.insert(substitute);
            }
        }

        // Drop the gap of a purged tombstone, which need not spread. Keep that of a value that it deleted, for as long
        // as a node still has this value.
        gaps.retain(|id, gap| {
            if !self.lineage.is_gone(key, &gap.version) {
                return true;
            }
            gap.substitutes = NodeSet::default();
            let is_value = !gap.version.value.items().is_empty();
            is_value && self.copies.ids(key, NodeSet::default()).contains(id)
        });
    }

    /// Updates the gaps of a replica, which are the versions that it lacks, after any node has changed its copy.
    fn follow(&mut self, replica: NodeId, change: &Change, step: &Step<'_, Dynamo>) {
        let Change { key, old, new } = change;
        if matches!(step.cause, Cause::Boot) {
            self.drop_lost_gaps(*key, replica, step.node);
        }
        let is_own_copy = replica == step.node;
        if is_own_copy {
            self.close_gaps(replica, change, step.at);
        }

        // The replica needs the new versions. If it has lost one itself, it may lack anything that another node has.
        let is_lost = |version: &Rc<Version>| !self.lineage.covers(&new.siblings, version);
        let versions = if is_own_copy && old.siblings.iter().any(is_lost) {
            self.copies.of(*key).flat_map(|copy| copy.siblings.iter()).cloned().collect()
        } else {
            new.siblings.iter().cloned().collect()
        };
        let substitute = new.hints.contains(replica).then_some(step.node);
        self.open(*key, replica, versions, substitute, step.at);
    }

    /// Drops the gaps whose versions no node has any more, after a crash has undone what a node had not synced.
    fn drop_lost_gaps(&mut self, key: Key, replica: NodeId, restarted: NodeId) {
        let gaps = self.gaps.entry((key, replica)).or_default();
        let copies: Vec<_> = self.copies.of(key).map(|copy| &copy.siblings).collect();
        let lost = lacking(&self.lineage, gaps, &copies);
        gaps.retain(|id, _| !lost.contains(id));
        for gap in gaps.values_mut() {
            gap.substitutes = gap.substitutes.without(NodeSet::of(restarted));
        }
    }

    /// Closes the gaps that the replica's new copy fills, and notes when one from before the healing was repaired.
    fn close_gaps(&mut self, replica: NodeId, change: &Change, at: Time) {
        let gaps = self.gaps.entry((change.key, replica)).or_default();
        let still_lacking = lacking(&self.lineage, gaps, &[&change.new.siblings]);
        gaps.retain(|id, gap| {
            let is_closed = !still_lacking.contains(id);
            if let Some((healed, repaired)) = &mut self.healing
                && is_closed
                && gap.since <= *healed
            {
                *repaired = at;
            }
            !is_closed
        });
    }

    fn gaps_until(&self, time: Time) -> impl Iterator<Item = (Key, NodeId, &Gap)> {
        let gaps = self
            .gaps
            .iter()
            .flat_map(|(&(key, replica), gaps)| gaps.values().map(move |gap| (key, replica, gap)));
        gaps.filter(move |(.., gap)| gap.since <= time)
    }

    /// The first gap of each kind that running nodes could have closed.
    pub(crate) fn unfinished(
        &self,
        nodes: &Nodes<Dynamo>,
        before: Time,
    ) -> Vec<(&'static str, String)> {
        self.due.set(before);
        let is_up = |node: &NodeId| nodes.process(node.0).is_some();
        let mut found = VecMap::<&str, String>::new();
        for (key, replica, Gap { version, substitutes, .. }) in self.gaps_until(before) {
            if !is_up(&replica) {
                continue;
            }

            let mut peers =
                self.replicas.get(&key).copied().unwrap_or_default().iter().filter(is_up);
            let has_it = |peer: &NodeId| {
                *peer != replica && self.lineage.covers(&self.copies.at(key, peer.0), version)
            };
            let is_reported = found.contains_key(REPLICAS_CONVERGE.name);
            let sources = [
                (REPLICAS_CONVERGE, peers.find(|peer| !is_reported && has_it(peer))),
                (HINTS_DELIVERED, substitutes.iter().find(is_up)),
            ];
            for (property, source) in sources {
                let Some(source) = source else { continue };
                let why = || format!("{replica} did not get {key:?} = {version:?} from {source}");
                found.entry(property.name).or_insert_with(why);
            }
        }

        found.into_iter().collect()
    }
}

impl Invariant<Dynamo> for Repairs {
    const PROPERTIES: &'static [&'static str] = &[];

    fn check(&mut self, nodes: &Nodes<Dynamo>, step: &Step<'_, Dynamo>) -> Result<(), Violation> {
        let Some(node) = nodes.process(step.machine) else { return Ok(()) };
        self.lineage.note(nodes, step);
        for change in self.copies.update(nodes, step) {
            if !matches!(step.cause, Cause::Boot) {
                self.handoffs += change.old.hints.without(change.new.hints).len() as u64;
                self.hinted
                    .extend(change.new.hints.without(change.old.hints).iter().map(|_| step.at));
            }
            self.follow_all(&change, node, step);
        }
        if ring_for_reads(node.stage) > self.ring {
            self.follow_ring(node, step);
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

    fn evidence(&self, property: &str) -> Option<Evidence> {
        let (times, of) = match property {
            _ if property == REPLICAS_CONVERGE.name => {
                (&self.opened, "versions that a replica lacked")
            }
            _ if property == HINTS_DELIVERED.name => (&self.hinted, "hints"),
            _ => return None,
        };
        Some(Evidence::new(times.partition_point(|at| *at <= self.due.get()) as u64, of))
    }

    fn highlights(&self) -> Vec<Highlight> {
        let is_repaired =
            |(healed, at): &(Time, Time)| at > healed && self.gaps_until(*healed).next().is_none();
        Vec::from_iter(self.healing.filter(is_repaired).map(|(_, at)| {
            let text = "all replicas have the writes from before the last fault healed".into();
            Highlight { at, text, kind: "repairs" }
        }))
    }

    fn add_measures(&self, _: &Nodes<Dynamo>, end: Time, outcome: &mut Outcome) {
        outcome.count("handoffs", self.handoffs);
        let Some((healed, repaired)) = self.healing else { return };
        outcome.count("divergent-keys", self.divergent_keys);
        if self.gaps_until(healed).next().is_none() {
            outcome.distribution("repair-time", &[(repaired - healed).0]);
        } else {
            outcome.add_open_wait("repair-time", end - healed);
        }
    }
}
