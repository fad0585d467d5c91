//! The calls on memory that the filter does not let pass.

use super::has;
use crate::abi::*;
use crate::kernel::descriptor::{OpenFile, Source};
use crate::kernel::mapped::SLOT;
use crate::kernel::pseudo_files::Device;
use crate::kernel::{Kernel, Result, require};
use crate::real::{SCRATCH, SHARED_FD};
use sim_core::files::{FileId, LARGEST_FILE};

const PAGE: u64 = 4_096;
/// With these flags, a mapping takes real memory at once. etcd maps 10 GiB of a small file in this way.
const EAGER: c_int = MAP_POPULATE | MAP_LOCKED;

impl Kernel {
    /// Maps new memory or a file; see mmap(2). Linux gets all 64 bits of `access` and `flags`.
    pub(super) fn mmap(
        &mut self,
        Address(address): Address,
        length: u64,
        access: u64,
        flags: u64,
        fd: Fd,
        offset: u64,
    ) -> Result {
        let has = |word: u64, flags| has(word as c_int, flags);
        require(offset.is_multiple_of(PAGE), EINVAL)?;

        // Refuse huge pages, because the result would depend on the settings of the host.
        require(!has(flags, MAP_HUGETLB), ENOMEM)?;

        // Choose the address, so that it is the same on each host. Anonymous memory needs nothing else.
        let flags = flags & !EAGER as u64;
        let (address, flags) = self.placed(address, length, flags);
        let anonymous = [address, length, access, flags | MAP_ANONYMOUS as u64, u64::MAX, 0];
        if has(flags, MAP_ANONYMOUS) {
            return self.execute(SYS_mmap, anonymous);
        }

        // The descriptor must allow what the mapping can do to its file.
        let open_file = self.open_file(fd)?;
        let is_shared = has(flags, MAP_SHARED);
        let changes_file = is_shared && has(access, PROT_WRITE);
        require(length > 0 && has(flags, MAP_SHARED | MAP_PRIVATE), EINVAL)?;
        require(open_file.can_read(), EACCES)?;
        require(open_file.can_write() || !changes_file, EACCES)?;
        let file = open_file.file().ok_or(ENODEV)?;

        // Copy a lower file (one of the host or the image) to the disk if machines share it and its mapping.
        if is_shared
            && let Source::Lower(lower) = &file.source
            && lower.content.is_some()
            && lower.file.data.size <= LARGEST_FILE
        {
            self.copy_if_shared(&file.path)?;
        }

        // Map the file. A copy on the disk takes the place of the original.
        let args = [address, length, access, flags, 0, offset];
        let copy = self.content_of(file).map(Source::Disk);
        match *copy.as_ref().unwrap_or(&file.source) {
            Source::Disk(id) if !self.files.is_directory(id) => {
                self.map_from_disk(&open_file, id, args)
            }

            // Map a lower file from the host, and keep its code from reading real random numbers.
            Source::Lower(ref lower) if lower.content.is_some() => {
                let start = self.map_read_only(&lower.file.data.target, args)?;
                if has(access, PROT_EXEC) && !is_shared {
                    self.process().is_dotnet |= file.path.ends_with("/libcoreclr.so");
                    self.trap_random_instructions(&file.path, Address(start as u64), length);
                }
                Ok(start)
            }

            Source::Device(Device::Zero) => self.execute(SYS_mmap, anonymous),
            _ => Err(ENODEV),
        }
    }

    /// Maps a file of the simulated disk: the guest gets its copy in the shared memory. `args` are those of `mmap`.
    fn map_from_disk(&mut self, open_file: &OpenFile, id: FileId, args: [u64; 6]) -> Result {
        let [address, length, access, flags, _, offset] = args;
        let is_shared = has(flags as c_int, MAP_SHARED);
        let can_write = open_file.can_write();
        require(offset.saturating_add(length) <= SLOT, ENOMEM)?;

        // If the descriptor allows it, `mprotect` can make the mapping writable later.
        let Some(start) = self.map_file(id, is_shared && can_write) else {
            return Err(self.refuse("mapped too many files".into(), ENOMEM));
        };
        self.watchers.mapped.insert(open_file.id);

        let args = [address, length, access, flags, SHARED_FD, start + offset];
        match is_shared && !can_write {
            true => self.map_read_only(&format!("/proc/self/fd/{SHARED_FD}"), args),
            false => self.execute(SYS_mmap, args),
        }
    }

