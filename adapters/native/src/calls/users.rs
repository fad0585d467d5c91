//! The calls on users, groups and capabilities that have a list or a struct.

use crate::abi::*;
use crate::kernel::{Kernel, Result, require};

const MAX_GROUPS: u32 = 65_536;
/// `_LINUX_CAPABILITY_VERSION_1` has one word for each set, and version 3 has two.
const VERSION_1: u32 = 0x1998_0330;
const VERSION_3: u32 = 0x2008_0522;

fn bytes(numbers: &[u32]) -> Vec<u8> {
    numbers.iter().flat_map(|number| number.to_le_bytes()).collect()
}

impl Kernel {
    pub(super) fn get_ids(&mut self, which: usize, places: [Address; 3]) -> Result {
        let ids = self.process().user.ids[which];
        places.into_iter().zip(ids).try_fold(0, |_, (at, id)| self.fill(&[at], id))
    }

    pub(super) fn getgroups(&mut self, room: c_int, at: Address) -> Result {
        let groups = self.process().user.groups.clone();
        if room != 0 {
            require(room >= groups.len() as c_int, EINVAL)?;
            self.memory().write(at, &bytes(&groups))?;
        }
        Ok(groups.len() as i64)
    }

    pub(super) fn setgroups(&mut self, count: u32, at: Address) -> Result {
        require(self.process().user.is_privileged(), EPERM)?;
        require(count <= MAX_GROUPS, EINVAL)?;
        let list = self.memory().read(at, 4 * count as usize)?;
        self.process().user.groups =
            list.as_chunks().0.iter().map(|group| u32::from_le_bytes(*group)).collect();
        Ok(0)
    }

    pub(super) fn capget(&mut self, header: Address, at: Address) -> Result {
        let set = self.process().user.capabilities();
        match self.memory().int(header)? {
            VERSION_1 => self.memory().write_if_asked(at, &bytes(&[set, set, 0]))?,
            VERSION_3 => self.memory().write_if_asked(at, &bytes(&[set, set, 0, 0, 0, 0]))?,
            _ => self.fill(&[header], VERSION_3).and(require(at.is_null(), EINVAL))?,
        }
        Ok(0)
    }
}
