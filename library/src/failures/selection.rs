//! Chooses the failures that a store keeps. It prefers low seeds, so the order of the runs does not matter.

use super::{Find, Shape};
use std::collections::BTreeMap;

/// The most witnesses of one bug. With several, a fix that only changes one symptom is noticed.
const MAX_WITNESSES: usize = 3;

/// The most failures of each role, for one scenario and protocol.
const MAX: usize = 50;

/// Why a failure is kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// It is the earliest violation of its run. It gets a file, and is shrunk.
    Witness,
    /// A check has reached its limit. It gets a file.
    Undecided,
    /// Another violation has occurred earlier in its run. Only reports need it.
    Consequence,
}

/// For each role and kind, the failure with the lowest seed.
#[derive(Default)]
pub(super) struct Selection(BTreeMap<Role, BTreeMap<Shape, Find>>);

/// What an offer has changed.
pub(super) struct Change {
    pub is_kept: bool,
    /// The kind for which there is no room, which may be that of the offer.
    pub dropped: Option<Shape>,
}

impl Selection {
    pub(crate) fn offer(&mut self, role: Role, find: Find) -> Change {
        let shape = find.shape();
        let finds = self.0.entry(role).or_default();
        if finds.get(&shape).is_some_and(|known| known.seed <= find.seed) {
            return Change { is_kept: false, dropped: None };
        }

        let dropped = surplus(finds, role, &find);
        finds.insert(shape.clone(), find);
        if let Some(dropped) = &dropped {
            finds.remove(dropped);
        }
        Change { is_kept: dropped != Some(shape), dropped }
    }

    /// Whether there is room for this witness.
    pub(crate) fn would_keep(&self, find: &Find) -> bool {
        let finds = self.0.get(&Role::Witness);
        finds.is_none_or(|finds| surplus(finds, Role::Witness, find).is_none())
    }

    pub(crate) fn get(&self, role: Role, shape: &Shape) -> Option<&Find> {
        self.0.get(&role)?.get(shape)
    }

    /// The failure of this kind and seed, if it has one of these roles.
    pub(crate) fn find(&self, roles: &[Role], shape: &Shape, seed: u64) -> Option<&Find> {
        roles.iter().filter_map(|role| self.get(*role, shape)).find(|find| find.seed == seed)
    }

    /// The failures with this role, by seed.
    pub(crate) fn all(&self, role: Role) -> Vec<Find> {
        let mut all =
            Vec::from_iter(self.0.get(&role).into_iter().flat_map(BTreeMap::values).cloned());
        all.sort_by_key(|find| find.seed);
        all
    }
}

/// The kind with the highest seed, if there would be too many with the new failure.
fn surplus(finds: &BTreeMap<Shape, Find>, role: Role, new: &Find) -> Option<Shape> {
    if finds.contains_key(&new.shape()) {
        return None;
    }
    let all = Vec::from_iter(finds.values().chain([new]));
    let mut of_bug = all.clone();
    of_bug.retain(|find| find.failure.bug() == new.failure.bug());

    let crowded = if role == Role::Witness && of_bug.len() > MAX_WITNESSES {
        of_bug
    } else if all.len() > MAX {
        all
    } else {
        return None;
    };
    crowded.into_iter().map(|find| (find.seed, find.shape())).max().map(|(_, shape)| shape)
}
