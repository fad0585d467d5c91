//! The calls that change the length of a file, or store it.

use crate::abi::*;
use crate::kernel::descriptor::Source;
use crate::kernel::pseudo_files::Device;
use crate::kernel::{Kernel, Result, require};

impl Kernel {
    pub(super) fn truncate(&mut self, path_at: Address, length: i64) -> Result {
        require(length >= 0, EINVAL)?;
        let id = self.changeable(Fd::CWD, Some(path_at))?;
        id.map_or(Ok(0), |id| self.resize_file(id, length as u64))
    }

    pub(super) fn ftruncate(&mut self, fd: Fd, length: i64) -> Result {
        require(length >= 0, EINVAL)?;
        let open_file = self.open_file(fd)?;
        if open_file.is_for_rules() && open_file.can_write() {
            return Ok(0);
        }
        self.resize_file(
            open_file.on_disk().filter(|_| open_file.can_write()).ok_or(EINVAL)?,
            length as u64,
        )
    }

    /// The new part is a hole.
    pub(super) fn fallocate(&mut self, fd: Fd, mode: c_int, offset: i64, length: i64) -> Result {
        let open_file = self.open_file(fd)?;
        require(offset >= 0 && length > 0, EINVAL)?;
        require(mode & !FALLOC_FL_KEEP_SIZE == 0, EOPNOTSUPP)?;
        require(open_file.can_write(), EBADF)?;
        open_file.file().ok_or(ESPIPE)?;
        let id = open_file.on_disk().ok_or(ENODEV)?;
        let end = offset.checked_add(length).ok_or(EFBIG)?;
        if mode == 0 && end as u64 > self.length_of(id) {
            self.resize_file(id, end as u64)
        } else {
            Ok(0)
        }
    }

    pub(super) fn fsync(&mut self, fd: Fd) -> Result {
        match self.open_file(fd)?.file().ok_or(EINVAL)?.source {
            Source::Disk(id) => self.sync_files(&[id], 0),
            Source::Host(_) | Source::Device(Device::Rules) => Ok(0),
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