    /// The address and the flags with which a new mapping gets the same place on each host.
    fn placed(&self, address: u64, length: u64, flags: u64) -> (u64, u64) {
        let is_free = address == 0 && !has(flags as c_int, MAP_FIXED | MAP_FIXED_NOREPLACE);
        match is_free.then(|| self.memory().place_for(length, flags as c_int)).flatten() {
            Some(place) => (place, flags | MAP_FIXED_NOREPLACE as u64),
            None => (address, flags),
        }
    }

    /// Gives the current process new memory: at this address, which must be free, or else anywhere.
    pub fn map_zeros(&mut self, at: Option<u64>, length: u64) -> Result<u64> {
        let flags =
            MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | at.map_or(0, |_| MAP_FIXED_NOREPLACE);
        let (address, flags) = self.placed(at.unwrap_or(0), length, flags as u64);
        let args = [address, length, (PROT_READ | PROT_WRITE) as u64, flags, u64::MAX, 0];
        self.execute(SYS_mmap, args).map(|start| start as u64)
    }

    /// The guest has a real descriptor for the file, but runs no instruction of its own meanwhile.
    pub(super) fn map_read_only(&mut self, path: &str, mut args: [u64; 6]) -> Result {
        self.memory().write(Address(SCRATCH), format!("{path}\0").as_bytes())?;
        args[4] = self.execute(SYS_open, [SCRATCH, O_RDONLY as u64, 0, 0, 0, 0])? as u64;
        let result = self.execute(SYS_mmap, args);
        self.execute(SYS_close, [args[4], 0, 0, 0, 0, 0]).and(result)
    }

    pub(super) fn msync(&mut self, Address(address): Address, length: u64, flags: c_int) -> Result {
        // The real kernel checks the arguments.
        self.execute(SYS_msync, [address, length, flags as u64, 0, 0, 0])?;

        let end = address.saturating_add(length.min(SLOT).next_multiple_of(PAGE));
        let mut parts = Vec::new();
        for mapping in self
            .memory()
            .mappings()
            .iter()
            .filter(|mapping| flags & MS_SYNC != 0 && mapping.is_shared)
        {
            let from = address.max(mapping.addresses.start);
            let to = end.min(mapping.addresses.end);
            // Linux syncs nothing through a descriptor that is only for reading.
            let can_write = || mapping.is_writable || self.memory().may_write(mapping);
            if let Some(place) = mapping.offset.filter(|_| from < to && can_write()) {
                let [from, to] =
                    [from, to].map(|at| (place % SLOT + at - mapping.addresses.start) as usize);
                parts.extend(self.mapped_at(place).map(|id| (id, Some(from..to))));
            }
        }
        self.sync_parts(parts, 0)
    }

    pub(super) fn madvise(
        &mut self,
        Address(address): Address,
        length: u64,
        advice: c_int,
    ) -> Result {
        let advice = match advice {
            // The real kernel would drop these pages whenever the host is short of memory.
            MADV_FREE => MADV_DONTNEED,
            MADV_DONTFORK | MADV_DOFORK | MADV_WIPEONFORK | MADV_KEEPONFORK => advice,
            // These only advise on speed. The real kernel still checks the range.
            MADV_NORMAL..=MADV_WILLNEED
            | MADV_MERGEABLE..=MADV_DODUMP
            | MADV_COLD..=MADV_POPULATE_WRITE => MADV_NORMAL,
            _ => return Err(EINVAL),
        };
        self.execute(SYS_madvise, [address, length, advice as u64, 0, 0, 0])
    }
}
