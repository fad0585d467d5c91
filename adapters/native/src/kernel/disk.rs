//! Changes of the simulated disk: its room, the times of its files, and their mapped copies.

use super::paths::{Found, SHARED_MEMORY, WRITABLE};
use super::thread::{State, Thread, Wait};
use super::{Id, Kernel, Result, require};
use crate::abi::*;
use crate::real::{bytes_of, text_of};
use sim_core::files::{FileId, LARGEST_FILE};
use std::io::ErrorKind;
use std::ops::Range;

/// The simulation keeps the disk in memory. The holes of sparse files take no room.
const CAPACITY: u64 = 512 << 20;
const MAX_FILES: usize = 10_000;
/// The room is counted again after this many written bytes.
const UNCOUNTED: u64 = 1 << 20;
/// A new file counts as this much.
const BLOCK: u64 = 4_096;

/// The number of an error about a path.
pub(super) fn errno(error: ErrorKind) -> Error {
    match error {
        ErrorKind::NotFound => ENOENT,
        ErrorKind::AlreadyExists => EEXIST,
        ErrorKind::NotADirectory => ENOTDIR,
        ErrorKind::IsADirectory => EISDIR,
        ErrorKind::DirectoryNotEmpty => ENOTEMPTY,
        ErrorKind::InvalidFilename => ENAMETOOLONG,
        ErrorKind::TooManyLinks => ELOOP,
        ErrorKind::ResourceBusy => EBUSY,
        _ => EINVAL,
    }
}

impl Kernel {
    /// At the start of a turn.
    pub(super) fn prepare_disk(&mut self) {
        for path in WRITABLE {
            // Most turns then have no edits.
            if (self.overlay.root.is_none() || path == SHARED_MEMORY)
                && self.files.find(path).is_err()
            {
                self.files.provide_directory(&path[1..]);
                if let (SHARED_MEMORY, Ok(id)) = (path, self.files.find(path)) {
                    self.files.change_attributes(id, |attributes| {
                        attributes.is_in_memory = true;
                        attributes.mode = Some(0o1777);
                    });
                }
            }
        }
        std::mem::take(&mut self.synced).into_iter().for_each(|sync| self.end_sync(sync));
    }

    fn end_sync(&mut self, sync: u64) {
        let waits = |thread: &Thread| match &thread.state {
            State::Waits(Wait::Syncs(all, _)) => all.contains(&sync),
            _ => false,
        };
        let Some(id) = self.threads.iter().find(|(_, thread)| waits(thread)).map(|(id, _)| *id)
        else {
            return self.end_asynchronous_sync(sync);
        };

        let fails = self.must_report_error(id, sync);
        self.turn.found_disk_full |= fails;
        if let Some(thread) = self.threads.get_mut(&id)
            && let State::Waits(Wait::Syncs(syncs, result)) = &mut thread.state
        {
            // `sync` cannot report an error.
            if fails && thread.registers.orig_rax != SYS_sync as u64 {
                *result = (-libc::EIO).into();
            }
            syncs.retain(|number| *number != sync);
            if syncs.is_empty() {
                thread.state = State::Returns(*result);
            }
        }
    }

    /// Linux reports an error once to each `open` of the file that existed at its time (lib/errseq.c).
    fn must_report_error(&mut self, thread: Id, sync: u64) -> bool {
        let failed = self.files.own().failed_file(sync);
        if let Some(id) = failed {
            self.keep_dirty(id);
            self.turn.disk_trouble =
                self.search(id).map(|path| format!("gets EIO from the sync of {path:?}"));
            let all = self.processes.values().flat_map(|process| process.descriptors.values());
            self.owed_errors.extend(
                all.filter(|descriptor| descriptor.open_file.on_disk() == failed)
                    .map(|descriptor| descriptor.open_file.id),
            );
        }

        let Thread { pid, registers, .. } = &self.threads[&thread];
        let own = self.processes[pid].descriptors.get(&Fd(registers.rdi as c_int));
        let own = own
            .filter(|_| ![SYS_sync, SYS_syncfs, SYS_msync].contains(&(registers.orig_rax as i64)));
        let before = self.owed_errors.len();
        self.owed_errors.retain(|id| own.is_none_or(|descriptor| descriptor.open_file.id != *id));
        failed.is_some() || self.owed_errors.len() < before
    }

    /// The number of an error of the disk.
    pub fn disk_error(&mut self, error: ErrorKind) -> Error {
        match error {
            ErrorKind::StorageFull => {
                self.turn.found_disk_full = true;
                ENOSPC
            }
            ErrorKind::FileTooLarge => {
                self.refuse(format!("needed a file of more than {} MiB", LARGEST_FILE >> 20), EFBIG)
            }
            _ => errno(error),
        }
    }

    /// It shows 32 GiB, because some servers refuse to work with the little that we can keep in memory.
    pub fn free_blocks(&mut self) -> u64 {
        self.turn.found_disk_full |= self.files.own().is_full();
        if self.files.own().is_full() { 0 } else { (1 << 23) - self.files.usage().1 / BLOCK }
    }

    pub(super) fn take_room(&mut self, bytes: u64) -> Result<()> {
        self.uncounted += bytes + BLOCK;
        if self.uncounted > UNCOUNTED {
            let (files, used) = self.files.usage();
            if files >= MAX_FILES || used + bytes > CAPACITY {
                let what = format!("needed more than {MAX_FILES} files or {} MiB", CAPACITY >> 20);
                return Err(self.refuse(what, ENOSPC));
            }
            self.uncounted = 0;
        }
        Ok(())
    }

