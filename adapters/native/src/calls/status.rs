//! `stat` and the calls that change what it shows.

use super::has;
use super::time::Unit;
use crate::abi::*;
use crate::kernel::clock::SECOND;
use crate::kernel::paths::Entry;
use crate::kernel::pseudo_files::Device;
use crate::kernel::status::{BLOCK, HOST, Status};
use crate::kernel::{Kernel, Result, require};
use crate::real::USER;
use sim_core::files::FileId;
use std::os::unix::fs::MetadataExt as _;

const PATH_FLAGS: c_int = AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH | AT_NO_AUTOMOUNT;

impl Kernel {
    fn status_at(&mut self, base: Fd, path_at: Address, flags: c_int) -> Result<Status> {
        let path = if path_at.is_null() && has(flags, AT_EMPTY_PATH) {
            String::new()
        } else {
            self.memory().path(path_at)?
        };
        let entry = match path.as_str() {
            "" if has(flags, AT_EMPTY_PATH) && base != Fd::CWD => Some(Entry::Descriptor(base)),
            "" if has(flags, AT_EMPTY_PATH) => self.find_text(base, ".", true)?.entry,
            _ => self.find_text(base, &path, !has(flags, AT_SYMLINK_NOFOLLOW))?.entry,
        };
        Ok(match entry.ok_or(ENOENT)? {
            Entry::Disk(id) => self.status_on_disk(id),
            Entry::Host(data) => self.status_on_host(&data),
            Entry::Link(target) => Status::pseudo_file(S_IFLNK | 0o777, 1, target.len()),
            Entry::Text(text) => Status::pseudo_file(S_IFREG | 0o444, 1, text.len()),
            Entry::Device(device) => Status::of_device(device),
            Entry::Directory => Status::pseudo_file(S_IFDIR | 0o555, 1, 0),
            Entry::Descriptor(fd) => self.status_of(&*self.any_open_file(fd)?),
        })
    }

    fn write_stat(&self, at: Address, it: &Status) -> Result {
        let [accessed, modified] = it.times;
        let bytes = encode!(stat {
            st_dev: it.device,
            st_ino: it.inode,
            st_nlink: it.links,
            st_mode: it.mode,
            st_uid: USER,
            st_gid: USER,
            st_size: it.size,
            st_blksize: BLOCK,
            st_blocks: it.blocks(),
            st_atime: accessed / SECOND,
            st_atime_nsec: accessed % SECOND,
            st_mtime: modified / SECOND,
            st_mtime_nsec: modified % SECOND,
            st_ctime: modified / SECOND,
            st_ctime_nsec: modified % SECOND,
        });
        self.memory().write(at, &bytes).map(|()| 0)
    }

    pub(super) fn fstat(&mut self, fd: Fd, at: Address) -> Result {
        let status = self.status_of(&*self.any_open_file(fd)?);
        self.write_stat(at, &status)
    }

    pub(super) fn fstatat(
        &mut self,
        base: Fd,
        path_at: Address,
        at: Address,
        flags: c_int,
    ) -> Result {
        require(!has(flags, !PATH_FLAGS), EINVAL)?;
        let status = self.status_at(base, path_at, flags)?;
        self.write_stat(at, &status)
    }

    pub(super) fn statx(
        &mut self,
        base: Fd,
        path_at: Address,
        flags: c_int,
        at: Address,
    ) -> Result {
        const HOW_TO_SYNC: c_int = 0x6000;
        const BASIC_FIELDS: u32 = 0x7ff;
        require(
            !has(flags, !(PATH_FLAGS | HOW_TO_SYNC)) && flags & HOW_TO_SYNC != HOW_TO_SYNC,
            EINVAL,
        )?;
        let it = self.status_at(base, path_at, flags)?;
        let [accessed, modified] = it.times;
        let bytes = encode!(statx {
            stx_mask: BASIC_FIELDS,
            stx_blksize: BLOCK,
            stx_nlink: it.links,
            stx_uid: USER,
            stx_gid: USER,
            stx_mode: it.mode,
            stx_ino: it.inode,
            stx_size: it.size,
            stx_blocks: it.blocks(),
            stx_dev_minor: it.device,
            stx_atime.tv_sec: accessed / SECOND,
            stx_atime.tv_nsec: accessed % SECOND,
            stx_btime.tv_sec: modified / SECOND,
            stx_btime.tv_nsec: modified % SECOND,
            stx_ctime.tv_sec: modified / SECOND,
            stx_ctime.tv_nsec: modified % SECOND,
            stx_mtime.tv_sec: modified / SECOND,
            stx_mtime.tv_nsec: modified % SECOND,
        });
        self.memory().write(at, &bytes).map(|()| 0)
    }

