//! The calls on directories and on the names in them.

use crate::Choice;
use crate::abi::*;
use crate::kernel::descriptor::{NamedFile, OpenFile, Source};
use crate::kernel::paths::{Entry, Found};
use crate::kernel::status::inode_on_disk;
use crate::kernel::{Kernel, Result, require};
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
        self.check_no_mount(&found.path)?;
        self.copy_up(&mut found)?;
        self.check_changeable(&found)?;
        self.files.remove(&found.path).map_err(|error| self.disk_error(error))?;
        self.touch_directory(&found.path);
        if let Some(Entry::Disk(id)) = found.entry {
            self.notify_removal(&found.path, id);
        }
        Ok(0)
    }

    /// Renames a file or a directory; see rename(2).
    pub(super) fn renameat(&mut self, from: PathAt, to: PathAt, flags: u32) -> Result {
        if flags == RENAME_EXCHANGE {
            return Err(self.not_simulated("renameat2(RENAME_EXCHANGE)"));
        }
        require(flags & !RENAME_NOREPLACE == 0, EINVAL)?;

        // Check both names before anything changes.
        let mut from = self.own_name(from)?;
        let mut to = self.own_name(to)?;
        self.check_no_mount(&from.path).and(self.check_no_mount(&to.path))?;
        self.check_same_device(&from.path, &to.path)?;
        let may_replace = flags == 0;
        check_rename(self, [&from, &to], may_replace)?;

        // Copy lower files (those of the host or the image) to the disk. For a lower directory with entries, the call
        // fails as on Linux's overlayfs, and programs then move its files one by one.
        self.copy_up(&mut from).map_err(|error| if error == ENOTEMPTY { EXDEV } else { error })?;
        self.copy_up(&mut to)?;
        self.check_changeable(&from)?;
        self.check_changeable(&to)?;

        // Rename the file, and notify its watchers.
        self.files.rename(&from.path, &to.path).map_err(|error| self.disk_error(error))?;
        for name in [&from, &to] {
            self.touch_directory(&name.path);
        }
        if let Some(Entry::Disk(id)) = from.entry {
            let replaced = if let Some(Entry::Disk(old)) = to.entry { Some(old) } else { None };
            self.notify_rename([&from.path, &to.path], id, replaced);
        }
        self.move_working_directories(&from.path, &to.path);
        Ok(0)
    }

    /// Moves each working directory that lies within a renamed directory.
    fn move_working_directories(&mut self, from: &str, to: &str) {
        for process in self.processes.values_mut() {
            let directory = format!("{}/", process.directory);
            if let Some(rest) = directory.strip_prefix(&format!("{from}/")) {
                process.directory = format!("{to}/{rest}").trim_end_matches('/').to_owned();
            }
        }
    }

    pub(super) fn linkat(&mut self, from: PathAt, to: PathAt, flags: c_int) -> Result {
        require(flags & !AT_SYMLINK_FOLLOW == 0, EINVAL)?;
        let mut from = self.find(from.0, from.1, flags != 0)?;
        require(from.entry.is_some(), ENOENT)?;
        let to = self.new_name(to)?;
        self.check_changeable(&to)?;
        self.copy_up(&mut from)?;
        let Some(Entry::Disk(id)) = from.entry else { return Err(EXDEV) };
        require(!self.files.is_directory(id), EPERM)?;
        self.check_same_device(&from.path, &to.path)?;
        self.files.link(id, &to.path).map_err(|error| self.disk_error(error))?;
        self.touch_directory(&to.path);
        self.notify_creation(&to.path, id);
        Ok(0)
    }

    pub(super) fn symlinkat(&mut self, target_at: Address, name: PathAt) -> Result {
        let target = self.memory().path(target_at)?;
        require(!target.is_empty(), ENOENT)?;
        self.create_special(&self.new_name(name)?, S_IFLNK, &target).map(|_| 0)
    }

    pub(super) fn mknodat(&mut self, name: PathAt, mode: mode_t) -> Result {
        let kind = mode & S_IFMT;
        require(![S_IFCHR, S_IFBLK, S_IFDIR].contains(&kind), EPERM)?;
        require([0, S_IFREG, S_IFIFO, S_IFSOCK].contains(&kind), EINVAL)?;
        let found = self.new_name(name)?;
        self.check_changeable(&found)?;
        let id = self.create(&found.path, false, mode)?;
        self.files.change_attributes(id, |attributes| {
            attributes.mode = attributes.mode.map(|mode| kind | mode)
        });
        Ok(0)
    }

    pub(super) fn chroot(&mut self, at: Address) -> Result {
        match self.find(Fd::CWD, at, true)?.path == "/" {
            true => require(self.process().user.is_privileged(), EPERM).map(|()| 0),
            false => Err(self.refuse("tried to change its root folder".into(), EPERM)),
        }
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
        let target = match self.find(base, path_at, false)?.entry.ok_or(ENOENT)? {
            Entry::Descriptor(open_file) => open_file.name_in_proc(),
            entry => self.target_of(&entry).ok_or(EINVAL)?,
        };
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

    /// Lists the entries of a directory with their types, in the order of their names.
    fn listing(&self, file: &NamedFile) -> Result<Vec<(String, u8)>> {
        // The type of an entry is the part of its mode above the 12 bits of permissions.
        let type_of = |id| (self.kind_of(id) >> 12) as u8;
        let list_on_disk = |id| {
            let list = self.files.list(id).or(Err(ENOTDIR))?;
            Ok(list.map(|(name, id)| (name.to_owned(), type_of(id))))
        };

        let mut entries =
            sim_core::sorted::VecMap::from([(".".to_owned(), DT_DIR), ("..".to_owned(), DT_DIR)]);
        match file.source {
            // List a directory of the disk over its lower entries, which are those of the host or the image.
            Source::Disk(id) => {
                let own = list_on_disk(id)?;
                let path = self.path_of(file).ok_or(ENOENT)?;
                if self.overlay.shows(&path) {
                    entries.extend(self.lower_entries(&path));
                }
                entries.extend(own);
            }

            // List a lower directory, and then the new entries in its mirror on the disk.
            Source::Lower(ref lower) if !lower.file.is(S_IFDIR) => return Err(ENOTDIR),
            Source::Lower(_) | Source::Directory => {
                entries.extend(self.lower_entries(&file.path));
                if let Ok(mirror) = self.files.find(&file.path) {
                    entries.extend(list_on_disk(mirror)?);
                }

                // Add the shared mounts that lie directly in this directory.
                for path in self.shared_mounts() {
                    let Some(id) = self.on_disk(&path) else { continue };
                    let Some((parent, name)) = path.rsplit_once('/') else { continue };
                    if parent == file.path.trim_end_matches('/') {
                        entries.insert(name.into(), type_of(id));
                    }
                }

                // Hide the folder for shared memory. It is only reached through the link `/dev/shm`.
                if file.path == "/" {
                    entries.remove(&crate::SHARED_MEMORY[1..].to_owned());
                }
            }

            Source::Text(_) | Source::Device(_) => return Err(ENOTDIR),
        }

        // Sort processes and descriptors by their numbers, as `/proc` does.
        let mut entries = Vec::from_iter(entries);
        if matches!(file.source, Source::Directory) {
            entries.compact_sort_by_key(|(name, _)| name.parse::<u32>().ok());
        }
        Ok(entries)
    }

    /// Lists a directory for `getdents`. If the machine may choose so, one on the disk is not in the order of names.
    fn ordered_listing(
        &mut self,
        open_file: &OpenFile,
        file: &NamedFile,
    ) -> Result<Vec<(String, u8)>> {
        let mut listing = self.listing(file)?;
        if listing.len() > 3
            && (open_file.on_disk().is_some()
                || file.path != "/" && self.files.find(&file.path).is_ok())
            && self.takes(Choice::UnsortedListings)
        {
            // As on ext4, the order is that of a hash, whose key differs from disk to disk.
            let salt = self.hash_key();
            listing.compact_sort_by_key(|(name, _)| stable_hash(&(salt, name)));
        }
        Ok(listing)
    }

    /// Writes the next entries of a directory into a buffer of `room` bytes; see getdents(2).
    pub(super) fn getdents(&mut self, fd: Fd, at: Address, room: u32) -> Result {
        let open_file = self.open_file(fd)?;
        let file = open_file.file().ok_or(ENOTDIR)?;

        // The first read lists the directory. Later reads continue in that list, whatever has changed since.
        let mut position = file.position.get();
        if position == 0 || file.listing.borrow().is_empty() {
            file.listing.replace(self.ordered_listing(&open_file, file)?);
        }

        // Encode the entries that fit. The buffer must have room for at least one.
        let mut bytes = Vec::new();
        for (name, kind) in file.listing.borrow().iter().skip(position as usize) {
            let start = bytes.len();
            let length = (ENTRY + bytes_of(name).len() + 1).next_multiple_of(8);
            if start + length > room as usize {
                require(start > 0, EINVAL)?;
                break;
            }

            // Each entry has a head, its name, and zeros up to a multiple of 8 bytes.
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

        // The position moves only if the guest has got the entries.
        self.memory().write(at, &bytes)?;
        file.position.set(position);
        self.notify_open_file(&open_file, IN_ACCESS);
        Ok(bytes.len() as i64)
    }
}
