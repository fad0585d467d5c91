//! Replicas remove tombstones only when their rule allows it. Deleted values can come back even so; reads show that.

use super::copies::{Change, purged, written};
use super::extensions::Known;
use super::{Nodes, Step};
use crate::dynamo::config::Tombstones;
use crate::dynamo::properties::{NO_RESURRECTION, TOMBSTONES_KEPT};
use crate::dynamo::version::Version;
use crate::dynamo::{Dynamo, Timer};
use crate::store::{Key, VersionId};
use checkers::kit::Highlights;
use harness::Measured;
use sim_core::outcome::Outcome;
use sim_core::{Cause, Evidence, Highlight, NodeId, NodeSet, RequestId, Time, VecMap, Violation};
use std::collections::BTreeMap;
use std::rc::Rc;

#[derive(Default)]
pub(crate) struct Purges {
    /// The wall clock of the coordinator of each tombstone, if it is known.
    deleted: BTreeMap<VersionId, Option<Time>>,
    /// The clocks of all machines when all replicas first had a tombstone.
    complete: BTreeMap<VersionId, Vec<Time>>,
    /// When a replica first removed each tombstone without a successor.
    removed: VecMap<Key, VecMap<VersionId, (Time, Rc<Version>)>>,
    purges: u64,
    resurrected: u64,
    story: Highlights<(NodeId, Key)>,
}

fn is_tombstone(version: &Version) -> bool {
    version.value.items().is_empty()
}

impl Purges {
    /// Judges that a node removes tombstones only after their grace period, and expired ones without delay.
    pub(crate) fn check(
        &mut self,
        known: &mut Known,
        changes: &[Change],
        node: &Dynamo,
        nodes: &Nodes,
        step: &Step<'_>,
    ) -> Result<(), Violation> {
        // Note when the grace of each new tombstone starts: by the wall clock of its coordinator, or when all replicas
        // have it. The wall clock is not known in a step in which it jumps.
        let has_jumped = known.jumped == Some(step.at);
        let wall = if has_jumped { None } else { Some(nodes.wall_clock(step.machine, step.at)) };
        for (_, version) in written(nodes, step) {
            if is_tombstone(version) {
                self.deleted.entry(version.id).or_insert(wall);
            }
        }
        self.note_changes(known, changes, node, nodes, step);

        self.check_purges(changes, node, wall, nodes, step)?;
        self.check_expired(node, wall, nodes, step)
    }

    /// Returns whether a version is a tombstone whose grace is over, or `None` if the clocks do not show it.
    fn is_old(
        &self,
        version: &Version,
        node: &Dynamo,
        wall: Option<Time>,
        nodes: &Nodes,
        step: &Step<'_>,
    ) -> Option<bool> {
        if !is_tombstone(version) {
            return Some(false);
        }
        let grace = node.config.tombstone_grace;
        match node.config.tombstones {
            Tombstones::Keep => Some(false),
            Tombstones::Expire => {
                let deleted = self.deleted.get(&version.id).copied().flatten()?;
                Some(wall?.since(deleted) >= grace)
            }
            Tombstones::Reap => Some(self.complete.get(&version.id).is_some_and(|clocks| {
                nodes.clock(step.machine, step.at).since(clocks[step.machine as usize]) >= grace
            })),
        }
    }

    /// Judges that a node purges only copies without hints that have only old tombstones.
    fn check_purges(
        &mut self,
        changes: &[Change],
        node: &Dynamo,
        wall: Option<Time>,
        nodes: &Nodes,
        step: &Step<'_>,
    ) -> Result<(), Violation> {
        let me = step.node;
        let rule = node.config.tombstones;
        let grace = node.config.tombstone_grace;
        for (key, tombstones) in purged(step) {
            self.purges += 1;
            self.story.push(step.at, (me, key));

            let old = changes.iter().find(|change| change.key == key).map(|change| &change.old);
            let is_whole_copy =
                old.is_some_and(|old| old.siblings == *tombstones && old.hints.is_empty());
            let is_due = is_whole_copy
                && tombstones
                    .iter()
                    .all(|version| self.is_old(version, node, wall, nodes, step) != Some(false));
            TOMBSTONES_KEPT.require(is_due, || {
                let place = if rule == Tombstones::Reap { " with it on all replicas" } else { "" };
                format!("{me} removed {key:?} = {tombstones:?} before its grace of {grace} had passed{place}")
            })?;
        }
        Ok(())
    }

