//! The true causality of versions: which ones each writer had read. Vector clocks play no part in it.

use super::copies::{purged, written};
use crate::dynamo::Dynamo;
use crate::dynamo::version::{Siblings, Stamp, Version};
use crate::store::{Key, VersionId};
use sim_core::{Nodes, RequestId, Step, VecMap};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

#[derive(Default)]
pub(crate) struct Lineage {
    /// Each version that was ever stored, with its index in the order of creation.
    versions: BTreeMap<VersionId, (usize, Rc<Version>)>,
    /// With last write wins: the first version of each request. A retry writes another one, and only one stays.
    first: BTreeMap<RequestId, VersionId>,
    /// With last write wins: what the client of a put had read or written, and therefore wants to replace.
    pub overwritten: BTreeMap<RequestId, Vec<VersionId>>,
    /// The tombstones that a replica has purged, and their ancestors. No node needs to keep them.
    pub deleted: BTreeSet<VersionId>,
    /// With last write wins: the highest rank of a purged tombstone.
    purged_ranks: VecMap<Key, (u64, VersionId)>,
}

/// The order in which the last write wins. None with siblings.
pub(crate) fn rank(version: &Version) -> Option<(u64, VersionId)> {
    match version.stamp {
        Stamp::Wall { millis } => Some((millis, version.id)),
        Stamp::Causal { .. } => None,
    }
}

impl Lineage {
    pub(crate) fn note(&mut self, nodes: &Nodes<Dynamo>, step: &Step<'_, Dynamo>) {
        for (_, version) in written(nodes, step) {
            let index = self.versions.len();
            self.versions.entry(version.id).or_insert_with(|| {
                if rank(version).is_some() {
                    self.first.entry(version.request).or_insert(version.id);
                }
                (index, version.clone())
            });
        }

        // A purged tombstone has deleted all of its ancestors.
        for (key, tombstones) in purged(step) {
            let mut next = tombstones.ids();
            while let Some(id) = next.pop() {
                if self.deleted.insert(id)
                    && let Some(version) = self.version(id)
                {
                    next.extend(version.parents.iter().copied().chain([self.original(id)]));
                    next.extend(self.overwritten.get(&version.request).into_iter().flatten());
                }
            }

            for rank in tombstones.iter().filter_map(|tombstone| rank(tombstone)) {
                let highest = self.purged_ranks.entry(key).or_insert(rank);
                *highest = rank.max(*highest);
            }
        }
    }

    /// Whether a version is a purged tombstone, or one that such a tombstone replaces.
    pub(crate) fn is_gone(&self, key: Key, version: &Version) -> bool {
        match rank(version) {
            Some(rank) => self.purged_ranks.get(&key).is_some_and(|highest| rank <= *highest),
            None => self.deleted.contains(&version.id),
        }
    }

    /// Whether the first version was created after the second, and replaces it.
    pub(crate) fn replaces(&self, new: &Version, old: &Version) -> bool {
        self.index(new.id) > self.index(old.id)
            && match rank(new) {
                Some(_) => rank(new) > rank(old),
                None => self.missing(&[old.id], &[new.id]).is_empty(),
            }
    }

    /// None if it was never stored: with last write wins, a write can lose at its own coordinator.
    pub(crate) fn version(&self, id: VersionId) -> Option<&Version> {
        self.versions.get(&id).map(|(_, version)| &**version)
    }

    pub(crate) fn index(&self, id: VersionId) -> Option<usize> {
        self.versions.get(&id).map(|(index, _)| *index)
    }

    /// The version that stands for the write of this request.
    pub(crate) fn written_by(&self, request: RequestId, id: VersionId) -> VersionId {
        self.first.get(&request).copied().unwrap_or(id)
    }

    /// The version that stands for this one and for those of its retries.
    pub(crate) fn original(&self, id: VersionId) -> VersionId {
        self.version(id).map_or(id, |version| self.written_by(version.request, id))
    }

    /// Whether a copy has this version, or one that may replace it.
    pub(crate) fn covers(&self, copy: &Siblings, version: &Version) -> bool {
        if rank(version).is_some() {
            return copy.iter().any(|own| rank(own) >= rank(version));
        }
        let ids = || copy.iter().map(|own| own.id);
        ids().any(|id| id == version.id)
            || copy.iter().any(|own| own.parents.contains(&version.id))
            || self.missing(&[version.id], &Vec::from_iter(ids())).is_empty()
    }

    /// The first of the wanted versions that a copy does not cover, and that is not gone.
    pub(crate) fn first_lacking<'a>(
        &self,
        key: Key,
        copy: &Siblings,
        wanted: &'a Siblings,
    ) -> Option<&'a Rc<Version>> {
        wanted.iter().find(|version| !self.is_gone(key, version) && !self.covers(copy, version))
    }

    /// The number of versions so far.
    pub(crate) fn count(&self) -> usize {
        self.versions.len()
    }

    /// These versions and their ancestors, back to an index.
    pub(crate) fn ancestry(&self, heads: &[VersionId], oldest: usize) -> BTreeSet<VersionId> {
        let mut found = BTreeSet::new();
        let mut next = heads.to_vec();
        while let Some(id) = next.pop() {
            if let Some((index, version)) = self.versions.get(&id)
                && *index >= oldest
                && found.insert(id)
            {
                next.extend(&version.parents);
                next.extend(self.overwritten.get(&version.request).into_iter().flatten());
            }
        }
        found
    }

    /// Those of the wanted versions that are neither among the heads nor among their ancestors.
    pub(crate) fn missing(&self, wanted: &[VersionId], heads: &[VersionId]) -> Vec<VersionId> {
        let mut missing: Vec<_> = wanted.iter().copied().filter(|id| !heads.contains(id)).collect();
        if let Some(oldest) = missing.iter().filter_map(|id| self.index(self.original(*id))).min() {
            let mut ancestry = self.ancestry(heads, oldest);
            if self.first.is_empty() {
                missing.retain(|id| !ancestry.contains(id));
            } else {
                ancestry = ancestry.into_iter().map(|id| self.original(id)).collect();
                missing.retain(|id| !ancestry.contains(&self.original(*id)));
            }
        }
        missing
    }

    pub(crate) fn show(&self, id: VersionId) -> String {
        let shown = self.version(id).map(|version| format!("{version:?} of {}", version.request));
        shown.unwrap_or_else(|| "with an outdated time".into())
    }
}
