//! `stat` and the calls that change what it shows.

use super::has;
use super::time::Unit;
use crate::abi::*;
use crate::kernel::clock::SECOND;
use crate::kernel::overlay::MIRROR;
use crate::kernel::paths::{Entry, Found};
use crate::kernel::status::{BLOCK, Status};
use crate::kernel::{Kernel, Result, require};
use sim_core::files::FileId;

const PATH_FLAGS: c_int = AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH | AT_NO_AUTOMOUNT;

impl Kernel {
    /// What a path leads to. None if the call means the descriptor itself.
    fn found_at(&self, base: Fd, path_at: Address, flags: c_int) -> Result<Option<Found>> {
        let may_be_empty = has(flags, AT_EMPTY_PATH);
        let path = if path_at.is_null() && may_be_empty {
            String::new()
        } else {
            self.memory().path(path_at)?
        };
        match path.as_str() {
            "" if may_be_empty && base != Fd::CWD => Ok(None),
            "" if may_be_empty => self.find_text(base, ".", true).map(Some),
            _ => self.find_text(base, &path, !has(flags, AT_SYMLINK_NOFOLLOW)).map(Some),
        }
    }

    fn status_at(&mut self, base: Fd, path_at: Address, flags: c_int) -> Result<Status> {
        let Some(Found { path, entry, .. }) = self.found_at(base, path_at, flags)? else {
            return Ok(self.status_of(&*self.any_open_file(base)?));
        };
        self.look_at(&path);
        let entry = match entry.ok_or(ENOENT)? {
            Entry::Descriptor(open_file) if has(flags, AT_SYMLINK_NOFOLLOW) => {
                Entry::Link(open_file.name_in_proc())
            }
            entry => entry,
        };
        Ok(self.status_of_entry(&path, &entry))
    }