    /// Creates a file or a directory with these permissions, less those of the umask.
    pub fn create(&mut self, path: &str, is_directory: bool, mode: mode_t) -> Result<FileId> {
        self.take_room(0)?;
        let made =
            if is_directory { self.files.create_directory(path) } else { self.files.create(path) };
        let id = made.map_err(|error| self.disk_error(error))?;

        let mode = Some(mode & 0o7777 & !self.process().umask);
        let now = self.clock.wall();
        let owner = Some(self.process().user.effective());
        self.files.change_attributes(id, |attributes| {
            attributes.mode = mode;
            attributes.owner = owner;
            attributes.accessed = now;
            attributes.modified = now;
        });

        self.touch_directory(path);
        self.notify_creation(path, id);
        Ok(id)
    }

    /// The key with which this disk hashes names.
    pub fn hash_key(&mut self) -> u64 {
        let Ok(root) = self.files.find("/") else { return 0 };
        let key =
            self.files.attributes(root).hash_key.unwrap_or_else(|| self.entropy.clone().bits());
        self.files.change_attributes(root, |attributes| attributes.hash_key = Some(key));
        key
    }

    fn directory_of(&self, path: &str) -> Option<FileId> {
        self.files.find(&format!("{path}/..")).ok()
    }

    /// The time of a directory changes with its entries.
    pub fn touch_directory(&mut self, entry: &str) {
        if let Some(id) = self.directory_of(entry) {
            self.files.change_attributes(id, |attributes| attributes.modified = self.clock.wall());
        }
    }

    /// No rename and no link leads from the disk to `/dev/shm`, or from one mount to another.
    pub fn check_same_device(&self, from: &str, to: &str) -> Result<()> {
        let is_in_memory =
            |path| self.directory_of(path).is_some_and(|id| self.files.attributes(id).is_in_memory);
        let mount = |path| self.overlay.root.as_ref().map(|root| &root.mount_of(path).target);
        require(is_in_memory(from) == is_in_memory(to) && mount(from) == mount(to), EXDEV)
    }

    /// Creates a symbolic link, or the name of a socket. Its content is as safe as its name.
    pub fn create_special(&mut self, found: &Found, kind: mode_t, content: &str) -> Result<FileId> {
        self.check_changeable(found)?;
        let id = self.create(&found.path, false, 0)?;
        self.files.change_attributes(id, |attributes| attributes.mode = Some(kind | 0o777));
        self.write_file(id, 0, &bytes_of(content))?;
        self.files.store(id);
        Ok(id)
    }

    /// Its type, such as `S_IFREG`.
    pub fn kind_of(&self, id: FileId) -> mode_t {
        match self.files.attributes(id).mode.unwrap_or(0) & S_IFMT {
            0 if self.files.is_directory(id) => S_IFDIR,
            0 => S_IFREG,
            special => special,
        }
    }

    pub fn link_target(&self, id: FileId) -> Option<String> {
        (self.kind_of(id) == S_IFLNK).then(|| text_of(self.files.read(id).unwrap_or_default()))
    }

    /// Returns the number of bytes that the disk had room for.
    pub fn write_file(&mut self, id: FileId, offset: u64, bytes: &[u8]) -> Result<usize> {
        if let growth @ 1.. = self.files.of(id).growth(id, offset, bytes.len()) {
            self.take_room(growth)?;
        }
        let count =
            self.files.write_some(id, offset, bytes).map_err(|error| self.disk_error(error))?;
        self.turn.found_disk_full |= count < bytes.len();
        self.files.change_attributes(id, |attributes| attributes.modified = self.clock.wall());
        self.repeat_write(id, offset, &bytes[..count]);
        Ok(count)
    }

    pub fn resize_file(&mut self, id: FileId, length: u64) -> Result {
        self.check_end(id);
        let before = self.length_of(id);
        self.files.resize(id, length).map_err(|error| self.disk_error(error))?;
        self.files.change_attributes(id, |attributes| attributes.modified = self.clock.wall());
        self.repeat_cut(id, before.min(length)..u64::MAX);
        // File systems can store the new length before the new content, so a power loss can empty the file.
        if length < before && self.entropy.below(2) == 0 {
            self.files.store_length(id);
        }
        Ok(0)
    }

    pub fn punch_hole(&mut self, id: FileId, bytes: Range<u64>) {
        if bytes.start < self.length_of(id) {
            self.files.punch_hole(id, bytes.clone());
            self.files.change_attributes(id, |attributes| attributes.modified = self.clock.wall());
            self.repeat_cut(id, bytes);
        }
    }

    pub fn length_of(&self, id: FileId) -> u64 {
        self.files.read(id).map_or(0, |bytes| bytes.len() as u64)
    }

    /// Lets the current call wait until these files are on the disk. It then returns `result`.
    pub fn sync_files(&mut self, ids: &[FileId], result: i64) -> Result {
        self.sync_parts(Vec::from_iter(ids.iter().map(|id| (*id, None))), result)
    }

    /// The same for files of which only a range may be meant.
    pub fn sync_parts(
        &mut self,
        parts: Vec<(FileId, Option<Range<usize>>)>,
        result: i64,
    ) -> Result {
        parts.iter().for_each(|(id, _)| self.write_back(*id));
        let syncs =
            Vec::from_iter(parts.into_iter().map(|(id, range)| self.files.sync_part(id, range)));
        if syncs.is_empty() { Ok(result) } else { self.block(Wait::Syncs(syncs, result)) }
    }
}
