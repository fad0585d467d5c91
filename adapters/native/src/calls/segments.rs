//! The calls on the shared memory of System V; see sysvipc(7).

use super::has;
use crate::MAX_MEMORY;
use crate::abi::*;
use crate::kernel::mapped::SLOT;
use crate::kernel::segments::{Segment, place};
use crate::kernel::{Kernel, Result, require};
use crate::real::SHARED_FD;

/// The bit in the mode of a segment that was removed.
const SHM_DEST: u32 = 0o1000;
const PAGE: u64 = 4_096;

impl Kernel {
    pub(super) fn shmget(&mut self, key: key_t, size: u64, flags: c_int) -> Result {
        if let Some(id) =
            self.segments.iter().position(|segment| segment.key == Some(key) && key != IPC_PRIVATE)
        {
            require(!(has(flags, IPC_CREAT) && has(flags, IPC_EXCL)), EEXIST)?;
            return require(size <= self.segments[id].size, EINVAL).map(|()| id as i64);
        }

        require(has(flags, IPC_CREAT) || key == IPC_PRIVATE, ENOENT)?;
        require((1..=MAX_MEMORY).contains(&size), EINVAL)?;
        require(!has(flags, SHM_HUGETLB), ENOMEM)?;
        require(place(self.segments.len()) < SLOT, ENOSPC)?;

        self.segments.push(Segment {
            key: Some(key),
            size,
            mode: flags as u32 & 0o777,
            creator: self.pid(),
            owner: self.processes[&self.pid()].user.effective(),
        });
        Ok(self.segments.len() as i64 - 1)
    }

    pub(super) fn shmat(&mut self, id: usize, Address(address): Address, flags: c_int) -> Result {
        let access = PROT_READ | if has(flags, SHM_RDONLY) { 0 } else { PROT_WRITE };
        let address = if has(flags, SHM_RND) { address / PAGE * PAGE } else { address };
        let how = MAP_SHARED | if address == 0 { 0 } else { MAP_FIXED_NOREPLACE };
        self.execute(
            SYS_mmap,
            [address, self.segment(id)?.size, access as u64, how as u64, SHARED_FD, place(id)],
        )
        .map_err(|error| if error == EEXIST { EINVAL } else { error })
    }

    pub(super) fn shmdt(&mut self, Address(address): Address) -> Result {
        let mapping =
            self.memory().mappings().into_iter().find(|mapping| mapping.addresses.start == address);
        let mapping = mapping.filter(|mapping| {
            mapping.offset.is_some_and(|offset| (place(0)..SLOT).contains(&offset))
        });
        self.execute(
            SYS_munmap,
            [address, mapping.ok_or(EINVAL)?.addresses.end - address, 0, 0, 0, 0],
        )
    }

    pub(super) fn shmctl(&mut self, id: usize, command: c_int, at: Address) -> Result {
        let Segment { key, size, mode, creator, owner } = *self.segment(id)?;
        match command {
            IPC_RMID => self.segments[id].key = None,
            IPC_STAT => {
                let status = encode!(shmid_ds {
                    shm_perm.__key: key.unwrap_or(0),
                    shm_perm.uid: owner[0],
                    shm_perm.gid: owner[1],
                    shm_perm.cuid: owner[0],
                    shm_perm.cgid: owner[1],
                    shm_perm.mode: key.map_or(mode | SHM_DEST, |_| mode),
                    shm_segsz: size,
                    shm_cpid: creator,
                    shm_nattch: self.attachments(id),
                });
                self.memory().write(at, &status)?;
            }
            _ => return Err(self.not_simulated(&format!("shmctl({command})"))),
        }
        Ok(0)
    }
}
