//! The calls on directories and on the names in them.

use crate::Choice;
use crate::abi::*;
use crate::kernel::descriptor::{NamedFile, Source};
use crate::kernel::paths::{Entry, Found};
use crate::kernel::status::inode_on_disk;
use crate::kernel::{Kernel, Result, require, rules};
use crate::real::bytes_of;
use sim_core::CompactSort;
use sim_core::drive::replay::stable_hash;
use sim_core::files::path::{check_removal, check_rename};
use std::mem::offset_of;

/// The size of a `linux_dirent64` without its name.
const ENTRY: usize = offset_of!(dirent64, d_name);

impl Kernel {
    pub(super) fn mkdirat(&mut self, base: Fd, at: Address, mode: mode_t) -> Result {
        let found = self.find(base, at, false)?;
        require(found.entry.is_none(), EEXIST)?;
        self.check_changeable(&found)?;
        self.create(&found.path, true, mode & 0o1777).map(|_| 0)
    }

    /// Finds a name to remove or to replace. Even with a final slash, it never means the target of a link.
    fn own_name(&self, PathAt(base, at): PathAt) -> Result<Found> {
        let text = self.memory().path(at)?;
        if text.ends_with('/')
            && let Ok(Found { entry: Some(entry), .. }) =
                self.find_text(base, text.trim_end_matches('/'), false)
        {
            require(self.is_directory(&entry), ENOTDIR)?;
        }
        self.find_text(base, &text, false)
    }

    pub(super) fn unlinkat(&mut self, base: Fd, at: Address, flags: c_int) -> Result {
        require(flags & !AT_REMOVEDIR == 0, EINVAL)?;
        let mut found = self.own_name(PathAt(base, at))?;
        check_removal(self, &found, flags == AT_REMOVEDIR)?;
        self.copy_up(&mut found, false)?;
        self.check_changeable(&found)?;
        self.files.remove(&found.path).map_err(|error| self.disk_error(error))?;
        self.touch_directory(&found.path);
        Ok(0)
    }

    pub(super) fn renameat(&mut self, from: PathAt, to: PathAt, flags: u32) -> Result {
        if flags == RENAME_EXCHANGE {
            return Err(self.not_simulated("renameat2(RENAME_EXCHANGE)"));
        }
        require(flags & !RENAME_NOREPLACE == 0, EINVAL)?;
        let mut from = self.own_name(from)?;
        let mut to = self.own_name(to)?;
        self.check_same_device(&from.path, &to.path)?;
        check_rename(self, [&from, &to], flags == 0)?;
        // As on Linux's overlayfs, programs then move the files of the directory one by one.
        self.copy_up(&mut from, true).map_err(|it| if it == ENOTEMPTY { EXDEV } else { it })?;
        self.copy_up(&mut to, true)?;
        self.check_changeable(&from)?;
        self.check_changeable(&to)?;
        self.files.rename(&from.path, &to.path).map_err(|error| self.disk_error(error))?;
        [&from, &to].iter().for_each(|it| self.touch_directory(&it.path));
        for process in self.processes.values_mut() {
            if let Some(rest) =
                format!("{}/", process.directory).strip_prefix(&format!("{}/", from.path))
            {
                process.directory = format!("{}/{rest}", to.path).trim_end_matches('/').to_owned();
            }
        }
        Ok(0)
    }

    pub(super) fn linkat(&mut self, from: PathAt, to: PathAt, flags: c_int) -> Result {
        require(flags & !AT_SYMLINK_FOLLOW == 0, EINVAL)?;
        let mut from = self.find(from.0, from.1, flags != 0)?;
        require(from.entry.is_some(), ENOENT)?;
        let to = self.new_name(to)?;
        self.check_changeable(&to)?;
        self.copy_up(&mut from, true)?;
        let Some(Entry::Disk(id)) = from.entry else { return Err(EXDEV) };
        require(!self.files.is_directory(id), EPERM)?;
        self.check_same_device(&from.path, &to.path)?;
        self.files.link(id, &to.path).map_err(|error| self.disk_error(error))?;
        self.touch_directory(&to.path);
        Ok(0)
    }

    pub(super) fn symlinkat(&mut self, target_at: Address, name: PathAt) -> Result {
        let target = self.memory().path(target_at)?;
        require(!target.is_empty(), ENOENT)?;
        self.create_special(&self.new_name(name)?, S_IFLNK, &target).map(|_| 0)
    }

    fn new_name(&self, PathAt(base, at): PathAt) -> Result<Found> {
        let found = self.find(base, at, false)?;
        require(found.entry.is_none(), EEXIST)?;
        require(!found.has_slash, ENOENT).map(|()| found)
    }

