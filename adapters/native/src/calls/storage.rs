//! The calls that change the length of a file, or store it.

use crate::abi::*;
use crate::kernel::descriptor::Source;
use crate::kernel::pseudo_files::Device;
use crate::kernel::{Kernel, Result, require};
use sim_core::files::LARGEST_FILE;

impl Kernel {
    pub(super) fn truncate(&mut self, path_at: Address, length: i64) -> Result {
        require(length >= 0, EINVAL)?;
        let id = self.changeable(Fd::CWD, path_at, 0)?;
        id.map_or(Ok(0), |id| self.resize_file(id, length as u64))?;
        self.notify_at(Fd::CWD, path_at, 0, IN_MODIFY)
    }

    pub(super) fn ftruncate(&mut self, fd: Fd, length: i64) -> Result {
        require(length >= 0, EINVAL)?;
        let open_file = self.open_file(fd)?;

        // .NET tries to reserve all memory for its code, and works without it. That needs no note.
        let is_in_memory =
            open_file.on_disk().is_some_and(|id| self.files.attributes(id).is_in_memory);
        require(
            length as u64 <= LARGEST_FILE || !is_in_memory || !self.process().is_dotnet,
            EFBIG,
        )?;

        if open_file.is_for_rules() && open_file.can_write() {
            return Ok(0);
        }
        self.resize_file(
            open_file.on_disk().filter(|_| open_file.can_write()).ok_or(EINVAL)?,
            length as u64,
        )?;
        self.notify_open_file(&open_file, IN_MODIFY);
        Ok(0)
    }

    /// Reserves room for a range of a file, or clears the range; see fallocate(2).
    pub(super) fn fallocate(&mut self, fd: Fd, mode: c_int, offset: i64, length: i64) -> Result {
        let open_file = self.open_file(fd)?;
        require(offset >= 0 && length > 0, EINVAL)?;

        // Check the mode, and then the descriptor.
        let kind = mode & !FALLOC_FL_KEEP_SIZE;
        let keeps_size = mode & FALLOC_FL_KEEP_SIZE != 0;
        match kind {
            0 | FALLOC_FL_ZERO_RANGE => {}
            FALLOC_FL_PUNCH_HOLE if keeps_size => {}
            FALLOC_FL_COLLAPSE_RANGE | FALLOC_FL_INSERT_RANGE => {
                return Err(self.refuse("tried to move bytes with `fallocate`".into(), EOPNOTSUPP));
            }
            _ => return Err(EOPNOTSUPP),
        }
        require(open_file.can_write(), EBADF)?;
        require(open_file.file().is_some(), ESPIPE)?;
        let id = open_file.on_disk().ok_or(ENODEV)?;

        // Punch a hole for both modes that clear the range.
        let end = offset.checked_add(length).ok_or(EFBIG)?;
        let bytes = offset as u64..end as u64;
        if matches!(kind, FALLOC_FL_ZERO_RANGE | FALLOC_FL_PUNCH_HOLE) {
            self.punch_hole(id, bytes.clone());
        }

        // Reserve the room. If the size stays, cut the range, because programs reserve more than they will ever write.
        let reserved =
            if keeps_size { bytes.start..bytes.end.min(LARGEST_FILE) } else { bytes.clone() };
        if kind != FALLOC_FL_PUNCH_HOLE && !reserved.is_empty() {
            self.files.reserve(id, reserved).map_err(|error| self.disk_error(error))?;
        }

        self.notify_open_file(&open_file, IN_MODIFY);
        if !keeps_size && bytes.end > self.length_of(id) {
            self.resize_file(id, bytes.end)
        } else {
            Ok(0)
        }
    }

    pub(super) fn fdatasync(&mut self, fd: Fd) -> Result {
        match self.open_file(fd)?.on_disk() {
            Some(id) => self.sync_parts(vec![(id, Some(0..usize::MAX))], 0),
            None => self.fsync(fd),
        }
    }

    pub(super) fn fsync(&mut self, fd: Fd) -> Result {
        match &self.open_file(fd)?.file().ok_or(EINVAL)?.source {
            Source::Disk(id) => self.sync_files(&[*id], 0),
            // Its mirror, or a copy that was made after `open`.
            Source::Lower(lower) => {
                self.sync_files(self.files.find(&lower.file.path).ok().as_slice(), 0)
            }
            Source::Device(Device::Rules) => Ok(0),
            _ => Err(EINVAL),
        }
    }

    pub(super) fn sync(&mut self) -> Result {
        let mut all = Vec::from_iter(self.files.find("/"));
        let mut next = 0;
        while let Some(id) = all.get(next).copied() {
            all.extend(self.files.list(id).into_iter().flatten().map(|(_, id)| id));
            next += 1;
        }
        self.sync_files(&all, 0)
    }

    /// It promises nothing about a power loss, so it stores nothing.
    pub(super) fn sync_file_range(
        &mut self,
        fd: Fd,
        offset: i64,
        length: i64,
        flags: u32,
    ) -> Result {
        let open_file = self.open_file(fd)?;
        require(offset >= 0 && length >= 0 && flags < 8, EINVAL)?;
        open_file.file().map(|_| 0).ok_or(ESPIPE)
    }

    pub(super) fn fadvise(&mut self, fd: Fd, length: i64, advice: u32) -> Result {
        self.open_file(fd)?.file().ok_or(ESPIPE)?;
        require(length >= 0 && advice <= POSIX_FADV_NOREUSE as u32, EINVAL).map(|()| 0)
    }
}