    /// An ext4 of 64 GiB, half of it free. Some databases refuse to start on a small disk.
    pub(super) fn statfs(&mut self, at: Address) -> Result {
        let bytes = encode!(statfs {
            f_type: EXT4_SUPER_MAGIC,
            f_bsize: BLOCK,
            f_blocks: 1 << 24,
            f_bfree: self.free_blocks(),
            f_bavail: self.free_blocks(),
            f_files: 1 << 20,
            f_ffree: 1 << 19,
            f_namelen: 255,
            f_frsize: BLOCK
        });
        self.memory().write(at, &bytes).map(|()| 0)
    }

    pub(super) fn access(
        &mut self,
        base: Fd,
        path_at: Address,
        mode: c_int,
        flags: c_int,
    ) -> Result {
        require(
            !has(mode, !(R_OK | W_OK | X_OK)) && !has(flags, !(PATH_FLAGS | AT_EACCESS)),
            EINVAL,
        )?;
        let status = self.status_at(base, path_at, flags)?;
        let is_covered =
            || self.find(base, path_at, true).is_ok_and(|it| self.overlay.covers(&it.path));
        require(!has(mode, W_OK) || status.device != HOST || is_covered(), EROFS)?;
        require(!has(mode, X_OK) || status.mode & 0o111 != 0, EACCES).map(|()| 0)
    }

    /// The file of the disk at a path, or else that of the descriptor. None if a change succeeds without an effect.
    pub(super) fn changeable(
        &mut self,
        base: Fd,
        path_at: Option<Address>,
    ) -> Result<Option<FileId>> {
        let mut found = match path_at {
            Some(at) => self.find(base, at, true)?,
            None => {
                let open_file = self.open_file(base)?;
                if open_file.on_disk().is_some() || open_file.is_for_rules() {
                    return Ok(open_file.on_disk());
                }
                let file = open_file.file().filter(|file| self.overlay.covers(&file.path));
                self.find_text(base, &file.ok_or(EROFS)?.path, true)?
            }
        };
        if !self.is_directory(found.entry.as_ref().ok_or(ENOENT)?) {
            self.copy_up(&mut found, true)?;
        }
        match found.entry {
            Some(Entry::Disk(id)) => Ok(Some(id)),
            Some(Entry::Device(Device::Rules)) => Ok(None),
            Some(Entry::Host(_)) if self.overlay.covers(&found.path) => Ok(None),
            _ => Err(self.read_only(&found.path)),
        }
    }

    pub(super) fn chmod(&mut self, base: Fd, path_at: Option<Address>, mode: mode_t) -> Result {
        // Scripts repeat `chmod +x`, and a copy on the disk could not be executed.
        if let Some(Ok(found)) = path_at.map(|at| self.find(base, at, true))
            && self.overlay.covers(&found.path)
            && matches!(found.entry, Some(Entry::Host(data)) if (data.mode() ^ mode) & 0o7777 == 0)
        {
            return Ok(0);
        }
        let Some(id) = self.changeable(base, path_at)? else { return Ok(0) };
        let kind = self.kind_of(id);
        self.files.change_attributes(id, |it| it.mode = Some(kind | mode & 0o7777));
        Ok(0)
    }

    /// There is only one user, so this can change nothing.
    pub(super) fn chown(
        &mut self,
        base: Fd,
        path_at: Address,
        user: uid_t,
        group: gid_t,
        flags: c_int,
    ) -> Result {
        require(!has(flags, !(AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)), EINVAL)?;
        self.status_at(base, path_at, flags)?;
        super::system::keep_user(&[user, group])
    }

    pub(super) fn utimensat(
        &mut self,
        base: Fd,
        path_at: Address,
        times_at: Address,
        flags: c_int,
    ) -> Result {
        let times = match times_at {
            Address::NULL => encode!(timespec { tv_nsec: UTIME_NOW }).repeat(2),
            _ => self.memory().read_struct::<[timespec; 2]>(times_at)?,
        };
        let (accessed, modified) = times.split_at(size_of::<timespec>());
        require(!has(flags, !PATH_FLAGS), EINVAL)?;
        let Some(id) = self.changeable(base, path_at.non_null())? else { return Ok(0) };
        let now = self.clock.wall();
        let time = |new: &[u8], old: u64| match field!(new, timespec.tv_nsec) {
            UTIME_NOW => Ok(now),
            UTIME_OMIT => Ok(old),
            _ => Unit::Nano.decode(new),
        };
        let mut it = self.files.attributes(id);
        (it.accessed, it.modified) = (time(accessed, it.accessed)?, time(modified, it.modified)?);
        self.files.set_attributes(id, it);
        Ok(0)
    }
}
