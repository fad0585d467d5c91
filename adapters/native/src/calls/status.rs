//! `stat` and the calls that change what it shows.

use super::has;
use super::time::Unit;
use crate::kernel::paths::Entry;
use crate::kernel::status::{BLOCK, HOST, Status};
use crate::kernel::{Kernel, Result, require};
use crate::real::{USER, pair, words};
use libc::*;
use sim_core::files::FileId;

const PATH_FLAGS: c_int = AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH | AT_NO_AUTOMOUNT;

impl Kernel {
    fn status_at(&mut self, base: u64, path_at: u64, flags: u64) -> Result<Status> {
        let path = if path_at == 0 && has(flags, AT_EMPTY_PATH) {
            String::new()
        } else {
            self.memory().path(path_at)?
        };
        let entry = match path.as_str() {
            "" if has(flags, AT_EMPTY_PATH) && base as c_int != AT_FDCWD => {
                Some(Entry::Descriptor(base))
            }
            "" if has(flags, AT_EMPTY_PATH) => self.find_text(base, ".", true)?.entry,
            _ => self.find_text(base, &path, !has(flags, AT_SYMLINK_NOFOLLOW))?.entry,
        };
        Ok(match entry.ok_or(ENOENT)? {
            Entry::Disk(id) => self.status_on_disk(id),
            Entry::Host(data) => self.status_on_host(&data),
            Entry::Link(target) => Status::invented(S_IFLNK | 0o777, 1, target.len()),
            Entry::Text(text) => Status::invented(S_IFREG | 0o444, 1, text.len()),
            Entry::Device(device) => Status::of_device(device),
            Entry::Directory => Status::invented(S_IFDIR | 0o555, 1, 0),
            Entry::Descriptor(fd) => self.status_of(&*self.any_description(fd)?),
        })
    }

    fn write_stat(&self, at: u64, it: &Status) -> Result {
        let (owner, [used, time]) =
            ([pair(it.mode, USER), USER.into()], it.times.map(|it| Unit::Nano.fields(it)));
        let (head, size) = ([it.device, it.inode, it.links], [0, it.size, BLOCK, it.blocks()]);
        let fields = [&head[..], &owner, &size, &used, &time, &time, &[0; 3]].concat();
        self.memory().write(at, &words(&fields)).map(|()| 0)
    }

    pub(super) fn fstat(&mut self, fd: u64, at: u64) -> Result {
        let status = self.status_of(&*self.any_description(fd)?);
        self.write_stat(at, &status)
    }

    pub(super) fn fstatat(&mut self, base: u64, path_at: u64, at: u64, flags: u64) -> Result {
        require(!has(flags, !PATH_FLAGS), EINVAL)?;
        let status = self.status_at(base, path_at, flags)?;
        self.write_stat(at, &status)
    }

    pub(super) fn statx(&mut self, base: u64, path_at: u64, flags: u64, at: u64) -> Result {
        const HOW_TO_SYNC: c_int = 0x6000;
        const BASIC_FIELDS: u32 = 0x7ff;
        require(
            !has(flags, !(PATH_FLAGS | HOW_TO_SYNC)) && flags as c_int & HOW_TO_SYNC != HOW_TO_SYNC,
            EINVAL,
        )?;
        let it = self.status_at(base, path_at, flags)?;
        let head =
            [pair(BASIC_FIELDS, BLOCK as u32), 0, pair(it.links as u32, USER), pair(USER, it.mode)];
        let (size, [used, time]) =
            ([it.inode, it.size, it.blocks(), 0], it.times.map(|it| Unit::Nano.fields(it)));
        let fields =
            [&head[..], &size, &used, &time, &time, &time, &[0, it.device << 32], &[0; 14]]
                .concat();
        self.memory().write(at, &words(&fields)).map(|()| 0)
    }

    /// An ext4 of 64 GiB, half of it free. Some databases refuse to start on a small disk.
    pub(super) fn statfs(&mut self, at: u64) -> Result {
        let fields = [
            0xef53,
            BLOCK,
            1 << 24,
            1 << 23,
            1 << 23,
            1 << 20,
            1 << 19,
            0,
            255,
            BLOCK,
            0,
            0,
            0,
            0,
            0,
        ];
        self.memory().write(at, &words(&fields)).map(|()| 0)
    }

    pub(super) fn access(&mut self, base: u64, path_at: u64, mode: u64, flags: u64) -> Result {
        require(
            !has(mode, !(R_OK | W_OK | X_OK)) && !has(flags, !(PATH_FLAGS | AT_EACCESS)),
            EINVAL,
        )?;
        let status = self.status_at(base, path_at, flags)?;
        require(!has(mode, W_OK) || status.device != HOST, EROFS)?;
        require(!has(mode, X_OK) || status.mode & 0o111 != 0, EACCES).map(|()| 0)
    }

    /// The file of the disk at a path, or else that of the descriptor.
    pub(super) fn changeable(&mut self, base: u64, path_at: Option<u64>) -> Result<FileId> {
        let Some(at) = path_at else { return self.description(base)?.on_disk().ok_or(EROFS) };
        let found = self.find(base, at, true)?;
        if let Entry::Disk(id) = found.entry.ok_or(ENOENT)? {
            Ok(id)
        } else {
            Err(self.read_only(&found.path))
        }
    }

    pub(super) fn chmod(&mut self, base: u64, path_at: Option<u64>, mode: u64) -> Result {
        let id = self.changeable(base, path_at)?;
        self.files.attributes_mut(id).mode = Some(self.kind_of(id) | mode as u32 & 0o7777);
        Ok(0)
    }

    /// There is only one user, so this can change nothing.
    pub(super) fn chown(&mut self, [base, path_at, flags]: [u64; 3], owner: [u64; 2]) -> Result {
        require(!has(flags, !(AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)), EINVAL)?;
        self.status_at(base, path_at, flags)?;
        super::system::keep_user(&owner)
    }

    pub(super) fn utimensat(
        &mut self,
        base: u64,
        path_at: u64,
        times_at: u64,
        flags: u64,
    ) -> Result {
        let [a, b, c, d] =
            if times_at == 0 { [UTIME_NOW as u64; 4] } else { self.memory().words(times_at)? };
        require(!has(flags, !PATH_FLAGS), EINVAL)?;
        let (id, now) =
            (self.changeable(base, (path_at != 0).then_some(path_at))?, self.clock.wall());
        let time = |fields: [u64; 2], old: u64| match fields[1] as i64 {
            UTIME_NOW => Ok(now),
            UTIME_OMIT => Ok(old),
            _ => Unit::Nano.read(fields),
        };
        let it = self.files.attributes_mut(id);
        (it.accessed, it.modified) = (time([a, b], it.accessed)?, time([c, d], it.modified)?);
        Ok(0)
    }
}
