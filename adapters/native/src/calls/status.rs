//! `stat` and the calls that change what it shows.

use super::has;
use super::time::Unit;
use crate::abi::*;
use crate::kernel::clock::SECOND;
use crate::kernel::paths::Entry;
use crate::kernel::status::{BLOCK, HOST, Status};
use crate::kernel::{Kernel, Result, require};
use crate::real::USER;
use sim_core::files::FileId;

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
            f_bfree: 1 << 23,
            f_bavail: 1 << 23,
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
        require(!has(mode, W_OK) || status.device != HOST, EROFS)?;
        require(!has(mode, X_OK) || status.mode & 0o111 != 0, EACCES).map(|()| 0)
    }

    /// The file of the disk at a path, or else that of the descriptor.
    pub(super) fn changeable(&mut self, base: Fd, path_at: Option<Address>) -> Result<FileId> {
        let Some(at) = path_at else { return self.open_file(base)?.on_disk().ok_or(EROFS) };
        let found = self.find(base, at, true)?;
        if let Entry::Disk(id) = found.entry.ok_or(ENOENT)? {
            Ok(id)
        } else {
            Err(self.read_only(&found.path))
        }
    }

    pub(super) fn chmod(&mut self, base: Fd, path_at: Option<Address>, mode: mode_t) -> Result {
        let id = self.changeable(base, path_at)?;
        self.files.attributes_mut(id).mode = Some(self.kind_of(id) | mode & 0o7777);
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
        let id = self.changeable(base, path_at.non_null())?;
        let now = self.clock.wall();
        let time = |new: &[u8], old: u64| match field!(new, timespec.tv_nsec) {
            UTIME_NOW => Ok(now),
            UTIME_OMIT => Ok(old),
            _ => Unit::Nano.decode(new),
        };
        let it = self.files.attributes_mut(id);
        (it.accessed, it.modified) = (time(accessed, it.accessed)?, time(modified, it.modified)?);
        Ok(0)
    }
}
