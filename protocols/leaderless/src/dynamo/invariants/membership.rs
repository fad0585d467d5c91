//! An acknowledged write is on W replicas of every ring from which a node reads, and each change of the ring ends.

use super::copies::Change;
use super::extensions::Known;
use super::placement::ring_for_reads;
use super::{Nodes, Step};
use crate::dynamo::Dynamo;
use crate::dynamo::properties::{RING_CHANGES_END, WRITES_ON_QUORUM};
use crate::store::{Key, VersionId};
use harness::Measured;
use sim_core::outcome::Outcome;
use sim_core::{Evidence, Highlight, NodeId, NodeSet, Span, Time, VecMap, Violation};
use std::cell::Cell;

#[derive(Default)]
pub(crate) struct Membership {
    /// 0 if the check is off.
    w: usize,
    rings: Vec<(Span, NodeSet)>,
    /// The stage of each machine, also while it is down.
    stages: Vec<u32>,
    /// The replicas of each key on the oldest and on the newest ring from which a node reads.
    replicas: VecMap<Key, [NodeSet; 2]>,
    /// The acknowledged versions that no later acknowledged write replaces.
    required: VecMap<Key, Vec<VersionId>>,
    /// When each change ended.
    ended: Vec<Time>,
    due: Cell<Time>,
    writes: u64,
}

impl Membership {
    fn rings_in_use(&self) -> [u32; 2] {
        [self.stages.iter().min(), self.stages.iter().max()]
            .map(|stage| ring_for_reads(*stage.unwrap_or(&0)))
    }

    /// Follows the stages of the ring, and checks the keys whose copies or replicas have changed.
    pub(crate) fn check(
        &mut self,
        known: &mut Known,
        changes: &[Change],
        node: &Dynamo,
        nodes: &Nodes,
        step: &Step<'_>,
    ) -> Result<(), Violation> {
        // Read the options at the first step.
        if self.w == 0 {
            self.w = node.config.w as usize;
            self.rings = node.rings.clone();
            self.stages = vec![0; nodes.len()];
        }

        // A change of the ring has ended when all nodes have reached the last of its four stages.
        let before = self.rings_in_use();
        if let Some(stage) = self.stages.get_mut(step.machine as usize) {
            *stage = node.stage;
        }
        if self.stages.iter().all(|stage| *stage as usize / 4 > self.ended.len()) {
            self.ended.push(step.at);
        }

        // Check the keys whose copies have changed. With other rings in use, check all: any can have other replicas.
        let rings = self.rings_in_use();
        let keys = if rings == before {
            changes.iter().map(|change| change.key).collect()
        } else {
            known.copies.keys()
        };
        for &key in &keys {
            self.replicas.insert(key, rings.map(|ring| known.placement.after(ring, key, node)));
        }
        for key in keys {
            self.check_key(known, key)?;
        }
        Ok(())
    }

    fn check_key(&self, Known { lineage, copies, .. }: &Known, key: Key) -> Result<(), Violation> {
        let required =
            self.required.get(&key).into_iter().flatten().filter_map(|id| lineage.version(*id));
        for version in required.filter(|version| !lineage.is_gone(key, version)) {
            for replicas in self.replicas.get(&key).copied().unwrap_or_default() {
                let has_it = |node: &NodeId| lineage.covers(&copies.at(key, node.0), version);
                let holders = replicas.iter().filter(has_it).count();
                WRITES_ON_QUORUM.require(holders >= self.w, || {
                    format!(
                        "the acknowledged write {} to {key:?} is on {holders} of the replicas {replicas}, but W is {}",
                        lineage.show(version.id),
                        self.w
                    )
                })?;
            }
        }
        Ok(())
    }

    pub(crate) fn acknowledge(
        &mut self,
        known: &Known,
        key: Key,
        versions: &[VersionId],
    ) -> Result<(), Violation> {
        if self.w == 0 {
            return Ok(());
        }
        self.writes += 1;
        let lineage = &known.lineage;
        let required = self.required.entry(key).or_default();
        for new in versions.iter().filter_map(|id| lineage.version(*id)) {
            required
                .retain(|id| lineage.version(*id).is_some_and(|old| !lineage.replaces(new, old)));
            required.push(new.id);
        }
        self.check_key(known, key)
    }

    /// The planned start of each change, with the members before and after it.
    fn changes(&self) -> impl Iterator<Item = (Time, NodeSet, NodeSet)> {
        self.rings.windows(2).map(|pair| (Time::ZERO + pair[1].0, pair[0].1, pair[1].1))
    }

    /// The first change from before this time that has not ended.
    pub(crate) fn unfinished(&self, before: Time) -> Option<String> {
        self.due.set(before);
        let (_, _, new) = self.changes().nth(self.ended.len()).filter(|(at, ..)| *at <= before)?;
        Some(format!("the ring did not change to {new}"))
    }

    pub(crate) fn evidence(&self, property: &str) -> Option<Evidence> {
        let due = self.changes().filter(|(at, ..)| *at <= self.due.get()).count();
        if property == WRITES_ON_QUORUM.name {
            return Some(Evidence::new(self.writes, "acknowledged writes"));
        }
        (property == RING_CHANGES_END.name)
            .then(|| Evidence::new(due as u64, "changes of the ring"))
    }

    pub(crate) fn highlights(&self) -> Vec<Highlight> {
        let highlights = self.changes().zip(&self.ended).map(|((_, old, new), &at)| {
            let text = match new.without(old).iter().next() {
                Some(node) => format!("{node} has joined the ring"),
                None => format!("{} has left the ring", old.without(new)),
            };
            Highlight { at, text, kind: "changes of the ring" }
        });
        highlights.collect()
    }

    pub(crate) fn add_measures(&self, end: Time, outcome: &mut Outcome) {
        let times: Vec<u64> =
            self.changes().zip(&self.ended).map(|((at, ..), end)| (*end - at).0).collect();
        if !times.is_empty() {
            outcome.distribution("ring-change-time", &times);
        }
        for (at, ..) in self.changes().skip(times.len()).filter(|(at, ..)| *at <= self.due.get()) {
            outcome.add_open_wait("ring-change-time", end - at);
        }
    }
}