    fn write_stat(&self, at: Address, status: &Status) -> Result {
        let [accessed, modified] = status.times;
        let bytes = encode!(stat {
            st_dev: status.device,
            st_rdev: status.special,
            st_ino: status.inode,
            st_nlink: status.links,
            st_mode: status.mode,
            st_uid: status.owner[0],
            st_gid: status.owner[1],
            st_size: status.size,
            st_blksize: BLOCK,
            st_blocks: status.blocks(),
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

    /// Writes the basic fields of a file's status; see statx(2).
    pub(super) fn statx(
        &mut self,
        base: Fd,
        path_at: Address,
        flags: c_int,
        at: Address,
    ) -> Result {
        const HOW_TO_SYNC: c_int = 0x6000;
        const BASIC_FIELDS: u32 = 0x7ff;

        let has_unknown_flags = has(flags, !(PATH_FLAGS | HOW_TO_SYNC));
        let has_both_sync_modes = flags & HOW_TO_SYNC == HOW_TO_SYNC;
        require(!has_unknown_flags && !has_both_sync_modes, EINVAL)?;

        let status = self.status_at(base, path_at, flags)?;
        let [accessed, modified] = status.times;
        let bytes = encode!(statx {
            stx_mask: BASIC_FIELDS,
            stx_blksize: BLOCK,
            stx_nlink: status.links,
            stx_uid: status.owner[0],
            stx_gid: status.owner[1],
            stx_mode: status.mode,
            stx_ino: status.inode,
            stx_size: status.size,
            stx_blocks: status.blocks(),
            stx_dev_minor: status.device,

            // The disk keeps only two times, so that of the last change also stands for the birth and the change of
            // status.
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
        if has(mode, W_OK)
            && let Some(Found { path, entry, .. }) = self.found_at(base, path_at, flags)?
        {
            require(!matches!(entry, Some(Entry::Lower(_))) || self.is_covered(&path), EROFS)?;
            self.check_permission(&path)?;
        }
        require(!has(mode, X_OK) || status.mode & 0o111 != 0, EACCES).map(|()| 0)
    }

    /// Returns the file of the disk that takes the changes for a path. None if a change succeeds without an effect.
    pub(super) fn changeable(
        &mut self,
        base: Fd,
        path_at: Address,
        flags: c_int,
    ) -> Result<Option<FileId>> {
        // Without a path, the call means the file of the descriptor.
        let mut found = match self.found_at(base, path_at, flags)? {
            Some(found) => found,
            None => {
                let open_file = self.open_file(base)?;
                if let Some(id) = open_file.on_disk() {
                    return Ok(Some(id));
                }
                let Some(file) = open_file.file() else { return Ok(None) };
                self.find_text(base, &file.path, true)?
            }
        };

        // Copy a lower file (one of the host or the image) to the disk. A lower directory gets a mirror there instead.
        let entry = found.entry.as_ref().ok_or(ENOENT)?;
        if !self.is_directory(entry) {
            self.copy_up(&mut found)?;
        }

        match found.entry {
            Some(Entry::Disk(id)) => Ok(Some(id)),
            Some(Entry::Device(_) | Entry::Descriptor(_)) => Ok(None),
            Some(Entry::Lower(_)) if self.is_covered(&found.path) => {
                self.mirror(&found.path).map(Some)
            }
            _ => Err(self.read_only(&found.path)),
        }
    }

    /// Ends a call that has changed what a path leads to.
    pub(super) fn notify_at(
        &mut self,
        base: Fd,
        path_at: Address,
        flags: c_int,
        mask: u32,
    ) -> Result {
        if self.is_watched(mask) {
            match self.found_at(base, path_at, flags)? {
                Some(Found { path, entry, .. }) => {
                    self.notify_path(
                        &path,
                        entry.is_some_and(|entry| self.is_directory(&entry)),
                        mask,
                    );
                }
                None => self.notify_open_file(&*self.any_open_file(base)?, mask),
            }
        }
        Ok(0)
    }

    pub(super) fn chmod(&mut self, base: Fd, path_at: Option<Address>, mode: mode_t) -> Result {
        let (at, flags) = path_at.map_or((Address::NULL, AT_EMPTY_PATH), |at| (at, 0));
        // Scripts repeat `chmod +x`, and a copy of a program takes much memory.
        if (self.status_at(base, at, flags)?.mode ^ mode) & 0o7777 != 0
            && let Some(id) = self.changeable(base, at, flags)?
        {
            let kind = self.kind_of(id) | if self.is_mirror(id) { MIRROR } else { 0 };
            self.files
                .change_attributes(id, |attributes| attributes.mode = Some(kind | mode & 0o7777));
        }
        self.notify_at(base, at, flags, IN_ATTRIB)
    }

    pub(super) fn chown(
        &mut self,
        base: Fd,
        path_at: Address,
        user: uid_t,
        group: gid_t,
        flags: c_int,
    ) -> Result {
        require(!has(flags, !(AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)), EINVAL)?;

        let old = self.status_at(base, path_at, flags)?.owner;
        let new = [(user, old[0]), (group, old[1])]
            .map(|(new, old)| if new == u32::MAX { old } else { new });
        if new != old {
            require(self.process().user.may_give(old, new), EPERM)?;
            if let Some(id) = self.changeable(base, path_at, flags)? {
                self.files.change_attributes(id, |attributes| attributes.owner = Some(new));
            }
        }
        self.notify_at(base, path_at, flags, if user & group == u32::MAX { 0 } else { IN_ATTRIB })
    }

    /// Sets the times of a file's last access and last change; see utimensat(2).
    pub(super) fn utimensat(
        &mut self,
        base: Fd,
        path_at: Address,
        times_at: Address,
        flags: c_int,
    ) -> Result {
        // Without times, both become the current time.
        let times = match times_at {
            Address::NULL => encode!(timespec { tv_nsec: UTIME_NOW }).repeat(2),
            _ => self.memory().read_struct::<[timespec; 2]>(times_at)?,
        };
        let (accessed, modified) = times.split_at(size_of::<timespec>());

        require(!has(flags, !PATH_FLAGS), EINVAL)?;
        let flags = if path_at.is_null() { flags | AT_EMPTY_PATH } else { flags };
        let Some(id) = self.changeable(base, path_at, flags)? else { return Ok(0) };

        // Each time can also be the current one, or stay as it is.
        let now = self.clock.wall();
        let time = |new: &[u8], old: u64| match field!(new, timespec.tv_nsec) {
            UTIME_NOW => Ok(now),
            UTIME_OMIT => Ok(old),
            _ => Unit::Nano.decode(new),
        };
        let mut attributes = self.files.attributes(id);
        attributes.accessed = time(accessed, attributes.accessed)?;
        attributes.modified = time(modified, attributes.modified)?;
        self.files.set_attributes(id, attributes);

        // Notify the watchers. As on Linux, the event depends on which times were set.
        let sets_accessed = field!(accessed, timespec.tv_nsec) != UTIME_OMIT;
        let sets_modified = field!(modified, timespec.tv_nsec) != UTIME_OMIT;
        let mask = match (sets_accessed, sets_modified) {
            (true, true) => IN_ATTRIB,
            (true, false) => IN_ACCESS,
            (false, true) => IN_MODIFY,
            (false, false) => 0,
        };
        self.notify_at(base, path_at, flags, mask)
    }
}