    pub(super) fn readlinkat(
        &mut self,
        base: Fd,
        path_at: Address,
        at: Address,
        room: c_int,
    ) -> Result {
        require(room > 0, EINVAL)?;
        let target =
            self.target_of(&self.find(base, path_at, false)?.entry.ok_or(ENOENT)?).ok_or(EINVAL)?;
        let mut bytes = bytes_of(&target);
        bytes.truncate(room as usize);
        self.memory().write(at, &bytes).map(|()| bytes.len() as i64)
    }

    pub(super) fn getcwd(&mut self, at: Address, room: u64) -> Result {
        let path = bytes_of(&(self.find_text(Fd::CWD, ".", true)?.path + "\0"));
        require(path.len() as u64 <= room, ERANGE)?;
        self.memory().write(at, &path).map(|()| path.len() as i64)
    }

    pub(super) fn chdir(&mut self, found: Found) -> Result {
        require(self.is_directory(&found.entry.ok_or(ENOENT)?), ENOTDIR)?;
        self.process().directory = found.path;
        Ok(0)
    }

    /// The entries of a directory with their types, in the order of their names.
    fn listing(&self, file: &NamedFile) -> Result<Vec<(String, u8)>> {
        let on_disk = |id| {
            let list = self.files.list(id).or(Err(ENOTDIR))?;
            Ok(list.map(|(name, id)| (name.to_owned(), (self.kind_of(id) >> 12) as u8)))
        };
        let mut entries =
            sim_core::sorted::VecMap::from([(".".to_owned(), DT_DIR), ("..".to_owned(), DT_DIR)]);
        match file.source {
            Source::Disk(id) => {
                let own = on_disk(id)?;
                let path = self.path_of(file).ok_or(ENOENT)?;
                if self.overlay.covers(&path) {
                    entries.extend(self.entries_on_host(&path).unwrap_or_default());
                }
                entries.extend(own);
            }
            Source::Host(_) => {
                entries.extend(self.entries_on_host(&file.path)?);
                if self.overlay.covers(&file.path)
                    && let Ok(mirror) = self.files.find(&file.path)
                {
                    entries.extend(on_disk(mirror)?);
                }
            }
            Source::Directory if file.path == rules::DIRECTORY => {
                entries.insert(rules::FILE.into(), DT_CHR);
            }
            Source::Directory if file.path == "/proc/self/fd" => {
                entries.extend(
                    self.processes[&self.pid()]
                        .descriptors
                        .keys()
                        .map(|fd| (fd.0.to_string(), DT_LNK)),
                );
            }
            Source::Directory if file.path == crate::PROVIDED => {
                entries.extend(self.provided.keys().map(|name| ((*name).into(), DT_REG)));
            }
            Source::Directory => {}
            Source::Text(_) | Source::Device(_) => return Err(ENOTDIR),
        }
        Ok(entries.into_iter().collect())
    }

    pub(super) fn getdents(&mut self, fd: Fd, at: Address, room: u32) -> Result {
        let open_file = self.open_file(fd)?;
        let file = open_file.file().ok_or(ENOTDIR)?;
        let mut position = file.position.get();
        let mut bytes = Vec::new();
        if position == 0 || file.listing.borrow().is_empty() {
            let mut listing = self.listing(file)?;
            if listing.len() > 3
                && open_file.on_disk().is_some()
                && self.takes(Choice::UnsortedListings)
            {
                // As on ext4, the order is that of a hash, whose key differs from disk to disk.
                let salt = self.hash_key();
                listing.compact_sort_by_key(|(name, _)| stable_hash(&(salt, name)));
            }
            file.listing.replace(listing);
        }
        for (name, kind) in file.listing.borrow().iter().skip(position as usize) {
            let start = bytes.len();
            let length = (ENTRY + bytes_of(name).len() + 1).next_multiple_of(8);
            if start + length > room as usize {
                require(start > 0, EINVAL)?;
                break;
            }
            position += 1;
            let on_disk = self.files.find(&format!("{}/{name}", file.path)).ok();
            let inode = on_disk.map_or(1, inode_on_disk);
            let head = encode!(dirent64 {
                d_ino: inode,
                d_off: position,
                d_reclen: length,
                d_type: *kind
            });
            bytes.extend(&head[..ENTRY]);
            bytes.extend(bytes_of(name));
            bytes.resize(start + length, 0);
        }
        self.memory().write(at, &bytes)?;
        file.position.set(position);
        Ok(bytes.len() as i64)
    }
}
