//! The true causality of versions: which ones each writer had read. Clocks play no part in it.

use crate::checks::appended;
use crate::dynamo::Dynamo;
use crate::dynamo::version::Version;
use crate::store::VersionId;
use sim_core::Step;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// Each version that was ever stored, with its place in the order of creation.
#[derive(Default)]
pub struct Lineage(BTreeMap<VersionId, (usize, Rc<Version>)>);

impl Lineage {
    pub fn note(&mut self, step: &Step<'_, Dynamo>) {
        for version in appended(step).flat_map(|(_, stored)| stored.siblings.iter()) {
            let place = self.0.len();
            self.0.entry(version.id).or_insert_with(|| (place, version.clone()));
        }
    }

    /// None if it was never stored: with last write wins, a write can lose at its own coordinator.
    pub fn version(&self, id: VersionId) -> Option<&Version> {
        self.0.get(&id).map(|(_, version)| &**version)
    }

    pub fn place(&self, id: VersionId) -> Option<usize> {
        self.0.get(&id).map(|(place, _)| *place)
    }

    /// The number of versions so far.
    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// These versions and their ancestors, back to a place.
    pub fn ancestry(&self, heads: &[VersionId], oldest: usize) -> BTreeSet<VersionId> {
        let (mut found, mut next) = (BTreeSet::new(), heads.to_vec());
        while let Some(id) = next.pop() {
            if let Some((place, version)) = self.0.get(&id)
                && *place >= oldest
                && found.insert(id)
            {
                next.extend(&version.parents);
            }
        }
        found
    }

    /// Those of the wanted versions that are neither among the heads nor among their ancestors.
    pub fn missing(&self, wanted: &[VersionId], heads: &[VersionId]) -> Vec<VersionId> {
        let mut missing: Vec<_> = wanted.iter().copied().filter(|id| !heads.contains(id)).collect();
        if let Some(oldest) = missing.iter().filter_map(|id| self.place(*id)).min() {
            let ancestry = self.ancestry(heads, oldest);
            missing.retain(|id| !ancestry.contains(id));
        }
        missing
    }

    pub fn show(&self, id: VersionId) -> String {
        let shown = self.version(id).map(|one| format!("{one:?} of {}", one.request));
        shown.unwrap_or_else(|| "with an outdated time".into())
    }
}
