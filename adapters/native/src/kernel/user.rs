//! The ids of a process; see credentials(7). A process has all capabilities or none.

use super::{Result, require};
use crate::abi::*;

/// The indices in [`User::ids`].
pub const USERS: usize = 0;
pub const GROUPS: usize = 1;
/// In a call, it leaves an id as it is.
pub const SAME: u32 = u32::MAX;

/// The capabilities that Docker gives by default, and the number of the last one that Linux has.
pub const BOUNDING_SET: u32 = 0xa804_25fb;
pub const LAST_CAPABILITY: u64 = 40;

#[derive(Clone)]
pub struct User {
    /// The real, the effective and the saved id, of the user and of the group.
    pub ids: [[u32; 3]; 2],
    /// The supplementary ones.
    pub groups: Vec<u32>,
    /// Whether it has privileges without being root.
    pub is_capable: bool,
    /// `PR_SET_KEEPCAPS`.
    pub keeps_capabilities: bool,
    /// `PR_SET_NO_NEW_PRIVS`.
    pub gains_nothing: bool,
}

impl User {
    pub fn new(ids: [u32; 2], groups: Vec<u32>, is_capable: bool) -> User {
        User {
            ids: ids.map(|id| [id; 3]),
            groups,
            is_capable,
            keeps_capabilities: false,
            gains_nothing: false,
        }
    }

    pub fn effective(&self) -> [u32; 2] {
        self.ids.map(|ids| ids[1])
    }

    pub fn is_privileged(&self) -> bool {
        self.is_capable || self.ids[USERS][1] == 0
    }

    /// As a set.
    pub fn capabilities(&self) -> u32 {
        if self.is_privileged() { BOUNDING_SET } else { 0 }
    }

    /// Whether it may change the owner of a file in this way.
    pub fn may_give(&self, old: [u32; 2], new: [u32; 2]) -> bool {
        let [user, group] = self.effective();
        self.is_privileged()
            || [old[0], new[0]] == [user; 2] && (new[1] == group || self.groups.contains(&new[1]))
    }

    pub fn may_write(&self, mode: mode_t, owner: [u32; 2]) -> bool {
        let bit = match self.effective() {
            [user, _] if user == owner[USERS] => S_IWUSR,
            [_, group] if group == owner[GROUPS] || self.groups.contains(&owner[GROUPS]) => S_IWGRP,
            _ => S_IWOTH,
        };
        self.is_privileged() || mode & bit != 0
    }

    /// setresuid(2).
    pub fn set_all(&mut self, which: usize, new: [u32; 3]) -> Result {
        let old = self.ids[which];
        let was_privileged = self.is_privileged();
        require(was_privileged || new.iter().all(|id| *id == SAME || old.contains(id)), EPERM)?;
        self.ids[which] = [0, 1, 2].map(|at| if new[at] == SAME { old[at] } else { new[at] });
        if which == USERS && !self.ids[USERS].contains(&old[1]) {
            self.is_capable = was_privileged && self.keeps_capabilities;
        }
        Ok(0)
    }

    /// setuid(2).
    pub fn set(&mut self, which: usize, id: u32) -> Result {
        require(id != SAME, EINVAL)?;
        self.set_all(which, if self.is_privileged() { [id; 3] } else { [SAME, id, SAME] })
    }

    /// setreuid(2).
    pub fn set_two(&mut self, which: usize, real: u32, effective: u32) -> Result {
        let [old_real, old_effective, _] = self.ids[which];
        let is_saved = real != SAME || ![SAME, old_real].contains(&effective);
        let effective = if effective == SAME { old_effective } else { effective };
        self.set_all(which, [real, effective, if is_saved { effective } else { SAME }])
    }

    /// At the start of a program with this mode and this owner.
    pub fn execute(&mut self, mode: mode_t, owner: [u32; 2]) {
        self.is_capable &= !std::mem::take(&mut self.keeps_capabilities);
        for (which, bit) in [(USERS, S_ISUID), (GROUPS, S_ISGID)] {
            let effective = if mode & bit != 0 && !self.gains_nothing {
                owner[which]
            } else {
                self.ids[which][1]
            };
            self.ids[which][1..].fill(effective);
        }
    }
}