    /// Judges that each repair interval removes such copies, if tombstones expire.
    fn check_expired(
        &self,
        node: &Dynamo,
        wall: Option<Time>,
        nodes: &Nodes,
        step: &Step<'_>,
    ) -> Result<(), Violation> {
        let is_interval = matches!(step.cause, Cause::Timer(Timer::Repair));
        if node.config.tombstones != Tombstones::Expire || !is_interval {
            return Ok(());
        }

        let me = step.node;
        let grace = node.config.tombstone_grace;
        for (key, stored) in node.data.iter().filter(|(_, stored)| stored.hints.is_empty()) {
            let may_stay = stored
                .siblings
                .iter()
                .any(|version| self.is_old(version, node, wall, nodes, step) != Some(true));
            TOMBSTONES_KEPT.require(may_stay, || {
                format!("{me} keeps the tombstone of {key:?} after its grace of {grace}")
            })?;
        }
        Ok(())
    }

    /// Notes the tombstones that have reached all replicas, and those that a replica has removed without a successor.
    fn note_changes(
        &mut self,
        known: &mut Known,
        changes: &[Change],
        node: &Dynamo,
        nodes: &Nodes,
        step: &Step<'_>,
    ) {
        for Change { key, old, new } in changes {
            let replicas = known.placement.replicas(*key, node);
            if node.config.tombstones == Tombstones::Reap {
                self.note_complete(known, *key, replicas, nodes, step.at);
            }

            let is_empty = new.siblings.iter().next().is_none();
            if is_empty && replicas.contains(step.node) && !matches!(step.cause, Cause::Boot) {
                for tombstone in old.siblings.iter().filter(|version| is_tombstone(version)) {
                    let removed = self.removed.entry(*key).or_default();
                    removed.entry(tombstone.id).or_insert((step.at, tombstone.clone()));
                }
            }
        }
    }

    fn note_complete(
        &mut self,
        known: &Known,
        key: Key,
        replicas: NodeSet,
        nodes: &Nodes,
        at: Time,
    ) {
        for version in
            known.copies.versions(key, NodeSet::default()).filter(|version| is_tombstone(version))
        {
            let has_it =
                |replica: NodeId| known.lineage.covers(&known.copies.at(key, replica.0), version);
            if !self.complete.contains_key(&version.id) && replicas.iter().all(has_it) {
                let clocks = (0..nodes.len() as u32).map(|machine| nodes.clock(machine, at));
                self.complete.insert(version.id, clocks.collect());
            }
        }
    }

    /// Checks that a read has found no value whose tombstone a replica had removed before the read started.
    pub(crate) fn read(
        &mut self,
        known: &Known,
        id: RequestId,
        key: Key,
        started: Time,
        found: &[VersionId],
    ) -> Result<(), Violation> {
        let lineage = &known.lineage;
        let versions = found.iter().filter_map(|id| lineage.version(*id));
        for value in versions.filter(|version| !is_tombstone(version)) {
            // Look for a removed tombstone that had deleted this value.
            let mut removed = self.removed.get(&key).into_iter().flat_map(VecMap::values);
            let deletes = |(at, tombstone): &&(Time, Rc<Version>)| {
                *at < started && lineage.replaces(tombstone, value)
            };
            let Some((at, tombstone)) = removed.find(deletes) else { continue };

            self.resurrected += 1;
            let why = format!(
                "the read {id} returned {key:?} = {:?}, which {} had deleted; a replica removed the tombstone at {}",
                value.value,
                tombstone.request,
                at.short()
            );
            return Err(NO_RESURRECTION.violation(why));
        }
        Ok(())
    }

    pub(crate) fn evidence(&self, property: &str) -> Option<Evidence> {
        let is_own = property == TOMBSTONES_KEPT.name || property == NO_RESURRECTION.name;
        is_own.then(|| Evidence::new(self.deleted.len() as u64, "tombstones"))
    }

    pub(crate) fn highlights(&self) -> Vec<Highlight> {
        self.story
            .show(|&(node, key)| ("purges", format!("{node} removes the tombstone of {key:?}")))
    }

    pub(crate) fn add_measures(&self, outcome: &mut Outcome) {
        if !self.deleted.is_empty() {
            outcome.count("purges", self.purges);
            outcome.count("resurrected-gets", self.resurrected);
        }
    }
}
